//! Programs to explore: what the user names, and the gated builds made of it.
//!
//! A hardened program is explored together with its original, which is built from the same inputs without the plan.
//! Gated builds are kept in the project's `build` folder, named by a hash of all that went into them; beside each a list of the functions that
//! have no hooks.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use capture::CaptureError;
use capture::find::record_of;
use explorer::runner::process::Program as Process;
use explorer::runner::surroundings::Surroundings;
use model::ids::{LockId, fnv1a, fnv1a_from};
use model::pass::Hooks;
use model::plan::{LISTING_SCHEMA, Lock, Plan};
use model::program::{Gap, Program, Uncovered};
use model::report::Build;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::extracted::extracted;
use crate::build::recorded::outputs;
use crate::build::runtime::Runtime;
use crate::build::variant::Instrumented;
use crate::build::{mechanisms, reliance, support};
use crate::project::linked::{self, Linked};
use crate::project::{self, Project};

/// A program that the user named.
#[derive(Clone)]
pub(crate) struct Subject {
    /// As the user named it.
    pub(crate) program: PathBuf,
    /// Where its things are kept: beside the original.
    pub(crate) project: Project,
    /// Its libraries, and then itself.
    pub(crate) linked: Vec<Linked>,
    /// The plans of those that are hardened, as one.
    pub(crate) plan: Option<Plan>,
    /// Whether the user named a library, and its host is the last of `linked`. A library that is the last itself has a prebuilt host.
    pub(crate) has_own_host: bool,
    /// Whether its gated builds can overlap the test's calls.
    pub(crate) wraps_calls: bool,
}

/// A build with the gate in it.
#[derive(Clone, Debug)]
pub(crate) struct Gated {
    /// Where it is.
    pub(crate) path: PathBuf,
    /// What tells it from other builds of the program; the same for all versions of the gate.
    pub(crate) identity: String,
    /// Which build.
    pub(crate) build: Build,
    /// Functions that exploration does not see into.
    pub(crate) unseen: Vec<Uncovered>,
    /// The schedules that its runs have reported so far. Only for showing progress: it misses the last ones of each run.
    pub(crate) schedules: Arc<AtomicU64>,
}

impl Gated {
    /// Removes it from the `build` folder, with the files beside it. What cannot be removed only takes room.
    pub(crate) fn remove(&self) {
        let Some((folder, name)) = self.path.parent().zip(self.path.file_name()) else { return };
        let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
        for file in files.filter(|file| file.file_name().as_encoded_bytes().starts_with(name.as_encoded_bytes())) {
            let _ = std::fs::remove_file(file.path()).or_else(|_| std::fs::remove_dir_all(file.path()));
        }
    }
}

/// Builds that are removed when this is dropped.
#[derive(Default)]
pub(crate) struct Temporary(Vec<Arc<Gated>>);

impl Temporary {
    pub(crate) fn add(&mut self, gated: &Arc<Gated>) {
        self.0.push(gated.clone());
    }
}

impl Drop for Temporary {
    fn drop(&mut self) {
        self.0.iter().for_each(|gated| gated.remove());
    }
}

impl Subject {
    /// Opens a program that was built or hardened by atomfix, or such a library whose arguments are the command of its host.
    pub(crate) fn open(program: &Path, arguments: &[OsString], observer: Observer<'_>) -> Result<Self, Failure> {
        let subject = Self::open_any(program, arguments, observer)?;
        match arguments.first().filter(|_| subject.own().is_library()) {
            None if subject.own().is_library() => Err(CaptureError::SharedLibrary { path: program.to_owned() }.into()),
            Some(host) if !is_command(host) => Err(Failure::usage(
                format!("{}: there is no such command", host.display()),
                "give the command that loads the library after `--`",
            )),
            _ => Ok(subject),
        }
    }

    /// The file that the user named.
    pub(crate) fn own(&self) -> &Linked {
        self.linked.last().expect("a subject has a program")
    }

    /// Opens a program, or a library, which cannot be run.
    pub(crate) fn open_any(program: &Path, arguments: &[OsString], observer: Observer<'_>) -> Result<Self, Failure> {
        let named = Project::open(program, observer)?;
        let executable = Linked::open(&named.program)?;
        let project = executable.capture.record.hardened.as_ref().map_or(named, |hardened| Project::of(&hardened.original));
        let host = arguments.first().map(Path::new).filter(|host| executable.is_library() && record_of(host).is_some());
        let linked = match host {
            Some(host) => linked::with_libraries(Linked::open(host)?, &[&[executable.path.into()], arguments].concat(), observer),
            None => linked::with_libraries(executable, arguments, observer),
        };
        let wraps_calls = arguments.last().is_some_and(|last| last.as_encoded_bytes().starts_with(model::overlap::ARGUMENT.as_bytes()));
        let mut subject = Self { program: program.to_owned(), project, linked, plan: None, has_own_host: host.is_some(), wraps_calls };
        for linked @ Linked { path, capture } in subject.linked.iter().rev() {
            if let Some(hardened) = &capture.record.hardened {
                let name = format!("{}: its plan", path.display());
                let mut plan = project::parse_plan(&hardened.plan, &name, &capture.build)?;
                reliance::verify([path, path], capture, &plan, observer)?;
                mechanisms::settle_addresses((&subject.project, linked), &mut plan, (&name, observer))?;
                subject.plan = subject.plan.into_iter().chain([plan]).reduce(joined);
            }
        }
        Ok(subject)
    }

    /// Its functions, with those of its libraries.
    pub(crate) fn extracted(&self, observer: Observer<'_>) -> Result<Program, Failure> {
        extracted(&self.project, &self.linked, observer)
    }

    /// What it links that has no bitcode.
    pub(crate) fn uncovered(&self) -> impl Iterator<Item = &Uncovered> {
        self.linked.iter().flat_map(|linked| &linked.capture.uncovered)
    }

    /// Which build the user named.
    pub(crate) fn named(&self) -> Build {
        if self.plan.is_some() { Build::Hardened } else { Build::Original }
    }

    /// The name of a build, for messages.
    pub(crate) fn name(&self, build: Build) -> &Path {
        if build == self.named() { &self.program } else { &self.project.program }
    }

    /// The identity of a build: of the inputs, the plan and the properties.
    pub(crate) fn identity(&self, build: Build) -> String {
        let plan = self.plan(build).map(project::plan_text).unwrap_or_default();
        let inputs: String = self.linked.iter().map(|linked| linked.capture.build.as_str()).collect();
        let properties = self.linked.iter().filter_map(|linked| linked.capture.properties.as_deref()).filter(|_| build == Build::Hardened);
        format!("{:016x}", properties.fold(fnv1a_from(fnv1a(inputs.as_bytes()), plan.as_bytes()), fnv1a_from))
    }

    fn plan(&self, build: Build) -> Option<&Plan> {
        self.plan.as_ref().filter(|_| build == Build::Hardened)
    }

    /// Builds it with the gate, unless that was done before.
    pub(crate) fn gated(&self, build: Build, observer: Observer<'_>) -> Result<Gated, Failure> {
        let identity = self.identity(build);
        let kind = if self.wraps_calls { "overlap" } else { "gate" };
        let outs = outputs(&self.project, kind, &format!("{identity} {} {}", Runtime::Gate.hash(), Runtime::Monitor.hash()), &self.linked)?;
        let last = outs.last().expect("a subject has a program");
        let hosted = last.parent().filter(|_| self.own().is_library());
        let path = hosted.map_or_else(|| last.clone(), |folder| folder.with_extension(""));
        let listing = path.with_extension("unseen");
        if !outs.iter().chain([&listing, &path]).all(|file| file.is_file()) {
            observer(Event::Building);
            let instrumented =
                Instrumented { linked: &self.linked, outs: &outs, plan: self.plan(build), hooks: Hooks::Gate, in_place: false };
            let refused = match self.wraps_calls {
                true => instrumented.build_wrapping(&self.extracted(observer)?, &self.project.cache(), observer)?,
                false => instrumented.build(&self.project.cache(), observer)?,
            };
            hosted.into_iter().try_for_each(|folder| support::launcher(instrumented.replaced(), folder, &path))?;
            let lines: String = refused.iter().map(|one| format!("{}\t{}\n", one.what, one.why)).collect();
            input::replace(&listing, lines.as_bytes(), 0o666).map_err(|error| unlisted(&listing, &error))?;
        }
        let lines = std::fs::read_to_string(&listing).map_err(|error| unlisted(&listing, &error))?;
        let entry = |(what, why): (&str, &str)| Uncovered { what: what.to_owned(), why: why.to_owned(), gap: Gap::Function };
        let unseen = lines.lines().filter_map(|line| line.split_once('\t')).map(entry).collect();
        Ok(Gated { path, identity, build, unseen, schedules: Arc::default() })
    }

    /// A gated build as a process to start, in the default surroundings.
    pub(crate) fn process(&self, gated: &Gated, arguments: &[OsString]) -> Process {
        let host = arguments.split_first().filter(|_| self.has_own_host).map(|(host, arguments)| (host.as_os_str(), arguments));
        let (name, arguments) = host.unwrap_or((self.name(gated.build).as_os_str(), arguments));
        Process { path: gated.path.clone(), name: name.to_owned(), arguments: arguments.to_vec(), surroundings: Surroundings::default() }
    }
}

/// Whether a shell would find a program of this name.
fn is_command(name: &OsStr) -> bool {
    let is_on_path = || env::split_paths(&env::var_os("PATH").unwrap_or_default()).any(|folder| folder.join(name).is_file());
    if name.as_encoded_bytes().contains(&b'/') { Path::new(name).is_file() } else { is_on_path() }
}

/// The plans of a program and a library, with one table of locks.
pub(crate) fn joined(mut plan: Plan, more: Plan) -> Plan {
    let first = plan.locks.len();
    plan.memory_orders.extend(more.memory_orders);
    let renumbered = (first..).zip(more.locks).map(|(n, lock)| Lock { id: LockId::new(n), ..lock });
    plan.locks.extend(renumbered);
    plan.blocking.extend(more.blocking);
    plan.endings.extend(more.endings);
    plan.refused.extend(more.refused);
    plan.schema = plan.schema.max(more.schema).max(LISTING_SCHEMA);
    plan
}

fn unlisted(listing: &Path, error: &std::io::Error) -> Failure {
    Failure::usage(format!("{}: {error}", listing.display()), input::help_to_write(error))
}
