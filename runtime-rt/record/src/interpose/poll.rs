//! Wrappers for polling, sleeping and yielding. They record which library calls wait, since the lock runtime cannot see these waits inside
//! a library.

use core::ffi::{c_int, c_void};

use super::{Next, weak_before};
use crate::process::with;

/// Functions that wait, each with a test of its arguments for whether it may. A time behind a pointer is not read, and counts as long.
macro_rules! polls {
    ($($symbol:ident, $wrapper:ident, $next:ident, $name:literal, $may_wait:expr;)*) => {$(
        static $next: Next = Next::new($name);

        extern "C" fn $wrapper(_: usize, _: usize, third: c_int, fourth: c_int) -> *mut c_void {
            let may_wait: fn(c_int, c_int) -> bool = $may_wait;
            if may_wait(third, fourth) {
                with(|recorder, thread, _| recorder.waits_unseen(thread));
            }
            $next.address()
        }

        weak_before!($symbol => $wrapper);
    )*};
}

polls! {
    poll, poll, POLL, c"poll", |timeout, _| timeout != 0;
    __poll_chk, checked_poll, CHECKED_POLL, c"__poll_chk", |timeout, _| timeout != 0;
    ppoll, ppoll, PPOLL, c"ppoll", |_, _| true;
    __ppoll_chk, checked_ppoll, CHECKED_PPOLL, c"__ppoll_chk", |_, _| true;
    select, select, SELECT, c"select", |_, _| true;
    pselect, pselect, PSELECT, c"pselect", |_, _| true;
    epoll_wait, epoll_wait, EPOLL_WAIT, c"epoll_wait", |_, timeout| timeout != 0;
    epoll_pwait, epoll_pwait, EPOLL_PWAIT, c"epoll_pwait", |_, timeout| timeout != 0;
    sched_yield, sched_yield, SCHED_YIELD, c"sched_yield", |_, _| true;
    nanosleep, nanosleep, NANOSLEEP, c"nanosleep", |_, _| true;
    clock_nanosleep, clock_nanosleep, CLOCK_NANOSLEEP, c"clock_nanosleep", |_, _| true;
    usleep, usleep, USLEEP, c"usleep", |_, _| true;
}
