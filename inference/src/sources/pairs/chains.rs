//! Finds *chains*: consecutive racing pairs on one variable that form one operation, as in `use(turn); turn++; if (turn == n) turn = 0`.
//!
//! A whole chain may get an always-on lock even though some of its pairs never caused a failure. To keep that lock short, such a pair is
//! left out if it spans work of unbounded duration, such as a loop or I/O. A call that itself races on the variable does not end the chain,
//! since it is part of the operation: `if (length + n > size) flush();`.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::unionfind::UnionFind;
use predictor::ordered::Gather;

use super::candidate::{Candidate, Unit};
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::spans::Does;

/// Candidates by number, each of which has an end in common with another.
pub(crate) type Chain = BTreeSet<usize>;

/// The chains of two or more pairs.
pub(crate) fn chains(context: &Context<'_>, candidates: &[Candidate]) -> Vec<Chain> {
    let races = |pair: &Candidate| pair.unit == Unit::Address && pair.races(context);
    let steps: BTreeSet<_> =
        candidates.iter().filter(|pair| races(pair)).flat_map(|pair| [pair.head(), pair.tail()].map(|end| (end, &pair.variables))).gather();
    let is_link = |pair: &Candidate| {
        let is_other_work = |point: Point| {
            context.spans.has(point, Does::OPEN_ENDED) && !(context.code.call(point).is_some() && steps.contains(&(point, &pair.variables)))
        };
        races(pair) && pair.region.as_ref().is_ok_and(|region| pair.is_demonstrated() || !region.points().any(is_other_work))
    };
    let links: Vec<usize> = (0..candidates.len()).filter(|&n| is_link(&candidates[n])).collect();
    let (mut sets, mut first_at) = (UnionFind::new(candidates.len()), BTreeMap::new());
    for &n in &links {
        for end in [candidates[n].head(), candidates[n].tail()] {
            sets.union(n, *first_at.entry((end, &candidates[n].variables)).or_insert(n));
        }
    }
    let mut found: BTreeMap<usize, Chain> = BTreeMap::new();
    for n in links {
        found.entry(sets.find(n)).or_default().insert(n);
    }
    found.into_values().filter(|chain| chain.len() > 1).collect()
}
