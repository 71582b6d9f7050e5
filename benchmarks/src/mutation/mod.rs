//! The mutation benchmark: break one critical section of a real program, and see whether `profile` and `harden` repair it.
//!
//! `operators` edits source text, `subject` lists the programs and their tests, `build` compiles them, `screen` finds the mutants that
//! mostly pass but can fail, `trial` tries to repair one, `patch` to patch it, `long` compares strategies on it, and `score` runs the phases and counts.
//! `planted` puts such mutants into whole packages, and compares `atomfix test` with ThreadSanitizer on them.

mod build;
mod long;
pub(crate) mod operators;
mod patch;
pub mod planted;
pub mod score;
pub(crate) mod screen;
mod subject;
mod trial;
