//! Sets up a `Command` to run in a sandbox, and lets the caller read the sandbox's report.

use std::ffi::{CString, OsString};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use rustix::thread::UnshareFlags;

use crate::keeper::{self, Files, Plan};
use crate::layout::{Rights, Sockets, layout};
use crate::protocol::{ENV_INSIDE, ENV_SIZE};
use crate::report::{Findings, Report};
use crate::sys;

/// The part of the machine's memory that a sandbox's files may take by default.
const SIZE: &str = "25%";

/// Which network a program has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Network {
    /// That of the machine, with its services and ports.
    #[default]
    Host,
    /// Only a loopback interface of its own.
    Own,
}

/// What a program shares with the machine, and what is kept of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sandbox {
    /// Its network.
    pub network: Network,
    /// Whether the machine's Unix sockets are out of reach, but for those in `kept`. Abstract ones belong to the network.
    #[doc(hidden)]
    pub hides_sockets: bool,
    /// Files and folders of atomfix's own, which it really writes.
    pub kept: Vec<PathBuf>,
    /// Whether [`Enclosed::digest`] will be asked for.
    pub wants_digest: bool,
}

/// A sandbox that a command has got.
#[derive(Debug)]
pub struct Enclosed(Arc<Report>);

/// What the sandbox is for.
pub(crate) enum Purpose {
    /// A program, with the keeper's end of the gate's socket if it has one.
    Program(Option<OwnedFd>),
    /// Only to see that it can be made, and that a program could write in its folder if this is true. No program starts.
    Probe(bool),
}

impl Sandbox {
    pub(crate) fn make(&self, command: &mut Command, purpose: Purpose) -> io::Result<Enclosed> {
        let rights = Rights::own();
        let folder = command.get_current_dir().unwrap_or(".".as_ref()).canonicalize()?;
        let inherited: Vec<OsString> = std::env::vars_os().map(|(_, value)| value).collect();
        let values = command.get_envs().filter_map(|(_, value)| value).chain(inherited.iter().map(OsString::as_os_str));
        let sockets = if self.hides_sockets { Sockets::Hidden } else { Sockets::Shown };
        let files = Files::new(layout(rights, sockets, &folder, command.get_args().chain(values), &self.kept), rights, &size()?)?;
        let mut namespaces = UnshareFlags::empty();
        namespaces.set(UnshareFlags::NEWUSER, rights == Rights::User);
        namespaces.set(UnshareFlags::NEWNET, self.network == Network::Own);
        let (is_probe, needs_folder, line) = match purpose {
            Purpose::Program(line) => (false, false, line),
            Purpose::Probe(needs_folder) => (true, needs_folder, None),
        };
        let (report, folder) = (Arc::new(Report::new()?), CString::new(folder.into_os_string().into_vec())?);
        let parent = rustix::process::getpid();
        let mut plan =
            Plan { parent, namespaces, files, folder, needs_folder, wants_digest: self.wants_digest, report: Arc::clone(&report), line };
        command.env(ENV_INSIDE, "1");
        sys::before_exec(command, move || keeper::enter(&mut plan).inspect(|()| _ = is_probe.then(|| sys::exit(0))));
        Ok(Enclosed(report))
    }
}

pub(crate) fn size() -> io::Result<String> {
    let Some(given) = std::env::var_os(ENV_SIZE).filter(|given| !given.is_empty()) else { return Ok(SIZE.to_owned()) };
    let mebibytes = given.to_str().and_then(|given| given.parse::<std::num::NonZeroU32>().ok());
    mebibytes.map(|size| format!("{size}m")).ok_or_else(|| io::Error::other(format!("{ENV_SIZE} must be a positive number of mebibytes")))
}

impl Enclosed {
    /// What the program has done so far.
    #[must_use]
    pub fn findings(&self) -> Findings {
        self.0.findings()
    }

    /// After the program's end: the [digest](crate::digest) of the files that it has changed.
    #[must_use]
    pub fn digest(&self) -> Option<u64> {
        self.0.digest()
    }

    /// This machine's ID of the program, given that of the command's child.
    #[must_use]
    pub fn program(&self, child: u32) -> Option<u32> {
        const PROGRAM: u32 = 2;
        self.child_of(self.child_of(child, 1)?, PROGRAM)
    }

    /// This machine's ID of the child of a process that has the ID `inside` in the sandbox.
    #[must_use]
    pub fn child_of(&self, parent: u32, inside: u32) -> Option<u32> {
        let children = std::fs::read_to_string(format!("/proc/{parent}/task/{parent}/children")).ok()?;
        let id_inside = |child: &u32| {
            let status = std::fs::read_to_string(format!("/proc/{child}/status")).ok()?;
            status.lines().find_map(|line| line.strip_prefix("NSpid:"))?.split_whitespace().last()?.parse().ok()
        };
        children.split_whitespace().filter_map(|child| child.parse().ok()).find(|child| id_inside(child) == Some(inside))
    }
}
