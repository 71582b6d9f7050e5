//! A program and the files that atomfix keeps about it.

pub(crate) mod captured;
pub(crate) mod certificate;
pub(crate) mod collisions;
pub(crate) mod command;
pub(crate) mod constraints;
mod entries;
pub(crate) mod failures;
mod folder;
pub(crate) mod functions;
pub(crate) mod implicated;
pub(crate) mod invocations;
pub(crate) mod linked;
mod memory_orders;
pub(crate) mod mutexes;
pub(crate) mod overlapped;
mod plans;
pub(crate) mod private;
pub(crate) mod profiles;
pub(crate) mod progress;
pub(crate) mod promises;
pub(crate) mod settings;
pub(crate) mod swapped;
pub(crate) mod unrepaired;
pub(crate) mod witnesses;

pub(crate) use folder::{Project, cannot_write};
pub use plans::plan_in;
pub(crate) use plans::{parse_plan, plan_text};
pub(crate) use private::environment;
pub(crate) use profiles::{layout, load};
