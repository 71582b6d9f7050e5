//! Claims for *witnesses*: calls that failed when overlapped. `statics` claims the like of their parties where no witness has shown any.

mod cluster;
mod fields;
mod libc;
mod object;
mod parameters;
mod siblings;
pub(crate) mod statics;

pub(crate) use cluster::{claims, guess, leave_to_loads};
