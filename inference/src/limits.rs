//! Finds why a repair may fail in production although exploration passes: its code may make the lock runtime release it early, or its data
//! may be shared with other processes.
//!
//! Not predicted: how long a hold lasts, and signal handlers. A callee's paths that can only end the program or throw do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use model::external::handed::{self, Handed};
use model::external::{self, Attribute, mutexes};
use model::ids::{FunctionId, FunctionKey, LockId, NodeId};
use model::plan::{Action, At, Class, Key, Lock, Mechanism, Plan, Tier};
use model::program::{Call, Callee, Function, NodeKind, Place, Program};

use crate::base::sets::{Set, closure};
use crate::check::machine::{AllOperations, arriving, operations};
use crate::observed::code::{Code, Point};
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

/// The limits of the repairs that call the runtime.
#[must_use]
pub fn limits(program: &Program, plan: &Plan) -> Vec<(LockId, Limit)> {
    let program = Analyzed::of(program).program;
    let code = Locked::of(&program, plan);
    let called: BTreeSet<&str> =
        program.functions.iter().flat_map(Function::calls).flat_map(|(_, call)| named(call)).map(String::as_str).collect();
    let with = |attribute| called.iter().copied().find(|name| external::has(name, attribute));
    let inherited = || Some(format!("{} and {}", with(Attribute::Maps)?, with(Attribute::Forks)?));
    let sharing = with(Attribute::SharesMemory).map(str::to_owned).or_else(inherited);
    let mut found = Vec::new();
    for lock in locking_repairs(plan) {
        let held = code.held(lock);
        let waits = held.iter().find_map(|&point| code.wait_in(point)).map(Limit::Waits);
        let is_guarded = lock.pairs.iter().any(|pair| pair.tier == Tier::Guarded || pair.except.is_some());
        let is_private = !lock.accesses.is_empty() && code.accesses(lock).all(|point| code.is_on_globals(point));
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
    function.calls().any(|(_, call)| is_on_library_mutex(call))
}

/// Whether a repair may be held over such a call.
#[must_use]
pub fn spans_library_mutex(program: &Program, plan: &Plan) -> bool {
    let locked = Locked::of(program, plan);
    locking_repairs(plan).flat_map(|lock| locked.held(lock)).filter_map(|point| locked.code.call(point)).any(is_on_library_mutex)
}

fn is_on_library_mutex(call: &Call) -> bool {
    matches!(&call.callee, Callee::Direct(name) if mutexes::find(name).is_some())
}

fn named(call: &Call) -> &[String] {
    match &call.callee {
        Callee::Direct(name) => std::slice::from_ref(name),
        Callee::OneOf(names) => names,
        Callee::Indirect(_) | Callee::Assembly => &[],
    }
}

/// The nodes from which a function may return or loop.
fn continuing(code: &Code<'_>, function: FunctionId) -> Vec<Point> {
    let flow = code.flow(function);
    let ends = flow.nodes().filter(|&node| code.node((function, node)).kind == NodeKind::Return || flow.is_header(node));
    Set::closure(ends, |node| flow.predecessors(node).iter().copied()).iter().map(|node| (function, node)).collect()
}

/// A program's code with the operations of a plan.
struct Locked<'p> {
    code: Code<'p>,
    ids: BTreeMap<FunctionKey, FunctionId>,
    operations: AllOperations,
}

impl<'p> Locked<'p> {
    fn of(program: &'p Program, plan: &Plan) -> Self {
        let ids = program.functions.iter().map(|function| function.key).zip((0..).map(FunctionId)).collect();
        Self { code: Code::of(program), ids, operations: operations(plan) }
    }

    fn accesses(&self, lock: &Lock) -> impl Iterator<Item = Point> {
        lock.accesses.iter().filter_map(|access| Some((*self.ids.get(&access.function)?, access.node)))
    }

    /// The waits within a library's mutex end no hold, so its code is left out.
    fn callees(&self, point: Point) -> &[FunctionId] {
        if self.code.call(point).is_some_and(is_on_library_mutex) { &[] } else { self.code.calls.callees_at(point.0, point.1) }
    }

    /// The nodes that may run while a lock is held.
    fn held(&self, lock: &Lock) -> BTreeSet<Point> {
        let (program, mut own, mut entered) = (self.code.program, Vec::new(), Set::default());
        // A thread's function may do all its work on the way to `pthread_exit`, so no path of the lock's own functions is left out.
        for (&id, all) in
            self.operations.iter().filter(|(key, _)| key.0 == lock.id).filter_map(|(key, all)| Some((self.ids.get(&key.1)?, all)))
        {
            own.extend(
                arriving(program.function(id), all).into_iter().filter(|(at, holds)| all.may_hold(*at, holds)).map(|(at, _)| (id, at)),
            );
        }
        closure(own, |point| {
            let new = self.callees(point).iter().copied().filter(|&callee| entered.insert(callee));
            Vec::from_iter(new.flat_map(|callee| continuing(&self.code, callee)))
        })
    }

    /// The function without bitcode in which a call may wait for something other than a mutex.
    fn wait_in(&self, point: Point) -> Option<String> {
        let call = self.code.call(point)?;
        if matches!(call.callee, Callee::Indirect(_)) && self.callees(point).is_empty() {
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
        named(call).iter().filter(|name| !self.code.calls.is_defined(name)).find(may_wait).cloned()
    }

    fn is_on_globals(&self, point: Point) -> bool {
        let accesses = self.code.node(point).accesses();
        !accesses.is_empty() && accesses.iter().all(|access| matches!(access.place, Place::Global { .. } | Place::GlobalElement { .. }))
    }

    /// Whether a loop within one hold passes a listed access, which may then take another object or mutex each time.
    fn repeats_access(&self, lock: &Lock, held: &BTreeSet<Point>) -> bool {
        if matches!(lock.address, Some(model::address::Address::Global { .. })) {
            return false;
        }
        let is_single = |point| self.code.node(point).accesses().iter().any(|access| access.place.is_single_instance());
        let mut callers = BTreeMap::<_, Vec<_>>::new();
        held.iter().for_each(|&point| self.callees(point).iter().for_each(|&callee| callers.entry(callee).or_default().push(point)));
        let (callers, accesses) = (&callers, self.accesses(lock).filter(|&point| held.contains(&point) && !is_single(point)));
        let reaching = closure(accesses, |point| callers.get(&point.0).into_iter().flatten().copied());
        let onward = |(function, from): Point| {
            let own = self.operations.get(&(lock.id, self.code.program.function(function).key));
            let releases = move |at| own.is_some_and(|own| own.at(at).iter().any(|action| matches!(action, Action::Release(_))));
            // A callee's release frees nothing while its caller has a scope.
            let is_kept =
                move |&&to: &&NodeId| callers.contains_key(&function) || !(releases(At::Edge(from, to)) || releases(At::Before(to)));
            self.code
                .flow(function)
                .successors(from)
                .iter()
                .filter(is_kept)
                .map(move |&to| (function, to))
                .filter(|next| held.contains(next))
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
