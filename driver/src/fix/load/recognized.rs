//! Tells a stress load from a test by running it. A test is explored, which shows more; a load fails on real threads, and is too long for that.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use model::delays::Delays;
use profiler::perturb::Seed;
use profiler::run::Ending;

use super::recorder::{File, Recorder, Recording};
use super::runner::Runner;
use super::tally::Runs;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::base::wording::counted;
use crate::build::extracted::extracted;
use crate::build::recorded::recordings;
use crate::fix::options::Options;
use crate::project::Project;
use crate::project::linked::{self, Linked};
use crate::project::load::{has_conflicts, has_races};
use crate::project::profiles::about;
use crate::{harden, workload};

/// One step may take this part of the command's time.
const SHARES: u32 = 8;
/// A run with more accesses and basic blocks is too long for a search that would miss little.
pub(super) const MOST_EXPLORED: u64 = 50_000;
/// A recorded run gets this long, beyond the time of a plain one.
pub(super) const RECORDED: Duration = Duration::from_secs(1);
const MOST_RECORDINGS: u32 = 8;

/// What the arguments of `fix` are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// Those of the program; for a library, a command that loads it.
    Direct,
    /// A command that starts the program.
    ByCommand,
}

/// A load that has failed on real threads, with its recordings.
pub struct Load {
    pub(crate) options: Options,
    /// The named file comes last.
    pub(crate) files: Vec<File>,
    pub(crate) runner: Runner,
    pub(crate) original: Runs,
    /// Whether `fix` can also explore it with the same options.
    pub(super) is_explorable: bool,
    /// Those of its longest recording.
    pub(super) events: u64,
    /// Whether it fails only under the recorder, which then makes the runs that count.
    pub needs_recorder: bool,
}

impl Load {
    /// Runs the test of these options. `None` if it is to be explored instead. Their timeout starts now.
    /// The recorder judges no patches, so a load must fail by itself `for_patch`.
    pub fn recognize(options: &Options, start: Start, for_patch: bool, observer: Observer<'_>) -> Result<Option<Self>, Failure> {
        let Some(mut load) = Self::open(options, start, &without_warnings(observer))? else { return Ok(None) };
        let has_other_way = load.is_explorable || start == Start::ByCommand;
        load.original = load.runner.first_runs(&Vec::new(), load.runner.share / if has_other_way { SHARES } else { 1 }, observer)?;
        if load.original.failed() == 0 && (load.original.count() > 0 || load.runner.is_over()) {
            return if for_patch || load.runner.is_over() { Ok(None) } else { load.under_recorder(MOST_EXPLORED, observer) };
        }
        let Recording { has_passed, has_failed, events, .. } = load.record(0, observer)?;
        // It hangs if a repair lets it end soon. Without a race, a search is more likely to find that repair.
        if load.original.count() == 0 && !has_failed && (has_passed || !load.files.iter().any(|file| has_races(&file.seen))) {
            observer(Event::Warning("no plain run has ended in its share of the time; if this is a stress load, raise --timeout"));
            return Ok(None);
        }
        // A plain run that passes does not count: it may be much longer than the recorded ones that failed.
        let can_pass = has_passed || load.named().project.is_profiled();
        let is_shared = load.files.iter().any(|file| has_conflicts(&file.seen));
        if has_other_way && events <= MOST_EXPLORED && (can_pass || !is_shared) && !load.runner.is_over() {
            return Ok(None);
        }
        if events == 0 && !load.runner.is_over() {
            let (name, runs) = (load.named().project.name(), counted(load.original.failed(), "run"));
            let what = format!("{name}: {runs} of the command failed, but none ran this file's code\n  {}", load.original.complaint);
            return Err(Failure::usage(what.trim_end(), "check that the command loads this file, and not a copy of it"));
        }
        Ok(Some(Self { events, ..load }))
    }

    pub(crate) fn named(&self) -> &File {
        self.files.last().expect("a load has a file")
    }

    /// `None` for options that ask for a search, or that `fix` refuses.
    pub(super) fn open(options: &Options, start: Start, observer: Observer<'_>) -> Result<Option<Self>, Failure> {
        if options.schedule.is_some() || options.infer.paper || options.settings.races || options.settings.max_schedules.is_some() {
            return Ok(None);
        }
        let deadline = Cell::new(Instant::now() + options.timeout);
        observer(Event::Reading);
        let project = Project::open(&options.infer.program, observer)?;
        let named = Linked::open(&project.program)?;
        let is_direct = start == Start::Direct && !named.is_library();
        let program = is_direct.then(|| Path::new(".").join(&options.infer.program).into());
        let command = Vec::from_iter(program.into_iter().chain(options.arguments.clone()));
        let is_original = |linked: &Linked| linked.capture.record.hardened.is_none();
        let Some(host) = command.first().filter(|_| is_original(&named)) else { return Ok(None) };
        harden::refuse_output(&project, &options.output)?;
        let is_explorable = start == Start::Direct && capture::find::record_of(&capture::find::real_file(host.as_ref())).is_some();

        let all = if named.is_library() { vec![named] } else { linked::with_libraries(named, &options.arguments, observer) };
        let mut files = Vec::new();
        for linked in all.into_iter().filter(is_original) {
            let (own, program) = (Project::of(&linked.path), extracted(&project, std::slice::from_ref(&linked), observer)?);
            // An installed library's folder may not be ours to write.
            if own.subfolder("").is_ok() {
                files.push(File { seen: about(own.load()?, &program), project: own, linked, program });
            }
        }
        let (scratch, interrupt) = (recordings(&project)?, options.interrupt.clone());
        let Some(statuses) = files.last().map(|file| workload::statuses(&file.program, !is_direct)) else { return Ok(None) };
        let runner = Runner {
            command,
            surroundings: options.surroundings.clone(),
            statuses,
            interrupt,
            scratch,
            share: options.timeout / SHARES,
            deadline,
        };
        Ok(Some(Self {
            options: options.clone(),
            files,
            runner,
            original: Runs::default(),
            is_explorable,
            events: 0,
            needs_recorder: false,
        }))
    }

    /// Makes the recorder the judge of a command whose plain runs pass, if it then fails, and does not pass within so many `events`.
    /// The recorder's delays widen races, but so much that the command's own alarm says nothing.
    pub(super) fn under_recorder(mut self, events: u64, observer: Observer<'_>) -> Result<Option<Self>, Failure> {
        let seen = self.record(events, observer)?;
        if (seen.has_passed && seen.events <= events) || !self.files.iter().any(|file| has_conflicts(&file.seen)) {
            return Ok(None);
        }
        let builds = self.recording_builds(observer)?;
        let recorder = Recorder::new(&self.runner, &builds, self.files.iter())?;
        self.original = self.runner.first_runs(&recorder, self.runner.share / 2, observer)?;
        let fails = self.original.failure().is_some_and(|ending| ending != Ending::Signal(libc::SIGALRM));
        // If no lock helps, the rest of the time is for exploring it.
        self.runner.deadline.set(Instant::now() + self.runner.time_left() / 2);
        Ok(fails.then_some(Self { needs_recorder: true, is_explorable: false, events: seen.events, ..self }))
    }

    pub(super) fn recording_builds(&self, observer: Observer<'_>) -> Result<Vec<(Project, PathBuf)>, Failure> {
        self.files.iter().map(|file| file.instrumented(None, observer)).collect()
    }

    /// Records until a run shows nothing new, or passes with fewer `events`. A load may fail at once, and then only a serial run shows how
    /// long it is, or one without delays.
    fn record(&mut self, events: u64, observer: Observer<'_>) -> Result<Recording, Failure> {
        let builds = self.recording_builds(observer)?;
        let recorder = Recorder::new(&self.runner, &builds, self.files.iter())?;
        let (started, limit, mut all) =
            (Instant::now(), (RECORDED + self.original.time()).min(self.runner.share / 3), Recording::default());
        let may_be_longer = |all: &Recording| self.original.passed() > 0 && !all.has_passed && all.events <= MOST_EXPLORED;
        for number in 0..MOST_RECORDINGS {
            let delays = match number {
                0 => Delays::None,
                2 if all.events <= MOST_EXPLORED => Delays::Staggered,
                3.. if may_be_longer(&all) => Delays::None,
                _ => Delays::Full,
            };
            let one = recorder.record(&mut self.files, (delays, Seed(self.options.settings.seed).of_run(number)), limit, observer)?;
            (all.has_passed, all.events) = (all.has_passed || one.has_passed, all.events.max(one.events));
            all.has_failed |= one.has_failed;
            let is_measured = number >= if all.events > MOST_EXPLORED { 1 } else { 2 };
            let is_done = !(one.has_news || may_be_longer(&all)) || started.elapsed() > self.runner.share / 3;
            if (one.has_passed && all.events < events) || (is_measured && is_done) {
                break;
            }
        }
        Ok(all)
    }
}
