//! What is known about calls of uninstrumented libraries, and what they print.

pub(crate) mod callees;
pub(crate) mod expected;
pub(crate) mod extents;
pub(super) mod kept;
pub(crate) mod known_streams;
pub(crate) mod printed;
