//! Locks whose mechanism is `atomic`: each pair becomes one instruction (`update`), and every other access a relaxed atomic one.
//!
//! Hooks of the gate and the recorder see a pair as what it becomes: one atomic update, at the site of its load.

use std::collections::BTreeMap;

use model::hardening::{Class, Hardening, Mechanism};
use model::ids::{FunctionKey, NodeId};
use model::pair::Rw;
use model::plan::{Action, At, Operation};
use model::repair::{Key, Lock, Repair};

use super::update::Pair;
use crate::PassError;
use crate::extract::{Act, Body};
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Ordering, Value};

/// What becomes atomic in one body.
#[derive(Default)]
pub(crate) struct Atomics<'m> {
    /// By the node of the load. That of the store is the next one.
    pairs: BTreeMap<NodeId, Pair<'m>>,
    singles: BTreeMap<NodeId, Instruction<'m>>,
}

/// The locks to inject beside a plan's atomic ones, if it has any. What they take for the store of a pair, they take before its load.
pub(crate) fn beside_atomics(plan: &Hardening) -> Option<Repair> {
    atomic_locks(plan).next()?;
    let mut others = plan.plan.clone();
    others.locks.retain(|lock| plan.mechanism(lock.id) != Mechanism::Atomic);
    for pair in atomic_locks(plan).flat_map(|lock| &lock.pairs) {
        others.locks.iter_mut().for_each(|lock| cover_update(lock, pair.function, [pair.head, pair.tail]));
    }
    Some(others)
}

fn cover_update(lock: &mut Lock, function: FunctionKey, [load, store]: [NodeId; 2]) {
    lock.accesses.iter_mut().filter(|access| (access.function, access.node) == (function, store)).for_each(|access| access.node = load);
    let is_between = |one: &Operation| one.function == function && [At::Edge(load, store), At::Before(store)].contains(&one.at);
    let taken = |one: &Operation| if let Action::Acquire(mode, label) = one.action { Some((mode, label)) } else { None };
    let Some((mode, label)) = lock.operations.iter().filter(|one| is_between(one)).find_map(taken) else { return };
    let is_before = |one: &Operation| one.function == function && one.at == At::Before(load) && taken(one).is_some();
    lock.operations.retain(|one| !is_between(one) && !is_before(one));
    lock.operations.push(Operation { function, at: At::Before(load), action: Action::Acquire(mode, label), source: String::new() });
}

fn atomic_locks(plan: &Hardening) -> impl Iterator<Item = &Lock> {
    plan.locks.iter().filter(|lock| lock.enabled && plan.mechanism(lock.id) == Mechanism::Atomic)
}

impl<'m> Atomics<'m> {
    /// Chooses what becomes atomic, and marks it in the body and its instructions. Comes before anything is inserted.
    pub(crate) fn mark(body: &mut Body<'m>, plan: &Hardening) -> Result<Self, PassError> {
        let mut atomics = Self::default();
        for lock in atomic_locks(plan) {
            atomics.add(body, lock, plan).map_err(|why| PassError::Refused {
                function: body.function.name(),
                key: body.key,
                why: format!("{} cannot be an atomic instruction: {why}", lock.id),
            })?;
        }
        for (node, instruction) in &atomics.singles {
            instruction.set_ordering(Ordering::LLVMAtomicOrderingMonotonic);
            if let Act::Access(touch) = &mut body.points[node.index()].act {
                touch.atomic = true;
            }
        }
        for (node, pair) in &atomics.pairs {
            // As a lock would, it orders what stands around it: a count of references may decide who frees an object.
            pair.load.set_ordering(Ordering::LLVMAtomicOrderingSequentiallyConsistent);
            if let Act::Access(touch) = &mut body.points[node.index()].act {
                (touch.rw, touch.is_ordered) = (Rw::Update, false);
            }
            body.points[node.index() + 1].site = None;
        }
        Ok(atomics)
    }

    /// How many accesses change.
    pub(crate) fn len(&self) -> usize {
        self.singles.len()
    }

    /// Replaces the pairs. Comes after all else is inserted, since that may stand before their instructions.
    pub(crate) fn lower(self, module: Module<'m>, function: Function<'m>) {
        self.pairs.into_values().for_each(|pair| pair.lower(&Builder::new(module, function)));
    }

    pub(super) fn add(&mut self, body: &Body<'m>, lock: &Lock, plan: &Hardening) -> Result<(), &'static str> {
        if !lock.functions().any(|function| function == body.key) {
            return Ok(());
        }
        if lock.by != Key::Type || !lock.order.is_empty() || plan.class(lock.id) != Class::Repair {
            return Err("only a repair by type can be atomic");
        }
        for pair in lock.pairs.iter().filter(|pair| pair.function == body.key) {
            let (load, store) = (self.access(body, pair.head)?, self.access(body, pair.tail)?);
            if let Some(refusal) = body.refused {
                return Err(refusal.why);
            }
            if pair.tail.index() != pair.head.index() + 1 {
                return Err("a call, a branch or another access lies between the ends of a pair");
            }
            self.pairs.insert(pair.head, Pair::of(load, store)?);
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
