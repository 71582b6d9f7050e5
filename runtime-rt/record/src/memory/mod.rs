//! Shadow memory: the last accesses to each word, the activations that made them, and the blocks that they lie in.

pub(crate) mod cache;
pub(crate) mod cell;
pub(crate) mod change;
pub(crate) mod frame;
pub(crate) mod held;
pub(crate) mod passed;
pub(crate) mod pool;
pub(crate) mod quarantine;
pub(crate) mod shadow;
pub(crate) mod starts;
pub(crate) mod witness;
