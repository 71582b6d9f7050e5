//! Repairs of code that breaks the program's own locking discipline. They need no race and no failure, so they also protect code that the
//! tests run in one thread only.
//!
//! `holds` says what each function has locked, and `class` what its callers have. `gaps` finds critical sections that are split for nothing, and `unguarded` updates
//! that lack the lock which the other updates of the same memory hold, unless `intent` excuses them.

mod holds;

mod class;

mod intent;

mod gaps;

mod unguarded;

pub(super) use gaps::gaps;
pub(super) use holds::Holds;
pub(super) use unguarded::unguarded;
