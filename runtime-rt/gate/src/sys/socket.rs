//! Unix sockets, pipes, event counters and `epoll` sets that the engine makes itself.

use alloc::vec::Vec;
use core::mem::MaybeUninit;

use super::call::{Errno, descriptor, system_call, word};
use super::file::File;

/// Makes a call that only makes or changes descriptors, and writes at most to `data`. `arguments` gets the address of that.
fn with<T: ?Sized>(number: libc::c_long, data: &mut T, arguments: impl FnOnce(usize) -> [usize; 6]) -> Result<usize, Errno> {
    // SAFETY: this file makes only such calls through here, each with the size of its data, which is made of integers.
    unsafe { system_call(number, arguments(core::ptr::from_mut(data).expose_provenance())) }
}

fn plain(number: libc::c_long, [first, second, third]: [i32; 3]) -> Result<i32, Errno> {
    with(number, &mut (), |_| [word(first), word(second), word(third), 0, 0, 0]).map(descriptor)
}

/// Two connected sockets. `kind` is as `socket` takes it.
pub(crate) fn pair(kind: i32) -> Result<[i32; 2], Errno> {
    let mut ends = [0; 2];
    with(libc::SYS_socketpair, &mut ends, |at| [word(libc::AF_UNIX), word(kind), 0, at, 0, 0]).map(|_| ends)
}

/// The reading end, and the writing one.
pub(crate) fn pipe() -> Result<[i32; 2], Errno> {
    let mut ends = [0; 2];
    with(libc::SYS_pipe, &mut ends, |at| [at, 0, 0, 0, 0, 0]).map(|_| ends)
}

pub(crate) fn counter(flags: i32) -> Result<i32, Errno> {
    plain(libc::SYS_eventfd2, [0, flags, 0])
}

pub(crate) fn epoll() -> Result<i32, Errno> {
    plain(libc::SYS_epoll_create1, [0; 3])
}

pub(crate) fn watch(set: i32, member: i32, mut event: libc::epoll_event) {
    let _ = with(libc::SYS_epoll_ctl, &mut event, |at| [word(set), word(libc::EPOLL_CTL_ADD), word(member), at, 0, 0]);
}

/// Takes up to so many events out of a set.
pub(crate) fn drop_events(set: i32, count: usize) {
    let mut events = alloc::vec![libc::epoll_event { events: 0, u64: 0 }; count];
    let _ = with(libc::SYS_epoll_wait, &mut events[..], |at| [word(set), at, count, 0, 0, 0]);
}

/// Moves a descriptor to the first free number from `least` on. Of the flags only `O_CLOEXEC` counts.
pub(crate) fn renumber(old: File, least: i32, flags: i32) -> Result<i32, Errno> {
    plain(libc::SYS_fcntl, [old.0, if flags & libc::O_CLOEXEC == 0 { libc::F_DUPFD } else { libc::F_DUPFD_CLOEXEC }, least])
}

/// Makes `number` a descriptor of `new`, with these flags of `open`.
pub(crate) fn install(new: i32, number: i32, flags: i32) -> Result<(), Errno> {
    plain(libc::SYS_dup3, [new, number, flags & libc::O_CLOEXEC])?;
    if flags & libc::O_NONBLOCK == 0 { Ok(()) } else { plain(libc::SYS_fcntl, [number, libc::F_SETFL, libc::O_NONBLOCK]).map(drop) }
}

/// Sets `SO_RCVTIMEO` or `SO_SNDTIMEO`, in seconds and microseconds.
pub(crate) fn limit_time(socket: i32, option: i32, mut time: [u64; 2]) {
    let _ = with(libc::SYS_setsockopt, &mut time, |at| [word(socket), word(libc::SOL_SOCKET), word(option), at, 16, 0]);
}

/// A stream to the Unix socket with this path.
pub(crate) fn connect(path: &str) -> Result<File, Errno> {
    let (socket, mut address) =
        (File(plain(libc::SYS_socket, [libc::AF_UNIX, libc::SOCK_STREAM, 0])?), [&[1, 0], path.as_bytes()].concat());
    with(libc::SYS_connect, &mut address[..], |at| [word(socket.0), at, path.len() + 2, 0, 0, 0]).map(|_| socket)
}

/// Sends what fits, without waiting and without `SIGPIPE`.
pub(crate) fn send(socket: i32, bytes: &[u8]) -> Result<usize, Errno> {
    let flags = word(libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL);
    with(libc::SYS_sendto, &mut (), |_| [word(socket), bytes.as_ptr().expose_provenance(), bytes.len(), flags, 0, 0])
}

/// The next datagram or piece of a stream, without waiting. It is empty at the end of a stream.
pub(crate) fn receive(socket: i32) -> Option<Vec<u8>> {
    let mut buffer = [MaybeUninit::<u8>::uninit(); 1 << 16];
    match with(libc::SYS_recvfrom, &mut buffer, |at| [word(socket), at, 1 << 16, word(libc::MSG_DONTWAIT), 0, 0]) {
        // SAFETY: the kernel has written so many.
        Ok(length) => Some(unsafe { buffer[..length].assume_init_ref() }.to_vec()),
        Err(Errno(libc::EAGAIN)) => None,
        Err(_) => Some(Vec::new()),
    }
}

pub(crate) fn end_writing(socket: i32) {
    let _ = plain(libc::SYS_shutdown, [socket, libc::SHUT_WR, 0]);
}
