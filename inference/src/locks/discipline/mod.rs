//! Locks for code that breaks the program's own locking discipline. They need no race and no failure, so they also protect code that the
//! tests run in one thread only. Such code may be right, so they are precautions unless there is a witness.
//!
//! `paths` names mutexes, `holds` says what each function has locked, and `class` what its callers have. `gaps` finds critical sections that
//! are split for nothing. `effects` and `uses` say who accesses which data, and `guard` under which lock. `fault` finds the functions that
//! lack it outside of its `set_up`. `unguarded` makes the likely ones hold it over their `extent`, unless the `evidence` of the runs clears
//! them. `suspects` lists all of them for other commands.

mod paths;

mod builders;

mod holds;

mod effects;

mod uses;

mod class;

mod set_up;

mod guard;

mod fault;

mod evidence;

mod extent;

mod gaps;

mod unguarded;

mod siblings;

mod witnessed;

mod inversions;

pub(crate) mod suspects;

pub(super) use gaps::gaps;
pub(super) use holds::Holds;
pub(super) use inversions::inversions;
pub(super) use unguarded::unguarded;
pub(super) use uses::uses;
pub(super) use witnessed::witnessed;
