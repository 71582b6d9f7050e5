//! Runs one execution, on stacks and TLS blocks borrowed from parked threads.

pub(crate) mod fibers;
pub(crate) mod lenders;
mod repeat;
mod reset;
mod reuse;
mod reviews;
pub(crate) mod run;
