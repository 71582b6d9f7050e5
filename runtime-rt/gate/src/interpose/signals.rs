//! Waiting for signals, and blocking them.
//!
//! A thread that waits is woken by what other threads send it; what comes from outside is not explored.

use core::ffi::{c_int, c_void};

use super::{fail, interpose, store};
use crate::engine::points::interrupts;
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::syscalls::arguments::time_limit;
use crate::gate::ask::{Ask, Until};

type Set = libc::sigset_t;

/// The signals of a set.
fn bits(set: *const Set) -> u64 {
    // SAFETY: the program passes a valid set; its first word holds all signals that there are.
    unsafe { set.cast::<u64>().read() }
}

/// In a fiber: takes one of these signals.
fn take(engine: &Engine, set: u64, until: Until) -> c_int {
    // A signal that came before and is not blocked, as it should be, is not waited for any more; and who was cancelled takes none.
    interrupts::look_for_cancellation(engine);
    engine.point(Ask::AwaitSignal { set, until })
}

/// Whether `take` has returned because a handler ran. `EINTR` is also the number of a signal.
fn is_interrupted(result: c_int, set: u64) -> bool {
    result == libc::EINTR && set & 1 << (libc::EINTR - 1) == 0
}

/// In a fiber: `sigtimedwait`.
fn take_informed(engine: &Engine, set: u64, information: *mut c_void, until: Until) -> c_int {
    match take(engine, set, until) {
        libc::ETIMEDOUT => fail(libc::EAGAIN),
        result if is_interrupted(result, set) => fail(libc::EINTR),
        signal => {
            store(information.cast(), interrupts::information(signal, libc::SI_USER));
            signal
        }
    }
}

/// Changes what the running thread blocks. It sees to signals before, which it may block from then on, and after.
fn change_mask(set: *const Set, change: impl FnOnce() -> c_int) -> c_int {
    let look = || {
        if let Some(engine) = running() {
            interrupts::look_for_signals(engine);
        }
    };
    if !set.is_null() {
        look();
    }
    let result = change();
    look();
    result
}

/// In a fiber: waits until a handler has run, with these signals blocked.
fn suspend(engine: &Engine, blocked: Option<u64>) -> c_int {
    let me = engine.current().index();
    let before = engine.model.borrow().threads[me].blocked;
    if let Some(blocked) = blocked {
        engine.model.borrow_mut().threads[me].blocked = blocked;
    }
    engine.point(Ask::AwaitSignal { set: 0, until: Until::Forever });
    engine.model.borrow_mut().threads[me].blocked = before;
    fail(libc::EINTR)
}

interpose! {
    fn sigwait(set: *const Set, place: *mut c_int) -> c_int = modeled(engine) {
        loop {
            let signal = take(engine, bits(set), Until::Forever);
            if !is_interrupted(signal, bits(set)) {
                store(place, signal);
                return 0;
            }
        }
    }

    fn sigwaitinfo(set: *const Set, information: *mut c_void) -> c_int = modeled(engine) {
        take_informed(engine, bits(set), information, Until::Forever)
    }

    fn sigtimedwait(set: *const Set, information: *mut c_void, time: *const libc::timespec) -> c_int = modeled(engine) {
        time_limit(engine, time).map_or_else(|| fail(libc::EINVAL), |until| take_informed(engine, bits(set), information, until))
    }

    fn pause() -> c_int = modeled(engine) {
        interrupts::look_for_cancellation(engine);
        suspend(engine, None)
    }

    fn sigsuspend(set: *const Set) -> c_int = modeled(engine) {
        interrupts::look_for_cancellation(engine);
        suspend(engine, Some(bits(set)))
    }

    fn pthread_sigmask(how: c_int, set: *const Set, before: *mut Set) -> c_int = wrapped(real) {
        change_mask(set, real)
    }

    fn sigprocmask(how: c_int, set: *const Set, before: *mut Set) -> c_int = wrapped(real) {
        change_mask(set, real)
    }
}
