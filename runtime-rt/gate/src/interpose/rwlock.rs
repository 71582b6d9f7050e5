//! Reader-writer locks.

use core::ffi::c_int;

use model::event::Range;

use super::{deadline, initialize, interpose, peek, storage};
use crate::engine::points::destroyed;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::{Lock, LockKind};
use crate::gate::objects::State;

type RwLock = libc::pthread_rwlock_t;
type Attributes = libc::pthread_rwlockattr_t;

/// Where the C library keeps whom a lock prefers.
const PREFERENCE_AT: usize = 48;
/// What it keeps there when writers come first: only the attribute that forbids recursion has that effect.
const WRITERS: c_int = 2;

/// The kind of a lock, from its storage.
fn kind(lock: *const RwLock) -> LockKind {
    if peek(lock, PREFERENCE_AT) == WRITERS { LockKind::WriterFirst } else { LockKind::ReadWrite }
}

fn write(engine: &Engine, lock: *mut RwLock, until: Until) -> c_int {
    write_to(engine, storage(lock), kind(lock), until)
}

/// In a fiber: locks the write side.
pub(super) fn write_to(engine: &Engine, lock: Range, kind: LockKind, until: Until) -> c_int {
    let site = engine.take_site();
    if kind == LockKind::WriterFirst {
        let arrived = engine.point_at(site, Ask::WriteArrive { lock });
        if arrived != libc::EBUSY {
            return arrived;
        }
    }
    engine.point_at(site, Ask::Lock { lock, kind, until })
}

fn read(engine: &Engine, lock: *mut RwLock, until: Until) -> c_int {
    engine.point(Ask::ReadLock { lock: storage(lock), kind: kind(lock), until })
}

interpose! {
    fn pthread_rwlock_init(lock: *mut RwLock, attributes: *const Attributes) -> c_int = wrapped(real) {
        initialize(lock, real, || State::Lock(Lock::new(kind(lock))))
    }

    fn pthread_rwlock_destroy(lock: *mut RwLock) -> c_int = modeled(engine) {
        destroyed::destroy(engine, storage(lock));
        0
    }

    fn pthread_rwlock_rdlock(lock: *mut RwLock) -> c_int = modeled(engine) {
        read(engine, lock, Until::Forever)
    }

    fn pthread_rwlock_tryrdlock(lock: *mut RwLock) -> c_int = modeled(engine) {
        engine.point(Ask::TryReadLock { lock: storage(lock), kind: kind(lock) })
    }

    fn pthread_rwlock_timedrdlock(lock: *mut RwLock, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or(libc::EINVAL, |until| read(engine, lock, until))
    }

    fn pthread_rwlock_clockrdlock(lock: *mut RwLock, clock: libc::clockid_t, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or(libc::EINVAL, |until| read(engine, lock, until))
    }

    fn pthread_rwlock_wrlock(lock: *mut RwLock) -> c_int = modeled(engine) {
        write(engine, lock, Until::Forever)
    }

    fn pthread_rwlock_trywrlock(lock: *mut RwLock) -> c_int = modeled(engine) {
        engine.point(Ask::TryLock { lock: storage(lock), kind: kind(lock) })
    }

    fn pthread_rwlock_timedwrlock(lock: *mut RwLock, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or(libc::EINVAL, |until| write(engine, lock, until))
    }

    fn pthread_rwlock_clockwrlock(lock: *mut RwLock, clock: libc::clockid_t, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or(libc::EINVAL, |until| write(engine, lock, until))
    }

    fn pthread_rwlock_unlock(lock: *mut RwLock) -> c_int = modeled(engine) {
        engine.point(Ask::Unlock { lock: storage(lock), kind: kind(lock) })
    }
}
