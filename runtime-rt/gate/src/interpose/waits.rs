//! `epoll_wait` and `poll`, which event loops call constantly. They enter the engine directly, to avoid the cost of trapping the system
//! call.

use core::ffi::c_int;

use explorer::protocol::page::Note;

use super::{fail, interpose};
use crate::engine::host::control;
use crate::engine::kernel::call::Call;
use crate::engine::runtime::instance::running;
use crate::engine::syscalls::calls::perform;
use crate::sys::call::{Errno, word};

/// Makes the call, if others have landed before it and the caller is sure to be a fiber.
fn land(number: libc::c_long, arguments: [usize; 6]) -> Option<c_int> {
    let engine = running().filter(|_| !control::has_noted(Note::RawThreads))?;
    let would_land = engine.model.borrow().calls() > 0 && !engine.restorer.is_protecting();
    would_land.then(|| match perform(engine, &Call { number, arguments }) {
        Ok(ready) => c_int::try_from(ready).unwrap_or(c_int::MAX),
        Err(Errno(error)) => fail(error),
    })
}

interpose! {
    fn epoll_wait(set: c_int, events: *mut libc::epoll_event, room: c_int, limit: c_int) -> c_int = wrapped(real) {
        land(libc::SYS_epoll_wait, [word(set), events.expose_provenance(), word(room), word(limit), 0, 0]).unwrap_or_else(real)
    }

    fn poll(list: *mut libc::pollfd, count: usize, limit: c_int) -> c_int = wrapped(real) {
        land(libc::SYS_poll, [list.expose_provenance(), count, word(limit), 0, 0, 0]).unwrap_or_else(real)
    }
}
