//! Runs a test under the race detector, and gives each race the stacks of its two accesses.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::detail::{Racing, Stack};
use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::{Feature, Request};
use explorer::protocol::machine::Pace;
use explorer::protocol::message::Message;
use explorer::protocol::page::MOST_RECORDED;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::{Explored, Requested};
use explorer::select::config::Name;
use model::ids::{FunctionId, SiteKey};
use model::operation::Effect;
use model::program::Program;
use model::race_stacks::StackRequest;
use model::report::FailureKind;
use serde::{Deserialize, Serialize};

use super::suppressions::Suppressions;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::explanation::frames::{Frame, file_of};
use crate::check::exploration::{self, MOST_STEPS};
use crate::check::plan::RACE_RUNS;
use crate::check::runner::Runner;

/// Two accesses to one place, one of them a write, that nothing orders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Race {
    /// What they access, if it has a name.
    pub variable: Option<String>,
    /// The earlier one first.
    pub accesses: [Access; 2],
}

/// One side of a [`Race`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    /// The number of its thread.
    pub thread: u32,
    /// What it does: `reads`, `writes`, `atomically reads` or `atomically writes`.
    pub operation: String,
    /// The user's frames, innermost first. Never empty; only the access itself if a second run has not shown the race in time.
    pub stack: Vec<Frame>,
}

impl Race {
    /// What makes two races the same: the places of their accesses, in order.
    #[must_use]
    pub fn places(&self) -> [&str; 2] {
        let mut places = self.accesses.each_ref().map(|access| access.stack.first().map_or("?", |frame| &frame.location));
        places.sort_unstable();
        places
    }

    fn is_covered_by(&self, suppressions: &Suppressions) -> bool {
        let covers = |(depth, frame): (usize, &Frame)| frame.names().any(|name| suppressions.cover(name, depth));
        self.variable.as_ref().is_some_and(|variable| suppressions.cover(variable, 1))
            || self.accesses.iter().any(|access| access.stack.iter().enumerate().any(covers))
    }
}

/// The setup that looks for races in some random schedules on an idle machine, from that of a test's searches. It stops at a race only if they do.
pub(crate) fn detecting(search: Setup, executions: u64) -> Setup {
    let lists = (!search.races).then_some(Request::ListsRaces);
    // The detector's memory grows with the steps.
    let sampler = search.by(Name::Pos).at_most(executions).cut_at(MOST_RECORDED).at(Pace::Idle);
    Setup { races: true, ..sampler.with(Request::StopsAtOnce).with(Request::Warns).with(lists) }
}

/// Searches a server, and returns the data races of that search apart from it. They do not end it.
pub(crate) fn beside_search(runner: &Runner<'_>) -> Result<[Explored; 2], Failure> {
    let mut searched = runner.search(&Setup { races: true, ..runner.setup().with(Request::ListsRaces) })?;
    let races = searched.found.failures.extract_if(.., |found| found.kind == FailureKind::DataRace).collect();
    let mut apart = searched.clone();
    apart.found.failures = races;
    Ok([searched, apart])
}

/// The races of two plain writes, as a profile names them: a write within a library counts for the user's call.
pub(crate) fn of_writes(runner: &Runner<'_>, mut races: Explored, sources: &Sources<'_>) -> Result<BTreeSet<[SiteKey; 2]>, Failure> {
    let are_writes = |found: &FoundFailure| parties(found).is_some_and(|both| both.iter().all(|own| own.operation == Racing::WRITES));
    races.found.failures.retain(are_writes);
    let is_users = |found: &mut FoundFailure| !sites(found).iter().flatten().any(|&site| sources.is_in_library(site));
    let mut all = Vec::from_iter(races.found.failures.extract_if(.., is_users));
    all.extend(with_stacks(runner, &races, &[], sources)?.into_iter().filter(are_writes));
    let named = |found: &FoundFailure| {
        let mut stacks = stacks(found);
        let [one, other] = sites(found)?.map(|site| {
            let calls = stacks.next().unwrap_or_default().iter().copied();
            [site].into_iter().chain(calls).find(|&site| !sources.is_in_library(site)).map(|site| Effect::Write.of(site))
        });
        Some([one?.min(other?), one?.max(other?)])
    };
    Ok(all.iter().filter_map(named).collect())
}

/// The same as `detecting` for the schedule without preemption and those that differ from it last. They may end where no fair one does, as when producers outrun a consumer for ever.
pub(crate) fn detecting_unfairly(search: Setup) -> Setup {
    detecting(search, RACE_RUNS).by(Name::DepthFirst).cut_at(MOST_STEPS).at(Pace::Free).without(Feature::Coarse)
}

/// The same as `detecting` at another pace. It goes on after a failure, which may need a long stall there.
pub(crate) fn detecting_at(search: Setup, pace: Pace) -> Setup {
    detecting(search, RACE_RUNS / 4).cut_at(MOST_STEPS).at(pace).without(Feature::Coarse).until(End::Strategy).unsimplified()
}

/// Adds the new races among the failures of a search. Those that are known or suppressed are taken out of it.
pub(crate) fn add(
    races: &mut Vec<Race>,
    runner: &Runner<'_>,
    explored: &mut Explored,
    suppressions: &Suppressions,
    sources: &Sources<'_>,
) -> Result<(), Failure> {
    let all: Vec<[SiteKey; 2]> = explored.found.failures.iter().filter_map(sites).collect();
    let mut sift = |explored: &mut Explored, suppressed: &[SiteKey]| {
        let is_new = |race: &Race, known: &[Race]| known.iter().all(|known| known.places() != race.places());
        explored.found.failures.retain(|found| described(found, sources).is_none_or(|race| is_new(&race, races)));
        let (again, mut last_suppressed) = (with_stacks(runner, explored, suppressed, sources)?, None);
        for found in std::mem::take(&mut explored.found.failures) {
            match described(again.iter().find(|again| is_same(again, &found)).unwrap_or(&found), sources) {
                Some(race) if race.is_covered_by(suppressions) => last_suppressed = last_suppressed.max(Some(found.first)),
                mut race => {
                    race.iter_mut().flat_map(|race| &mut race.accesses).for_each(|access| Frame::trim(&mut access.stack));
                    races.extend(race.filter(|race| is_new(race, races)));
                    explored.found.failures.push(found);
                }
            }
        }
        Ok::<_, Failure>(last_suppressed)
    };
    let Some(last) = sift(explored, &[])? else { return Ok(()) };
    // The detector reports a pair of sites once, and only so many pairs. So a suppressed race may have taken the place of another.
    let suppressed = suppressed_sites(suppressions, sources);
    let setup = repeating(runner.setup(), past_suppressed(last, explored)).without(Request::Warns);
    let mut hidden = run_for_stacks(runner, setup, all, &suppressed, sources)?;
    hidden.found.failures.retain(|found| described(found, sources).is_some_and(|race| !race.is_covered_by(suppressions)));
    sift(&mut hidden, &suppressed)?;
    explored.found.failures.extend(hidden.found.failures);
    Ok(())
}

/// How many executions of a search are repeated for what its suppressed reports hide, the last of which is of this execution.
pub(crate) fn past_suppressed(last: u64, explored: &Explored) -> u64 {
    last.max(explored.counts.schedules.min(RACE_RUNS))
}

/// The sites that suppress a race from any frame of its stacks.
fn suppressed_sites(suppressions: &Suppressions, sources: &Sources<'_>) -> Vec<SiteKey> {
    let mut verdicts = BTreeMap::new();
    let mut is_covered = |site: SiteKey, function: FunctionId| {
        let file = file_of(sources.position(site).unwrap_or_default());
        *verdicts.entry((function, file)).or_insert_with(|| {
            Frame::stack([site].into_iter(), None, sources).iter().flat_map(Frame::names).any(|name| suppressions.cover(name, 1))
        })
    };
    sources.users_functions().into_iter().filter_map(|(site, function)| is_covered(site, function).then_some(site)).collect()
}

/// Finds the races of a search again, now with their stacks. Following calls is too slow to be done where there may be no race.
fn with_stacks(
    runner: &Runner<'_>,
    explored: &Explored,
    suppressed: &[SiteKey],
    sources: &Sources<'_>,
) -> Result<Vec<FoundFailure>, Failure> {
    let mut by_execution = BTreeMap::new();
    let mut races = Vec::new();
    for (found, sites) in explored.found.failures.iter().filter_map(|found| Some((found, sites(found)?))) {
        by_execution.insert(found.first, found);
        races.push(sites);
    }
    let Some(&last) = by_execution.keys().next_back() else { return Ok(Vec::new()) };
    // Races that are only listed have just the beginnings of their schedules, so the same seed takes the place of a replay.
    let setups = if !runner.setup.has(Request::ListsRaces) {
        by_execution.values().map(|found| exploration::replaying(found.steps.clone(), Some(found.kind), explored.habits())).collect()
    } else {
        vec![repeating(runner.setup(), last).without(Request::Warns)]
    };
    let mut found = Vec::new();
    for setup in setups {
        found.extend(run_for_stacks(runner, setup, races.clone(), suppressed, sources)?.found.failures);
    }
    Ok(found)
}

/// The setup that repeats so many of a sampler's executions, and spends no time on their failures.
pub(crate) fn repeating(setup: Setup, executions: u64) -> Setup {
    setup.at_most(executions).with(Request::OnlyNamesRaces).unsimplified()
}

/// Runs a setup with its calls followed, so that these races and all warnings get their stacks.
pub(crate) fn run_for_stacks(
    runner: &Runner<'_>,
    setup: Setup,
    races: Vec<[SiteKey; 2]>,
    suppressed: &[SiteKey],
    sources: &Sources<'_>,
) -> Result<Explored, Failure> {
    if runner.is_stopped() {
        return Ok(Explored::too_late(&setup));
    }
    let request = StackRequest { races, functions: sources.users_functions(), suppressed: suppressed.to_vec() };
    runner.asking(setup).request(|process, setup, limits| Requested::stacks(process, setup, &request, limits))
}

/// The sites of a failure that is a data race.
pub(crate) fn sites(found: &FoundFailure) -> Option<[SiteKey; 2]> {
    parties(found).map(|parties| parties.map(|party| party.site))
}

/// Whether two failures are races of the same two sites.
fn is_same(one: &FoundFailure, other: &FoundFailure) -> bool {
    sites(one).zip(sites(other)).is_some_and(|([first, second], other)| other == [first, second] || other == [second, first])
}

/// The two accesses of a data race.
fn parties(found: &FoundFailure) -> Option<[Racing; 2]> {
    let mut accesses = found.details.iter().filter_map(|message| if let Message::Access(access) = message { Some(*access) } else { None });
    Some([accesses.next()?, accesses.next()?])
}

/// Their stacks, if the run was asked for those.
fn stacks(found: &FoundFailure) -> impl Iterator<Item = &[SiteKey]> {
    found.details.iter().filter_map(|message| if let Message::Stack(Stack(sites)) = message { Some(&sites[..]) } else { None })
}

fn described(found: &FoundFailure, sources: &Sources<'_>) -> Option<Race> {
    let parties = parties(found)?;
    let variable = parties.iter().filter(|party| !sources.is_in_library(party.site)).find_map(|party| sources.variable(party.site));
    let variable = if found.details.contains(&Message::OnDescriptor) { Some("a file descriptor") } else { variable };
    let mut stacks = stacks(found);
    let access = |Racing { thread, operation, site }| {
        let sites = stacks.next().unwrap_or_default().iter().copied();
        Access { thread: thread.0, operation: operation.to_owned(), stack: Frame::stack(sites, Some(site), sources) }
    };
    Some(Race { variable: variable.map(str::to_owned), accesses: parties.map(access) })
}

/// Spin locks often poll plainly what they set atomically, and so race wherever a patch takes them.
#[derive(Default)]
pub(crate) struct SpinLocks {
    atomic: BTreeSet<SiteKey>,
    /// The sites of the functions that the patch changes. Their races are its own.
    changed: BTreeSet<SiteKey>,
}

impl SpinLocks {
    pub(crate) fn of(program: &Program, changed: &BTreeSet<String>) -> Self {
        let nodes = program.functions.iter().flat_map(|function| &function.nodes);
        let changed = program.functions.iter().filter(|own| changed.iter().any(|name| name.split('@').next() == Some(&own.name)));
        Self {
            atomic: nodes.filter(|node| node.accesses().iter().any(|access| access.atomic)).filter_map(|node| node.site).collect(),
            changed: changed.flat_map(|function| &function.nodes).filter_map(|node| node.site).collect(),
        }
    }

    /// Takes their races out of a search. Returns whether there were any.
    pub(crate) fn excuse(&self, explored: &mut Explored) -> bool {
        let has = |found: &FoundFailure, set: &BTreeSet<SiteKey>| sites(found).iter().flatten().any(|site| set.contains(site));
        explored.found.failures.extract_if(.., |found| has(found, &self.atomic) && !has(found, &self.changed)).count() > 0
    }
}
