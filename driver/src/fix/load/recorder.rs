//! Records the beginning of a load. A run need not end, or pass: it only has to show which accesses conflict.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use inference::pauses::Place;
use model::delays::Delays;
use model::observation::{Observations, Outcome};
use model::pass::Hooks;
use model::pauses::MOST_PLACES;
use model::plan::Plan;
use model::program::Program;
use profiler::observe::observe;
use profiler::perturb::{Seed, Watching, record_setting};
use profiler::run::{Ending, Timed};
use profiler::symbols::Symbols;
use profiler::{ProfileError, collect, pauses};

use super::runner::{Build, Recorded, Replaced, Runner};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::variant::Instrumented;
use crate::build::{recorded, support};
use crate::project::Project;
use crate::project::linked::Linked;
use crate::project::load::add_new;
use crate::project::profiles::about;
use crate::workload::frees;

/// A program or library that may get locks.
pub(crate) struct File {
    pub(crate) project: Project,
    pub(crate) linked: Linked,
    pub(crate) program: Program,
    /// What loads have shown of it.
    pub(crate) seen: Observations,
}

impl File {
    /// Its recording build. With a plan's locks, threads pause after releasing them, and it records only if the recorder is preloaded.
    pub(super) fn instrumented(&self, locked: Option<(&Plan, PathBuf)>, observer: Observer<'_>) -> Result<(Project, PathBuf), Failure> {
        observer(Event::Building);
        let (linked, hooks) = (std::slice::from_ref(&self.linked), Hooks::RecordInline);
        let build = match locked {
            None => recorded::recorded(&self.project, linked, hooks, true, observer)?.remove(0),
            Some((plan, out)) => {
                let outs = std::slice::from_ref(&out);
                Instrumented { linked, outs, plan: Some(plan), hooks, in_place: true }.build(&self.project.cache(), observer)?;
                out
            }
        };
        Ok((self.project.clone(), build))
    }
}

/// What one recorded run has shown.
#[derive(Default)]
pub(super) struct Recording {
    pub(super) has_passed: bool,
    /// Neither holds for a run that was cut short.
    pub(super) has_failed: bool,
    /// Whether it has shown code or conflicts that no earlier one has.
    pub(super) has_news: bool,
    /// The accesses and basic blocks that it ran, roughly.
    pub(super) events: u64,
}

/// The recording builds of all files.
pub(super) struct Recorder<'a> {
    runner: &'a Runner,
    builds: &'a Replaced,
    /// Not in the project's folder: LD_PRELOAD cannot name a path with a blank.
    preload: Option<(PathBuf, tempfile::TempDir)>,
}

impl<'a> Recorder<'a> {
    /// `unlocked` are the files whose builds have no injected locks.
    pub(super) fn new<'f>(runner: &'a Runner, builds: &'a Replaced, mut unlocked: impl Iterator<Item = &'f File>) -> Result<Self, Failure> {
        let folder = unlocked.all(|file| file.linked.is_library()).then(input::scratch).transpose()?;
        let preload = folder.map(|folder| support::preloaded_recorder(folder.path()).map(|library| (library, folder))).transpose()?;
        Ok(Self { runner, builds, preload })
    }

    /// Adds a run of at most this length to what is known of the files. Staggered threads run one after another, as far as they can.
    pub(super) fn record(
        &self,
        files: &mut [File],
        (delays, seed): (Delays, Seed),
        limit: Duration,
        observer: Observer<'_>,
    ) -> Result<Recording, Failure> {
        observer(Event::RecordingLoad);
        let steering = format!(":delay={}:serial={}", delays as u64, u8::from(delays == Delays::Staggered));
        let (run, folder) = (self.steered(seed, &steering, limit, observer)?, self.folder()?);
        let frees = files.iter().flat_map(|file| frees(&file.program)).collect();
        let processes = observe(&folder, &Symbols::default(), &frees, Outcome::Failed)?;
        collect::discard(&folder)?;

        let new =
            Observations { runs: processes.into_iter().map(|process| (process.id, process.observed)).collect(), ..Default::default() };
        let accesses = new.runs.values().flat_map(|process| process.run.sites.values()).map(|site| site.seen);
        let skipped = new.runs.values().flat_map(|process| process.activity.values()).map(|activity| activity.skipped);
        let verdict =
            run.map(|run| run.finished.ending).filter(|&ending| ending != Ending::TimedOut).map(|ending| ending == Ending::Passed);
        let [has_passed, has_failed] = [true, false].map(|passed| verdict == Some(passed));
        let mut recording = Recording { has_passed, has_failed, has_news: false, events: accesses.chain(skipped).sum() };
        for file in files {
            recording.has_news |= add_new(&mut file.seen, about(new.clone(), &file.program));
        }
        Ok(recording)
    }

    /// How a run ends whose threads pause at some places, each until another thread uses the same memory.
    pub(super) fn pause(&self, places: &[Place], limit: Duration, observer: Observer<'_>) -> Result<Option<Ending>, Failure> {
        let places =
            places.iter().take(MOST_PLACES).map(|own| (own.site, pauses::Place { firsts: &own.firsts, count: Default::default() }));
        let steering = format!(":delay=0{}", pauses::write(&self.folder()?, &places.collect())?);
        let run = self.steered(Seed(0), &steering, limit, observer)?;
        collect::discard(&self.folder()?)?;
        Ok(run.map(|run| run.finished.ending))
    }

    fn folder(&self) -> Result<PathBuf, ProfileError> {
        let path = self.runner.scratch.path().join("recordings");
        fs::create_dir_all(&path).map(|()| path.clone()).map_err(|error| ProfileError::Write { path, error })
    }

    fn steered(&self, seed: Seed, steering: &str, limit: Duration, observer: Observer<'_>) -> Result<Option<Timed>, Failure> {
        let mut setting = record_setting(&self.folder()?, seed, Watching::Nothing, &[]);
        setting.push(format!(":operations=1{steering}"));
        let recorded = Recorded { setting: &setting, preload: self.preload.as_ref().map(|(library, _)| &**library) };
        self.runner.once(self.builds, Some(recorded), limit, observer)
    }
}

impl Build for Recorder<'_> {
    /// It has random delays, and also fails by using memory that another thread has freed.
    fn run(&self, _: &Runner, number: usize, limit: Duration, observer: Observer<'_>) -> Result<Option<Timed>, Failure> {
        let mut run = self.steered(Seed(number as u64), &format!(":delay={}", Delays::Full as u64), limit, observer)?;
        let processes = observe(&self.folder()?, &Symbols::default(), &Default::default(), Outcome::Failed)?;
        collect::discard(&self.folder()?)?;
        if let Some(run) = run.as_mut().filter(|_| processes.iter().any(|process| process.used_after_free.is_some())) {
            run.finished.ending = Ending::UsedAfterFree;
        }
        Ok(run)
    }
}
