//! Runs a server against its recorded clients (`docs/internals/servers.md`).

pub(crate) mod snapshot;
pub(crate) mod start;
pub(crate) mod turns;
pub(crate) mod worker;
