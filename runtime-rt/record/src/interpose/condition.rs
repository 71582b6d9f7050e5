//! Wrappers for condition variables. A wait ends one critical section of its mutex and begins another. The new one is recorded before the
//! wait, which is safe since a waiting thread accesses nothing.

use core::ffi::c_void;

use super::before;
use crate::memory::shadow::Address;
use crate::process::{perturb, with};

/// The version with which conditions got their present form.
const VERSION: &core::ffi::CStr = c"GLIBC_2.3.2";

before! {
    [pthread_cond_wait in VERSION, pthread_cond_timedwait in VERSION, pthread_cond_clockwait, cnd_wait, cnd_timedwait]
    (_condition: *mut c_void, mutex: *mut c_void) {
        with(|recorder, thread, _| recorder.renew(thread, Address(mutex.addr())));
    }

    [pthread_cond_signal in VERSION, pthread_cond_broadcast in VERSION, cnd_signal, cnd_broadcast]() {
        perturb();
    }
}
