//! What is kept of an execution while it runs: its schedule, its trace, and what searches and reports need. Nothing here knows `Engine`.

mod call_stack;
pub(crate) mod channels;
pub(crate) mod coverage;
pub(crate) mod follower;
pub(crate) mod guide;
pub(crate) mod lock_order;
pub(crate) mod pieces;
pub(crate) mod race_stacks;
pub(crate) mod recorder;
mod sample;
pub(crate) mod steps;
pub(crate) mod unconfirmed;
