//! Condition variables. The C library has them in two versions; ours stand before the newer.

use core::ffi::c_int;

use model::event::Range;

use super::mutex::kind;
use super::{deadline, export, locks, storage};
use crate::engine::host::real::real;
use crate::engine::points::destroyed;
use crate::engine::points::interrupts::{self, CANCELLED};
use crate::engine::runtime::instance::{Engine, running};
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::LockKind;
use crate::gate::objects::State;
use crate::gate::perform::FOR_NOTHING;
use crate::gate::thread::Cancellation;
use crate::gate::waiting::Condition as Model;
use crate::sys::real::Real;

type Condition = libc::pthread_cond_t;
type Mutex = libc::pthread_mutex_t;
type Attributes = libc::pthread_condattr_t;

static INIT: Real = Real::versioned(c"pthread_cond_init", c"GLIBC_2.3.2");
static DESTROY: Real = Real::versioned(c"pthread_cond_destroy", c"GLIBC_2.3.2");
static WAIT: Real = Real::versioned(c"pthread_cond_wait", c"GLIBC_2.3.2");
static TIMED_WAIT: Real = Real::versioned(c"pthread_cond_timedwait", c"GLIBC_2.3.2");
static CLOCK_WAIT: Real = Real::new(c"pthread_cond_clockwait");
static SIGNAL: Real = Real::versioned(c"pthread_cond_signal", c"GLIBC_2.3.2");
static BROADCAST: Real = Real::versioned(c"pthread_cond_broadcast", c"GLIBC_2.3.2");

/// All of them.
pub(super) static REALS: &[&Real] = &[&INIT, &DESTROY, &WAIT, &TIMED_WAIT, &CLOCK_WAIT, &SIGNAL, &BROADCAST];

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

export! {
    fn pthread_cond_init(condition: *mut Condition, attributes: *const Attributes) -> c_int {
        destroyed::before_initializing(storage(condition));
        if let Some(engine) = running() {
            destroyed::initialize(engine, storage(condition), State::Condition(Model::default()));
        }
        real!(INIT, fn(*mut Condition, *const Attributes) -> c_int, condition, attributes)
    }

    fn pthread_cond_destroy(condition: *mut Condition) -> c_int {
        match running() {
            // The real one would wait for real waiters, of which there are none.
            Some(engine) => {
                destroyed::destroy(engine, storage(condition));
                0
            }
            None => real!(DESTROY, fn(*mut Condition) -> c_int, condition),
        }
    }

    fn pthread_cond_wait(condition: *mut Condition, mutex: *mut Mutex) -> c_int {
        match running() {
            Some(engine) => wait_on(engine, condition, mutex, Until::Forever),
            None => real!(WAIT, fn(*mut Condition, *mut Mutex) -> c_int, condition, mutex),
        }
    }

    fn pthread_cond_timedwait(condition: *mut Condition, mutex: *mut Mutex, time: *const libc::timespec) -> c_int {
        match running() {
            Some(engine) => wait_until(engine, condition, mutex, time),
            None => real!(TIMED_WAIT, fn(*mut Condition, *mut Mutex, *const libc::timespec) -> c_int, condition, mutex, time),
        }
    }

    fn pthread_cond_clockwait(condition: *mut Condition, mutex: *mut Mutex, clock: libc::clockid_t, time: *const libc::timespec) -> c_int {
        match running() {
            Some(engine) => wait_until(engine, condition, mutex, time),
            None => real!(
                CLOCK_WAIT,
                fn(*mut Condition, *mut Mutex, libc::clockid_t, *const libc::timespec) -> c_int,
                condition,
                mutex,
                clock,
                time
            ),
        }
    }

    fn pthread_cond_signal(condition: *mut Condition) -> c_int {
        match running() {
            Some(engine) => engine.point(Ask::Signal { condition: storage(condition) }),
            None => real!(SIGNAL, fn(*mut Condition) -> c_int, condition),
        }
    }

    fn pthread_cond_broadcast(condition: *mut Condition) -> c_int {
        match running() {
            Some(engine) => engine.point(Ask::Broadcast { condition: storage(condition) }),
            None => real!(BROADCAST, fn(*mut Condition) -> c_int, condition),
        }
    }
}
