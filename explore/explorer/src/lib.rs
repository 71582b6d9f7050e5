//! Schedule exploration: the strategies that choose schedules, which do no I/O, and the code that runs them and analyzes their results.
//!
//! The modules are declared from the bottom layer up, and each imports only those before it.
//! The crate in `tests/simulator` has simulated programs that test them all.
//!
//! Without the `host` feature the crate is `no_std` + `alloc`: so it is linked into the program under test.
#![cfg_attr(not(feature = "host"), no_std)]

extern crate alloc;

mod base;

pub mod memory;

pub mod tree;

pub mod interface;

pub mod sampling;

pub mod systematic;

pub mod directed;

pub mod select;

pub mod guided;

mod analysis;

pub mod protocol;

#[cfg(feature = "host")]
pub mod runner;

#[cfg(feature = "host")]
pub mod parts;

#[cfg(feature = "host")]
mod report;

pub use analysis::{expectations, minimize, races, tap, violation};
pub use base::{dependence, random, threads};
#[cfg(feature = "host")]
pub use report::{compare, timeline};
