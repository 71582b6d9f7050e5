//! How a run is steered: sampling, delays, and interleavings to force.

pub(crate) mod pace;
pub(crate) mod pauses;
pub(crate) mod perturb;
pub(crate) mod serial;
pub(crate) mod settings;
mod slot;
pub(crate) mod trap;
pub(crate) mod wanted;
