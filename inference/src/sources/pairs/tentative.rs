//! Tentative constraints: they prevent a result that differs from that of plain runs, but that fails no test.
//!
//! Threads may finish in any order, so such a result may be right. It is known to be wrong only if no serial order gives it.

use model::constraint::{Constraint, Region};
use model::operation::Effect;
use model::plan::Risk;

use super::candidate::{Candidate, Unit};
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;

/// Marks the candidates that only these constraints ask for.
pub(super) fn mark(context: &Context<'_>, candidates: &mut [Candidate]) {
    let all = context.options.constraints.iter().zip(&context.constrained);
    for (constraint, variable) in all.filter(|(constraint, _)| context.target.tentative.contains(constraint)) {
        let ends = ends(context, constraint);
        for one in candidates.iter_mut() {
            let is_named = ends.iter().any(|&[head, tail]| head == one.head() && (tail == one.tail() || one.unit == Unit::Walk));
            one.is_tentative |= one.variables.contains(variable) || (is_named && one.risk == Risk::Implicated);
        }
    }
}

/// Whether a region of a constraint has a data race or can lose an update. Otherwise it only fixes the order of whole critical sections.
pub(crate) fn is_unserializable(context: &Context<'_>, candidates: &[Candidate], constraint: &Constraint) -> bool {
    let ends = ends(context, constraint);
    let races = |site: Site| context.shared.conflicts(site).races();
    // A program that unlocks for long work, as a cache does on a miss, may well mean the last write to win.
    let is_work = |point: Point| context.spans.has(point, Does::OPEN_ENDED) && context.code.sync(point).is_none();
    let loses_update = |pair: &Candidate| {
        pair.unit == Unit::Address
            && !pair.excludes_readers(context)
            && pair.seconds.iter().any(|site| site.effect == Effect::Write)
            && pair.region.as_ref().is_ok_and(|region| !region.interior.iter().any(|node| is_work((pair.frontier.function, node))))
    };
    let mut pairs = candidates.iter().filter(|pair| ends.contains(&[pair.head(), pair.tail()]));
    pairs.any(|pair| pair.sites().any(races) || loses_update(pair))
        || ends.iter().flatten().flat_map(|&point| Effect::ALL.map(|effect| Site { point, effect })).any(races)
}

fn ends(context: &Context<'_>, constraint: &Constraint) -> Vec<[Point; 2]> {
    let Constraint::Exclusive(regions) = constraint else { return Vec::new() };
    regions.iter().filter_map(|&Region { from, to, .. }| Some([context.code.point(from)?, context.code.point(to)?])).collect()
}
