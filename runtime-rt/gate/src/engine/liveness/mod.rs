//! Detects threads that spin or retry without making progress.

pub(crate) mod circle;
pub(crate) mod endless;
pub(crate) mod several;
pub(crate) mod stuck_tasks;
pub(crate) mod waits;
