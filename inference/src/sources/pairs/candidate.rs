//! A pair that another thread could interleave, and what becomes of it.

use std::collections::BTreeSet;

use model::evidence::Evidence;
use model::ids::{NodeId, SiteKey, VariableId};
use model::operation::Effect;
use model::plan::{Key, Risk};
use model::profile::LockName;
use predictor::ordered::Gather;

use crate::base::sets::Set;
use crate::claim::{Claim, Data, Part, Rivals};
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;
use crate::observed::totals::{Counts, Frontier, Remotes};
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;

/// Where a candidate comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unit {
    /// One call of library code.
    Call,
    /// Two consecutive accesses to one address.
    Address,
    /// A loop over the elements of a structure.
    Walk,
    /// Two accesses to correlated variables.
    Link,
    /// A region that a failing schedule asks for.
    Constraint,
    /// Code that lacks the lock which the program holds before and after it, or elsewhere.
    Discipline,
}

/// All accesses of some variables under one frontier.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub(crate) unit: Unit,
    pub(crate) frontier: Frontier,
    pub(crate) variables: BTreeSet<VariableId>,
    pub(crate) firsts: BTreeSet<Site>,
    pub(crate) seconds: BTreeSet<Site>,
    pub(crate) counts: Counts,
    pub(crate) remotes: Remotes,
    pub(crate) risk: Risk,
    /// Whether it is two reads of which the second leads to an update, as in `if (n < limit) n++`.
    pub(crate) precedes_update: bool,
    /// Whether its risk comes only from a result that may be right.
    pub(crate) is_tentative: bool,
    /// Whether production has logged a collision on its variables.
    pub(crate) has_collided: bool,
    pub(crate) region: Result<Region, Refusal>,
}

impl Candidate {
    /// One without accesses, and without a region yet.
    pub(crate) fn new(unit: Unit, frontier: Frontier) -> Self {
        Self {
            unit,
            frontier,
            variables: BTreeSet::new(),
            firsts: BTreeSet::new(),
            seconds: BTreeSet::new(),
            counts: Counts::default(),
            remotes: Remotes::new(),
            risk: Risk::UnrunWrite,
            precedes_update: false,
            is_tentative: false,
            has_collided: false,
            region: Err(Refusal::SpansIterations),
        }
    }

    /// Adds two accesses of some variables.
    pub(crate) fn add(&mut self, context: &Context<'_>, [first, second]: [Site; 2], variables: &[VariableId], counts: &Counts) {
        self.firsts.insert(first);
        self.seconds.insert(second);
        self.variables.extend(variables);
        self.counts.add(counts);
        if variables.iter().any(|&id| context.shared.get(id).conflicted) {
            let races = [first, second].into_iter().any(|site| context.shared.conflicts(site).races());
            self.risk = self.risk.min(if races { Risk::Race } else { Risk::Opportunity });
        }
    }

    /// Whether the program's own locks make it atomic: one is held across it, and its rivals hold the same. A mutex that is unlocked
    /// within the region may be the one that they hold, while the outer one belongs to another object.
    pub(crate) fn is_guaranteed(&self, context: &Context<'_>) -> bool {
        let is_first_call = context.code.call(self.head()).is_some() && context.spans.has(self.head(), Does::SECTION);
        let leaves_section = is_first_call || self.spans(context, Does::UNLOCK);
        self.counts.is_locked() && self.has_locked_rivals(context) && (!leaves_section || self.has_global_mutex(context))
    }

    /// Whether its accesses and their rivals all hold one global mutex that is not taken within the region.
    fn has_global_mutex(&self, context: &Context<'_>) -> bool {
        let rivals = || self.sites().flat_map(|site| &context.shared.conflicts(site).rivals);
        let holds = |site: &Site, lock: &LockName| {
            context.totals.sites.get(site).and_then(|seen| seen.locks.as_ref()).is_some_and(|locks| locks.contains(lock))
        };
        let across = self.firsts.iter().filter_map(|first| context.totals.held_across.get(&(self.frontier, *first))).flatten();
        across.filter(|lock| matches!(lock, LockName::Global { .. })).any(|lock| rivals().all(|rival| holds(rival, lock)))
    }

    /// What it asks of a lock with this key. The accesses of a variable are left out if that lock `has` them already.
    pub(crate) fn claim(&self, context: &Context<'_>, key: Key, evidence: Evidence, has: impl Fn(VariableId, Rivals) -> bool) -> Claim<'_> {
        let rivals = if self.excludes_readers(context) { Rivals::All } else { Rivals::Writers };
        let others = self.variables.iter().filter(|&&id| !has(id, rivals)).flat_map(|&id| &context.shared.get(id).sites);
        let others =
            others.filter(|site| (rivals == Rivals::All || site.effect.writes()) && !context.spans.has(site.point, Does::STALLS)).copied();
        let accesses: Vec<Site> =
            if key == Key::Mutex { self.firsts.iter().copied().collect() } else { others.chain(self.sites()).collect() };
        let writes = self.region.iter().flat_map(Region::points).any(|point| self.is_written_at(context, point));
        let (regions, is_exclusive) = (Vec::from_iter(self.region.clone()), key == Key::Mutex || rivals == Rivals::All || writes);
        let uses = (key != Key::Mutex).then(|| accesses.iter().copied().map(Site::using).gather());
        let data = Data { variables: self.variables.iter().map(|&id| (id, rivals)).gather(), uses, ..Data::default() };
        Claim { parts: vec![Part { regions, is_exclusive, accesses, ..Part::default() }], data, guard: None, evidence }
    }

    pub(crate) fn add_remotes(&mut self, remotes: Option<&Remotes>) {
        remotes.into_iter().flatten().for_each(|(remote, more)| self.remotes.entry(*remote).or_default().add(more));
    }

    pub(crate) fn head(&self) -> Point {
        (self.frontier.function, self.frontier.head)
    }

    pub(crate) fn tail(&self) -> Point {
        (self.frontier.function, self.frontier.tail)
    }

    /// The keys of its head and its tail.
    pub(crate) fn ends(&self, context: &Context<'_>) -> Option<[SiteKey; 2]> {
        Some([context.code.node(self.head()).site?, context.code.node(self.tail()).site?])
    }

    pub(crate) fn sites(&self) -> impl Iterator<Item = Site> + '_ {
        self.firsts.iter().chain(&self.seconds).copied()
    }

    /// Whether it has a region that does anything of a mask.
    pub(crate) fn spans(&self, context: &Context<'_>, mask: Does) -> bool {
        self.region.as_ref().is_ok_and(|region| region.spans(context, mask))
    }

    /// Whether a node writes one of its variables, itself or in a call.
    pub(crate) fn is_written_at(&self, context: &Context<'_>, point: Point) -> bool {
        self.variables.iter().any(|&id| context.shared.get(id).writers.contains(&point))
    }

    /// Whether readers must be kept out too, since they could see half of an update.
    pub(crate) fn excludes_readers(&self, context: &Context<'_>) -> bool {
        self.firsts.iter().any(|site| site.effect.writes()) || self.is_written_at(context, self.head())
    }

    /// Whether it reads its variables at the head and writes them at the tail or soon after, so that a write in between is lost.
    pub(crate) fn checks_then_acts(&self, context: &Context<'_>) -> bool {
        !self.is_written_at(context, self.head()) && (self.precedes_update || self.is_written_at(context, self.tail()))
    }

    /// Whether one of its accesses is in a data race.
    pub(crate) fn races(&self, context: &Context<'_>) -> bool {
        self.sites().any(|site| context.shared.conflicts(site).races())
    }

    /// Whether it can get a lock, and was asked for or is a harmful race.
    pub(crate) fn is_harmful(&self, context: &Context<'_>) -> bool {
        self.region.is_ok() && (self.demonstration().is_some() || self.is_harmful_race(context))
    }

    /// Whether a failure or the user asks for it.
    pub(crate) fn is_demonstrated(&self) -> bool {
        self.risk.ignores_budget() && !self.is_tentative
    }

    /// Which of the two does, or else a collision.
    pub(crate) fn demonstration(&self) -> Option<Evidence> {
        let is_rule = self.risk == Risk::Required && self.unit != Unit::Constraint;
        self.is_demonstrated()
            .then_some(if is_rule { Evidence::Rule } else { Evidence::Failure })
            .or(self.has_collided.then_some(Evidence::Collision))
    }

    /// Whether it is a data race that is wrong on its face: plain memory is read and then written, by the program or in a library call.
    /// Across a callback it takes a failure to justify a lock that is always on.
    pub(crate) fn is_harmful_race(&self, context: &Context<'_>) -> bool {
        let is_plain = |site: &Site| !site.effect.is_atomic();
        // A call may read again before it writes, as `consume(buffer, length)` does. One that only frees loses no update.
        let is_stored = self.variables.iter().flat_map(|&id| &context.shared.get(id).sites).any(|site| site.effect == Effect::Write);
        let updates = |site: &Site| site.effect.writes() || (is_stored && self.checks_then_acts(context));
        let writes = self.precedes_update || self.seconds.iter().any(|site| is_plain(site) && updates(site));
        let reads = self.firsts.iter().any(|site| is_plain(site) && !site.effect.writes());
        let has_callback = self.spans(context, Does::CALLBACK);
        self.risk == Risk::Race
            && writes
            && (self.unit == Unit::Call || (self.unit == Unit::Address && reads && !has_callback && !self.has_unrelated_write(context)))
    }

    /// Whether the read neither decides about the write nor leads to it as a rule: its branch joins again, and a later one decides.
    fn has_unrelated_write(&self, context: &Context<'_>) -> bool {
        let (Frontier { function, head, tail }, Ok(region)) = (self.frontier, &self.region) else { return false };
        let (flow, at) = (context.code.flow(function), |node| context.execution.at((function, node)));
        let is_join = |&node: &NodeId| {
            flow.predecessors(node).iter().filter(|&&from| from == head || region.interior.contains(from)).count() > 1
                && flow.between(head, tail, &[node].into_iter().collect()).is_none()
        };
        let rejoins = |join: NodeId| {
            let before = flow.between(head, join, &Set::default()).unwrap_or_default();
            let leaves = |&to: &NodeId| to != join && !before.contains(to) && flow.may_go_on(to, head);
            !before.iter().chain([head]).flat_map(|node| flow.successors(node)).any(leaves)
        };
        at(tail).count < at(head).count && region.interior.iter().filter(is_join).min_by_key(|&node| flow.rank(node)).is_some_and(rejoins)
    }

    /// Whether every rival holds a lock in common with the access that it conflicts with.
    pub(crate) fn has_locked_rivals(&self, context: &Context<'_>) -> bool {
        let readers_matter = self.excludes_readers(context);
        let mut conflicts = self.sites().map(|site| context.shared.conflicts(site));
        !conflicts.any(|known| known.unlocked_writer || (readers_matter && known.unlocked_reader))
    }
}
