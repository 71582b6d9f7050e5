//! What a program tells ThreadSanitizer, passed on to the gate's race detector: functions that are exempt, and the calls of
//! `sanitizer/tsan_interface.h` and of the dynamic annotations. The calls stay.

use model::abi;
use model::ids::SiteKey;
use model::pair::Rw;

use super::hooks::Declared;
use crate::extract::CallPoint;
use crate::llvm::{Builder, Function};

const ACQUIRE: u32 = Rw::Read as u32 | abi::KIND_ATOMIC;
const RELEASE: u32 = Rw::Write as u32 | abi::KIND_ATOMIC;

/// The bits of `kind` that the accesses of a function have for the gate.
pub(super) fn marks(function: Function<'_>) -> u32 {
    if function.has("disable_sanitizer_instrumentation") || function.has_string("no_sanitize_thread") { abi::KIND_UNCHECKED } else { 0 }
}

/// The `kind` of an annotation, and its arguments that are an address and a length. The dynamic ones take a file and a line first.
pub(super) fn meaning(callee: &str) -> Option<(u32, Option<u8>, Option<u8>)> {
    Some(match callee {
        "__tsan_acquire" => (ACQUIRE, Some(0), None),
        "__tsan_release" => (RELEASE, Some(0), None),
        "AnnotateHappensAfter" => (ACQUIRE, Some(2), None),
        "AnnotateHappensBefore" => (RELEASE, Some(2), None),
        "AnnotateBenignRace" => (abi::KIND_BENIGN, Some(2), None),
        "AnnotateBenignRaceSized" => (abi::KIND_BENIGN, Some(2), Some(3)),
        "AnnotateIgnoreReadsBegin" | "AnnotateIgnoreWritesBegin" => (abi::KIND_IGNORE, None, None),
        "AnnotateIgnoreReadsEnd" | "AnnotateIgnoreWritesEnd" => (abi::KIND_HEED, None, None),
        _ => return None,
    })
}

/// Adds the hook of a call that is an annotation.
pub(super) fn announce<'m>(call: &CallPoint<'m>, site: SiteKey, builder: &Builder<'m>, declared: Declared<'m>) {
    let Some((kind, address, length)) = meaning(&call.instruction.called().name()) else { return };
    let (module, argument) = (declared.module(), |index| call.instruction.argument(index));
    let address = address.map_or(Some(module.zero(module.pointer())), argument);
    let Some(address) = address.filter(|address| address.ty().is_plain_pointer()) else { return };
    builder.before(call.instruction);
    let length = length.and_then(argument).filter(|length| length.ty().integer_bits().is_some());
    let length =
        length.map_or_else(|| declared.u64((kind == abi::KIND_BENIGN).into()), |length| builder.resize(length, module.integer(64)));
    builder.call(declared.hook(&abi::GATE_RANGE), &[address, length, declared.u32(kind), declared.u64(site.0)]);
}
