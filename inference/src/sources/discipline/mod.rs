//! Claims for code that breaks the program's own locking discipline. They need no observed race or failure, so they also protect code
//! that the tests run in one thread only.
//!
//! `guard` infers the mutex that protects each datum of the table of `uses`. `fault` finds the functions that lack
//! this mutex, also only at a check (`recheck`), and `unguarded` claims a part of each likely one (`extent`), unless the runs clear it (`seen`). `gaps` claims needlessly
//! split critical sections. `suspects` lists all findings for other commands.

pub(crate) mod guard;

mod recheck;

mod fault;
pub(crate) mod seen;

pub(crate) mod extent;
pub(crate) mod gaps;
pub(crate) mod suspects;
pub(crate) mod unguarded;
