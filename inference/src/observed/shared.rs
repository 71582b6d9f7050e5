//! Groups access sites into shared variables. Each has sites that conflicted at run time, plus unexecuted accesses to the same memory.
//!
//! A site belongs to no variable if it only ever ran on thread-private memory, before the first thread started, or ordered by a wait. It
//! then takes no lock, whatever type it accesses. A deallocation belongs to every variable in the freed block, but does not merge them.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, VariableId};
use model::operation::Effect;
use model::pair::Meeting;
use model::program::Place;
use petgraph::unionfind::UnionFind;
use predictor::ordered::Gather;

use super::code::{Code, Point, Site, is_foreign};
use super::execution::Execution;
use super::once::initializers;
use super::operands::{Memory, Operands};
use super::published::published;
use super::threads::Roots;
use super::totals::Totals;
use crate::base::sets::Set;
use crate::policy::{ENOUGH_EXECUTIONS, MOST_JOINED};

/// One shared variable.
#[derive(Clone, Debug, Default)]
pub(crate) struct Variable {
    pub(crate) name: String,
    pub(crate) sites: BTreeSet<Site>,
    /// Whether a conflict was observed; if not, only a write that never ran endangers it.
    pub(crate) conflicted: bool,
    /// Its writes that ran, and the calls that led to them.
    pub(crate) writers: BTreeSet<Point>,
}

/// The conflicts of one site.
#[derive(Clone, Debug, Default)]
pub(crate) struct Conflicts {
    pub(crate) rivals: BTreeSet<Site>,
    /// Whether a rival read, or a rival write, held no lock in common with it.
    pub(crate) unlocked_reader: bool,
    pub(crate) unlocked_writer: bool,
    /// The rivals with which it is in a data race.
    pub(crate) racing: BTreeSet<Site>,
    /// Whether it is an end of a pair that publishes its object.
    pub(crate) is_published: bool,
}

impl Conflicts {
    pub(crate) fn races(&self) -> bool {
        !self.racing.is_empty()
    }

    /// Whether a lock would remove one of its races. It does not keep out a reader that lacks it too.
    pub(crate) fn is_removed_by(&self, has_lock: impl Fn(Point) -> bool) -> bool {
        self.racing.iter().any(|rival| rival.effect.writes() || has_lock(rival.point))
    }
}

/// What to make of two accesses that a mutex or an atomic ordered in every run. That is how data is published, but it may be chance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WeakOrder {
    /// They conflict only if their memory is also in a data race.
    Trusted,
    /// They conflict if they look like a missing lock.
    Doubted,
}

/// All shared variables.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    pub(crate) variables: Vec<Variable>,
    /// The writers of all variables with conflicts.
    pub(crate) writers: BTreeSet<Point>,
    of_site: BTreeMap<Site, Vec<VariableId>>,
    conflicts: BTreeMap<Site, Conflicts>,
    none: Conflicts,
}

impl Shared {
    pub(crate) fn of<'a>(code: &Code<'a>, totals: &Totals, execution: &Execution, operands: &Operands<'a>, order: WeakOrder) -> Self {
        let mut shared = Self::default();
        let is_cold = |site: &Site| execution.at(site.point).count < f64::from(ENOUGH_EXECUTIONS);
        let is_global = |site: &Site| matches!(operands.of_site(code, *site)[..], [memory] if is_global(operands, memory));
        let counts_matter = totals.sites.keys().any(|&site| code.tests_use_count(site));
        let is_first = |site: &Site| totals.sites.get(site).is_none_or(|seen| seen.shared == 0);
        let once = initializers(code, execution);
        let matters = |&(a, b): &(Site, Site)| match (code.is_use_count(a), code.is_use_count(b)) {
            _ if [a, b].iter().any(|site| is_first(site) && once.contains(&site.point)) => false,
            // A library's lock function seems to update the mutex that it is given.
            _ if [a, b].iter().all(|site| code.sync(site.point).is_some() && is_foreign(code, site.point)) => false,
            (true, true) => counts_matter,
            (one, other) => !one && !other,
        };
        // An allocator's `memset` is the first access to objects of every type, and would make one variable of them all.
        let fills_new_block = |site: &Site| site.effect == Effect::Write && is_first(site) && is_untyped_range(code, site.point);
        for (&(a, b), &meeting) in totals.conflicts.iter().filter(|(sites, _)| matters(sites)) {
            if meeting != Meeting::Unordered && (fills_new_block(&a) || fills_new_block(&b)) {
                continue;
            }
            let races = meeting == Meeting::Unordered && !(a.effect.is_atomic() && b.effect.is_atomic());
            for (site, rival) in shared.conflict(a, b, meeting).into_iter().filter(|_| races) {
                shared.conflicts.entry(site).or_default().racing.insert(rival);
            }
        }
        // An order that is made by chance hides a race. But it also passes objects through queues, so it must look like a missing lock.
        let is_locked = |site: &Site| totals.is_locked(site);
        let neighbors =
            totals.together.iter().chain(totals.conflicts.keys()).filter(|(a, b)| a.effect != Effect::Free && b.effect != Effect::Free);
        let racy: BTreeSet<Site> =
            neighbors.flat_map(|&(a, b)| [(a, b), (b, a)]).filter(|&(a, _)| shared.conflicts(a).races()).map(|(_, b)| b).gather();
        for (a, b) in totals.weakly_ordered.iter().filter(|sites @ (a, b)| is_cold(a) && is_cold(b) && matters(sites)) {
            let lacks_lock = is_locked(a) != is_locked(b) && [a, b].into_iter().all(|site| !is_first(site) && site.effect != Effect::Free);
            let is_doubted = order == WeakOrder::Doubted || racy.contains(a) || racy.contains(b);
            if is_doubted && (is_global(a) || is_global(b) || lacks_lock) {
                shared.conflict(*a, *b, Meeting::Unordered);
            }
        }
        for (own, remote) in published(code, totals) {
            shared.conflict(own, remote, Meeting::Unordered);
            shared.conflicts.entry(own).or_default().is_published = true;
        }
        let initializes = |site: &Site| (site.effect.writes() || code.call(site.point).is_some()) && is_first(site) && !is_global(site);
        let names = |site| BTreeSet::from_iter(operands.of_site(code, site).into_iter().filter_map(|memory| operands.place(memory)));
        shared.add_hidden(totals, names, |site| is_cold(site) && !initializes(site) && execution.at(site.point).threaded);
        shared.partition(totals);
        shared.add_unrun(code, totals, execution, operands);
        for variable in &mut shared.variables {
            variable.name = operands.name(code, &variable.sites);
            let writes = variable.sites.iter().filter(|site| site.effect.writes() && execution.at(site.point).ran);
            variable.writers = execution.with_callers(writes.map(|site| site.point));
            shared.writers.extend(variable.writers.iter().filter(|_| variable.conflicted));
        }
        shared
    }

    pub(crate) fn get(&self, id: VariableId) -> &Variable {
        &self.variables[id.index()]
    }

    pub(crate) fn of_site(&self, site: Site) -> &[VariableId] {
        self.of_site.get(&site).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn conflicts(&self, site: Site) -> &Conflicts {
        self.conflicts.get(&site).unwrap_or(&self.none)
    }

    /// Whether some nodes write no shared variable.
    pub(crate) fn only_reads(&self, function: FunctionId, nodes: &Set<NodeId>) -> bool {
        !nodes.iter().any(|node| self.writers.contains(&(function, node)))
    }

    /// The sites that have conflicts.
    pub(crate) fn conflicting(&self) -> impl Iterator<Item = (Site, &Conflicts)> {
        self.conflicts.iter().map(|(site, conflicts)| (*site, conflicts))
    }

    fn conflict(&mut self, a: Site, b: Site, meeting: Meeting) -> [(Site, Site); 2] {
        for (site, rival) in [(a, b), (b, a)] {
            let known = self.conflicts.entry(site).or_default();
            known.rivals.insert(rival);
            *(if rival.effect.writes() { &mut known.unlocked_writer } else { &mut known.unlocked_reader }) |= meeting == Meeting::Unordered;
        }
        [(a, b), (b, a)]
    }

    /// A thread that comes late sees only the other thread's last accesses. Those before them would have conflicted too.
    /// Memory that was known by another global or field was another object then, as in a pool.
    fn add_hidden<'p>(&mut self, totals: &Totals, names: impl Fn(Site) -> BTreeSet<&'p Place>, may_be_hidden: impl Fn(&Site) -> bool) {
        let mut before: BTreeMap<Site, Vec<Site>> = BTreeMap::new();
        for pair in totals.pairs.keys().filter(|pair| may_be_hidden(&pair.first)) {
            before.entry(pair.second).or_default().push(pair.first);
        }
        let mut work: Vec<Site> = self.conflicts.keys().copied().collect();
        while let Some(second) = work.pop() {
            for &first in before.get(&second).into_iter().flatten() {
                let (earlier, later) = (names(first), names(second));
                let is_alike = earlier == later || !earlier.is_disjoint(&later);
                if !self.conflicts.contains_key(&first) && (is_alike || earlier.is_empty() || later.is_empty()) {
                    self.conflicts.insert(first, self.conflicts(second).clone());
                    work.extend(is_alike.then_some(first));
                }
            }
        }
    }

    fn partition(&mut self, totals: &Totals) {
        let sites: Vec<Site> = self.conflicts.keys().copied().filter(|site| site.effect != Effect::Free).collect();
        let mut union = UnionFind::<usize>::new(sites.len());
        let rivals = self.conflicting().flat_map(|(site, known)| known.rivals.iter().map(move |&rival| (site, rival)));
        // Accesses whose only rival is a deallocation are united by their pairs.
        let is_lone = |site: Site| self.conflicts(site).rivals.iter().all(|rival| rival.effect == Effect::Free);
        let pairs = totals.pairs.keys().map(|pair| (pair.first, pair.second)).filter(|&(a, b)| is_lone(a) && is_lone(b));
        for (a, b) in rivals.chain(pairs) {
            if let (Ok(a), Ok(b)) = (sites.binary_search(&a), sites.binary_search(&b)) {
                union.union(a, b);
            }
        }
        let mut ids: BTreeMap<usize, VariableId> = BTreeMap::new();
        for (n, &site) in sites.iter().enumerate() {
            let id = *ids.entry(union.find(n)).or_insert_with(|| self.push(Variable { conflicted: true, ..Variable::default() }));
            let frees: Vec<Site> = self.conflicts(site).rivals.iter().copied().filter(|rival| rival.effect == Effect::Free).collect();
            frees.into_iter().chain([site]).for_each(|site| self.join(site, id));
        }
    }

    /// Adds the accesses that never ran, and makes a variable of memory that only such a write endangers.
    fn add_unrun<'a>(&mut self, code: &Code<'a>, totals: &Totals, execution: &Execution, operands: &Operands<'a>) {
        let mut ran: BTreeMap<Memory<'a>, Vec<Site>> = BTreeMap::new();
        for &site in totals.sites.keys().filter(|site| site.effect != Effect::Free && execution.at(site.point).threaded) {
            operands.of_site(code, site).into_iter().for_each(|memory| ran.entry(memory).or_default().push(site));
        }
        let mut unrun: BTreeMap<Memory<'a>, Vec<Site>> = BTreeMap::new();
        for point in code.all_points().filter(|&point| execution.at(point).threaded && !execution.at(point).ran) {
            operands
                .of_node(code, point)
                .into_iter()
                .for_each(|(memory, effect)| unrun.entry(memory).or_default().push(Site { point, effect }));
        }
        // The callers of a library are not known. In a program, some other thread must lead to the write, and start-up code is safe from it.
        let roots = execution.is_closed().then(|| Roots::of(code, execution));
        let endangers = |write: &Site, site: &Site| {
            let (writer, user) = (write.point.0, site.point.0);
            roots.as_ref().is_none_or(|roots| roots.is_reached(writer) && (totals.sites[site].concurrent || !roots.have_one(writer, user)))
        };
        for (memory, unrun) in unrun {
            let Some(ran) = ran.get(&memory) else { continue };
            let mut ids: BTreeSet<VariableId> =
                ran.iter().flat_map(|&site| self.of_site(site)).copied().filter(|&id| self.get(id).conflicted).gather();
            let is_shared = |site: &Site| totals.sites[site].shared > 0 || is_global(operands, memory);
            let is_late = |site: &Site| roots.is_none() || execution.ran_threaded(site.point);
            let exposed: Vec<Site> = ran.iter().copied().filter(is_shared).filter(is_late).collect();
            // A function that has only initialized this memory does so on its other paths too.
            let stores = |to: &Site| Vec::from_iter(ran.iter().filter(|site| site.effect.writes() && site.point.0 == to.point.0));
            let initializes = |write: &Site| stores(write).iter().map(|site| totals.sites[site].shared).max() == Some(0);
            let mut writes = unrun.iter().filter(|site| site.effect.writes() && site.effect != Effect::Free && !initializes(site));
            if ids.is_empty() && writes.any(|write| exposed.iter().any(|site| endangers(write, site))) {
                let id = self.push(Variable::default());
                exposed.into_iter().for_each(|site| self.join(site, id));
                ids.insert(id);
            }
            for &id in ids.iter().filter(|_| ids.len() <= MOST_JOINED) {
                unrun.iter().for_each(|&site| self.join(site, id));
            }
        }
    }

    /// Adds a variable that stands for the mutual exclusion of the code at these points.
    pub(crate) fn add_exclusion(&mut self, code: &Code<'_>, writers: BTreeSet<Point>) -> VariableId {
        let name = writers.first().map_or_else(String::new, |&point| format!("the region at {}", code.node(point).source));
        self.push(Variable { name, writers, ..Variable::default() })
    }

    fn push(&mut self, variable: Variable) -> VariableId {
        self.variables.push(variable);
        VariableId::new(self.variables.len() - 1)
    }

    fn join(&mut self, site: Site, id: VariableId) {
        if self.variables[id.index()].sites.insert(site) {
            self.of_site.entry(site).or_default().push(id);
        }
    }
}

fn is_global<'a>(operands: &Operands<'a>, memory: Memory<'a>) -> bool {
    operands.place(memory).is_some_and(Place::is_single_instance)
}

/// Whether a node accesses a block of any size, through a pointer that names no global or field.
fn is_untyped_range(code: &Code<'_>, point: Point) -> bool {
    let accesses = code.node(point).accesses();
    !accesses.is_empty() && accesses.iter().all(|access| access.bytes.is_none() && matches!(access.place, Place::Pointer { .. }))
}
