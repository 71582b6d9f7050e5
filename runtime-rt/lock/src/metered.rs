//! The hooks that precautions call to begin a region or to lock something (`model::budget::METERED`). Each counts the call, and jumps to the
//! hook that a repair would call.
//!
//! Those that begin a hold ask for `tracking`, so that the holder shows its waits. If that ends just then, a cycle ends when a waiter gives up.

use crate::budget::{live, meetings, tracking};
use crate::hooks::{__atomfix_acquire, __atomfix_glance};
use crate::protocol::lock::Lock;
use crate::scopes::hooks::{__atomfix_scope_lock, __atomfix_scope_open, __atomfix_scope_pin};

macro_rules! metered {
    ($name:ident($($argument:ident: $type:ty),*) -> $result:ty, |$lock:ident| $before:expr, $hook:expr) => {
        /// Meters the hook of this name.
        ///
        /// # Safety
        /// As the hook that it meters.
        #[cfg_attr(panic = "abort", unsafe(no_mangle))]
        pub unsafe extern "C" fn $name($lock: &'static Lock $(, $argument: $type)*) -> $result {
            // Apart, so that the other calls need no stack frame.
            #[cold]
            #[inline(never)]
            unsafe extern "C" fn sampled($lock: &'static Lock $(, $argument: $type)*) -> $result {
                live::sample($lock);
                $before;
                // SAFETY: the caller's duty, passed on.
                unsafe { $hook }
            }
            if live::is_sampled() {
                // SAFETY: the caller's duty, passed on.
                return unsafe { sampled($lock $(, $argument)*) };
            }
            $before;
            // SAFETY: as above.
            unsafe { $hook }
        }
    };
}

metered!(
    __atomfix_metered_acquire(mode: u32, label: u32, frame: usize) -> (),
    |lock| (tracking::ask(lock), meetings::begin_region()),
    __atomfix_acquire(lock, mode, label, frame)
);
metered!(__atomfix_metered_glance() -> u64, |lock| {}, __atomfix_glance(lock));
metered!(
    __atomfix_metered_scope_open(mode: u32, label: u32, frame: usize) -> (),
    |lock| meetings::begin_region(),
    __atomfix_scope_open(lock, mode, label, frame)
);
metered!(
    __atomfix_metered_scope_lock(address: usize, mode: u32) -> (),
    |lock| tracking::ask(lock),
    __atomfix_scope_lock(lock, address, mode)
);
metered!(__atomfix_metered_scope_pin() -> (), |lock| {}, __atomfix_scope_pin(lock));
