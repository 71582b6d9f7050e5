//! Detects threads that spin or retry without making progress.

pub(crate) mod circle;
pub(crate) mod several;
