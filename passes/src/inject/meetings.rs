//! What the runtime needs to pin a precaution with a known fault: the test whether a thread is new to the paused lock, the addresses of its
//! uses, and the place of each region for the log (`model::budget`).

use model::budget::{self, KNOWN, LINE, Region, THREAD, TOUCH};
use model::evidence::Evidence;
use model::ids::{FunctionKey, LockId, NodeId};
use model::pair::Mode;
use model::plan::{Action, At, Class, Lock, Operation, Plan, Using};

use super::switches::byte;
use super::table::{address_of, count};
use super::update::is_local;
use crate::PassError;
use crate::extract::{Act, Body};
use crate::llvm::{Builder, Value};

/// A call counts as using so much behind each pointer that it is given.
const GIVEN_BYTES: u32 = 64;

/// The precautions that can be pinned. So can those of a plan that names no evidence.
pub(super) fn with_known_fault(plan: &Plan) -> impl Iterator<Item = &Lock> {
    let is_known = |lock: &&Lock| lock.evidence.is_empty() || lock.evidence.iter().copied().any(Evidence::is_known_fault);
    plan.of_class(Class::Precaution).filter(is_known)
}

/// Their regions.
pub(super) fn regions(plan: &Plan) -> Vec<Region> {
    let region = |lock: &Lock, &Operation { function, at, action, .. }: &Operation| {
        let (Action::Acquire(mode, label), At::Before(start) | At::Edge(_, start)) = (action, at) else { return None };
        let uses = lock.uses.iter().map(|one| (one.function, one.node, one.does != Using::Read));
        let accesses = lock.accesses.iter().filter(|_| lock.uses.is_empty()).map(|one| (one.function, one.node, one.rw.writes()));
        let first = uses.chain(accesses).filter(|one| one.0 == function).min_by_key(|&(_, node, _)| (node < start, node));
        let (_, node, writes) = first.unwrap_or((function, start, mode != Mode::R));
        Some(Region { function: function.0, lock: lock.id.0, label: label.0, node: node.0, writes: writes.into() })
    };
    with_known_fault(plan).flat_map(|lock| lock.operations.iter().filter_map(move |operation| region(lock, operation))).collect()
}

/// Each of them, with the place of its known threads in the table.
pub(super) fn known_threads(plan: &Plan) -> impl Iterator<Item = (LockId, usize)> {
    let first = (budget::regions(count(plan) as usize) + size_of_val(&*regions(plan))).next_multiple_of(LINE);
    with_known_fault(plan).map(|lock| lock.id).zip((first..).step_by(KNOWN))
}

/// Whether a lock's functions test for newcomers. That costs their paused code four instructions, which the weaker guesses are not worth.
pub(super) fn expects_newcomers(lock: &Lock) -> bool {
    lock.evidence.first().is_none_or(|&strongest| strongest < Evidence::Race)
}

/// Where a function's bytes begin among the known threads at `place`. The program's critical sections have the first place.
pub(super) fn place_of(function: FunctionKey, place: usize) -> usize {
    place + 1 + usize::from(function.0.to_le_bytes()[0]) % (KNOWN - 256)
}

/// Builds the address of the running thread's byte among those that begin at `place`.
pub(super) fn known_byte<'m>(builder: &Builder<'m>, place: usize) -> Value<'m> {
    builder.byte_of_thread(byte(builder.module, place), THREAD)
}

/// Inserts the hooks of a body's uses. A load needs none if a store to the same address follows in its block.
pub(crate) fn report_uses<'m>(body: &Body<'m>, uses: &[(NodeId, LockId, Using)], builder: &Builder<'m>) -> Result<(), PassError> {
    let place = |&(node, lock, _): &(NodeId, LockId, Using)| match &body.points[node.index()].act {
        Act::Access(access) => Some((lock, access.instruction.block(), access.address)),
        _ => None,
    };
    let written = Vec::from_iter(uses.iter().filter(|one| one.2 == Using::Write).filter_map(place));
    let is_needed = |one: &&(_, _, Using)| one.2 != Using::Read || place(one).is_none_or(|own| !written.contains(&own));
    uses.iter().filter(is_needed).try_for_each(|&one| touch(body, one, builder))
}

fn touch<'m>(body: &Body<'m>, (node, lock, does): (NodeId, LockId, Using), builder: &Builder<'m>) -> Result<(), PassError> {
    let is_shared =
        |pointer: &Value<'m>| !pointer.underlying_objects().into_iter().all(|object| is_local(object) || object.is_constant_global());
    let (instruction, mut addresses, bytes) = match &body.points[node.index()].act {
        // Behind a store, so that an update stays one instruction.
        Act::Access(access) if does == Using::Write => {
            (access.instruction.next().unwrap_or(access.instruction), vec![access.address], access.size)
        }
        Act::Access(access) => (access.instruction, vec![access.address], access.size),
        Act::Call(call) => (call.instruction, call.instruction.arguments(), GIVEN_BYTES),
        _ => return Err(body.refuse(format!("{lock} lists {node} as a use, but it is neither a memory access nor a call"))),
    };
    addresses.retain(|address| does != Using::Any && address.ty().is_plain_pointer() && is_shared(address));
    addresses.extend(addresses.is_empty().then(|| builder.module.zero(builder.module.pointer())));
    builder.before(instruction);
    for address in addresses {
        builder.hook(&TOUCH, &[address_of(builder.module, lock), address, builder.u32(bytes), builder.u32((does != Using::Read).into())]);
    }
    Ok(())
}
