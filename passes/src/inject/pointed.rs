//! Proves that a pointer can be followed at a given access. Its type shows neither that it is initialized nor that its target still
//! exists, so the proof is that the program goes on to follow it on every path.
//!
//! An earlier use proves nothing: as soon as a mutex is unlocked, another thread may free it.

use std::collections::{HashMap, HashSet};

use model::address::Address;
use model::external::{self, SyncOp};

use crate::extract::{LONGEST_CHAIN, Places, resolve};
use crate::llvm::{Block, Instruction, Module, Opcode, Predicate, Type, Value, ValueKind};

/// A value, and a constant number of bytes behind it.
pub(super) type Spot<'m> = (Value<'m>, i64);

/// The search for uses of one pointer.
struct Uses<'m> {
    /// The record whose fields count; `None` for any.
    record: Option<Type<'m>>,
    /// Whether each parameter that it was passed as is used. One that is still being searched is not.
    parameters: HashMap<Value<'m>, bool>,
}

/// Where the pointer of this name lies, if the next call after an instruction uses what it points to, which has a mutex at `offset`.
pub(super) fn holder<'m>(module: Module<'m>, at: Instruction<'m>, pointer: &Address, offset: u64) -> Option<Spot<'m>> {
    let places = Places::new(module, module.source_name());
    let is_named = |address: Value<'m>| places.named(address).and_then(|place| Address::of(&place)).as_ref() == Some(pointer);
    let source = |call: Instruction<'m>, argument: Value<'m>| {
        // A wrapper may go the rest of the way.
        let (loaded, _) = Some(spot(module, argument)).filter(|&(_, gone)| u64::try_from(gone).is_ok_and(|gone| gone <= offset))?;
        let load = loaded.as_instruction().filter(|made| made.opcode() == Opcode::LLVMLoad)?;
        load.operands().next().filter(|&address| is_named(address) && is_used(call, argument, None)).map(|at| spot(module, at))
    };
    // Another thread may publish the pointer through an atomic.
    let is_obstacle = |one: Instruction<'m>| match one.opcode() {
        Opcode::LLVMStore => one.is_atomic() || one.operands().nth(1).is_some_and(is_named),
        _ => one.is_atomic() || (one.is_call() && !is_marker(one)),
    };
    // A call at the node itself comes before the later use, and may set the pointer.
    let calls = nearest(at, &mut |one| is_obstacle(one), &Instruction::successors).filter(|_| !is_obstacle(at))?;
    let used = |call: Instruction<'m>| call.is_call().then(|| call.arguments().into_iter().find_map(|one| source(call, one))).flatten();
    let found: Vec<Spot<'m>> = calls.into_iter().map(used).collect::<Option<_>>()?;
    found.first().copied().filter(|first| found.iter().all(|other| other == first))
}

/// Whether a pointer is null, or is used on every path from an instruction: as a reference, as a mutex, or for a field of `record`.
/// Calls on the way are taken to return.
pub(super) fn is_used<'m>(from: Instruction<'m>, pointer: Value<'m>, record: Option<Type<'m>>) -> bool {
    Uses { record, parameters: HashMap::new() }.follow(from, pointer)
}

/// A pointer without its constant steps.
pub(super) fn spot<'m>(module: Module<'m>, pointer: Value<'m>) -> Spot<'m> {
    let back = |&(value, offset): &Spot<'m>| {
        value.step(module).filter(|step| !step.computed).map(|step| (resolve(step.base), offset.wrapping_add(step.constant)))
    };
    std::iter::successors(Some((resolve(pointer), 0)), back).take(LONGEST_CHAIN).last().unwrap_or((pointer, 0))
}

impl<'m> Uses<'m> {
    fn follow(&mut self, from: Instruction<'m>, pointer: Value<'m>) -> bool {
        // In a loop the pointer gets another value.
        let is_renewed = |one: Instruction<'m>| Value::from(one) == pointer;
        let ends = nearest(from, &mut |one| is_renewed(one) || self.is_use(one, pointer), &|end| onward(end, pointer));
        ends.is_some_and(|ends| !ends.is_empty() && !ends.into_iter().any(is_renewed))
    }

    fn is_use(&mut self, one: Instruction<'m>, pointer: Value<'m>) -> bool {
        if let Some(ty) = one.walked_type() {
            return one.operands().next() == Some(pointer) && self.record.is_none_or(|record| record == ty);
        }
        let Some(callee) = one.is_call().then(|| resolve(one.called()).as_function()).flatten() else { return false };
        let Some(position) = one.arguments().iter().position(|&argument| argument == pointer) else { return false };
        let sync = external::lookup(&callee.name()).and_then(|known| known.sync);
        if callee.parameter_has(position, "dereferenceable") || matches!(sync, Some((SyncOp::Lock | SyncOp::TryLock | SyncOp::Unlock, _))) {
            return true;
        }
        let Some((parameter, entry)) = callee.parameters().get(position).copied().zip(callee.instructions().next()) else { return false };
        if let Some(&known) = self.parameters.get(&parameter) {
            return known;
        }
        self.parameters.insert(parameter, false);
        let is_used = self.follow(entry, parameter);
        self.parameters.insert(parameter, is_used);
        is_used
    }
}

/// Where a block goes on if a pointer is not null and nothing is thrown.
fn onward<'m>(end: Instruction<'m>, pointer: Value<'m>) -> Vec<Block<'m>> {
    let tests = |test: &Instruction<'m>| matches!(Vec::from_iter(test.operands())[..], [one, null] if one == pointer && null.kind() == ValueKind::LLVMConstantPointerNullValueKind);
    let test = end.operands().next().and_then(Value::as_instruction).filter(tests).and_then(Instruction::predicate);
    match (end.opcode(), test, &end.successors()[..]) {
        (Opcode::LLVMInvoke, _, &[next, _])
        | (Opcode::LLVMBr, Some(Predicate::Differs), &[next, _])
        | (Opcode::LLVMBr, Some(Predicate::Equals), &[_, next]) => vec![next],
        (_, _, all) => all.to_vec(),
    }
}

/// The first instruction that ends each path, from `at` on. `None` if some path has none before the function's end.
fn nearest<'m>(
    at: Instruction<'m>,
    ends: &mut dyn FnMut(Instruction<'m>) -> bool,
    onward: &dyn Fn(Instruction<'m>) -> Vec<Block<'m>>,
) -> Option<Vec<Instruction<'m>>> {
    let (mut work, mut seen, mut found) = (vec![at], HashSet::new(), Vec::new());
    while let Some(first) = work.pop() {
        if let Some(end) = std::iter::successors(Some(first), |one| one.next()).find(|&one| ends(one)) {
            found.push(end);
            continue;
        }
        let blocks = Some(onward(first.block().terminator()?)).filter(|blocks| !blocks.is_empty())?;
        work.extend(blocks.into_iter().filter(|&block| seen.insert(block)).filter_map(|block| block.instructions().next()));
    }
    Some(found)
}

/// Whether a call only tells the optimizer something.
fn is_marker(call: Instruction<'_>) -> bool {
    call.called().as_function().is_some_and(|callee| callee.is_intrinsic() && external::lookup(intrinsic(&callee.name())).is_none())
}

/// `memcpy` for `llvm.memcpy.p0.p0.i64`.
fn intrinsic(name: &str) -> &str {
    name.split('.').nth(1).unwrap_or(name)
}
