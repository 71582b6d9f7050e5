//! Adds locks to code that breaks the program's own locking discipline. This needs no observed race or failure, so it also protects code
//! that the tests run in one thread only. Such code may be correct, so the locks are precautions unless two calls failed when overlapped.
//!
//! `paths` identifies mutexes, `holds` says which ones a function holds, and `class` which ones its callers hold. `gaps` finds needlessly
//! split critical sections. `effects` and `uses` say who accesses which data, and `guard` infers the mutex that protects it. `fault` finds
//! the functions that lack this mutex, except in initialization and teardown (`set_up`). `unguarded` adds a lock over part of each likely
//! bug's function (`extent`), unless the runs clear it (`evidence`). These locks end at `callbacks`. `suspects` lists all
//! findings for other commands.

mod paths;

mod builders;

mod holds;

mod effects;

mod uses;

mod class;

mod callbacks;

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
