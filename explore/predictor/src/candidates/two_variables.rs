//! The six patterns on two variables of an atomic set.
//!
//! The hybrid analysis of Lai, Cheung and Chan, "Detecting Atomic-Set Serializability Violations in Multithreaded Programs through Active
//! Randomized Testing", section 4.1.

use rustc_hash::FxHashMap;

use super::code::Membership;
use super::collect::{Collector, cut_point};
use super::pattern::Pattern;
use super::variables::accesses;
use super::witnesses::{Witness, Witnesses};
use crate::execution::{Event, EventId};

/// An access is paired with the thread's last accesses to so many other members of its set.
const MEMBERS_PAIRED: usize = 4;

pub(super) fn search(collector: &mut Collector<'_>) {
    let execution = collector.execution;
    let address = |at: EventId| execution.events[at].bytes().start;
    // One typed access tells the set of an address, for those through plain pointers too.
    let set_of = |(at, event): (EventId, &Event)| match *collector.code.sets.get(&event.operation.site?)? {
        Membership::Field(offset) => Some((address(at), address(at).wrapping_sub(offset))),
        Membership::Global(file) => Some((address(at), file)),
    };
    let sets: FxHashMap<u64, u64> = accesses(execution).filter_map(set_of).collect();
    // In each of these patterns, a thread reads both variables or writes both.
    let mut recent: FxHashMap<(usize, u64, bool), Vec<EventId>> = FxHashMap::default();
    let mut windows: FxHashMap<(u64, u64), Witnesses> = FxHashMap::default();
    for (second, event) in accesses(execution) {
        let Some(&set) = sets.get(&address(second)) else { continue };
        let recent = recent.entry((event.thread(), set, event.writes())).or_default();
        recent.retain(|&first| address(first) != address(second));
        recent.truncate(MEMBERS_PAIRED);
        for &first in &*recent {
            let (new, x, y) = (Witness { first, second }, address(first), address(second));
            if collector.is_unit(new) {
                windows.entry((x.min(y), x.max(y))).or_default().add(execution, new, |old| {
                    interleave(collector, new, old);
                    interleave(collector, old, new);
                });
            }
        }
        recent.insert(0, second);
    }
}

fn interleave(collector: &mut Collector<'_>, own: Witness, other: Witness) {
    let execution = collector.execution;
    let (nested, crossed) = match [own.first, other.first].map(|at| execution.events[at].writes()) {
        [true, true] => (Pattern::WritesInWrites, Pattern::WritesAcrossWrites),
        [true, false] => (Pattern::ReadsInWrites, Pattern::ReadsAcrossWrites),
        [false, true] => (Pattern::WritesInReads, Pattern::WritesAcrossReads),
        [false, false] => return,
    };
    collector.offer(nested, &[own.first, other.first, other.second, own.second], || cut_point(execution, own, other));
    if execution.events[other.first].bytes().start == execution.events[own.second].bytes().start {
        let cut = |window, at| cut_point(execution, window, Witness { first: at, second: at });
        collector.offer(crossed, &[own.first, other.first, own.second, other.second], || cut(other, own.second).and(cut(own, other.first)));
    }
}
