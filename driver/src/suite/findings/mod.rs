//! A test's findings that are reported with call stacks, such as data races and lock-order inversions, and their suppressions.

pub(super) mod suppressions;

pub(super) mod inversions;
pub(crate) mod races;
pub(super) mod sanitized;
pub(super) mod warnings;

pub(super) mod lines;
