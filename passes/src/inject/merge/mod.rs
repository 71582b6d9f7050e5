//! Merges a split critical section at compile time, as a source patch would: the mutex stays locked between the parts, with no runtime
//! call.
//!
//! This is lock coarsening, as in a JIT compiler. It only forbids schedules, and cannot add a wait: between the removed unlock and lock,
//! the thread runs straight-line code that does not synchronize. Where that cannot be proved, the runtime reserves the mutex for the thread
//! until the atomic region (the *scope*) ends. Builds for the gate keep the scope's hooks, which forbid the same schedules.
//!
//! `scope` finds the code in a lock's scopes, and `gap` the unlocks in it that can be deferred. `check` proves that the merged sections
//! end, and `defer` changes the code.

mod check;
mod defer;
mod gap;
mod scope;

pub(crate) use defer::merge_sections;
