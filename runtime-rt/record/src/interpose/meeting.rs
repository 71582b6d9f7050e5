//! Semaphores and barriers: the order that they make between threads.

use core::ffi::c_void;

use super::before;
use crate::memory::shadow::Address;
use crate::process::{perturb, with};

// These publish what the thread did, or wait for what others did, or both.
before! {
    [sem_post](semaphore: *mut c_void) {
        with(|recorder, thread, _| recorder.release(thread, Address(semaphore.addr())));
        perturb();
    }

    [sem_wait, sem_trywait, sem_timedwait, sem_clockwait](semaphore: *mut c_void) {
        with(|recorder, thread, _| recorder.wait(thread, Address(semaphore.addr())));
        perturb();
    }

    [pthread_barrier_wait](barrier: *mut c_void) {
        with(|recorder, thread, _| {
            recorder.release(thread, Address(barrier.addr()));
            recorder.wait(thread, Address(barrier.addr()));
        });
        perturb();
    }
}
