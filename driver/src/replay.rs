//! Runs one stored schedule again, and says whether it ends as it did.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::protocol::found::{FoundFailure, TakenStep};
use explorer::protocol::habits::{Feature, Habits, Request};
use explorer::protocol::message::sentences;
use explorer::protocol::setup::{Debug, Setup};
use explorer::runner::process::Program as Process;
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::{Explored, Limits};
use explorer::timeline::annotated;
use model::memory::MemoryModel;
use model::report::FailureKind;
use model::schedule::{self, Schedule};

use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::input;
use crate::base::seeded::Seeded;
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;
use crate::build::sources::Sources;
use crate::check::STEP_TIMEOUT;
use crate::check::explanation::callers::Callers;
use crate::check::explanation::tasks::Story;
use crate::check::explanation::violated;
use crate::check::exploration;
use crate::check::missed::missed_stores;
use crate::check::runner::Runner;
use crate::check::traced::Traced;
use crate::proxy::desk;

/// The options of [`replay`].
#[derive(Clone, Debug)]
pub struct Options {
    /// A schedule file that `check` wrote.
    pub schedule: PathBuf,
    /// The program, if it is no longer where the schedule says.
    pub program: Option<PathBuf>,
    /// How long the execution may go without a step before it counts as hung.
    pub step_timeout: Duration,
    /// A schedule that needs a weaker model than this one is refused.
    pub memory_model: MemoryModel,
    /// The folder, variables and sandbox of the program.
    pub surroundings: Surroundings,
}

impl Options {
    /// The defaults of `atomfix replay SCHEDULE`.
    pub fn new(schedule: impl Into<PathBuf>) -> Self {
        Self {
            schedule: schedule.into(),
            program: None,
            step_timeout: STEP_TIMEOUT,
            memory_model: MemoryModel::Auto,
            surroundings: Surroundings::default(),
        }
    }

    pub(crate) fn limits(&self) -> Limits {
        Limits { whole: None, step: self.step_timeout, stop: || false }
    }
}

/// The result of [`replay`].
#[derive(Clone, Debug)]
pub struct Replayed {
    /// How the execution ended.
    pub verdict: Verdict,
    /// Whether the program was rebuilt since the schedule was found.
    pub age: Age,
    /// The steps with their source positions, one column for each thread.
    pub timeline: String,
    /// The number of the critical step, if it is known.
    pub critical: Option<u64>,
    /// The program's source files.
    pub files: SourceFiles,
    /// The instrumented program that ran.
    pub process: Process,
    /// The setup that repeats the execution under a debugger (`explorer::runner::process::debug`) and stops at the critical step.
    pub debug: Setup,
}

impl Replayed {
    /// The numbers of the steps that may have caused the failure: the two accesses of each interleaved pair, and the remote one between them.
    #[must_use]
    pub fn interleaved_steps(&self) -> Vec<u64> {
        let critical = self.critical.and_then(|number| usize::try_from(number).ok()?.checked_sub(1));
        let pairs = violated::candidates(self.debug.replay.as_deref().unwrap_or_default(), critical);
        pairs.iter().flat_map(|pair| [pair.first, pair.remote, pair.second]).map(|index| index as u64 + 1).collect()
    }
}

/// How a replay ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// With the recorded failure.
    Reproduced(Observed),
    /// With another failure.
    Different(Observed),
    /// Without a failure, as recorded.
    Passed,
    /// Without the recorded failure, in a rebuilt program.
    Fixed,
    /// Without the recorded failure, in the same program: it is not deterministic.
    NotReproduced,
    /// The program left the schedule, at the step described.
    Diverged(String),
}

/// The failure that a replay ended with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observed {
    /// Its kind.
    pub kind: FailureKind,
    /// The program's message, or the engine's.
    pub message: String,
    /// Its source position, or `?`.
    pub location: String,
    /// Further lines, such as what each thread waits for.
    pub details: Vec<String>,
}

/// Whether the program is as it was when the schedule was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Age {
    /// It is.
    Current,
    /// It was built anew since. A schedule outlives that where its own steps are as they were, so it is followed as far as it goes.
    OfAnotherBuild,
}

/// Runs a program along a stored schedule.
pub fn replay(options: &Options, observer: Observer<'_>) -> Result<Replayed, Failure> {
    attempt(options, observer).map_err(|(Refusal::Schedule(failure) | Refusal::Other(failure))| failure)
}

/// Why there was no replay.
pub(crate) enum Refusal {
    /// The schedule is damaged or of another build, so a new search would help.
    Schedule(Failure),
    Other(Failure),
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self::Other(failure)
    }
}

pub(crate) fn attempt(options: &Options, observer: Observer<'_>) -> Result<Replayed, Refusal> {
    let schedule = read(&options.schedule).map_err(Refusal::Schedule)?;
    let is_c11 = Habits::stored(schedule.habits).has(Feature::C11);
    if is_c11 && options.memory_model == MemoryModel::Sequential {
        let what = format!("{}: this is a schedule of the C11 memory model", options.schedule.display());
        return Err(Failure::usage(what, "leave out --memory-model").into());
    }
    let program = options.program.clone().unwrap_or_else(|| PathBuf::from(&schedule.program));
    let program_arguments: Vec<OsString> = schedule.arguments.iter().map(OsString::from).collect();
    let subject = Subject::open(&program, &program_arguments, observer)?;
    // A program with a hardened library is its own original.
    if subject.name(schedule.variant) != program || subject.named() < schedule.variant {
        return Err(stale(options, &program, ""));
    }
    let age = if subject.identity(schedule.variant) == schedule.build { Age::Current } else { Age::OfAnotherBuild };
    let runner =
        Runner::build(subject, schedule.variant, &program_arguments, options.limits(), observer)?.inside(options.surroundings.clone());
    let (sources, mut setup) = (runner.sources(), setup(&schedule, &options.schedule).map_err(Refusal::Schedule)?);
    let explored = runner.search(&setup.clone().with(Request::ShowsOutput))?;
    if let (Age::OfAnotherBuild, Some(divergence)) = (age, &explored.found.divergence) {
        let where_to = format!(", which does not follow it: {}", sources.resolve(divergence));
        return Err(stale(options, &program, &where_to));
    }
    let played = desk::shown(&program_arguments).unwrap_or_default();
    let critical = schedule.failure.as_ref().and_then(|failure| failure.critical);
    let traced = Traced::new(&runner, setup.clone());
    let stop = critical.or_else(|| traced.preempted()).unwrap_or(schedule.len()).max(1);
    let callers = Callers::of(&traced, explored.found.failures.first().and_then(|found| found.site), &sources);
    let mut shown = Schedule { failure: None, runs: Vec::new(), ..schedule.clone() };
    for mut step in callers.steps(setup.replay.as_deref().unwrap_or_default()) {
        // A choice of store is told in words, and so is what a server's clients do.
        step.picks.retain(|_| (!is_c11 || step.kind.access().is_none()) && !(runner.has_clients() && shown.runs.is_empty()));
        shown.push(exploration::to_schedule(&step));
    }
    let missed = explored.found.failures.iter().flat_map(missed_stores).map(|(number, text)| (number, sources.resolve(text)));
    let notes = missed.chain(Story::of(&traced).iter().flat_map(Story::notes)).collect();
    // A schedule file has no addresses, which `interleaved_steps` needs.
    let taken = explored.found.failures.iter().take(1).flat_map(|found| &found.steps);
    setup.replay.iter_mut().flatten().zip(taken).for_each(|(stored, taken)| stored.range = taken.range);
    Ok(Replayed {
        verdict: judge(&schedule, &explored, &sources, &callers, age),
        age,
        timeline: with_requests(&annotated(&shown, &sources, &notes), &played),
        critical,
        files: runner.files(),
        process: runner.process(),
        debug: Setup { debug: Some(Debug { stop, habits: explored.habits, threads: explored.threads }), ..setup },
    })
}

/// Adds a row without a number for each thing that a client does, before the next step.
fn with_requests(timeline: &str, played: &traffic::dialog::Transcript) -> String {
    let (mut events, mut text) = (played.events.iter().peekable(), String::new());
    for row in timeline.split_inclusive('\n').map(Some).chain([None]) {
        let number = row.map_or(Some(u64::MAX), |row| row.split_whitespace().next()?.parse().ok());
        text.extend(
            std::iter::from_fn(|| events.next_if(|(step, _)| Some(*step) < number)).map(|(_, event)| format!("    >  {}\n", event.what)),
        );
        text.extend(row);
    }
    text
}

fn stale(options: &Options, program: &Path, how: &str) -> Refusal {
    let what = format!("{}: this is a schedule of another build of {}{how}", options.schedule.display(), program.display());
    Refusal::Schedule(Failure::usage(what, format!("find schedules of this build with `atomfix check {}`", pasted(program))))
}

pub(crate) fn read(path: &Path) -> Result<Schedule, Failure> {
    const MOST_MEBIBYTES: u64 = 64;
    const MOST_STEPS: u64 = 2_000_000;
    let text = input::read_text(path, MOST_MEBIBYTES)
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "name a schedule file that `atomfix check` wrote"))?;
    // Blanks at the end of an argument or message may be part of it; the checksum tells which reading is right.
    let parse = |tidy: fn(&str) -> &str| {
        let lines = text.trim().lines().filter(|line| !line.trim().is_empty()).map(tidy);
        let mut lines = lines.flat_map(|line| [if line == "argument" { "argument " } else { line }, "\n"]);
        let start: String = lines.by_ref().take(1000).collect();
        match schedule::parse(&start) {
            // Junk is refused by its first lines.
            Err(error) if !matches!(error.problem, schedule::Problem::Truncated(_)) => Err(error),
            _ => schedule::parse(&lines.fold(start, |text, line| text + line)),
        }
    };
    let schedule = parse(|line| line).or_else(|_| parse(str::trim)).map_err(|error| damaged(path, &error.to_string()))?;
    if schedule.len() > MOST_STEPS {
        return Err(damaged(path, &format!("it has more than the limit of {MOST_STEPS} steps")));
    }
    Ok(schedule)
}

fn damaged(path: &Path, why: &str) -> Failure {
    Failure::usage(format!("{}: {why}", path.display()), "find the failure again with `atomfix check`")
}

pub(crate) fn setup(schedule: &Schedule, path: &Path) -> Result<Setup, Failure> {
    if let Some(seeded) = Seeded::read(&schedule.strategy) {
        return Ok(seeded.setup());
    }
    let steps: Option<Vec<TakenStep>> = schedule.steps().map(exploration::from_schedule).collect();
    let steps = steps.ok_or_else(|| damaged(path, "a step has an invalid access number"))?;
    Ok(exploration::replaying(steps, schedule.failure.as_ref().map(|failure| failure.kind), Habits::stored(schedule.habits)))
}

/// Compares the end with what the schedule says.
fn judge(schedule: &Schedule, explored: &Explored, sources: &Sources<'_>, callers: &Callers, age: Age) -> Verdict {
    if let Some(divergence) = &explored.found.divergence {
        return Verdict::Diverged(sources.resolve(divergence));
    }
    let is_same = |found: &&FoundFailure| {
        let location = exploration::location(found, sources);
        // Lines move as a program is built anew.
        let same_place = |of: &str| if age == Age::Current { of == location } else { file_of(of) == file_of(&location) };
        schedule.failure.as_ref().is_some_and(|failure| failure.kind == found.kind && same_place(&failure.location))
    };
    let same = explored.found.failures.iter().find(is_same);
    let Some(found) = same.or(explored.found.failures.first()).map(|found| callers.failure(found)) else {
        return match (&schedule.failure, age) {
            (None, _) => Verdict::Passed,
            (Some(_), Age::OfAnotherBuild) => Verdict::Fixed,
            (Some(_), Age::Current) => Verdict::NotReproduced,
        };
    };
    let location = exploration::location(&found, sources);
    let details = sentences(&found.details).map(|detail| sources.resolve(&detail)).collect();
    let observed = Observed { kind: found.kind, message: sources.resolve(&found.message), location, details };
    if same.is_some() { Verdict::Reproduced(observed) } else { Verdict::Different(observed) }
}

/// The file that a location (`FILE:LINE` or `FILE:LINE:COLUMN`) is in.
fn file_of(location: &str) -> &str {
    location.split(':').next().unwrap_or_default()
}
