//! Identifiers, source positions, the atomicity lattice, and the framing of stored files.

pub mod ids;
pub mod pair;
pub mod site;
pub mod wire;
