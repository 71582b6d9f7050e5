//! Replaces a planned lock by atomic instructions, if its mechanism is `atomic`. Overlapping atomic pairs become one read-modify-write
//! (`update`, `sequence`), and each of the lock's other accesses becomes a relaxed atomic access.
//!
//! The gate and the recorder see the replaced pairs as one atomic update, at the site of the first load.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionKey, NodeId};
use model::pair::Rw;
use model::plan::{Action, At, Class, Key, Lock, Mechanism, Operation, Plan};

use super::sequence::Sequence;
use super::update::Pair;
use crate::PassError;
use crate::extract::{Act, Body};
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Ordering, Value};

/// What becomes atomic in one body.
#[derive(Default)]
pub(crate) struct Atomics<'m> {
    /// By the nodes of their accesses.
    updates: BTreeMap<BTreeSet<NodeId>, Update<'m>>,
    singles: BTreeMap<NodeId, Instruction<'m>>,
}

enum Update<'m> {
    Pair(Pair<'m>),
    Sequence(Sequence<'m>),
}

/// The ends of a lock's pairs in one function, joined where the pairs overlap.
fn updates(lock: &Lock, function: FunctionKey) -> Vec<BTreeSet<NodeId>> {
    let pairs: BTreeSet<[NodeId; 2]> =
        lock.pairs.iter().filter(|pair| pair.function == function).map(|pair| [pair.head, pair.tail]).collect();
    let mut found: Vec<BTreeSet<NodeId>> = Vec::new();
    for ends in pairs {
        match found.last_mut().filter(|known| known.last() >= Some(&ends[0])) {
            Some(known) => known.extend(ends),
            None => found.push(ends.into()),
        }
    }
    found
}

/// The load and the store of an update that has no node between them.
fn adjacent(nodes: &BTreeSet<NodeId>) -> Option<[NodeId; 2]> {
    nodes.first().zip(nodes.last()).map(|(load, store)| [*load, *store]).filter(|[load, store]| store.index() == load.index() + 1)
}

/// The locks to inject beside a plan's atomic ones, if it has any. What they take for any access of an update, they take before its first.
pub(crate) fn beside_atomics(plan: &Plan) -> Option<Plan> {
    atomic_locks(plan).next()?;
    let mut others = plan.clone();
    others.locks.retain(|lock| lock.mechanism != Mechanism::Atomic);
    for atomic in atomic_locks(plan) {
        for function in atomic.pairs.iter().map(|pair| pair.function).collect::<BTreeSet<_>>() {
            for nodes in updates(atomic, function) {
                others.locks.iter_mut().for_each(|lock| cover_update(lock, function, &nodes));
            }
        }
    }
    Some(others)
}

fn cover_update(lock: &mut Lock, function: FunctionKey, nodes: &BTreeSet<NodeId>) {
    let within = lock.accesses.iter_mut().filter(|access| access.function == function && nodes.contains(&access.node));
    within.for_each(|access| access.node = nodes.first().copied().unwrap_or(access.node));
    let Some([load, store]) = adjacent(nodes) else { return };
    let is_between = |one: &Operation| one.function == function && [At::Edge(load, store), At::Before(store)].contains(&one.at);
    let taken = |one: &Operation| if let Action::Acquire(mode, label) = one.action { Some((mode, label)) } else { None };
    let Some((mode, label)) = lock.operations.iter().filter(|one| is_between(one)).find_map(taken) else { return };
    let is_before = |one: &Operation| one.function == function && one.at == At::Before(load) && taken(one).is_some();
    lock.operations.retain(|one| !is_between(one) && !is_before(one));
    lock.operations.push(Operation { function, at: At::Before(load), action: Action::Acquire(mode, label), source: String::new() });
}

fn atomic_locks(plan: &Plan) -> impl Iterator<Item = &Lock> {
    plan.locks.iter().filter(|lock| lock.enabled && lock.mechanism == Mechanism::Atomic)
}

impl<'m> Atomics<'m> {
    /// Chooses what becomes atomic, and marks it in the body and its instructions. Comes before anything is inserted.
    pub(crate) fn mark(body: &mut Body<'m>, plan: &Plan) -> Result<Self, PassError> {
        let mut atomics = Self::default();
        for lock in atomic_locks(plan) {
            atomics.add(body, lock).map_err(|why| body.refuse(format!("{} cannot be an atomic instruction: {why}", lock.id)))?;
        }
        for (node, instruction) in &atomics.singles {
            instruction.set_ordering(Ordering::LLVMAtomicOrderingMonotonic);
            if let Act::Access(touch) = &mut body.points[node.index()].act {
                touch.atomic = true;
            }
        }
        for (nodes, Update::Pair(Pair { load, .. }) | Update::Sequence(Sequence { load, .. })) in &atomics.updates {
            // As a lock would, it orders what stands around it: a count of references may decide who frees an object.
            load.set_ordering(Ordering::LLVMAtomicOrderingSequentiallyConsistent);
            if let Some(Act::Access(touch)) = nodes.first().map(|node| &mut body.points[node.index()].act) {
                (touch.rw, touch.is_ordered) = (Rw::Update, false);
            }
            nodes.iter().skip(1).for_each(|node| body.points[node.index()].site = None);
        }
        Ok(atomics)
    }

    /// How many accesses change.
    pub(crate) fn len(&self) -> usize {
        self.singles.len()
    }

    /// Replaces the pairs. Comes after all else is inserted, since that may stand before their instructions.
    pub(crate) fn lower(self, module: Module<'m>, function: Function<'m>) {
        for update in self.updates.into_values() {
            match update {
                Update::Pair(pair) => pair.lower(&Builder::new(module, function)),
                Update::Sequence(sequence) => sequence.lower(&Builder::new(module, function)),
            }
        }
    }

    pub(super) fn add(&mut self, body: &Body<'m>, lock: &Lock) -> Result<(), &'static str> {
        if !lock.functions().any(|function| function == body.key) {
            return Ok(());
        }
        if lock.by == Key::Mutex || lock.address.is_some() || !lock.order.is_empty() || lock.class != Class::Repair {
            return Err("an atomic instruction needs a repair whose lock is global, or keyed by the accessed object");
        }
        for nodes in updates(lock, body.key) {
            let accesses = nodes.iter().map(|&node| self.access(body, node)).collect::<Result<Vec<_>, _>>()?;
            if let Some(refusal) = body.refused {
                return Err(refusal.why);
            }
            let update = match adjacent(&nodes) {
                Some(_) => Update::Pair(Pair::of(accesses[0], accesses[1])?),
                None => Update::Sequence(Sequence::of(body, &nodes, &accesses)?),
            };
            self.updates.insert(nodes, update);
        }
        if lock.pairs.iter().any(|pair| pair.function == body.key && pair.tail <= pair.head) {
            return Err("a pair spans iterations of a loop");
        }
        let mut accesses = lock.accesses.iter().filter(|access| access.function == body.key && body.refused.is_none());
        accesses.try_for_each(|access| self.access(body, access.node).map(drop))
    }

    fn access(&mut self, body: &Body<'m>, node: NodeId) -> Result<Instruction<'m>, &'static str> {
        let Some(Act::Access(touch)) = body.points.get(node.index()).map(|point| &point.act) else {
            return Err("an access is not a single load or store");
        };
        let instruction = touch.instruction;
        let value = match instruction.opcode() {
            _ if touch.atomic => return Ok(instruction),
            Opcode::LLVMLoad => Some(Value::from(instruction)),
            Opcode::LLVMStore => instruction.operands().next(),
            _ => None,
        };
        if !value.is_some_and(|value| value.ty().is_atomic_scalar()) {
            return Err("an access is not of a scalar of 1, 2, 4 or 8 bytes");
        }
        if instruction.alignment() < touch.size {
            return Err("an access may be misaligned");
        }
        self.singles.insert(node, instruction);
        Ok(instruction)
    }
}
