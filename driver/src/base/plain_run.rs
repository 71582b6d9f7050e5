//! A run of the program itself, on real threads. One such run outside the sandbox gives the user the files that the program writes.

use std::ffi::OsString;
use std::io::{Read, Seek};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use explorer::runner::surroundings::Surroundings;
use sandbox::Findings;
use sandbox::digest::Lines;

use super::{child, starts, stdin};

/// How long we wait for the real run, which has just ended in the sandbox within a shorter time.
const PATIENCE: Duration = Duration::from_secs(60);
/// The variable by which `test --fix` tells `fix` that the test has had its real run, or is to get none.
pub(crate) const ENV_NO_REAL_RUN: &str = "ATOMFIX_NO_REAL_RUN";

/// What is said of [`Left::PassesOnlyOutside`] and [`Left::FailsOnlyOutside`].
pub(crate) const ONLY_OUTSIDE: &str = "it fails in the sandbox, but a plain run outside of it passes; try --no-sandbox";
pub(crate) const FAILS_OUTSIDE: &str = "the plain run that wrote its files failed, though one in the sandbox had passed";

#[derive(Clone, Debug)]
pub(crate) struct PlainRun {
    program: PathBuf,
    start: Start,
    arguments: Vec<OsString>,
    surroundings: Surroundings,
}

/// What is started.
#[derive(Clone, Debug)]
enum Start {
    /// This file, under the program's name.
    File(PathBuf),
    /// The arguments, which are a whole command.
    Command,
}

/// What came of [`PlainRun::leave_files`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Left {
    /// No real run was to be made.
    Undue,
    /// The files of one run.
    Files,
    /// The same, and that run passed after it had failed in the sandbox.
    PassesOnlyOutside,
    /// The other way round.
    FailsOnlyOutside,
    /// The program does not end in time, and to kill it could leave a file half written.
    Nothing,
    /// The real run has not ended yet, in the process with this ID.
    Running(u32),
}

impl Left {
    /// What the user has to know of the files.
    pub(crate) fn warning(self) -> Option<String> {
        match self {
            Self::Nothing => Some("a plain run did not end in time, so the program's files were not written".to_owned()),
            Self::Running(process) => {
                Some(format!("a plain run goes on as process {process}, since a kill could leave its files half written"))
            }
            Self::FailsOnlyOutside => Some(FAILS_OUTSIDE.to_owned()),
            Self::Undue | Self::Files | Self::PassesOnlyOutside => None,
        }
    }
}

impl PlainRun {
    pub(crate) fn new(program: &Path, arguments: &[OsString], surroundings: &Surroundings) -> Self {
        let start = Start::File(program.to_owned());
        Self { program: program.to_owned(), start, arguments: arguments.to_vec(), surroundings: surroundings.clone() }
    }

    /// The same for a command, whose program is looked for as by a shell.
    pub(crate) fn of_command(words: &[OsString], surroundings: &Surroundings) -> Self {
        Self { start: Start::Command, ..Self::new(words.first().map_or(Path::new(""), Path::new), words, surroundings) }
    }

    /// The same with another build of the program.
    pub(crate) fn by(self, file: &Path) -> Self {
        Self { start: Start::File(file.to_owned()), ..self }
    }

    /// [`Self::status`], and what it has done in the sandbox.
    fn observed(&self, limit: Duration, stop: fn() -> bool) -> (Option<ExitStatus>, Findings) {
        self.surroundings.observe(|surroundings| Self { surroundings, ..self.clone() }.status(limit, stop))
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
        let (mut command, name, arguments) = match &self.start {
            Start::File(file) if self.arguments.is_empty() || !capture::find::is_library(&self.program) => {
                (Command::new(std::path::absolute(file).ok()?), self.program.as_os_str(), &self.arguments[..])
            }
            _ => self.arguments.split_first().map(|(host, arguments)| (Command::new(host), host.as_os_str(), arguments))?,
        };
        command.arg0(name).args(arguments).stdin(stdin::for_run(&self.surroundings).ok()?);
        Some(command)
    }

    /// Whether it changes a file in the sandbox, within `limit`.
    pub(crate) fn writes_files(&self, limit: Duration, stop: fn() -> bool) -> bool {
        sandbox::is_on() && !stop() && !capture::find::is_generated(&self.program) && self.observed(limit, stop).1.leaves_files
    }

    /// Runs it outside the sandbox, if it ends within `limit` inside, and does not fail there for lack of a service.
    pub(crate) fn leave_files(&self, limit: Duration, stop: fn() -> bool) -> Left {
        if !self.may_be_real() || stop() {
            return Left::Undue;
        }
        let (inside, found) = self.observed(limit, stop);
        match inside.map(|status| status.success()) {
            None if !stop() => Left::Nothing,
            Some(passes) if passes || found.withheld.is_none() => self.for_real(passes, PATIENCE.max(limit.saturating_mul(2)), &stop),
            _ => Left::Undue,
        }
    }

    /// Runs it outside the sandbox, after it has passed inside or not. It is never killed, and waited for until `limit`.
    pub(crate) fn for_real(&self, passes_inside: bool, limit: Duration, stop: &dyn Fn() -> bool) -> Left {
        let Some(mut command) = self.command().filter(|_| self.may_be_real()) else { return Left::Undue };
        self.surroundings.apply(&mut command);
        match child::run_for_real(&mut command, limit, stop) {
            Ok(Err(process)) => Left::Running(process),
            Ok(Ok(status)) if status.success() && !passes_inside => Left::PassesOnlyOutside,
            Ok(Ok(status)) if !status.success() && passes_inside => Left::FailsOnlyOutside,
            Ok(Ok(_)) => Left::Files,
            Err(_) => Left::Undue,
        }
    }

    /// Generated calls never run outside the sandbox, and without one the other runs have written the files.
    fn may_be_real(&self) -> bool {
        sandbox::is_on()
            && starts::recording(&self.arguments).is_none()
            && !capture::find::is_generated(&self.program)
            && std::env::var_os(ENV_NO_REAL_RUN).is_none()
    }
}
