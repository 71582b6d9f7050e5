//! What a system call is to the race detector. Sending happens before receiving, and closing a descriptor races with using it.
//!
//! As with ThreadSanitizer, `epoll_wait` is ordered after the write that woke it only by the read that follows.

use libc::c_long;
use model::ids::SiteKey;
use model::pair::Rw;

use super::arguments::descriptor_pair;
use super::undone::duplicates;
use crate::engine::runtime::instance::Engine;
use crate::engine::state::tracing::channels::Channel;
use crate::sys::call::{Errno, descriptor};
use crate::sys::poll;

/// Stands for all `epoll` sets. An event carries a pointer from the thread that has registered it, so the wait comes after that call.
const EPOLL: u64 = 0xffff_fe00_0000_0000;

/// In a fiber, after a call. `site` is that of the program's call which made it, if that is known.
pub(super) fn note(engine: &Engine, number: c_long, arguments: &[usize; 6], result: Result<usize, Errno>, site: Option<SiteKey>) {
    if engine.races.clocks.borrow().is_some() {
        tell_detector(engine, number, arguments, result, site);
    }
    // The memory model needs this order too.
    if number == libc::SYS_epoll_ctl {
        engine.note_order(EPOLL, Rw::Write);
    } else if EPOLL_WAITS.contains(&number) {
        engine.note_order(EPOLL, Rw::Read);
    }
}

fn tell_detector(engine: &Engine, number: c_long, arguments: &[usize; 6], result: Result<usize, Errno>, site: Option<SiteKey>) {
    let (channels, first) = (&engine.races.channels, descriptor(arguments[0]));
    let order = |descriptor: i32, rw: Rw| engine.note_order(channels.borrow().of(descriptor).0, rw);
    let access = |descriptor: i32, rw: Rw| {
        if result != Err(Errno(libc::EBADF)) && channels.borrow_mut().reopen(descriptor) {
            engine.note_new_descriptor(descriptor);
        }
        site.into_iter().for_each(|site| engine.note_descriptor(descriptor, rw, site));
    };
    let copy = |to: usize| {
        access(first, Rw::Read);
        let channel = channels.borrow().of(first);
        channels.borrow_mut().attach(descriptor(to), channel);
    };
    match (number, result) {
        _ if SENDS.contains(&number) => {
            access(first, Rw::Read);
            order(first, Rw::Write);
        }
        _ if RECEIVES.contains(&number) => {
            access(first, Rw::Read);
            if result != Err(Errno(libc::EAGAIN)) {
                order(first, Rw::Read);
            }
        }
        _ if USES.contains(&number) || EPOLL_WAITS.contains(&number) => access(first, Rw::Read),
        (libc::SYS_epoll_ctl, _) => [first, descriptor(arguments[2])].into_iter().for_each(|used| access(used, Rw::Read)),
        (libc::SYS_close, _) if first >= 0 => {
            access(first, Rw::Write);
            // The other end sees that, but a file has none.
            if channels.borrow().of(first) != Channel::FILES {
                order(first, Rw::Write);
            }
            channels.borrow_mut().close(first);
        }
        (libc::SYS_dup2 | libc::SYS_dup3, Ok(new)) => {
            // It replaces the descriptor atomically, so it races only with closing.
            access(descriptor(new), Rw::Read);
            copy(new);
        }
        (libc::SYS_dup, Ok(new)) => copy(new),
        (libc::SYS_fcntl, Ok(new)) if duplicates(arguments[1]) => copy(new),
        (libc::SYS_pipe | libc::SYS_pipe2, Ok(_)) => channels.borrow_mut().create(&descriptor_pair(arguments[0])),
        (libc::SYS_socketpair, Ok(_)) => channels.borrow_mut().create(&descriptor_pair(arguments[3])),
        (libc::SYS_eventfd | libc::SYS_eventfd2, Ok(new)) => channels.borrow_mut().create(&[descriptor(new)]),
        (libc::SYS_open | libc::SYS_openat | libc::SYS_creat, Ok(new)) => channels.borrow_mut().attach(descriptor(new), Channel::FILES),
        (libc::SYS_poll | libc::SYS_ppoll, Ok(1..)) => {
            poll::answered(arguments[0], arguments[1]).into_iter().for_each(|ready| order(ready, Rw::Read));
        }
        (libc::SYS_select | libc::SYS_pselect6, Ok(1..)) => {
            poll::selected(arguments[0], [arguments[1], 0, 0]).into_iter().for_each(|ready| order(ready, Rw::Read));
        }
        (_, Ok(_)) if synchronizes(number, arguments) => {
            [Rw::Read, Rw::Write].into_iter().for_each(|rw| engine.note_order(Channel::OTHER.0, rw))
        }
        _ => {}
    }
}

/// Whether a call is on a lock of a file, or on a semaphore or queue of System V.
fn synchronizes(number: c_long, arguments: &[usize; 6]) -> bool {
    matches!(number, libc::SYS_flock | libc::SYS_semop | libc::SYS_semtimedop | libc::SYS_msgsnd | libc::SYS_msgrcv)
        || (number == libc::SYS_fcntl && matches!(descriptor(arguments[1]), libc::F_OFD_SETLK | libc::F_OFD_SETLKW))
}

pub(super) const EPOLL_WAITS: &[c_long] = &[libc::SYS_epoll_wait, libc::SYS_epoll_pwait, libc::SYS_epoll_pwait2];

/// The calls that use their first argument, and hand nothing over.
const USES: &[c_long] = &[libc::SYS_bind, libc::SYS_listen];

/// Those that send through it.
const SENDS: &[c_long] = &[
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_pwrite64,
    libc::SYS_pwritev,
    libc::SYS_sendto,
    libc::SYS_sendmsg,
    libc::SYS_sendmmsg,
    libc::SYS_sendfile,
    libc::SYS_connect,
    libc::SYS_shutdown,
    libc::SYS_mq_timedsend,
];

/// Those that receive through it.
const RECEIVES: &[c_long] = &[
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_pread64,
    libc::SYS_preadv,
    libc::SYS_recvfrom,
    libc::SYS_recvmsg,
    libc::SYS_recvmmsg,
    libc::SYS_accept,
    libc::SYS_accept4,
    libc::SYS_mq_timedreceive,
];
