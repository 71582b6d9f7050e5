//! The independent checker. It takes a program, a plan and the memory locations that each lock protects, simulates the plan's lock
//! operations along control-flow paths, and returns a certificate of what it proved. It shares no code with the phases that made the plan.
//!
//! Invariant: `Certificate::checked` is true only if no violation was found.

pub mod calls;
mod components;
pub mod coverage;
pub mod early;
mod keyed;
pub mod machine;
mod mechanisms;
pub mod order;
mod repair;
pub mod scene;
pub mod spin;

mod verdict;
mod ways_out;

pub use mechanisms::unproven;
pub use repair::{judge_plan, lock_order};
pub use verdict::{Verdict, check, judge};
