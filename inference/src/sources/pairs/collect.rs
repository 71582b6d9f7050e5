//! Collects every pair that another thread could interleave, each with a region or the reason why it has none.

use std::collections::{BTreeMap, BTreeSet};

use model::external::Blocking;
use model::ids::VariableId;
use model::plan::{Risk, confidence};
use predictor::ordered::{Arrange, Gather};

use super::candidate::{Candidate, Unit};
use super::links::links;
use super::verdict::{implicate, implicate_if_named, objection};
use super::{constrained, ruled, tentative};
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;
use crate::observed::totals::{Counts, Frontier};
use crate::policy::ENOUGH_EXECUTIONS;
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, Span, single};

/// All candidates. Pairs that the program's own locks make atomic are none.
pub(crate) fn candidates(context: &Context<'_>) -> Vec<Candidate> {
    let mut found = on_one_address(context);
    found.extend(library_calls(context));
    found.extend(walks(context));
    implicate(context, &mut found);
    continue_into_loops(context, &mut found);
    found.iter_mut().for_each(|candidate| implicate_if_named(context, candidate));
    judge(context, &mut found);
    let mut across = links(context, &found);
    // A frontier names the pairs on one address if there are any: their lock is the smaller one.
    let named: BTreeSet<Frontier> = found.iter().filter(|pair| pair.risk.ignores_budget()).map(|pair| pair.frontier).gather();
    across.iter_mut().filter(|link| !named.contains(&link.frontier)).for_each(|link| implicate_if_named(context, link));
    judge(context, &mut across);
    // A pair that begins in a walk needs the rest of the walk.
    for link in across.iter().filter(|link| link.risk.ignores_budget()) {
        found
            .iter_mut()
            .filter(|walk| walk.unit == Unit::Walk && walk.head() == link.head())
            .for_each(|walk| walk.risk = walk.risk.min(link.risk));
    }
    found.extend(across);
    found.extend(constrained::candidates(context, &found));
    tentative::mark(context, &mut found);
    found
}

fn judge(context: &Context<'_>, candidates: &mut [Candidate]) {
    for candidate in candidates {
        ruled::apply(context, candidate);
        let refusal = match candidate.risk {
            Risk::Required => None,
            Risk::Implicated => below_threshold(context, candidate),
            _ => objection(context, candidate).or_else(|| below_threshold(context, candidate)),
        };
        if let Some(refusal) = refusal.filter(|_| candidate.region.is_ok()) {
            candidate.region = Err(refusal);
        }
    }
}

fn on_one_address(context: &Context<'_>) -> Vec<Candidate> {
    let mut found: BTreeMap<(Frontier, VariableId), Candidate> = BTreeMap::new();
    for (pair, counts) in &context.totals.pairs {
        let is_threaded = context.execution.at((pair.frontier.function, pair.frontier.head)).threaded;
        for &id in context.shared.of_site(pair.first).iter().filter(|id| is_threaded && context.shared.of_site(pair.second).contains(id)) {
            let candidate = found.entry((pair.frontier, id)).or_insert_with(|| Candidate::new(Unit::Address, pair.frontier));
            candidate.add(context, [pair.first, pair.second], &[id], counts);
            candidate.add_remotes(context.totals.interleaved.get(pair));
        }
    }
    // The same accessors serve private objects, under other frontiers.
    let is_private = |candidate: &Candidate| {
        candidate.counts.shared == 0 && candidate.counts.seen >= u64::from(ENOUGH_EXECUTIONS) * u64::from(candidate.counts.runs)
    };
    let mut open: Vec<Candidate> = found.into_values().filter(|candidate| !is_private(candidate)).collect();
    mark_checks(context, &mut open);
    open.into_iter()
        .map(|candidate| {
            let waits = 2 * candidate.counts.waited > candidate.counts.seen;
            // An update belongs to its check, whatever lies between.
            let span = if candidate.checks_then_acts(context) { Span::OverLoops } else { Span::OneUnit };
            Candidate { region: if waits { Err(Refusal::Waits) } else { Region::of(context, candidate.frontier, span) }, ..candidate }
        })
        .filter(|candidate| !candidate.is_guaranteed(context))
        .collect()
}

/// Follows each update back through the reads before it in its function. Each pair has one variable.
fn mark_checks(context: &Context<'_>, candidates: &mut [Candidate]) {
    let rank = |(function, node): Point| context.code.flow(function).rank(node);
    let mut forward: Vec<&mut Candidate> = candidates.iter_mut().filter(|pair| rank(pair.head()) < rank(pair.tail())).collect();
    forward.arrange_by_key(|pair| std::cmp::Reverse(rank(pair.head())));
    let mut checks = BTreeSet::new();
    for pair in forward {
        let variable = pair.variables.first().copied();
        pair.precedes_update = checks.contains(&(pair.tail(), variable)) && !pair.is_written_at(context, pair.head());
        if pair.checks_then_acts(context) {
            checks.insert((pair.head(), variable));
        }
    }
}

/// A loop belongs to the access before it if it fills what that one reset, or counts up to what that one read.
fn continue_into_loops(context: &Context<'_>, candidates: &mut [Candidate]) {
    let mut begun: BTreeSet<(Point, VariableId)> = BTreeSet::new();
    for candidate in candidates.iter().filter(|candidate| candidate.region.is_ok()) {
        let Frontier { function, head, tail } = candidate.frontier;
        let Some((header, body)) = context.code.loop_around(function, tail, tail).filter(|(_, body)| !body.contains(head)) else {
            continue;
        };
        // A loop that fills under a mutex looks like any producer.
        let fills = candidate.races(context)
            && candidate.is_written_at(context, candidate.head())
            && body.iter().any(|node| candidate.is_written_at(context, (function, node)));
        let scans = context.shared.only_reads(function, body) && context.code.is_counted((function, header));
        if (fills || scans) && !context.spans.has((function, header), Does::WORK_LOOP) {
            begun.extend(candidate.variables.iter().map(|&id| ((function, header), id)));
        }
    }
    for candidate in candidates.iter_mut().filter(|candidate| matches!(candidate.region, Err(Refusal::SpansIterations))) {
        let Frontier { function, head, tail } = candidate.frontier;
        if let Some((header, _)) = context.code.loop_around(function, head, tail)
            && candidate.variables.iter().any(|&id| begun.contains(&((function, header), id)))
            && let Ok(region) = Region::of(context, candidate.frontier, Span::OwnLoop)
        {
            candidate.region = Ok(region);
        }
    }
}

/// A candidate of accesses at one node.
fn at_one_node(context: &Context<'_>, unit: Unit, (function, node): Point, sites: &[Site]) -> Candidate {
    let mut candidate = Candidate::new(unit, Frontier { function, head: node, tail: node });
    for &site in sites {
        let mut counts = Counts::default();
        counts.seen = context.totals.sites.get(&site).map_or(0, |seen| seen.seen);
        counts.runs = context.totals.site_runs.get(&site).copied().unwrap_or_default();
        candidate.add(context, [site; 2], context.shared.of_site(site), &counts);
        candidate.add_remotes(context.totals.torn.get(&site));
    }
    candidate
}

/// Calls of library code that race: each is many accesses.
fn library_calls(context: &Context<'_>) -> Vec<Candidate> {
    let is_call =
        |site: &Site| context.code.call(site.point).is_some_and(|call| !call.gives_back() && call.blocking != Some(Blocking::Peer));
    let unlocked = context.shared.conflicting().filter(|(_, conflicts)| conflicts.unlocked_reader || conflicts.unlocked_writer);
    let sites: Vec<Site> = unlocked.map(|(site, _)| site).filter(|site| is_call(site) && !site.effect.is_atomic()).collect();
    let candidate = |sites: &[Site]| {
        let region = if context.spans.has(sites[0].point, Does::WAIT) { Err(Refusal::Waits) } else { Ok(single(context, sites[0].point)) };
        Candidate { region, ..at_one_node(context, Unit::Call, sites[0].point, sites) }
    };
    sites.chunk_by(|a, b| a.point == b.point).map(candidate).filter(|candidate| !candidate.variables.is_empty()).collect()
}

fn walks(context: &Context<'_>) -> Vec<Candidate> {
    let visits = context.walks.iter().flat_map(|(&(function, _), visits)| visits.iter().map(move |&(node, site)| ((function, node), site)));
    let found = visits.map(|(point, site)| at_one_node(context, Unit::Walk, point, &[site]));
    found.map(|candidate| Candidate { region: Region::of(context, candidate.frontier, Span::OneUnit), ..candidate }).collect()
}

/// The option of the user's that rules a candidate out, if one does.
fn below_threshold(context: &Context<'_>, candidate: &Candidate) -> Option<Refusal> {
    let config = &context.options.config;
    if candidate.counts.seen < config.support {
        return Some(Refusal::Threshold("--support"));
    }
    // Opportunities are counted for pairs on one address only.
    if candidate.unit == Unit::Address && confidence(candidate.counts.near) < config.confidence {
        return Some(Refusal::Threshold("--confidence"));
    }
    let budget = context.options.variable_budget?;
    let of_variable =
        |&id: &VariableId| context.shared.get(id).sites.iter().map(|site| context.execution.at(site.point).count).sum::<f64>();
    let operations = candidate.variables.iter().map(of_variable).fold(0.0, f64::max);
    let is_over = operations > budget.free as f64 && operations * 1000.0 > context.execution.events * budget.per_mille as f64;
    is_over.then_some(Refusal::OverVariableBudget(operations))
}
