//! Thread-specific values and the destructors of thread-local variables: run by us when a fiber ends, as the C library's
//! own thread, from which the fiber has its TLS block, never ends.

use core::ffi::{c_int, c_void};

use super::export;
use crate::engine::host::real::real;
use crate::engine::points::keys::{Function, note_created, note_deleted};
use crate::engine::runtime::instance::running;
use crate::engine::state::fiber::Destructor;
use crate::sys::real::Real;

static CREATE: Real = Real::new(c"pthread_key_create");
static DELETE: Real = Real::new(c"pthread_key_delete");
static AT_EXIT: Real = Real::new(c"__cxa_thread_atexit_impl");

/// All of them.
pub(super) static REALS: &[&Real] = &[&CREATE, &DELETE, &AT_EXIT];

export! {
    fn pthread_key_create(key: *mut libc::pthread_key_t, destructor: Option<Function>) -> c_int {
        let result = real!(CREATE, fn(*mut libc::pthread_key_t, Option<Function>) -> c_int, key, destructor);
        if result == 0 {
            note_created(key, destructor);
        }
        result
    }

    fn pthread_key_delete(key: libc::pthread_key_t) -> c_int {
        note_deleted(key);
        real!(DELETE, fn(libc::pthread_key_t) -> c_int, key)
    }

    fn __cxa_thread_atexit_impl(function: Function, object: *mut c_void, library: *mut c_void) -> c_int {
        match running() {
            Some(engine) => {
                engine.with_current(|fiber| fiber.destructors.borrow_mut().push(Destructor { function, object }));
                0
            }
            None => real!(AT_EXIT, fn(Function, *mut c_void, *mut c_void) -> c_int, function, object, library),
        }
    }
}
