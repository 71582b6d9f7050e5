//! Spin locks. A waiting thread is not enabled, so nothing spins.

use core::ffi::c_int;

use super::{initialize, interpose, storage};
use crate::engine::points::destroyed;
use crate::gate::ask::{Ask, Until};
use crate::gate::lock::{Lock, LockKind};
use crate::gate::objects::State;

type Spin = libc::pthread_spinlock_t;

const KIND: LockKind = LockKind::NORMAL;

interpose! {
    fn pthread_spin_init(spin: *mut Spin, shared: c_int) -> c_int = wrapped(real) {
        initialize(spin, real, || State::Lock(Lock::new(KIND)))
    }

    fn pthread_spin_destroy(spin: *mut Spin) -> c_int = modeled(engine) {
        destroyed::destroy(engine, storage(spin));
        0
    }

    fn pthread_spin_lock(spin: *mut Spin) -> c_int = modeled(engine) {
        engine.point(Ask::Lock { lock: storage(spin), kind: KIND, until: Until::Forever })
    }

    fn pthread_spin_trylock(spin: *mut Spin) -> c_int = modeled(engine) {
        engine.point(Ask::TryLock { lock: storage(spin), kind: KIND })
    }

    fn pthread_spin_unlock(spin: *mut Spin) -> c_int = modeled(engine) {
        engine.point(Ask::Unlock { lock: storage(spin), kind: KIND })
    }
}
