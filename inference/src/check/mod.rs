//! The independent checker. It takes a program, a plan and the memory locations that each lock protects, simulates the plan's lock
//! operations along control-flow paths, and returns a certificate of what it proved. It shares no code with the phases that made the plan.
//!
//! Invariant: `Certificate::checked` is true only if no violation was found.

mod calls;
mod components;
mod coverage;
mod early;
mod held;
mod keyed;
pub(crate) mod machine;
mod mechanisms;
mod order;
mod repair;
mod scene;
mod spin;

mod verdict;
mod ways_out;

pub use mechanisms::unproven;
pub use repair::{judge_plan, lock_order};
pub use verdict::{Verdict, check, judge};
