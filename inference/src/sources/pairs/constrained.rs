//! Turns the regions of each `Constraint::Exclusive` into candidate pairs that must get a lock. They are modeled as writing one synthetic
//! variable per constraint, so that they exclude each other.

use std::collections::BTreeSet;

use model::constraint::{self, Constraint};
use model::plan::Risk;
use predictor::ordered::{Gather, set_of};

use super::candidate::{Candidate, Unit};
use super::ruled::refusal;
use crate::context::Context;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::policy::LONGEST_REGION_NS;
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, Span, single};

/// The candidates of the constraints that need a lock of their own: all but those whose regions are implicated pairs among `known`.
pub(super) fn candidates(context: &Context<'_>, known: &[Candidate]) -> Vec<Candidate> {
    let is_pair = |region: &Region| {
        let head = context.code.node((region.frontier.function, region.frontier.head)).site;
        let is_named = context.options.implicated.iter().any(|[from, _]| Some(*from) == head);
        is_named && known.iter().any(|pair| pair.frontier == region.frontier && pair.risk.ignores_budget())
    };
    let mut found = Vec::new();
    for (constraint, &variable) in context.options.constraints.iter().zip(&context.constrained) {
        for region in regions(context, constraint).filter(|regions| !regions.iter().all(is_pair)).unwrap_or_default() {
            let new = Candidate::new(Unit::Constraint, region.frontier);
            let region = refusal(context, constraint).map_or(Ok(region), Err);
            found.push(Candidate { variables: set_of([variable]), risk: Risk::Required, region, ..new });
        }
    }
    found
}

/// The observed pairs that make up regions of a constraint: a region itself, or else pairs that lead end to end from its head to its tail.
/// A single access excludes nothing by itself, so it counts only beside its like.
pub(crate) fn observed_pairs(context: &Context<'_>, candidates: &[Candidate], constraint: &Constraint) -> Vec<constraint::Region> {
    let Constraint::Exclusive(regions) = constraint else { return Vec::new() };
    let is_wide = |region: &constraint::Region| region.from != region.to || region.iterates;
    let is_usable = |pair: &&Candidate| {
        pair.unit != Unit::Constraint
            && !matches!(pair.region, Err(Refusal::Waits | Refusal::SpansIterations | Refusal::Ignored | Refusal::InDependency))
    };
    let parts = |region: &constraint::Region| {
        let (mut head, tail) = context.code.open_point(region.from).zip(context.code.open_point(region.to)).filter(|_| !region.iterates)?;
        let mut found = Vec::new();
        while found.is_empty() || head != tail {
            let ends = candidates.iter().filter(is_usable).filter(|pair| pair.head() == head).map(Candidate::tail);
            let next = ends.filter(|&end| end == tail || (head < end && end < tail)).max()?;
            let [from, to] = [head, next].map(|point| context.code.node(point).site);
            found.push(constraint::Region { from: from?, to: to?, iterates: false });
            head = next;
        }
        Some(found)
    };
    let found = Vec::from_iter(regions.iter().filter_map(parts).flatten().gather::<BTreeSet<_>>());
    if found.iter().any(is_wide) || !regions.iter().any(is_wide) { found } else { Vec::new() }
}

/// `None` if a region's code is gone, waits on every path, or runs so long that a lock would serialize the threads.
pub(crate) fn regions(context: &Context<'_>, constraint: &Constraint) -> Option<Vec<Region>> {
    let Constraint::Exclusive(regions) = constraint else { return None };
    let region = |&constraint::Region { from, to, iterates }: &constraint::Region| {
        let ((function, head), (other, tail)) = (context.code.open_point(from)?, context.code.open_point(to)?);
        let of = |tail, span| Region::of(context, Frontier { function, head, tail }, span).ok();
        let found = match (function == other, head == tail, iterates) {
            (false, ..) => return None,
            _ if context.spans.has((function, head), Does::FOREIGN_WAIT) => return None,
            (_, true, false) => vec![single(context, (function, head))],
            (_, _, true) => vec![of(tail, Span::OwnLoop)?],
            _ => {
                let region = [Span::OneUnit, Span::OverLoops, Span::FromLoop].into_iter().find_map(|span| of(tail, span))?;
                // A hold that begins in a loop and ends after it lasts through the remaining iterations.
                let leaves_loop = context
                    .code
                    .loop_around(function, head, head)
                    .is_some_and(|(header, body)| !body.contains(tail) && region.interior.contains(header));
                [region].into_iter().chain(if leaves_loop { Some(of(head, Span::OwnLoop)?) } else { None }).collect()
            }
        };
        found.iter().all(|region| region.length <= LONGEST_REGION_NS).then_some(found)
    };
    Some(regions.iter().map(region).collect::<Option<Vec<_>>>()?.concat())
}
