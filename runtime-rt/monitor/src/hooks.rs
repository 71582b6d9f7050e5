//! The exported functions. `model::weave` defines those that the passes call; `monitors.c` calls the others.

use core::ffi::{CStr, c_char};

use crate::{enforce, filter, host, lock, occurrence, sys};

/// # Safety
///
/// `words` has `count` words, and `place` is a constant string.
#[unsafe(no_mangle)]
unsafe extern "C" fn __atomfix_monitor_event(words: *const u64, count: usize, place: *const c_char, mark: u64) {
    // SAFETY: the caller's promise.
    let words = unsafe { core::slice::from_raw_parts(words, count) };
    // SAFETY: the caller's promise.
    let place = unsafe { CStr::from_ptr(place) };
    lock::with(|guard| {
        let (thread, world) = (guard.thread, guard.world());
        if thread.number.get() == 0 {
            world.threads += 1;
            thread.number.set(world.threads);
        }
        let mut occurrences = occurrence::decode(world.specification, thread, words, mark);
        occurrences.iter_mut().for_each(|one| one.is_exempt = world.detours.take(thread.identity(), one));
        if !occurrences.is_empty() {
            enforce::perform(guard, &occurrences, place);
        }
    });
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_monitor_mark() -> u64 {
    host::thread().frees.get()
}

/// A block is about to be freed.
#[unsafe(no_mangle)]
extern "C" fn __atomfix_monitor_free(start: u64, bytes: u64) {
    let block = start..=start.saturating_add(bytes.saturating_sub(1));
    if start != 0 && filter::may_have(&block) {
        lock::with(|guard| guard.world().retire(host::thread(), &block));
    }
}

#[unsafe(no_mangle)]
extern "C" fn __atomfix_monitor_start() {
    sys::note_standard_error();
    lock::handle_forks();
    // Now, so that explored executions do not each decode the properties.
    lock::with(|guard| _ = guard.world());
}
