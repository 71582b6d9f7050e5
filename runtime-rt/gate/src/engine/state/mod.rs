//! The data that the engine and its fibers hold. Nothing here knows `Engine`.

pub(crate) mod destroyed_objects;
pub(crate) mod fault;
pub(crate) mod fiber;
pub(crate) mod freed;
pub(crate) mod guide;
pub(crate) mod habit_set;
pub(crate) mod library;
pub(crate) mod lock_order;
mod multi_lock;
pub(crate) mod named;
pub(crate) mod once;
pub(crate) mod pieces;
pub(crate) mod prefix;
pub(crate) mod recorder;
pub(crate) mod rounds;
pub(crate) mod spinning;
pub(crate) mod thread_name;
pub(crate) mod tracing;
