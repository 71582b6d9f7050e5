//! What is kept of a run whose threads are followed through their calls.

mod call_stack;
pub(crate) mod channels;
pub(crate) mod follower;
pub(crate) mod race_stacks;
