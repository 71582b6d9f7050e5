//! Plans experiments that pause a real thread inside a pair, so that another thread can interleave it. Chooses the pairs and where to
//! pause, and decides which pairs a resulting failure implicates.
//!
//! If the pair has no data race, the other thread needs a mutex to get in, so the pause comes before a lock call within the pair. Otherwise
//! it comes before the second access. The pause is in the innermost function that spans both accesses, so that different callers of one
//! accessor are tested separately.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;
use model::observation::{Observations, Victim};
use model::plan::Risk;
use model::program::{NodeKind, Program};
use predictor::ordered::Arrange;

use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::options::Options;
use crate::pointers::analyzed::Analyzed;
use crate::policy::MOST_IMPLICATED;
use crate::regions::region::Region;
use crate::sources::pairs;
use crate::sources::pairs::candidate::{Candidate, Unit};

/// A place for pauses.
#[derive(Clone, Debug)]
pub struct Place {
    /// The node before which a thread pauses.
    pub site: SiteKey,
    /// The first accesses of its pairs, as the recorder names them.
    pub firsts: BTreeSet<SiteKey>,
    /// The pairs whose regions it lies in, the shortest first.
    pairs: Vec<Pair>,
}

#[derive(Clone, Copy, Debug)]
struct Pair {
    frontier: [SiteKey; 2],
    is_harmful_race: bool,
}

/// The places within all pairs that another thread was seen to conflict with, and that no failure implicates yet.
#[must_use]
pub fn places(program: &Program, observations: &Observations, options: &Options) -> Vec<Place> {
    let analyzed = Analyzed::of(program);
    let context = Context::of(&analyzed, observations, options);
    let candidates = pairs::candidates(&context);
    let mut regions: Vec<(&Candidate, &Region)> =
        candidates.iter().filter(|one| can_be_forced(one)).filter_map(|one| Some((one, one.region.as_ref().ok()?))).collect();
    regions.arrange_by_key(|(_, region)| region.interior.len());

    let mut firsts: BTreeMap<Point, BTreeSet<SiteKey>> = BTreeMap::new();
    for (candidate, region) in regions.iter().filter(|(one, _)| !is_demonstrated(&context, one)) {
        for point in within(&context, candidate, region) {
            firsts.entry(point).or_default().extend(candidate.firsts.iter().filter_map(|&first| recorded(&context, first)));
        }
    }
    let mut pairs: BTreeMap<Point, Vec<Pair>> = BTreeMap::new();
    for (candidate, region) in regions {
        let Some(frontier) = candidate.ends(&context) else { continue };
        let pair = Pair { frontier, is_harmful_race: candidate.is_harmful_race(&context) };
        after_head(region).filter(|point| firsts.contains_key(point)).for_each(|point| pairs.entry(point).or_default().push(pair));
    }
    let place = |(point, firsts)| Some(Place { site: context.code.node(point).site?, firsts, pairs: pairs.remove(&point)? });
    firsts.into_iter().filter_map(place).collect()
}

/// The frontiers of the pairs that an experiment could make repairs, the riskiest first: harmful data races, then by risk, a check with its
/// update before other pairs, and a short region before a long one.
#[must_use]
pub fn suspects(program: &Program, observations: &Observations, options: &Options) -> Vec<[SiteKey; 2]> {
    let analyzed = Analyzed::of(program);
    let context = Context::of(&analyzed, observations, options);
    let mut candidates = pairs::candidates(&context);
    candidates.retain(|one| can_be_forced(one) && one.region.is_ok() && !is_demonstrated(&context, one));
    candidates.sort_by_cached_key(|one| {
        let length = one.region.as_ref().map_or(0, |region| region.interior.len());
        (!one.is_harmful_race(&context), one.risk, !one.checks_then_acts(&context), length)
    });
    let mut seen = BTreeSet::new();
    candidates.iter().filter_map(|one| one.ends(&context)).filter(|sites| seen.insert(*sites)).collect()
}

impl Place {
    /// The frontiers of the pairs to repair, given runs that failed with pauses here alone.
    ///
    /// A pause opens all regions around it. Those that were interleaved in the most failing runs are taken, harmful data races first;
    /// of those with one head, the shortest, since the rest of a longer one has places of its own.
    #[must_use]
    pub fn implicated(&self, failed: &[Observations]) -> Vec<[SiteKey; 2]> {
        let interleaves = |run: &Observations, frontier: [SiteKey; 2]| {
            let mut victims = run.runs.values().flat_map(|process| process.interleavings.keys());
            victims.any(|(victim, _)| matches!(victim, Victim::Pair(pair) if [pair.head, pair.tail] == frontier))
        };
        let rank = |pair: &Pair| {
            let runs = failed.iter().filter(|run| interleaves(run, pair.frontier)).count();
            (runs, runs > 0 && pair.is_harmful_race)
        };
        let (best, mut seen) = (self.pairs.iter().map(rank).max(), BTreeSet::new());
        let chosen = self.pairs.iter().filter(|pair| Some(rank(pair)) == best).map(|pair| pair.frontier);
        chosen.filter(|[head, _]| seen.insert(*head)).take(MOST_IMPLICATED).collect()
    }

    /// Whether it lies within one of these frontiers, so that their repair covers it.
    #[must_use]
    pub fn is_within(&self, frontiers: &BTreeSet<[SiteKey; 2]>) -> bool {
        self.pairs.iter().any(|pair| frontiers.contains(&pair.frontier))
    }
}

fn can_be_forced(candidate: &Candidate) -> bool {
    candidate.unit != Unit::Call && candidate.risk != Risk::UnrunWrite
}

fn is_demonstrated(context: &Context<'_>, candidate: &Candidate) -> bool {
    candidate.risk == Risk::Required || candidate.ends(context).is_some_and(|sites| context.options.implicated.contains(&sites))
}

fn after_head(region: &Region) -> impl Iterator<Item = Point> + '_ {
    let Frontier { function, tail, .. } = region.frontier;
    region.interior.iter().chain([tail]).map(move |node| (function, node))
}

/// The nodes of a region before which a thread pauses.
fn within(context: &Context<'_>, candidate: &Candidate, region: &Region) -> Vec<Point> {
    let locking: Vec<Point> = after_head(region).filter(|&point| context.spans.has(point, Does::SECTION)).collect();
    let races = candidate.races(context);
    if locking.is_empty() || races { vec![candidate.tail()] } else { locking }
}

fn recorded(context: &Context<'_>, site: Site) -> Option<SiteKey> {
    let node = context.code.node(site.point);
    node.site.map(|key| if matches!(node.kind, NodeKind::Access(_)) { key } else { site.effect.of(key) })
}
