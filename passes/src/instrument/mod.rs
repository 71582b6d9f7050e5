//! Inserts the hooks of the recorder and the gate at the nodes that `extract::collect` found.
//!
//! - `escape` and `quiet` find the accesses and functions that need no hooks.
//! - `hooks` declares them, and `access` puts them around accesses and calls.
//! - `frame` identifies each activation, `cancellation` keeps its cleanups harmless, and `suspensions` splits a coroutine into activations.
//! - `handed` and `signature` find the memory passed to external functions. `assembly`, `annotations` and `libraries` handle inline
//!   assembly, ThreadSanitizer's annotations and libraries' mutexes.
//! - `inline` and `sized` make hooks cheaper, `locals` removes those that inlining proves needless, and `spin` shortens spin loops.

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
pub(crate) use frame::{WaysOut, add_frame, cover_jumps, cover_ways_out, enter};
pub(crate) use hooks::{Declared, bind_hooks_early};
pub(crate) use inline::inline_hooks;
pub(crate) use locals::unhook_locals;
pub(crate) use memory_orders::announce_orders;
pub(crate) use quiet::quiet_functions;
pub(crate) use sanitizer::for_thread_sanitizer;
pub(crate) use sized::use_sized_hooks;
pub(crate) use spin::look_once;
pub(crate) use suspensions::{OwnLocals, cover_suspensions, uncaptured_locals};
