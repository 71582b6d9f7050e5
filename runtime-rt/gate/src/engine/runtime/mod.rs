//! `Engine` itself, and the services that every layer above uses: the program's heap, race detection, the memory model, debugger stops.

pub(crate) mod circle;
pub(crate) mod debugger;
pub(crate) mod fault;
pub(crate) mod fiber;
mod following;
pub(crate) mod groups;
pub(crate) mod habits;
pub(crate) mod heap;
pub(crate) mod instance;
mod kept;
pub(crate) mod lifetimes;
pub(crate) mod memory;
mod orders;
pub(crate) mod prebuilt;
pub(crate) mod prefix;
mod rest;
pub(crate) mod sampling;
pub(crate) mod served;
mod tracing;
mod warnings;
