//! Released paths of items that now live elsewhere. At the root, `infer` and `pipeline` are those of the paper's engine.

pub use crate::base::{flow, sets};
pub use crate::calls::{early, ends, program_lock, reach, summary};
pub use crate::paper::admission::{admit, budget, joint, weaken};
pub use crate::paper::evidence::{correlate, exposure, meeting};
pub use crate::paper::optimize::lift;
pub use crate::paper::order::{hoist, program_cycle};
pub use crate::paper::output::emit;
pub use crate::paper::output::statistics::{self, Statistics};
pub use crate::paper::pipeline::{Inferred, check_plan, infer};
pub use crate::paper::{optimize, order, pipeline, resolve};
pub use crate::place::{constraint, operation};
pub use crate::pointers::{indirect, points_to, wrapper};
pub use crate::variables::{access, explain, variable};

/// Lock placement in the paper's engine.
pub mod placement {
    pub use crate::paper::placement::{Placements, Spot, constraints, place_all, remove};
    pub use crate::place::{constraint, operation};
}

/// The default engine.
pub mod repair {
    pub use crate::decide::{Decision, check, enforceable, explain, infer, lock_order};
    pub use crate::options::{DEFAULT_OVERHEAD, Options, UNNOTICED_NS, budget_used};
    pub use crate::rules::{Rule, Rules, Selector};
}

impl crate::remedy::Execution {
    /// Analyzes a trace in the flat form.
    #[must_use]
    pub fn of(code: &crate::remedy::UserCode<'_>, trace: &[model::trace::Entry]) -> Self {
        Self::of_records(code, &model::trace::Entry::to_records(trace, model::ids::ThreadId(1)))
    }
}
