//! Runs a program once, within a time limit, and judges it.
//!
//! The program gets a process group of its own, all of which ends when the run does.
//! Not here: what it recorded (`collect`).

use std::ffi::{OsStr, OsString};
use std::fmt;
use std::fs::{self, File};
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use model::observation::Baseline;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, Signal, kill_process_group, pidfd_open};
use wait4::Wait4;

use crate::ProfileError;
use crate::deadlock::Watchdog;
use crate::signals::{self, Interrupt};
use crate::silence::Silence;

/// What to run, and how.
#[derive(Clone, Copy, Debug)]
pub struct Execution<'a> {
    /// The program.
    pub program: &'a Path,
    /// Its arguments.
    pub arguments: &'a [OsString],
    /// Additions to its environment.
    pub environment: &'a [(&'a str, OsString)],
    /// After this long it is ended, with everything that it started; `None` waits for ever.
    pub limit: Option<Duration>,
    /// What its exit status says.
    pub statuses: Statuses,
    /// What to do with its output.
    pub output: Output<'a>,
    /// What ends it early.
    pub interrupt: &'a Interrupt,
}

/// What an exit status says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Statuses {
    /// 0 is success.
    Judged,
    /// Nothing, as of a program whose `main` returns nothing: it is what happens to be in a register.
    Undefined,
}

/// What to do with a program's output.
#[derive(Clone, Copy, Debug)]
pub enum Output<'a> {
    /// Both streams go where ours go.
    Pass,
    /// Standard output is compared with `expected`, if that is given; the last lines of standard error are kept. Both go through
    /// files in this folder: a pipe would be held open by processes that outlive the run.
    Keep {
        /// For the two files, which are removed again.
        folder: &'a Path,
        /// What standard output must be.
        expected: Option<&'a [u8]>,
    },
}

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// Exit status 0, if that is judged, and the output that was expected.
    Passed,
    /// Another exit status.
    Status(i32),
    /// Killed by a signal.
    Signal(i32),
    /// Still running at the time limit.
    TimedOut,
    /// The output differs first in this line.
    Differs {
        /// Counted from 1.
        line: usize,
    },
    /// A thread used memory that another one had freed, whatever came of it.
    UsedAfterFree,
    /// The user asked us to stop.
    Interrupted,
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => f.write_str("passed"),
            Self::Status(status) => write!(f, "exit status {status}"),
            Self::Signal(signal) => write!(f, "killed by {}", signals::name(*signal)),
            Self::TimedOut => f.write_str("time limit"),
            Self::Differs { line } => write!(f, "unexpected output in line {line}"),
            Self::UsedAfterFree => f.write_str("use after free"),
            Self::Interrupted => f.write_str("interrupted"),
        }
    }
}

/// A run that is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finished {
    /// How it ended.
    pub ending: Ending,
    /// The end of what it wrote to standard error, or how its output differs from the expected one.
    pub complaint: String,
}

/// Bytes of standard error that are kept.
const COMPLAINT: usize = 2000;

/// What an interrupt does to a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// It is killed, and ends as `Interrupted`.
    Kill,
    /// It is shut down like a server, and passes unless it crashes. The same happens after this time.
    ShutDown(Option<Duration>),
}

/// How long a program has to react to each of `SHUTDOWN`.
const GRACE: Timespec = Timespec { tv_sec: 3, tv_nsec: 0 };
const SHUTDOWN: [Signal; 3] = [Signal::INT, Signal::TERM, Signal::KILL];

/// A finished run with its duration.
#[derive(Clone, Debug)]
pub struct Timed {
    /// How it ended.
    pub finished: Finished,
    /// How long it took.
    pub time: Baseline,
    /// Whether it was ended before its time limit because all its threads were blocked.
    pub deadlocked: bool,
    /// Whether it was shut down.
    pub shut_down: bool,
}

/// Runs it with this standard input. `Err` when it does not even start.
///
/// `prepare` gets the command right before its start. What it returns is kept until the run has ended.
/// The run also times out once none of its processes has written, started or ended for the time of `silence`.
pub fn execute<T>(
    execution: &Execution<'_>,
    input: Stdio,
    stop: Stop,
    silence: Option<Duration>,
    prepare: impl FnOnce(&mut Command) -> io::Result<T>,
) -> Result<Timed, ProfileError> {
    let mut command = Command::new(execution.program);
    command.args(execution.arguments).envs(execution.environment.iter().map(|(name, value)| (name, value as &OsStr)));
    command.stdin(input).process_group(0);
    let files = match execution.output {
        Output::Pass => None,
        Output::Keep { folder, expected } => {
            let (out, complaints) = (folder.join("stdout"), folder.join("stderr"));
            let create = |path: &Path| File::create(path).map_err(ProfileError::write(path));
            command.stdout(if expected.is_some() { create(&out)?.into() } else { Stdio::null() });
            command.stderr(create(&complaints)?);
            Some((out, complaints, expected))
        }
    };
    let start = |error| ProfileError::Start { path: execution.program.to_owned(), error };
    let _prepared = prepare(&mut command).map_err(start)?;
    let child = command.spawn().map_err(start)?;
    let mut timed = wait(child, execution, stop, silence.map(Silence::of))?;
    let finished = &mut timed.finished;

    if let Some((out, complaints, expected)) = files {
        finished.complaint = tail(&complaints).map_err(ProfileError::read(&complaints))?;
        if let (Ending::Passed, Some(expected), false) = (finished.ending, expected, timed.shut_down) {
            let found = fs::read(&out).map_err(ProfileError::read(&out))?;
            if let Some((line, complaint)) = crate::difference::describe(&found, expected) {
                *finished = Finished { ending: Ending::Differs { line }, complaint };
            }
        }
        // Both lie in a folder that is removed as a whole.
        let _ = fs::remove_file(&out);
        let _ = fs::remove_file(&complaints);
    }
    Ok(timed)
}

/// Waits for the end, the time limit, or the user, and leaves nothing of the group running.
fn wait(child: Child, execution: &Execution<'_>, stop: Stop, mut silence: Option<Silence>) -> Result<Timed, ProfileError> {
    let control = |error: io::Error| ProfileError::Control { error };
    let group = Pid::from_child(&child);
    let process = pidfd_open(group, PidfdFlags::empty()).map_err(|error| control(error.into()))?;
    let begun = Instant::now();
    let (mut watchdog, mut deadlocked) = (Watchdog::default(), false);
    let duration = if let Stop::ShutDown(duration) = stop { duration } else { None };
    let early = loop {
        // A signal that comes just before the wait must not be slept over.
        let mut slice = Duration::from_millis(500);
        for limit in [execution.limit, duration].into_iter().flatten() {
            slice = slice.min(limit.saturating_sub(begun.elapsed()));
        }
        let timeout = Timespec { tv_sec: 0, tv_nsec: i64::from(slice.subsec_nanos()) };
        match poll(&mut [PollFd::new(&process, PollFlags::IN)], Some(&timeout)) {
            Ok(1..) => break None,
            Ok(0) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(control(error.into())),
        }
        if execution.interrupt.requested() || duration.is_some_and(|duration| begun.elapsed() >= duration) {
            break Some(Ending::Interrupted);
        }
        // An idle server may wait for nothing but its signal.
        deadlocked =
            duration.is_none() && watchdog.is_deadlocked(child.id(), execution.limit.map(|limit| limit.saturating_sub(begun.elapsed())));
        let is_silent = silence.as_mut().is_some_and(|silence| silence.has_lasted(child.id()));
        if deadlocked || is_silent || execution.limit.is_some_and(|limit| begun.elapsed() >= limit) {
            break Some(Ending::TimedOut);
        }
    };
    let shut_down = early == Some(Ending::Interrupted) && stop != Stop::Kill;
    for signal in SHUTDOWN.into_iter().filter(|_| shut_down) {
        let _ = kill_process_group(group, signal);
        if rustix::io::retry_on_intr(|| poll(&mut [PollFd::new(&process, PollFlags::IN)], Some(&GRACE))) != Ok(0) {
            break;
        }
    }
    // What it left running ends with it; a group without processes is an error that does not matter.
    let _ = kill_process_group(group, Signal::KILL);
    let used = child.wait4().map_err(control)?;
    let [cpu_ns, wall_ns] =
        [used.rusage.utime + used.rusage.stime, begun.elapsed()].map(|time| u64::try_from(time.as_nanos()).unwrap_or(u64::MAX));
    let crash = used.status.signal().filter(|signal| !SHUTDOWN.map(Signal::as_raw).contains(signal));
    let early = if shut_down { Some(crash.map_or(Ending::Passed, Ending::Signal)) } else { early };
    let finished = Finished { ending: early.unwrap_or_else(|| ending(used.status, execution.statuses)), complaint: String::new() };
    Ok(Timed { finished, time: Baseline { cpu_ns, wall_ns }, deadlocked, shut_down })
}

fn ending(status: ExitStatus, statuses: Statuses) -> Ending {
    match (status.code(), status.signal()) {
        (Some(0), _) => Ending::Passed,
        (Some(_), _) if statuses == Statuses::Undefined => Ending::Passed,
        (Some(code), _) => Ending::Status(code),
        (None, signal) => Ending::Signal(signal.unwrap_or_default()),
    }
}

fn tail(path: &Path) -> io::Result<String> {
    let bytes = fs::read(path)?;
    let end = &bytes[bytes.len().saturating_sub(COMPLAINT)..];
    Ok(String::from_utf8_lossy(end).trim_end().to_owned())
}

#[cfg(test)]
mod tests;
