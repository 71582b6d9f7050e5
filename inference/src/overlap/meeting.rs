//! Where the footprints of two calls conflict, and which of those conflicts no common mutex protects.
//!
//! This is a lockset analysis (Savage and others, "Eraser"). It only chooses and classifies: the gate's race detector confirms each race.

use std::collections::BTreeSet;

use model::event::Range;
use model::ids::SiteKey;
use model::trace::mix;

use super::footprint::{Access, Call, Class, Hold};
use super::spans::Spans;

/// An access that conflicts with one of the other call.
#[derive(Clone, Copy)]
pub(crate) struct Conflict<'c> {
    pub(crate) access: &'c Access,
    pub(crate) is_unprotected: bool,
}

/// One call's part in a meeting.
pub(crate) struct Side<'c> {
    pub(crate) call: &'c Call,
    pub(crate) conflicts: Vec<Conflict<'c>>,
    /// Acquisitions that the other call nests in the opposite order.
    pub(crate) inverted: Vec<&'c Hold>,
}

pub(crate) struct Meeting<'c>(pub(crate) [Side<'c>; 2]);

impl<'c> Meeting<'c> {
    /// Of two calls in both serial orders. An access also conflicts with what the other call does in the other order: the check before a
    /// write meets the same write, though the call that comes second never gets there.
    pub(crate) fn of_orders(controls: &'c [[Call; 2]; 2]) -> [Self; 2] {
        let side = |order: usize, own: usize| {
            let (call, other, swapped) = (&controls[order][own], &controls[order][1 - own], &controls[1 - order][1 - own]);
            // The blocks that calls allocate have other addresses in the other order.
            let new: Spans = [call, other].into_iter().flat_map(|own| &own.did.allocated).copied().collect();
            Side::of(call, other, &|access| meets(access, other).max(meets(access, swapped).filter(|_| !new.overlaps(access.range))))
        };
        [0, 1].map(|order| Self([side(order, 0), side(order, 1)]))
    }

    /// What is to be expected if a surveyed call is repeated beside another, with copies of some memory. Both then allocate new blocks.
    pub(crate) fn expected(at: &'c Call, repeated: &'c Call, copied: &[Range]) -> Self {
        let apart: Spans = copied.iter().chain(&at.did.allocated).chain(&repeated.did.allocated).copied().collect();
        let side = |call, other| Side::of(call, other, &|access| if apart.overlaps(access.range) { None } else { meets(access, other) });
        let sides = [side(at, repeated), side(repeated, at)];
        if std::ptr::eq(at, repeated) || !sides[1].writes() {
            return Self(sides);
        }
        // The repeated call may replace what it has made before, and free that while the other still uses it.
        let replaced: Spans = repeated.did.allocated.iter().copied().collect();
        let is_unlocked = |access: &Access| !access.held.iter().any(|hold| repeated.mutexes().any(|mutex| mutex == hold.mutex));
        let wider = |access: &Access| match () {
            () if replaced.overlaps(access.range) && !at.transient.overlaps(access.range) => is_unlocked(access).then_some(true),
            () if apart.overlaps(access.range) => None,
            () => meets(access, repeated),
        };
        let [own, theirs] = sides;
        let is_excluded = own.sections().any(|hold| theirs.sections().any(|other| hold.excludes(other)));
        Self([if is_excluded { Side::of(at, repeated, &wider) } else { own }, theirs])
    }

    /// The same with only some of its conflicts.
    pub(crate) fn within(mut self, counts: impl Fn(&Access) -> bool) -> Self {
        self.0.iter_mut().for_each(|side| side.conflicts.retain(|conflict| counts(conflict.access)));
        self
    }

    /// Whether an overlap could differ from both serial orders.
    pub(crate) fn can_interleave(&self) -> bool {
        let [one, other] = &self.0;
        let is_excluded = one.sections().any(|own| other.sections().any(|theirs| own.excludes(theirs)));
        let is_scalar = |access: &Access| access.is_atomic || access.stored.is_some() || (access.range.length <= 8 && !access.writes);
        let is_one_step = |side: &Side<'_>| side.conflicts.len() == 1 && is_scalar(side.conflicts[0].access);
        // The last of several stores to one variable leaves what a serial order leaves.
        let only_stores =
            |side: &Side<'_>| side.accesses().all(|own| is_scalar(own) && !own.reads && own.range == one.conflicts[0].access.range);
        !one.inverted.is_empty()
            || !(one.conflicts.is_empty() || is_excluded || self.0.iter().all(is_one_step) || self.0.iter().all(only_stores))
    }

    /// A hash of the sites that conflict, whichever calls lead there.
    pub(super) fn signature(&self) -> u64 {
        let of = |side: &Side<'_>| {
            let nested = side.inverted.iter().filter_map(|hold| Some(hold.place.as_ref()?.site.0));
            let sites = side.accesses().map(|own| mix(own.place.site.0, own.held.len() as u64));
            BTreeSet::from_iter(sites.chain(nested)).into_iter().fold(side.is_locked().into(), mix)
        };
        of(&self.0[0]).wrapping_add(of(&self.0[1]))
    }

    /// The sides that may be at fault: those that no critical section contains, or else both.
    pub(crate) fn suspects(&self) -> impl Iterator<Item = &Side<'c>> {
        self.0.iter().filter(|side| !side.is_locked() || self.0.iter().all(Side::is_locked))
    }

    pub(crate) fn unprotected(&self) -> impl Iterator<Item = &'c Access> {
        self.0.iter().flat_map(Side::unprotected)
    }

    /// Whether one of the calls has allocated or freed this memory.
    pub(crate) fn is_transient(&self, range: Range) -> bool {
        self.0.iter().any(|side| side.call.transient.overlaps(range))
    }
}

impl<'c> Side<'c> {
    /// `meets` is as the function of that name.
    fn of(call: &'c Call, other: &Call, meets: &dyn Fn(&Access) -> Option<bool>) -> Self {
        let conflicts = call.did.accesses.iter().filter_map(|access| Some(Conflict { access, is_unprotected: meets(access)? })).collect();
        Self { call, conflicts, inverted: inverted(call, other) }
    }

    /// The critical sections that contain all its conflicts.
    pub(crate) fn sections(&self) -> impl Iterator<Item = &'c Hold> {
        let [first, last] = [self.conflicts.first(), self.conflicts.last()].map(|end| end.map_or(&[][..], |end| &end.access.held));
        first.iter().filter(|hold| last.iter().any(|later| later.since == hold.since))
    }

    /// Whether all its conflicts lie in one critical section that is strong enough for them.
    pub(crate) fn is_locked(&self) -> bool {
        self.inverted.is_empty() && self.sections().any(|hold| !hold.is_shared || !self.writes())
    }

    /// Whether its critical sections are apart by design, so that results may show the state between them. It only reads, under different
    /// mutexes, as a sum over shards does. Or the first and the last write the same memory, as with a count of running jobs.
    pub(crate) fn is_stepwise(&self) -> bool {
        let section = |access: &Access| access.held.first().map(|hold| (hold.since, hold.mutex));
        let Some((first, last)) = self.accesses().next().and_then(section).zip(self.accesses().last().and_then(section)) else {
            return false;
        };
        let written =
            |since| self.accesses().filter(|own| own.writes && section(own) == Some(since)).map(|own| own.range).collect::<Spans>();
        first != last && ((!self.writes() && first.1 != last.1) || written(first).meets(&written(last)))
    }

    pub(crate) fn writes(&self) -> bool {
        self.accesses().any(|access| access.writes)
    }

    pub(crate) fn accesses(&self) -> impl Iterator<Item = &'c Access> {
        self.conflicts.iter().map(|conflict| conflict.access)
    }

    pub(crate) fn unprotected(&self) -> impl Iterator<Item = &'c Access> {
        self.conflicts.iter().filter(|conflict| conflict.is_unprotected).map(|conflict| conflict.access)
    }
}

/// If an access conflicts with a call: whether no mutex protects that.
fn meets(access: &Access, other: &Call) -> Option<bool> {
    let rivals = other.classes.iter().filter(|class| can_conflict(access, &class.sample) && class.memory.overlaps(access.range));
    rivals.map(|class| is_unprotected(access, &class.sample)).max()
}

/// Whether the test's callbacks within two calls race with each other.
pub(crate) fn have_racing_callbacks(calls: [&Call; 2]) -> bool {
    let [mut one, other] = calls.map(|call| call.classes.iter().filter(|class| class.sample.is_in_test));
    let race = |own: &Class, theirs: &Class| {
        (own.sample.writes || theirs.sample.writes) && is_unprotected(&own.sample, &theirs.sample) && own.memory.meets(&theirs.memory)
    };
    one.any(|own| other.clone().any(|theirs| race(own, theirs)))
}

/// A quick test that most pairs of calls fail.
pub(crate) fn may_meet(one: &Call, other: &Call) -> bool {
    let conflict = |own: &Class, theirs: &Class| can_conflict(&own.sample, &theirs.sample) && own.memory.meets(&theirs.memory);
    one.classes.iter().any(|own| other.classes.iter().any(|theirs| conflict(own, theirs))) || !inverted(one, other).is_empty()
}

/// What the test's callbacks share only with each other, as its allocator does, is no data of the library.
fn can_conflict(one: &Access, other: &Access) -> bool {
    (one.writes || other.writes) && !(one.is_in_test && other.is_in_test)
}

fn is_unprotected(one: &Access, other: &Access) -> bool {
    !((one.is_atomic && other.is_atomic) || one.held.iter().any(|own| other.held.iter().any(|theirs| own.excludes(theirs))))
}

fn inverted<'c>(call: &'c Call, other: &Call) -> Vec<&'c Hold> {
    fn nested(call: &Call) -> impl Iterator<Item = [&Hold; 2]> {
        let acquisitions = call.did.acquisitions.iter().filter_map(|held| held.split_last());
        acquisitions.flat_map(|(inner, outer)| outer.iter().filter(|outer| outer.mutex != inner.mutex).map(move |outer| [outer, inner]))
    }
    let opposite: BTreeSet<[u64; 2]> = nested(other).map(|[outer, inner]| [inner.mutex, outer.mutex]).collect();
    nested(call).filter(|pair| opposite.contains(&pair.map(|hold| hold.mutex))).flatten().collect()
}

/// The sites at which a data race between two calls is harmful, given their meetings in both serial orders.
///
/// Either both calls write the memory and one reads it, as with a counter or a scratch buffer. Or one reads several locations that the other
/// changes with a write that `is_change`. A write that only the first call makes may be a lazy initialization, and does not count. Nor does `constant` memory.
pub(crate) fn harmful(orders: &[Meeting<'_>; 2], constant: &Spans, is_change: fn(&Access) -> bool) -> BTreeSet<SiteKey> {
    let mut found = BTreeSet::new();
    for (meeting, swapped) in [(&orders[0], &orders[1]), (&orders[1], &orders[0])] {
        let counts = |access: &&Access| !access.is_in_test && !constant.overlaps(access.range) && !meeting.is_transient(access.range);
        let written = |side: usize, filter: fn(&Access) -> bool| -> Spans {
            let writes = meeting.0[side].accesses().filter(counts).filter(|access| access.writes && filter(access));
            let always: BTreeSet<SiteKey> = swapped.0[side].call.did.accesses.iter().map(|access| access.site).collect();
            writes.filter(|access| always.contains(&access.site)).map(|access| access.range).collect()
        };
        let read: Spans = meeting.0.iter().flat_map(Side::accesses).filter(|access| access.reads).map(|access| access.range).collect();
        let all = [written(0, |_| true), written(1, |_| true), read];
        let updates = meeting.unprotected().filter(counts).filter(|access| all.iter().all(|memory| memory.overlaps(access.range)));
        found.extend(updates.map(|access| access.site));
        for (reader, writer) in [(0, 1), (1, 0)] {
            let changed = written(writer, is_change);
            let torn: Vec<&Access> =
                meeting.0[reader].unprotected().filter(|own| counts(own) && own.reads && changed.overlaps(own.range)).collect();
            if torn.iter().any(|access| access.range != torn[0].range || access.range.length > 8) {
                found.extend(torn.iter().map(|access| access.site));
            }
        }
    }
    found
}
