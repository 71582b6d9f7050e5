//! Re-exports that keep the released paths of moved items working. The top-level `infer` and `pipeline` belong to the `--paper` algorithm.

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

/// The default engine, for plans without classes: all their locks are always on.
pub mod repair {
    use model::certificate::Certificate;
    use model::constraint::Constraint;
    use model::ids::SiteKey;
    use model::observation::Observations;
    use model::program::Program;
    use model::repair::{REPAIR_SCHEMA, Repair};

    pub use crate::decide::lock_order;
    use crate::decide::{self, Decided, NOWHERE};
    pub use crate::options::Options;
    pub use crate::policy::{DEFAULT_OVERHEAD, UNNOTICED_NS};
    pub use crate::rules::{Rule, Rules, Selector};

    /// The result of [`infer`].
    #[derive(Clone, Debug)]
    pub struct Decision {
        /// The locks to inject.
        pub plan: Repair,
        /// What the checker established.
        pub certificate: Certificate,
        /// The rules, by their place in the options, that select no pair.
        pub unused_rules: Vec<usize>,
        /// The constraints that the plan does not enforce, likewise.
        pub unenforced: Vec<usize>,
    }

    /// Infers a plan for `build` of `program`, and has the checker certify what it can.
    #[must_use]
    pub fn infer(program: &Program, observations: &Observations, build: &str, options: &Options) -> Decision {
        let Decided { plan, unused_rules, unenforced, .. } = decide::infer(program, observations, build, options, NOWHERE);
        let mut plan = Repair { schema: REPAIR_SCHEMA, ..plan.plan }.into();
        let certificate = decide::certify(&decide::analyzed(program).0, &mut plan);
        Decision { plan: plan.plan, certificate, unused_rules, unenforced }
    }

    /// Says for each site why it has a lock or none.
    #[must_use]
    pub fn explain(program: &Program, observations: &Observations, options: &Options, sites: &[SiteKey]) -> String {
        decide::explain(program, observations, options, NOWHERE, sites)
    }

    /// Checks a plan that may have been edited.
    #[must_use]
    pub fn check(program: &Program, repair: &Repair) -> Certificate {
        decide::check(program, &repair.clone().into())
    }

    /// Those of some constraints that a plan can enforce.
    #[must_use]
    pub fn enforceable(program: &Program, observations: &Observations, constraints: Vec<Constraint>) -> Vec<Constraint> {
        let proposals = decide::proposals(program, observations, &Options::default(), constraints);
        proposals.into_iter().filter(|proposal| proposal.pairs.is_empty()).map(|proposal| proposal.constraint).collect()
    }

    /// The least [`Options::max_overhead`] that pays for a plan.
    #[must_use]
    pub fn budget_used(plan: &Repair) -> f64 {
        (plan.predicted_ns() - plan.fixed_ns) as f64 / (plan.baseline_ns as f64 / 100.0).max(UNNOTICED_NS / DEFAULT_OVERHEAD)
    }
}

impl crate::remedy::Execution {
    /// Analyzes a trace in the flat form.
    #[must_use]
    pub fn of(code: &crate::remedy::UserCode<'_>, trace: &[model::trace::Entry]) -> Self {
        Self::of_records(code, &model::trace::Entry::to_records(trace, model::ids::ThreadId(1)))
    }
}
