//! What a finished search says to people: its coverage, its notes, and its failures, whose schedules are stored.

use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::protocol::found::{FoundFailure, TakenStep, Unable};
use explorer::protocol::message::Message;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::EarlyEnd;
use explorer::runner::watch::{Ending, Explored};
use explorer::select::config::Name;
use explorer::violation::{Pairs, Violation, violations};
use model::plan::{Action, Operation};
use model::report::{Build, CheckResult, Coverage, Failure as Reported, FailureKind};
use model::schedule::{Schedule, ScheduleFailure};

use super::exploration::{cut, driver_note, has_unexplored_tasks, is_failure, location, steps, to_schedule};
use super::runner::Runner;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::seeded::Seeded;
use crate::base::wording::{counted, not_covered, pasted, readable, unknown_runtime};
use crate::build::gated::Subject;
use crate::build::monitors::Monitors;
use crate::build::sources::Sources;
use crate::check::plain::{self, Plain};
use crate::check::verdict::{Evidence, Policy, Ruling, gaps, rule};
use crate::check::{kept, missed};
use crate::project::linked::Linked;

/// What came of an exploration.
pub(crate) struct Concluded {
    /// What it says.
    pub(crate) result: CheckResult,
    /// Whether its failing schedules could be stored. An error here must not cost the user the result.
    pub(crate) stored: Result<(), Failure>,
}

/// The folder of failing schedules.
pub(crate) fn schedules(runner: &Runner<'_>) -> Result<PathBuf, Failure> {
    runner.subject.project.subfolder("schedules")
}

/// What an exploration says; stores its failing schedules.
pub(crate) fn conclude(runner: &Runner<'_>, explored: &Explored, sources: &Sources<'_>) -> Result<Concluded, Failure> {
    conclude_as(runner, runner.setup.strategy.name.to_string(), explored, sources)
}

/// The same, of a strategy that the setup does not name.
pub(super) fn conclude_as(runner: &Runner<'_>, strategy: String, explored: &Explored, sources: &Sources<'_>) -> Result<Concluded, Failure> {
    const PLAIN_RUN: Duration = Duration::from_secs(1);
    let mut concluded = conclude_in(&schedules(runner)?, runner, strategy, explored, sources);
    for found in explored.found.failures.iter().filter(|found| is_failure(found) && found.kind != FailureKind::DataRace) {
        if let Ruling::Doubtful(doubt) = rule(&gaps::added_to(Evidence::of(found.kind), explored, found), Policy::CountsTiming) {
            concluded.result.notes.insert(0, format!("{}: {} at {}", doubt.words(), found.kind, location(found, sources)));
        }
    }
    if runner.gated.build == Build::Original
        && plain::always_fails(runner, explored)
        && plain::runs(runner, PLAIN_RUN) == Plain::Pass
        && !plain::passes_without_preemption(&runner.clone().lasting(PLAIN_RUN), explored).unwrap_or(false)
    {
        concluded.result.notes.insert(0, plain::SUSPECT.to_owned());
    }
    Ok(concluded)
}

/// The same, with the schedules in this folder, and without running anything.
pub(crate) fn conclude_in(folder: &Path, runner: &Runner<'_>, strategy: String, explored: &Explored, sources: &Sources<'_>) -> Concluded {
    let (mut stored, mut inconclusive) = (Ok(()), Vec::new());
    let pairs = if explored.found.failures.is_empty() { Pairs::new() } else { learnt(&runner.subject) };
    let mut failures = Vec::new();
    for (index, found) in explored.found.failures.iter().enumerate() {
        let path = folder.join(format!("{}-{}-{}.schedule", runner.gated.build, index + 1, found.kind));
        let strategy = Seeded::of(explored, found).map_or_else(|| strategy.clone(), |seeded| seeded.to_string());
        let schedule = Schedule { strategy, ..schedule(runner, explored, found, sources) };
        let steps = steps(found);
        let violations = violations(steps, &pairs).iter().map(|violation| name(violation, steps, sources)).collect();
        stored = stored.and(store(&path, &schedule.to_string()));
        if !is_failure(found) {
            let (message, place) = (sources.resolve(&found.message), location(found, sources));
            inconclusive.push(format!("inconclusive: {message}, at {place}; to see it: atomfix replay {}", pasted(&path)));
            continue;
        }
        failures.push(Reported {
            kind: found.kind,
            message: sources.resolve(&found.message),
            location: location(found, sources),
            violations,
            schedule: path.display().to_string(),
            count: found.count,
            first: Some(found.first),
        });
    }
    let counts = explored.counts;
    let covered = explored.found.coverage.filter(|&covered| missed::can_claim(explored, covered) && !explored.has_hung());
    let coverage = covered.unwrap_or(Coverage::Partial(counts.schedules));
    let seconds = explored.time.as_secs_f64();
    let blind_spots = blind_spots(runner, explored);
    let is_out_of_sight = !blind_spots.is_empty() || explored.notes().hide_something();
    let result = CheckResult {
        program: runner.name(),
        build: runner.gated.build,
        strategy,
        schedules: counts.schedules,
        complete: coverage.is_complete() && counts.diverged == 0 && cut(explored) == 0 && !is_out_of_sight,
        coverage,
        abandoned: counts.abandoned,
        cut: cut(explored),
        diverged: counts.diverged,
        failures,
        estimate: explored.estimate,
        seconds,
        #[expect(clippy::cast_precision_loss, reason = "a rate for people")]
        schedules_per_second: if seconds > 0.0 { counts.schedules.saturating_sub(explored.earlier) as f64 / seconds } else { 0.0 },
        outcomes: explored.found.outcomes.clone(),
        reads_from: explored.found.reads_from,
        interleaved: explored.found.interleaved.iter().map(|found| kept::sentence(found, sources)).collect(),
        notes: [missed::bounds(&runner.setup, explored).into_iter().collect(), inconclusive, blind_spots, notes(explored, runner, sources)]
            .concat(),
    };
    Concluded { result, stored }
}

/// Whether a search found no failure, and `check` would call it complete.
pub(crate) fn is_complete(runner: &Runner<'_>, explored: &Explored) -> bool {
    // Without a failure, no schedule is written to the folder.
    explored.found.failures.is_empty() && conclude_in(Path::new(""), runner, String::new(), explored, &runner.sources()).result.complete
}

/// Names the libraries that `atomfix cc` has built, but that were loaded without hooks.
pub(crate) fn unexplored_plugins(explored: &Explored) -> Option<String> {
    let loaded = explored.found.remarks.iter().filter_map(|own| if let Message::Prebuilt(path) = own { Some(path.as_str()) } else { None });
    let plugins = Vec::from_iter(loaded.filter(|path| capture::find::is_library(path.as_ref())));
    let first = pasted(Path::new(plugins.first()?));
    Some(format!("loaded but not instrumented: {}; to explore it, run `atomfix check {first} -- COMMAND`", plugins.join(", ")))
}

/// Reasons why a search is not complete, besides the notes of `OUT_OF_SIGHT`.
fn blind_spots(runner: &Runner<'_>, explored: &Explored) -> Vec<String> {
    let mut notes = Vec::from_iter(unexplored_plugins(explored).into_iter().chain(explored.notes().blind_spots().map(str::to_owned)));
    notes.extend(
        runner.subject.own().is_library().then(|| "the host is not instrumented; interleavings inside it are not explored".to_owned()),
    );
    notes.extend(crate::base::stdin::unread().map(str::to_owned));
    if explored.threads > 1 && runner.subject.uncovered().next().is_some() {
        notes.push("the program links uninstrumented code; interleavings inside it are not explored".to_owned());
    }
    if explored.threads > 1 && runner.subject.linked.iter().any(Linked::opens_plugins) {
        let libraries = runner.subject.linked.iter().filter(|linked| linked.is_library()).map(|linked| linked.name().to_string_lossy());
        let known = libraries.collect::<Vec<_>>().join(", ");
        let except = if known.is_empty() { known } else { format!(", except in {known}") };
        notes.push(format!("the program can load libraries with dlopen; interleavings inside them are not explored{except}"));
    }
    if explored.threads > 2 && explored.shows(Sign::BlockEvents) && runner.setup.strategy.name != Name::Unpruned {
        notes
            .push("a third thread may end the wait of a block event `[a]`; only `--strategy unpruned` explores all such orders".to_owned());
    }
    if explored.threads > 2 && runner.gated.build == Build::Hardened {
        // Properties that cannot be read have already failed the build.
        notes.extend(runner.subject.linked.iter().filter_map(|linked| Monitors::of(linked).ok()??.caveat()));
    }
    notes
}

/// What passing runs taught of pairs of accesses; nothing when there is no profile of this program.
fn learnt(subject: &Subject) -> Pairs {
    let Ok(profile) = subject.project.profile() else { return Pairs::new() };
    let mut pairs = Pairs::new();
    for (key, (pair, _)) in profile.evidence().pairs {
        let known = pairs.entry((key.first, key.second)).or_insert(pair.atomicity);
        *known = known.meet(pair.atomicity);
    }
    pairs
}

/// A violated pair in words.
fn name(violation: &Violation, steps: &[TakenStep], sources: &Sources<'_>) -> String {
    let place = |at: usize| steps[at].site.and_then(|site| sources.position(site)).unwrap_or("?");
    let does = |at: usize| format!("{} {}", sources.verb(steps[at].site, steps[at].kind), place(at));
    let variable = steps[violation.first].site.and_then(|site| sources.variable(site)).unwrap_or("memory behind a pointer");
    let (local, remote) = (steps[violation.first].thread, steps[violation.remote].thread);
    format!(
        "{variable}: {local} ({}; {}) was interleaved by {remote} ({}), which no passing run showed",
        does(violation.first),
        does(violation.second),
        does(violation.remote)
    )
}

/// From how many executions on it is said that they are not counted: fewer take no time.
const MANY_GIVEN_UP: u64 = 1000;

fn notes(explored: &Explored, runner: &Runner<'_>, sources: &Sources<'_>) -> Vec<String> {
    let remarks = explored.found.remarks.iter().filter(|remark| !matches!(remark, Message::Driver { .. })).filter_map(Message::sentence);
    let mut notes: Vec<String> = remarks.map(|remark| sources.resolve(&remark)).chain(driver_note(explored)).collect();
    notes.extend(explored.notes().remarks().map(str::to_owned));
    notes.extend(has_unexplored_tasks(explored).then(unknown_runtime));
    notes.extend(explored.early_ends.iter().map(|end| early_end(end, runner)));
    notes.extend(explored.found.divergence.as_ref().map(|text| format!("the program is not deterministic: {text}")));
    let given_up = explored.executions.saturating_sub(explored.counts.executions());
    if given_up >= MANY_GIVEN_UP {
        notes.push(format!("{given_up} executions are not counted: the search restarted after finding more shared memory"));
    }
    if explored.timed_out && runner.is_stopped() {
        notes.push(format!("interrupted after {:.1} s", explored.time.as_secs_f64()));
    } else if explored.timed_out {
        let seconds = runner.limits.whole.unwrap_or(Duration::ZERO).as_secs_f64();
        let hint = match explored.counts.schedules {
            0 if given_up < MANY_GIVEN_UP => ", in the first schedule: raise `--timeout`, or lower `--step-timeout` to see where it hangs",
            _ => "",
        };
        notes.push(format!("stopped after {seconds} s{hint}"));
    }
    let cause = match &explored.ending {
        Ending::Died(status) if !explored.timed_out => Some(format!("the program's process died with {status}")),
        Ending::Stuck => Some("an execution hung and could not be stopped; use `--driver fork`".to_owned()),
        Ending::Broken(message) => Some(format!("the engine failed: {message}")),
        Ending::Unable(Unable { why, help }) => Some(format!("{why}; {help}")),
        _ => None,
    };
    notes.extend(cause.map(|cause| format!("the exploration ended early: {cause}")));
    notes.extend(limits(explored));
    let unseen = not_covered(runner.subject.uncovered().chain(&runner.gated.unseen));
    if !unseen.is_empty() {
        let names: Vec<String> = unseen.iter().map(|(why, names)| format!("{} ({why})", readable(names))).collect();
        notes.push(format!("not instrumented: {}", names.join(", ")));
    }
    notes
}

/// What the limits of an execution kept from being known.
fn limits(explored: &Explored) -> Vec<String> {
    let reached = explored.found.failures.iter().filter(|found| found.kind == FailureKind::StepLimit);
    if explored.counts.schedules > 0 && reached.map(|found| found.count).sum::<u64>() == explored.counts.schedules {
        let help = "use a smaller test, or raise `--max-steps` or `--step-timeout`";
        return vec![format!("every schedule hit a limit: the program never ends, or runs too long to be explored: {help}")];
    }
    let mut notes = Vec::new();
    if explored.has_hung() {
        notes.push(
            match explored.found.failures.iter().any(|found| !is_failure(found)) {
                true => "an execution took no step within `--step-timeout` and was given up; raise that limit if the program is only slow",
                false => {
                    "an execution had made no progress for a long time when the time ran out; lower `--step-timeout` to see where it hangs"
                }
            }
            .to_owned(),
        );
    }
    if explored.counts.cut > 0 {
        notes.push(format!(
            "{} hit `--max-steps`, so later steps are not explored; bound endless loops in the test",
            counted(explored.counts.cut, "execution")
        ));
    }
    notes
}

/// Which lock a thread lost before its region was over, where it had taken it, and why.
fn early_end(end: &EarlyEnd, runner: &Runner<'_>) -> String {
    let lock = runner.subject.plan.iter().flat_map(|plan| &plan.locks).find(|lock| lock.id == end.lock);
    let acquires = |operation: &&Operation| matches!(operation.action, Action::Acquire(_, label) if label == end.label);
    let place = lock.and_then(|lock| lock.operations.iter().find(acquires)).map(|operation| operation.source.as_str());
    let variable = lock.map(|lock| format!(" ({})", readable(&lock.variable))).unwrap_or_default();
    let place = place.filter(|source| !source.is_empty()).map(|source| format!("{source}, ")).unwrap_or_default();
    let why = end.why.story();
    format!("{}{variable}, taken at {place}{}: {why}, {}", end.lock, end.label, counted(end.count, "time"))
}

pub(crate) fn schedule(runner: &Runner<'_>, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> Schedule {
    let mut schedule = Schedule {
        program: runner.name(),
        build: runner.gated.identity.clone(),
        variant: runner.gated.build,
        arguments: runner.arguments.iter().map(|argument| argument.to_string_lossy().into_owned()).collect(),
        strategy: runner.setup.strategy.name.to_string(),
        habits: explored.habits,
        failure: Some(ScheduleFailure {
            kind: found.kind,
            location: location(found, sources),
            message: found.message.clone(),
            critical: found.critical,
        }),
        runs: Vec::new(),
    };
    for step in steps(found) {
        schedule.push(to_schedule(step));
    }
    schedule
}

fn store(path: &Path, text: &str) -> Result<(), Failure> {
    input::replace(path, text.as_bytes(), 0o666).map_err(|error| {
        Failure::usage(format!("{}: cannot write: {error}", path.display()), "make the folder writable, or free some space")
    })
}
