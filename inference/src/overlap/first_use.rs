//! Finds unprotected writes that only the first of two calls makes, such as lazy initialization or an insertion into a cache.

use std::collections::BTreeSet;

use model::ids::SiteKey;

use super::footprint::{Access, Call};
use super::meeting::Meeting;
use super::spans::Spans;
use super::survey::Survey;

/// The sites at which a data race does harm, for the writes that either call makes if it comes first, and neither if it comes second.
/// That needs a first call which keeps more blocks, or sets up more mutexes: if both do, what one has made is lost.
/// Or the first call goes on to write what the second reads, after it has written what tells the second that all is done.
///
/// `orders` are the meetings of both serial orders. In each, the side with that order's index comes first.
pub(super) fn harmful(orders: &[Meeting<'_>; 2]) -> Vec<SiteKey> {
    let [writes, rivals] = [0, 1].map(|side| {
        let repeated: BTreeSet<SiteKey> = orders[1 - side].0[side].call.did.accesses.iter().map(|access| access.site).collect();
        let is_own = |own: &&Access| own.writes && !own.is_atomic && !own.is_in_test && !orders[side].is_transient(own.range);
        Vec::from_iter(orders[side].0[side].unprotected().filter(is_own).filter(|own| !repeated.contains(&own.site)))
    });
    let held: BTreeSet<u64> = rivals.iter().flat_map(|own| &*own.held).filter(|hold| !hold.is_shared).map(|hold| hold.mutex).collect();
    let theirs: Spans = rivals.iter().map(|own| own.range).collect();
    let is_unlocked = |own: &&Access| theirs.overlaps(own.range) && !own.held.iter().any(|hold| held.contains(&hold.mutex));
    let memory: Spans = writes.iter().copied().filter(is_unlocked).map(|own| own.range).collect();
    let reads = Vec::from_iter(orders[0].0[1].call.did.accesses.iter().filter(|own| own.reads && memory.overlaps(own.range)));
    let read: Spans = reads.iter().map(|own| own.range).collect();
    let after_flag =
        |check: &&Access| writes.iter().skip_while(|own| !own.range.overlaps(check.range)).skip(1).any(|own| read.overlaps(own.range));
    let is_announced_early = reads.first().is_some_and(after_flag);
    let [first, second] = orders.each_ref().map(|meeting| &meeting.0[0].call.did);
    let makes_something = first.allocated.len() + second.freed.len() > second.allocated.len() + first.freed.len()
        || first.managed.len() > second.managed.len();
    let racing = orders.iter().flat_map(Meeting::unprotected);
    racing
        .filter(|own| (makes_something || is_announced_early) && !own.is_in_test && memory.overlaps(own.range))
        .map(|own| own.site)
        .collect()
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
