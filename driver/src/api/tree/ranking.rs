//! Scores how likely a group of functions is to have a concurrency bug: by the suspicious code that they reach (the suspects of
//! `--coverage`), and otherwise by their distance from a lock in the call graph.

use std::collections::{BTreeMap, BTreeSet};

use model::program::Program;

use crate::api::functions::{by_name, is_of_project, leading_to_locks, named, plain_name, scope, writes_global};
use crate::coverage::Suspect;

/// Behind more of the project's functions, a lock is likely that of a logger or an allocator.
const NEAR: i32 = 2;
/// The most that locks without a suspect add to a weight.
const OF_LOCKS: f64 = 0.2;

/// Functions have their plain names.
pub(super) struct Ranking {
    pub(super) suspects: Vec<Suspect>,
    /// How far each function is from a lock or an atomic.
    distances: BTreeMap<String, i32>,
    /// Those near a lock that write a global, themselves or by a helper of their unit.
    with_global_state: BTreeSet<String>,
}

impl Ranking {
    pub(super) fn of(program: &Program, suspects: Vec<Suspect>) -> Self {
        let (functions, mut ranking) =
            (by_name(program), Self { suspects, distances: BTreeMap::new(), with_global_state: BTreeSet::new() });
        for (name, distance) in leading_to_locks(&functions).into_iter().filter(|(name, _)| is_of_project(functions[*name])) {
            let (function, plain) = (functions[name], plain_name(&functions[name].name));
            let helpers = named(function).filter_map(|name| functions.get(name).copied()).filter(|own| own.module == function.module);
            if distance <= NEAR && helpers.chain([function]).any(writes_global) {
                ranking.with_global_state.insert(plain.clone());
            }
            ranking.distances.entry(plain).and_modify(|known| *known = distance.min(*known)).or_insert(distance);
        }
        ranking
    }

    /// `members` are functions, and classes that stand for their methods. Each further suspect counts half, so that size does not decide.
    pub(super) fn weight(&self, members: &BTreeSet<String>) -> f64 {
        let led_to = |suspect: &Suspect| {
            let nearest = suspect.place.callers.iter().zip(1..).find(|(name, _)| has(members, name))?.1;
            Some(if suspect.records.iter().any(|own| members.contains(own)) {
                suspect.score
            } else {
                suspect.score / f64::from(nearest + 1)
            })
        };
        let locks = self.distances(members).map(|distance| OF_LOCKS * 0.5_f64.powi(distance.max(1)));
        diminishing(self.suspects.iter().filter_map(led_to).collect()) + diminishing(locks.collect())
    }

    /// Whether one of them locks or uses an atomic itself, as it may with a global mutex or a builtin on a plain field.
    pub(super) fn synchronizes(&self, members: &BTreeSet<String>) -> bool {
        self.distances(members).any(|distance| distance == 0)
    }

    pub(super) fn has_global_state(&self, functions: &BTreeSet<String>) -> bool {
        !self.with_global_state.is_disjoint(functions)
    }

    fn distances(&self, members: &BTreeSet<String>) -> impl Iterator<Item = i32> {
        self.distances.iter().filter(|(name, _)| has(members, name)).map(|(_, distance)| *distance)
    }
}

fn has(members: &BTreeSet<String>, function: &str) -> bool {
    members.contains(function) || scope(function).is_some_and(|class| members.contains(class))
}

fn diminishing(mut weights: Vec<f64>) -> f64 {
    weights.sort_by(f64::total_cmp);
    weights.into_iter().fold(0.0, |sum, weight| sum / 2.0 + weight)
}
