//! A forked child has one thread: the holds of all others vanish, its own stay. The parent notices nothing.
//!
//! Not covered: a child made by a raw `clone` or `_Fork`, which run no handlers; waiters there find the old holders' threads dead.

use crate::budget::live;
use crate::process::{self, DOMAIN};
use crate::protocol::atomic::Ordering;
use crate::protocol::lock::{Lock, Me};
use crate::protocol::word::{OFF, PRECAUTION, READERS, RESUMES, STEPS_BACK, Word};
use crate::{order, table};

/// Has `in_child` run in forked children.
pub fn arrange() {
    type Handler = Option<unsafe extern "C" fn()>;
    // What `pthread_atfork` calls. That function is linked statically, and would take a file's marks for CET away where glibc has none.
    unsafe extern "C" {
        static __dso_handle: u8;
        fn __register_atfork(prepare: Handler, parent: Handler, child: Handler, file: *const u8) -> core::ffi::c_int;
    }
    // SAFETY: the handler has the type that is asked for, and is unregistered when its file is unloaded.
    let _ = unsafe { __register_atfork(None, None, Some(in_child), &raw const __dso_handle) };
}

unsafe extern "C" fn in_child() {
    let me = process::after_fork();
    for slot in DOMAIN.slots() {
        let thread = DOMAIN.thread(slot);
        if me.is_none_or(|me| me.slot() != slot) {
            thread.clear();
            process::vacate(slot);
        }
        thread.stall.inspectors.store(0, Ordering::Relaxed);
        DOMAIN.waiting(slot).store(0, Ordering::Relaxed);
    }
    order::after_fork();
    live::after_fork();
    for lock in table::locks() {
        lock.reset(without_others(lock, me));
    }
}

/// The word as it is for the only thread left.
fn without_others(lock: &Lock, me: Option<Me>) -> Word {
    let word = lock.word();
    let kept = Word((word.0 & (OFF | RESUMES | PRECAUTION | STEPS_BACK)) | READERS);
    let mine = word.owner().filter(|owner| me.is_some_and(|me| me.slot() == *owner));
    match (mine, word.exclusive()) {
        (Some(slot), Some(exclusive)) => kept.owned(exclusive, slot, word.ticket()),
        _ => kept,
    }
}
