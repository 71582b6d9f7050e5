//! A plan's locks into a module: `place` turns the plan's places into instructions, `apply` inserts the operations, `glance`
//! makes those cheap that guard one load, `accesses` adds the hooks of keyed locks and `address` finds what they take, `reach` says what can stay as it was,
//! `switches` lets locks pause, `merge` makes one critical section of a split one, `table` makes the module that defines the locks. `atomics`, `update` and `sequence` make atomic instructions in
//! the place of a lock, and `memory_orders` strengthens those that there are. `library_mutexes` announces calls that the runtime has no
//! stand-in for, `direct` finds those that need none, and `idle` keeps a function's original body for when its locks are off.
//! `copies` gives each thread its own static scratch variables.

mod accesses;
mod address;
mod apply;
mod atomics;
mod copies;
mod direct;
mod glance;
mod idle;
mod library_mutexes;
mod memory_orders;
mod merge;
mod place;
mod pointed;
mod reach;
mod sequence;
mod switches;
mod table;
mod unlowered;
mod update;

pub(crate) use apply::{
    Glances, PlannedBody, anchored, apply, give_up_before, guard_accesses, insert_orders, keep_frames_local, listed_calls, operations_of,
};
pub(crate) use atomics::{Atomics, beside_atomics};
pub(crate) use copies::{add_copies, beside_copies};
pub(crate) use idle::add_idle_bodies;
pub(crate) use library_mutexes::{LibraryMutexes, announce_library_mutexes};
pub(crate) use memory_orders::strengthen;
pub(crate) use merge::merge_sections;
pub(crate) use reach::{calls_outside_regions, strip_promises_of_callers};
pub(crate) use switches::{add_switches, has_switches};
pub use table::{hardening_table, lock_table};
pub(crate) use table::{locks_with_scopes, table_with_scopes};
pub(crate) use unlowered::unlowered;
