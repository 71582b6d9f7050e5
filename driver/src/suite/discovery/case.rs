//! One test, as its suite would start it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use explorer::expectations::{ENV_MUST_PRINT, ENV_TIME_LIMIT, PATIENCE_MS};
use explorer::protocol::detail::Exited;
use explorer::protocol::found::FoundFailure;
use explorer::protocol::message::Message;
use explorer::runner::surroundings::Surroundings;

use crate::base::error::Failure;
use crate::base::plain_run::PlainRun;
use crate::base::{child, starts};

/// The exit status by which a test skips itself in Automake and Meson.
const SKIP_STATUS: i32 = 77;
/// How long a build system or a test program may take to list its tests.
pub(crate) const LISTING: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Case {
    pub(crate) name: String,
    /// Absolute.
    pub(crate) program: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) surroundings: Surroundings,
    /// Whether no other test may run beside it.
    pub(crate) is_serial: bool,
    /// The exit status by which it skips itself.
    pub(crate) skip_status: i32,
    /// Why it is not to be run.
    pub(crate) excluded: Option<&'static str>,
    /// For a script: how its one run has ended, unless it has passed.
    pub(crate) doubt: Option<String>,
    pub(crate) fixtures: Fixtures,
    /// For a test that `cargo atomfix` built and replays: its target folder, which keeps the schedules.
    pub(crate) cargo_folder: Option<PathBuf>,
    /// Whether it has had its real run, as a process of a profiled command.
    pub(crate) has_run: bool,
    /// Whether it is a process of a script, which may check more than its exit status.
    pub(crate) is_of_script: bool,
    /// The test's own command, if this is a process of it that does not pass by itself.
    pub(crate) script: Option<Box<Self>>,
}

/// What the exit status of a plain run says of a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ran {
    Passed,
    Skipped,
    Failed,
    /// It did not start or did not end in time, or its status does not tell.
    Unknown,
}

/// The names of the fixtures that a test has to do with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fixtures {
    pub(crate) requires: Vec<String>,
    pub(crate) sets_up: Vec<String>,
    pub(crate) cleans_up: Vec<String>,
    /// The names of the tests that run before it.
    pub(crate) after: Vec<String>,
}

impl Case {
    /// Whether it says by this end that it has skipped itself.
    pub(crate) fn is_skipped_by(&self, found: &FoundFailure) -> bool {
        let skips = |Exited(status)| [self.skip_status, SKIP_STATUS].contains(&status);
        found.details.iter().any(|message| matches!(message, Message::Exited(exited) if skips(*exited)))
    }

    /// How a plain run with this status has ended. A test that is judged by its output may exit with any.
    pub(crate) fn ran(&self, status: Option<ExitStatus>) -> Ran {
        let Some(status) = status else { return Ran::Unknown };
        match status.code() {
            Some(0) => Ran::Passed,
            Some(code) if [self.skip_status, SKIP_STATUS].contains(&code) => Ran::Skipped,
            Some(_) if self.variable(ENV_MUST_PRINT).is_some() => Ran::Unknown,
            _ => Ran::Failed,
        }
    }

    /// The test that runs a command in a folder.
    pub(super) fn new(name: String, folder: &Path, command: Vec<String>) -> Self {
        let (mut words, surroundings) = (command.into_iter(), Surroundings::of(Some(folder.to_owned()), Vec::new()));
        let program = words.next();
        Self {
            excluded: program.is_none().then_some("its program is not built"),
            arguments: words.map(OsString::from).collect(),
            ..Self::of_program(name, folder.join(program.unwrap_or_default()), surroundings)
        }
    }

    /// The test that runs a program without arguments.
    pub(crate) fn of_program(name: String, program: PathBuf, surroundings: Surroundings) -> Self {
        Self { name, program, surroundings, skip_status: SKIP_STATUS, ..Self::default() }
    }

    /// Sets a variable of its environment.
    pub(super) fn set(&mut self, name: &str, value: impl Into<OsString>) {
        self.surroundings.variables.push((name.into(), value.into()));
    }

    /// The same with a further library in all its processes.
    pub(crate) fn preloading(&self, library: &Path) -> Self {
        Self { surroundings: starts::preloading(&self.surroundings, library), ..self.clone() }
    }

    /// A run of the test itself, on real threads.
    pub(crate) fn plain_run(&self) -> PlainRun {
        PlainRun::new(&self.program, &self.arguments, &self.surroundings)
    }

    /// Whether it is a server under recorded clients.
    pub(crate) fn has_clients(&self) -> bool {
        starts::recording(&self.arguments).is_some()
    }

    /// A variable of its environment.
    pub(crate) fn variable(&self, name: &str) -> Option<OsString> {
        self.surroundings.variable(name)
    }

    /// Its suite gives it up after so many seconds. A wake-up that is later than that is lost.
    pub(super) fn limit_time(&mut self, seconds: f64) {
        let limit =
            Duration::try_from_secs_f64(seconds).ok().filter(|limit| !limit.is_zero() && *limit < Duration::from_millis(PATIENCE_MS));
        limit.into_iter().for_each(|limit| self.set(ENV_TIME_LIMIT, limit.as_millis().to_string()));
    }
}

/// What a build tool prints in a folder. It runs in the sandbox, since it may start the user's code, and CTest overwrites its last log.
pub(super) fn ask(tool: &str, arguments: &[&str], folder: &Path, stop: fn() -> bool) -> Result<String, Failure> {
    let ran =
        child::run_in(&Surroundings::default(), Command::new(tool).args(arguments).current_dir(folder).stdin(Stdio::null()), LISTING, stop)
            .map_err(|error| Failure::toolchain(format!("{tool}: cannot be run: {error}"), "install it, or name one test program"))?;
    if ran.status.is_some_and(|status| status.success()) {
        return Ok(ran.output);
    }
    let what = format!("{}: {tool} did not list the tests", folder.display());
    Err(Failure::usage(what, format!("check that {tool} works in that folder, or name one test program")))
}
