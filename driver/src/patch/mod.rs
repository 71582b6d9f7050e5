//! Finds a source patch for each bug: `report::patch` proposes, and each proposal is compiled and explored without injected locks.

mod stored;

mod workspace;

mod harm;

mod verify;

mod memory_orders;

mod search;

mod stage;

mod compat;

pub use compat::find_and_patch_in;
pub use stage::{Options, find_and_patch, find_and_patch_with, patch, refuse_output, remember, spare_output};
pub(crate) use stage::{knows_arguments, root};
pub(crate) use stored::known;
