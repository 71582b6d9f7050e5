//! The hooks that precautions call (`model::budget::METERED`). Each counts the call, and jumps to the hook that a repair would call.
//!
//! Those that begin a hold ask for `tracking`, so that the holder shows its waits. If that ends just then, a cycle ends by a pause.

use crate::budget::{live, tracking};
use crate::hooks::{__atomfix_acquire, __atomfix_glance, __atomfix_release};
use crate::protocol::lock::Lock;
use crate::scopes::hooks::{__atomfix_scope_close, __atomfix_scope_lock, __atomfix_scope_open, __atomfix_scope_pin};

macro_rules! metered {
    ($name:ident = $hook:ident($($argument:ident: $type:ty),*) -> $result:ty $(, $before:path)?) => {
        /// Meters the hook of this name.
        ///
        /// # Safety
        /// As the hook that it meters.
        #[cfg_attr(panic = "abort", unsafe(no_mangle))]
        pub unsafe extern "C" fn $name(lock: &'static Lock $(, $argument: $type)*) -> $result {
            #[cold]
            #[inline(never)]
            unsafe extern "C" fn sampled(lock: &'static Lock $(, $argument: $type)*) -> $result {
                let mut result = None;
                // Hidden from the optimizer, which would make one more copy of the hook.
                let hook = core::hint::black_box($hook as unsafe extern "C" fn(&'static Lock $(, $type)*) -> $result);
                // SAFETY: the caller's duty, passed on.
                live::sample(lock, &mut || result = Some(unsafe { hook(lock $(, $argument)*) }));
                result.unwrap_or_default()
            }
            $($before(lock);)?
            if live::is_sampled() {
                // SAFETY: the caller's duty, passed on.
                return unsafe { sampled(lock $(, $argument)*) };
            }
            // SAFETY: as above.
            unsafe { $hook(lock $(, $argument)*) }
        }
    };
}

metered!(__atomfix_metered_acquire = __atomfix_acquire(mode: u32, label: u32, frame: usize) -> (), tracking::ask);
metered!(__atomfix_metered_release = __atomfix_release(label: u32, frame: usize) -> ());
metered!(__atomfix_metered_glance = __atomfix_glance() -> u64);
metered!(__atomfix_metered_scope_open = __atomfix_scope_open(mode: u32, label: u32, frame: usize) -> ());
metered!(__atomfix_metered_scope_close = __atomfix_scope_close(label: u32, frame: usize) -> ());
metered!(__atomfix_metered_scope_lock = __atomfix_scope_lock(address: usize, mode: u32) -> (), tracking::ask);
metered!(__atomfix_metered_scope_pin = __atomfix_scope_pin() -> ());
