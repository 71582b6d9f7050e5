//! Object locks and reservations in this process: `protocol::keyed` with a table, futexes and counters.

pub(crate) mod wait;

pub mod hooks;
pub(crate) mod reserve;
pub(crate) mod stuck;
pub(crate) mod takers;
