//! Memory orders: random litmus tests against the axioms (`litmus`), and lock-free structures with one order weakened (`mutants`).

mod litmus;
mod mutants;
mod run;

pub use run::{Settings, run};
