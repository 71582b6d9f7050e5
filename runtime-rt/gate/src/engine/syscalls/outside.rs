//! Decides whether a descriptor's input comes from the program's threads or from the environment, and waits for the latter in real time.
//!
//! A pipe, `eventfd` or socket pair is internal until the program starts another process. A Unix socket connected to another process is
//! external. Other descriptors, such as listening and network sockets, may be either: the program's own input counts as it arrives, and the
//! engine also waits for external input when no thread is enabled.

use alloc::vec::Vec;

use explorer::protocol::page::{Note, Word};

use crate::engine::host::control;
use crate::engine::kernel::supplies::members;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;
use crate::gate::readiness::{Fed, Readiness};
use crate::sys::{call, ipc, poll};

pub(super) const PAUSE_MICROSECONDS: u64 = 200;
/// So many pauses are enough for an answer from this machine.
pub(super) const SHORT: u32 = 250;

/// Where what a descriptor gives comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    /// Threads of the program.
    Inside,
    /// Either.
    Either,
    /// The world.
    Outside,
}

/// Whether another process may hold the other end of what the program has made.
pub(super) fn has_children() -> bool {
    control::has_noted(Note::Forks)
}

/// Who feeds the descriptor.
pub(crate) fn origin(descriptor: i32) -> Origin {
    let inside = if has_children() { Origin::Outside } else { Origin::Inside };
    let link = poll::link(descriptor);
    if link.is_empty() {
        // Not open: a call fails at once.
        return Origin::Inside;
    }
    if link.starts_with(b"pipe:") {
        return inside;
    }
    if link.starts_with(b"socket:") {
        return socket(descriptor, inside);
    }
    if link.starts_with(b"anon_inode:[eventpoll]") {
        return members(descriptor).into_iter().map(origin).max().unwrap_or(Origin::Inside);
    }
    if link.starts_with(b"anon_inode:") { inside } else { Origin::Either }
}

fn socket(descriptor: i32, inside: Origin) -> Origin {
    let listens = poll::socket_option(descriptor, libc::SO_ACCEPTCONN).is_some_and(|value| value != 0);
    let local = poll::socket_option(descriptor, libc::SO_DOMAIN) == Some(libc::AF_UNIX);
    if !local || listens {
        return Origin::Either;
    }
    match poll::socket_option(descriptor, libc::SO_PEERCRED) {
        Some(peer) if usize::try_from(peer) == Ok(call::process()) => inside,
        // Datagrams have no peer.
        Some(0) | None => Origin::Either,
        Some(_) => Origin::Outside,
    }
}

/// When nobody is enabled: whether any thread waits for what may come from outside.
pub(crate) fn is_awaited(engine: &Engine) -> bool {
    engine.model.borrow().awaited().any(|ready| source(ready) != Origin::Inside)
}

/// Where what is waited for comes from.
pub(crate) fn source(ready: Readiness) -> Origin {
    match ready {
        Readiness::Outside(_) => Origin::Outside,
        Readiness::Writer { .. } => Origin::Either,
        Readiness::Descriptor { descriptor, .. } | Readiness::Refused { descriptor, .. } | Readiness::Bytes { descriptor, .. } => {
            origin(descriptor)
        }
        Readiness::Calls { .. } if has_children() => Origin::Either,
        Readiness::List { list, count } => poll::descriptors(list, count).into_iter().map(origin).max().unwrap_or(Origin::Inside),
        Readiness::Sets { below, sets } => poll::selected(below, sets).into_iter().map(origin).max().unwrap_or(Origin::Inside),
        Readiness::Queue { kind, id, .. } if !has_children() && ipc::is_private(kind, id) => Origin::Inside,
        Readiness::Queue { .. } => Origin::Either,
        Readiness::Always | Readiness::Calls { .. } => Origin::Inside,
    }
}

/// How long to wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Patience {
    /// As long as an answer from this machine takes; threads that may time out are next.
    Short,
    /// Until `atomfix` ends the execution.
    Endless,
}

/// When nobody is enabled: waits, for real, until something has come; whether it has.
pub(crate) fn wait(engine: &Engine, patience: Patience) -> bool {
    /// After so many pauses a call that was refused is tried again, as the kernel cannot be asked.
    const REFUSED: u32 = 50;
    control::note(Note::Outside);
    let awaited: Vec<Readiness> = engine.model.borrow().awaited().filter(|&ready| source(ready) != Origin::Inside).collect();
    let mut tries = 0;
    control::set(Word::AwaitsOutside, u64::from(patience == Patience::Endless));
    loop {
        let may_try_again = |ready: &Readiness| {
            matches!(ready, Readiness::Refused { .. } | Readiness::Calls { .. })
                && patience == Patience::Endless
                && tries % REFUSED == REFUSED - 1
        };
        if awaited.iter().any(|ready| ready.holds() || may_try_again(ready)) {
            control::set(Word::AwaitsOutside, 0);
            engine.model.borrow_mut().open_to_outside();
            return true;
        }
        tries += 1;
        // A request to stop does not end the wait, which would look like a deadlock: `atomfix` kills what does not end in time.
        if patience == Patience::Short && tries > SHORT {
            return false;
        }
        call::pause_for(PAUSE_MICROSECONDS);
    }
}

/// All threads wait, and the first timer ends after `span`. A child process runs in real time, so it gets that long.
/// Whether a wait has ended; `None` if the search was told to stop meanwhile.
#[inline(never)]
pub(crate) fn comes_within(model: &Model, span: Nanoseconds) -> Option<bool> {
    let is_fed = |&ready: &Readiness| match ready {
        Readiness::Outside(_) => true,
        Readiness::Descriptor { .. } | Readiness::List { .. } | Readiness::Sets { .. } => has_children(),
        Readiness::Bytes { .. } | Readiness::Writer { .. } => has_children(),
        _ => false,
    };
    let awaited = || model.awaited().filter(is_fed);
    let mut pauses = span.0 / (1000 * PAUSE_MICROSECONDS);
    loop {
        // Asked first, since a child may write and end between the two questions.
        let may_come = has_children() && !poll::child_changed(libc::P_ALL, 0)
            || awaited().any(|ready| matches!(ready, Readiness::Outside(Fed::Child { .. })));
        let has_come = awaited().any(Readiness::holds);
        if has_come || !may_come || pauses == 0 {
            return Some(has_come);
        }
        if control::get(Word::Stop) != 0 {
            return None;
        }
        call::pause_for(PAUSE_MICROSECONDS);
        pauses -= 1;
    }
}

/// Whether only the world outside can end this wait. To find out reads `/proc`, and an event loop waits again after each timeout,
/// so the answer is kept until the next system call.
pub(super) fn is_outside(engine: &Engine, ready: Readiness) -> bool {
    if engine.serves() && !has_children() {
        return false;
    }
    let Readiness::Descriptor { descriptor, .. } = ready else { return source(ready) == Origin::Outside };
    let calls = engine.model.borrow().calls();
    // Starting a child is no such call.
    if engine.syscalls.inside.borrow().get(&descriptor) == Some(&calls) && !control::has_noted(Note::Forks) {
        return false;
    }
    let is_outside = source(ready) == Origin::Outside;
    if !is_outside {
        engine.syscalls.inside.borrow_mut().insert(descriptor, calls);
    }
    is_outside
}
