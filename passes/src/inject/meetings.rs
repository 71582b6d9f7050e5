//! What the runtime needs to pin a precaution with a known fault: the test whether a thread is new to the paused lock, the object that a
//! region by type begins with, and the place of each region for the log (`model::budget`).

use model::budget::{self, KNOWN, LINE, Region, THREAD};
use model::evidence::Evidence;
use model::ids::{FunctionKey, LockId};
use model::pair::Mode;
use model::plan::{Action, At, Class, Lock, Operation, Plan};

use super::switches::byte;
use super::table::count;
use crate::llvm::{Builder, Instruction, Opcode, Value, ValueKind};

/// The precautions that can be pinned. So can those of a plan that names no evidence.
fn with_known_fault(plan: &Plan) -> impl Iterator<Item = &Lock> {
    let is_known = |lock: &&Lock| lock.evidence.is_empty() || lock.evidence.iter().copied().any(Evidence::is_known_fault);
    plan.of_class(Class::Precaution).filter(is_known)
}

/// Their regions.
pub(super) fn regions(plan: &Plan) -> Vec<Region> {
    let region = |lock: &Lock, &Operation { function, at, action, .. }: &Operation| {
        let (Action::Acquire(mode, label), At::Before(start) | At::Edge(_, start)) = (action, at) else { return None };
        let first =
            lock.accesses.iter().filter(|access| access.function == function).min_by_key(|access| (access.node < start, access.node));
        let (node, writes) = first.map_or((start, mode != Mode::R), |access| (access.node, access.rw.writes()));
        Some(Region { function: function.0, lock: lock.id.0, label: label.0, node: node.0, writes: writes.into() })
    };
    with_known_fault(plan).flat_map(|lock| lock.operations.iter().filter_map(move |operation| region(lock, operation))).collect()
}

/// Each of them, with the place of its known threads in the table.
pub(super) fn known_threads(plan: &Plan) -> impl Iterator<Item = (LockId, usize)> {
    let first = (budget::regions(count(plan) as usize) + size_of_val(&*regions(plan))).next_multiple_of(LINE);
    with_known_fault(plan).map(|lock| lock.id).zip((first..).step_by(KNOWN))
}

/// Where a function's bytes begin among the known threads at `place`. The program's critical sections have the first place.
pub(super) fn place_of(function: FunctionKey, place: usize) -> usize {
    place + 1 + usize::from(function.0.to_le_bytes()[0]) % (KNOWN - 256)
}

/// Builds the address of the running thread's byte among those that begin at `place`.
pub(super) fn known_byte<'m>(builder: &Builder<'m>, place: usize) -> Value<'m> {
    builder.byte_of_thread(byte(builder.module, place), THREAD)
}

/// The object with which the region of an acquire begins: that of its first access, or the first pointer that its first call gets.
/// None for static data, and for a lock whose evidence is about that: a call's arguments then say nothing.
pub(super) fn subject<'m>(builder: &Builder<'m>, lock: &Lock, acquire: Instruction<'m>) -> Option<Value<'m>> {
    if lock.evidence.iter().any(|&evidence| evidence.is_of_guard() || evidence == Evidence::StaticState) {
        return None;
    }
    let later = Vec::from_iter(std::iter::successors(acquire.next(), |one| one.next()));
    let pointer = later.iter().find_map(|&one| match one.opcode() {
        Opcode::LLVMLoad | Opcode::LLVMAtomicRMW | Opcode::LLVMAtomicCmpXchg => Some(Value::from(one).operand(0)),
        Opcode::LLVMStore => Some(Value::from(one).operand(1)),
        _ if one.is_call() && !one.called().name().starts_with("__atomfix_") => {
            Some(one.arguments().into_iter().find(|argument| argument.ty().is_plain_pointer()))
        }
        _ => None,
    })??;
    let is_later = |value: Value<'m>| value.as_instruction().is_some_and(|made| later.contains(&made));
    let base_of = |&value: &Value<'m>| value.step(builder.module).filter(|step| !step.computed || is_later(value)).map(|step| step.base);
    let is_computed = |base: Value<'m>| matches!(base.kind(), ValueKind::LLVMArgumentValueKind | ValueKind::LLVMInstructionValueKind);
    std::iter::successors(Some(pointer), base_of)
        .last()
        .filter(|&base| base.ty().is_plain_pointer() && is_computed(base) && !is_later(base))
}
