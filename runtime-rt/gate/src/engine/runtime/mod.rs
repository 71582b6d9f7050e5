//! `Engine` itself, and the services that every layer above uses: the program's heap, race detection, the memory model, debugger stops.

pub(crate) mod circle;
pub(crate) mod debugger;
mod following;
pub(crate) mod groups;
pub(crate) mod habits;
pub(crate) mod heap;
pub(crate) mod instance;
pub(crate) mod memory;
mod orders;
mod rest;
mod tracing;
mod warnings;
