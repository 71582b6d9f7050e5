//! Runs the phases of the repair in order.

use std::cell::LazyCell;

use model::certificate::{Certificate, LockTitle};
use model::constraint::Constraint;
use model::ids::SiteKey;
use model::observation::Observations;
use model::program::Program;
use model::repair::{Repair, Tier};

use crate::calls::program_lock::ProgramLocks;
use crate::check::judge_repair;
use crate::context::Context;
use crate::locks::group::Group;
use crate::locks::order::Nesting;
use crate::locks::select::select;
use crate::options::Options;
use crate::pairs;
use crate::pairs::candidate::Candidate;
use crate::pairs::loops::Loops;
use crate::plan::{emit, orders};
use crate::pointers::indirect::resolved;
use crate::pointers::points_to::PointsTo;
use crate::pointers::wrapper::unwrapped;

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
    decide(program, observations, options, |context, nesting, groups, candidates| {
        let mut repair = emit::repair(context, nesting, groups, candidates, build);
        let (certificate, tiers) = judge_repair(context.code.program, &repair);
        let pairs = repair.locks.iter_mut().flat_map(|lock| &mut lock.pairs);
        pairs.zip(tiers).for_each(|(pair, tier): (_, Tier)| pair.tier = tier);
        let unenforced = (0..).zip(can_enforce(context, &options.constraints)).filter(|(_, can)| !can).map(|(n, _)| n).collect();
        Decision { plan: repair, certificate, unused_rules: pairs::ruled::unused(context, candidates), unenforced }
    })
}

/// Those of some constraints that a plan can enforce.
#[must_use]
pub fn enforceable(program: &Program, observations: &Observations, constraints: Vec<Constraint>) -> Vec<Constraint> {
    let ((program, points_to), options) = (analyzed(program), Options::default());
    let can = can_enforce(&Context::of(&program, &points_to, observations, &options), &constraints);
    constraints.into_iter().zip(can).filter(|(_, can)| *can).map(|(constraint, _)| constraint).collect()
}

fn can_enforce(context: &Context<'_>, constraints: &[Constraint]) -> Vec<bool> {
    let loops = LazyCell::new(|| Loops::of(context));
    let can = |constraint| {
        orders::order(&context.code, constraint).is_some() || pairs::constrained::regions(context, &loops, constraint).is_some()
    };
    constraints.iter().map(can).collect()
}

/// Says for each site why it has a lock or none.
#[must_use]
pub fn explain(program: &Program, observations: &Observations, options: &Options, sites: &[SiteKey]) -> String {
    decide(program, observations, options, |context, _, groups, candidates| {
        sites.iter().map(|&site| crate::plan::explain::explain(context, groups, candidates, site)).collect()
    })
}

/// The edges of a plan's lock-order graph.
#[must_use]
pub fn lock_order(program: &Program, repair: &Repair) -> Vec<[LockTitle; 2]> {
    crate::check::lock_order(&analyzed(program).0, &repair.plan())
}

/// Checks a plan that may have been edited.
#[must_use]
pub fn check(program: &Program, repair: &Repair) -> Certificate {
    judge_repair(&analyzed(program).0, repair).0
}

fn analyzed(program: &Program) -> (Program, PointsTo) {
    let program = unwrapped(program);
    let points_to = PointsTo::of(&program);
    (resolved(&program, &points_to), points_to)
}

fn decide<T>(
    program: &Program,
    observations: &Observations,
    options: &Options,
    report: impl FnOnce(&Context<'_>, &Nesting<'_>, &[Group], &[Candidate]) -> T,
) -> T {
    let (program, points_to) = analyzed(program);
    let context = Context::of(&program, &points_to, observations, options);
    let mut candidates = pairs::candidates(&context);
    let program_locks = ProgramLocks::of(&program, &context.code.calls, &context.code.flows);
    let (groups, nesting) = select(&context, &program_locks, &mut candidates);
    report(&context, &nesting, &groups, &candidates)
}
