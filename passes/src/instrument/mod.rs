//! Hooks into bodies, in the order of the work: `escape` finds accesses that need none, `quiet` such functions, `hooks`
//! declares them, `frame` gives each activation its identity, `cancellation` keeps its cleanups harmless, `access` surrounds accesses and calls, `handed` finds what
//! functions outside the program are handed, `signature` what names say of that, `assembly` reads inline assembly, `annotations` those of ThreadSanitizer, `libraries` tells of their mutexes, `inline` makes hooks cheap while recording pauses, `spin` shortens loops
//! for exploration, `locals` removes the gate's hooks where inlining shows that they are needless,
//! `sized` makes the others cheaper, `suspensions` divides a coroutine into activations. Which nodes there are was collected before (`extract::collect`); nothing here walks code.

mod access;
mod annotations;
mod assembly;
mod cancellation;
mod channels;
mod escape;
mod frame;
mod handed;
mod hooks;
mod inline;
mod libraries;
mod locals;
mod memory_orders;
mod operation;
mod quiet;
mod sanitizer;
mod signature;
mod sized;
mod spin;
mod suspensions;

pub(crate) use access::{Bare, behind, instrument_nodes};
pub(crate) use cancellation::Cancellation;
pub(crate) use escape::private_addresses;
pub(crate) use frame::{WaysOut, add_frame, begin_locks, cover_jumps, cover_ways_out, enter};
pub(crate) use hooks::{Declared, bind_hooks_early};
pub(crate) use inline::inline_hooks;
pub(crate) use locals::unhook_locals;
pub(crate) use memory_orders::announce_orders;
pub(crate) use quiet::quiet_functions;
pub(crate) use sanitizer::for_thread_sanitizer;
pub(crate) use sized::use_sized_hooks;
pub(crate) use spin::look_once;
pub(crate) use suspensions::{OwnLocals, cover_suspensions, uncaptured_locals};
