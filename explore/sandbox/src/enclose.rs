//! Sets up a `Command` to run in a sandbox, and lets the caller read the sandbox's report.

use std::ffi::{CString, OsString};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};

use rustix::fs::{Mode, OFlags, open};
use rustix::process::{getpgrp, getpid};
use rustix::termios::tcgetpgrp;
use rustix::thread::UnshareFlags;

use crate::findings::{Findings, Withheld};
use crate::keeper::{self, Files, Mounted, Plan, Walls};
use crate::layout::{DEVICES, Machine, Rights, Swap, layout};
use crate::protocol::{ENV_INSIDE, ENV_SIZE};
use crate::report::Report;
use crate::supervisor::{Access, Copies, Duty, Supervisor, children};
use crate::sys::{self, landlock::Rules};

/// The part of the machine's memory that a sandbox's files may take by default.
const SIZE: &str = "25%";

static ARE_SERVICES_ALLOWED: AtomicBool = AtomicBool::new(false);
/// The first thing that the user could have allowed a program, and whether the caller has learned of it.
static WITHHELD: OnceLock<Withheld> = OnceLock::new();
static WAS_TOLD: AtomicBool = AtomicBool::new(false);

/// Which services a program reaches: those on the network and on Unix sockets, and devices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Network {
    /// As `Own`, or after [`allow_services`] as `Host`.
    #[default]
    AsAllowed,
    /// Those of the machine.
    Host,
    /// Only those that it starts itself, on the loopback.
    Own,
    /// The same, beside other programs that may use the same ports. Without namespaces it is refused a port of its own choice.
    Crowded,
}

/// What a program shares with the machine, and what is kept of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sandbox {
    /// Its network.
    pub network: Network,
    /// Files and folders of atomfix's own, which it really writes.
    pub kept: Vec<PathBuf>,
    /// The files that it finds in the places of others.
    pub swaps: Vec<Swap>,
    /// Whether [`Enclosed::digest`] will be asked for.
    pub wants_digest: bool,
    /// Whether it takes over our terminal, as a debugger does.
    pub has_terminal: bool,
}

/// A sandbox that a command has got. Keep it until the command has ended.
pub struct Enclosed {
    report: Arc<Report>,
    supervisor: Option<Supervisor>,
    network: Network,
}

/// How a sandbox is made.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    Namespaces,
    Supervised,
}

/// What the sandbox is for.
pub(crate) enum Purpose {
    /// A program, with the keeper's end of the gate's socket if it has one.
    Program(Option<OwnedFd>),
    /// Only to see that it can be made, and that a program could write in its folder if this is true. No program starts.
    Probe(bool),
}

/// From now on, [`Network::AsAllowed`] is the machine's.
pub fn allow_services() {
    ARE_SERVICES_ALLOWED.store(true, Relaxed);
}

/// Whether [`allow_services`] was called.
#[must_use]
pub fn are_services_allowed() -> bool {
    ARE_SERVICES_ALLOWED.load(Relaxed)
}

/// The first thing that a program of this process was refused and that the user could allow; only once.
#[must_use]
pub fn newly_withheld() -> Option<&'static Withheld> {
    WITHHELD.get().filter(|_| !WAS_TOLD.swap(true, Relaxed))
}

impl Sandbox {
    pub(crate) fn make(&self, command: &mut Command, way: Way, purpose: Purpose) -> io::Result<Enclosed> {
        let (is_probe, needs_folder, line) = match purpose {
            Purpose::Program(line) => (false, false, line),
            Purpose::Probe(needs_folder) => (true, needs_folder, None),
        };
        let (own, leads_group) = (self.canonical()?, line.is_some());
        let (walls, duty) = match way {
            Way::Namespaces => {
                let duty = (own.machine() == Machine::Hidden).then(|| Duty::Observe(own.kept.clone()));
                (Walls::Namespaces(own.mounted(command, needs_folder, line)?), duty)
            }
            Way::Supervised => own.supervised(line).map(|(walls, duty)| (walls, Some(duty)))?,
        };
        // A folder that only a redirected call can make.
        let trial = CString::new(std::env::temp_dir().join(format!("atomfix-probe-{}", getpid())).into_os_string().into_vec())?;
        let (supervisor, supervision) = duty.map(Supervisor::start).transpose()?.unzip();
        let foreground = tcgetpgrp(io::stdin()).ok().filter(|&group| self.has_terminal && group == getpgrp());
        let report = Arc::new(Report::new()?);
        let mut plan = Plan { parent: getpid(), walls, report: Arc::clone(&report), supervision, leads_group, foreground };
        command.env(ENV_INSIDE, "1");
        sys::before_exec(command, move || {
            keeper::enter(&mut plan)?;
            if is_probe {
                (way == Way::Supervised).then(|| rustix::fs::mkdir(&*trial, Mode::RWXU)).transpose()?;
                sys::exit(0);
            }
            Ok(())
        });
        Ok(Enclosed { report, supervisor, network: self.network })
    }

    /// The same with absolute paths that lead through no link. A link that is swapped is replaced itself.
    fn canonical(&self) -> io::Result<Self> {
        let swap = |Swap { place, file }: &Swap| {
            let place = std::path::absolute(place)?;
            let (folder, name) = place.parent().zip(place.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
            Ok(Swap { place: folder.canonicalize()?.join(name), file: file.canonicalize()? })
        };
        let kept = self.kept.iter().flat_map(|path| path.canonicalize()).collect();
        Ok(Self { kept, swaps: self.swaps.iter().map(swap).collect::<io::Result<_>>()?, ..*self })
    }

    fn machine(&self) -> Machine {
        let is_shown = self.network == Network::Host || (self.network == Network::AsAllowed && are_services_allowed());
        if is_shown { Machine::Shown } else { Machine::Hidden }
    }

    fn mounted(&self, command: &Command, needs_folder: bool, line: Option<OwnedFd>) -> io::Result<Mounted> {
        let (rights, machine) = (Rights::own(), self.machine());
        let folder = command.get_current_dir().unwrap_or(".".as_ref()).canonicalize()?;
        let inherited: Vec<OsString> = std::env::vars_os().map(|(_, value)| value).collect();
        let values = command.get_envs().filter_map(|(_, value)| value).chain(inherited.iter().map(OsString::as_os_str));
        let words = command.get_args().chain(values).chain(self.swaps.iter().map(|swap| swap.place.as_os_str()));
        let files = Files::new(layout(rights, machine, &folder, words, &self.kept), (rights, machine), &self.swaps, &size()?)?;
        let mut namespaces = UnshareFlags::empty();
        namespaces.set(UnshareFlags::NEWUSER, rights == Rights::User);
        namespaces.set(UnshareFlags::NEWNET, machine == Machine::Hidden);
        let folder = CString::new(folder.into_os_string().into_vec())?;
        Ok(Mounted { namespaces, files, folder, needs_folder, wants_digest: self.wants_digest, line })
    }

    fn supervised(&self, line: Option<OwnedFd>) -> io::Result<(Walls, Duty)> {
        let rules = Rules::new()?;
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        let store = tempfile::Builder::new().prefix("atomfix-").permissions(private).tempdir()?.keep().canonicalize()?;
        let copies = Copies::new(&store, &self.kept, &self.swaps)?;
        let (access, devices) = match self.machine() {
            Machine::Shown => (Access::All, &["/dev"][..]),
            Machine::Hidden => {
                (if self.network == Network::Crowded { Access::Crowded } else { Access::Own }, &["/dev/ptmx", "/dev/pts"][..])
            }
        };
        let kernels = DEVICES.iter().chain(devices).chain(&["/proc"]).map(Path::new);
        for place in self.kept.iter().chain([&store]).map(PathBuf::as_path).chain(kernels) {
            open(place, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).map_or(Ok(()), |place| rules.allow(place))?;
        }
        Ok((Walls::Landlock(rules, CString::new(store.into_os_string().into_vec())?), Duty::Confine(copies, access, line)))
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
        let seen = self.supervisor.as_ref().map(Supervisor::findings).unwrap_or_default();
        seen | Findings { leaves_files: self.report.has_files(), withheld: None }
    }

    /// After the program's end: the [digest](crate::digest) of the files that it has changed.
    #[must_use]
    pub fn digest(&self) -> Option<u64> {
        self.supervisor.as_ref().and_then(Supervisor::digest).or_else(|| self.report.digest())
    }

    /// This machine's ID of the program, given that of the command's child.
    #[must_use]
    pub fn program(&self, child: u32) -> Option<u32> {
        // Each is the oldest child of its parent.
        let keeper = *children(child).first()?;
        children(keeper).first().copied()
    }

    /// This machine's ID of the child of a process that has the ID `inside` in the sandbox.
    #[must_use]
    pub fn child_of(&self, parent: u32, inside: u32) -> Option<u32> {
        let id_inside = |child: &u32| {
            let status = std::fs::read_to_string(format!("/proc/{child}/status")).ok()?;
            status.lines().find_map(|line| line.strip_prefix("NSpid:"))?.split_whitespace().last()?.parse().ok()
        };
        children(parent).into_iter().find(|child| id_inside(child) == Some(inside))
    }
}

impl std::fmt::Debug for Enclosed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.findings().fmt(f)
    }
}

impl Drop for Enclosed {
    fn drop(&mut self) {
        let can_be_allowed = |what: &Withheld| matches!(what, Withheld::Unconfined(_)) || self.network == Network::AsAllowed;
        self.findings().withheld.filter(can_be_allowed).into_iter().for_each(|what| drop(WITHHELD.set(what)));
    }
}
