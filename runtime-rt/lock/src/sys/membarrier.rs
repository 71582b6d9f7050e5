//! A full fence in every running thread of the process: the heavy half of an asymmetric fence.
//!
//! If `membarrier` is unavailable (an old kernel, a seccomp filter), the state stays `Missing` and no lock becomes biased. If it stops
//! working later, ending a remaining bias uses a delay instead, thousands of times longer than a processor buffers a store.

use core::sync::atomic::{AtomicU32, Ordering, fence};

use super::clock::{Nanoseconds, now};
use super::sandbox::{is_confined, optional};

const PRIVATE_EXPEDITED: usize = 1 << 3;
const REGISTER_PRIVATE_EXPEDITED: usize = 1 << 4;

const UNKNOWN: u32 = 0;
const READY: u32 = 1;
const MISSING: u32 = 2;
const LOST: u32 = 3;

const PAUSE: Nanoseconds = Nanoseconds::milliseconds(1);

/// 0: not yet asked, 1: registered, 2: the kernel has none, 3: it stopped working.
static STATE: AtomicU32 = AtomicU32::new(UNKNOWN);

/// Whether the kernel can do it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// It can.
    Ready,
    /// It cannot.
    Missing,
}

/// Whether the kernel can do it. Registers the process when first asked, which is cheapest while it has one thread.
pub fn support() -> Support {
    let known = STATE.load(Ordering::Relaxed);
    let state = if known == UNKNOWN {
        let asked = if membarrier(REGISTER_PRIVATE_EXPEDITED) { READY } else { MISSING };
        STATE.store(asked, Ordering::Relaxed);
        asked
    } else {
        known
    };
    if state == READY && !is_confined() { Support::Ready } else { Support::Missing }
}

/// The fence. Where the kernel has none, one of this thread alone.
pub fn barrier() {
    fence(Ordering::SeqCst);
    // Registers again in case the process is not registered after all (a forked child of an odd kernel).
    let works = || membarrier(PRIVATE_EXPEDITED) || membarrier(REGISTER_PRIVATE_EXPEDITED) && membarrier(PRIVATE_EXPEDITED);
    let is_done = support() == Support::Ready && works();
    if !is_done && STATE.load(Ordering::Relaxed) != MISSING {
        STATE.store(LOST, Ordering::Relaxed);
        let began = now();
        while now().since(began) < PAUSE {
            super::futex::nap(PAUSE);
        }
    }
    fence(Ordering::SeqCst);
}

fn membarrier(command: usize) -> bool {
    // SAFETY: the call takes no pointers.
    unsafe { optional(libc::SYS_membarrier, [command, 0, 0, 0, 0, 0]) == 0 }
}
