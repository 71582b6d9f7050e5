//! An interpreter of small simulated programs, so that strategies are tested without a compiler.
//!
//! In reading order: `program` (operations and their text form), `pipes` (bounded queues), `waiting` (wait queues), `thread` (per-thread
//! state), `machine` (pending and enabled events), `perform` (their effects), `explore` (drives a strategy), `oracle` (all outcomes and the
//! numbers of schedules and traces, by brute force), `generate` (random programs). `litmus` is the same for memory orders.

pub mod explore;
pub mod generate;
pub mod litmus;
pub mod machine;
pub mod oracle;
mod perform;
pub mod pipes;
pub mod program;
mod thread;
mod waiting;
