//! The model of injected locks, as `docs/internals/locks.md` defines them.
//!
//! In reading order: who holds what (`holds`), locks that are keyed by object or by mutex (`scopes`), and when a hold ends before its
//! region does (`revoke`).

mod holds;
mod revoke;
mod scopes;

pub(crate) use holds::{Hold, Holds, Kind, Lost};
pub(crate) use revoke::Lap;
pub(crate) use scopes::RESERVED;
