//! What interleavings say about a pair. Failing runs implicate it; passing runs excuse one remote site at a time.
//!
//! A pass may be luck, so it never excuses what is wrong on its face: a data race, or a write between a check and the update that
//! follows it (a lost update).

use std::collections::{BTreeMap, BTreeSet};

use model::ids::VariableId;
use model::observation::Outcome;
use model::repair::Risk;

use super::candidate::{Candidate, Refusal, Unit};
use super::jobs::{is_straight, spans_job};
use super::loops::Loops;
use super::region::Span;
use crate::context::Context;
use crate::observed::totals::Interleaved;

/// One failing run implicates at most so many pairs.
const MOST_IMPLICATED: usize = 4;
/// So many harmless interleavings are no luck, however few the runs.
const ROUTINE: u64 = 256;
/// Passing runs that excuse an interleaving after a completed update, where a lock would cover other work too.
const ENOUGH_RUNS: usize = 3;
/// No region is longer than this, in nanoseconds, unless it is implicated.
pub(super) const LONG_NS: f64 = 2_000_000.0;
/// The accesses of a link are close to each other, so a longer region is mostly the other work of its frontier calls.
const LINK_NS: f64 = 200_000.0;
/// A region that begins with a completed update and is longer than this encloses work that threads do in parallel.
pub(super) const WORK_NS: f64 = 50_000.0;

/// The shares of the failing and of the passing runs that showed an interleaving.
fn rates(context: &Context<'_>, seen: &Interleaved) -> (f64, f64) {
    let runs = |outcome| context.totals.runs(outcome);
    let passing =
        (seen.undisturbed.len() + seen.perturbed.len()) as f64 / (runs(Outcome::Undisturbed) + runs(Outcome::Perturbed)).max(1) as f64;
    (seen.failed.len() as f64 / runs(Outcome::Failed).max(1) as f64, passing)
}

/// How much more often failing runs show an interleaving than passing ones, if that is striking.
fn excess(context: &Context<'_>, seen: &Interleaved) -> Option<f64> {
    let (failing, passing) = rates(context, seen);
    (failing >= 2.0 * passing && failing - passing >= 0.25).then_some(failing - passing)
}

/// Marks the candidates that failing runs point at.
pub(super) fn implicate(context: &Context<'_>, candidates: &mut [Candidate]) {
    // By failing run: excess, failing runs with the same interleaving, candidate.
    let mut suspects: BTreeMap<usize, Vec<(f64, usize, usize)>> = BTreeMap::new();
    for (n, candidate) in candidates.iter().enumerate().filter(|(_, candidate)| candidate.region.is_ok()) {
        for (seen, excess) in candidate.remotes.values().filter_map(|seen| Some((seen, excess(context, seen)?))) {
            seen.failed.iter().for_each(|&run| suspects.entry(run).or_default().push((excess, seen.failed.len(), n)));
        }
    }
    let mut explained = BTreeSet::new();
    for (run, mut suspects) in suspects {
        suspects.sort_by(|a, b| b.0.total_cmp(&a.0));
        // Among many rare interleavings, some are in a single failing run by chance.
        let (is_clear, best) = (suspects.len() <= MOST_IMPLICATED, suspects[0].0);
        for &(.., n) in
            suspects.iter().filter(|(excess, failures, _)| (is_clear || *failures > 1) && *excess >= 0.8 * best).take(MOST_IMPLICATED)
        {
            candidates[n].risk = Risk::Implicated;
            explained.insert(run);
        }
    }
    let is_suspect = |seen: &Interleaved| !seen.failed.is_subset(&explained) && rates(context, seen).0 > rates(context, seen).1;
    candidates.iter_mut().for_each(|candidate| candidate.suspected = candidate.remotes.values().any(is_suspect));
}

/// Marks a candidate whose predicted interleaving made a schedule fail.
pub(super) fn implicate_if_named(context: &Context<'_>, candidate: &mut Candidate) {
    let ends = [candidate.head(), candidate.tail()].map(Some);
    if candidate.region.is_ok() && context.options.implicated.iter().any(|sites| sites.map(|site| context.code.open_point(site)) == ends) {
        candidate.risk = Risk::Implicated;
    }
}

/// Whether some run failed, and no candidate is implicated.
pub(super) fn has_unexplained_failure(context: &Context<'_>, candidates: &[Candidate]) -> bool {
    context.totals.runs(Outcome::Failed) > 0 && candidates.iter().all(|candidate| candidate.risk != Risk::Implicated)
}

/// Blames a pair across iterations where several failing runs show it, and no smaller unit can be the cause.
pub(super) fn implicate_loops(context: &Context<'_>, loops: &Loops, candidates: &mut [Candidate]) {
    let units = || candidates.iter().filter(|candidate| candidate.region.is_ok());
    let explained: BTreeSet<usize> = units().flat_map(|unit| unit.remotes.values()).flat_map(|seen| &seen.failed).copied().collect();
    // Interleavings of links are not recorded, so any of them may be the cause.
    let linked: BTreeSet<VariableId> = units().filter(|unit| unit.variables.len() > 1).flat_map(|unit| &unit.variables).copied().collect();
    let is_blamed = |candidate: &&mut Candidate| {
        let is_striking = |seen: &Interleaved| excess(context, seen).is_some() && seen.failed.difference(&explained).count() > 1;
        matches!(candidate.region, Err(Refusal::SpansIterations))
            && candidate.variables.is_disjoint(&linked)
            && candidate.remotes.values().any(is_striking)
    };
    for candidate in candidates.iter_mut().filter(is_blamed).take(MOST_IMPLICATED) {
        if let Some(region) = loops.region(context, candidate.frontier, Span::OwnLoop).ok().filter(|region| region.length <= LONG_NS) {
            (candidate.region, candidate.risk) = (Ok(region), Risk::Implicated);
        }
    }
}

/// A bug is seldom one pair: the others on the variables of an implicated one are suspected.
pub(super) fn spread_suspicion(candidates: &mut [Candidate]) {
    let implicated = candidates.iter().filter(|candidate| candidate.risk == Risk::Implicated);
    let variables: BTreeSet<VariableId> = implicated.flat_map(|candidate| &candidate.variables).copied().collect();
    candidates.iter_mut().for_each(|candidate| candidate.suspected |= !candidate.variables.is_disjoint(&variables));
}

/// Why a candidate that has a region should not be atomic after all.
pub(super) fn objection(context: &Context<'_>, loops: &Loops, candidate: &Candidate) -> Option<Refusal> {
    let region = candidate.region.as_ref().ok().filter(|_| candidate.risk != Risk::Implicated)?;
    let follows_update = candidate.unit != Unit::Call && candidate.is_written_at(context, candidate.head());
    let passes: BTreeSet<&usize> = candidate.remotes.values().flat_map(|seen| seen.undisturbed.iter().chain(&seen.perturbed)).collect();
    let encloses_work = follows_update && !candidate.suspected && (candidate.risk != Risk::Race || passes.len() >= ENOUGH_RUNS);
    let longest = match candidate.unit {
        _ if encloses_work => WORK_NS,
        Unit::Link => LINK_NS,
        _ => LONG_NS,
    };
    if region.length > longest {
        return Some(Refusal::RunsLong(region.length));
    }
    if !candidate.suspected && spans_job(context, loops, candidate, region) {
        return Some(Refusal::SpansJob);
    }
    let checks_then_acts = !follows_update && candidate.is_written_at(context, candidate.tail());
    if candidate.risk == Risk::Race || checks_then_acts {
        return None;
    }
    let is_excused = |seen: &Interleaved| {
        let is_routine = seen.harmless >= ROUTINE && (!seen.undisturbed.is_empty() || context.totals.runs(Outcome::Undisturbed) == 0);
        is_routine || (follows_update && !is_straight(context, region) && seen.undisturbed.len() + seen.perturbed.len() >= ENOUGH_RUNS)
    };
    let excused: BTreeSet<_> = candidate.remotes.iter().filter(|(_, seen)| is_excused(seen)).map(|(remote, _)| remote.point).collect();
    // A lock cannot keep one rival out and let the pair overlap with itself.
    let overlaps_itself = candidate.sites().any(|site| excused.contains(&site.point));
    let mut rivals = candidate.variables.iter().flat_map(|&id| &context.shared.get(id).sites).filter(|rival| {
        let matters = rival.effect.writes() || (follows_update && candidate.is_written_at(context, candidate.tail()));
        matters
            && (!context.execution.at(rival.point).ran
                || candidate.sites().any(|site| context.shared.conflicts(site).rivals.contains(rival)))
    });
    let is_legal = !excused.is_empty() && !candidate.suspected && (overlaps_itself || rivals.all(|rival| excused.contains(&rival.point)));
    is_legal.then_some(Refusal::Excused(passes.len()))
}
