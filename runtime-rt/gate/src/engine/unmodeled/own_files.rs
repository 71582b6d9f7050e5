//! Detects use of the `/proc` files that show the program's own memory, threads, thread names and mappings.
//!
//! Their contents depend on plain accesses and on emulated state, so no system call conflicts with reading them. They also show the
//! engine's threads. The result notes any use while other threads live. Files that only system calls change (descriptors, limits) are
//! exempt.

use core::cell::{Cell, RefCell};

use explorer::protocol::page::Note;

use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::Caveat;
use crate::gate::model::Model;
use crate::sys::call::{descriptor, process};
use crate::sys::{path, poll};

/// Whether the execution has opened any.
#[derive(Default)]
pub(super) struct OwnFiles(Cell<bool>);

impl OwnFiles {
    /// An execution begins.
    pub(super) fn begin(&self) {
        self.0.set(false);
    }

    /// Before a call that only names a file: notes that it is such a file.
    pub(super) fn look_at_name(model: &RefCell<Model>, call: &Call) {
        if let Caveat::Names(at) = call.row().caveat
            && !model.borrow().is_last()
        {
            let path = path::at(call.arguments[at]);
            let own = path.strip_prefix(b"/proc/self/").map(|rest| [alloc::format!("/proc/{}/", process()).as_bytes(), rest].concat());
            if shows_itself(own.as_ref().unwrap_or(&path)) {
                control::note(Note::OwnFiles);
            }
        }
    }

    /// After a call: notes that it uses such a file.
    pub(super) fn look(&self, model: &RefCell<Model>, call: &Call, outcome: Outcome) {
        let used = match (call.row().caveat, outcome) {
            (Caveat::Opens(_), Ok(opened)) => descriptor(opened),
            (Caveat::Reads | Caveat::Writes | Caveat::Lists, _) if self.0.get() => call.int(0),
            _ => return,
        };
        if shows_itself(&poll::link(used)) {
            self.0.set(true);
            if !model.borrow().is_last() {
                control::note(Note::OwnFiles);
            }
        }
    }
}

/// Whether a path names such a file.
fn shows_itself(path: &[u8]) -> bool {
    const BY_CALLS: [&[u8]; 10] =
        [b"auxv", b"cgroup", b"exe", b"fd", b"fdinfo", b"limits", b"mountinfo", b"mounts", b"ns", b"oom_score_adj"];
    let Some(rest) = path.strip_prefix(b"/proc/") else { return false };
    let Some(end) = rest.iter().position(|&byte| byte == b'/') else { return false };
    let first = rest[end + 1..].split(|&byte| byte == b'/').next().unwrap_or_default();
    rest[..end] == *alloc::format!("{}", process()).as_bytes() && !BY_CALLS.contains(&first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_shows_the_process_itself_is_meant() {
        let own = |name: &str| shows_itself(alloc::format!("/proc/{}/{name}", process()).as_bytes());
        assert!(own("mem") && own("maps") && own("task/7/comm") && own("task"));
        assert!(!own("fd") && !own("fdinfo/3") && !own("exe"));
        assert!(!shows_itself(b"/proc/1/mem") && !shows_itself(b"/proc/stat") && !shows_itself(b"/tmp/mem") && !shows_itself(b""));
    }
}
