//! Runs the phases of the default engine in order.

use std::collections::BTreeSet;

use model::certificate::{Certificate, LockTitle};
use model::constraint::Constraint;
use model::evidence::Evidence;
use model::ids::{LockId, SiteKey};
use model::observation::Observations;
use model::plan::{Class, Lock, Plan, Risk};
use model::program::Program;
use predictor::ordered::{Gather, set_of};

use crate::check::judge_plan;
use crate::context::Context;
use crate::evidence;
pub use crate::locate::{Locator, MutexCalls, NOWHERE, Progress, STEPS, Sought, Target};
use crate::locks::select::{Selection, select};
use crate::observed::lock_callbacks::with_lock_callbacks;
use crate::options::Options;
use crate::plan::{emit, orders, stand_in};
use crate::pointers::analyzed::Analyzed;
use crate::rules::Rules;
pub use crate::sources::discipline::suspects::Suspect;
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::{self, constrained, ruled, tentative};

/// The result of [`infer`].
#[derive(Clone, Debug)]
pub struct Decided {
    /// The repairs and precautions to inject.
    pub plan: Plan,
    /// What the checker established.
    pub certificate: Certificate,
    /// What a user should know about the repairs.
    pub findings: Vec<String>,
    /// The rules, by their place in the options, that select no pair.
    pub unused_rules: Vec<usize>,
    /// The constraints that the plan does not enforce, likewise.
    pub unenforced: Vec<usize>,
}

/// One way to exclude a failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Proposal {
    /// What to add to [`Options::constraints`].
    pub constraint: Constraint,
    /// What to add to [`Options::implicated`]: the constraint's regions, if they are observed pairs. These get the cheapest mechanism, and
    /// exclude every conflicting access; other regions share one lock, and exclude each other only.
    pub pairs: Vec<[SiteKey; 2]>,
}

/// Infers a plan for `build` of `program`, and has the checker certify what it can.
#[must_use]
pub fn infer(
    program: &Program,
    observations: &Observations,
    build: &str,
    options: &Options,
    target: Target<'_>,
    begins: Progress<'_>,
) -> Decided {
    with_locks(program, observations, (options, target), begins, |analyzed, context, selection, candidates| {
        let mut plan = emit::plan(context, &selection.locks, candidates, build);
        begins(STEPS);
        let certificate = certify(analyzed, &mut plan);
        let unenforced = (0..options.constraints.len()).filter(|&n| !can_enforce(context, &options.constraints[n])).collect();
        let (findings, mut unused_rules) = (emit::findings(context, selection), ruled::unused(context, candidates));
        unused_rules.retain(|rule| !selection.used_rules.contains(rule));
        Decided { plan, certificate, findings, unused_rules, unenforced }
    })
}

/// The ways to enforce some constraints, in their order. What the rules ignore is left out.
#[must_use]
pub fn proposals(program: &Program, observations: &Observations, options: &Options, constraints: Vec<Constraint>) -> Vec<Proposal> {
    let analyzed = Analyzed::of(program);
    let context = Context::of(&analyzed, observations, options);
    let candidates = pairs::candidates(&context);
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    for constraint in constraints.into_iter().filter(|one| can_enforce(&context, one) && ruled::refusal(&context, one).is_none()) {
        let regions = constrained::observed_pairs(&context, &candidates, &constraint);
        let pairs: Vec<[SiteKey; 2]> = regions.iter().map(|region| [region.from, region.to]).collect();
        if !pairs.is_empty() && seen.insert(pairs.clone()) {
            found.push(Proposal { constraint: Constraint::Exclusive(regions), pairs });
        }
        found.push(Proposal { constraint, pairs: Vec::new() });
    }
    found
}

/// Whether a result that a constraint excludes is one that no serial order gives. The options must not have the constraint yet.
#[must_use]
pub fn is_unserializable(program: &Program, observations: &Observations, options: &Options, constraint: &Constraint) -> bool {
    let analyzed = Analyzed::of(program);
    let context = Context::of(&analyzed, observations, options);
    tentative::is_unserializable(&context, &pairs::candidates(&context), constraint)
}

/// The code that breaks the program's own locking discipline, the likeliest bug first. It needs no profile, so all code counts as
/// concurrent. `readable` turns linkage names into those of the source.
#[must_use]
pub fn suspects(program: &Program, readable: fn(&str) -> String) -> Vec<Suspect> {
    discipline(program, readable).0
}

/// The [`suspects`], and the sites at which their function holds a mutex on some path.
pub(crate) fn discipline(program: &Program, readable: fn(&str) -> String) -> (Vec<Suspect>, BTreeSet<SiteKey>) {
    let analyzed = Analyzed::of(program);
    let options = Options { rules: Rules { list: Vec::new(), readable }, ..Options::default() };
    crate::sources::discipline::suspects::suspects(&Context::of(&analyzed, &Observations::default(), &options))
}

fn can_enforce(context: &Context<'_>, constraint: &Constraint) -> bool {
    orders::order(&context.code, constraint).is_some() || constrained::regions(context, constraint).is_some()
}

/// Says for each site why the plan of [`infer`] has a lock there or none.
#[must_use]
pub fn explain(program: &Program, observations: &Observations, options: &Options, target: Target<'_>, sites: &[SiteKey]) -> String {
    with_locks(program, observations, (options, target), &|_| (), |_, context, selection, candidates| {
        sites.iter().map(|&site| crate::plan::explain::explain(context, &selection.locks, candidates, site)).collect()
    })
}

/// The edges of a plan's lock-order graph.
#[must_use]
pub fn lock_order(program: &Program, plan: &Plan) -> Vec<[LockTitle; 2]> {
    crate::check::lock_order(&Analyzed::of(program).program, plan)
}

/// Checks a plan that may have been edited.
#[must_use]
pub fn check(program: &Program, plan: &Plan) -> Certificate {
    judge_plan(&Analyzed::of(program).program, plan).0
}

/// Classifies the locks anew that were meant to be atomic instructions or copies, and cannot be: those that no failure asks for become precautions.
/// A chain stays a repair, since it did not become one by its mechanism.
/// Returns the new certificate if the plan has changed.
pub fn reclassify(program: &Program, plan: &mut Plan, unlowered: &[LockId]) -> Option<Certificate> {
    let is_demonstrated = |lock: &LockId| {
        plan.locks[lock.index()].evidence.iter().copied().any(|evidence| evidence == Evidence::Collision)
            || plan.locks[lock.index()].pairs.iter().any(|pair| pair.risk.is_some_and(Risk::ignores_budget))
    };
    let is_chain = |lock: &LockId| {
        let pairs = &plan.locks[lock.index()].pairs;
        let heads: BTreeSet<_> = pairs.iter().map(|pair| (pair.function, pair.head)).gather();
        pairs.iter().any(|pair| pair.tail.index() != pair.head.index() + 1 || heads.contains(&(pair.function, pair.tail)))
    };
    let is_guard = |lock: &LockId| plan.locks[lock.index()].evidence.iter().copied().any(Evidence::is_of_guard);
    let is_weak = |lock: &LockId| is_guard(lock) || (!is_demonstrated(lock) && !is_chain(lock));
    let demoted: Vec<LockId> = unlowered.iter().copied().filter(is_weak).collect();
    let stays = |lock: &&mut Lock| lock.class == Class::Repair && !demoted.contains(&lock.id);
    plan.locks.iter_mut().filter(stays).for_each(|lock| lock.uses.clear());
    (!demoted.is_empty()).then(|| demote(program, plan, &demoted))
}

/// Makes precautions of harmful races and guards that need an injected lock after all, and returns the new certificate. Repairs are certified among themselves, so tiers may change.
fn demote(program: &Program, plan: &mut Plan, repairs: &[LockId]) -> Certificate {
    for &lock in repairs {
        let lock = &mut plan.locks[lock.index()];
        let left = lock.evidence.iter().copied().find(|evidence| evidence.is_of_guard()).unwrap_or(Evidence::HarmfulRace);
        (lock.class, lock.evidence) = (evidence::class([left]), set_of([left]));
    }
    certify(&Analyzed::of(program).program, plan)
}

/// The plan with locks by type in place of those whose address cannot be had, and its certificate. A lock keeps its address if no code is
/// seen to lock that mutex.
#[must_use]
pub fn without_addresses(program: &Program, plan: &Plan, locks: &[LockId]) -> (Plan, Certificate) {
    let (analyzed, options) = (Analyzed::of(program), Options::default());
    let mut context = Context::of(&analyzed, &Observations::default(), &options);
    context.execution.is_overlapped = true;
    let mut plan = stand_in::by_type(&context, plan, locks);
    let certificate = certify(&analyzed.program, &mut plan);
    (plan, certificate)
}

/// Gives each pair the tier that the checker finds.
fn certify(analyzed: &Program, plan: &mut Plan) -> Certificate {
    plan.locks.iter_mut().flat_map(|lock| &mut lock.pairs).for_each(|pair| pair.tier = model::plan::Tier::Guarded);
    let (certificate, tiers) = judge_plan(analyzed, plan);
    plan.locks.iter_mut().flat_map(|lock| &mut lock.pairs).zip(tiers).for_each(|(pair, tier)| pair.tier = tier);
    certificate
}

pub(crate) fn with_locks<T>(
    program: &Program,
    observations: &Observations,
    (options, target): (&Options, Target<'_>),
    begins: Progress<'_>,
    report: impl FnOnce(&Program, &Context<'_>, &Selection, &[Candidate]) -> T,
) -> T {
    begins(1);
    let analyzed = Analyzed::of(program);
    begins(2);
    let plain = Context::for_plan((&analyzed.program, &analyzed.points_to), observations, options, target);
    let marked = with_lock_callbacks(&plain.code, &plain.totals, &plain.execution);
    let context = marked.as_ref().map_or(plain, |marked| {
        // The runtime does not see what a callback locks.
        let is_hidden = marked.has_callbacks && target.mutex_calls == MutexCalls::Seen;
        let mutex_calls = if is_hidden { MutexCalls::OwnSeen } else { target.mutex_calls };
        Context::for_plan((&marked.program, &analyzed.points_to), observations, options, Target { mutex_calls, ..target })
    });
    begins(3);
    let mut candidates = pairs::candidates(&context);
    let locks = select(&context, &mut candidates, begins);
    report(&analyzed.program, &context, &locks, &candidates)
}
