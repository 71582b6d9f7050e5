//! Wrappers for I/O on descriptors. Only further system calls could tell whether a call waits for a peer. So it keeps its injected locks, and
//! shows that it may be waiting. A waiter revokes them if it still is at the first inspection (`inspect`).

use core::ffi::{c_int, c_uint};

use super::define::interpose_blocking;
use super::{Forecast, begin_blocking};
use crate::process;
use crate::protocol::atomic::Ordering;
use crate::protocol::graph::Blocked;
use crate::protocol::lock::Me;

type Size = libc::ssize_t;

/// Whether a call waits for a peer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Waits {
    Never,
    Possibly,
}

impl Forecast for Waits {
    #[inline(never)]
    fn begin(self) -> Option<Me> {
        match process::me().filter(|me| me.thread.can_block_others()) {
            _ if self == Self::Never => None,
            None => begin_blocking(Some(Blocked::Stream)),
            holder => holder.inspect(|me| me.thread.blocked.store(Blocked::Stream.pack(), Ordering::Release)),
        }
    }
}

/// That of a call on a socket with these flags.
fn with(flags: c_int) -> Waits {
    if flags & libc::MSG_DONTWAIT == 0 { Waits::Possibly } else { Waits::Never }
}

interpose_blocking! {
    /// Reads.
    fn read(descriptor: c_int, buffer: usize, size: usize) -> Size, Waits::Possibly;
    /// Takes the count of a descriptor of events.
    fn eventfd_read(descriptor: c_int, count: usize) -> c_int, Waits::Possibly;
    /// Adds to the count of a descriptor of events, which waits if that is too much for it.
    fn eventfd_write(descriptor: c_int, count: u64) -> c_int, Waits::Possibly;
    /// Reads into several buffers.
    fn readv(descriptor: c_int, buffers: usize, count: c_int) -> Size, Waits::Possibly;
    /// Writes.
    fn write(descriptor: c_int, buffer: usize, size: usize) -> Size, Waits::Possibly;
    /// Writes from several buffers.
    fn writev(descriptor: c_int, buffers: usize, count: c_int) -> Size, Waits::Possibly;
    /// Receives.
    fn recv(descriptor: c_int, buffer: usize, size: usize, flags: c_int) -> Size, with(flags);
    /// Receives, with the sender's address.
    fn recvfrom(descriptor: c_int, buffer: usize, size: usize, flags: c_int, address: usize, length: usize) -> Size, with(flags);
    /// Receives a message.
    fn recvmsg(descriptor: c_int, message: usize, flags: c_int) -> Size, with(flags);
    /// Sends.
    fn send(descriptor: c_int, buffer: usize, size: usize, flags: c_int) -> Size, with(flags);
    /// Sends to an address.
    fn sendto(descriptor: c_int, buffer: usize, size: usize, flags: c_int, address: usize, length: c_uint) -> Size, with(flags);
    /// Sends a message.
    fn sendmsg(descriptor: c_int, message: usize, flags: c_int) -> Size, with(flags);
    /// Takes a connection.
    fn accept(descriptor: c_int, address: usize, length: usize) -> c_int, Waits::Possibly;
    /// Takes a connection, with flags.
    fn accept4(descriptor: c_int, address: usize, length: usize, flags: c_int) -> c_int, Waits::Possibly;
    /// Connects.
    fn connect(descriptor: c_int, address: usize, length: c_uint) -> c_int, Waits::Possibly;
    /// What fortified builds call for `read`.
    fn __read_chk(descriptor: c_int, buffer: usize, size: usize, room: usize) -> Size, Waits::Possibly;
    /// What fortified builds call for `recv`.
    fn __recv_chk(descriptor: c_int, buffer: usize, size: usize, room: usize, flags: c_int) -> Size, with(flags);
    /// What fortified builds call for `recvfrom`.
    fn __recvfrom_chk(descriptor: c_int, buffer: usize, size: usize, room: usize, flags: c_int, address: usize, length: usize) -> Size, with(flags);
    /// Receives several messages.
    fn recvmmsg(descriptor: c_int, messages: usize, count: c_uint, flags: c_int, timeout: usize) -> c_int, with(flags);
    /// Sends several messages.
    fn sendmmsg(descriptor: c_int, messages: usize, count: c_uint, flags: c_int) -> c_int, with(flags);
    /// Copies from a file.
    fn sendfile(to: c_int, from: c_int, offset: usize, count: usize) -> Size, Waits::Possibly;
    /// What builds with large files call for `sendfile`.
    fn sendfile64(to: c_int, from: c_int, offset: usize, count: usize) -> Size, Waits::Possibly;
    /// Copies from pipe to pipe.
    fn tee(from: c_int, to: c_int, size: usize, flags: c_uint) -> Size, Waits::Possibly;
    /// Moves memory into a pipe, or a pipe's content into memory.
    fn vmsplice(descriptor: c_int, pieces: usize, count: usize, flags: c_uint) -> Size, Waits::Possibly;
    /// Waits until a terminal has sent what was written.
    fn tcdrain(descriptor: c_int) -> c_int, Some(Blocked::Stream);
    /// Moves between a pipe and something else.
    fn splice(from: c_int, from_offset: usize, to: c_int, to_offset: usize, size: usize, flags: c_uint) -> Size, Waits::Possibly;
}
