//! What is left of writing a plan's locks as source text. An injected lock can be revoked and a mutex cannot, so such a patch could deadlock.

use std::collections::BTreeMap;

use model::program::Program;
use model::repair::Lock;

use crate::change::SourceFile;

/// A patch with a count of what it repairs.
#[derive(Clone, Debug)]
pub struct Patch {
    /// For `patch -p1` or `git apply`, at the top of the project; empty if nothing can be written in the source.
    pub diff: String,
    /// How many locks or bugs it stands for.
    pub patched: usize,
    /// Each other one, with the reason.
    pub left_out: Vec<String>,
}

/// Leaves out every lock, since nothing here can verify a patch. Use `driver::patch`.
#[must_use]
pub fn of_plan<'l>(_: &Program, _: &BTreeMap<String, SourceFile>, locks: impl Iterator<Item = &'l Lock>) -> Patch {
    let why = "a patch is written only once it is verified; use `driver::patch`";
    Patch { diff: String::new(), patched: 0, left_out: locks.map(|lock| format!("{} ({}): {why}", lock.id, lock.variable)).collect() }
}
