//! Finds why a repair may fail in production although exploration passes: its code may make the lock runtime release it early, or its data
//! may be shared with other processes.
//!
//! Not predicted: how long a hold lasts, and signal handlers. A callee's paths that can only end the program or throw do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use model::external::handed::{self, Handed};
use model::external::{self, Attribute, mutexes};
use model::ids::{FunctionKey, Label, LockId, NodeId};
use model::plan::{Action, At, Class, Key, Lock, Mechanism, Plan, Tier};
use model::program::{Call, Callee, Function, NodeKind, Place, Program};

use crate::base::sets::closure;
use crate::pointers::analyzed::Analyzed;

/// One reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Limit {
    /// Its data may lie in shared memory, for which the program calls this function.
    Processes(String),
    /// It is held over a call of this function, which may wait.
    Waits(String),
    /// The checker has found a possible wait, upgrade or cycle.
    Guarded,
    /// One hold may take any number of objects or mutexes.
    Full,
}

type Point = (FunctionKey, NodeId);

/// The limits of the repairs that call the runtime.
#[must_use]
pub fn limits(program: &Program, plan: &Plan) -> Vec<(LockId, Limit)> {
    let program = Analyzed::of(program).program;
    let code = Code::of(&program);
    let called: BTreeSet<&str> = program.functions.iter().flat_map(calls).flat_map(named).map(String::as_str).collect();
    let with = |attribute| called.iter().copied().find(|name| external::has(name, attribute));
    let inherited = || Some(format!("{} and {}", with(Attribute::Maps)?, with(Attribute::Forks)?));
    let sharing = with(Attribute::SharesMemory).map(str::to_owned).or_else(inherited);
    let mut found = Vec::new();
    for lock in locking_repairs(plan) {
        let held = code.held(lock);
        let waits = held.iter().find_map(|&point| code.wait_in(code.call(point)?)).map(Limit::Waits);
        let is_guarded = lock.pairs.iter().any(|pair| pair.tier == Tier::Guarded || pair.except.is_some());
        let accesses = || lock.accesses.iter().map(|access| (access.function, access.node));
        let is_private = accesses().next().is_some() && accesses().all(|point| code.is_on_globals(point));
        let overflows = lock.by != Key::Type && code.repeats_access(lock, &held);
        let processes = sharing.clone().filter(|_| !is_private).map(Limit::Processes);
        let all = [processes, waits.or(is_guarded.then_some(Limit::Guarded)), overflows.then_some(Limit::Full)];
        found.extend(all.into_iter().flatten().map(|limit| (lock.id, limit)));
    }
    found
}

/// The repairs that are locks of the runtime.
pub fn locking_repairs(plan: &Plan) -> impl Iterator<Item = &Lock> {
    plan.of_class(Class::Repair).filter(|lock| lock.mechanism == Mechanism::Lock && !lock.operations.is_empty())
}

/// Whether a function makes a call on a library's mutex.
#[must_use]
pub fn uses_library_mutex(function: &Function) -> bool {
    calls(function).any(is_on_library_mutex)
}

/// Whether a repair may be held over such a call.
#[must_use]
pub fn spans_library_mutex(program: &Program, plan: &Plan) -> bool {
    let code = Code::of(program);
    locking_repairs(plan).flat_map(|lock| code.held(lock)).filter_map(|point| code.call(point)).any(is_on_library_mutex)
}

fn is_on_library_mutex(call: &Call) -> bool {
    matches!(&call.callee, Callee::Direct(name) if mutexes::find(name).is_some())
}

fn calls(function: &Function) -> impl Iterator<Item = &Call> {
    function.nodes.iter().filter_map(|node| if let NodeKind::Call(call) = &node.kind { Some(call) } else { None })
}

fn named(call: &Call) -> &[String] {
    match &call.callee {
        Callee::Direct(name) => std::slice::from_ref(name),
        Callee::OneOf(names) => names,
        Callee::Indirect(_) | Callee::Assembly => &[],
    }
}

/// The nodes from which a function may return or loop.
fn continuing(function: &Function) -> BTreeSet<NodeId> {
    let mut nodes: BTreeSet<NodeId> = (0..function.nodes.len()).map(NodeId::new).collect();
    loop {
        let before = nodes.len();
        for (n, node) in function.nodes.iter().enumerate().rev() {
            if node.kind != NodeKind::Return && !node.successors.iter().any(|next| nodes.contains(next)) {
                nodes.remove(&NodeId::new(n));
            }
        }
        if nodes.len() == before {
            return nodes;
        }
    }
}

/// The operations of one lock.
struct Operations(BTreeMap<(FunctionKey, At), Vec<Action>>);

impl Operations {
    fn of(lock: &Lock) -> Self {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        lock.operations.iter().for_each(|one| all.entry((one.function, one.at)).or_default().push(one.action));
        Self(all)
    }

    /// Whether a hold with this label outlasts the step from one node to the next.
    fn keeps(&self, (function, from): Point, to: NodeId, label: Label) -> bool {
        let mut actions = [At::Edge(from, to), At::Before(to)].into_iter().filter_map(|at| self.0.get(&(function, at))).flatten();
        !actions.any(|&action| action == Action::Release(label) || matches!(action, Action::Acquire(_, other) if other != label))
    }

    /// Whether that step releases any hold.
    fn releases(&self, (function, from): Point, to: NodeId) -> bool {
        let mut actions = [At::Edge(from, to), At::Before(to)].into_iter().filter_map(|at| self.0.get(&(function, at))).flatten();
        actions.any(|action| matches!(action, Action::Release(_)))
    }
}

struct Code<'p> {
    by_key: BTreeMap<FunctionKey, &'p Function>,
    by_name: BTreeMap<String, FunctionKey>,
    /// The functions whose address is taken, by their type.
    taken: BTreeMap<&'p str, Vec<FunctionKey>>,
}

impl<'p> Code<'p> {
    fn of(program: &'p Program) -> Self {
        let mut taken = BTreeMap::<_, Vec<_>>::new();
        for function in program.functions.iter().filter(|function| program.taken.contains(&function.call_name())) {
            taken.entry(function.signature.as_str()).or_default().push(function.key);
        }
        let all = || program.functions.iter();
        Self { by_key: all().map(|one| (one.key, one)).collect(), by_name: all().map(|one| (one.call_name(), one.key)).collect(), taken }
    }

    fn node(&self, (function, node): Point) -> Option<&'p model::program::Node> {
        self.by_key.get(&function)?.nodes.get(node.index())
    }

    fn successors(&self, point: Point) -> impl Iterator<Item = NodeId> + use<'p> {
        self.node(point).into_iter().flat_map(|node| &node.successors).copied()
    }

    fn call(&self, point: Point) -> Option<&'p Call> {
        if let NodeKind::Call(call) = &self.node(point)?.kind { Some(call) } else { None }
    }

    /// The waits within a library's mutex end no hold, so its code is left out.
    fn callees(&self, point: Point) -> Vec<FunctionKey> {
        let Some(call) = self.call(point).filter(|call| !is_on_library_mutex(call)) else { return Vec::new() };
        let by_type = if let Callee::Indirect(signature) = &call.callee { self.taken.get(signature.as_str()) } else { None };
        named(call)
            .iter()
            .chain(&call.calls_back)
            .filter_map(|name| self.by_name.get(name))
            .chain(by_type.into_iter().flatten())
            .copied()
            .collect()
    }

    /// Adds all that the calls among these nodes may run.
    fn with_callees(&self, points: impl IntoIterator<Item = Point>) -> BTreeSet<Point> {
        let mut entered = BTreeSet::new();
        closure(points, |point| {
            let new = self.callees(point).into_iter().filter(|&callee| entered.insert(callee));
            new.flat_map(|callee| continuing(self.by_key[&callee]).into_iter().map(move |node| (callee, node))).collect::<Vec<_>>()
        })
    }

    /// The nodes that may run while a lock is held.
    fn held(&self, lock: &Lock) -> BTreeSet<Point> {
        let operations = &Operations::of(lock);
        let acquired = lock.operations.iter().filter_map(|one| match (one.action, one.at) {
            (Action::Acquire(_, label), At::Before(node) | At::Edge(_, node)) => Some(((one.function, node), label)),
            _ => None,
        });
        let states = closure(acquired, |(point, label)| {
            self.successors(point).filter(move |&next| operations.keeps(point, next, label)).map(move |next| ((point.0, next), label))
        });
        // A thread's function may do all its work on the way to `pthread_exit`, so no path of the lock's own functions is left out.
        self.with_callees(states.into_iter().map(|(point, _)| point))
    }

    /// The function without bitcode in which a call may wait for something other than a mutex.
    fn wait_in(&self, call: &Call) -> Option<String> {
        if matches!(&call.callee, Callee::Indirect(signature) if !self.taken.contains_key(signature.as_str())) {
            return Some("a callback".to_owned());
        }
        let may_wait = |name: &&String| {
            let known = external::lookup(name);
            let is_io = handed::standard(name).is_some() || handed::stream(name).is_some();
            let is_listed = external::has_any(name, &[Attribute::MayBlock, Attribute::Once, Attribute::AcquiresGuard]);
            let is_unknown = known.is_none() && handed::handed(name, false) == Handed::Anything;
            let is_unannounced = mutexes::find(name).is_some() && !is_on_library_mutex(call);
            known.is_some_and(|known| known.blocking.is_some()) || is_io || is_unknown || is_unannounced || is_listed
        };
        named(call).iter().filter(|name| !self.by_name.contains_key(*name)).find(may_wait).cloned()
    }

    fn is_on_globals(&self, point: Point) -> bool {
        let accesses = self.node(point).map_or(&[][..], |node| node.accesses());
        !accesses.is_empty() && accesses.iter().all(|access| matches!(access.place, Place::Global { .. } | Place::GlobalElement { .. }))
    }

    /// Whether a loop within one hold passes a listed access, which may then take another object or mutex each time.
    fn repeats_access(&self, lock: &Lock, held: &BTreeSet<Point>) -> bool {
        if matches!(lock.address, Some(model::address::Address::Global { .. })) {
            return false;
        }
        let is_single = |point| self.node(point).is_some_and(|node| node.accesses().iter().any(|access| access.place.is_single_instance()));
        let mut reaching: BTreeSet<Point> = lock
            .accesses
            .iter()
            .map(|access| (access.function, access.node))
            .filter(|&point| held.contains(&point) && !is_single(point))
            .collect();
        let mut callers = BTreeMap::<_, Vec<_>>::new();
        held.iter().for_each(|&point| self.callees(point).into_iter().for_each(|callee| callers.entry(callee).or_default().push(point)));
        reaching = closure(reaching, |point| callers.get(&point.0).into_iter().flatten().copied());
        let (operations, callers) = (&Operations::of(lock), &callers);
        let onward = |point: Point| {
            // A callee's release frees nothing while its caller has a scope.
            let is_kept = move |&next: &NodeId| callers.contains_key(&point.0) || !operations.releases(point, next);
            self.successors(point).filter(is_kept).map(move |next| (point.0, next)).filter(|next| held.contains(next))
        };
        reaching.into_iter().any(|point| closure(onward(point), onward).contains(&point))
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Processes(call) => {
                write!(f, "may not keep other processes out, if its data is in shared memory (the program calls {call})")
            }
            Self::Waits(callee) => write!(f, "is released early if {callee} waits"),
            Self::Guarded => f.write_str("is released early at a wait or a lock-order cycle, which the checker cannot rule out"),
            Self::Full => f.write_str("keeps only the last 16 objects or mutexes that its loop takes"),
        }
    }
}
