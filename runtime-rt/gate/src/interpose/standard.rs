//! C11 threads. The C library calls its pthread functions directly for these, bypassing interposition, so each needs its own wrapper.
//!
//! Their objects are laid out as those of pthreads are.

use core::ffi::{c_int, c_void};

use super::condition::{wait_on, wait_until};
use super::mutex::{destroy, kind, lock_until, try_lock};
use super::{initialize, interpose, once, storage, store, threads, time};
use crate::engine::points::{destroyed, keys};
use crate::engine::runtime::fiber::Routine;
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::Lock;
use crate::gate::objects::State;
use crate::gate::waiting::Condition as ConditionModel;
use crate::sys::call::descriptor;

type Mutex = libc::pthread_mutex_t;
type Condition = libc::pthread_cond_t;
type Function = extern "C" fn(*mut c_void) -> c_int;

/// A result of pthreads in the terms of C11.
fn result(error: c_int) -> c_int {
    const BUSY: c_int = 1;
    const ERROR: c_int = 2;
    const TIMED_OUT: c_int = 4;
    match error {
        0 => 0,
        libc::EBUSY => BUSY,
        libc::ETIMEDOUT => TIMED_OUT,
        _ => ERROR,
    }
}

/// A routine that returns a number, as one that returns a pointer.
fn as_routine(function: Function, argument: *mut c_void) -> Routine {
    // Both return in one register; the half that `thrd_join` does not look at is of no meaning.
    // SAFETY: the same calling convention, and the result is only ever looked at as a number.
    let function = unsafe { core::mem::transmute::<Function, extern "C" fn(*mut c_void) -> *mut c_void>(function) };
    Routine { function, argument }
}

/// The number in a routine's result.
fn as_number(result: *mut c_void) -> c_int {
    descriptor(result.expose_provenance())
}

interpose! {
    fn thrd_create(place: *mut libc::pthread_t, function: Function, argument: *mut c_void) -> c_int = modeled(engine) {
        result(threads::start(engine, place, core::ptr::null(), as_routine(function, argument)))
    }

    fn thrd_join(identity: libc::pthread_t, place: *mut c_int) -> c_int = modeled(engine) {
        match threads::join(engine, identity) {
            Ok(value) => {
                store(place, as_number(value));
                0
            }
            Err(error) => result(error),
        }
    }

    fn thrd_detach(identity: libc::pthread_t) -> c_int = modeled(engine) {
        result(threads::detach(engine, identity))
    }

    fn thrd_sleep(span: *const libc::timespec, rest: *mut libc::timespec) -> c_int = modeled(engine) {
        match time::sleep_by(engine, libc::CLOCK_REALTIME, 0, span, rest) {
            0 => 0,
            libc::EINTR => -1,
            _ => -2,
        }
    }

    fn thrd_yield() = modeled(engine) {
        engine.point(Ask::Yield);
    }

    fn mtx_init(mutex: *mut Mutex, flags: c_int) -> c_int = wrapped(real) {
        initialize(mutex, real, || State::Lock(Lock::new(kind(mutex))))
    }

    fn mtx_destroy(mutex: *mut Mutex) = modeled(engine) {
        destroy(engine, mutex);
    }

    fn mtx_lock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        result(engine.point(Ask::Lock { lock: storage(mutex), kind: kind(mutex), until: Until::Forever }))
    }

    fn mtx_timedlock(mutex: *mut Mutex, time: *const libc::timespec) -> c_int = modeled(engine) {
        result(lock_until(engine, mutex, time))
    }

    fn mtx_trylock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        result(try_lock(engine, mutex))
    }

    fn mtx_unlock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        result(engine.point(Ask::Unlock { lock: storage(mutex), kind: kind(mutex) }))
    }

    fn cnd_init(condition: *mut Condition) -> c_int = wrapped(real) {
        initialize(condition, real, || State::Condition(ConditionModel::default()))
    }

    fn cnd_wait(condition: *mut Condition, mutex: *mut Mutex) -> c_int = modeled(engine) {
        result(wait_on(engine, condition, mutex, Until::Forever))
    }

    fn cnd_timedwait(condition: *mut Condition, mutex: *mut Mutex, time: *const libc::timespec) -> c_int = modeled(engine) {
        result(wait_until(engine, condition, mutex, time))
    }

    fn cnd_signal(condition: *mut Condition) -> c_int = modeled(engine) {
        engine.point(Ask::Signal { condition: storage(condition) })
    }

    fn cnd_broadcast(condition: *mut Condition) -> c_int = modeled(engine) {
        engine.point(Ask::Broadcast { condition: storage(condition) })
    }

    fn cnd_destroy(condition: *mut Condition) = modeled(engine) {
        destroyed::destroy(engine, storage(condition))
    }

    fn tss_create(key: *mut libc::pthread_key_t, destructor: Option<keys::Function>) -> c_int = wrapped(real) {
        let done = real();
        if done == 0 {
            keys::note_created(key, destructor);
        }
        done
    }

    fn tss_delete(key: libc::pthread_key_t) = wrapped(real) {
        keys::note_deleted(key);
        real();
    }

    fn call_once(once: *mut libc::pthread_once_t, routine: once::Routine) = modeled(engine) {
        once::enter(engine, once, routine)
    }
}
