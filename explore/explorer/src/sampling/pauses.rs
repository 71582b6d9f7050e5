//! Pauses threads under a sampler, as a kernel does when it takes their processor away.
//!
//! In a long execution a sampler keeps all threads at about the same pace, so none stands still in the middle of one operation while
//! another does a whole one. Here threads are paused at random, most likely in rarely executed code. The lengths of the pauses vary over
//! many orders of magnitude.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;

use model::ids::{SiteKey, ThreadId};

use crate::base::random::Random;
use crate::base::threads::{ByThread, ThreadSet};
use crate::interface::around::{Around, Change};
use crate::interface::strategy::{Choice, Point, Strategy};

/// A pause lasts for up to 2 to this power steps of other threads, which may be polling for the paused one.
const LONGEST: u32 = 12;
/// So many steps of an execution may pass a paused thread by. That is 5 ms of the idle machine, a stall that every test has to bear.
const MOST_STALLED: u64 = 50_000;

struct Pauses {
    random: Random,
    /// How often threads have come from one site to another. One site alone says little where a project wraps its mutexes.
    visits: BTreeMap<[Option<SiteKey>; 2], u32>,
    /// That of the last step.
    site: Option<SiteKey>,
    /// The steps that have passed a paused thread by.
    stalled: u64,
    /// By thread: it is paused until `stalled` has come so far.
    until: ByThread<u64>,
}

/// A sampler with pauses.
#[must_use]
pub fn pausing(sampler: Box<dyn Strategy>, seed: u64) -> Box<dyn Strategy> {
    // The sampler draws from the seed itself.
    let pauses = Pauses { random: Random::new(!seed), visits: BTreeMap::new(), site: None, stalled: 0, until: ByThread::default() };
    Box::new(Around::changing(sampler, pauses))
}

impl Pauses {
    /// The thread of the last step has come to this site.
    fn visit(&mut self, thread: ThreadId, site: Option<SiteKey>) {
        let visits = self.visits.entry([self.site, site]).or_default();
        *visits = visits.saturating_add(1);
        if self.random.below(2 + 2 * visits.isqrt()) == 0 {
            self.until[thread] = MOST_STALLED.min(self.stalled + (2 << self.random.below(LONGEST)));
        }
    }

    /// The enabled threads that are not paused. If all are, the shortest pause ends.
    fn awake(&mut self, enabled: &ThreadSet) -> ThreadSet {
        if let Some(first) = enabled.iter().min_by_key(|&thread| self.until[thread]) {
            self.until[first] = 0;
        }
        enabled.iter().filter(|&thread| self.until[thread] <= self.stalled).collect()
    }
}

impl Change for Pauses {
    fn begin(&mut self, inner: &mut dyn Strategy) -> bool {
        self.visits.clear();
        (self.site, self.stalled, self.until) = (None, 0, ByThread::default());
        inner.begin()
    }

    fn choose(&mut self, inner: &mut dyn Strategy, point: &Point<'_>) -> Choice {
        if self.stalled >= MOST_STALLED {
            return inner.choose(point);
        }
        let site = |thread| point.event(thread).and_then(|event| event.site);
        point.current.into_iter().for_each(|thread| self.visit(thread, site(thread)));
        let awake = self.awake(point.enabled);
        self.stalled += u64::from(awake != *point.enabled);
        let choice = inner.choose(&Point { enabled: &awake, ..*point });
        if let Choice::Run(thread) = choice {
            self.site = site(thread);
        }
        choice
    }
}
