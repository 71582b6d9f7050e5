//! What the profile says about variables: which are shared, which are locked already, and which belong together.

pub mod correlate;
pub(crate) mod counts;
pub(crate) mod exposure;
pub(crate) mod meeting;
pub(crate) mod observed;
