//! A run of the program itself, on real threads. One such run outside the sandbox gives the user the files that the program writes.

use std::ffi::OsString;
use std::io::{Read, Seek};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use explorer::target::surroundings::{Surroundings, observe};
use sandbox::digest::Lines;

use super::{child, starts, stdin};

/// The limit of the real run, which has just ended in the sandbox within a shorter one.
const PATIENCE: Duration = Duration::from_secs(60);

/// What is said of [`Left::Nothing`], [`Left::PassesOnlyOutside`] and [`Left::FailsOnlyOutside`].
pub(crate) const NOT_WRITTEN: &str = "a plain run did not end in time, so the program's files were not written";
pub(crate) const ONLY_OUTSIDE: &str = "it fails in the sandbox, but a plain run outside of it passes; try --no-sandbox";
pub(crate) const FAILS_OUTSIDE: &str = "the plain run that wrote its files failed, though one in the sandbox had passed";

#[derive(Clone, Debug)]
pub(crate) struct PlainRun {
    program: PathBuf,
    /// The file that runs under its name.
    file: PathBuf,
    arguments: Vec<OsString>,
    surroundings: Surroundings,
}

/// What came of [`PlainRun::leave_files`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Left {
    /// The files of one run, or none if none are due.
    Files,
    /// The same, and that run passed after it had failed in the sandbox.
    PassesOnlyOutside,
    /// The other way round.
    FailsOnlyOutside,
    /// The program does not end in time, and to kill it could leave a file half written.
    Nothing,
}

impl PlainRun {
    /// In the calling thread's surroundings.
    pub(crate) fn new(program: &Path, arguments: &[OsString]) -> Self {
        Self { program: program.to_owned(), file: program.to_owned(), arguments: arguments.to_vec(), surroundings: Surroundings::current() }
    }

    /// The same with another build of the program.
    pub(crate) fn by(self, file: &Path) -> Self {
        Self { file: file.to_owned(), ..self }
    }

    /// `None` if it did not start, or did not end in time.
    pub(crate) fn status(&self, limit: Duration, stop: fn() -> bool) -> Option<ExitStatus> {
        child::run_in(&self.surroundings, &mut self.command()?, limit, stop).ok()?.status
    }

    /// The digests of what it prints on both streams and of the files that it changes, if it passes in time in the sandbox.
    pub(crate) fn result(&self, limit: Duration, stop: fn() -> bool) -> Option<[u64; 2]> {
        let (mut command, mut surroundings, mut printed) = (self.command()?, self.surroundings.clone(), tempfile::tempfile().ok()?);
        surroundings.sandbox.as_mut()?.wants_digest = true;
        let prepared = surroundings.prepare(command.stdout(printed.try_clone().ok()?).stderr(printed.try_clone().ok()?)).ok()?;
        child::wait(&mut command, limit, stop).ok()?.filter(ExitStatus::success)?;
        let mut output = Vec::new();
        printed.rewind().and_then(|()| printed.read_to_end(&mut output)).ok()?;
        Some([Lines::of(&output), prepared.digest()?])
    }

    fn command(&self) -> Option<Command> {
        if starts::recording(&self.arguments).is_some() {
            return None;
        }
        let (mut command, name, arguments) = match self.arguments.split_first().filter(|_| capture::find::is_library(&self.program)) {
            Some((host, arguments)) => (Command::new(host), host.as_os_str(), arguments),
            None => (Command::new(std::path::absolute(&self.file).ok()?), self.program.as_os_str(), &self.arguments[..]),
        };
        command.arg0(name).args(arguments).stdin(self.surroundings.enter(stdin::for_run).ok()?);
        Some(command)
    }

    /// Whether it changes a file in the sandbox, within `limit`.
    pub(crate) fn writes_files(&self, limit: Duration, stop: fn() -> bool) -> bool {
        sandbox::is_on() && !stop() && !capture::find::is_generated(&self.program) && observe(|| self.status(limit, stop)).1.leaves_files
    }

    /// Runs it outside the sandbox, if it ends within `limit` inside. Generated calls never run there, and without a sandbox the
    /// explored executions have written the files.
    pub(crate) fn leave_files(&self, limit: Duration, stop: fn() -> bool) -> Left {
        if !sandbox::is_on() || stop() || starts::recording(&self.arguments).is_some() || capture::find::is_generated(&self.program) {
            return Left::Files;
        }
        let Some(inside) = self.status(limit, stop) else { return if stop() { Left::Files } else { Left::Nothing } };
        let real = Self { surroundings: self.surroundings.clone().real(), ..self.clone() };
        let passes = real.status(PATIENCE.max(limit.saturating_mul(2)), stop).is_some_and(|status| status.success());
        match (inside.success(), passes) {
            (false, true) => Left::PassesOnlyOutside,
            (true, false) if !stop() => Left::FailsOnlyOutside,
            _ => Left::Files,
        }
    }
}
