//! Injects a plan's locks into a module.
//!
//! - `place` maps the plan's positions to instructions, `apply` inserts the operations, and `table` builds the module that defines the
//!   locks.
//! - `accesses` adds the hooks of keyed locks, and `address` computes their keys.
//! - `glance` makes single loads optimistic, `restart` lets checks begin in read mode, `merge` joins split critical sections, and `reach`
//!   finds the code that can stay unchanged.
//! - `switches` lets locks pause, and `idle` keeps a function's original body for when its locks are off. `meetings` tells the
//!   runtime which threads come to a precaution, and with what data.
//! - In place of a lock, `atomics`, `update` and `sequence` emit atomic instructions, `memory_orders` strengthens existing ones, and
//!   `copies` gives overlapping calls their own static scratch variables.
//! - `library_mutexes` reports mutex calls that the runtime does not intercept, and `direct` finds those that it need not see.

mod accesses;
mod address;
mod apply;
mod atomics;
mod copies;
mod direct;
mod glance;
mod idle;
mod library_mutexes;
mod meetings;
mod memory_orders;
mod merge;
mod place;
mod pointed;
mod reach;
mod restart;
mod sequence;
mod switches;
mod table;
mod unlowered;
mod update;

pub(crate) use apply::{
    Glances, PlannedBody, anchored, apply, give_up_before, guard_accesses, insert_orders, keep_frames_local, listed_calls, operations_of,
    restart_checks,
};
pub(crate) use atomics::{Atomics, beside_atomics};
pub(crate) use copies::{Copies, beside_copies};
pub(crate) use idle::add_idle_bodies;
pub(crate) use library_mutexes::announce_library_mutexes;
pub(crate) use meetings::report_uses;
pub(crate) use memory_orders::strengthen;
pub(crate) use merge::merge_sections;
pub(crate) use reach::{calls_outside_regions, strip_promises_of_callers};
pub(crate) use switches::{add_switches, has_switches};
pub use table::lock_table;
pub(crate) use table::{locks_with_scopes, table_with_scopes};
pub(crate) use unlowered::unlowered;
