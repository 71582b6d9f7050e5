//! The progress monitor: whether an execution gets on, and what the failure is if it does not. Nothing here knows `Engine`.
//!
//! `monitor` has its state, and is what the loop of an execution asks. It finds one thread that spins (`spinning`), several that go round
//! together (`rounds`, `several`), threads and tasks that wait forever (`deadlock`, `stuck_tasks`), and lost wake-ups (`wake_ups`).

pub(crate) mod deadlock;
pub(crate) mod lap;
pub(crate) mod monitor;
pub(crate) mod rounds;
pub(crate) mod several;
pub(crate) mod spinning;
pub(crate) mod stuck_tasks;
mod wake_ups;
