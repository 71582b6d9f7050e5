//! Decides whether this process runs programs in a sandbox. The first query creates a trial sandbox, to see if the machine allows it.

use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use rustix::fs::{Access, access};

use crate::enclose::{self, Enclosed, Purpose, Sandbox, Way};
use crate::layout::{Rights, foreign_entry};
use crate::sys::landlock::Rules;

static IS_TURNED_OFF: AtomicBool = AtomicBool::new(false);
static OF_NAMESPACES: LazyLock<Option<Refusal>> = LazyLock::new(|| probe_namespaces().err());
static OF_BOTH: LazyLock<Option<Refusal>> = LazyLock::new(|| {
    let Refusal { why, help } = refusal_of_namespaces()?;
    probe_supervisor().err().map(|other| Refusal { why: format!("{why}, and {other}"), help })
});

/// Why there can be no sandbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The cause.
    pub why: String,
    /// The remedy.
    pub help: &'static str,
}

/// No program of this process gets a sandbox from now on.
pub fn turn_off() {
    IS_TURNED_OFF.store(true, Relaxed);
}

/// Whether programs get a sandbox. If the machine [allows none](refusal), they are not started.
#[must_use]
pub fn is_on() -> bool {
    !IS_TURNED_OFF.load(Relaxed)
}

/// Why the machine allows none, if so.
#[must_use]
pub fn refusal() -> Option<&'static Refusal> {
    OF_BOTH.as_ref()
}

/// Why a supervisor has to stand in for namespaces, if so.
#[must_use]
pub fn refusal_of_namespaces() -> Option<&'static Refusal> {
    OF_NAMESPACES.as_ref()
}

impl Sandbox {
    /// Has a command start its program in this sandbox, unless that [is off](is_on). Call it last, since it reads the command's folder,
    /// arguments and variables. `line` is the keeper's end of a socket for [requests](crate::protocol).
    ///
    /// The command's child is not the program, but ends as it does. Killing that child ends all that is in the sandbox.
    pub fn enclose(&self, command: &mut Command, line: Option<OwnedFd>) -> io::Result<Option<Enclosed>> {
        if !is_on() {
            return Ok(None);
        }
        if let Some(Refusal { why, help }) = refusal() {
            let next = "or pass --no-sandbox, which lets every execution change your files and services";
            return Err(io::Error::other(format!("there is no sandbox for it: {why}; {help}; {next}")));
        }
        let way = refusal_of_namespaces().map_or(Way::Namespaces, |_| Way::Supervised);
        self.make(command, way, Purpose::Program(line)).map(Some)
    }
}

/// Makes a sandbox in which no program starts.
fn probe(way: Way, folder: &Path, needs_folder: bool) -> io::Result<ExitStatus> {
    let mut command = Command::new("/");
    let _enclosed = Sandbox::default().make(command.current_dir(folder), way, Purpose::Probe(needs_folder))?;
    command.status()
}

const NO_CHILDREN: &str = "the kernel does not list child processes";

fn lists_children() -> bool {
    Path::new("/proc/thread-self/children").exists()
}

fn probe_supervisor() -> Result<(), String> {
    Rules::new().map_err(|error| format!("Landlock is not available: {error}"))?;
    match probe(Way::Supervised, "/".as_ref(), false) {
        Ok(status) if status.success() && lists_children() => Ok(()),
        Ok(status) if status.success() => Err(NO_CHILDREN.to_owned()),
        Ok(status) => Err(format!("a supervised process ended with {status}")),
        Err(error) => Err(format!("system calls cannot be supervised by seccomp and ptrace: {error}")),
    }
}

fn probe_namespaces() -> Result<(), Refusal> {
    const ALLOW: &str = "in Docker, add `--security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt \
                         systempaths=unconfined`; on Ubuntu, run `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`";
    // A wrong size is the error of each start, and no reason to go without a sandbox.
    if enclose::size().is_err() {
        return Ok(());
    }
    let folder = std::env::current_dir().unwrap_or_else(|_| "/".into());
    if let Some(path) = (Rights::own() == Rights::User).then(|| foreign_entry(&folder)).flatten() {
        let why = format!("{} has another owner or group, so it cannot be written from a user namespace", path.display());
        return Err(Refusal { why, help: "make its group your primary one with `newgrp`, or work in a copy of your own" });
    }
    if !lists_children() {
        return Err(Refusal { why: NO_CHILDREN.to_owned(), help: "use one with CONFIG_PROC_CHILDREN" });
    }
    let needs_folder = folder.parent().is_some() && access(&folder, Access::WRITE_OK).is_ok();
    let (why, help) = match probe(Way::Namespaces, &folder, needs_folder) {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => (format!("its first process ended with {status}"), ALLOW),
        Err(error) if error.raw_os_error() == Some(libc::EROFS) => (
            format!("an overlay file system cannot be mounted on {}", folder.display()),
            "work on a local file system, in a folder that has no mount below it",
        ),
        Err(error) if error.raw_os_error() == Some(libc::ENOSYS) => {
            (format!("the kernel lacks a call: {error}"), "use Linux 5.12 or later")
        }
        Err(error) => (format!("namespaces are refused: {error}"), ALLOW),
    };
    Err(Refusal { why, help })
}
