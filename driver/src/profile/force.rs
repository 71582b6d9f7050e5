//! Forces interleavings while the user's test command runs, by pausing real threads between the two accesses of a pair. A pair whose
//! interleaving fails the command becomes a repair.
//!
//! One run tries many pairs. Its recording is not stored, since a test may overlook the harm of an interleaving. Where the command also fails
//! without pauses, no pair can be blamed in this way; the runs without pauses are then stored, and inference compares them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use inference::pauses::{Place, places};
use model::ids::SiteKey;
use model::observation::{Observations, Outcome};
use model::pauses::MOST_PLACES;
use profiler::pauses::{self, Count};
use profiler::perturb::Seed;
use profiler::run::Ending;

use super::narrow::{Blame, Ran, narrow};
use super::options::{LEAST_RUNS, LONGEST_ROUND, Options, ROUNDS};
use super::positions::Positions;
use super::runs::{Purpose, Task, run_steered};
use super::tally::Tally;
use super::target::Shape;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::readable;
use crate::project::settings::Settings;

/// A place has been tried after so many pauses.
const ENOUGH_PAUSES: u64 = 32;
/// A run counts for so many, since its threads may never get there.
const PAUSES_OF_A_RUN: u64 = 4;
/// A run counts as hung after this time and [`SLOWDOWN`] times that of a profiled one.
const PATIENCE: Duration = Duration::from_secs(10);
/// Pauses take at most half of a run, and a busy machine may double it again.
const SLOWDOWN: u32 = 4;

/// What came of the experiments under a command.
#[derive(Clone, Debug, Default)]
pub struct Forced {
    /// The runs of the command; none if it takes too long.
    pub runs: u32,
    /// The places within pairs at which a thread can be paused.
    pub places: usize,
    /// Those at which another thread interleaved it.
    pub interleaved: usize,
    /// Those that were not tried enough, because the time ran out.
    pub unfinished: usize,
    /// The pairs that became repairs, each with how the command failed.
    pub implicated: Vec<(String, Ending)>,
    /// A failure that no pair explains, in words.
    pub left: Option<String>,
    /// The passing processes of the profile, if runs were added to it.
    pub(super) stored: Option<usize>,
}

struct Runner<'a> {
    task: &'a Task<'a>,
    places: BTreeMap<SiteKey, Place>,
    counts: BTreeMap<SiteKey, Count>,
    runs: u32,
    deadline: Instant,
    /// How the last failing run ended.
    ending: Ending,
    /// The runs without pauses.
    plain: Observations,
}

/// Follows the profiled runs, which took `time` each. `None` where no command can judge an interleaving.
pub(super) fn force(task: &Task<'_>, tally: &Tally, time: Duration) -> Result<Option<Forced>, Failure> {
    let options = task.options;
    let is_judged = task.target.shape != Shape::Direct && !options.paper && options.duration.is_none() && tally.passed > 0;
    if !is_judged || options.runs.is_some_and(|runs| runs < LEAST_RUNS) || tally.conflicting.is_empty() || options.interrupt.requested() {
        return Ok(None);
    }
    if time > LONGEST_ROUND {
        return Ok(Some(Forced::default()));
    }
    (task.observer)(Event::Inferring);
    let rules = Settings::find(None, &options.program)?.inference_rules();
    let known = inference::Options { rules, implicated: task.target.implicated(), ..Default::default() };
    let places: BTreeMap<SiteKey, Place> =
        places(task.known.0, &tally.observations, &known).into_iter().map(|own| (own.site, own)).collect();
    if places.is_empty() {
        return Ok(None);
    }
    let options = Options { timeout: Some(options.timeout.unwrap_or(PATIENCE + SLOWDOWN * time)), ..options.clone() };
    let task = Task { options: &options, is_quiet: true, purpose: Purpose::Experiment, ..*task };
    let deadline = Instant::now() + LONGEST_ROUND * ROUNDS;
    Runner { task: &task, places, counts: BTreeMap::new(), runs: 0, deadline, ending: Ending::Passed, plain: Observations::default() }
        .try_all()
        .map(Some)
}

impl Runner<'_> {
    /// Tries each place enough, for one round. Finding the cause of a failure takes extra time.
    fn try_all(&mut self) -> Result<Forced, Failure> {
        let mut forced = Forced { places: self.places.len(), ..Forced::default() };
        let mut open: BTreeMap<SiteKey, u64> = self.places.keys().map(|&site| (site, 0)).collect();
        let mut spent = Duration::ZERO;
        while spent < LONGEST_ROUND && !open.is_empty() {
            let (group, started) = (self.least_tried(&open), Instant::now());
            let ran = self.run(&group)?;
            spent += started.elapsed();
            group.iter().for_each(|site| *open.entry(*site).or_default() += 1);
            let interleaved = match ran {
                Ran::Not => break,
                Ran::Passed => {
                    open.retain(|site, runs| self.effort(*site, *runs) < ENOUGH_PAUSES);
                    continue;
                }
                Ran::Failed(interleaved, _) => interleaved,
            };
            let (first, searching) = (self.ending, Instant::now());
            match narrow(interleaved, |group| self.run(group))? {
                Blame::Place(site, failed) => {
                    let frontiers: BTreeSet<[SiteKey; 2]> = self.places[&site].implicated(&failed).into_iter().collect();
                    self.task.target.implicate(&frontiers, self.task.observer)?;
                    open.retain(|site, _| !self.places[site].is_within(&frontiers));
                    forced.implicated.extend(self.describe(&frontiers).into_iter().map(|pair| (pair, self.ending)));
                    forced.left = None;
                }
                Blame::Command => forced.left = Some(format!("the command also fails without pauses ({})", self.ending)),
                Blame::Unknown => {
                    forced.left = Some(format!("the command failed ({first}), and forcing a single pair does not reproduce that"))
                }
            }
            // A search that blames nothing counts toward the round, so a test that fails by itself is not repeated for long.
            if forced.left.is_some() {
                spent += searching.elapsed();
            }
            open.retain(|_, runs| *runs * PAUSES_OF_A_RUN < ENOUGH_PAUSES);
        }
        if forced.implicated.is_empty() && self.plain.runs.values().any(|process| process.outcome == Outcome::Failed) {
            forced.stored = Some(self.task.target.store(&self.plain, self.task.observer)?);
            forced.left = Some(format!(
                "the command also fails without pauses ({}); those runs are in the profile, for `harden` to compare",
                self.ending
            ));
        }
        Ok(Forced {
            runs: self.runs,
            unfinished: open.len(),
            interleaved: self.counts.values().filter(|count| count.interleaved > 0).count(),
            ..forced
        })
    }

    fn count(&self, site: SiteKey) -> Count {
        self.counts.get(&site).copied().unwrap_or_default()
    }

    fn effort(&self, site: SiteKey, runs: u64) -> u64 {
        self.count(site).interleaved + self.count(site).in_vain + runs * PAUSES_OF_A_RUN
    }

    /// As many as one run takes. `open` has the runs of each.
    fn least_tried(&self, open: &BTreeMap<SiteKey, u64>) -> Vec<SiteKey> {
        let mut sites: Vec<SiteKey> = open.keys().copied().collect();
        sites.sort_by_key(|site| self.effort(*site, open[site]));
        sites.truncate(MOST_PLACES);
        sites
    }

    fn run(&mut self, group: &[SiteKey]) -> Result<Ran<Observations>, Failure> {
        let interrupt = &self.task.options.interrupt;
        if interrupt.requested() || Instant::now() > self.deadline {
            return Ok(Ran::Not);
        }
        self.runs += 1;
        (self.task.observer)(Event::Forcing { run: self.runs });
        let place = |&site: &SiteKey| (site, pauses::Place { firsts: &self.places[&site].firsts, count: self.count(site) });
        let steering = pauses::write(self.task.recordings, &group.iter().map(place).collect())?;
        let (ran, found) = self.task.observe(|task| run_steered(task, Seed(self.runs.into()), steering));
        let (ending, mut recorded) = ran?;
        // The profiled runs had it, so such a failure says nothing about the program.
        if let Some(what) = found.withheld.filter(|_| group.is_empty() && ending != Ending::Passed) {
            return Err(Failure::usage(format!("the command fails without {what}"), what.help()));
        }
        let counts = pauses::read(self.task.recordings)?;
        let is_new = |site: &SiteKey| counts.get(site).is_some_and(|count| count.interleaved > self.count(*site).interleaved);
        let interleaved = group.iter().copied().filter(is_new).collect();
        self.counts.extend(counts);
        if interrupt.requested() {
            return Ok(Ran::Not);
        }
        if group.is_empty() {
            let outcome = if ending == Ending::Passed { Outcome::Undisturbed } else { Outcome::Failed };
            recorded.runs.values_mut().for_each(|process| process.outcome = outcome);
            self.plain.merge(std::mem::take(&mut recorded));
        }
        if ending == Ending::Passed {
            return Ok(Ran::Passed);
        }
        self.ending = ending;
        Ok(Ran::Failed(interleaved, recorded))
    }

    fn describe(&self, frontiers: &BTreeSet<[SiteKey; 2]>) -> BTreeSet<String> {
        let positions = Positions::new(self.task.known.0);
        let ends = frontiers.iter().map(|frontier| frontier.map(|site| positions.of(site)));
        ends.map(|[head, tail]| readable(&format!("from {head} to {tail}"))).collect()
    }
}
