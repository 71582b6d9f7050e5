//! Inserts the plan's lock operations into each function.
//!
//! At one program point, releases go first, then downgrades to read mode, then acquires by ascending lock id (`model::plan`).
//! Releases go by descending id. So a thread that waits for the outer lock finds the inner ones free.

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use model::abi::{
    LOCK_ACQUIRE, LOCK_DEGRADE, LOCK_DEGRADE_TO_UPDATE, LOCK_GIVE_UP, LOCK_RELEASE, LOCK_UNWIND, MODE_RESUMES, ORDER, SCOPE_CLOSE,
    SCOPE_OPEN,
};
use model::address::Address;
use model::budget::METERED;
use model::ids::{FunctionKey, LockId, NodeId};
use model::order::Role;
use model::plan::{Action, At, Key, Plan, Using};

use super::accesses::{Access, guard};
use super::address::{Found, find};
use super::glance::{Operation, glance_at, single_reads};
use super::meetings::with_known_fault;
use super::place::{Rank, anchor, rank};
use super::restart::restart;
use super::table::address_of;
use crate::PassError;
use crate::extract::{Body, Places, resolve};
use crate::llvm::{Builder, Function, Instruction, Module, Value};

/// What insertion needs to know of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lock {
    pub(super) id: LockId,
    pub(super) by: Key,
    resumes: bool,
    restarts: bool,
}

/// The operations of one body, in the order of insertion.
#[derive(Clone, Debug, Default)]
pub(crate) struct PlannedBody {
    pub(super) operations: Vec<(At, Lock, Action)>,
    accesses: BTreeSet<Access>,
    /// What the locks of these accesses take, if they name it.
    addresses: BTreeMap<LockId, Address>,
    /// The places of injected orders, signals before waits.
    orders: BTreeSet<(Role, LockId, At)>,
    /// The uses of precautions' data, which only a hardened build reports.
    pub(crate) uses: Vec<(NodeId, LockId, Using)>,
}

impl PlannedBody {
    /// How many there are.
    pub(crate) fn len(&self) -> usize {
        self.operations.len() + self.accesses.len() + self.orders.len() + self.uses.len()
    }

    /// The locks that it has operations, accesses or uses of.
    pub(super) fn locks(&self) -> BTreeSet<LockId> {
        let others = self.accesses.iter().map(|access| access.lock).chain(self.uses.iter().map(|one| one.1));
        self.operations.iter().map(|(_, lock, _)| lock.id).chain(others).collect()
    }

    /// Whether any of them belongs to an activation.
    pub(crate) fn needs_frame(&self) -> bool {
        !self.operations.is_empty()
    }
}

/// The operations of the plan's enabled locks for each body. Checks every place of every known function, those of disabled
/// locks included; functions that are not in this module are none of its business.
pub(crate) fn operations_of(plan: &Plan, bodies: &[Body<'_>]) -> Result<Vec<PlannedBody>, PassError> {
    let mut wanted: BTreeMap<FunctionKey, BTreeSet<(At, Lock, Action, bool)>> = BTreeMap::new();
    let mut listed: BTreeMap<FunctionKey, BTreeSet<Access>> = BTreeMap::new();
    for planned in &plan.locks {
        let restarts = planned.by == Key::Type && planned.restarts;
        let lock = Lock { id: planned.id, by: planned.by, resumes: planned.resumes, restarts };
        for operation in &planned.operations {
            // Scopes do not degrade.
            let applies = lock.by == Key::Type || matches!(operation.action, Action::Acquire(..) | Action::Release(_));
            wanted.entry(operation.function).or_default().insert((operation.at, lock, operation.action, planned.enabled && applies));
        }
        for access in planned.accesses.iter().filter(|_| planned.enabled && lock.by != Key::Type) {
            listed.entry(access.function).or_default().insert(Access { node: access.node, lock: lock.id, by: lock.by, rw: access.rw });
        }
    }
    let mut used: BTreeMap<FunctionKey, Vec<_>> = BTreeMap::new();
    for lock in with_known_fault(plan).filter(|lock| lock.enabled) {
        lock.uses.iter().for_each(|one| used.entry(one.function).or_default().push((one.node, lock.id, one.does)));
    }
    let orders: Vec<_> =
        plan.locks.iter().filter(|lock| lock.enabled).flat_map(|lock| lock.order.iter().map(|point| (lock.id, point))).collect();
    bodies
        .iter()
        .map(|body| {
            let accesses = listed.get(&body.key).cloned().unwrap_or_default();
            let uses = used.get(&body.key).filter(|_| body.refused.is_none()).cloned().unwrap_or_default();
            for node in accesses.iter().map(|access| access.node).chain(uses.iter().map(|one| one.0)) {
                rank(body, At::Before(node))?;
            }
            let own = orders.iter().filter(|(_, point)| point.function == body.key);
            let orders: BTreeSet<_> =
                own.map(|&(id, point)| rank(body, point.at).map(|_| (point.role, id, point.at))).collect::<Result<_, _>>()?;
            let mut ranked: Vec<(Rank, At, Turn, Lock, Action)> = Vec::new();
            for &(at, lock, action, enabled) in wanted.get(&body.key).into_iter().flatten() {
                let rank = rank(body, at)?;
                if enabled {
                    ranked.push((rank, at, Turn::of(action, lock.id), lock, action));
                }
            }
            if let (Some(refusal), false) = (body.refused, ranked.is_empty() && accesses.is_empty() && orders.is_empty()) {
                return Err(body.refuse(refusal.why.to_owned()));
            }
            ranked.sort_unstable();
            Ok(PlannedBody {
                operations: ranked.into_iter().map(|(_, at, _, lock, action)| (at, lock, action)).collect(),
                addresses: accesses.iter().filter_map(|access| Some((access.lock, plan.lock(access.lock)?.address.clone()?))).collect(),
                accesses,
                orders,
                uses,
            })
        })
        .collect()
}

/// The order of the operations at one program point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    Release(Reverse<LockId>),
    Degrade,
    Acquire,
}

impl Turn {
    fn of(action: Action, lock: LockId) -> Self {
        match action {
            Action::Release(_) => Self::Release(Reverse(lock)),
            Action::Degrade(_) | Action::DegradeToUpdate(_) => Self::Degrade,
            Action::Acquire(..) => Self::Acquire,
        }
    }
}

/// The operations of a body, each with the instruction before which it goes.
pub(crate) struct Anchored<'m> {
    operations: Vec<Operation<'m>>,
    orders: Vec<(Instruction<'m>, LockId, Role)>,
    /// The addresses that listed accesses take.
    addresses: BTreeMap<Access, Value<'m>>,
}

/// Finds where the operations go, and splits edges for them. Comes before anything is inserted: what stands first in a
/// block is to be the program's.
pub(crate) fn anchored<'m>(module: Module<'m>, body: &Body<'m>, planned: &PlannedBody) -> Result<Anchored<'m>, PassError> {
    let refuse = |lock, why| body.refuse(format!("{lock}: {why}"));
    let mut found = Vec::new();
    for (&access, address) in planned.accesses.iter().filter_map(|access| Some((access, planned.addresses.get(&access.lock)?))) {
        let address = find(module, body, access.node, access.by, address).map_err(|why| refuse(access.lock, why))?;
        found.push((access, anchor(body, At::Before(access.node))?, address));
    }
    // An edge is split for its first operation; its others stand at the same instruction.
    let mut anchors = BTreeMap::new();
    for at in planned.operations.iter().map(|&(at, ..)| at).chain(planned.orders.iter().map(|&(.., at)| at)) {
        if let Entry::Vacant(entry) = anchors.entry(at) {
            entry.insert(anchor(body, at)?);
        }
    }
    let operations = planned.operations.iter().map(|&(at, lock, action)| Operation { at, before: anchors[&at], lock, action });
    let orders = planned.orders.iter().map(|&(role, order, at)| (anchors[&at], order, role)).collect();
    let builder = Builder::new(module, body.function);
    let computed = |(access, before, found): (Access, Instruction<'m>, Found<'m>)| {
        builder.before(before);
        (access, found.build(module, &builder))
    };
    Ok(Anchored { operations: operations.collect(), orders, addresses: found.into_iter().map(computed).collect() })
}

/// Calls of functions that the plan lists as ones that may wait, or that never come back.
pub(crate) fn listed_calls<'m>(module: Module<'m>, plan: &Plan, body: &Body<'m>) -> Vec<Instruction<'m>> {
    if plan.blocking.is_empty() && plan.endings.is_empty() {
        return Vec::new();
    }
    let places = Places::new(module, module.source_name());
    let is_listed = |call: &Instruction<'m>| {
        let callee = resolve(call.called()).as_function();
        callee.is_some_and(|callee| plan.blocking.contains(&callee.name()) || plan.endings.contains(&places.symbol(callee.into())))
    };
    body.function.calls().filter(is_listed).collect()
}

/// Gives up before each of these calls what the thread holds, whoever acquired it.
pub(crate) fn give_up_before<'m>(module: Module<'m>, function: Function<'m>, calls: &[Instruction<'m>]) {
    for &call in calls {
        let builder = Builder::new(module, function);
        builder.before(call);
        builder.hook(&LOCK_GIVE_UP, &[]);
    }
}

/// Whether a glance may do for a region in R that is one load. Not where hooks follow: what explores schedules, or records them, is to
/// see the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Glances {
    /// It may.
    Yes,
    /// The lock is acquired.
    No,
}

/// Inserts the operations of one body.
pub(crate) fn apply<'m>(body: &Body<'m>, anchored: &Anchored<'m>, glances: Glances, frame: Value<'m>, builder: &Builder<'m>) {
    let reads = if glances == Glances::Yes && anchored.orders.is_empty() { single_reads(body, &anchored.operations) } else { Vec::new() };
    let calls: Vec<Instruction<'m>> = anchored.operations.iter().map(|&operation| insert(operation, frame, builder)).collect();
    glance_at(&reads, &calls, builder);
}

/// Has the holds of locks that restart begin in read mode. Comes after all hooks of locks are in, since it must not repeat those of others.
pub(crate) fn restart_checks<'m>(function: Function<'m>, planned: &PlannedBody, builder: &Builder<'m>) {
    let locks = planned.operations.iter().filter(|(_, lock, _)| lock.restarts && !lock.resumes).map(|(_, lock, _)| lock.id);
    for lock in BTreeSet::from_iter(locks) {
        restart(function, address_of(builder.module, lock), builder);
    }
}

/// Inserts the signals and waits of injected orders. Comes before [`apply`], so that a thread waits before it acquires.
pub(crate) fn insert_orders<'m>(anchored: &Anchored<'m>, builder: &Builder<'m>) {
    for &(before, order, role) in &anchored.orders {
        builder.before(before);
        builder.hook(&ORDER, &[address_of(builder.module, order), builder.u32(role as u32)]);
    }
}

/// Inserts the hooks of a body's listed accesses. Comes after [`apply`].
pub(crate) fn guard_accesses<'m>(
    body: &Body<'m>,
    anchored: &Anchored<'m>,
    planned: &PlannedBody,
    builder: &Builder<'m>,
) -> Result<(), PassError> {
    planned.accesses.iter().try_for_each(|&access| guard(body, access, anchored.addresses.get(&access).copied(), builder))
}

fn insert<'m>(operation: Operation<'m>, frame: Value<'m>, builder: &Builder<'m>) -> Instruction<'m> {
    let Operation { before, lock, action, .. } = operation;
    let (hook, mode, label) = match (action, lock.by) {
        (Action::Acquire(mode, label), Key::Type) if lock.resumes => (LOCK_ACQUIRE, Some(mode as u32 | MODE_RESUMES), label),
        (Action::Acquire(mode, label), Key::Type) => (LOCK_ACQUIRE, Some(mode as u32), label),
        (Action::Acquire(mode, label), Key::Object | Key::Mutex) => (SCOPE_OPEN, Some(mode as u32), label),
        (Action::Release(label), Key::Type) => (LOCK_RELEASE, None, label),
        (Action::Release(label), Key::Object | Key::Mutex) => (SCOPE_CLOSE, None, label),
        (Action::Degrade(label), _) => (LOCK_DEGRADE, None, label),
        (Action::DegradeToUpdate(label), _) => (LOCK_DEGRADE_TO_UPDATE, None, label),
    };
    let mut arguments = vec![address_of(builder.module, lock.id)];
    arguments.extend(mode.map(|mode| builder.u32(mode)));
    arguments.extend([builder.u32(label.0), frame]);
    builder.before(before);
    builder.hook(&hook, &arguments).as_instruction().expect("a call is an instruction")
}

/// Tells LLVM that the hooks, which use a frame's address only as a name, do not capture it: a captured local forbids tail calls.
pub(crate) fn keep_frames_local(module: Module<'_>) {
    let with_metered = |hook| METERED.into_iter().filter(move |(plain, _)| *plain == hook).map(|(_, metered)| metered).chain([hook]);
    for hook in [LOCK_ACQUIRE, LOCK_RELEASE, LOCK_DEGRADE, LOCK_DEGRADE_TO_UPDATE, LOCK_UNWIND, SCOPE_OPEN, SCOPE_CLOSE]
        .into_iter()
        .flat_map(with_metered)
    {
        if let Some(function) = module.function(hook.name) {
            function.mark_last_parameter_uncaptured(module);
        }
    }
}
