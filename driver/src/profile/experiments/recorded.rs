//! Explores and repairs the processes that a profiled command started. Each one whose threads shared data is restarted in the sandbox and
//! explored as by `atomfix test`. Its failures are repaired like those that `check` stores.
//!
//! Many tests check little. So if all plain runs give the same output or files, schedules with a different result are prevented too: by a
//! repair if no serial order gives that result, and otherwise by a precaution.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::expectations::{ENV_SAME_FILES, ENV_SAME_OUTPUT};
use explorer::protocol::habits::Habits;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Limits;
use explorer::select::config::Name;
use model::ids::SiteKey;
use model::report::{Build, FailureKind};

use crate::base::error::Failure;
use crate::base::event::{Observer, without_warnings};
use crate::base::parallel::processors;
use crate::base::plain_run::PlainRun;
use crate::build::gated::Subject;
use crate::check::exploration::has_ended;
use crate::check::isolation::sampling;
use crate::check::runner::Runner;
use crate::infer;
use crate::profile::options::{LEAST_RUNS, Options};
use crate::project::Project;
use crate::project::invocations::{Invocation, Start};
use crate::repair::stored::{Repaired, repair_stored_or_warn};
use crate::suite::{self, Case, Outcome, Status};

/// Each of the runs that show an invocation's result may take this part of the time.
const RUN_PART: u32 = 10;
const NO_TIME: &str = "the time ran out; the same command goes on with these";

/// What exploring the processes of a command has shown.
#[derive(Clone, Debug, Default)]
pub struct Recorded {
    /// The invocations that were explored.
    pub explored: usize,
    /// Those of them whose output or files were compared with plain runs'.
    pub compared: usize,
    /// Whether they are servers under their recorded clients. `failed` then has the commands that replay them.
    pub has_clients: bool,
    /// Their schedules.
    pub schedules: u64,
    /// What exploring and repairing the invocations took.
    pub time: Duration,
    /// The command lines of the others, by the reason.
    pub unexplored: BTreeMap<String, Vec<String>>,
    /// The command lines that a schedule fails, each with how.
    pub failed: Vec<(String, String)>,
    /// What became of those failures.
    pub repaired: Repaired,
    /// The positions of a server's writes that have raced with another write. The profile has those races now.
    pub racing_writes: BTreeSet<String>,
    /// For a server: why its repairs do not account for it that no profiled run has passed.
    pub doubt: Option<String>,
    pub(super) races: BTreeSet<[SiteKey; 2]>,
}

/// Explores the processes that the command of the last [`profile`](crate::profile()) has started, for `time`, and stores a repair for each failure.
/// Preparing them takes up to as long again besides builds, and each repair has its own limit.
///
/// `None` if no command ran the program, or no threads shared data. `stop` is polled; `true` keeps what was shown so far.
pub(super) fn explore_invocations(
    options: &Options,
    time: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<Option<Recorded>, Failure> {
    let project = options.project()?;
    let (mut invocations, mut done) = (project.take_invocations(), Recorded::default());
    if invocations.is_empty() || options.runs.is_some_and(|runs| runs < LEAST_RUNS) || stop() {
        return Ok(None);
    }
    // Those for which the last time was not enough come first.
    let earlier = project.progress().explored;
    invocations.sort_by_key(|invocation| earlier.get(&invocation.shown));
    // Profiling has given the warnings about these files.
    let quiet = &without_warnings(observer);
    let (begin, mut building, mut cases) = (Instant::now(), Duration::ZERO, Vec::new());
    for invocation in &invocations {
        let case = match () {
            () if !sandbox::is_on() => Err("there is no sandbox".to_owned()),
            () if begin.elapsed().saturating_sub(building) > time || stop() => Err(NO_TIME.to_owned()),
            () => case(invocation, Limits { whole: Some(time / RUN_PART), step: time / RUN_PART, stop }, &mut building, quiet),
        };
        match case {
            Ok(case) => cases.push(case),
            Err(why) => done.unexplored.entry(why).or_default().push(invocation.shown.clone()),
        }
    }
    let jobs = processors();
    let searching =
        suite::Options { timeout: time, time_option: "--explore", needs_schedules: true, jobs, stop, ..suite::Options::new("") };
    let tested = suite::test_cases(&searching, &cases, quiet, &|_| ())?;
    let failing = done.count(cases.iter().zip(&tested.outcomes));
    let is_left = |name: &String| done.unexplored.iter().any(|(why, names)| why == NO_TIME && names.contains(name));
    let is_open = |name: &String| cases.iter().zip(&tested.outcomes).any(|(case, own)| case.name == *name && own.checked.is_none());
    let times = |name: &String| earlier.get(name).unwrap_or(&0) + u32::from(!is_left(name) && !is_open(name));
    project
        .change_progress(|progress| progress.explored = invocations.iter().map(|own| (own.shown.clone(), times(&own.shown))).collect())?;
    for program in failing.iter().take_while(|_| !stop()) {
        let (own, is_foreign) = (Project::of(program), !options.tree && !Project::of(program).is_profiled());
        let profiles = Vec::from_iter(is_foreign.then(|| project.folder.clone()));
        let known = own.constraints()?;
        let Repaired { added, unverified, precautions, left } =
            repair_stored_or_warn(&infer::Options { profiles, ..infer::Options::new(program) }, stop, observer)?;
        if options.tree {
            share(&own, known.len(), &project)?;
        }
        done.repaired.added.extend(added);
        done.repaired.unverified.extend(unverified);
        done.repaired.precautions.extend(precautions);
        done.repaired.left.extend(left);
    }
    Ok(Some(Recorded { time: begin.elapsed(), ..done }))
}

impl Recorded {
    /// Returns the programs that fail. Only the first invocation with each failure keeps its schedule, so that it is repaired once.
    fn count<'a>(&mut self, tests: impl Iterator<Item = (&'a Case, &'a Outcome)>) -> BTreeSet<PathBuf> {
        let mut seen = BTreeSet::new();
        for (case, outcome) in tests {
            let (Some(checked), Status::Passed | Status::Timing | Status::Failed) = (&outcome.checked, outcome.status) else {
                self.unexplored.entry(outcome.summary.clone()).or_default().push(case.name.clone());
                continue;
            };
            self.explored += 1;
            // The digest of no files is 0.
            self.compared +=
                usize::from(case.variable(ENV_SAME_OUTPUT).is_some() || case.variable(ENV_SAME_FILES).is_some_and(|digest| digest != "0"));
            self.schedules += checked.result.schedules;
            for failure in checked.result.failures.iter().filter(|_| outcome.status == Status::Failed) {
                if seen.insert((&case.program, failure.kind, &failure.location)) {
                    let how = if failure.kind == FailureKind::OutputMismatch { &failure.message } else { &outcome.summary };
                    self.failed.push((case.name.clone(), how.clone()));
                } else {
                    let _ = std::fs::remove_file(&failure.schedule);
                }
            }
        }
        seen.into_iter().map(|(program, ..)| program.clone()).collect()
    }
}

/// The test that repeats an invocation, or why there is none. Adds the time of its build to `building`.
fn case(invocation: &Invocation, limits: Limits, building: &mut Duration, observer: Observer<'_>) -> Result<Case, String> {
    let program = Path::new(&invocation.program);
    if capture::find::record_of(program).is_none() {
        return Err("the program was not built with `atomfix cc`, or is gone".to_owned());
    }
    if invocation.starts.is_empty() {
        return Err("the input could not be copied".to_owned());
    }
    let passing = |start @ Start { arguments, .. }: &Start| {
        let surroundings = invocation.surroundings(start);
        let plain = PlainRun::new(program, arguments, &surroundings);
        // A test that mostly sleeps is quick in virtual time, so one run may use the time of all.
        let begin = Instant::now();
        let result = plain.result(limits.step * LEAST_RUNS, limits.stop)?;
        let case = Case::of_program(invocation.shown.clone(), program.to_owned(), surroundings);
        Some((Case { arguments: arguments.clone(), has_run: true, ..case }, plain, result, begin.elapsed()))
    };
    let (mut case, plain, first, time) = invocation.starts.iter().find_map(passing).ok_or("it fails or times out when run alone")?;
    if time > limits.step {
        return Ok(case);
    }
    let others: Vec<_> = (1..LEAST_RUNS).map(|_| plain.result(limits.step, limits.stop)).collect();
    let begin = Instant::now();
    let subject = Subject::open(program, &case.arguments, observer).map_err(|failure| failure.what)?;
    let runner = Runner::build(subject, Build::Original, &case.arguments, limits, observer).map_err(|failure| failure.what)?;
    *building += begin.elapsed();
    // Virtual time and the fixed process ID can change a result too, so the default schedule must give it.
    let setup = sampling(&Setup::new(Name::Pairs, 0, Habits::default()), Name::Pairs, 1).until(End::FirstFailure);
    for (part, name) in [ENV_SAME_OUTPUT, ENV_SAME_FILES].into_iter().enumerate() {
        if others.iter().all(|other| other.is_some_and(|other| other[part] == first[part])) {
            let mut judged = case.surroundings.clone();
            judged.variables.push((name.into(), first[part].to_string().into()));
            let run = runner.inside(judged.clone()).search(&setup).map_err(|failure| failure.what)?;
            if has_ended(&run) && run.found.failures.iter().all(|found| found.kind != FailureKind::OutputMismatch) {
                case.surroundings = judged;
            }
        }
    }
    Ok(case)
}

/// Gives a build tree the constraints of a test program after its first `known`, for the other programs that link the same code.
fn share(test: &Project, known: usize, tree: &Project) -> Result<(), Failure> {
    let mut all = tree.constraints()?;
    for new in test.constraints()?.into_iter().skip(known) {
        tree.subfolder("schedules")?;
        tree.store_text(&new.schedule, &std::fs::read_to_string(test.folder.join(&new.schedule)).unwrap_or_default())?;
        all.push(new);
        tree.store_constraints(&all)?;
    }
    Ok(())
}
