//! The link to the `atomfix` process: the control page, reports of failures, and the engine's own memory.

pub(crate) mod arena;
pub(crate) mod control;
pub(crate) mod descriptors;
pub(crate) mod early;
pub(crate) mod failure;
pub(crate) mod keeper;
pub(crate) mod panic;
pub(crate) mod real;
