//! System calls that the restore driver undoes by closing descriptors: those that make a pipe, socket pair, event counter or `epoll` set
//! or open a file for reading, and those that use only such descriptors.
//!
//! The kernel's writes to protected pages fail and do not fault, so each call's outputs are made writable first.

use libc::c_long;

use super::arguments::descriptor_pair;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::sys::call::{descriptor, word};
use crate::sys::{guarded, poll};

/// Memory that the kernel writes: address and length.
type Outputs = [(usize, usize); 3];

/// Whether the restore driver can let the fiber make a call. If so, its outputs are writable now.
pub(crate) fn prepare(engine: &Engine, number: c_long, arguments: &[usize; 6]) -> bool {
    let Some(outputs) = outputs(engine, number, arguments) else { return false };
    for (address, length) in outputs.into_iter().filter(|&(address, _)| address != 0) {
        engine.restorer.touch_range(address, length);
    }
    true
}

fn outputs(engine: &Engine, number: c_long, arguments: &[usize; 6]) -> Option<Outputs> {
    /// To make more writable for one call would cost more than a fork.
    const MOST_BYTES: usize = 1 << 20;
    const NONE: Outputs = [(0, 0); 3];
    let [first, second, third, fourth, ..] = *arguments;
    let is_own = |argument: usize| engine.syscalls.leftovers.descriptors.borrow().contains(&descriptor(argument));
    let one = |address: usize, length: usize| (length <= MOST_BYTES).then_some([(address, length), (0, 0), (0, 0)]);
    let each = |count: usize, bytes: usize| usize::try_from(descriptor(count)).unwrap_or(0) * bytes;
    match number {
        libc::SYS_pipe | libc::SYS_pipe2 => one(first, 8),
        libc::SYS_socketpair => one(fourth, 8),
        libc::SYS_eventfd | libc::SYS_eventfd2 | libc::SYS_epoll_create | libc::SYS_epoll_create1 => Some(NONE),
        libc::SYS_openat if is_for_reading(third) && !is_of_process(second) => Some(NONE),
        libc::SYS_poll | libc::SYS_ppoll => one(first, each(second, size_of::<libc::pollfd>())),
        libc::SYS_select | libc::SYS_pselect6 => Some([second, third, fourth].map(|set| (set, each(first, 1).div_ceil(64) * 8))),
        _ if !is_own(first) => None,
        libc::SYS_close | libc::SYS_write | libc::SYS_writev | libc::SYS_lseek => Some(NONE),
        libc::SYS_sendto if arguments[4] == 0 => Some(NONE),
        libc::SYS_recvfrom if arguments[4] == 0 => one(second, third),
        libc::SYS_read | libc::SYS_pread64 | libc::SYS_getdents64 => one(second, third),
        libc::SYS_fcntl if matches!(descriptor(second), libc::F_GETFD | libc::F_SETFD | libc::F_GETFL) => Some(NONE),
        libc::SYS_fcntl if duplicates(second) => Some(NONE),
        libc::SYS_fcntl if descriptor(second) == libc::F_SETFL && third & word(libc::O_ASYNC) == 0 => Some(NONE),
        libc::SYS_ioctl if second as u64 == libc::FIONBIO => Some(NONE),
        libc::SYS_epoll_ctl if is_own(third) => Some(NONE),
        libc::SYS_epoll_wait | libc::SYS_epoll_pwait => one(second, each(third, size_of::<libc::epoll_event>())),
        _ => None,
    }
}

/// Whether a command of `fcntl` makes a descriptor.
pub(super) fn duplicates(command: usize) -> bool {
    matches!(descriptor(command), libc::F_DUPFD | libc::F_DUPFD_CLOEXEC)
}

fn is_for_reading(flags: usize) -> bool {
    descriptor(flags) & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) == libc::O_RDONLY
}

/// Whether a path may show the process itself, whose memory is protected here.
fn is_of_process(path: usize) -> bool {
    [&b"/proc"[..], b"/dev/fd", b"/dev/std"].iter().any(|start| (path..).zip(*start).all(|(at, &byte)| guarded::byte(at) == Some(byte)))
}

/// In a fiber, right before a call. A write without a reader raises `SIGPIPE`, which only a child process may get.
pub(super) fn before(engine: &Engine, number: c_long, arguments: &[usize; 6]) {
    let is_own = || engine.syscalls.leftovers.descriptors.borrow().contains(&descriptor(arguments[0]));
    if matches!(number, libc::SYS_write | libc::SYS_writev | libc::SYS_sendto) && is_own() && poll::is_ready(descriptor(arguments[0]), 0) {
        engine.leave_for_good(Stop::NeedFork("the program writes to a closed pipe"));
    }
}

/// After a call that has succeeded with this result: keeps track of the execution's descriptors.
pub(super) fn after(engine: &Engine, number: c_long, arguments: &[usize; 6], result: usize) {
    let mut own = engine.syscalls.leftovers.descriptors.borrow_mut();
    match number {
        libc::SYS_pipe | libc::SYS_pipe2 => own.extend(descriptor_pair(arguments[0])),
        libc::SYS_socketpair => own.extend(descriptor_pair(arguments[3])),
        libc::SYS_eventfd | libc::SYS_eventfd2 | libc::SYS_epoll_create | libc::SYS_epoll_create1 | libc::SYS_openat => {
            own.push(descriptor(result));
        }
        libc::SYS_fcntl if duplicates(arguments[1]) => own.push(descriptor(result)),
        libc::SYS_close => own.retain(|&open| open != descriptor(arguments[0])),
        _ => {}
    }
}
