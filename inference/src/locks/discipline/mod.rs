//! Locks for code that breaks the program's own locking discipline. They need no race and no failure, so they also protect code that the
//! tests run in one thread only. Such code may be right, so they are precautions unless there is a witness.
//!
//! `paths` names mutexes, `holds` says what each function has locked, and `class` what its callers have. `gaps` finds critical sections that
//! are split for nothing. `effects` and `uses` say who accesses which data, and `guard` under which lock. `fault` finds the functions that
//! lack it, unless `intent` or the `evidence` of the runs excuses them. `unguarded` makes them hold it, over their `extent`.

mod paths;

mod builders;

mod holds;

mod effects;

mod uses;

mod class;

mod intent;

mod guard;

mod fault;

mod evidence;

mod extent;

mod gaps;

mod unguarded;

mod witnessed;

mod inversions;

pub(super) use gaps::gaps;
pub(super) use holds::Holds;
pub(super) use inversions::inversions;
pub(super) use unguarded::unguarded;
pub(super) use uses::uses;
pub(super) use witnessed::witnessed;
