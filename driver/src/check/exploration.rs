//! One exploration of one build: runs the engine, keeps failing schedules, and says what came of it.

use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::guided::Guidance;
use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::detail::Remark;
use explorer::target::found::{FoundFailure, TakenStep, Unable};
use explorer::target::machine::Pace;
use explorer::target::page::{BLOCK_EVENTS, EarlyEnd, HIDDEN, NOTES, OTHER_TASKS, OUT_OF_SIGHT, STOPS_AT_ONCE, TASKS, UNFOLLOWED};
use explorer::target::setup::{Driver, MostSteps, Sequel, Setup};
use explorer::target::watch::{self, Ending, Explored, Limits};
use explorer::violation::{Pairs, Violation, violations};
use model::event::EventKind;
use model::plan::{Action, Operation};
use model::report::{Build, CheckResult, Coverage, Failure as Reported, FailureKind};
use model::schedule::{Schedule, ScheduleFailure, ScheduleStep};
use model::trace::Record;
use model::wire;
use rustix::process::{Resource, getrlimit};

pub(crate) use super::task::Task;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::seeded::Seeded;
use crate::base::wording::{counted, not_covered, pasted, readable, unknown_runtime};
use crate::build::gated::Subject;
use crate::build::monitors::Monitors;
use crate::build::sources::Sources;
use crate::check::plain::{self, Plain};
use crate::check::{kept, missed};
use crate::project::linked::Linked;

/// Runs the engine.
pub(crate) fn run(task: &Task<'_>) -> Result<Explored, Failure> {
    let Some(limits) = task.limits_now() else { return Ok(Explored::too_late(task.setup)) };
    let name = task.subject.name(task.gated.build).display().to_string();
    let process = task.subject.process(task.gated, task.arguments);
    let mut show = |progress| (task.observer)(Event::Exploring { program: &name, progress });
    let mut explored = watch::run(&process, task.setup, limits, &mut show).map_err(|error| cannot_run(&name, &error))?;
    Seeded::mark(task.setup, &mut explored);
    judge(&name, explored)
}

/// Runs a guided search.
pub(crate) fn guided(task: &Task<'_>, guidance: &Guidance) -> Result<Explored, Failure> {
    let name = task.subject.name(task.gated.build).display().to_string();
    let process = task.subject.process(task.gated, task.arguments);
    let mut show = |progress| (task.observer)(Event::Exploring { program: &name, progress });
    judge(&name, watch::guided(&process, task.setup, guidance, task.limits, &mut show).map_err(|error| cannot_run(&name, &error))?)
}

/// Runs the engine, and returns the full trace of the last execution too.
pub(crate) fn trace(task: &Task<'_>) -> Result<(Explored, Vec<Record>), Failure> {
    let Some(limits) = task.limits_now() else { return Ok((Explored::too_late(task.setup), Vec::new())) };
    let name = task.subject.name(task.gated.build).display().to_string();
    let process = task.subject.process(task.gated, task.arguments);
    let (explored, trace) = watch::records(&process, task.setup, limits).map_err(|error| cannot_run(&name, &error))?;
    Ok((judge(&name, explored)?, trace))
}

pub(crate) fn cannot_run(name: &str, error: &std::io::Error) -> Failure {
    Failure::usage(format!("{name}: cannot be run: {error}"), "check that it is a program for this machine")
}

/// The setup that takes these steps again.
pub(crate) fn replaying(steps: Vec<TakenStep>, failure: Option<FailureKind>, habits: u64) -> Setup {
    let strategy = Config { name: Name::DepthFirst, preemptions: Preemptions::Unlimited, executions: None, seed: 0 };
    // Of a wait with a time limit, it is chosen whether it ends by that or without a cause.
    let is_for_nothing = |step: &TakenStep| {
        step.kind == EventKind::WaitSpurious { by: None }.code()
            || step.kind == EventKind::WaitTimeout { by: None }.code() && !step.picks.is_empty()
    };
    let spurious = steps.iter().any(is_for_nothing);
    let is = |kind| failure == Some(kind);
    let races = is(FailureKind::DataRace);
    // What follows the schedule's last step is bounded too; one that was cut goes no further.
    let limit = steps.len() as u64 + if is(FailureKind::StepLimit) { 0 } else { 20_000 };
    Setup {
        steps: MostSteps::Number(limit),
        races,
        spurious,
        habits,
        sequel: Sequel::Nothing,
        threads: steps.iter().map(|step| u64::from(step.thread.0) + 1).max().unwrap_or(0),
        replay: Some(steps),
        ..Setup::exploring(strategy)
    }
}

/// The simplest schedule of a failure.
pub(crate) fn steps(found: &FoundFailure) -> &[TakenStep] {
    found.minimized.as_ref().unwrap_or(&found.steps)
}

/// The setup that leads to a failure again.
pub(crate) fn replay_of(found: &FoundFailure, habits: u64) -> Setup {
    replaying(steps(found).to_vec(), Some(found.kind), habits)
}

/// Ends that are nobody's failure but the input's, or ours, are errors.
pub(crate) fn judge(name: &str, explored: Explored) -> Result<Explored, Failure> {
    match &explored.ending {
        Ending::Ended => Ok(explored),
        Ending::Died(_) | Ending::Stuck if !explored.found.failures.is_empty() || explored.timed_out => Ok(explored),
        // A later execution of a program that crashes may overwrite the engine's memory.
        Ending::Broken(_) | Ending::Unable(_) if fails(&explored) => Ok(explored),
        Ending::NeverBegan(_) | Ending::Died(_) | Ending::Broken(_) if let Some(bytes) = getrlimit(Resource::As).current => {
            let what = format!("{name}: exploration failed under an address space limit of {} MiB (`ulimit -v`)", bytes >> 20);
            Err(Failure::usage(what, "lift it with `ulimit -v unlimited`: `check` reserves up to terabytes, but touches little of them"))
        }
        Ending::NeverBegan(status) => {
            let what = format!("{name}: it ended before main, with {status}");
            Err(Failure::usage(what, "check that it runs by itself; a statically linked program cannot be explored"))
        }
        Ending::Stuck => {
            let what = format!("{name}: an execution took no step within `--step-timeout` and could not be stopped");
            Err(Failure::usage(what, "explore it with `--driver fork`, which ends such an execution, or with a longer `--step-timeout`"))
        }
        Ending::Died(status) if status.signal() == Some(libc::SIGKILL) => {
            let what = format!("{name}: its process was killed, as the system does when memory runs out");
            Err(Failure::usage(what, "check its memory use; a shorter `--step-timeout` ends a runaway execution sooner"))
        }
        Ending::Died(status) => Err(Failure::internal(format!("{name}: the engine died with {status}"))),
        Ending::Unable(Unable { why, help }) => Err(Failure::usage(format!("{name}: {why}"), help)),
        Ending::Broken(message) => Err(Failure::internal(format!("{name}: the engine failed: {message}"))),
    }
}

/// The most steps of an execution that the portfolio measures.
pub(crate) const MOST_STEPS: u64 = 400_000;

/// The steps after which an execution counts as endless, if a fair one has ended after these.
pub(crate) fn endless_after(steps: u64) -> u64 {
    const TIMES: u64 = 20;
    MOST_STEPS.max(steps.saturating_mul(TIMES))
}

/// The setup in which each thread runs until it waits, on an idle machine. That may starve a thread for ever.
pub(crate) fn without_preemption(habits: u64, steps: u64) -> Setup {
    Setup { steps: MostSteps::Number(steps), ..replaying(Vec::new(), None, Pace::Idle.applied_to(habits)) }
}

/// Whether the test passes in that schedule. No sampler tries it in a long test: they all go on as a random walk.
pub(crate) fn passes_without_preemption(task: &Task<'_>, fair: &Explored) -> Result<bool, Failure> {
    let setup = without_preemption(task.setup.habits | STOPS_AT_ONCE, endless_after(fair.steps / fair.counts.schedules.max(1)));
    let run = run(&Task { setup: &Setup { threads: fair.threads, ..setup }, ..*task })?;
    Ok(has_ended(&run) && run.found.failures.is_empty())
}

/// Whether some execution came to its end.
pub(crate) fn has_ended(explored: &Explored) -> bool {
    explored.counts.schedules > cut(explored)
}

/// What came of an exploration.
pub(crate) struct Concluded {
    /// What it says.
    pub(crate) result: CheckResult,
    /// Whether its failing schedules could be stored. An error here must not cost the user the result.
    pub(crate) stored: Result<(), Failure>,
}

/// The folder of failing schedules.
pub(crate) fn schedules(task: &Task<'_>) -> Result<PathBuf, Failure> {
    task.subject.project.subfolder("schedules")
}

/// Whether something went wrong in an execution. To run out of steps, time or threads shows nothing.
pub(crate) fn is_failure(found: &FoundFailure) -> bool {
    found.kind != FailureKind::StepLimit
}

/// Whether that is so in any execution.
pub(crate) fn fails(explored: &Explored) -> bool {
    explored.found.failures.iter().any(is_failure)
}

/// A search once for each of its failures, with only that one.
pub(crate) fn each_failure(mut explored: Explored) -> impl Iterator<Item = Explored> {
    std::mem::take(&mut explored.found.failures).into_iter().map(move |found| {
        let mut one = explored.clone();
        one.found.failures.push(found);
        one
    })
}

/// Whether the program runs async code, but only its threads are explored.
pub(crate) fn has_unexplored_tasks(explored: &Explored) -> bool {
    explored.notes & OTHER_TASKS != 0 && explored.habits & TASKS == 0
}

/// How many schedules hit a limit.
pub(crate) fn cut(explored: &Explored) -> u64 {
    let limited = explored.found.failures.iter().filter(|found| !is_failure(found)).map(|found| found.count);
    // Joined searches may have dropped those schedules. The limit on threads counts among the failed ones.
    let unlisted = if fails(explored) { 0 } else { explored.counts.failed };
    (explored.counts.cut + unlisted).max(limited.sum()).min(explored.counts.schedules)
}

/// What an exploration says; stores its failing schedules.
pub(crate) fn conclude(task: &Task<'_>, explored: &Explored, sources: &Sources<'_>) -> Result<Concluded, Failure> {
    conclude_as(task, task.setup.strategy.name.to_string(), explored, sources)
}

/// The same, of a strategy that the setup does not name.
pub(super) fn conclude_as(task: &Task<'_>, strategy: String, explored: &Explored, sources: &Sources<'_>) -> Result<Concluded, Failure> {
    const PLAIN_RUN: Duration = Duration::from_secs(1);
    let mut concluded = conclude_in(&schedules(task)?, task, strategy, explored, sources);
    let brief = Task { limits: Limits { whole: Some(PLAIN_RUN), ..task.limits }, ..*task };
    if task.gated.build == Build::Original
        && plain::always_fails(task, explored)
        && plain::runs(task, PLAIN_RUN) == Plain::Pass
        && !passes_without_preemption(&brief, explored).unwrap_or(false)
    {
        concluded.result.notes.insert(0, plain::SUSPECT.to_owned());
    }
    Ok(concluded)
}

/// The same, with the schedules in this folder, and without running anything.
pub(crate) fn conclude_in(folder: &Path, task: &Task<'_>, strategy: String, explored: &Explored, sources: &Sources<'_>) -> Concluded {
    let (mut stored, mut inconclusive) = (Ok(()), Vec::new());
    let pairs = if explored.found.failures.is_empty() { Pairs::new() } else { learnt(task.subject) };
    let mut failures = Vec::new();
    for (index, found) in explored.found.failures.iter().enumerate() {
        let path = folder.join(format!("{}-{}-{}.schedule", task.gated.build, index + 1, found.kind));
        let strategy = Seeded::of(explored, found).map_or_else(|| strategy.clone(), |seeded| seeded.to_string());
        let schedule = Schedule { strategy, ..schedule(task, explored, found, sources) };
        let steps = found.minimized.as_ref().unwrap_or(&found.steps);
        let violations = violations(steps, &pairs).iter().map(|violation| name(violation, steps, sources)).collect();
        let kept = store(&path, &schedule.to_string());
        stored = stored.and(kept);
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
    let blind_spots = blind_spots(task, explored);
    let is_out_of_sight =
        !blind_spots.is_empty() || explored.notes & UNFOLLOWED != 0 || OUT_OF_SIGHT.iter().any(|note| explored.notes & note.bit() != 0);
    let result = CheckResult {
        program: task.subject.name(task.gated.build).display().to_string(),
        build: task.gated.build,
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
        notes: [missed::bounds(task.setup, explored).into_iter().collect(), inconclusive, blind_spots, notes(explored, task, sources)]
            .concat(),
    };
    Concluded { result, stored }
}

/// Reasons why a search is not complete, besides the notes of `OUT_OF_SIGHT`.
fn blind_spots(task: &Task<'_>, explored: &Explored) -> Vec<String> {
    let mut notes = Vec::new();
    notes.extend(HIDDEN.iter().filter(|(bit, _)| explored.notes & bit != 0).map(|(_, text)| (*text).to_owned()));
    notes.extend(crate::base::stdin::unread().map(str::to_owned));
    if explored.threads > 1 && task.subject.uncovered().next().is_some() {
        notes.push("the program links uninstrumented code; interleavings inside it are not explored".to_owned());
    }
    if explored.threads > 1 && task.subject.linked.iter().any(Linked::opens_plugins) {
        let libraries = task.subject.linked.iter().filter(|linked| linked.is_library()).map(|linked| linked.name().to_string_lossy());
        let known = libraries.collect::<Vec<_>>().join(", ");
        let except = if known.is_empty() { known } else { format!(", except in {known}") };
        notes.push(format!("the program can load libraries with dlopen; interleavings inside them are not explored{except}"));
    }
    if explored.threads > 2 && explored.notes & BLOCK_EVENTS != 0 && task.setup.strategy.name != Name::Unpruned {
        notes
            .push("a third thread may end the wait of a block event `[a]`; only `--strategy unpruned` explores all such orders".to_owned());
    }
    if explored.threads > 2 && task.gated.build == Build::Hardened {
        // Properties that cannot be read have already failed the build.
        notes.extend(task.subject.linked.iter().filter_map(|linked| Monitors::of(linked).ok()??.caveat()));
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
        "{variable}: {local} ({}; {}) was interleaved by {remote} ({}), as in no passing run",
        does(violation.first),
        does(violation.second),
        does(violation.remote)
    )
}

/// Where a failure is, in the source.
pub(crate) fn location(found: &FoundFailure, sources: &Sources<'_>) -> String {
    let position = || found.site.and_then(|site| sources.position(site)).map(str::to_owned);
    found.location.clone().or_else(position).unwrap_or_else(|| "?".to_owned())
}

fn names_driver(remark: &str) -> bool {
    matches!(Remark::read(remark), Some(Remark::Driver(_)))
}

/// The note that names the driver. Of several, the last is the one that the result comes from.
pub(super) fn driver_note(explored: &Explored) -> Option<&String> {
    explored.found.remarks.iter().rfind(|remark| names_driver(remark))
}

/// Whether the last executions were started from a snapshot.
pub(crate) fn is_restored(explored: &Explored) -> bool {
    let Some(Remark::Driver(named)) = driver_note(explored).and_then(|note| Remark::read(note)) else { return false };
    // The driver's word, as `--driver` takes it, comes before the reason.
    named.split(':').next().and_then(Driver::from_word) == Some(Driver::Restore)
}

/// From how many executions on it is said that they are not counted: fewer take no time.
const MANY_GIVEN_UP: u64 = 1000;

fn notes(explored: &Explored, task: &Task<'_>, sources: &Sources<'_>) -> Vec<String> {
    let remarks = explored.found.remarks.iter().filter(|remark| !names_driver(remark));
    let mut notes: Vec<String> = remarks.map(|remark| sources.resolve(remark)).chain(driver_note(explored).cloned()).collect();
    notes.extend(NOTES.iter().filter(|(note, _)| explored.notes & note.bit() != 0).map(|(_, text)| (*text).to_owned()));
    notes.extend(has_unexplored_tasks(explored).then(unknown_runtime));
    notes.extend(explored.early_ends.iter().map(|end| early_end(end, task)));
    notes.extend(explored.found.divergence.as_ref().map(|text| format!("the program is not deterministic: {text}")));
    let given_up = explored.executions.saturating_sub(explored.counts.executions());
    if given_up >= MANY_GIVEN_UP {
        notes.push(format!("{given_up} executions are not counted: the search restarted after finding more shared memory"));
    }
    if explored.timed_out && (task.limits.stop)() {
        notes.push(format!("interrupted after {:.1} s", explored.time.as_secs_f64()));
    } else if explored.timed_out {
        let seconds = task.limits.whole.unwrap_or(Duration::ZERO).as_secs_f64();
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
    let unseen = not_covered(task.subject.uncovered().chain(&task.gated.unseen));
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
                false => "an execution had long taken no step when the time ran out; lower `--step-timeout` to see where it hangs",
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
fn early_end(end: &EarlyEnd, task: &Task<'_>) -> String {
    let lock = task.subject.plan.iter().flat_map(|plan| &plan.locks).find(|lock| lock.id == end.lock);
    let acquires = |operation: &&Operation| matches!(operation.action, Action::Acquire(_, label) if label == end.label);
    let place = lock.and_then(|lock| lock.operations.iter().find(acquires)).map(|operation| operation.source.as_str());
    let variable = lock.map(|lock| format!(" ({})", readable(&lock.variable))).unwrap_or_default();
    let place = place.filter(|source| !source.is_empty()).map(|source| format!("{source}, ")).unwrap_or_default();
    let why = end.why.story();
    format!("{}{variable}, taken at {place}{}: {why}, {}", end.lock, end.label, counted(end.count, "time"))
}

pub(crate) fn schedule(task: &Task<'_>, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> Schedule {
    let mut schedule = Schedule {
        program: task.subject.name(task.gated.build).display().to_string(),
        build: task.gated.identity.clone(),
        variant: task.gated.build,
        arguments: task.arguments.iter().map(|argument| argument.to_string_lossy().into_owned()).collect(),
        strategy: task.setup.strategy.name.to_string(),
        habits: explored.habits,
        failure: Some(ScheduleFailure {
            kind: found.kind,
            location: location(found, sources),
            message: found.message.clone(),
            critical: found.critical,
        }),
        runs: Vec::new(),
    };
    for step in found.minimized.as_ref().unwrap_or(&found.steps) {
        schedule.push(to_schedule(step));
    }
    schedule
}

/// A step's accesses are named by their number among the accesses of their thread.
pub(crate) fn to_schedule(step: &TakenStep) -> ScheduleStep {
    ScheduleStep {
        thread: step.thread,
        kind: step.kind,
        site: step.site,
        object: step.ordinal.map(|ordinal| format!("#{ordinal}")),
        picks: step.picks.clone(),
    }
}

/// The other way round; `None` when the object is no such number.
pub(crate) fn from_schedule(step: &ScheduleStep) -> Option<TakenStep> {
    let ordinal = match &step.object {
        Some(object) => Some(object.strip_prefix('#')?.parse().ok()?),
        None => None,
    };
    Some(TakenStep { thread: step.thread, kind: step.kind, site: step.site, ordinal, range: None, picks: step.picks.clone() })
}

fn store(path: &Path, text: &str) -> Result<(), Failure> {
    wire::write_atomically(path, text.as_bytes()).map_err(|error| {
        Failure::usage(format!("{}: cannot write: {error}", path.display()), "make the folder writable, or free some space")
    })
}
