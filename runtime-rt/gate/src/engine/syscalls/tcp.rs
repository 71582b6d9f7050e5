//! Keeps the kernel from holding TCP segments back.
//!
//! Nagle's algorithm, delayed acknowledgements and retransmissions wait for real timers. Virtual time does not wait for those, so any timeout would end first.

use super::outside::{PAUSE_MICROSECONDS, SHORT};
use crate::sys::call::{descriptor, pause_for};
use crate::sys::poll::{is_ready, option_at, set_option};

/// The calls that write to a socket or a pipe.
pub(super) const SENDING: [libc::c_long; 6] =
    [libc::SYS_write, libc::SYS_writev, libc::SYS_sendto, libc::SYS_sendmsg, libc::SYS_sendmmsg, libc::SYS_sendfile];

/// After a call that has succeeded: sends what it has left in a TCP socket, and has the answer acknowledged at once.
pub(super) fn flush(number: libc::c_long, arguments: &[usize; 6]) {
    let socket = descriptor(arguments[0]);
    let is_off = |option| option_at(socket, libc::IPPROTO_TCP, option) == Some(0);
    if !SENDING.contains(&number) || !is_off(libc::TCP_CORK) {
        return;
    }
    if is_off(libc::TCP_NODELAY) {
        set_option(socket, libc::IPPROTO_TCP, libc::TCP_NODELAY, 1);
        set_option(socket, libc::IPPROTO_TCP, libc::TCP_NODELAY, 0);
    }
    set_option(socket, libc::IPPROTO_TCP, libc::TCP_QUICKACK, 1);
}

/// After a `connect` that is still in progress: gives this machine the time to answer. Earlier executions leave connections in
/// `TIME_WAIT`, and a request that meets one is answered only when it is sent again, some ticks later.
pub(super) fn await_answer(socket: i32) {
    (0..SHORT).take_while(|_| !is_ready(socket, libc::POLLOUT)).for_each(|_| pause_for(PAUSE_MICROSECONDS));
}
