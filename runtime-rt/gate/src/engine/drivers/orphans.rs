//! The child processes that an execution leaves. One that fails, is cut or is abandoned never gets to end them, and they would keep its ports.

use alloc::vec::Vec;

use explorer::target::page::Note;

use crate::engine::execution::run::Ended;
use crate::engine::host::control;
use crate::sys::call::{self, system_call, word};

/// Runs an execution that has a process of its own, and ends its descendants unless it passes.
pub(super) fn ending(execute: impl FnOnce() -> Ended) -> Ended {
    // SAFETY: only makes this process the parent of its orphaned descendants.
    let _ = unsafe { system_call(libc::SYS_prctl, [word(libc::PR_SET_CHILD_SUBREAPER), 1, 0, 0, 0, 0]) };
    let (mut spared, ended) = (children(), execute());
    if !control::has_noted(Note::Forks) {
        return ended;
    }
    while let Some(child) = children().into_iter().find(|child| ended != Ended::Passed && !spared.contains(child)) {
        // SAFETY: a child that was not waited for keeps its ID.
        let killed = unsafe { system_call(libc::SYS_kill, [word(child), word(libc::SIGKILL), 0, 0, 0, 0]) };
        spared.extend(killed.and_then(|_| call::wait_for(child)).is_err().then_some(child));
    }
    // SAFETY: collects those that have ended by themselves, and writes nothing.
    while let Ok(1..) = unsafe { system_call(libc::SYS_wait4, [word(-1), 0, word(libc::WNOHANG), 0, 0, 0]) } {}
    ended
}

fn children() -> Vec<i32> {
    let text = call::read_file(c"/proc/thread-self/children");
    core::str::from_utf8(&text).unwrap_or_default().split_whitespace().filter_map(|id| id.parse().ok()).collect()
}
