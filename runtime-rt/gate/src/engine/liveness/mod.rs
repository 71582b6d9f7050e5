//! The progress monitor: detects and classifies executions that make no progress. Nothing here knows `Engine`.
//!
//! `monitor` holds its state, and is the interface for the execution loop. It finds spin loops of one thread (`spinning`), livelocks of
//! several (`rounds`, `several`), threads and tasks that wait forever (`deadlock`, `stuck_tasks`), and lost wake-ups (`wake_ups`).

pub(crate) mod deadlock;
pub(crate) mod lap;
pub(crate) mod monitor;
pub(crate) mod rounds;
pub(crate) mod several;
pub(crate) mod spinning;
pub(crate) mod stuck_tasks;
mod wake_ups;
