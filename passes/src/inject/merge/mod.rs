//! Compiles a split critical section as its patch: the mutex stays locked between its parts, and no runtime is called.
//!
//! This is lock coarsening, as a JIT compiler does it. It only forbids schedules, and cannot add a wait: between the unlock and the lock
//! that it drops, the thread runs straight-line code that synchronizes with nobody. Where that cannot be shown, the runtime reserves the
//! mutex as before. Gated builds keep the scope, which forbids the same schedules.
//!
//! `scope` finds the code in a lock's scopes, `gap` the unlocks in it that can be put off, `check` proves that the joined holds end,
//! and `defer` changes the code.

mod check;
mod defer;
mod gap;
mod scope;

pub(crate) use defer::merge_sections;
