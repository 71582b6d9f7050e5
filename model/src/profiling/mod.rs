//! What profiled runs are asked to do, and what they record.

pub mod conflict;
pub mod correlation;
pub mod counters;
pub mod delays;
#[cfg(feature = "serde")]
pub mod observation;
pub mod pauses;
pub mod profile;
pub mod recording;
pub mod wanted;
