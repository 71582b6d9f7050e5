//! Follows a server into the worker that it forks. The process goes on as that child, and there is no parent.
//!
//! Not handled: the handlers of `pthread_atfork` do not run, the process keeps its ID, and nothing answers in the parent's place.

use alloc::vec::Vec;

use crate::engine::peers::network::{FAR, inode};
use crate::engine::runtime::instance::Engine;
use crate::sys::{call, poll};

/// Before `main`: notes the channels that are not the server's.
pub(super) fn prepare(engine: &Engine) {
    *engine.served.inherited.borrow_mut() = Vec::from_iter(channels().map(inode));
}

/// Before a fork: whether its child leads to the worker. If so, the caller is that child now.
pub(crate) fn becomes_child(engine: &Engine) -> bool {
    let Some(recording) = engine.served.recording.get() else { return false };
    let (steps, children) = engine.served.player.borrow().forks;
    let is_next = recording.worker.get(steps) == Some(&children) && engine.model.borrow().is_alone();
    engine.served.player.borrow_mut().forks = if is_next { (steps + 1, 0) } else { (steps, children.wrapping_add(1)) };
    if is_next {
        // The child may close its copies of the parent's ends, and must not see these end for that.
        let is_own = |&descriptor: &i32| !engine.served.inherited.borrow().contains(&inode(descriptor));
        engine.aside(|| channels().filter(is_own).for_each(|own| _ = call::duplicate(own)));
    }
    is_next
}

fn channels() -> impl Iterator<Item = i32> {
    (0..FAR).filter(|&descriptor| [&b"pipe:"[..], b"socket:"].iter().any(|kind| poll::link(descriptor).starts_with(kind)))
}
