//! Decides from observed interleavings whether a pair should be atomic. An interleaving in failing runs implicates the pair. One in passing
//! runs shows only that this particular access by the other thread is harmless.
//!
//! A pass may be luck, so it never excuses a data race, or a write between a check and the update that follows it (a lost update).

use std::collections::{BTreeMap, BTreeSet};

use model::observation::Outcome;
use model::plan::Risk;
use predictor::ordered::{Arrange, Gather};

use super::candidate::{Candidate, Unit};
use super::jobs::{is_straight, spans_job};
use crate::context::Context;
use crate::observed::code::Site;
use crate::observed::shared::WeakOrder;
use crate::observed::totals::Interleaved;
use crate::policy::{ENOUGH_RUNS, MOST_IMPLICATED, ROUTINE_INTERLEAVINGS};
use crate::regions::refusal::Refusal;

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

/// Whether an experiment has shown what fails. It outranks the statistics of failing runs.
fn is_demonstrated(context: &Context<'_>) -> bool {
    !context.options.implicated.is_empty() || !context.options.constraints.is_empty()
}

/// Marks the candidates that failing runs point at: harmful data races if there are any, and others for want of better evidence.
pub(super) fn implicate(context: &Context<'_>, candidates: &mut [Candidate]) {
    let is_race: Vec<bool> = candidates.iter().map(|candidate| candidate.is_harmful_race(context)).collect();
    // By failing run: excess, failing runs with the same interleaving, candidate.
    let mut suspects: BTreeMap<usize, Vec<(f64, usize, usize)>> = BTreeMap::new();
    for (n, candidate) in candidates.iter().enumerate().filter(|(_, candidate)| candidate.region.is_ok()) {
        for (seen, excess) in candidate.remotes.values().filter_map(|seen| Some((seen, excess(context, seen)?))) {
            seen.failed.iter().for_each(|&run| suspects.entry(run).or_default().push((excess, seen.failed.len(), n)));
        }
    }
    let races = candidates.iter().zip(&is_race).filter(|(_, is_race)| **is_race).flat_map(|(race, _)| race.remotes.values());
    let likelier = races.filter(|seen| matches!(rates(context, seen), (failing, passing) if failing > passing));
    let raced: BTreeSet<usize> = likelier.flat_map(|seen| seen.failed.iter().copied()).gather();
    // That a passing run or two lack an interleaving says nothing: a busy program has thousands that are rare.
    let has_control = context.totals.runs(Outcome::Undisturbed) + context.totals.runs(Outcome::Perturbed) >= ENOUGH_RUNS;
    for (run, mut suspects) in suspects {
        suspects.arrange_by(|a, b| b.0.total_cmp(&a.0));
        let (is_clear, best) = (suspects.len() <= MOST_IMPLICATED, suspects[0].0);
        suspects.retain(|(excess, failures, _)| (is_clear || *failures > 1) && *excess >= 0.8 * best);
        if is_demonstrated(context) || raced.contains(&run) || !has_control {
            suspects.retain(|&(.., n)| is_race[n]);
        }
        suspects.iter().take(MOST_IMPLICATED).for_each(|&(.., n)| candidates[n].risk = Risk::Implicated);
    }
}

/// Marks a candidate whose forced interleaving made a schedule fail.
pub(super) fn implicate_if_named(context: &Context<'_>, candidate: &mut Candidate) {
    let ends = [candidate.head(), candidate.tail()].map(Some);
    if candidate.region.is_ok() && context.options.implicated.iter().any(|sites| sites.map(|site| context.code.open_point(site)) == ends) {
        candidate.risk = Risk::Implicated;
    }
}

/// The failing runs that interleaved no pair of a repair. A constraint explains all, since the recorder does not follow its regions.
pub(crate) fn unexplained_failures<'c>(context: &Context<'_>, repaired: impl Iterator<Item = &'c Candidate>) -> usize {
    let explained: BTreeSet<&usize> = repaired.flat_map(|candidate| candidate.remotes.values()).flat_map(|seen| &seen.failed).gather();
    if is_demonstrated(context) { 0 } else { context.totals.runs(Outcome::Failed) - explained.len() }
}

/// Why a candidate that has a region, and that no failure implicates, should not be atomic after all.
pub(super) fn objection(context: &Context<'_>, candidate: &Candidate) -> Option<Refusal> {
    let region = candidate.region.as_ref().ok()?;
    let follows_update = candidate.unit != Unit::Call && candidate.is_written_at(context, candidate.head());
    let passes: BTreeSet<&usize> = candidate.remotes.values().flat_map(|seen| seen.undisturbed.iter().chain(&seen.perturbed)).gather();
    if candidate.remotes.values().map(|seen| rates(context, seen)).any(|(failing, passing)| failing > passing) {
        return None;
    }
    if spans_job(context, candidate, region) {
        return Some(Refusal::SpansJob);
    }
    if candidate.risk == Risk::Race || candidate.checks_then_acts(context) {
        return None;
    }
    if context.order == WeakOrder::Trusted && candidate.seconds.iter().all(|&site| receives_data(context, site)) {
        return Some(Refusal::Synchronizes);
    }
    let is_excused = |seen: &Interleaved| {
        let is_routine =
            seen.harmless >= ROUTINE_INTERLEAVINGS && (!seen.undisturbed.is_empty() || context.totals.runs(Outcome::Undisturbed) == 0);
        is_routine || (follows_update && !is_straight(context, region) && seen.undisturbed.len() + seen.perturbed.len() >= ENOUGH_RUNS)
    };
    let excused: BTreeSet<_> = candidate.remotes.iter().filter(|(_, seen)| is_excused(seen)).map(|(remote, _)| remote.point).gather();
    // A lock cannot keep one rival out and let the pair overlap with itself.
    let overlaps_itself = candidate.sites().any(|site| excused.contains(&site.point));
    let mut rivals = candidate.variables.iter().flat_map(|&id| &context.shared.get(id).sites).filter(|rival| {
        let matters = rival.effect.writes() || (follows_update && candidate.is_written_at(context, candidate.tail()));
        matters
            && (!context.execution.at(rival.point).ran
                || candidate.sites().any(|site| context.shared.conflicts(site).rivals.contains(rival)))
    });
    let is_legal = !excused.is_empty() && (overlaps_itself || rivals.all(|rival| excused.contains(&rival.point)));
    is_legal.then_some(Refusal::Excused(passes.len()))
}

/// Whether an access is an atomic load after which its function, with no lock, used what another thread had released.
fn receives_data(context: &Context<'_>, Site { point: (function, load), effect }: Site) -> bool {
    let flow = context.code.flow(function);
    let follows =
        |later: &Site| later.point.0 == function && flow.rank(load) < flow.rank(later.point.1) && !context.totals.is_locked(later);
    effect.is_atomic() && !effect.writes() && context.totals.weakly_ordered.iter().any(|(_, later)| follows(later))
}
