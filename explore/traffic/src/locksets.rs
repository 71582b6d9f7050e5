//! Tracks the mutexes that each thread holds, and finds requests that write the same memory under different ones.
//!
//! This is the lockset analysis of Savage and others, "Eraser". It only chooses what the search tries.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use explorer::interface::strategy::Step;
use model::event::{Event, EventKind};
use model::ids::{SiteKey, ThreadId};
use model::locking::{LockKind, Locking, Waits};

use crate::plan::{History, Partner, Window};

/// So many different writes of one address are compared with each other.
const MOST_WRITES: usize = 32;

/// The mutexes that a thread surely holds, each with whether readers share it.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Lockset(BTreeMap<u64, bool>);

impl Lockset {
    /// Its thread has taken this step. An attempt may fail, so it adds nothing.
    pub(crate) fn follow(&mut self, event: &Event) {
        match event.kind.code().locking() {
            Some(Locking::Release(_)) => self.0.retain(|&mutex, _| event.range.is_some_and(|range| range.address != mutex)),
            Some(Locking::Wait) => self.0.clear(),
            _ => self.0.extend(awaited(event)),
        }
    }

    pub(crate) fn excludes(&self, other: &Self) -> bool {
        other.0.iter().any(|(&mutex, &shared)| self.keeps_out((mutex, shared)))
    }

    /// Whether another thread has to wait at this step.
    pub(crate) fn blocks(&self, event: &Event) -> bool {
        awaited(event).is_some_and(|wanted| self.keeps_out(wanted))
    }

    fn keeps_out(&self, (mutex, shared): (u64, bool)) -> bool {
        self.0.get(&mutex).is_some_and(|&own| !(own && shared))
    }
}

/// The mutex that a step waits for until it has it, and whether readers share that.
fn awaited(event: &Event) -> Option<(u64, bool)> {
    let Locking::Acquire { lock: LockKind::Mutex, shared, waits: Waits::Forever } = event.kind.code().locking()? else { return None };
    Some((event.range?.address, shared))
}

/// The plain writes of a run that serves all requests in turn.
#[derive(Default)]
pub(crate) struct Writes {
    locks: BTreeMap<ThreadId, Lockset>,
    /// By address, each with the first request that made it.
    made: BTreeMap<u64, BTreeMap<(SiteKey, Lockset), usize>>,
    /// The sites that earlier runs have given a window.
    tried: BTreeSet<[SiteKey; 2]>,
}

impl Writes {
    pub(crate) fn executed(&mut self, request: usize, Step { thread, event }: &Step) {
        let locks = self.locks.entry(*thread).or_default();
        locks.follow(event);
        if let (EventKind::Access { rw, atomic: false }, Some(range), Some(site)) = (event.kind, event.range, event.site)
            && rw.writes()
            && !locks.0.is_empty()
            && let Some(known) = Some(self.made.entry(range.address).or_default()).filter(|known| known.len() < MOST_WRITES)
        {
            known.entry((site, locks.clone())).or_insert(request);
        }
    }

    /// Ends the run. Returns windows for its new pairs of sites that write one address under different mutexes, such as those of two keys.
    /// A write under no mutex needs none of these: it races with a copy of its own request.
    pub(crate) fn windows(&mut self) -> Vec<Window> {
        self.locks.clear();
        let mut found = BTreeMap::<Window, BTreeSet<[SiteKey; 2]>>::new();
        for writes in core::mem::take(&mut self.made).values() {
            for ((site, locks), &at) in writes {
                for ((other, _), &earlier) in writes.iter().filter(|((_, theirs), earlier)| **earlier < at && !locks.excludes(theirs)) {
                    let window = Window { at, partner: Partner::Copy(earlier, History::Nothing) };
                    found.entry(window).or_default().insert([*site.min(other), *site.max(other)]);
                }
            }
        }
        let best = || {
            found.values_mut().for_each(|sites| sites.retain(|pair| !self.tried.contains(pair)));
            let (window, sites) = found.iter().rev().max_by_key(|(_, sites)| sites.len()).filter(|(_, sites)| !sites.is_empty())?;
            self.tried.extend(sites);
            Some(*window)
        };
        core::iter::from_fn(best).collect()
    }
}

#[cfg(test)]
mod tests {
    use model::event::Range;
    use model::pair::Rw;

    use super::*;

    #[test]
    fn requests_meet_once_if_they_write_one_address_under_different_mutexes() {
        let mut writes = Writes::default();
        let mut run = |mutexes: &[u64]| {
            for (request, &mutex) in mutexes.iter().enumerate() {
                let write = EventKind::Access { rw: Rw::Write, atomic: false };
                for (kind, address) in [(EventKind::Lock, mutex), (write, 8), (EventKind::Unlock, mutex)] {
                    let event = Event { kind, range: Some(Range { address, length: 4 }), object: None, site: Some(SiteKey(1)) };
                    writes.executed(request, &Step { thread: ThreadId(1), event });
                }
            }
            writes.windows()
        };
        assert_eq!(run(&[64, 64]), []);
        assert_eq!(run(&[64, 64, 128, 192]), [Window { at: 2, partner: Partner::Copy(0, History::Nothing) }]);
        assert_eq!(run(&[64, 128]), []);
    }
}
