//! Summarizes which locks are on, in a form that hot code tests with one instruction: the live bits of `model::budget`, and how much work
//! the mutex wrappers must do.
//!
//! Both lag behind a switch for a moment. That only affects precautions, since a repair's switch does not change after the start.

use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicU8, AtomicU32, fence};

use model::budget::{self, Need};

use super::live::can_pause;
use super::meter::{OFF, ON};
use crate::protocol::activity::{Activity, LIVE};
use crate::table;

/// With the flags below. While its word is zero, a lock call only has to look at it again afterwards.
pub(crate) static ACTIVITY: Activity = Activity::new();

/// No lock has holds in the runtime, and none ever will.
pub(crate) const NEEDS_NOTHING: u32 = 1 << 2;
/// A lock that cannot pause is on. Then even threads without holds show their waits for mutexes, since only a revocation ends a
/// cycle through them. That slows every contended mutex, and a precaution's cycle ends without it: its waits are short.
pub(crate) const SHOWS_ALL_WAITS: u32 = 1 << 3;
/// A precaution is paused, and lock calls have to resume it.
pub(crate) const HAS_PAUSED: u32 = 1 << 4;

/// Whether a thread may have a pin, a reservation or a precaution's hold.
#[inline(always)]
pub(crate) fn is_tracking() -> bool {
    #[cfg(all(target_arch = "x86_64", panic = "abort"))]
    // SAFETY: reads one byte of a static, atomically. The compiler would load it into a register first.
    unsafe {
        core::arch::asm!("test byte ptr [rip + {}], {}", "jnz {}", sym ACTIVITY, const LIVE, label { return true; }, options(nostack, readonly));
        false
    }
    #[cfg(not(all(target_arch = "x86_64", panic = "abort")))]
    (ACTIVITY.word() & LIVE != 0)
}

/// Brings the summary up to date. A thread that has written reads the switches again, so the last write is never stale.
#[inline(never)]
pub(super) fn update() {
    let Some(table) = table::budget() else {
        ACTIVITY.set_flags(SHOWS_ALL_WAITS);
        return;
    };
    let count = table::locks().len();
    // SAFETY: the table has a switch and a need for each lock, and lives for ever.
    let byte = |place: usize| unsafe { &*table.wrapping_add(place).cast::<AtomicU8>() }.load(Relaxed);
    let mut has_written = true;
    while core::mem::take(&mut has_written) {
        fence(SeqCst);
        let (mut flags, mut bits) = (NEEDS_NOTHING, 0);
        for number in 0..count {
            let switch = byte(budget::SWITCHES + number);
            flags = match switch {
                OFF => flags,
                ON if byte(budget::needs(count) + number) == Need::Nothing as u8 => flags,
                ON if can_pause(number) => flags & !NEEDS_NOTHING,
                ON => flags & !NEEDS_NOTHING | SHOWS_ALL_WAITS,
                _ => flags & !NEEDS_NOTHING | HAS_PAUSED,
            };
            bits |= u32::from(switch == ON) << (number % 32);
            if number % 32 == 31 || number + 1 == count {
                // SAFETY: the table has an aligned word for every 32 locks.
                let word = unsafe { &*table.wrapping_add(budget::live_bits(count)).cast::<AtomicU32>().wrapping_add(number / 32) };
                if word.load(Relaxed) != bits {
                    word.store(bits, Relaxed);
                    has_written = true;
                }
                bits = 0;
            }
        }
        has_written |= ACTIVITY.set_flags(flags);
    }
}
