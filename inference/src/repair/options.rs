//! What a user may choose about the repair.

use model::repair::Repair;

use crate::config::{Budget, Config};

/// The default of [`Options::max_overhead`].
pub const DEFAULT_OVERHEAD: f64 = 5.0;

/// Nanoseconds of a run that nobody notices: the default budget is never smaller, so a short test does not price out its own repair.
pub const UNNOTICED_NS: f64 = 3_000_000.0;

/// The options of [`infer`](super::infer).
#[derive(Clone, Debug, PartialEq)]
pub struct Options {
    /// The time budget of the whole program, in percent of its run time.
    pub max_overhead: f64,
    /// A further bound on the lock operations of each variable.
    pub variable_budget: Option<Budget>,
    /// Variables that were co-accessed less often are not correlated.
    pub set_support: u64,
    /// Nor are those with a smaller share of co-accessed executions, in percent.
    pub set_confidence: u64,
    /// Of this, `support`, `confidence` and `optimizations` apply.
    pub config: Config,
}

impl Default for Options {
    fn default() -> Self {
        Self { max_overhead: DEFAULT_OVERHEAD, variable_budget: None, set_support: 1, set_confidence: 0, config: Config::default() }
    }
}

/// The nanoseconds that each percent of the budget allows in a run of this length.
pub(super) fn one_percent(baseline_ns: f64) -> f64 {
    (baseline_ns / 100.0).max(UNNOTICED_NS / DEFAULT_OVERHEAD)
}

/// The least [`Options::max_overhead`] that pays for a plan.
#[must_use]
pub fn budget_used(plan: &Repair) -> f64 {
    plan.predicted_ns() as f64 / one_percent(plan.baseline_ns as f64)
}
