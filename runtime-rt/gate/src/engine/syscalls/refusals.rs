//! Calls that return at once although their descriptor is not ready, such as a read from the writing end of a pipe.
//!
//! Only the kernel knows all reasons. So it gets the call without its buffer, which can move no data.

use super::handovers::EPOLL_WAITS;
use super::origins;
use crate::engine::runtime::instance::Engine;
use crate::gate::readiness::Readiness;
use crate::sys::call::{Errno, system_call};
use crate::sys::poll::{Waiting, set_waiting};

/// Whether a call on a blocking descriptor is one of these. A wait for events must have a time limit of zero.
pub(super) fn is_refused(engine: &Engine, number: libc::c_long, mut arguments: [usize; 6], awaited: Readiness) -> bool {
    let Readiness::Descriptor { descriptor, events } = awaited else { return false };
    let is_empty = arguments[2] == 0;
    if descriptor < 0 || (number == libc::SYS_read && is_empty) {
        return true;
    }
    // An empty message needs no buffer, and what comes from outside may arrive just now.
    let needs_no_buffer = number == libc::SYS_sendfile || (events == libc::POLLOUT && is_empty);
    if needs_no_buffer || origins::is_outside(engine, awaited) || engine.model.borrow().polled.holds(awaited) {
        return false;
    }
    let has_limit = EPOLL_WAITS.contains(&number);
    let let_wait = |waiting| (!has_limit).then(|| set_waiting(descriptor, waiting));
    arguments[1] = 0;
    let_wait(Waiting::Never);
    // SAFETY: the program's own call, but for a null pointer, which the kernel checks.
    let result = unsafe { system_call(number, arguments) };
    let_wait(Waiting::Allowed);
    result.is_err_and(|Errno(error)| !matches!(error, libc::EAGAIN | libc::EFAULT))
}
