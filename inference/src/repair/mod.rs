//! The default inference: from passing and failing runs, recorded by operation, to a plan that stays within a time budget.
//!
//! It shares pointer analysis, lock placement and the checker with the paper's algorithm (`crate::pipeline`). A module imports only
//! those declared before it.

mod rules;

mod options;

mod observed;

mod context;

mod pairs;

mod locks;

mod orders;

mod emit;

mod explain;

mod pipeline;

pub use options::{DEFAULT_OVERHEAD, Options, UNNOTICED_NS, budget_used};
pub use pipeline::{Decision, check, enforceable, explain, infer, lock_order};
pub use rules::{Rule, Rules, Selector};
