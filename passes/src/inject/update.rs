//! Replaces a load and the next store of the same scalar by one atomic update: an `atomicrmw`, or else a compare-and-swap loop.
//!
//! The update goes where the load was. The instructions between the two that compute the stored value are copied there, so they must be
//! pure. Values are followed through the locals that unoptimized code keeps in memory.

use std::collections::{HashMap, HashSet};

use crate::llvm::{Builder, Instruction, Opcode, Update, Value};

/// A load and a store that can be made one.
pub(super) struct Pair<'m> {
    pub(super) load: Instruction<'m>,
    store: Instruction<'m>,
    /// The instructions between the two that the stored value needs, in their order.
    steps: Vec<Step<'m>>,
}

/// It holds no operands: one may be the load of another pair, which is replaced.
#[derive(Clone, Copy)]
struct Step<'m> {
    instruction: Instruction<'m>,
    /// For a load of a local: the store between the pair's ends that it reads from.
    source: Option<Instruction<'m>>,
}

impl<'m> Step<'m> {
    fn inputs(self) -> Vec<Value<'m>> {
        self.source.map_or_else(|| self.instruction.operands().collect(), |store| vec![stored(store)])
    }
}

impl<'m> Pair<'m> {
    /// Two instructions of one block with no node between them. The error says why they cannot be made one.
    pub(super) fn of(load: Instruction<'m>, store: Instruction<'m>) -> Result<Self, &'static str> {
        if load.opcode() != Opcode::LLVMLoad || store.opcode() != Opcode::LLVMStore || load.is_atomic() || store.is_atomic() {
            return Err("a pair is not a plain load and a plain store");
        }
        if Value::from(load).ty() != stored(store).ty() || !is_same(address(load), address(store)) {
            return Err("a pair may load and store different memory");
        }
        let between: Vec<_> = std::iter::successors(load.next(), |one| one.next()).take_while(|&one| one != store).collect();
        if between.iter().copied().any(keeps_order) {
            return Err("a fence or a volatile access lies between a load and its store");
        }
        let (mut needed, mut steps) = (HashSet::from([stored(store)]), Vec::new());
        for (index, &instruction) in between.iter().enumerate().rev() {
            if needed.contains(&instruction.into()) {
                let step =
                    step(instruction, &between[..index]).ok_or("the value that is written depends on more than the value that was read")?;
                needed.extend(step.inputs());
                steps.push(step);
            }
        }
        steps.reverse();
        Ok(Self { load, store, steps })
    }

    /// Replaces the two. The load has been made atomic. **Handles of both are dead afterwards.**
    pub(super) fn lower(self, builder: &Builder<'m>) {
        let Self { load, store, steps } = self;
        let mut dependent = HashSet::from([Value::from(load)]);
        for step in &steps {
            if step.inputs().iter().any(|input| dependent.contains(input)) {
                dependent.insert(step.instruction.into());
            }
        }
        if let Some((update, operand)) = single(load, stored(store), &steps, &dependent) {
            builder.before(load);
            let operand = compute(builder, steps.iter().filter(|step| !dependent.contains(&step.instruction.into())), operand);
            load.give_way_to(builder.update(load, update, operand));
        } else {
            let behind = load.next().expect("its store is behind it");
            builder.before(behind);
            load.swap_in_loop(compute(builder, steps.iter(), stored(store)), None, behind);
        }
        store.erase();
    }
}

/// The `atomicrmw` that stores `value`, with its operand.
fn single<'m>(load: Instruction<'m>, value: Value<'m>, steps: &[Step<'m>], dependent: &HashSet<Value<'m>>) -> Option<(Update, Value<'m>)> {
    let through_locals = |value: Value<'m>| {
        steps.iter().rev().fold(value, |value, step| step.source.filter(|_| value == step.instruction.into()).map_or(value, stored))
    };
    let value = through_locals(value);
    if !dependent.contains(&value) {
        return Some((Update::LLVMAtomicRMWBinOpXchg, value));
    }
    let (update, commutes) = match value.as_instruction()?.opcode() {
        Opcode::LLVMAdd => (Update::LLVMAtomicRMWBinOpAdd, true),
        Opcode::LLVMSub => (Update::LLVMAtomicRMWBinOpSub, false),
        Opcode::LLVMAnd => (Update::LLVMAtomicRMWBinOpAnd, true),
        Opcode::LLVMOr => (Update::LLVMAtomicRMWBinOpOr, true),
        Opcode::LLVMXor => (Update::LLVMAtomicRMWBinOpXor, true),
        _ => return None,
    };
    let (left, right) = (through_locals(value.operand(0)?), through_locals(value.operand(1)?));
    let operand = if left == load.into() { right } else { Some(left).filter(|_| commutes && right == load.into())? };
    (!dependent.contains(&operand)).then_some((update, operand))
}

/// Copies steps to where the builder stands, and returns what `value` is there.
fn compute<'a, 'm: 'a>(builder: &Builder<'m>, steps: impl Iterator<Item = &'a Step<'m>>, value: Value<'m>) -> Value<'m> {
    let mut copies: HashMap<Value<'m>, Value<'m>> = HashMap::new();
    for step in steps {
        let here = |value| copies.get(&value).copied().unwrap_or(value);
        let copy = step.source.map_or_else(|| builder.copy(step.instruction, here), |store| here(stored(store)));
        copies.insert(step.instruction.into(), copy);
    }
    copies.get(&value).copied().unwrap_or(value)
}

/// How an instruction can be done before the `earlier` ones, and more than once.
fn step<'m>(instruction: Instruction<'m>, earlier: &[Instruction<'m>]) -> Option<Step<'m>> {
    if instruction.opcode() != Opcode::LLVMLoad {
        return is_pure(instruction).then_some(Step { instruction, source: None });
    }
    let from = address(instruction);
    let writer = earlier.iter().copied().rfind(|&one| may_write(one, from));
    let is_source = |one: Instruction<'m>| {
        one.opcode() == Opcode::LLVMStore && address(one) == from && stored(one).ty() == Value::from(instruction).ty()
    };
    (!instruction.is_volatile() && writer.is_none_or(is_source)).then_some(Step { instruction, source: writer })
}

/// Whether two values are equal because they are computed alike, as the two addresses in `p->n = p->n + 1` are.
pub(super) fn is_same<'m>(first: Value<'m>, second: Value<'m>) -> bool {
    let Some((a, b)) = first.as_instruction().zip(second.as_instruction()).filter(|_| first != second) else { return first == second };
    let is_alike = a.opcode() == b.opcode()
        && first.ty() == second.ty()
        && a.walked_type() == b.walked_type()
        && a.variant() == b.variant()
        && first.operand_count() == second.operand_count();
    let is_repeatable = match a.opcode() {
        Opcode::LLVMLoad => is_reloaded(a, b) || is_reloaded(b, a),
        // These have more to them than operands.
        Opcode::LLVMExtractValue | Opcode::LLVMInsertValue | Opcode::LLVMShuffleVector | Opcode::LLVMFreeze => false,
        _ => is_pure(a),
    };
    is_alike && is_repeatable && a.operands().zip(b.operands()).all(|(a, b)| is_same(a, b))
}

/// Whether two loads of a local follow each other in a block, with nothing between them that writes it.
fn is_reloaded<'m>(first: Instruction<'m>, second: Instruction<'m>) -> bool {
    let from = address(first);
    let mut behind = std::iter::successors(first.next(), |one| one.next()).take_while(|&one| !may_write(one, from));
    is_local(from) && !first.is_volatile() && !from.may_be_captured() && behind.any(|one| one == second)
}

/// Whether no store may move above an instruction. A signal handler sees that order even in memory that only its thread knows.
pub(super) fn keeps_order(instruction: Instruction<'_>) -> bool {
    match instruction.opcode() {
        Opcode::LLVMLoad | Opcode::LLVMStore => instruction.is_volatile() || instruction.is_atomic(),
        opcode => matches!(opcode, Opcode::LLVMFence | Opcode::LLVMAtomicRMW | Opcode::LLVMAtomicCmpXchg),
    }
}

pub(super) fn is_pure(instruction: Instruction<'_>) -> bool {
    use Opcode as O;
    match instruction.opcode() {
        O::LLVMCall => instruction.called().as_function().is_some_and(|callee| callee.is_intrinsic() && callee.has("speculatable")),
        O::LLVMLoad | O::LLVMStore | O::LLVMAtomicRMW | O::LLVMAtomicCmpXchg | O::LLVMFence | O::LLVMVAArg => false,
        O::LLVMAlloca | O::LLVMPHI | O::LLVMLandingPad => false,
        _ => !instruction.is_terminator(),
    }
}

fn may_write<'m>(instruction: Instruction<'m>, memory: Value<'m>) -> bool {
    match instruction.opcode() {
        Opcode::LLVMLoad => false,
        Opcode::LLVMStore => !are_distinct_locals(address(instruction), memory),
        _ => !(is_pure(instruction) || (instruction.is_call() && marks_another_lifetime(instruction, memory))),
    }
}

fn marks_another_lifetime<'m>(call: Instruction<'m>, memory: Value<'m>) -> bool {
    call.called().name().starts_with("llvm.lifetime.") && call.argument(0).is_some_and(|local| are_distinct_locals(local, memory))
}

pub(super) fn is_local(address: Value<'_>) -> bool {
    address.as_instruction().is_some_and(|one| one.opcode() == Opcode::LLVMAlloca)
}

fn are_distinct_locals<'m>(a: Value<'m>, b: Value<'m>) -> bool {
    a != b && is_local(a) && is_local(b)
}

/// Of a load or a store.
pub(super) fn address(access: Instruction<'_>) -> Value<'_> {
    access.operands().last().expect("an access has an address")
}

pub(super) fn stored(store: Instruction<'_>) -> Value<'_> {
    store.operands().next().expect("a store has a value")
}
