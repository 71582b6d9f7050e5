//! What a user may choose about the repair.

use std::collections::BTreeSet;

use model::constraint::Constraint;
use model::ids::SiteKey;

use crate::config::{Budget, Config};
use crate::policy::DEFAULT_OVERHEAD;
use crate::rules::Rules;

/// The options of the default engine.
#[derive(Clone, Debug)]
pub struct Options {
    /// What precautions may add to the run time, in percent.
    pub max_overhead: f64,
    /// A further bound on the lock operations of each variable.
    pub variable_budget: Option<Budget>,
    /// Variables that were co-accessed less often are not correlated.
    pub set_support: u64,
    /// Nor are those with a smaller share of co-accessed executions, in percent.
    pub set_confidence: u64,
    /// Of this, `support`, `confidence` and `optimizations` apply.
    pub config: Config,
    /// Pairs to ignore, require or correlate.
    pub rules: Rules,
    /// What failing schedules have shown to be needed.
    pub constraints: Vec<Constraint>,
    /// The frontiers of pairs whose interleaving has led to a failure.
    pub implicated: BTreeSet<[SiteKey; 2]>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            max_overhead: DEFAULT_OVERHEAD,
            variable_budget: None,
            set_support: 1,
            set_confidence: 0,
            config: Config::default(),
            rules: Rules::default(),
            constraints: Vec::new(),
            implicated: BTreeSet::new(),
        }
    }
}
