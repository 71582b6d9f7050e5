//! Determines the memory that a call of code without bitcode reads and writes, so that the recorder can treat the call as a single access.
//! It uses the same tables of external functions as exploration (`handed`).
//!
//! Buffers that the caller has just stored into a passed object (zlib's `next_out`) count as passed too.

use std::collections::BTreeSet;

use model::abi;
use model::external::handed::{Callee, Object};
use model::external::kept::{Kept, kept};
use model::external::{Attribute, Blocking, has};
use model::ids::SiteKey;
use model::pair::Rw;

use super::access::behind;
use super::handed;
use crate::PassError;
use crate::extract::{CallPoint, Target};
use crate::llvm::{Builder, Instruction, Module, Opcode, Value, ValueKind};

/// Bytes of a string's pointer and length, which every use of it touches.
const STRING_HEADER: u32 = 16;
/// Bytes of `struct tm`, which cover the beginning of the other static results too.
const STATIC_RESULT: u32 = 56;
/// How many blocks before a call are searched for stored buffers.
const BLOCKS: usize = 4;

/// One effect of an external call.
pub(super) enum Operand<'m> {
    /// It accesses so many bytes there.
    Known(Value<'m>, u32, Rw),
    /// It reads there and may write.
    Passed(Value<'m>),
    /// It uses static state of the C library.
    State(Kept, Rw),
}

/// The effects of a call beyond the ranges that the table of externals lists.
pub(super) fn operands<'m>(call: &CallPoint<'m>, own: &BTreeSet<String>, module: Module<'m>) -> Vec<Operand<'m>> {
    if !matches!(call.target, Target::External(_)) || waits(call) || call.external.is_some_and(|known| known.sync.is_some()) {
        return Vec::new();
    }
    let result = Value::from(call.instruction);
    let mut found = Vec::new();
    for pointer in handed::pointers(call, own, module) {
        let (address, rw) = (pointer.address, pointer.handing.rw);
        match pointer.handing.object {
            Object::Text => found.push(Operand::Known(address, STRING_HEADER, rw)),
            Object::Stream if !is_standard_stream(address) => found.push(Operand::Known(address, 1, rw)),
            Object::Memory | Object::Holder if rw == Rw::Read => found.push(Operand::Known(address, 1, rw)),
            Object::Memory | Object::Holder => {
                found.push(Operand::Passed(address));
                if pointer.handing.callee == Callee::Unknown {
                    found.extend(stored_into(address, call.instruction).into_iter().map(Operand::Passed));
                }
            }
            Object::Kept => match Kept::from_abi(pointer.handing.argument) {
                Some(Kept::Times | Kept::Entries | Kept::Texts | Kept::Cipher) if rw.writes() && result.ty().is_plain_pointer() => {
                    found.push(Operand::Known(result, STATIC_RESULT, Rw::Write));
                }
                Some(state @ (Kept::Tokens | Kept::Table | Kept::Environment | Kept::Options)) => found.push(Operand::State(state, rw)),
                _ => {}
            },
            _ => {}
        }
    }
    found
}

/// Tells the gate that a call has written the static buffer of the C library which it returns.
pub(super) fn announce_static_result<'m>(call: &CallPoint<'m>, site: SiteKey, builder: &Builder<'m>) -> Result<(), PassError> {
    let (Target::External(callee), result) = (call.target, Value::from(call.instruction)) else { return Ok(()) };
    if result.ty().is_plain_pointer() && kept(&callee.name()).any(|(state, rw)| state.has_static_result() && rw.writes()) {
        builder.before(behind(call.instruction)?);
        let length = builder.select(builder.is_not_null(result), builder.u64(STATIC_RESULT.into()), builder.u64(0));
        builder.hook(&abi::GATE_RANGE, &[result, length, builder.u32(Rw::Write as u32), builder.u64(site.0)]);
    }
    Ok(())
}

/// Whether a call waits whenever it runs. The recorder sees synchronization by itself, and times calls that need not wait.
pub(super) fn waits(call: &CallPoint<'_>) -> bool {
    let Target::External(callee) = call.target else { return false };
    let name = callee.name();
    let blocks = call.external.is_some_and(|external| external.blocking == Some(Blocking::Peer) && external.sync.is_none());
    (blocks && !has(&name, Attribute::OftenReady)) || has(&name, Attribute::Yields)
}

/// Whether this is `std::cout` or its like, which may be used concurrently, or the result of inserting into one.
fn is_standard_stream(stream: Value<'_>) -> bool {
    let chain = std::iter::successors(Some(stream), |value| value.as_instruction().filter(|call| call.is_call())?.argument(0));
    chain.take(64).any(|value| value.kind() == ValueKind::LLVMGlobalVariableValueKind && value.name().starts_with("_ZSt"))
}

/// The last pointers that were stored into an object on the way to a call. Only blocks that dominate the call are searched.
fn stored_into<'m>(object: Value<'m>, call: Instruction<'m>) -> Vec<Value<'m>> {
    let bases = object.underlying_objects();
    let blocks = std::iter::successors(Some(call.block()), |block| match block.predecessors()[..] {
        [only] if only != call.block() => Some(only),
        _ => None,
    });
    let before =
        blocks.take(BLOCKS).flat_map(|block| block.instructions().take_while(|&at| at != call).collect::<Vec<_>>().into_iter().rev());
    let stores = before.filter(|instruction| instruction.opcode() == Opcode::LLVMStore).map(Value::from);
    let into_object = stores.filter(|store| store.operand(1).is_some_and(|address| address.underlying_objects() == bases));
    into_object.filter_map(|store| store.operand(0)).filter(|value| value.ty().is_plain_pointer()).take(3).collect()
}
