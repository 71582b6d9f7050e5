//! Claims for *witnesses*: calls that failed when overlapped.

mod cluster;
mod object;
mod siblings;

pub(crate) use cluster::{claims, leave_to_loads};
