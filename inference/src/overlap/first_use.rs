//! Finds unprotected writes that only the first of two calls makes, such as lazy initialization or an insertion into a cache.

use std::collections::BTreeSet;

use model::ids::SiteKey;

use super::footprint::{Access, Call};
use super::meeting::Meeting;
use super::spans::Spans;
use super::survey::Survey;

/// The writes that either call makes if it comes first, and neither if it comes second.
pub(crate) struct FirstUse {
    memory: Spans,
    /// Whether the first call also keeps more blocks, or sets up more mutexes. If both calls do that, what one has made is lost.
    makes_something: bool,
    /// Whether they are all to static memory.
    pub(crate) is_static: bool,
    /// Whether several calls of the test make them, as with new keys of a cache.
    pub(crate) recurs: bool,
}

impl FirstUse {
    /// `orders` are the meetings of both serial orders. In each, the side with that order's index comes first.
    pub(crate) fn of(survey: &Survey, orders: &[Meeting<'_>; 2]) -> Option<Self> {
        let [writes, rivals] = [0, 1].map(|side| {
            let repeated: BTreeSet<SiteKey> = orders[1 - side].0[side].call.did.accesses.iter().map(|access| access.site).collect();
            let is_own = |own: &&Access| own.writes && !own.is_atomic && !own.is_in_test && !orders[side].is_transient(own.range);
            Vec::from_iter(orders[side].0[side].unprotected().filter(is_own).filter(|own| !repeated.contains(&own.site)))
        });
        let held: BTreeSet<u64> = rivals.iter().flat_map(|own| &*own.held).filter(|hold| !hold.is_shared).map(|hold| hold.mutex).collect();
        let theirs: Spans = rivals.iter().map(|own| own.range).collect();
        let is_unlocked = |own: &&Access| theirs.overlaps(own.range) && !own.held.iter().any(|hold| held.contains(&hold.mutex));
        let writes = Vec::from_iter(writes.into_iter().filter(is_unlocked));
        writes.first()?;
        let memory: Spans = writes.iter().map(|own| own.range).collect();
        let writes_there = |call: &&Call| call.classes.iter().any(|class| class.sample.writes && class.memory.meets(&memory));
        let [first, second] = orders.each_ref().map(|meeting| &meeting.0[0].call.did);
        Some(Self {
            makes_something: first.allocated.len() + second.freed.len() > second.allocated.len() + first.freed.len()
                || first.managed.len() > second.managed.len(),
            is_static: writes.iter().all(|own| survey.memory.is_static(own.range.address)),
            recurs: survey.calls.iter().filter(writes_there).nth(1).is_some(),
            memory,
        })
    }

    /// The sites at which a data race does harm. None does if doing it twice only stores the same numbers again.
    pub(crate) fn harmful<'m>(&'m self, orders: &'m [Meeting<'_>; 2]) -> impl Iterator<Item = SiteKey> {
        let racing = orders.iter().flat_map(Meeting::unprotected);
        racing.filter(|own| self.makes_something && !own.is_in_test && self.memory.overlaps(own.range)).map(|own| own.site)
    }
}

/// Whether a surveyed call tests some hidden static memory and then changes it, both without a mutex. The serial orders tell if it does so once.
pub(super) fn may_initialize(survey: &Survey, call: &Call) -> bool {
    let mut tested = Spans::default();
    call.did.accesses.iter().filter(|own| own.held.is_empty() && !own.is_in_test && survey.is_hidden(call, own)).any(|own| {
        let is_changed = own.writes && !own.is_atomic && tested.overlaps(own.range);
        if own.reads {
            tested.insert(own.range);
        }
        is_changed
    })
}
