//! What a program tells ThreadSanitizer, passed on to the gate's race detector: functions that are exempt, and the calls of
//! `sanitizer/tsan_interface.h` and of the dynamic annotations. The calls stay.

use model::abi;
use model::ids::SiteKey;
use model::pair::Rw;

use crate::extract::CallPoint;
use crate::llvm::{Builder, Function, Instruction, Opcode, Value};

const ACQUIRE: u32 = Rw::Read as u32 | abi::KIND_ATOMIC;
const RELEASE: u32 = Rw::Write as u32 | abi::KIND_ATOMIC;

/// The bits of `kind` that the accesses of a function have for the gate.
pub(super) fn marks(function: Function<'_>) -> u32 {
    if is_exempt_from_sanitizers(function) { abi::KIND_UNCHECKED } else { 0 }
}

pub(crate) fn is_exempt_from_sanitizers(function: Function<'_>) -> bool {
    function.has("disable_sanitizer_instrumentation") || function.has_string("no_sanitize_thread")
}

/// If an access stores a virtual table pointer, announces that pointer. Returns the bits of `kind` that the access gets for it.
///
/// A destructor stores its own table again before its body can wait for the threads that still make virtual calls.
pub(super) fn announce_table<'m>(access: Instruction<'m>, site: SiteKey, builder: &Builder<'m>) -> u32 {
    // Without optimization clang does not mark such a store. The prefix is the C++ ABI's for virtual tables.
    let is_table = |value: &Value<'m>| {
        access.is_vtable_pointer()
            || (value.constant_opcode().is_some() && value.operand(0).is_some_and(|table| table.name().starts_with("_ZTV")))
    };
    let stored = Value::from(access).operand(0).filter(|value| access.opcode() == Opcode::LLVMStore && value.ty().is_plain_pointer());
    let Some(table) = stored.filter(is_table) else { return 0 };
    builder.hook(&abi::GATE_RANGE, &[table, builder.u64(0), builder.u32(abi::KIND_VTABLE), builder.u64(site.0)]);
    abi::KIND_VTABLE
}

/// The `kind` of an annotation, and its arguments that are an address and a length. The dynamic ones take a file and a line first.
pub(super) fn meaning(callee: &str) -> Option<(u32, Option<u8>, Option<u8>)> {
    Some(match callee {
        "__tsan_acquire" => (ACQUIRE, Some(0), None),
        "__tsan_release" => (RELEASE, Some(0), None),
        "AnnotateHappensAfter" | "AnnotateRWLockAcquired" => (ACQUIRE, Some(2), None),
        "AnnotateHappensBefore" | "AnnotateRWLockReleased" => (RELEASE, Some(2), None),
        "AnnotateBenignRace" => (abi::KIND_BENIGN, Some(2), None),
        "AnnotateBenignRaceSized" => (abi::KIND_BENIGN, Some(2), Some(3)),
        "AnnotateIgnoreReadsBegin" | "AnnotateIgnoreWritesBegin" => (abi::KIND_IGNORE, None, None),
        "AnnotateIgnoreReadsEnd" | "AnnotateIgnoreWritesEnd" => (abi::KIND_HEED, None, None),
        _ => return None,
    })
}

/// Adds the hook of a call that is an annotation.
pub(super) fn announce<'m>(call: &CallPoint<'m>, site: SiteKey, builder: &Builder<'m>) {
    let Some((kind, address, length)) = meaning(&call.instruction.called().name()) else { return };
    let (module, argument) = (builder.module, |index| call.instruction.argument(index));
    let address = address.map_or(Some(module.zero(module.pointer())), argument);
    let Some(address) = address.filter(|address| address.ty().is_plain_pointer()) else { return };
    builder.before(call.instruction);
    let length = length.and_then(argument).filter(|length| length.ty().integer_bits().is_some());
    let length = length.map_or_else(|| builder.u64((kind == abi::KIND_BENIGN).into()), |length| builder.resize(length, module.integer(64)));
    builder.hook(&abi::GATE_RANGE, &[address, length, builder.u32(kind), builder.u64(site.0)]);
}
