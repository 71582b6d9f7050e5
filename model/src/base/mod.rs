//! Identifiers, source positions, the atomicity lattice, memory orders, and the framing of stored files.

pub mod ids;
pub mod memory;
pub mod pair;
pub mod site;
pub mod wire;
