//! Summarizes which locks are on, in a form that hot code tests with one instruction: the live bits of `model::budget`, and how much work
//! the mutex wrappers must do.
//!
//! Both lag behind a switch for a moment. That only affects precautions, since a repair's switch does not change after the start.

use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, fence};

use model::budget::{self, Need};

use super::live::can_pause;
use super::meter::{OFF, ON};
use crate::table;

/// Every lock call reads it, so it shares its cache line with nothing.
#[repr(C, align(64))]
struct Line {
    /// The greatest `Need` of any lock.
    need: AtomicU8,
    /// See `shows_all_waits`.
    shows_all_waits: AtomicBool,
}

static LINE: Line = Line { need: AtomicU8::new(Need::Calls as u8), shows_all_waits: AtomicBool::new(true) };

/// Whether this is the greatest need of any lock.
#[inline(always)]
pub(crate) fn need_is(need: Need) -> bool {
    #[cfg(all(target_arch = "x86_64", panic = "abort"))]
    if need == Need::Nothing {
        // SAFETY: reads one byte of a static, atomically. The compiler would load it into a register first.
        unsafe {
            core::arch::asm!("cmp byte ptr [rip + {}], {}", "jne {}", sym LINE, const Need::Nothing as u8, label { return false; }, options(nostack, readonly));
        }
        return true;
    }
    LINE.need.load(Relaxed) == need as u8
}

/// Whether a lock that cannot pause is on. Then even threads without holds show their waits for mutexes, since only a revocation ends a
/// cycle through them. That slows every contended mutex, and a precaution's cycle ends without it: the wait makes it pause.
#[inline(always)]
pub(crate) fn shows_all_waits() -> bool {
    LINE.shows_all_waits.load(Relaxed)
}

/// Brings the summary up to date. A thread that has written reads the switches again, so the last write is never stale.
#[inline(never)]
pub(super) fn update() {
    // SAFETY: the table begins with a word that never changes.
    let Some(table) = table::budget().filter(|table| unsafe { table.cast::<u64>().read() } == budget::VERSION) else { return };
    let count = table::locks().len();
    // SAFETY: the table has a switch and a need for each lock, and lives for ever.
    let byte = |place: usize| unsafe { &*table.wrapping_add(place).cast::<AtomicU8>() }.load(Relaxed);
    let mut has_written = true;
    while core::mem::take(&mut has_written) {
        fence(SeqCst);
        let (mut need, mut bits, mut is_permanent) = (Need::Nothing as u8, 0, false);
        for number in 0..count {
            let switch = byte(budget::SWITCHES + number);
            let own = match switch {
                ON => byte(budget::needs(count) + number),
                OFF => Need::Nothing as u8,
                // Lock calls resume it.
                _ => Need::Waits as u8,
            };
            need = need.min(own);
            is_permanent |= own != Need::Nothing as u8 && !can_pause(number);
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
        if (LINE.need.load(Relaxed), shows_all_waits()) != (need, is_permanent) {
            LINE.need.store(need, Relaxed);
            LINE.shows_all_waits.store(is_permanent, Relaxed);
            has_written = true;
        }
    }
}
