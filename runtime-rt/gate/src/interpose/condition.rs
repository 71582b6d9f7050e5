//! Condition variables. The C library has two symbol versions of these functions; we interpose the newer.

use core::ffi::{CStr, c_int};

use model::event::Range;

use super::mutex::kind;
use super::{deadline, initialize, interpose, locks, storage};
use crate::engine::points::destroyed;
use crate::engine::points::interrupts::{self, CANCELLED};
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::LockKind;
use crate::gate::objects::State;
use crate::gate::perform::FOR_NOTHING;
use crate::gate::thread::Cancellation;
use crate::gate::waiting::Condition as Model;

type Condition = libc::pthread_cond_t;
type Mutex = libc::pthread_mutex_t;
type Attributes = libc::pthread_condattr_t;

const NEWER: &CStr = c"GLIBC_2.3.2";

pub(super) fn wait_on(engine: &Engine, condition: *mut Condition, mutex: *mut Mutex, until: Until) -> c_int {
    wait_at(engine, storage(condition), storage(mutex), kind(mutex), until)
}

/// Releases the mutex and joins the waiters; waits to be woken or timed out; takes the injected locks that resume, then the mutex.
pub(super) fn wait_at(engine: &Engine, condition: Range, mutex: Range, kind: LockKind, until: Until) -> c_int {
    let site = engine.take_site();
    let me = engine.current();
    let released = engine.point_at(site, Ask::WaitRelease { condition, mutex, kind });
    if released != 0 {
        return released;
    }
    let resumes = engine.model.borrow_mut().suspend_holds(me);
    let wait = |until| engine.point_at(site, Ask::Waiting { condition, mutex, kind, until });
    let mut ended = wait(until);
    let cancelled = ended == CANCELLED;
    if cancelled {
        // It leaves the waiters as if its time were over, unless it is woken before. Its cleanup handlers expect to have the mutex.
        let now = engine.model.borrow().now();
        engine.model.borrow_mut().threads[me.index()].cancellation = Cancellation::Disabled;
        ended = wait(Until::Deadline(now));
        engine.model.borrow_mut().threads[me.index()].cancellation = Cancellation::Enabled;
    }
    let woken = ended != libc::ETIMEDOUT && ended != FOR_NOTHING;
    if woken && !resumes {
        return ended;
    }
    let next = || engine.model.borrow_mut().threads[me.index()].suspended.pop();
    core::iter::from_fn(next).for_each(|hold| locks::take(engine, hold, None));
    match engine.point_at(site, Ask::Reacquire { mutex, kind }) {
        _ if cancelled && !woken => interrupts::end(engine),
        0 if ended == libc::ETIMEDOUT => ended,
        // That the owner of the mutex has ended is more than that time has.
        result => result,
    }
}

/// As `wait_on`, with a time limit.
pub(super) fn wait_until(engine: &Engine, condition: *mut Condition, mutex: *mut Mutex, time: *const libc::timespec) -> c_int {
    deadline(engine, time).map_or(libc::EINVAL, |until| wait_on(engine, condition, mutex, until))
}

interpose! {
    fn pthread_cond_init(condition: *mut Condition, attributes: *const Attributes) -> c_int = wrapped(real), version = NEWER {
        initialize(condition, real, || State::Condition(Model::default()))
    }

    fn pthread_cond_destroy(condition: *mut Condition) -> c_int = modeled(engine), version = NEWER {
        // The real one would wait for real waiters, of which there are none.
        destroyed::destroy(engine, storage(condition));
        0
    }

    fn pthread_cond_wait(condition: *mut Condition, mutex: *mut Mutex) -> c_int = modeled(engine), version = NEWER {
        wait_on(engine, condition, mutex, Until::Forever)
    }

    fn pthread_cond_timedwait(
        condition: *mut Condition,
        mutex: *mut Mutex,
        time: *const libc::timespec,
    ) -> c_int = modeled(engine), version = NEWER {
        wait_until(engine, condition, mutex, time)
    }

    fn pthread_cond_clockwait(
        condition: *mut Condition,
        mutex: *mut Mutex,
        clock: libc::clockid_t,
        time: *const libc::timespec,
    ) -> c_int = modeled(engine) {
        wait_until(engine, condition, mutex, time)
    }

    fn pthread_cond_signal(condition: *mut Condition) -> c_int = modeled(engine), version = NEWER {
        engine.point(Ask::Signal { condition: storage(condition) })
    }

    fn pthread_cond_broadcast(condition: *mut Condition) -> c_int = modeled(engine), version = NEWER {
        engine.point(Ask::Broadcast { condition: storage(condition) })
    }
}
