//! Runs a hardened file under the profiled command. Exploration checks a model of the locks; this shows what the file itself does.
//!
//! The file takes its original's place inside the sandbox only, so there is no such run without one.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use model::abi::ENV_OPTIONS;
use model::budget::Pending;
use model::cause::Cause;
use model::ids::LockId;
use model::plan::{Class, Mechanism, Plan};
use sandbox::Swap;

use super::counts::Counts;
use crate::base::error::Failure;
use crate::base::input::scratch;
use crate::base::{child, stdin};
use crate::project::command::ProfiledCommand;

/// A run may take twice as long as a profiled one and this much more, which covers a revocation by `timeout`.
const GRACE: Duration = Duration::from_secs(10);
/// No run takes longer. Of a longer command, the processes that have ended by then count.
const LONGEST: Duration = Duration::from_secs(60);
/// A smaller difference between two runs is noise.
const LEAST_COST: Duration = Duration::from_millis(200);
/// So many repairs are switched off in turn, the dearest by prediction first.
const SUSPECTS: usize = 3;
/// The original must pass so often, in turn with a hardened file that always fails, since the test may be flaky.
const CONFIRMATIONS: usize = 3;

/// What a run of the hardened file has shown.
#[derive(Clone, Debug)]
pub struct Tried {
    /// How it ended.
    pub ending: Ending,
    /// The processes of the file that reported their counts.
    pub processes: usize,
    /// The repairs that did not work in it. A precaution that stalls pauses by itself.
    pub doubts: Vec<(LockId, Doubt)>,
    /// The repair without which it loses most of the time that it takes longer than the original, and that time.
    pub dearest: Option<(LockId, Duration)>,
    /// The repairs of which a hold ended early, with each cause.
    pub ended_early: Vec<(LockId, Cause)>,
}

/// How the profiled command ended with the hardened file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It passed.
    Passed,
    /// It failed or did not end each time, and mostly passed with the original.
    Failed,
    /// It failed, and passed in a later run.
    Flaky,
    /// It was stopped before the time that the profiled command may need.
    Stopped,
    /// It mostly failed with the original too, so nothing is known of the repairs that were not reached.
    Unknown,
}

/// Why a lock cannot be trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// It was never acquired.
    NeverEntered,
    /// It was, but no mutex was unlocked under it as far as the runtime saw.
    NeverReserved,
    /// It kept other threads waiting until it was revoked, so many times.
    Stalled(u64),
}

/// A hardened file, and how to run it.
pub(super) struct Trial<'a> {
    pub(super) command: &'a ProfiledCommand,
    pub(super) original: &'a Path,
    pub(super) hardened: &'a Path,
}

type Passed = Result<bool, Failure>;

struct Run {
    has_passed: bool,
    time: Duration,
    log: String,
}

/// Runs both files in turn, until the hardened one passes or the original has ended in one way often enough.
fn after_failure(mut original: impl FnMut() -> Passed, mut hardened: impl FnMut() -> Passed) -> Result<Ending, Failure> {
    let (mut passed, mut failed) = (0, 0);
    loop {
        *(if original()? { &mut passed } else { &mut failed }) += 1;
        if passed.max(failed) == CONFIRMATIONS {
            return Ok(if passed > failed { Ending::Failed } else { Ending::Unknown });
        }
        if hardened()? {
            return Ok(Ending::Flaky);
        }
    }
}

impl Trial<'_> {
    pub(super) fn run(&self, plan: &Plan) -> Result<Tried, Failure> {
        let run = self.once(self.hardened, "")?;
        let Counts { processes, mut stalls, causes, idle } = Counts::read(&run.log, plan);
        stalls.retain(|&lock, _| plan.class(lock) == Class::Repair);
        let ending = match () {
            () if run.has_passed => Ending::Passed,
            () if run.time >= LONGEST => Ending::Stopped,
            () => after_failure(|| Ok(self.once(self.original, "")?.has_passed), || Ok(self.once(self.hardened, "")?.has_passed))?,
        };
        let idle = idle.into_iter().filter(|_| run.has_passed);
        let idle = idle.map(|(lock, what)| (lock, if what == Pending::Entry { Doubt::NeverEntered } else { Doubt::NeverReserved }));
        let dearest = if run.has_passed && stalls.is_empty() { self.dearest(plan, run.time)? } else { None };
        let doubts = stalls.into_iter().map(|(lock, count)| (lock, Doubt::Stalled(count))).chain(idle).collect();
        let ended_early = causes.into_iter().filter(|&(lock, _)| plan.class(lock) == Class::Repair).collect();
        Ok(Tried { ending, processes, doubts, dearest, ended_early })
    }

    /// The repair that causes most of an overhead beyond the budget.
    fn dearest(&self, plan: &Plan, hardened: Duration) -> Result<Option<(LockId, Duration)>, Failure> {
        let allowed = |time: Duration| time.mul_f64(plan.max_overhead.unwrap_or_default().clamp(0.0, 100.0) / 100.0).max(LEAST_COST);
        let mut suspects: Vec<_> = plan.of_class(Class::Repair).filter(|lock| lock.mechanism == Mechanism::Lock).collect();
        if hardened <= LEAST_COST || suspects.is_empty() {
            return Ok(None);
        }
        let original = self.once(self.original, "")?;
        let overhead = hardened.saturating_sub(original.time);
        suspects.sort_by_key(|lock| Reverse(lock.predicted_ns));
        for lock in suspects.into_iter().take(SUSPECTS).filter(|_| overhead > allowed(original.time)) {
            if hardened.saturating_sub(self.once(self.hardened, &format!(":off={}", lock.id))?.time) > overhead / 2 {
                // One run of each can be noise, so the file must be as slow a second time.
                let again = self.once(self.hardened, "")?.time.saturating_sub(original.time);
                return Ok((again > allowed(original.time)).then_some((lock.id, again.min(overhead))));
            }
        }
        Ok(None)
    }

    fn once(&self, file: &Path, options: &str) -> Result<Run, Failure> {
        let failed =
            |error: std::io::Error| Failure::usage(format!("{}: cannot be tried: {error}", file.display()), "give --no-experiments");
        let folder = scratch()?;
        let log = folder.path().join("counts");
        let mut surroundings = Surroundings::default().keeping(folder.path());
        surroundings.folder = Some(PathBuf::from(&self.command.folder));
        surroundings.variables.push((ENV_OPTIONS.into(), format!("stats=1:log={}{options}", log.display()).into()));
        let Some((sandbox, (program, arguments))) = surroundings.sandbox.as_mut().zip(self.command.words.split_first()) else {
            return Err(Failure::internal("a hardened file was to be tried without a sandbox or a command"));
        };
        sandbox.swaps.push(Swap { place: self.original.canonicalize().map_err(failed)?, file: file.to_owned() });
        let mut command = Command::new(program);
        command.args(arguments).stdin(stdin::for_run(&surroundings)?).stdout(Stdio::null()).stderr(Stdio::null());
        let (_prepared, begin) = (surroundings.prepare(&mut command).map_err(failed)?, Instant::now());
        let limit = self.command.time.saturating_mul(2).saturating_add(GRACE).min(LONGEST);
        let has_passed = child::wait(&mut command, limit, || false).is_ok_and(|status| status.is_some_and(|status| status.success()));
        Ok(Run { has_passed, time: begin.elapsed(), log: String::from_utf8_lossy(&fs::read(log).unwrap_or_default()).into_owned() })
    }
}

#[cfg(test)]
mod tests;
