//! Decides whether this process runs programs in a sandbox. The first query creates a trial sandbox, to see if the machine allows it.

use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use rustix::fs::{Access, access};

use crate::enclose::{self, Enclosed, Purpose, Sandbox};
use crate::layout::{Rights, foreign_entry};

static IS_TURNED_OFF: AtomicBool = AtomicBool::new(false);
/// Whether a program was to get a sandbox and got none, and whether the caller has learned of that.
static WAS_MISSED: AtomicBool = AtomicBool::new(false);
static WAS_TOLD: AtomicBool = AtomicBool::new(false);
static REFUSAL: LazyLock<Option<Refusal>> = LazyLock::new(|| probe().err());

/// Why there can be no sandbox.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

/// Whether programs get a sandbox.
#[must_use]
pub fn is_on() -> bool {
    !IS_TURNED_OFF.load(Relaxed) && refusal().is_none()
}

/// Why the machine allows none, if so.
#[must_use]
pub fn refusal() -> Option<&'static Refusal> {
    REFUSAL.as_ref()
}

/// The same, only once, and only after a program had to start without a sandbox.
#[must_use]
pub fn new_refusal() -> Option<&'static Refusal> {
    (WAS_MISSED.load(Relaxed) && !WAS_TOLD.swap(true, Relaxed)).then(refusal)?
}

impl Sandbox {
    /// Has a command start its program in this sandbox, unless that [is off](is_on). Call it last, since it reads the command's folder,
    /// arguments and variables. `line` is the keeper's end of a socket for [requests](crate::protocol).
    ///
    /// The command's child is not the program, but ends as it does. Killing that child ends all that is in the sandbox.
    pub fn enclose(&self, command: &mut Command, line: Option<OwnedFd>) -> io::Result<Option<Enclosed>> {
        if is_on() {
            return self.make(command, Purpose::Program(line)).map(Some);
        }
        WAS_MISSED.fetch_or(!IS_TURNED_OFF.load(Relaxed), Relaxed);
        Ok(None)
    }
}

fn probe() -> Result<(), Refusal> {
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
    if !Path::new("/proc/thread-self/children").exists() {
        return Err(Refusal { why: "the kernel does not list child processes".to_owned(), help: "use one with CONFIG_PROC_CHILDREN" });
    }
    let mut command = Command::new("/");
    let needs_folder = folder.parent().is_some() && access(&folder, Access::WRITE_OK).is_ok();
    let made = Sandbox::default().make(command.current_dir(&folder), Purpose::Probe(needs_folder)).and_then(|_| command.status());
    let (why, help) = match made {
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
