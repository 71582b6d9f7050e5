//! A budget for the process-wide barriers that end biases of objects and of taken mutexes: about one part in `SHARE` of the wall time.
//!
//! When it is spent, all biases are suspended at once until it has recovered. Handing a million objects to another thread therefore
//! costs a few barriers, not a million.
//!
//! | mode | a holder with a bias | a thread that closes a biased permit |
//! |---|---|---|
//! | `ASYMMETRIC` | no fence | barrier |
//! | `SUSPENDING` | fence | barrier |
//! | `SUSPENDED` | fence | fence |
//!
//! A holder reads the mode after it wrote its entry and before it reads the permit. If it saw `ASYMMETRIC` before a suspension, the
//! barrier of that suspension made its entry visible. If it saw it afterwards, it also sees every permit closed during the suspension.

use crate::protocol::atomic::{AtomicU32, AtomicU64, Ordering, constructor};
use crate::protocol::domain::Domain;

const ASYMMETRIC: u32 = 0;
const SUSPENDING: u32 = 1;
const SUSPENDED: u32 = 2;

const SHARE: u64 = 128;
/// How far ahead the budget may be spent, in nanoseconds.
const CREDIT: u64 = 20_000_000;
/// A barrier that seems to take longer, in nanoseconds, was preempted.
const LONGEST: u64 = 200_000;

/// The mode and the budget.
#[derive(Debug, Default)]
#[repr(align(64))]
pub struct Fences {
    mode: AtomicU32,
    /// When the barriers so far will have been paid for.
    paid: AtomicU64,
}

impl Fences {
    constructor! {
        /// A full budget.
        #[must_use]
        pub fn new() -> Self {
            Self { mode: AtomicU32::new(ASYMMETRIC), paid: AtomicU64::new(0) }
        }
    }

    /// Whether a holder with a bias may leave out its fence.
    #[inline(always)]
    #[must_use]
    pub fn are_asymmetric(&self) -> bool {
        self.mode.load(Ordering::Acquire) == ASYMMETRIC
    }

    /// After closing a biased permit: makes the entries of its holders visible.
    pub fn synchronize(&self, domain: &Domain) {
        if self.mode.load(Ordering::SeqCst) == SUSPENDED {
            return;
        }
        let before = (domain.now)();
        (domain.barrier)();
        let cost = (domain.now)().saturating_sub(before).min(LONGEST) * SHARE;
        self.paid.fetch_max(before, Ordering::Relaxed);
        if self.paid.fetch_add(cost, Ordering::Relaxed) + cost > before + CREDIT || !(domain.asymmetric)() {
            self.suspend(domain);
        }
    }

    /// Makes all holders fence.
    pub fn suspend(&self, domain: &Domain) {
        if self.switch(ASYMMETRIC, SUSPENDING) {
            (domain.barrier)();
            self.switch(SUSPENDING, SUSPENDED);
        }
    }

    /// Ends a suspension if the budget has recovered.
    pub fn recover(&self, domain: &Domain) {
        if !self.are_asymmetric() && (domain.now)() >= self.paid.load(Ordering::Relaxed) {
            self.switch(SUSPENDED, ASYMMETRIC);
        }
    }

    /// In a forked child: completes a suspension whose thread is gone.
    pub fn after_fork(&self) {
        self.switch(SUSPENDING, SUSPENDED);
    }

    fn switch(&self, from: u32, to: u32) -> bool {
        self.mode.compare_exchange(from, to, Ordering::SeqCst, Ordering::Relaxed).is_ok()
    }
}
