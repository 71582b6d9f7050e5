//! Wrappers for polling, sleeping and yielding. They record which library calls wait, since the lock runtime cannot see these waits inside
//! a library.

use core::ffi::c_int;
use core::sync::atomic::{AtomicBool, Ordering};

use super::before;
use crate::process::with;

fn waits() {
    with(|recorder, thread, _| recorder.waits_unseen(thread));
}

/// Whether the process has listened on a socket.
pub(crate) static IS_SERVER: AtomicBool = AtomicBool::new(false);

before! {
    [listen]() {
        IS_SERVER.store(true, Ordering::Relaxed);
    }

    [poll, __poll_chk](_list: usize, _count: usize, timeout: c_int) {
        if timeout != 0 {
            waits();
        }
    }

    [epoll_wait, epoll_pwait](_set: usize, _events: usize, _room: c_int, timeout: c_int) {
        if timeout != 0 {
            waits();
        }
    }

    // A time behind a pointer is not read, and counts as long.
    [ppoll, __ppoll_chk, select, pselect, sched_yield, nanosleep, clock_nanosleep, usleep]() {
        waits();
    }
}
