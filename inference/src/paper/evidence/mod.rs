//! What the profile says about variables: which are shared, which are locked already, and which belong together.

pub mod correlate;
pub mod exposure;
pub mod meeting;
pub(crate) mod observed;
