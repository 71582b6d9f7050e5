//! Makes only a sample of shared accesses into steps, for tests that are too long to have a step at each.
//!
//! Each site has a countdown, and the engine sees only the access at which it reaches zero. A site's first accesses are all seen. The gaps
//! between samples then grow, each with a random order of magnitude. So rarely run code stays finely interleaved, and hot code has little
//! overhead.
//!
//! The draws depend only on the schedule, so a replay sees the same sample.
//!
//! Not found in such an execution: data races, livelocks, and uses after free by an access that is not seen.

use alloc::boxed::Box;
use alloc::vec;
use core::cell::Cell;

use model::ids::SiteKey;
use model::pair::Rw;
use model::trace::mix;

/// Sites whose keys end alike share a counter.
const COUNTERS: usize = 1 << 14;
/// A gap has at most so many bits.
const WIDEST: u32 = 16;
/// After so many samples in a row that only read, threads may be polling for a paused one. A gap then has only so many bits.
const READS: u32 = 16;
const WHILE_POLLING: u32 = 10;

#[derive(Default)]
pub(crate) struct Sampling {
    /// `None` unless this execution samples.
    counters: Cell<Option<&'static [Counter; COUNTERS]>>,
    /// Those of earlier executions.
    spare: Cell<Option<&'static [Counter; COUNTERS]>>,
    random: Cell<u64>,
    /// The samples since the last one that wrote.
    reads: Cell<u32>,
}

#[derive(Clone, Default)]
struct Counter {
    /// The executions to skip before the next sample, and how many that were at first.
    left: Cell<u16>,
    gap: Cell<u16>,
    samples: Cell<u32>,
}

impl Sampling {
    /// An execution begins that samples.
    pub(crate) fn begin(&self) {
        let new = || vec![Counter::default(); COUNTERS].into_boxed_slice().try_into().ok().map(|all| &*Box::leak(all));
        let counters = self.spare.get().or_else(new);
        for Counter { left, gap, samples } in counters.into_iter().flatten() {
            left.set(0);
            gap.set(0);
            samples.set(0);
        }
        self.spare.set(counters);
        self.counters.set(counters);
        self.random.set(0);
        self.reads.set(0);
    }

    /// One begins that does not.
    pub(crate) fn stop(&self) {
        self.counters.set(None);
    }

    #[inline(always)]
    pub(crate) fn is_on(&self) -> bool {
        self.counters.get().is_some()
    }

    /// Whether this execution of a site is not to be seen. If it is, nothing changes until [`Self::take`].
    #[inline(always)]
    pub(crate) fn skips(&self, site: SiteKey) -> bool {
        self.counter(site).is_some_and(|Counter { left, .. }| left.get().checked_sub(1).map(|less| left.set(less)).is_some())
    }

    /// What the next sample does.
    pub(crate) fn note(&self, rw: Rw) {
        self.reads.update(|reads| if rw.writes() { 0 } else { reads.saturating_add(1) });
    }

    /// Takes a sample at a site. Returns how many of its executions that stands for.
    pub(crate) fn take(&self, site: SiteKey) -> u64 {
        let Some(Counter { left, gap, samples }) = self.counter(site) else { return 1 };
        samples.set(samples.get().saturating_add(1));
        self.random.set(mix(self.random.get(), site.0));
        let [bits, low, high, ..] = (self.random.get() >> 16).to_le_bytes();
        let widest = (samples.get() / 8).min(samples.get().ilog2() + 2).min(if self.reads.get() > READS { WHILE_POLLING } else { WIDEST });
        left.set(u16::from_le_bytes([low, high]).unbounded_shr(WIDEST - u32::from(bits) % (widest + 1)));
        u64::from(gap.replace(left.get())) + 1
    }

    #[inline(always)]
    fn counter(&self, site: SiteKey) -> Option<&Counter> {
        self.counters.get()?.get(usize::try_from(site.0 % COUNTERS as u64).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn a_rare_site_is_always_seen_beside_a_hot_one_and_each_execution_has_the_same_sample() {
        let (sampling, hot, rare) = (Sampling::default(), SiteKey(1), SiteKey(2));
        let seen = || {
            sampling.begin();
            let samples: Vec<(u64, u64)> = (1..=1_000_000).filter(|_| !sampling.skips(hot)).map(|at| (at, sampling.take(hot))).collect();
            assert!((0..8).all(|_| !sampling.skips(rare) && sampling.take(rare) == 1));
            samples
        };
        let samples = seen();
        assert!((1000..10_000).contains(&samples.len()), "{}", samples.len());
        assert_eq!(samples.iter().map(|(_, count)| count).sum::<u64>(), samples[samples.len() - 1].0);
        assert_eq!(seen(), samples);
        sampling.stop();
        assert!(!sampling.skips(hot));
    }
}
