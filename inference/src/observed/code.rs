//! The user's code: its sites, control flow, loops and static calls. Sites inside the C++ library are left out, since what they do counts
//! for the user's call.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use model::external::{self, Attribute, Blocking, SyncOp, handed};
use model::ids::{FunctionId, NodeId, SiteKey};
use model::operation::{Effect, is_standard_library};
use model::plan::Using;
use model::program::{Call, Callee, Function, Node, NodeKind, Program};
use model::rust;
use model::site::Position;
use rayon::prelude::*;

use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::calls::Calls;

/// A node of a function.
pub(crate) type Point = (FunctionId, NodeId);

/// Loop bodies by their headers.
pub(crate) type Loops = BTreeMap<NodeId, Set<NodeId>>;

/// What a recorded site stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Site {
    pub(crate) point: Point,
    pub(crate) effect: Effect,
}

impl Site {
    /// It as a use of a precaution's data.
    pub(crate) fn using(self) -> (Point, Using) {
        (self.point, self.effect.writes().into())
    }
}

/// A program with what is looked up in it.
pub(crate) struct Code<'a> {
    pub(crate) program: &'a Program,
    pub(crate) calls: Calls,
    pub(crate) flows: Vec<Flow>,
    callers: Vec<Vec<Point>>,
    library: Set<FunctionId>,
    is_async: bool,
    points: BTreeMap<SiteKey, Point>,
    loops: Vec<OnceLock<Loops>>,
}

impl<'a> Code<'a> {
    pub(crate) fn of(program: &'a Program) -> Self {
        let calls = Calls::of(program);
        let library: Set<FunctionId> = calls.functions().filter(|&f| is_standard_library(&program.function(f).name)).collect();
        let mut points = program.sites();
        points.retain(|_, (function, _)| !library.contains(*function));
        let flows = program.functions.par_iter().map(Flow::of).collect();
        let is_async = program.functions.iter().filter_map(origin).any(|position| rust::is_async_body(&position.function));
        let mut callers = vec![Vec::new(); program.functions.len()];
        for function in calls.functions() {
            for (node, callees) in calls.of_function(function) {
                callees.iter().for_each(|callee| callers[callee.index()].push((function, node)));
            }
        }
        Self { program, calls, flows, callers, library, is_async, points, loops: vec![OnceLock::new(); program.functions.len()] }
    }

    /// The site that the recorder knows by this key.
    pub(crate) fn site(&self, key: SiteKey) -> Option<Site> {
        // `Effect::of` is its own inverse.
        let (point, effect) = Effect::ALL.into_iter().find_map(|effect| Some((*self.points.get(&effect.of(key))?, effect)))?;
        let NodeKind::Access(access) = &self.node(point).kind else { return Some(Site { point, effect }) };
        Some(Site { point, effect: Effect::of_access(access) })
    }

    pub(crate) fn point(&self, key: SiteKey) -> Option<Point> {
        self.site(key).map(|site| site.point)
    }

    /// The same if code can be inserted there.
    pub(crate) fn open_point(&self, key: SiteKey) -> Option<Point> {
        self.point(key).filter(|&(function, _)| self.program.function(function).refused.is_none())
    }

    pub(crate) fn node(&self, (function, node): Point) -> &'a Node {
        self.program.function(function).node(node)
    }

    pub(crate) fn call(&self, point: Point) -> Option<&'a Call> {
        if let NodeKind::Call(call) = &self.node(point).kind { Some(call) } else { None }
    }

    /// The linkage name that a node calls directly.
    pub(crate) fn callee(&self, point: Point) -> Option<&'a str> {
        if let Callee::Direct(name) = &self.call(point)?.callee { Some(name) } else { None }
    }

    /// All calls that the code allows to enter a function.
    pub(crate) fn callers(&self, function: FunctionId) -> &[Point] {
        &self.callers[function.index()]
    }

    /// Whether a node calls through a pointer, a `std::function` or a `std::packaged_task`: what runs there may be another job in production.
    pub(crate) fn is_callback(&self, point: Point) -> bool {
        let is_wrapper = |name: &str| {
            is_standard_library(name) && name.contains("EclE") && (name.contains("function") || name.contains("packaged_task"))
        };
        self.call(point).is_some_and(|call| call.sync.is_none() && self.callee(point).is_none_or(is_wrapper))
    }

    /// Whether a node calls the C or C++ library on a stream or a descriptor.
    pub(crate) fn is_input_or_output(&self, point: Point) -> bool {
        let has_stream =
            |name| handed::standard(name).is_some() || handed::stream(name).is_some() || external::has(name, Attribute::MayBlock);
        self.call(point).is_some_and(|call| call.blocking == Some(Blocking::Descriptor)) || self.callee(point).is_some_and(has_stream)
    }

    /// Whether a site is the use count of a `shared_ptr`: an atomic access by a library call that is not on an atomic of the user's.
    pub(crate) fn is_use_count(&self, site: Site) -> bool {
        site.effect.is_atomic() && self.callee(site.point).is_some_and(|name| is_standard_library(name) && !name.contains("atomic"))
    }

    /// Whether a site tells the user's code such a count, which is then a check like any other.
    pub(crate) fn tests_use_count(&self, site: Site) -> bool {
        self.callee(site.point).is_some_and(|name| ["7expiredEv", "9use_countEv", "6uniqueEv"].iter().any(|member| name.ends_with(member)))
    }

    pub(crate) fn frees(&self, point: Point) -> bool {
        self.call(point).is_some_and(Call::gives_back)
    }

    pub(crate) fn flow(&self, function: FunctionId) -> &Flow {
        &self.flows[function.index()]
    }

    pub(crate) fn loops(&self, function: FunctionId) -> &Loops {
        self.loops[function.index()].get_or_init(|| self.flow(function).loops())
    }

    /// The smallest loop that has both nodes: its header and body.
    pub(crate) fn loop_around(&self, function: FunctionId, one: NodeId, other: NodeId) -> Option<(NodeId, &Set<NodeId>)> {
        let around = self.loops(function).iter().filter(|(_, body)| body.contains(one) && body.contains(other));
        around.min_by_key(|(_, body)| body.len()).map(|(header, body)| (*header, body))
    }

    /// Whether a counter ends the loop with this header, whatever other threads do.
    pub(crate) fn is_counted(&self, (function, header): Point) -> bool {
        self.program.function(function).counted.iter().any(|counted| counted.header == header)
    }

    /// Whether a node lies on a path that returns, and does not only unwind or abort.
    pub(crate) fn may_return(&self, (function, node): Point) -> bool {
        self.flow(function).may_go_on(node, NodeId(0))
    }

    pub(crate) fn is_library(&self, function: FunctionId) -> bool {
        self.library.contains(function)
    }

    /// Whether a function lies in a dependency of a Rust program with async code. A lock in its runtime only makes one order of tasks rarer.
    pub(crate) fn may_run_tasks(&self, function: FunctionId) -> bool {
        self.is_async && origin(self.program.function(function)).is_some_and(|position| rust::is_in_dependency(&position.file))
    }

    /// The user's functions in which locks can be placed.
    pub(crate) fn functions(&self) -> impl Iterator<Item = FunctionId> + '_ {
        self.calls.functions().filter(|&f| !self.is_library(f) && self.program.function(f).refused.is_none())
    }

    pub(crate) fn points(&self, function: FunctionId) -> impl Iterator<Item = Point> + use<> {
        self.flow(function).nodes().map(move |node| (function, node))
    }

    /// The nodes of all [`Self::functions`].
    pub(crate) fn all_points(&self) -> impl Iterator<Item = Point> + '_ {
        self.functions().flat_map(|function| self.points(function))
    }

    /// The synchronization that a node calls.
    pub(crate) fn sync(&self, point: Point) -> Option<SyncOp> {
        Some(self.call(point)?.sync.as_ref()?.0)
    }

    /// Whether a function starts or joins a thread. It then mostly has its data to itself.
    pub(crate) fn directs_threads(&self, function: FunctionId) -> bool {
        self.points(function).any(|point| matches!(self.sync(point), Some(SyncOp::Create | SyncOp::Join)))
    }

    /// Whether code can be inserted into a function.
    pub(crate) fn is_open(&self, function: FunctionId) -> bool {
        self.program.function(function).refused.is_none()
    }

    /// `file:line (function)`.
    pub(crate) fn text(&self, (function, node): Point) -> String {
        self.program.function(function).place_of(node)
    }
}

/// Some nodes and the calls that lead to them. It goes on to the `callers` of a function only from a node that `passes`.
pub(crate) fn climb<C: Iterator<Item = Point>>(
    points: impl IntoIterator<Item = Point>,
    callers: impl Fn(FunctionId) -> C,
    passes: impl Fn(Point) -> bool,
) -> BTreeSet<Point> {
    let (mut found, mut entered, mut next) = (Vec::from_iter(points), Set::default(), 0);
    while let Some(&point) = found.get(next) {
        if passes(point) && entered.insert(point.0) {
            found.extend(callers(point.0));
        }
        next += 1;
    }
    found.into_iter().collect()
}

/// Some nodes and the functions that only they call. `callers` is `None` for a function that unknown code may call too.
pub(crate) fn descend(
    code: &Code<'_>,
    mut found: BTreeSet<Point>,
    callees: impl Fn(Point) -> Vec<FunctionId>,
    callers: impl Fn(FunctionId) -> Option<Vec<Point>>,
) -> BTreeSet<Point> {
    let (mut work, mut entered) = (Vec::from_iter(found.iter().copied()), Set::default());
    while let Some(call) = work.pop() {
        for callee in callees(call) {
            if !entered.contains(callee) && callers(callee).is_some_and(|calls| calls.iter().all(|call| found.contains(call))) {
                entered.insert(callee);
                work.extend(code.points(callee).inspect(|&point| _ = found.insert(point)));
            }
        }
    }
    found
}

/// A position in a function's own source, and not in what was inlined into it.
fn origin(function: &Function) -> Option<&Position> {
    function.nodes.iter().filter_map(|node| node.source.0.last()).find(|position| position.line != 0)
}

/// Whether a node calls a function of which nothing is known.
pub(super) fn is_foreign(code: &Code<'_>, point: Point) -> bool {
    let is_unknown = |name: &str| !code.calls.is_defined(name) && !external::is_of_libraries(name) && !is_standard_library(name);
    code.call(point).is_some_and(|call| call.calls_back.is_empty()) && code.callee(point).is_some_and(is_unknown)
}
