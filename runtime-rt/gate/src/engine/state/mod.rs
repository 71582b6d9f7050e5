//! The data that the engine and its fibers hold. Nothing here knows `Engine`.

pub(crate) mod destroyed_objects;
pub(crate) mod fault;
pub(crate) mod fiber;
pub(crate) mod freed;
pub(crate) mod habit_set;
pub(crate) mod library;
pub(crate) mod named;
pub(crate) mod once;
pub(crate) mod prefix;
pub(crate) mod thread_name;
