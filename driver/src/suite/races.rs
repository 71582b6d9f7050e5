//! Runs a test under the race detector, and gives each race the stacks of its two accesses.

use std::collections::{BTreeMap, BTreeSet};

use explorer::strategy::config::{Config, Name};
use explorer::target::found::FoundFailure;
use explorer::target::page::{IDLE, LISTS_RACES, MOST_RECORDED, STOPS_AT_ONCE};
use explorer::target::setup::{MostSteps, Setup};
use explorer::target::watch::Explored;
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;
use model::trace::Record;
use serde::{Deserialize, Serialize};

use super::suppressions::Suppressions;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration::{self, Task};
use crate::check::verdict::stacks::{self, Stacks};

/// So many executions are replayed for the stacks of their races.
const MOST_TRACED: usize = 8;

/// Two accesses to one place, one of them a write, that nothing orders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Race {
    /// What they access, if it has a name.
    pub variable: Option<String>,
    /// The earlier one first.
    pub accesses: [Access; 2],
}

/// One side of a [`Race`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Access {
    /// The number of its thread.
    pub thread: u32,
    /// What it does: `reads`, `writes`, `atomically reads` or `atomically writes`.
    pub operation: String,
    /// The user's frames, innermost first. Never empty; only the access itself if it comes late in a long execution.
    pub stack: Vec<Frame>,
}

/// A function on a stack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Frame {
    /// Its name; empty if that is not known.
    pub function: String,
    /// `FILE:LINE:COLUMN`, or `?`.
    pub location: String,
}

impl Frame {
    /// A traced stack, innermost first; or else the site alone.
    pub(super) fn stack(traced: &[stacks::Frame], site: Option<SiteKey>, sources: &Sources<'_>) -> Vec<Self> {
        let frame = |function: Option<_>, site: Option<SiteKey>| Self {
            function: function.map(|function| sources.function_name(function)).unwrap_or_default(),
            location: site.and_then(|site| sources.position(site)).unwrap_or("?").to_owned(),
        };
        let mut stack: Vec<Self> = traced.iter().rev().map(|own| frame(Some(own.function), Some(own.site))).collect();
        stack.extend(stack.is_empty().then(|| frame(site.and_then(|site| sources.users_function(site)), site)));
        stack
    }

    pub(super) fn file(&self) -> &str {
        self.location.split(':').next().unwrap_or_default()
    }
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
        let covers =
            |(depth, frame): (usize, &Frame)| suppressions.cover(&frame.function, depth) || suppressions.cover(frame.file(), depth);
        self.variable.as_ref().is_some_and(|variable| suppressions.cover(variable, 1))
            || self.accesses.iter().any(|access| access.stack.iter().enumerate().any(covers))
    }
}

/// The setup that looks for races in some random schedules on an idle machine, from that of a test's searches.
pub(super) fn detecting(search: &Setup, executions: Option<u64>) -> Setup {
    Setup {
        strategy: Config { name: Name::Pos, executions, ..search.strategy },
        races: true,
        // The detector's memory grows with the steps.
        steps: MostSteps::Number(MOST_RECORDED),
        habits: search.habits | IDLE | LISTS_RACES | STOPS_AT_ONCE,
        ..search.clone()
    }
}

/// The distinct races among the failures of a search. Those that are suppressed are taken out of it.
pub(super) fn of(
    task: &Task<'_>,
    explored: &mut Explored,
    suppressions: &Suppressions,
    sources: &Sources<'_>,
) -> Result<Vec<Race>, Failure> {
    let (mut races, mut traces, mut kept) = (Vec::<Race>::new(), BTreeMap::new(), Vec::new());
    for found in std::mem::take(&mut explored.found.failures) {
        let Some(parties) = parties(&found) else {
            kept.push(found);
            continue;
        };
        if !traces.contains_key(&found.first) && traces.len() < MOST_TRACED && !(task.limits.stop)() {
            let setup = exploration::replaying(found.steps.clone(), None, explored.habits);
            traces.insert(found.first, exploration::trace(&Task { setup: &setup, ..*task })?.1);
        }
        let race = described(&parties, traces.get(&found.first).map_or(&[], Vec::as_slice), sources);
        if !race.is_covered_by(suppressions) {
            races.extend((!races.iter().any(|known| known.places() == race.places())).then_some(race));
            kept.push(found);
        }
    }
    explored.found.failures = kept;
    Ok(races)
}

/// The sites of a failure that is a data race.
pub(super) fn sites(found: &FoundFailure) -> Option<[SiteKey; 2]> {
    parties(found).map(|parties| parties.map(|party| party.site))
}

/// An access as the engine names it.
struct Party {
    thread: ThreadId,
    operation: String,
    site: SiteKey,
}

/// The first two details of a race are `THREAD OPERATION at SITE`.
fn parties(found: &FoundFailure) -> Option<[Party; 2]> {
    let party = |line: &String| {
        let ((thread, rest), site) = line.rsplit_once(" at ").and_then(|(what, site)| Some((what.split_once(' ')?, site.parse().ok()?)))?;
        Some(Party { thread: ThreadId(thread.strip_prefix('t')?.parse().ok()?), operation: rest.to_owned(), site })
    };
    let [first, second] = found.details.first_chunk().filter(|_| found.kind == FailureKind::DataRace)?.each_ref().map(party);
    Some([first?, second?])
}

fn described(parties: &[Party; 2], records: &[Record], sources: &Sources<'_>) -> Race {
    let stacks = closest(parties, records, sources);
    let access = |side: usize| {
        let Party { thread, operation, site } = &parties[side];
        Access { thread: thread.0, operation: operation.clone(), stack: Frame::stack(&stacks[side], Some(*site), sources) }
    };
    let variable = parties.iter().filter(|party| !sources.is_in_library(party.site)).find_map(|party| sources.variable(party.site));
    Race { variable: variable.map(str::to_owned), accesses: [0, 1].map(access) }
}

/// The stacks of the two accesses where they come closest on the same memory, and so are the least likely to be ordered.
fn closest([first, second]: &[Party; 2], records: &[Record], sources: &Sources<'_>) -> [Vec<stacks::Frame>; 2] {
    /// The first access is taken to be no longer than this.
    const REACH: u64 = 4096;
    let (mut stacks, mut earlier, mut best) = (Stacks::default(), BTreeMap::new(), (usize::MAX, [Vec::new(), Vec::new()]));
    let threads = BTreeSet::from([first.thread, second.thread]);
    for (at, record) in
        records.iter().enumerate().filter(|(_, record)| record.origin().is_some_and(|(thread, _)| threads.contains(&thread)))
    {
        let stack = stacks.follow(record, sources);
        let Record::Done(operation) = record else { continue };
        let Some(range) = operation.range else { continue };
        if (operation.thread, operation.site) == (first.thread, Some(first.site)) {
            earlier.insert(range.address, (at, range, stack.to_vec()));
        } else if (operation.thread, operation.site) == (second.thread, Some(second.site)) {
            let near = earlier.range(range.address.saturating_sub(REACH)..range.address.saturating_add(range.length.into()));
            let latest = near.map(|(_, other)| other).filter(|(_, other, _)| other.overlaps(range)).max_by_key(|(when, ..)| *when);
            if let Some((when, _, other)) = latest.filter(|(when, ..)| at - when < best.0) {
                best = (at - when, [other.clone(), stack.to_vec()]);
            }
        }
    }
    best.1
}
