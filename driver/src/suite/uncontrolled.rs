//! Runs a test once under ThreadSanitizer, with real threads, time and child processes, if no run under the gate's race detector finished.
//!
//! Such a run cannot be replayed. So only a race can fail it, with `--races`, and only if no synchronization that ThreadSanitizer misses
//! could order the accesses.

use std::ffi::OsString;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use model::report::FailureKind;

use super::discovery::{Case, Ran};
use super::findings::races::Race;
use super::findings::sanitized::Log;
use super::grounds;
use super::known::{Entry, Known};
use super::options::Options;
use super::outcome::{Outcome, Status};
use crate::base::error::Failure;
use crate::base::input;
use crate::base::plain_run::PlainRun;
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;
use crate::build::support;
use crate::build::thread_sanitizer::{Sanitized, sanitized};

/// The run may take so many times as long as a plain one, and `--step-timeout` more for its reports.
const SLOWDOWN: u32 = 20;
const MOST_MEBIBYTES: u64 = 64;
const VARIABLE: &str = "TSAN_OPTIONS";
/// They follow the user's own. A report must not change how the test ends, and a crash must stay one.
const OPTIONS: &str = " exitcode=0 halt_on_error=0 atexit_sleep_ms=0 die_after_fork=0 allocator_may_return_null=1 \
                       handle_segv=0 handle_sigbus=0 handle_sigfpe=0";
/// ThreadSanitizer ignores fences, on which Rust's `Arc` and channels rely.
const FOR_FENCES: &str = " force_seq_cst_atomics=1";

/// It takes a program that is not hardened.
pub(super) fn is_due(options: &Options, subject: &Subject, outcome: &Outcome) -> bool {
    let is_program = !subject.own().is_library() && !subject.has_own_host && !outcome.case.has_clients();
    outcome.lacks_whole_run && !options.needs_schedules && is_program && subject.plan.is_none()
}

/// Adds that run to a test's result. It gets this time, besides its build.
pub(super) fn complete(options: &Options, known: &Known, subject: &Subject, outcome: Outcome, time: Duration) -> Outcome {
    let mut left = time;
    let (outcome, remark) = match run(options, subject, &outcome, &mut left) {
        _ if (options.stop)() => return outcome,
        Ok((build, status, log)) => {
            let has_died = log.has_died && status.is_some();
            let ran = if has_died { Ran::Failed } else { outcome.case.ran(status) };
            let mut outcome = grounds::after_sanitizer(outcome, ran, log.has_threads, options.races);
            if outcome.status == Status::Skipped {
                return Outcome { time: outcome.time + time.saturating_sub(left), ..outcome };
            }
            let counted = log.races.iter().filter(|own| options.races && !build.has_unseen_order && !own.is_of_system);
            let counted = Vec::from_iter(counted.map(|own| &own.race));
            judge(options, known, subject, &mut outcome, &counted);
            let has_doubt = log.races.iter().any(|own| build.has_unseen_order || own.is_of_system);
            for race in log.races.into_iter().map(|own| own.race) {
                if outcome.races.iter().all(|other| lines(other) != lines(&race)) {
                    outcome.races.push(race);
                }
            }
            let end = match status {
                _ if has_died => "ThreadSanitizer itself failed; check TSAN_OPTIONS and its suppressions".to_owned(),
                Some(status) if status.success() => "ran once under ThreadSanitizer".to_owned(),
                Some(status) => format!("its run under ThreadSanitizer ended with {status}"),
                None => "its run under ThreadSanitizer did not end in time".to_owned(),
            };
            (outcome, end + if has_doubt { ", which cannot see synchronization in prebuilt code, fences or assembly" } else { "" })
        }
        Err(failure) => (
            grounds::after_sanitizer(outcome, Ran::Unknown, false, options.races),
            format!("not run under ThreadSanitizer: {}", failure.what.lines().next().unwrap_or_default()),
        ),
    };
    Outcome { summary: format!("{}; {remark}", outcome.summary), time: outcome.time + time.saturating_sub(left), ..outcome }
}

/// ThreadSanitizer names files by their whole paths.
fn lines(race: &Race) -> [Option<&str>; 2] {
    let mut lines = race.places().map(|place| place.rsplit('/').next());
    lines.sort_unstable();
    lines
}

/// Fails a test for the first of these races that is not known.
fn judge(options: &Options, known: &Known, subject: &Subject, outcome: &mut Outcome, races: &[&Race]) {
    let Some(&first) = races.first() else { return };
    let files = SourceFiles::of(&subject.project.program, &subject.linked);
    let entry = |race: &&Race| Entry::of_race(race.places().map(|place| Entry::of(&outcome.name, FailureKind::DataRace, place, &files)));
    let new = races.iter().copied().find(|race| !options.records_failures && !known.covers(&entry(race)));
    outcome.entries.extend(races.iter().map(entry));
    outcome.status = if new.is_some() { Status::Failed } else { Status::Known };
    outcome.summary = format!("{} at {}, with no schedule to replay", FailureKind::DataRace, new.unwrap_or(first).places()[0]);
    // A hang decides the exit code even beside a known race.
    outcome.checked.take_if(|checked| new.is_some() || !checked.explored.has_hung());
}

fn run(
    options: &Options,
    subject: &Subject,
    outcome: &Outcome,
    left: &mut Duration,
) -> Result<(Sanitized, Option<ExitStatus>, Log), Failure> {
    let limit = match outcome.is_only_slow || outcome.case.script.is_some() {
        true => *left,
        false => (plain_time(options, &outcome.case, left)? * SLOWDOWN).saturating_add(options.step_timeout),
    };
    let (build, folder) = (sanitized(subject)?, input::scratch()?);
    let path = folder.path().join("races");
    input::write(&path, b"")?;
    let (file, library) = (build.files.last().expect("it has a program"), folder.path().join("libatomfix-exchange.so"));
    let (case, name, file) = match &outcome.case.script {
        Some(script) => {
            support::exchanging([&subject.program, file], &library)?;
            (script.preloading(&library), &script.program, &script.program)
        }
        None => (outcome.case.clone(), &subject.program, file),
    };
    let mut surroundings = case.surroundings.clone().keeping(folder.path());
    let is_rust = subject.extracted(&|_| ())?.functions.iter().any(|function| function.name.contains(model::rust::LIBRARY_MARK));
    let orders = if is_rust { FOR_FENCES } else { "" };
    let flags = OsString::from_iter([case.variable(VARIABLE).unwrap_or_default(), OPTIONS.into(), orders.into()]);
    surroundings.variables.extend([(VARIABLE.into(), flags), ("ATOMFIX_RACES".into(), path.clone().into())]);
    let run = PlainRun::new(name, &case.arguments, &surroundings).by(file);
    let begin = Instant::now();
    let status = run.status(limit.min(*left), options.stop);
    *left = left.saturating_sub(begin.elapsed());
    let text = input::read_lossy(&path, MOST_MEBIBYTES).map_err(|error| Failure::usage(format!("its reports: {error}"), ""))?;
    let log = Log::read(&text, &build.files);
    Ok((build, status, log))
}

/// A test that has hung or failed under the gate may never end, and must not hold up the command.
fn plain_time(options: &Options, case: &Case, left: &mut Duration) -> Result<Duration, Failure> {
    let (limit, option) = (options.step_timeout, "--step-timeout").min((*left / 2, options.time_option));
    let (begin, plain) = (Instant::now(), case.plain_run());
    let ended = plain.status(limit, options.stop).map(|_| begin.elapsed());
    *left = left.saturating_sub(begin.elapsed());
    ended.ok_or_else(|| Failure::usage(format!("a plain run takes too long; raise {option}"), ""))
}
