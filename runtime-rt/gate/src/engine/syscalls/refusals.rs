//! Calls that return at once although their descriptor is not ready, such as a read from the writing end of a pipe.
//!
//! Only the kernel knows all reasons. So it gets the call without its buffer, which can move no data.

use super::handovers::EPOLL_WAITS;
use super::outside::{Origin, origin};
use crate::engine::runtime::instance::Engine;
use crate::gate::readiness::Readiness;
use crate::sys::call::{Errno, system_call};
use crate::sys::poll::{Waiting, set_waiting, socket_option};

/// Whether a call on a blocking descriptor is one of these. A wait for events must have a time limit of zero.
pub(super) fn is_refused(engine: &Engine, number: libc::c_long, mut arguments: [usize; 6], awaited: Readiness) -> bool {
    let Readiness::Descriptor { descriptor, events } = awaited else { return false };
    let is_empty = arguments[2] == 0;
    if descriptor < 0 || (number == libc::SYS_read && is_empty) {
        return true;
    }
    if engine.model.borrow().polled.holds(awaited) {
        return false;
    }
    let has_limit = EPOLL_WAITS.contains(&number);
    // What comes from outside may arrive just now, and the kernel would drop it. It keeps an event that it cannot deliver.
    if !has_limit && origin(descriptor) != Origin::Inside {
        let listens = socket_option(descriptor, libc::SO_ACCEPTCONN) == Some(1);
        return listens != matches!(number, libc::SYS_accept | libc::SYS_accept4);
    }
    // These need no buffer to send something.
    if number == libc::SYS_sendfile || (events == libc::POLLOUT && is_empty) {
        return false;
    }
    let let_wait = |waiting| (!has_limit).then(|| set_waiting(descriptor, waiting));
    arguments[1] = 0;
    let_wait(Waiting::Never);
    // SAFETY: the program's own call, but for a null pointer, which the kernel checks.
    let result = unsafe { system_call(number, arguments) };
    let_wait(Waiting::Allowed);
    result.is_err_and(|Errno(error)| !matches!(error, libc::EAGAIN | libc::EFAULT))
}
