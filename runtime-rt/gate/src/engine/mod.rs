//! The engine: fibers, executions and how they are started.
//!
//! The folders are declared from the bottom layer up, and each imports only those before it. Those below `runtime` are the parts
//! that `Engine` is made of, each with its data and its logic. Those above work on the whole.

pub(crate) mod host;

pub(crate) mod kernel;

pub(crate) mod undo;

pub(crate) mod unmodeled;

pub(crate) mod record;

pub(crate) mod liveness;

pub(crate) mod process;

pub(crate) mod peers;

pub(crate) mod runtime;

pub(crate) mod libraries;

pub(crate) mod points;

pub(crate) mod time;

pub(crate) mod syscalls;

pub(crate) mod traps;

pub(crate) mod overlap;

pub(crate) mod serving;

pub(crate) mod execution;

pub(crate) mod drivers;

pub(crate) mod search;
