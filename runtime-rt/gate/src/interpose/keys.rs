//! Thread-specific values and the destructors of thread-local variables: run by us when a fiber ends, as the C library's
//! own thread, from which the fiber has its TLS block, never ends.

use core::ffi::{c_int, c_void};

use super::interpose;
use crate::engine::points::keys::{Function, note_created, note_deleted};
use crate::engine::runtime::fiber::Destructor;

interpose! {
    fn pthread_key_create(key: *mut libc::pthread_key_t, destructor: Option<Function>) -> c_int = wrapped(real) {
        let result = real();
        if result == 0 {
            note_created(key, destructor);
        }
        result
    }

    fn pthread_key_delete(key: libc::pthread_key_t) -> c_int = wrapped(real) {
        note_deleted(key);
        real()
    }

    fn __cxa_thread_atexit_impl(function: Function, object: *mut c_void, library: *mut c_void) -> c_int = modeled(engine) {
        engine.with_current(|fiber| fiber.destructors.borrow_mut().push(Destructor { function, object }));
        0
    }
}
