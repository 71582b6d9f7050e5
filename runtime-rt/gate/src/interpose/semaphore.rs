//! Semaphores.

use core::ffi::{c_int, c_uint};

use explorer::protocol::page::Note;

use super::{deadline, fail, initialize, interpose, look, peek, storage, store};
use crate::engine::host::control;
use crate::engine::points::destroyed;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::objects::State;

pub(super) type Semaphore = libc::sem_t;

/// The count, which is kept in the storage too.
fn initial(semaphore: *const Semaphore) -> u32 {
    peek(semaphore, 0).cast_unsigned()
}

/// The -1 with `errno` that these functions report errors by.
fn answer(result: c_int) -> c_int {
    if result == 0 { 0 } else { fail(result) }
}

fn wait(engine: &Engine, semaphore: *const Semaphore, until: Until) -> c_int {
    answer(engine.point(Ask::SemWait { semaphore: storage(semaphore), count: initial(semaphore), until }))
}

interpose! {
    fn sem_init(semaphore: *mut Semaphore, shared: c_int, count: c_uint) -> c_int = wrapped(real) {
        initialize(semaphore, real, || {
            if shared != 0 {
                control::note(Note::SharedObjects);
            }
            State::Semaphore(count)
        })
    }

    fn sem_destroy(semaphore: *mut Semaphore) -> c_int = modeled(engine) {
        destroyed::destroy(engine, storage(semaphore));
        0
    }

    fn sem_wait(semaphore: *mut Semaphore) -> c_int = modeled(engine) {
        wait(engine, semaphore, Until::Forever)
    }

    fn sem_trywait(semaphore: *mut Semaphore) -> c_int = modeled(engine) {
        answer(engine.point(Ask::SemTryWait { semaphore: storage(semaphore), count: initial(semaphore) }))
    }

    fn sem_timedwait(semaphore: *mut Semaphore, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or_else(|| fail(libc::EINVAL), |until| wait(engine, semaphore, until))
    }

    fn sem_clockwait(semaphore: *mut Semaphore, clock: libc::clockid_t, time: *const libc::timespec) -> c_int = modeled(engine) {
        deadline(engine, time).map_or_else(|| fail(libc::EINVAL), |until| wait(engine, semaphore, until))
    }

    fn sem_post(semaphore: *mut Semaphore) -> c_int = modeled(engine) {
        answer(engine.point(Ask::SemPost { semaphore: storage(semaphore), count: initial(semaphore) }))
    }

    fn sem_getvalue(semaphore: *mut Semaphore, place: *mut c_int) -> c_int = modeled(engine) {
        look(engine, storage(semaphore));
        store(place, initial(semaphore).cast_signed());
        0
    }
}
