//! Tries to force another thread between the accesses of each given pair, in list order. All pairs are tried once before any is retried.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::setup::Sequel;
use explorer::runner::watch::Explored;
use model::ids::SiteKey;
use model::prediction::direction::Adherence;
use predictor::candidates::{Candidate, Code, Pattern, Scope, Units, analyze};

use super::options::Method;
use super::patterns::{ATTEMPTS, direction, observe};
use super::runs::Runs;
use crate::base::error::Failure;
use crate::check::runner::Runner;

/// Not every execution has every pair, so this many are observed.
const OBSERVATIONS: usize = 3;
/// In each, a pair has a turn with each of its best so many conflicting accesses that it has not had yet.
const TURNS: usize = 2;

/// Tries the pairs with these frontiers, within the limits of a runner. Adds those that another thread interleaved to `reached`.
pub(crate) fn force(runner: &Runner<'_>, pairs: &[[SiteKey; 2]], reached: &mut BTreeSet<[SiteKey; 2]>) -> Result<Explored, Failure> {
    let program = runner.subject.extracted(runner.observer)?;
    let code = Code::of(&program, Units::Pairs(pairs.iter().copied().collect()));
    let (mut runs, mut tried) = (Runs::new(runner, &program), BTreeSet::new());
    for round in 0..OBSERVATIONS {
        let Some(execution) = observe(&mut runs, round)?.and_then(|run| run.execution) else { break };
        let mut by_pair: BTreeMap<Option<[SiteKey; 2]>, Vec<Candidate>> = BTreeMap::new();
        let is_due = |one: &Candidate| one.pattern != Pattern::Race && !tried.contains(&one.key);
        for candidate in analyze(&execution, &code, Scope::All).candidates.into_iter().filter(is_due) {
            by_pair.entry(candidate.frontier(&execution)).or_default().push(candidate);
        }
        let turns = (0..TURNS).flat_map(|turn| (0..ATTEMPTS).map(move |attempt| (turn, attempt)));
        for ((turn, attempt), &pair) in turns.flat_map(|turn| pairs.iter().map(move |pair| (turn, pair))) {
            let Some(candidate) = by_pair.get(&Some(pair)).and_then(|all| all.get(turn)).filter(|_| !runs.is_over()) else { continue };
            // A second attempt of the mixed method counts as followed without the pair's last access.
            let method = if attempt == 0 { Method::Mixed } else { Method::AssetFuzzer };
            let Some(direction) = direction(&runs, method, &execution, candidate, attempt) else { continue };
            let mut run = runs.launcher.launch(direction, Sequel::Nothing)?;
            runs.count(&mut run)?;
            reached.extend((run.adherence == Adherence::Followed).then_some(pair));
            tried.insert(candidate.key);
        }
    }
    Ok(runs.finish())
}
