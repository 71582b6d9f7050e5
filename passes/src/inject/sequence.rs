//! Replaces the loads and stores of one scalar along one path by one compare-and-swap loop: `if (n != MAX) n++`, or `n--; if (n == 0)`.
//!
//! The loop goes at the first load, and computes from the loaded value what the path would leave in memory. The branches stay, and later
//! loads are replaced by the values that they would have read. A path that reaches no store still writes nothing, so it is safe on a scalar
//! in read-only memory.

use std::collections::{BTreeSet, HashMap, HashSet};

use model::ids::NodeId;

use super::update::{address, is_pure, is_same, keeps_order, stored};
use crate::extract::{Act, Body};
use crate::llvm::{Builder, Instruction, Opcode, Value};

/// Accesses that can be made one.
pub(super) struct Sequence<'m> {
    pub(super) load: Instruction<'m>,
    /// The later loads and stores, in their order.
    accesses: Vec<Instruction<'m>>,
    /// What decides the stored value, in its order.
    steps: Vec<Step<'m>>,
}

/// It holds no operands: one may be a load that is replaced.
#[derive(Clone, Copy)]
enum Step<'m> {
    Compute(Instruction<'m>),
    /// A branch, and whether the path goes on if its condition holds.
    Branch(Instruction<'m>, bool),
    Store(Instruction<'m>),
}

impl<'m> Sequence<'m> {
    /// `nodes` are the accesses, and `accesses` their instructions. The error says why they cannot be made one.
    pub(super) fn of(body: &Body<'m>, nodes: &BTreeSet<NodeId>, accesses: &[Instruction<'m>]) -> Result<Self, &'static str> {
        let [load, later @ .., last] = accesses else { return Err("a pair has only one access") };
        let moved = |access: Instruction<'m>| match access.opcode() {
            Opcode::LLVMLoad => Some(Value::from(access).ty()),
            Opcode::LLVMStore => Some(stored(access).ty()),
            _ => None,
        };
        if load.opcode() != Opcode::LLVMLoad || accesses.iter().any(|&access| moved(access).is_none() || access.is_atomic()) {
            return Err("a pair is not a plain load and a plain store");
        }
        if accesses.iter().any(|&access| moved(access) != moved(*load) || !is_same(address(*load), address(access))) {
            return Err("a pair may load and store different memory");
        }
        let path = path(*load, *last).ok_or("more than one path leads through a pair")?;
        let on_path: HashSet<Instruction<'m>> = path.iter().map(|(instruction, _)| *instruction).collect();
        let is_foreign = |node: usize| match &body.points[node].act {
            Act::Access(touch) => on_path.contains(&touch.instruction) && !nodes.contains(&NodeId::new(node)),
            Act::Call(call) => on_path.contains(&call.instruction),
            _ => false,
        };
        let is_in_order = path.iter().map(|(instruction, _)| instruction).filter(|one| accesses.contains(one)).eq(&accesses[1..]);
        if !is_in_order
            || (0..body.points.len()).any(is_foreign)
            || path.iter().any(|&(one, _)| keeps_order(one) && !accesses.contains(&one))
        {
            return Err("a call, a fence or another access lies between the ends of a pair");
        }
        let accesses: Vec<_> = later.iter().chain([last]).copied().collect();
        Ok(Self { load: *load, steps: steps(&path, &accesses)?, accesses })
    }

    /// Replaces the accesses. The first has been made atomic. **Handles of the others are dead afterwards.**
    pub(super) fn lower(self, builder: &Builder<'m>) {
        let Self { load, mut accesses, steps } = self;
        let mut current = Value::from(load);
        accesses.retain(|&access| {
            let is_store = access.opcode() == Opcode::LLVMStore;
            if is_store {
                current = stored(access);
            } else {
                access.give_way_to(current);
            }
            is_store
        });

        let behind = load.next().expect("a store is behind it");
        builder.before(behind);
        // `taken` says whether the path gets this far, and `writes` whether it gets to its first store. `None` is true.
        let (mut taken, mut writes, mut next) = (None, None, None);
        let mut copies: HashMap<Value<'m>, Value<'m>> = HashMap::new();
        for step in steps {
            let here = |value| copies.get(&value).copied().unwrap_or(value);
            match step {
                Step::Compute(instruction) => _ = copies.insert(instruction.into(), builder.copy(instruction, here)),
                Step::Branch(branch, if_true) => {
                    let condition = here(condition(branch));
                    let condition = if if_true { condition } else { builder.not(condition) };
                    // A `select`, since the condition may be poison where the path has been left.
                    taken = Some(taken.map_or(condition, |earlier| builder.select(earlier, condition, earlier)));
                }
                Step::Store(store) => {
                    let value = here(stored(store));
                    writes = if next.is_none() { taken } else { writes };
                    next = Some(next.zip(taken).map_or(value, |(earlier, taken)| builder.select(taken, value, earlier)));
                }
            }
        }
        load.swap_in_loop(next.expect("a sequence has a store"), writes, behind);
        accesses.into_iter().for_each(Instruction::erase);
    }
}

/// The instructions behind `first` up to `last`, if one path leads there. A conditional branch comes with the side that is on it.
fn path<'m>(first: Instruction<'m>, last: Instruction<'m>) -> Option<Vec<(Instruction<'m>, Option<bool>)>> {
    let (mut found, mut at, mut side, mut seen) = (Vec::new(), last, None, HashSet::new());
    while at != first {
        found.push((at, side));
        (at, side) = match (at.previous(), &at.block().predecessors()[..]) {
            (Some(previous), _) => (previous, None),
            (None, [from]) => {
                let branch = from.terminator().filter(|&end| end.opcode() == Opcode::LLVMBr && seen.insert(end))?;
                match branch.successors()[..] {
                    [yes, no] if yes != no => (branch, Some(yes == at.block())),
                    _ => (branch, None),
                }
            }
            _ => return None,
        };
    }
    found.reverse();
    Some(found)
}

/// The stores of a path, the branches before them, and what those need. All of it runs before any branch does, so it must not trap.
fn steps<'m>(path: &[(Instruction<'m>, Option<bool>)], accesses: &[Instruction<'m>]) -> Result<Vec<Step<'m>>, &'static str> {
    let is_store = |instruction: &Instruction<'m>| instruction.opcode() == Opcode::LLVMStore && accesses.contains(instruction);
    let end = path.iter().rposition(|(instruction, _)| is_store(instruction)).ok_or("a pair has no store")?;
    let first_branch = path.iter().position(|(_, side)| side.is_some()).unwrap_or(end);
    let (mut needed, mut steps) = (HashSet::new(), Vec::new());
    for (index, &(instruction, side)) in path[..=end].iter().enumerate().rev() {
        if let Some(side) = side {
            needed.insert(condition(instruction));
            steps.push(Step::Branch(instruction, side));
        } else if is_store(&instruction) {
            needed.insert(stored(instruction));
            steps.push(Step::Store(instruction));
        } else if needed.contains(&instruction.into()) && !accesses.contains(&instruction) {
            if !is_pure(instruction) || (index > first_branch && may_trap(instruction)) {
                return Err("the value that is written depends on more than the value that was read");
            }
            needed.extend(instruction.operands());
            steps.push(Step::Compute(instruction));
        }
    }
    steps.reverse();
    Ok(steps)
}

fn may_trap(instruction: Instruction<'_>) -> bool {
    let divides = matches!(instruction.opcode(), Opcode::LLVMUDiv | Opcode::LLVMSDiv | Opcode::LLVMURem | Opcode::LLVMSRem);
    let divisor = Value::from(instruction).operand(1).and_then(Value::as_integer);
    instruction.is_call() || (divides && divisor.is_none_or(|divisor| divisor <= 0))
}

fn condition(branch: Instruction<'_>) -> Value<'_> {
    branch.operands().next().expect("a branch with two sides has a condition")
}
