//! What is listed of a test with call stacks, and the suppressions that match those.

pub(super) mod suppressions;

pub(super) mod inversions;
pub(crate) mod races;
pub(super) mod sanitized;
pub(super) mod warnings;

pub(super) mod lines;
