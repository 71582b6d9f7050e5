//! Proves that a pointer points to a mutex at a given access. Its type shows neither that it is initialized nor what it points to, so the
//! proof uses the nearby calls: on every path the next call is passed that pointer, or on every path the previous call unlocked through it.
//!
//! This covers an access just outside its critical section. For any other, the runtime first probes the address.

use std::collections::HashSet;

use model::address::Address;
use model::external::{self, SyncOp};

use crate::extract::{LONGEST_CHAIN, Places, resolve};
use crate::llvm::{Instruction, Module, Opcode, Value};

/// A value, and a constant number of bytes behind it.
pub(super) type Spot<'m> = (Value<'m>, i64);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Forward,
    Backward,
}

/// Where the pointer of this name lies, if the function uses it next to an instruction, for a mutex at `offset` behind it.
pub(super) fn holder<'m>(module: Module<'m>, at: Instruction<'m>, pointer: &Address, offset: u64) -> Option<Spot<'m>> {
    let places = Places::new(module, module.source_name());
    let is_named = |address: Value<'m>| places.named(address).and_then(|place| Address::of(&place)).as_ref() == Some(pointer);
    let source = |argument: Value<'m>| {
        // A wrapper may go the rest of the way.
        let (loaded, _) = Some(spot(module, argument)).filter(|&(_, gone)| u64::try_from(gone).is_ok_and(|gone| gone <= offset))?;
        let load = loaded.as_instruction().filter(|made| made.opcode() == Opcode::LLVMLoad)?;
        load.operands().next().filter(|&address| is_named(address)).map(|address| spot(module, address))
    };
    // Another thread may publish the pointer through an atomic.
    let is_obstacle = |one: Instruction<'m>| match one.opcode() {
        Opcode::LLVMStore => one.is_atomic() || one.operands().nth(1).is_some_and(is_named),
        _ => one.is_atomic() || (one.is_call() && !is_marker(one)),
    };
    [Direction::Forward, Direction::Backward].into_iter().find_map(|direction| {
        let used = |call: Instruction<'m>| {
            let shows = call.is_call() && (direction == Direction::Forward || unlocks(call));
            shows.then(|| call.arguments().into_iter().find_map(source)).flatten()
        };
        let found: Vec<Spot<'m>> = nearest(at, direction, &is_obstacle)?.into_iter().map(used).collect::<Option<_>>()?;
        found.first().copied().filter(|first| found.iter().all(|other| other == first))
    })
}

/// A pointer without its constant steps.
pub(super) fn spot<'m>(module: Module<'m>, pointer: Value<'m>) -> Spot<'m> {
    let back = |&(value, offset): &Spot<'m>| {
        value.step(module).filter(|step| !step.computed).map(|step| (resolve(step.base), offset.wrapping_add(step.constant)))
    };
    std::iter::successors(Some((resolve(pointer), 0)), back).take(LONGEST_CHAIN).last().unwrap_or((pointer, 0))
}

/// The first obstacle on each path from an instruction. `None` if some path has none before the function's end or start.
fn nearest<'m>(at: Instruction<'m>, direction: Direction, is_obstacle: &dyn Fn(Instruction<'m>) -> bool) -> Option<Vec<Instruction<'m>>> {
    let beside = |one: Instruction<'m>| -> Vec<Instruction<'m>> {
        match (direction, one.next(), one.previous()) {
            (Direction::Forward, Some(next), _) | (Direction::Backward, _, Some(next)) => vec![next],
            (Direction::Forward, None, _) => one.successors().into_iter().filter_map(|block| block.instructions().next()).collect(),
            (Direction::Backward, _, None) => one.block().predecessors().into_iter().filter_map(|block| block.terminator()).collect(),
        }
    };
    let (mut work, mut seen, mut found) = (vec![at], HashSet::new(), Vec::new());
    while let Some(one) = work.pop() {
        let others = Some(beside(one)).filter(|others| !others.is_empty())?;
        for other in others.into_iter().filter(|&other| seen.insert(Value::from(other))) {
            if is_obstacle(other) { &mut found } else { &mut work }.push(other);
        }
    }
    // A call at the node itself comes before the later use, and may set the pointer.
    Some(found).filter(|_| direction == Direction::Backward || !is_obstacle(at))
}

/// Whether a call only tells the optimizer something.
fn is_marker(call: Instruction<'_>) -> bool {
    call.called().as_function().is_some_and(|callee| callee.is_intrinsic() && external::lookup(intrinsic(&callee.name())).is_none())
}

/// `memcpy` for `llvm.memcpy.p0.p0.i64`.
fn intrinsic(name: &str) -> &str {
    name.split('.').nth(1).unwrap_or(name)
}

fn unlocks(call: Instruction<'_>) -> bool {
    external::lookup(&resolve(call.called()).name()).is_some_and(|known| matches!(known.sync, Some((SyncOp::Unlock, _))))
}
