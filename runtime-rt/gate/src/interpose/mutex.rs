//! Mutexes.

use core::ffi::c_int;

use explorer::protocol::page::Note;
use explorer::protocol::warning;

use super::{deadline, initialize, interpose, peek, storage};
use crate::engine::host::control;
use crate::engine::points::{destroyed, sampled, stamps};
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::holds::RESERVED;
use crate::gate::lock::{Lock, LockKind, Relock, Robustness};
use crate::gate::objects::State;
use crate::sys::guarded;

type Mutex = libc::pthread_mutex_t;
type Attributes = libc::pthread_mutexattr_t;

/// Where the C library keeps a mutex's kind.
const KIND_AT: usize = 16;

/// The kind of a mutex, from its storage.
pub(super) fn kind(mutex: *const Mutex) -> LockKind {
    const DESTROYED: c_int = -1;
    const ROBUST: c_int = 16;
    const PRIORITIES: c_int = 32 | 64;
    const SHARED: c_int = 128;
    let kind = peek(mutex, KIND_AT);
    if kind == DESTROYED {
        return LockKind::NORMAL;
    }
    if kind & PRIORITIES != 0 {
        control::note(Note::PlainLocks);
    }
    // The C library calls every robust one shared.
    if kind & SHARED != 0 && kind & ROBUST == 0 {
        control::note(Note::SharedObjects);
    }
    let relock = match kind & 3 {
        libc::PTHREAD_MUTEX_RECURSIVE => Relock::Counts,
        libc::PTHREAD_MUTEX_ERRORCHECK => Relock::Fails,
        _ => Relock::Deadlocks,
    };
    LockKind::Mutex(relock, if kind & ROBUST == 0 { Robustness::Stalled } else { Robustness::Robust })
}

/// In a fiber: locks a mutex with a time limit. What is no time is found out only where the mutex is not free.
pub(super) fn lock_until(engine: &Engine, mutex: *mut Mutex, time: *const libc::timespec) -> c_int {
    let (lock, kind) = (storage(mutex), kind(mutex));
    match deadline(engine, time) {
        Some(until) => past_reservations(engine, mutex, Ask::Lock { lock, kind, until }),
        None => match try_lock(engine, mutex) {
            libc::EBUSY => libc::EINVAL,
            result => result,
        },
    }
}

/// In a fiber: locks a mutex unless another thread holds it.
pub(super) fn try_lock(engine: &Engine, mutex: *mut Mutex) -> c_int {
    past_reservations(engine, mutex, Ask::TryLock { lock: storage(mutex), kind: kind(mutex) })
}

/// Makes an attempt that may fail, but not because of a reservation: it waits for that and tries again.
fn past_reservations(engine: &Engine, mutex: *mut Mutex, attempt: Ask) -> c_int {
    let site = engine.take_site();
    loop {
        match engine.point_at(site, attempt) {
            RESERVED => engine.point_at(None, Ask::Unreserved { mutex: storage(mutex) }),
            result => return result,
        };
    }
}

/// In a fiber: reserves a mutex for an injected lock, unless it is destroyed or its memory holds no mutex yet.
pub(super) fn take(engine: &Engine, planned: u64, mutex: *mut Mutex) {
    let is_readable = || [0, size_of::<Mutex>() - 1].iter().all(|&offset| guarded::byte(mutex.addr().wrapping_add(offset)).is_some());
    if mutex.is_null() || !mutex.is_aligned() || !is_readable() || peek(mutex, KIND_AT).cast_unsigned() & !model::abi::MUTEX_KINDS != 0 {
        return;
    }
    stamps::verify_object(engine, storage(mutex));
    let hold = engine.model.borrow_mut().for_mutex(engine.current(), planned, storage(mutex));
    if let Some(hold) = hold {
        engine.point_at(None, Ask::Take { hold, mutex: storage(mutex), kind: kind(mutex) });
    }
}

/// In a fiber: destroys a mutex that nobody holds.
pub(super) fn destroy(engine: &Engine, mutex: *mut Mutex) -> c_int {
    let object = storage(mutex);
    let site = destroyed::begin(engine, object);
    if matches!(engine.model.borrow().objects.find(object), Some(State::Lock(lock)) if lock.owner.is_some()) {
        engine.warn(warning::Kind::DestroysLocked, site);
        destroyed::keep(engine, object);
        return libc::EBUSY;
    }
    destroyed::finish(engine, object, site);
    0
}

#[inline(always)]
fn request(engine: &Engine, ask: Ask) -> c_int {
    if sampled::passes_mutex(engine, ask) { 0 } else { engine.point(ask) }
}

interpose! {
    fn pthread_mutex_init(mutex: *mut Mutex, attributes: *const Attributes) -> c_int = wrapped(real) {
        initialize(mutex, real, || State::Lock(Lock::new(kind(mutex))))
    }

    fn pthread_mutex_destroy(mutex: *mut Mutex) -> c_int = modeled(engine) {
        destroy(engine, mutex)
    }

    fn pthread_mutex_lock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        request(engine, Ask::Lock { lock: storage(mutex), kind: kind(mutex), until: Until::Forever })
    }

    fn pthread_mutex_trylock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        try_lock(engine, mutex)
    }

    fn pthread_mutex_timedlock(mutex: *mut Mutex, time: *const libc::timespec) -> c_int = modeled(engine) {
        lock_until(engine, mutex, time)
    }

    fn pthread_mutex_clocklock(mutex: *mut Mutex, clock: libc::clockid_t, time: *const libc::timespec) -> c_int = modeled(engine) {
        lock_until(engine, mutex, time)
    }

    fn pthread_mutex_consistent(mutex: *mut Mutex) -> c_int = modeled(engine) {
        engine.take_site();
        let mut model = engine.model.borrow_mut();
        let id = model.objects.at(storage(mutex), || State::Lock(Lock::new(kind(mutex))));
        model.objects.lock(id).make_consistent(engine.current())
    }

    fn pthread_mutex_unlock(mutex: *mut Mutex) -> c_int = modeled(engine) {
        request(engine, Ask::Unlock { lock: storage(mutex), kind: kind(mutex) })
    }
}
