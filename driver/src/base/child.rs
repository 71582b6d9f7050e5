//! Runs a helper or an unmodified program to its end, within a time limit.

use std::io::{self, Read, Seek};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, waitid};

const POLL: Duration = Duration::from_millis(5);
/// So much of its standard output is kept.
const MOST_BYTES: u64 = 64 << 20;

/// A process that has ended.
pub(crate) struct Ran {
    /// `None` if it was killed at the limit, or on request.
    pub(crate) status: Option<ExitStatus>,
    /// Its standard output.
    pub(crate) output: String,
}

/// As [`run`], for a program of the user's.
pub(crate) fn run_in(surroundings: &Surroundings, command: &mut Command, limit: Duration, stop: fn() -> bool) -> io::Result<Ran> {
    let _prepared = surroundings.prepare(command)?;
    run(command, limit, stop)
}

/// Runs a command in a process group of its own, none of which outlives the call. Its standard error is dropped.
pub(crate) fn run(command: &mut Command, limit: Duration, stop: fn() -> bool) -> io::Result<Ran> {
    // A pipe would be held open by processes that it leaves behind.
    let mut file = tempfile::tempfile()?;
    let (status, mut bytes) = (wait(command.stdout(file.try_clone()?).stderr(Stdio::null()), limit, stop)?, Vec::new());
    file.rewind()?;
    file.take(MOST_BYTES).read_to_end(&mut bytes)?;
    Ok(Ran { status, output: String::from_utf8_lossy(&bytes).into_owned() })
}

/// The same with the command's own streams. `None` if it was killed at the limit, or on request.
pub(crate) fn wait(command: &mut Command, limit: Duration, stop: fn() -> bool) -> io::Result<Option<ExitStatus>> {
    let begin = Instant::now();
    attend(command, || (begin.elapsed() < limit && !stop()).then(|| std::thread::sleep(POLL)).is_some())
}

/// The same, for as long as `work` returns true. Each call of that has to take a moment.
pub(crate) fn attend(command: &mut Command, mut work: impl FnMut() -> bool) -> io::Result<Option<ExitStatus>> {
    let mut child = command.process_group(0).spawn()?;
    let group = Pid::from_child(&child);
    // It is reaped only after its group is killed, so that the group's number is still its own.
    let is_running =
        || matches!(waitid(WaitId::Pid(group), WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT), Ok(None));
    while is_running() && work() {}
    let has_ended = !is_running();
    // The group may be empty by now.
    let _ = kill_process_group(group, Signal::KILL);
    child.wait().map(|status| has_ended.then_some(status))
}

/// Runs a command on the user's real files, with its output dropped. To kill it or its children could leave a file half written, so at
/// the limit or on request it is left running; the inner error then has its process ID.
pub(crate) fn run_for_real(command: &mut Command, limit: Duration, stop: &dyn Fn() -> bool) -> io::Result<Result<ExitStatus, u32>> {
    // In a group of its own, it does not get our Ctrl-C.
    let (mut child, begin) = (command.stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn()?, Instant::now());
    while begin.elapsed() < limit && !stop() {
        if let Some(status) = child.try_wait()? {
            return Ok(Ok(status));
        }
        std::thread::sleep(POLL);
    }
    Ok(Err(child.id()))
}
