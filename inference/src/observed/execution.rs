//! An average passing run: how often each node runs, how long it takes without instrumentation, whom it calls, and whether it waits.
//!
//! Time in uninstrumented code was measured, and the fastest run counts, since load only adds time. Every other node takes a fixed time,
//! and a call is charged its callees' average, as in gprof.

use std::collections::{BTreeMap, BTreeSet};

use model::counters::SAMPLED_BLOCKS;
use model::external::SyncOp;
use model::ids::{FunctionId, NodeId, SiteKey};
use model::observation::{Activity, Observations, Observed, Outcome};
use model::operation::entry_of;
use model::program::NodeKind;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::DiGraph;
use predictor::ordered::Gather;

use super::code::{Code, Point, climb};
use super::totals::Totals;
use crate::base::sets::Set;

/// Nanoseconds of one node.
const NODE_NS: f64 = 1.0;
/// Uninstrumented code counts as at most so much processor time for each execution, that of a system call. Its measured time includes
/// waiting, preemption and first uses, which would make every lock look cheap.
const SYSTEM_CALL_NS: f64 = 4_000.0;
/// Fewer samples of a block are chance: in a light run each one stands for more executions than the block ever had.
const FEWEST_SAMPLES: u64 = 3;

/// One node in an average run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Behavior {
    /// Executions.
    pub(crate) count: f64,
    /// Nanoseconds of one, callees included.
    pub(crate) time: f64,
    /// Locks of the program that one takes, callees included.
    pub(crate) sections: f64,
    /// Whether it is a call that led back to its own function.
    pub(crate) recursive: bool,
    /// The share of executions that waited.
    pub(crate) waits: f64,
    /// The share of its accesses that followed a conflicting one by another thread.
    pub(crate) migrates: f64,
    /// The functions that it entered, with entries for each execution.
    pub(crate) callees: BTreeMap<FunctionId, f64>,
    pub(crate) spun: bool,
    /// Whether any run executed its basic block.
    pub(crate) ran: bool,
    /// Whether it can run after the first thread was created.
    pub(crate) threaded: bool,
}

/// The sums of one node, or of a function's entry, over the passing runs.
#[derive(Clone, Default)]
struct Sum {
    activity: Activity,
    accesses: u64,
    least_gap: Option<u64>,
}

/// The program in an average run.
#[derive(Default)]
pub(crate) struct Execution {
    /// By function and node. Node 0 also stands for the entry.
    nodes: Vec<Vec<Behavior>>,
    callers: Vec<Vec<Point>>,
    /// The exported functions that were mostly entered by other calls than this program's. Sampling alone leaves a few unexplained.
    from_outside: Set<FunctionId>,
    /// The functions that ran after the first thread was created.
    among_threads: Set<FunctionId>,
    /// Whether it is a library, or a program whose `main` was not profiled.
    is_open: bool,
    /// Whether a witness has run code concurrently that the profiled runs did not. Then any code may run so.
    pub(crate) is_overlapped: bool,
    pub(crate) cpu_ns: f64,
    /// How many processes a run of the workload has. All other figures are of an average process.
    pub(crate) processes: f64,
    pub(crate) wall_ns: f64,
    /// Executions of all nodes.
    pub(crate) events: f64,
    /// Critical sections of the program's own locks.
    pub(crate) sections: f64,
}

impl Execution {
    pub(crate) fn of(code: &Code<'_>, observations: &Observations, totals: &Totals) -> Self {
        let passing: Vec<&Observed> = observations.runs.values().filter(|run| run.outcome != Outcome::Failed).collect();
        let nodes = code.flows.iter().map(|flow| vec![Behavior::default(); flow.size()]).collect();
        let seeds: BTreeSet<u64> = passing.iter().map(|observed| observed.run.seed).gather();
        let processes = passing.len().max(1) as f64 / seeds.len().max(1) as f64;
        let mut execution = Self { nodes, callers: vec![Vec::new(); code.flows.len()], processes, ..Self::default() };
        let entries: BTreeMap<SiteKey, Point> =
            code.functions().filter_map(|f| Some((entry_of(code.program.function(f).key), code.points(f).next()?))).gather();
        let work = execution.count(code, &entries, &passing);
        observations.runs.values().filter(|run| run.outcome == Outcome::Failed).for_each(|run| execution.add_calls(code, &entries, run));
        totals.sites.keys().for_each(|site| execution.at_mut(site.point).ran = true);
        execution.spread_over_blocks(code);
        execution.mark_threaded(code);
        execution.time_nodes(code, &passing, &work);
        execution.time_calls(code);
        execution
    }

    pub(crate) fn at(&self, (function, node): Point) -> &Behavior {
        &self.nodes[function.index()][node.index()]
    }

    fn at_mut(&mut self, (function, node): Point) -> &mut Behavior {
        &mut self.nodes[function.index()][node.index()]
    }

    /// The calls that were seen to enter a function.
    pub(crate) fn callers(&self, function: FunctionId) -> &[Point] {
        &self.callers[function.index()]
    }

    /// Whether a node can run beside another thread under any load. A library's callers may have threads where its tests have none.
    pub(crate) fn may_have_rivals(&self, point: Point) -> bool {
        !self.is_closed() || self.at(point).threaded
    }

    /// Iterations of a loop for each entry, at least 1. Blocks without sites have no count, so the nearest ones that have stand in.
    pub(crate) fn iterations(&self, code: &Code<'_>, function: FunctionId, header: NodeId) -> f64 {
        let (flow, loops) = (code.flow(function), code.loops(function));
        let count = |node: NodeId| self.at((function, node)).count;
        let inner: Vec<&Set<NodeId>> =
            loops.iter().filter(|(other, _)| **other != header && loops[&header].contains(**other)).map(|(_, body)| body).collect();
        let own = loops[&header].iter().filter(|&node| !inner.iter().any(|body| body.contains(node))).map(count).fold(0.0, f64::max);
        let earlier = |&node: &NodeId| {
            flow.predecessors(node).iter().copied().filter(|&from| flow.rank(from) < flow.rank(node)).min_by_key(|&from| flow.rank(from))
        };
        let is_beside = |node: &NodeId| loops.values().all(|body| !body.contains(*node) || body.contains(header));
        let entries = std::iter::successors(earlier(&header), earlier).filter(is_beside).map(count).find(|&count| count > 0.0);
        entries.map_or(1.0, |entries| (own / entries).max(1.0))
    }

    /// Whether code of another linked file has called a function.
    pub(crate) fn is_called_from_outside(&self, function: FunctionId) -> bool {
        self.from_outside.contains(function)
    }

    /// Whether it can run after the first thread was created, and its function did.
    pub(crate) fn ran_threaded(&self, point: Point) -> bool {
        self.at(point).threaded && self.among_threads.contains(point.0)
    }

    /// Whether code of another linked file may call the functions that are not local.
    pub(crate) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Whether it is a program, and the profile shows what its threads run. Nothing then stands for unknown callers.
    pub(crate) fn is_closed(&self) -> bool {
        !self.is_open && !self.is_overlapped
    }

    /// Sets what the recorder counted. Returns the accesses that each execution of a library call makes.
    fn count(&mut self, code: &Code<'_>, entries: &BTreeMap<SiteKey, Point>, passing: &[&Observed]) -> BTreeMap<Point, f64> {
        let point = |key: &SiteKey| entries.get(key).copied().or_else(|| code.point(*key));
        let mut sums: BTreeMap<Point, Sum> = BTreeMap::new();
        let mut called: BTreeMap<FunctionId, u64> = BTreeMap::new();
        for run in passing {
            for (point, more) in run.activity.iter().filter_map(|(key, activity)| Some((point(key)?, activity))) {
                let Sum { activity, least_gap, .. } = sums.entry(point).or_default();
                activity.add(more);
                *least_gap = least_gap.iter().copied().chain((more.gap_ns > 0).then_some(more.gap_ns)).min();
            }
            for (point, site) in run.run.sites.iter().filter_map(|(key, site)| Some((code.point(*key)?, site))) {
                sums.entry(point).or_default().accesses += site.seen;
            }
            for ((call, entry), &count) in &run.calls {
                if let Some((call, (callee, _))) = code.point(*call).zip(point(entry)) {
                    *self.at_mut(call).callees.entry(callee).or_default() += count as f64;
                    *called.entry(callee).or_default() += count;
                }
            }
        }
        let mut work = BTreeMap::new();
        for (point, Sum { activity, accesses, least_gap }) in sums {
            let is_exported = point.1.index() == 0 && !code.program.function(point.0).local;
            if is_exported && activity.ran > 2 * called.get(&point.0).copied().unwrap_or(0) {
                self.from_outside.insert(point.0);
            }
            let recorded = if activity.ran > 0 { activity.ran } else { accesses };
            let each = |count: u64| count as f64 / recorded.max(1) as f64;
            work.insert(point, each(accesses));
            let node = self.at_mut(point);
            let is_chance = recorded > 0 && activity.skipped < FEWEST_SAMPLES * u64::from(SAMPLED_BLOCKS);
            node.count = (recorded + if is_chance { 0 } else { activity.skipped }) as f64 / passing.len() as f64;
            node.time = least_gap.map_or(0.0, |gap| (gap - 1) as f64);
            (node.waits, node.migrates) = (each(activity.waited), (activity.migrated as f64 / accesses.max(1) as f64).min(1.0));
            (node.ran, node.spun, node.threaded) = (true, activity.spun, activity.threaded);
            node.callees.values_mut().for_each(|entries| *entries /= recorded.max(1) as f64);
            for callee in self.nodes[point.0.index()][point.1.index()].callees.keys() {
                self.callers[callee.index()].push(point);
            }
        }
        work
    }

    /// A failing run adds no counts. But its pairs are kept, so the calls that lead to their accesses must be known.
    fn add_calls(&mut self, code: &Code<'_>, entries: &BTreeMap<SiteKey, Point>, failed: &Observed) {
        for (call, &(callee, _)) in failed.calls.keys().filter_map(|(call, entry)| code.point(*call).zip(entries.get(entry))) {
            if !self.at(call).callees.contains_key(&callee) {
                self.at_mut(call).callees.insert(callee, 0.0);
                self.callers[callee.index()].push(call);
            }
        }
    }

    /// All nodes of a basic block run equally often. A function without hooks has run if a call of it has.
    fn spread_over_blocks(&mut self, code: &Code<'_>) {
        let mut work = Vec::new();
        for function in code.functions() {
            let points: Vec<Point> = code.points(function).collect();
            for block in points.chunk_by(|_, next| code.node(*next).kind != NodeKind::Block) {
                let count = block.iter().map(|&point| self.at(point).count).fold(0.0, f64::max);
                if block.iter().any(|&point| self.at(point).ran) {
                    block.iter().for_each(|&point| (self.at_mut(point).count, self.at_mut(point).ran) = (count, true));
                    work.extend(block.iter().filter(|_| count > 0.0));
                }
            }
        }
        while let Some(call @ (function, node)) = work.pop() {
            let direct =
                code.calls.callees_at(function, node).iter().filter(|_| code.call(call).is_some_and(|call| call.calls_back.is_empty()));
            for &callee in direct.filter(|&&callee| code.callee(call).is_some() && !code.is_library(callee)) {
                if code.is_open(callee) && !self.nodes[callee.index()].iter().any(|node| node.ran) {
                    self.nodes[callee.index()].iter_mut().for_each(|node| node.ran = true);
                    work.extend(code.points(callee));
                }
            }
        }
    }

    fn time_nodes(&mut self, code: &Code<'_>, passing: &[&Observed], work: &BTreeMap<Point, f64>) {
        let points: Vec<Point> = code.all_points().filter(|&point| self.at(point).count > 0.0).collect();
        let weight = |point: &Point| work.get(point).map_or(1.0, |accesses| accesses.max(1.0));
        if let Some(baselines) = passing.iter().map(|run| run.baseline).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty()) {
            self.cpu_ns = baselines.iter().map(|baseline| baseline.cpu_ns as f64).sum::<f64>() / baselines.len() as f64;
            self.wall_ns = baselines.iter().map(|baseline| baseline.wall_ns as f64).sum::<f64>() / baselines.len() as f64;
        } else {
            // Under a heavier load, the time before the first thread does not count.
            let working = points.iter().filter(|&&point| self.among_threads.is_empty() || self.ran_threaded(point));
            self.cpu_ns = working.map(|&at| self.at(at).count * (self.at(at).time.min(SYSTEM_CALL_NS) + weight(&at) * NODE_NS)).sum();
            self.wall_ns = self.cpu_ns / 2.0;
        }
        self.events = points.iter().map(|point| self.at(*point).count * weight(point)).sum();
        for point in points {
            self.at_mut(point).time += NODE_NS * weight(&point);
            let locks =
                code.call(point).is_some_and(|call| matches!(call.sync, Some((SyncOp::Lock | SyncOp::ReadLock | SyncOp::TryLock, _))));
            self.at_mut(point).sections = f64::from(u8::from(locks));
            self.sections += self.at(point).count * self.at(point).sections;
        }
    }

    /// Adds callees to calls, bottom up. Functions that call each other count as one.
    fn time_calls(&mut self, code: &Code<'_>) {
        let edges = code.calls.functions().flat_map(|callee| self.callers(callee).iter().map(move |(caller, _)| (caller.0, callee.0)));
        for component in kosaraju_scc(&DiGraph::<(), ()>::from_edges(edges)) {
            let members: Set<FunctionId> = component.into_iter().map(|index| FunctionId::new(index.index())).collect();
            let total = |of: fn(&Behavior) -> f64| {
                members.iter().flat_map(|f| &self.nodes[f.index()]).map(|node| node.count * of(node)).sum::<f64>()
            };
            let (time, sections) = (total(|node| node.time), total(|node| node.sections));
            let calls: Vec<(Point, f64)> = members
                .iter()
                .flat_map(|f| self.callers(f).iter().map(move |&call| (call, f)))
                .map(|(call, f)| (call, self.at(call).callees[&f]))
                .collect();
            let outside = calls.iter().filter(|((caller, _), _)| !members.contains(*caller));
            let entries: f64 = outside.map(|&(call, each)| self.at(call).count * each).sum();
            let all: f64 = members.iter().filter_map(|f| self.nodes[f.index()].first()).map(|entry| entry.count).sum();
            let is_recursive = calls.iter().any(|((caller, _), _)| members.contains(*caller));
            let entries = if is_recursive && entries > 0.0 { entries } else { all };
            for &(call, each) in calls.iter().filter(|_| entries > 0.0) {
                let node = self.at_mut(call);
                node.time += each * time / entries;
                node.recursive |= members.contains(call.0);
                // A call of a lock's wrapper has counted already.
                if code.call(call).is_some_and(|call| call.sync.is_none()) {
                    node.sections += each * sections / entries;
                }
            }
        }
    }

    /// Whatever follows a node that ran among threads may do so too, and so may a function that never ran and whose address is taken.
    /// In a library, or a program whose `main` was not profiled, any exported function may.
    fn mark_threaded(&mut self, code: &Code<'_>) {
        let entry = |function: FunctionId| code.points(function).next();
        let is_main = |&f: &FunctionId| code.program.function(f).name == "main";
        let is_open = !code.functions().filter(is_main).filter_map(entry).any(|point| self.at(point).ran);
        self.is_open = is_open;
        let is_exported = |f: FunctionId| is_open && !code.program.function(f).local && !code.is_library(f);
        let taken =
            code.calls.functions().filter(|&f| is_exported(f) || code.program.taken.contains(&code.program.function(f).call_name()));
        let mut work: Vec<Point> = taken.filter_map(entry).filter(|&point| !self.at(point).ran).collect();
        for point in code.all_points() {
            if std::mem::take(&mut self.at_mut(point).threaded) {
                self.among_threads.insert(point.0);
                work.push(point);
            }
        }
        while let Some(point @ (function, node)) = work.pop() {
            if !std::mem::replace(&mut self.at_mut(point).threaded, true) {
                work.extend(code.flow(function).successors(node).iter().map(|&next| (function, next)));
                let callees = code.calls.callees_at(function, node).iter().copied().filter_map(entry);
                let is_unrun_call = !self.at(point).ran && !code.is_library(function) && code.callee(point).is_some();
                work.extend(callees.filter(|&callee| is_unrun_call || !self.at(callee).ran));
            }
        }
    }

    /// These nodes, and the calls that were seen to lead to their functions.
    pub(crate) fn with_callers(&self, points: impl IntoIterator<Item = Point>) -> BTreeSet<Point> {
        climb(points, |function| self.callers(function).iter().copied(), |_| true)
    }
}
