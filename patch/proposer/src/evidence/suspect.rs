//! A guess at a bug: regions that must be atomic, and the accesses of other threads that can come between their ends.

use std::collections::BTreeSet;

use model::constraint::{self, Constraint};
use model::plan::{Lock, Pair};

use super::code::{Code, Point};
use super::effects::Effects;
use super::observed::{Conflict, Observed};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::run::{Run, hull};
use crate::syntax::tree::LOOPS;

/// So many constraints are looked at.
const MOST_CONSTRAINTS: usize = 4;
/// A lock of the plan with more pairs than this, of those that the failure involves, covers more than one bug.
const MOST_PAIRS: usize = 6;

/// The code from one node of a function to another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Region {
    pub(crate) head: Point,
    pub(crate) tail: Point,
    /// Whether it goes on through the loop around both.
    pub(crate) iterates: bool,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Suspect {
    pub(crate) regions: BTreeSet<Region>,
}

impl Region {
    pub(crate) fn at(point: Point) -> Self {
        Self { head: point, tail: point, iterates: false }
    }

    pub(crate) fn of(code: &Code<'_>, region: &constraint::Region) -> Option<Self> {
        Some(Self { head: *code.sites.get(&region.from)?, tail: *code.sites.get(&region.to)?, iterates: region.iterates })
    }

    pub(crate) fn run<'a>(self, code: &Code<'a>) -> Option<Run<'a>> {
        let (head, tail) = (code.token(self.head)?, code.token(self.tail)?);
        let bytes = hull(&head.bytes(), &tail.bytes());
        let around = Item::around(head.file, &bytes).filter(|_| head.file == tail.file)?;
        let repeated = around.ancestors().find(|item| self.iterates && LOOPS.contains(&item.kind()));
        Run::around(head.file, &repeated.map_or(bytes, Item::bytes))
    }

    /// The frame of a stack that is at one of its ends.
    pub(crate) fn depth(self, stack: &[Point]) -> Option<usize> {
        stack.iter().position(|&point| point == self.head || point == self.tail)
    }
}

impl Suspect {
    /// The pairs of a lock. One of the paper's algorithm may have none.
    pub(crate) fn of_lock(code: &Code<'_>, lock: &Lock) -> Self {
        let region = |&Pair { function, head, tail, .. }: &Pair| {
            let f = code.program.functions.iter().position(|own| own.key == function)?;
            let is_there = head.max(tail).index() < code.program.functions[f].nodes.len();
            is_there.then_some(Region { head: (f, head), tail: (f, tail), iterates: tail < head })
        };
        Self { regions: lock.pairs.iter().filter_map(region).collect() }
    }

    /// The guesses, the likeliest first. `locks` are the plan's repairs, and `constraints` would exclude the failing schedule.
    pub(crate) fn all(code: &Code<'_>, observed: &Observed, locks: &[&Lock], constraints: &[Constraint]) -> Vec<Self> {
        let involved: BTreeSet<Point> =
            observed.failing.iter().flat_map(|(conflict, _)| conflict.accesses).flat_map(|n| observed.accesses[n].stack.clone()).collect();
        let mut planned: Vec<Self> = locks.iter().map(|lock| Self::of_lock(code, lock)).collect();
        planned.iter_mut().for_each(|one| one.regions.retain(|region| involved.contains(&region.head) || involved.contains(&region.tail)));
        planned.sort_by_key(|one| observed.failing.iter().position(|(conflict, _)| one.has(observed, *conflict)));
        let (narrow, broad): (Vec<Self>, Vec<Self>) = planned.into_iter().partition(|one| one.regions.len() <= MOST_PAIRS);

        let exclusive = |constraint: &Constraint| {
            let Constraint::Exclusive(regions) = constraint else { return None };
            Some(Self { regions: regions.iter().map(|region| Region::of(code, region)).collect::<Option<_>>()? })
        };
        let mut derived: Vec<Self> = constraints.iter().filter_map(exclusive).take(MOST_CONSTRAINTS).collect();
        let union = Self { regions: derived.iter().flat_map(|one| one.regions.clone()).collect() };
        derived.splice(derived.len().min(1)..derived.len().min(1), Self::of_race(observed, |_| true));

        let mut all = Vec::new();
        for one in narrow.into_iter().chain(derived).chain([union]).chain(broad) {
            all.extend((!one.regions.is_empty() && !all.contains(&one)).then_some(one));
        }
        all
    }

    /// The same with the twins of a test that a wait follows: the other functions that test that variable, and then wait.
    pub(crate) fn with_other_waiters(&self, code: &Code<'_>) -> Option<Self> {
        let is_before_wait = |test: &Point| {
            let body = code.token(*test).and_then(Item::function).and_then(Run::body);
            let mut later = body.into_iter().flat_map(|body| code.points(body)).skip_while(|point| point != test);
            later.any(|point| point.0 == test.0 && code.effects_at(point).has(Effects::WAITS))
        };
        let test = self.regions.iter().map(|region| region.head).find(is_before_wait)?;
        let uses = Variable::of(code.sources, code.accessed(test)?)?.uses(code.sources);
        let tests = uses.into_iter().filter_map(|named| code.points(Run::around(named.file, &named.bytes())?).first().copied());
        let twins: BTreeSet<Region> = tests.filter(|other| other.0 != test.0 && is_before_wait(other)).map(Region::at).collect();
        (!twins.is_empty()).then(|| Self { regions: &self.regions | &twins })
    }

    /// A store without the mutex under which a waiter tested the variable.
    pub(crate) fn of_lost_wake_up(observed: &Observed) -> Option<Self> {
        Self::of_race(observed, |conflict| {
            let [test, store] = conflict.accesses.map(|n| &observed.accesses[n]);
            !test.writes && store.writes && test.held.iter().any(|&n| observed.acquisitions[n].waits)
        })
    }

    /// The conflict without a common mutex that is nearest to the critical step.
    fn of_race(observed: &Observed, is_wanted: impl Fn(Conflict) -> bool) -> Option<Self> {
        let (race, _) = observed.failing.iter().find(|(conflict, _)| !conflict.is_locked && !conflict.is_sync && is_wanted(*conflict))?;
        Some(Self::at(race.accesses.iter().filter_map(|&n| observed.accesses[n].stack.last().copied())))
    }

    /// Single accesses or calls.
    pub(crate) fn at(points: impl IntoIterator<Item = Point>) -> Self {
        Self { regions: points.into_iter().map(Region::at).collect() }
    }

    /// Whether an access is made at an end of a region.
    pub(crate) fn is_end(&self, observed: &Observed, access: usize) -> bool {
        self.regions.iter().any(|region| region.depth(&observed.accesses[access].stack).is_some())
    }

    /// Whether a conflict is at an end of a region. Atomic updates of some counter further down the calls are not part of the bug.
    pub(crate) fn has(&self, observed: &Observed, conflict: Conflict) -> bool {
        let accesses = conflict.accesses.map(|n| &observed.accesses[n]);
        let commutes = accesses.iter().all(|access| access.is_atomic && access.writes);
        let is_at = |stack: &[Point]| {
            self.regions.iter().filter_map(|region| region.depth(stack)).any(|depth| !commutes || depth + 1 == stack.len())
        };
        !conflict.is_sync && accesses.iter().any(|access| is_at(&access.stack))
    }

    /// The conflicts at the ends of its regions, and the other races between the same functions.
    pub(crate) fn conflicts(&self, observed: &Observed) -> Vec<Conflict> {
        let own = observed.conflicts.iter().filter(|conflict| self.has(observed, **conflict));
        // A thread's outermost function does unrelated things.
        let innermost = |n: usize| observed.accesses[n].stack.get(1..)?.last().map(|&(f, _)| f);
        let functions: BTreeSet<usize> = own.flat_map(|conflict| conflict.accesses).filter_map(innermost).collect();
        let is_race = |conflict: &Conflict| !conflict.is_locked && !conflict.accesses.iter().all(|&n| observed.accesses[n].is_atomic);
        let is_near = |conflict: &Conflict| conflict.accesses.iter().all(|&n| innermost(n).is_some_and(|f| functions.contains(&f)));
        let belongs = |conflict: &Conflict| self.has(observed, *conflict) || (!conflict.is_sync && is_race(conflict) && is_near(conflict));
        observed.conflicts.iter().copied().filter(belongs).collect()
    }

    /// The variables and fields that its conflicts are about, each with an expression that names it; those of the failure first.
    pub(crate) fn variables<'a>(&self, code: &Code<'a>, observed: &Observed) -> Vec<(Variable<'a>, Item<'a>)> {
        let conflicts = observed.failing.iter().map(|(conflict, _)| conflict).chain(&observed.conflicts);
        let accesses = conflicts.filter(|conflict| self.has(observed, **conflict)).flat_map(|conflict| conflict.accesses);
        let points = accesses.filter_map(|n| observed.accesses[n].stack.last().copied());
        let ends = self.regions.iter().filter(|_| observed.conflicts.is_empty()).map(|region| region.head);
        let (mut seen, mut found) = (BTreeSet::new(), Vec::<(Variable<'a>, Item<'a>)>::new());
        for expression in points.chain(ends).filter(|&point| seen.insert(point)).filter_map(|point| code.accessed(point)) {
            let is_new = |variable: &Variable<'a>| found.iter().all(|(other, _)| other != variable);
            let variable = Variable::of(code.sources, expression).filter(|variable| variable.is_global() || variable.owner().is_some());
            found.extend(variable.filter(is_new).map(|variable| (variable, expression)));
        }
        found
    }
}
