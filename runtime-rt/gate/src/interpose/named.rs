//! Semaphores with a name. They are kept here, for the threads of this process alone: what other processes do with a semaphore of
//! the same name is not seen, which is noted.
//!
//! Opening, closing and unlinking are system calls as far as other threads can tell, and count as such.

use core::ffi::{c_char, c_int, c_uint};
use core::ptr::null_mut;

use explorer::protocol::page::Note;
use model::cause::Cause;

use super::semaphore::Semaphore;
use super::{fail, interpose, set_errno, storage};
use crate::engine::host::control;
use crate::engine::kernel::named::Named;
use crate::engine::points::{lifetime, stamps};
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::objects::State;
use crate::gate::readiness::Readiness;
use crate::sys::given;

fn point(engine: &Engine) {
    engine.point(Ask::Call { ready: Readiness::Always, until: Until::Forever, why: Cause::Meet });
}

fn bytes<'a>(name: *const c_char) -> &'a [u8] {
    given::text(name).unwrap_or_default().to_bytes()
}

/// In a fiber: the semaphore, or the error.
fn open(engine: &Engine, name: &[u8], flags: c_int, count: c_uint) -> Result<*mut Semaphore, c_int> {
    let mut names = engine.syscalls.names.borrow_mut();
    if let Some(known) = names.find(name) {
        if flags & libc::O_CREAT != 0 && flags & libc::O_EXCL != 0 {
            return Err(libc::EEXIST);
        }
        known.opened += 1;
        return Ok(known.place);
    }
    if flags & libc::O_CREAT == 0 {
        return Err(libc::ENOENT);
    }
    let place: *mut Semaphore = heap::allocate_zeroed(size_of::<Semaphore>()).cast();
    if place.is_null() {
        return Err(libc::ENOMEM);
    }
    lifetime::begin(engine, place.cast());
    engine.model.borrow_mut().objects.replace(storage(place), State::Semaphore(count));
    stamps::renew_object(engine, storage(place));
    names.0.push(Named { name: Some(name.to_vec()), place, opened: 1 });
    Ok(place)
}

interpose! {
    fn sem_open(name: *const c_char, flags: c_int, mode: libc::mode_t, count: c_uint) -> *mut Semaphore = modeled(engine) {
        control::note(Note::SharedObjects);
        point(engine);
        match open(engine, bytes(name), flags, count) {
            Ok(place) => place,
            Err(error) => {
                set_errno(error);
                null_mut()
            }
        }
    }

    fn sem_close(semaphore: *mut Semaphore) -> c_int = modeled(engine) {
        point(engine);
        let mut names = engine.syscalls.names.borrow_mut();
        match names.0.iter_mut().find(|one| one.place == semaphore && one.opened > 0) {
            Some(known) => {
                known.opened -= 1;
                0
            }
            None => fail(libc::EINVAL),
        }
    }

    fn sem_unlink(name: *const c_char) -> c_int = modeled(engine) {
        point(engine);
        match engine.syscalls.names.borrow_mut().find(bytes(name)) {
            Some(known) => {
                known.name = None;
                0
            }
            None => fail(libc::ENOENT),
        }
    }
}
