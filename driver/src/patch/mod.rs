//! Finds a source patch for each bug: `report::patch` proposes, and each proposal is compiled and explored without injected locks.

mod stored;

mod workspace;

mod harm;

mod verify;

mod memory_orders;

mod search;

mod stage;

pub(crate) use stage::root;
pub use stage::{Options, find_and_patch, find_and_patch_in, patch, refuse_output, remember, spare_output};
pub(crate) use stored::known;
