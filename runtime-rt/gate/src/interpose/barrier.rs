//! Barriers.

use alloc::vec::Vec;
use core::ffi::{c_int, c_uint};

use super::{initialize, interpose, peek, storage};
use crate::engine::points::destroyed;
use crate::gate::ask::Ask;
use crate::gate::objects::State;
use crate::gate::waiting::Barrier as Model;

type Barrier = libc::pthread_barrier_t;
type Attributes = libc::pthread_barrierattr_t;

/// Where the C library keeps how many threads meet.
const COUNT_AT: usize = 8;

interpose! {
    fn pthread_barrier_init(barrier: *mut Barrier, attributes: *const Attributes, count: c_uint) -> c_int = wrapped(real) {
        initialize(barrier, real, || State::Barrier(Model { size: count, arrived: Vec::new() }))
    }

    fn pthread_barrier_destroy(barrier: *mut Barrier) -> c_int = modeled(engine) {
        destroyed::destroy(engine, storage(barrier));
        0
    }

    fn pthread_barrier_wait(barrier: *mut Barrier) -> c_int = modeled(engine) {
        let site = engine.take_site();
        // It may have been initialized before `main`, or copied.
        let size = peek(barrier, COUNT_AT).cast_unsigned();
        let barrier = storage(barrier);
        if !matches!(engine.model.borrow().objects.find(barrier), Some(State::Barrier(_))) {
            engine.model.borrow_mut().objects.replace(barrier, State::Barrier(Model { size, arrived: Vec::new() }));
        }
        let last = engine.point_at(site, Ask::BarrierArrive { barrier });
        engine.point_at(site, Ask::BarrierLeave { barrier });
        if last == 0 { 0 } else { libc::PTHREAD_BARRIER_SERIAL_THREAD }
    }
}
