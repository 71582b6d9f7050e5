//! Wrappers for I/O on descriptors. Injected locks are kept across I/O on regular files. On pipes, sockets and devices they are released if
//! the descriptor is blocking and not ready, or for a write of more than `PIPE_BUF` bytes. Any other call on a ready descriptor can still
//! block midway; it keeps its locks but publishes the wait, so that a waiter can revoke them (`inspect`).
//!
//! A thread without injected locks skips these tests, and only publishes that it may be waiting.

use core::ffi::{c_int, c_short, c_uint};

use super::define::interpose_blocking;
use super::{Forecast, begin_blocking, holds_something, show_blocking};
use crate::protocol::graph::Blocked;
use crate::protocol::lock::Me;
use crate::sys;

type Size = libc::ssize_t;

/// What a call waits for.
pub(super) const INPUT: c_short = libc::POLLIN;
pub(super) const OUTPUT: c_short = libc::POLLOUT;

/// Whether a call waits for a peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Waits {
    Never,
    Possibly,
    Probably,
}

impl Forecast for Waits {
    #[inline(never)]
    fn begin(self) -> Option<Me> {
        match self {
            Self::Never => None,
            Self::Possibly => show_blocking(Blocked::Stream),
            Self::Probably => begin_blocking(Some(Blocked::Stream)),
        }
    }
}

/// Whether a call that wants this event of this descriptor waits.
#[inline(never)]
pub(super) fn peer(descriptor: c_int, event: c_short, flags: c_int) -> Waits {
    match (holds_something(), flags & libc::MSG_DONTWAIT) {
        (false, _) => Waits::Probably,
        (true, 0) => waits(descriptor, event),
        (true, _) => Waits::Never,
    }
}

/// The same for a write of `size` bytes. A ready descriptor promises room for `PIPE_BUF` only.
#[inline(never)]
fn writing(descriptor: c_int, size: usize, flags: c_int) -> Waits {
    match peer(descriptor, OUTPUT, flags) {
        Waits::Possibly if size > libc::PIPE_BUF => Waits::Probably,
        waits => waits,
    }
}

/// Whether a connect may wait for a peer: unless the descriptor never waits, nobody can tell before.
#[inline(never)]
fn connecting(descriptor: c_int) -> Option<Blocked> {
    (!holds_something() || status_flags(descriptor).is_none_or(|flags| flags & libc::O_NONBLOCK == 0)).then_some(Blocked::Stream)
}

/// A descriptor's flags; none if it is not open.
fn status_flags(descriptor: c_int) -> Option<c_int> {
    let arguments = [usize::try_from(descriptor).ok()?, usize::try_from(libc::F_GETFL).ok()?, 0, 0, 0, 0];
    // SAFETY: the command takes no further argument.
    let flags = unsafe { sys::sandbox::optional(libc::SYS_fcntl, arguments) };
    c_int::try_from(flags).ok().filter(|&flags| flags >= 0)
}

/// The kinds of files that may keep a reader or writer waiting: pipes, sockets, terminals and other devices, and what has no kind
/// (descriptors of events, timers, signals and changes).
const WAITING: [libc::mode_t; 4] = [libc::S_IFIFO, libc::S_IFSOCK, libc::S_IFCHR, 0];

/// Asks the kernel whether the descriptor blocks, is of one of these kinds, and is ready.
#[cold]
pub(super) fn waits(descriptor: c_int, event: c_short) -> Waits {
    if sys::sandbox::is_confined() {
        return if event == INPUT { Waits::Probably } else { Waits::Possibly };
    }
    // The question that most servers answer with no comes first: it is the only call that they pay for.
    if status_flags(descriptor).is_none_or(|flags| flags & libc::O_NONBLOCK != 0) {
        return Waits::Never;
    }
    if !sys::file::status(descriptor).is_some_and(|status| WAITING.contains(&(status.st_mode & libc::S_IFMT))) {
        return Waits::Never;
    }
    let mut asked = libc::pollfd { fd: descriptor, events: event, revents: 0 };
    let now = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: one live entry; a time-out of zero does not wait.
    let ready = unsafe { sys::sandbox::optional(libc::SYS_ppoll, [(&raw mut asked).addr(), 1, (&raw const now).addr(), 0, 0, 0]) };
    if ready == 1 { Waits::Possibly } else { Waits::Probably }
}

interpose_blocking! {
    /// Reads.
    fn read(descriptor: c_int, buffer: usize, size: usize) -> Size, peer(descriptor, INPUT, 0);
    /// Takes the count of a descriptor of events.
    fn eventfd_read(descriptor: c_int, count: usize) -> c_int, peer(descriptor, INPUT, 0);
    /// Adds to the count of a descriptor of events, which waits if that is too much for it.
    fn eventfd_write(descriptor: c_int, count: u64) -> c_int, peer(descriptor, OUTPUT, 0);
    /// Reads into several buffers.
    fn readv(descriptor: c_int, buffers: usize, count: c_int) -> Size, peer(descriptor, INPUT, 0);
    /// Writes.
    fn write(descriptor: c_int, buffer: usize, size: usize) -> Size, writing(descriptor, size, 0);
    /// Writes from several buffers.
    fn writev(descriptor: c_int, buffers: usize, count: c_int) -> Size, peer(descriptor, OUTPUT, 0);
    /// Receives.
    fn recv(descriptor: c_int, buffer: usize, size: usize, flags: c_int) -> Size, peer(descriptor, INPUT, flags);
    /// Receives, with the sender's address.
    fn recvfrom(descriptor: c_int, buffer: usize, size: usize, flags: c_int, address: usize, length: usize) -> Size,
        peer(descriptor, INPUT, flags);
    /// Receives a message.
    fn recvmsg(descriptor: c_int, message: usize, flags: c_int) -> Size, peer(descriptor, INPUT, flags);
    /// Sends.
    fn send(descriptor: c_int, buffer: usize, size: usize, flags: c_int) -> Size, writing(descriptor, size, flags);
    /// Sends to an address.
    fn sendto(descriptor: c_int, buffer: usize, size: usize, flags: c_int, address: usize, length: c_uint) -> Size,
        writing(descriptor, size, flags);
    /// Sends a message.
    fn sendmsg(descriptor: c_int, message: usize, flags: c_int) -> Size, peer(descriptor, OUTPUT, flags);
    /// Takes a connection.
    fn accept(descriptor: c_int, address: usize, length: usize) -> c_int, peer(descriptor, INPUT, 0);
    /// Takes a connection, with flags.
    fn accept4(descriptor: c_int, address: usize, length: usize, flags: c_int) -> c_int, peer(descriptor, INPUT, 0);
    /// Connects. Whether that waits cannot be known before, unless the descriptor never does.
    fn connect(descriptor: c_int, address: usize, length: c_uint) -> c_int, connecting(descriptor);
    /// What fortified builds call for `read`.
    fn __read_chk(descriptor: c_int, buffer: usize, size: usize, room: usize) -> Size, peer(descriptor, INPUT, 0);
    /// What fortified builds call for `recv`.
    fn __recv_chk(descriptor: c_int, buffer: usize, size: usize, room: usize, flags: c_int) -> Size, peer(descriptor, INPUT, flags);
    /// What fortified builds call for `recvfrom`.
    fn __recvfrom_chk(descriptor: c_int, buffer: usize, size: usize, room: usize, flags: c_int, address: usize, length: usize) -> Size,
        peer(descriptor, INPUT, flags);
    /// Receives several messages.
    fn recvmmsg(descriptor: c_int, messages: usize, count: c_uint, flags: c_int, timeout: usize) -> c_int, peer(descriptor, INPUT, flags);
    /// Sends several messages.
    fn sendmmsg(descriptor: c_int, messages: usize, count: c_uint, flags: c_int) -> c_int, peer(descriptor, OUTPUT, flags);
    /// Copies from a file.
    fn sendfile(to: c_int, from: c_int, offset: usize, count: usize) -> Size, peer(to, OUTPUT, 0);
    /// What builds with large files call for `sendfile`.
    fn sendfile64(to: c_int, from: c_int, offset: usize, count: usize) -> Size, peer(to, OUTPUT, 0);
    /// Copies from pipe to pipe.
    fn tee(from: c_int, to: c_int, size: usize, flags: c_uint) -> Size, peer(from, INPUT, 0).max(peer(to, OUTPUT, 0));
    /// Moves memory into a pipe, or a pipe's content into memory.
    fn vmsplice(descriptor: c_int, pieces: usize, count: usize, flags: c_uint) -> Size, peer(descriptor, OUTPUT, 0);
    /// Waits until a terminal has sent what was written.
    fn tcdrain(descriptor: c_int) -> c_int, Some(Blocked::Stream);
    /// Moves between a pipe and something else.
    fn splice(from: c_int, from_offset: usize, to: c_int, to_offset: usize, size: usize, flags: c_uint) -> Size,
        peer(from, INPUT, 0).max(peer(to, OUTPUT, 0));
}
