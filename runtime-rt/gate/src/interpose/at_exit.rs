//! Registers what `exit` would run.
//!
//! An `on_exit` handler is wrapped in an `atexit` handler that passes it the exit status, so the C library keeps both kinds in one order.

use core::ffi::{c_int, c_void};
use core::sync::atomic::Ordering::Relaxed;

use super::{export, interpose};
use crate::engine::points::exit_handlers::{OWN, STATUS, has_own, is_of_system};

type Handler = extern "C" fn(*mut c_void);

/// A handler of `on_exit` and its argument, in memory of the program.
#[repr(C)]
struct Knowing {
    handler: extern "C" fn(c_int, *mut c_void),
    argument: *mut c_void,
}

extern "C" fn run_knowing(knowing: *mut c_void) {
    // SAFETY: what `on_exit` has registered, which nobody frees.
    let Knowing { handler, argument } = unsafe { core::ptr::read(knowing.cast::<Knowing>()) };
    handler(STATUS.load(Relaxed), argument);
}

interpose! {
    fn __cxa_atexit(function: Handler, argument: *mut c_void, library: *mut c_void) -> c_int = wrapped(real) {
        if !has_own() && !is_of_system(library) {
            OWN.store(true, Relaxed);
        }
        real()
    }
}

export! {
    fn on_exit(handler: extern "C" fn(c_int, *mut c_void), argument: *mut c_void) -> c_int {
        // SAFETY: asks for memory.
        let knowing: *mut Knowing = unsafe { libc::malloc(size_of::<Knowing>()) }.cast();
        if knowing.is_null() {
            return -1;
        }
        // SAFETY: it has the size of what is written.
        unsafe { knowing.write(Knowing { handler, argument }) };
        __cxa_atexit(run_knowing, knowing.cast(), core::ptr::null_mut())
    }
}
