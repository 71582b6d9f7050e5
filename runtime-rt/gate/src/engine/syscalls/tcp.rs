//! Keeps the kernel from holding TCP data back.
//!
//! Nagle's algorithm and delayed acknowledgements wait for real timers. Virtual time does not wait for those, so any timeout would end first.

use crate::sys::call::descriptor;
use crate::sys::poll::{option_at, set_option};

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
