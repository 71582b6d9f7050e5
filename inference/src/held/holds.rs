//! Computes which mutexes a function holds at each control-flow node. Mutexes are identified by access path, such as `queue->lock`.
//!
//! Callees come first, so that a call does what its callee leaves undone (`locking`). Other modules know a mutex by its class (`classes`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use model::address::Address;
use model::external::{self, SyncOp};
use model::ids::{FunctionId, NodeId};
use model::program::NodeKind;
use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::{DfsPostOrder, Walker};
use predictor::ordered::{Arrange, Gather};

use super::builders::{Builders, builders};
use super::classes::{Class, Classes, MutexId};
use super::locking::{ENTRY, Locking, Operation, Steps, is_alike, is_vague};
use super::paths::{Path, Paths, Root, lock_pointer, name, record_of};
use super::stripes::Stripes;
use crate::base::sets::Set;
use crate::context::Context;
use crate::observed::code::{Point, descend};
use crate::observed::once::initializers;
use crate::observed::spans::{Does, locking};
use crate::observed::start_up::start_up;

/// By the node at which a critical section begins: the nodes in it.
type Sections = BTreeMap<NodeId, Set<NodeId>>;

pub(crate) struct Holds<'a> {
    pub(crate) context: &'a Context<'a>,
    /// The known calls in each function, in order, with their callees.
    calls: Vec<Vec<(Point, FunctionId)>>,
    pub(crate) paths: Vec<Paths<'a>>,
    functions: Vec<Locking>,
    pub(crate) classes: Classes,
    /// By class.
    routes: Vec<OnceLock<Vec<Address>>>,
    /// The records whose fields each module accesses.
    records: BTreeSet<(&'a str, &'a str)>,
    /// What these do to an object needs no lock, so what their callers hold says nothing.
    pub(crate) builders: Builders<'a>,
    /// By function: the nodes that run only while the file is loaded or the program starts up, or in a one-time initializer.
    once: Vec<Set<NodeId>>,
    stripes: Stripes,
    sections: Vec<OnceLock<Sections>>,
    /// The functions that lead to a call on a mutex of libc, and to one on any other lock.
    lockers: OnceLock<[Set<FunctionId>; 2]>,
    /// For `callbacks`.
    pub(crate) open_calls: OnceLock<BTreeSet<Point>>,
    /// For `unshared`.
    pub(super) unshared: OnceLock<BTreeSet<MutexId>>,
}

impl<'a> Holds<'a> {
    pub(crate) fn of(context: &'a Context<'a>) -> Self {
        let all = &context.code.program.functions;
        let mut records = BTreeSet::new();
        for function in context.code.functions().map(|function| &all[function.index()]) {
            let accessed = function.nodes.iter().flat_map(|node| node.accesses()).filter_map(|access| record_of(&access.place));
            records.extend(accessed.map(|record| (function.module.as_str(), record)));
        }
        let functions = all.iter().map(|_| Locking::default()).collect();
        let (code, order) = (&context.code, callees_first(context));
        let paths = Paths::of_all(all, &order);
        let loading = code.functions().filter(|&one| code.program.constructors.contains(&all[one.index()].call_name()));
        let early = initializers(code, &context.execution).into_iter().chain(loading.flat_map(|own| code.points(own))).gather();
        let callers = |callee: FunctionId| all[callee.index()].local.then(|| context.known_callers(callee).collect());
        let early = descend(code, early, |call| callees(context, call), callers);
        let (early, mut once) =
            (early.into_iter().chain(start_up(code, &context.execution, &context.spans)), vec![Set::default(); all.len()]);
        early.for_each(|(function, node)| _ = once[function.index()].insert(node));
        let mut calls = vec![Vec::new(); all.len()];
        code.functions().for_each(|callee| context.known_callers(callee).for_each(|call| calls[call.0.index()].push((call, callee))));
        calls.iter_mut().for_each(|own| own.sort_unstable());
        let (builders, stripes, open_calls) = (builders(context, &paths), Stripes::of(code), OnceLock::new());
        let sections = vec![OnceLock::new(); all.len()];
        let (classes, routes, unshared, lockers) = Default::default();
        let mut holds = Self {
            context,
            classes,
            routes,
            unshared,
            lockers,
            calls,
            paths,
            sections,
            functions,
            records,
            builders,
            once,
            stripes,
            open_calls,
        };
        for function in order {
            holds.functions[function.index()] = holds.locking(function);
        }
        let classes = Classes::of(code, &holds.functions);
        Self { routes: classes.ids().map(|_| OnceLock::new()).collect(), classes, ..holds }
    }

    fn locking(&self, function: FunctionId) -> Locking {
        let code = &self.context.code;
        let mut steps: BTreeMap<NodeId, Steps> = code.points(function).map(|point| (point.1, self.steps_of(point))).gather();
        let takes = |step: &&(Operation, Path)| step.0.acquires() || step.0 == Operation::MayGet;
        let taken = Vec::from_iter(steps.values().flatten().filter(takes).map(|step| step.1.clone()));
        for (operation, mutex) in steps.values_mut().flatten().filter(|step| step.0 == Operation::MayUnlock) {
            if taken.iter().any(|other| is_alike(mutex, other) || is_vague(mutex)) {
                *operation = Operation::Unlock;
            }
        }
        let unlocked: Vec<Path> = steps.values().flatten().filter(|step| step.0 == Operation::Unlock).map(|step| step.1.clone()).collect();
        let is_unlocked = |mutex: &Path| unlocked.iter().any(|other| is_alike(mutex, other) || is_vague(other));
        steps.retain(|_, own| {
            own.retain(|(operation, mutex)| *operation != Operation::MayUnlock && (*operation != Operation::MayGet || is_unlocked(mutex)));
            !own.is_empty()
        });
        let mut locking = Locking { steps, ..Locking::default() };
        if locking.steps.is_empty() {
            return locking;
        }
        let inherited = locking.follow(self.context, function, Vec::new());
        if !inherited.is_empty() {
            locking.follow(self.context, function, inherited.clone());
        }
        let returns = || code.points(function).filter(|&point| code.node(point).kind == NodeKind::Return);
        let left: BTreeSet<usize> = returns().filter_map(|point| locking.arriving.get(&point.1)).flat_map(|held| held.ones()).gather();
        let left = || left.iter().map(|&n| &locking.holds[n]);
        let is_first = |node: NodeId| straight(self, (function, ENTRY)).1.contains(node);
        // What only a callee does, and only on some paths, would otherwise count in all callers up to `main`.
        let is_optional = |wanted: Operation, mutex: &Path| {
            let does = |own: &Steps| own.iter().any(|step| step.0 == wanted && is_alike(mutex, &step.1));
            let nodes: Set<NodeId> = locking.steps.iter().filter(|(_, own)| does(own)).map(|(&node, _)| node).collect();
            let is_in_callee = !nodes.is_empty() && nodes.iter().all(|node| code.sync((function, node)).is_none());
            is_in_callee && returns().any(|end| code.flow(function).between(ENTRY, end.1, &nodes).is_some())
        };
        let mut summary = Steps::new();
        for (node, mutex) in left().filter(|(_, mutex)| !inherited.iter().any(|other| is_alike(mutex, other))) {
            let operation = match locking.steps[node][..] {
                _ if is_unlocked(mutex) || is_optional(Operation::Get, mutex) => Operation::MayGet,
                [(Operation::Lock, _)] if is_first(*node) => Operation::Lock,
                [(Operation::Share, _)] => Operation::Share,
                _ => Operation::Get,
            };
            summary.push((operation, mutex.clone()));
        }
        // A function that waits for a condition may adopt the mutex in a guard, which it releases without unlocking.
        let waits = code.points(function).any(|point| code.sync(point) == Some(SyncOp::Wait));
        let released = inherited.iter().filter(|mutex| !waits && !left().any(|(_, other)| is_alike(mutex, other)));
        let release = |mutex: &Path| if is_optional(Operation::Unlock, mutex) { Operation::MayUnlock } else { Operation::Unlock };
        summary.extend(released.map(|mutex| (release(mutex), mutex.clone())));
        let is_given = |mutex: &Path| matches!(mutex.root, Root::Parameter(_)) && mutex.offsets.len() == 1;
        summary.extend(locking.steps.values().flatten().filter(|step| step.0 == Operation::Manage && is_given(&step.1)).cloned());
        summary.retain(|(_, mutex)| !matches!(mutex.root, Root::Local(_)));
        summary.arrange_by(Ord::cmp);
        summary.dedup();
        Locking { summary, ..locking }
    }

    fn steps_of(&self, point @ (function, _): Point) -> Steps {
        let (context, paths) = (self.context, &self.paths[function.index()]);
        let Some(call) = context.code.call(point) else { return Steps::new() };
        let Some((operation, places)) = &call.sync else {
            let arguments = paths.arguments(context.code.node(point).site);
            let here = |mutex: &Path| match mutex.root {
                Root::Parameter(n) => Some(self.joined(function, paths.path((*arguments.get(n)?)?), mutex)),
                Root::Symbol(_) => Some(mutex.clone()),
                _ => Some(Path::unknown(Some(mutex.name.clone()?))),
            };
            let all = callees(context, point).into_iter().flat_map(|callee| &self.functions[callee.index()].summary);
            return Vec::from_iter(all.filter_map(|(operation, mutex)| Some((*operation, here(mutex)?))).gather::<BTreeSet<_>>());
        };
        let operation = match operation {
            SyncOp::Lock => Operation::Lock,
            SyncOp::TryLock => Operation::Get,
            SyncOp::ReadLock | SyncOp::TryReadLock => Operation::Share,
            SyncOp::Unlock => Operation::Unlock,
            SyncOp::Manage => Operation::Manage,
            SyncOp::Wait | SyncOp::Signal | SyncOp::Create | SyncOp::Join | SyncOp::Meet => return Steps::new(),
        };
        match (lock_pointer(context, point), &places[..]) {
            (Some(pointer), [_]) => vec![(operation, self.through_wrapper(point, paths.path(pointer)))],
            _ => places.iter().map(|place| (operation, Path::unknown(name(place)))).collect(),
        }
    }

    fn joined(&self, function: FunctionId, argument: Path, inner: &Path) -> Path {
        let module = self.context.code.program.function(function).module.as_str();
        argument.then(inner, |record| self.records.contains(&(module, record)))
    }

    /// A wrapper that is given a whole object knows its record, which the caller's path does not show.
    fn through_wrapper(&self, call: Point, mutex: Path) -> Path {
        let context = self.context;
        let record = |wrapper: FunctionId| {
            let paths = &self.paths[wrapper.index()];
            let mut given = context.code.points(wrapper).flat_map(|point| paths.arguments(context.code.node(point).site)).flatten();
            given.find_map(|&pointer| match paths.path(pointer) {
                Path { root: Root::Parameter(_), offsets, name: Some(Address::Field { record, .. }), .. } if offsets.len() == 1 => {
                    Some(record)
                }
                _ => None,
            })
        };
        let offset = mutex.offsets.last().and_then(|&offset| u64::try_from(offset).ok());
        let found = callees(context, call).into_iter().filter(|&callee| !context.code.is_library(callee)).find_map(record).zip(offset);
        self.joined(call.0, mutex, &Path::unknown(found.map(|(record, offset)| Address::Field { record, offset })))
    }

    pub(crate) fn steps(&self, (function, node): Point) -> &[(Operation, Path)] {
        self.functions[function.index()].steps.get(&node).map_or(&[], Vec::as_slice)
    }

    /// The nodes of a function that do something to a mutex of this name, with what they do.
    pub(crate) fn operations(&self, function: FunctionId, guard: &Address) -> impl Iterator<Item = (NodeId, Operation)> {
        let all = self.functions[function.index()].steps.iter().flat_map(|(&node, steps)| steps.iter().map(move |step| (node, step)));
        all.filter(move |(_, (_, mutex))| mutex.name.as_ref() == Some(guard)).map(|(node, step)| (node, step.0))
    }

    /// The holds of a node's own function on arrival there, each with the node that took it.
    pub(crate) fn at(&self, (function, node): Point) -> impl Iterator<Item = &(NodeId, Path)> {
        let own = &self.functions[function.index()];
        own.arriving.get(&node).into_iter().flat_map(|held| held.ones()).map(|n| &own.holds[n])
    }

    /// The addresses by which the runtime can take a mutex: its name, and the pointers that its holders follow.
    pub(crate) fn routes(&self, guard: MutexId) -> &[Address] {
        self.routes[guard.index()].get_or_init(|| {
            let Class { name, acquisitions, .. } = self.classes.get(guard);
            if !acquisitions.iter().any(|&(point, _)| self.is_reservable(point)) {
                return Vec::new();
            }
            let paths = acquisitions.iter().flat_map(|&(at, _)| self.steps(at)).filter(|(_, mutex)| mutex.name.as_ref() == Some(name));
            let routes: BTreeSet<Address> = paths.filter_map(|(_, mutex)| mutex.route()).filter(|route| route != name).gather();
            [name.clone()].into_iter().chain(routes).filter(|route| !self.stripes.has(route)).collect()
        })
    }

    /// The classes that have an address among their routes.
    pub(crate) fn classes_at(&self, address: &Address) -> Vec<MutexId> {
        self.classes.used().filter(|&id| self.routes(id).contains(address)).collect()
    }

    /// The critical sections that a function begins, as far as an injected lock may cover them too: up to any wait that the runtime does not
    /// see. A callee that may return with a mutex begins one only if the function unlocks it.
    pub(crate) fn sections(&self, function: FunctionId) -> &Sections {
        self.sections[function.index()].get_or_init(|| {
            let (own, mut all) = (&self.functions[function.index()], Sections::new());
            for (&node, held) in &own.arriving {
                let heads = held.ones().map(|n| own.holds[n].0).filter(|&head| head != ENTRY && head != node);
                heads.for_each(|head| _ = all.entry(head).or_default().insert(node));
            }
            for (&head, within) in &mut all {
                let is_covered =
                    |node| within.contains(node) && !self.waits_unseen((function, node)) && !stalls(self.context, head, (function, node));
                *within = self.context.code.flow(function).after(head, is_covered);
            }
            all
        })
    }

    /// Whether a node waits for a condition in another linked file. An injected lock would stay held there.
    pub(crate) fn waits_unseen(&self, point: Point) -> bool {
        let code = &self.context.code;
        code.sync(point) == Some(SyncOp::Wait) && code.callee(point).and_then(external::lookup).is_none()
    }

    /// Whether a node that unlocks does nothing afterwards. A callee may unlock in order to run a callback.
    pub(crate) fn ends_with_unlock(&self, point: Point, seen: &mut Set<FunctionId>) -> bool {
        let context = self.context;
        let returns = |(function, node): Point| {
            straight(self, (function, node)).1.iter().any(|end| context.code.node((function, end)).kind == NodeKind::Return)
        };
        context.code.call(point).is_some_and(|call| call.sync.is_some())
            || callees(context, point).into_iter().all(|callee| {
                let unlocks = |point: &Point| self.steps(*point).iter().any(|step| step.0 == Operation::Unlock);
                !seen.insert(callee)
                    || context.code.points(callee).filter(unlocks).all(|own| returns(own) && self.ends_with_unlock(own, seen))
            })
    }

    /// Whether there is only one mutex of this name.
    pub(crate) fn is_global(&self, mutex: &Address) -> bool {
        match mutex {
            Address::Global { .. } => true,
            Address::Behind { pointer, .. } => self.is_global(pointer) && !self.stripes.has(mutex),
            _ => false,
        }
    }

    /// Whether a node can run beside another thread's use of the same data.
    pub(crate) fn has_rivals(&self, point: Point) -> bool {
        self.context.execution.may_have_rivals(point) && !self.once[point.0.index()].contains(point.1)
    }

    /// Whether a node that locks or unlocks does so on a mutex of libc, in this file. The runtime can reserve no other lock.
    pub(crate) fn is_reservable(&self, point: Point) -> bool {
        let (code, callees) = (&self.context.code, |point| callees(self.context, point));
        let is_other = |point| code.call(point).is_some_and(|call| locking(call).contains(Does::OTHER_LOCK));
        let known = |point| Some(code.callee(point).and_then(external::lookup)?.sync?.0);
        let is_libc = |point| matches!(known(point), Some(SyncOp::Lock | SyncOp::TryLock | SyncOp::Unlock));
        let [libc, other] = self.lockers.get_or_init(|| {
            let (points, mut callers) = (|| code.calls.functions().flat_map(|own| code.points(own)), vec![Vec::new(); self.paths.len()]);
            points().filter(|&call| !is_libc(call)).for_each(|call| callees(call).iter().for_each(|own| callers[own.index()].push(call.0)));
            let above =
                |is: &dyn Fn(Point) -> bool| Set::closure(points().filter(|&at| is(at)).map(|at| at.0), |own| callers[own.index()].clone());
            [above(&is_libc), above(&is_other)]
        });
        let leads_to = |lockers: &Set<FunctionId>| callees(point).into_iter().any(|callee| lockers.contains(callee));
        !is_other(point) && (is_libc(point) || (leads_to(libc) && !leads_to(other)))
    }

    /// Whether a function does anything to a mutex.
    pub(crate) fn locks_any(&self, function: FunctionId) -> bool {
        !self.functions[function.index()].steps.is_empty()
    }

    /// Whether a function builds or destroys an object or a mutex, which then may not exist.
    pub(crate) fn sets_up(&self, function: FunctionId) -> bool {
        let mut steps = self.functions[function.index()].steps.values().flatten();
        self.builders.contains_key(&function) || steps.any(|step| step.0 == Operation::Manage)
    }

    /// Whether a node that no run has shown beside another thread is likely to run so.
    pub(crate) fn is_likely_concurrent(&self, point: Point) -> bool {
        self.has_rivals(point) && !self.sets_up(point.0) && !self.context.code.directs_threads(point.0)
    }

    /// Whether a function unlocks what its caller has locked.
    pub(crate) fn inherits(&self, function: FunctionId, guard: &Address) -> bool {
        self.functions[function.index()].holds.iter().any(|(since, mutex)| *since == ENTRY && mutex.name.as_ref() == Some(guard))
    }

    pub(crate) fn has(&self, guard: MutexId, point: Point) -> bool {
        self.classes.at(point).binary_search(&guard).is_ok()
    }

    /// Whether a node's function holds any lock there.
    pub(crate) fn is_locked(&self, point: Point) -> bool {
        self.at(point).next().is_some()
    }

    /// The functions that are called from some nodes, directly or not, by calls that pass a hold on.
    pub(crate) fn called_under(&self, held: impl Iterator<Item = Point>, passes: impl Fn(Point, FunctionId) -> bool) -> Set<FunctionId> {
        let entered = |&(call, callee): &(Point, FunctionId)| passes(call, callee).then_some(callee);
        let first = held.flat_map(|point| {
            let own = &self.calls[point.0.index()];
            own[own.partition_point(|(call, _)| *call < point)..].iter().take_while(move |(call, _)| *call == point)
        });
        Set::closure(first.filter_map(entered), |function| self.calls[function.index()].iter().filter_map(entered))
    }

    /// A function, and those that all known calls reach through it.
    pub(crate) fn only_below(&self, function: FunctionId) -> Set<FunctionId> {
        let callees = |caller: FunctionId| self.calls[caller.index()].iter().map(|call| call.1);
        let mut below = Set::closure([function], callees);
        let mut work = Vec::from_iter(below.iter().filter(|&own| self.context.known_callers(own).any(|call| !below.contains(call.0))));
        while let Some(other) = work.pop() {
            if other != function && below.remove(other) {
                work.extend(callees(other));
            }
        }
        below
    }

    /// The mutexes that are held at some nodes, each with the functions that hold it there.
    pub(crate) fn holders(&self, points: impl IntoIterator<Item = Point>) -> BTreeMap<MutexId, BTreeSet<FunctionId>> {
        let mut found = BTreeMap::<_, BTreeSet<_>>::new();
        for point in points {
            self.classes.at(point).iter().for_each(|&guard| _ = found.entry(guard).or_default().insert(point.0));
        }
        found
    }

    /// The guards that are taken the fewest calls above some accesses, each with the functions that hold it there.
    pub(crate) fn closest(&self, accesses: impl Iterator<Item = Point>) -> BTreeMap<MutexId, BTreeSet<FunctionId>> {
        let (mut level, mut entered) = (Vec::from_iter(accesses), Set::<FunctionId>::default());
        loop {
            level.retain(|&point| self.has_rivals(point));
            let found = self.holders(level.iter().copied());
            if !found.is_empty() || level.is_empty() {
                return found;
            }
            level.retain(|point| !self.builders.contains_key(&point.0) && entered.insert(point.0));
            level = level.iter().flat_map(|point| self.context.known_callers(point.0)).collect();
        }
    }
}

/// All functions, with callees before their callers.
fn callees_first(context: &Context<'_>) -> Vec<FunctionId> {
    // One more vertex calls all functions, so that one search finds them.
    let (top, functions) = (NodeIndex::new(context.code.flows.len()), || context.code.calls.functions());
    let calls = functions().flat_map(|function| context.code.points(function));
    let calls = calls.flat_map(|call| callees(context, call).into_iter().map(move |callee| (NodeIndex::new(call.0.index()), callee)));
    let edges = calls.chain(functions().map(|function| (top, function))).map(|(from, to)| (from, NodeIndex::new(to.index())));
    let graph = DiGraph::<(), ()>::from_edges(edges.chain([(top, top)]));
    DfsPostOrder::new(&graph, top).iter(&graph).filter(|&vertex| vertex != top).map(|vertex| FunctionId::new(vertex.index())).collect()
}

/// The function that a node names, or those that it was seen to call through a pointer, or else the only one that it can.
pub(crate) fn callees(context: &Context<'_>, point @ (function, node): Point) -> Vec<FunctionId> {
    match context.code.callee(point) {
        Some(name) if context.code.calls.is_defined(name) => {
            context.code.calls.callees_at(function, node).iter().take(1).copied().collect()
        }
        Some(_) => Vec::new(),
        None => match context.code.calls.callees_at(function, node) {
            [only] if !context.execution.at(point).ran => vec![*only],
            _ => context.execution.at(point).callees.keys().copied().collect(),
        },
    }
}

/// Whether a node spins or waits in a library, within a hold that begins at `head`. A loop that polls around `head` ends the hold in each turn.
fn stalls(Context { code, execution, spans, .. }: &Context<'_>, head: NodeId, point @ (function, node): Point) -> bool {
    let polls = || code.loop_around(function, node, node).is_some_and(|(_, body)| body.contains(head));
    let spins_in_callee = || execution.at(point).callees.keys().any(|&callee| spans.has_in(callee, Does::SPIN));
    spans.has(point, Does::FOREIGN_WAIT) || (spans.has(point, Does::SPIN) && (!polls() || spins_in_callee()))
}

/// The code after a node that has no loop, no atomic access and no call but of accessors, and the nodes at which that ends.
pub(crate) fn straight(holds: &Holds<'_>, (function, from): Point) -> (Set<NodeId>, Set<NodeId>) {
    let code = &holds.context.code;
    let is_straight = |node: NodeId| match &code.node((function, node)).kind {
        _ if holds.context.spans.has((function, node), Does::ENDS_GAP) => false,
        NodeKind::Call(call) => {
            call.sync.is_none() && holds.steps((function, node)).is_empty() && holds.paths[function.index()].only_accesses(node)
        }
        kind => matches!(kind, NodeKind::Block | NodeKind::Access(_)),
    };
    let next = |node| code.flow(function).successors(node).iter().copied();
    let reached = Set::closure(next(from), |node| next(node).filter(move |_| is_straight(node)));
    (reached.iter().filter(|&node| is_straight(node)).collect(), reached.iter().filter(|&node| !is_straight(node)).collect())
}
