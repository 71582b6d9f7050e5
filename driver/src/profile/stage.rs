//! Profiling from start to end: build, run, merge, store.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use model::observation::Observations;
use model::pass::Hooks;
use model::program::Program;
use profiler::ProfileError;
use profiler::perturb::Seed;
use profiler::run::Statuses;
use profiler::symbols::Symbols;

use super::correlation::Steps;
use super::force::{Forced, force};
use super::fuzz::{self, Fuzzed};
use super::options::Options;
use super::runs::{Purpose, Task, run_all};
use super::tally::Tally;
use super::target::{Shape, Target};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::wording::{counted, pasted};
use crate::build::extracted::extracted;
use crate::build::{recorded, support};
use crate::project::linked::{self, Linked};
use crate::project::{Project, profiles};
use crate::workload::frees;

/// The result of [`profile`].
#[derive(Debug)]
#[must_use = "`stored` says whether anything was learned"]
pub struct Profiled {
    /// The seed that was used.
    pub seed: Seed,
    /// Whether exit statuses decided which runs passed.
    pub statuses: Statuses,
    /// How the runs were divided to find correlated variables.
    pub steps: Steps,
    /// The results of the runs.
    pub tally: Tally,
    /// The results of [`Options::fuzzing`].
    pub fuzzed: Fuzzed,
    /// The results of [`Options::forces`].
    pub forced: Option<Forced>,
    /// The program's functions and accesses, to look sites up in.
    pub program: Program,
    /// The shared libraries that were recorded.
    pub libraries: Vec<PathBuf>,
    /// If most runs failed: the first file in which those show conflicts.
    pub(crate) conflicting: Option<PathBuf>,
    /// Where the profile is.
    pub path: PathBuf,
    /// The number of processes in the stored profile; an error if no run passed or the profile could not be written.
    pub stored: Result<usize, Failure>,
}

/// Runs a program with injected delays and adds the passing runs to its profile.
pub fn profile(options: &Options, observer: Observer<'_>) -> Result<Profiled, Failure> {
    profile_forcing_if(options, observer, || options.forces)
}

/// The same, if interleavings are to be forced. That is asked once the profile is stored.
pub(crate) fn profile_forcing_if(options: &Options, observer: Observer<'_>, forces: impl FnOnce() -> bool) -> Result<Profiled, Failure> {
    profile_for(Purpose::Asked, (options, &Surroundings::default()), observer, forces)
}

/// The same for a repair, which does not wait for one hanging run after the other.
pub(crate) fn profile_for_repair(options: &Options, given: &Surroundings, time: Duration, observer: Observer<'_>) -> Result<(), Failure> {
    profile_for(Purpose::Repair(time), (options, given), observer, || false)?.stored.map(drop)
}

fn profile_for(
    purpose: Purpose,
    (options, given): (&Options, &Surroundings),
    observer: Observer<'_>,
    forces: impl FnOnce() -> bool,
) -> Result<Profiled, Failure> {
    observer(Event::Reading);
    let target = Target::open(options, observer)?;
    let Target { project, linked, shape } = &target;
    project.subfolder("build")?;
    let program = extracted(project, linked, observer)?;
    let profile = if *shape == Shape::Tree { Observations::default() } else { project.own_profile(&program, observer)? };

    observer(Event::Building);
    let builds = recorded::recorded(
        project,
        linked,
        if options.paper { Hooks::Record } else { Hooks::RecordInline },
        target.is_in_place(),
        observer,
    )?;
    let folder = recorded::recordings(project)?;
    let (recordings, scratch) = (folder.path().join("recordings"), folder.path().join("scratch"));
    for path in [&recordings, &scratch] {
        fs::create_dir(path).map_err(|error| ProfileError::Write { path: path.clone(), error })?;
    }
    // Not in the project's folder: LD_PRELOAD cannot name a path with a blank.
    let for_host = linked.iter().all(Linked::is_library).then(input::scratch).transpose()?;
    let symbols = builds.last().filter(|_| !target.is_in_place()).map(|build| Symbols::read(build)).transpose()?.unwrap_or_default();
    let seed = options.seed.map_or_else(Seed::random, Seed);
    let preload = for_host.as_ref().map(|folder| support::preloaded_recorder(folder.path())).transpose()?;
    let task = Task {
        options,
        given,
        target: &target,
        builds: &builds,
        preload: preload.as_deref(),
        symbols: &symbols,
        recordings: &recordings,
        scratch: &scratch,
        observer,
        known: (&program, &profile),
        frees: &frees(&program),
        is_quiet: false,
        purpose,
    };
    let (steps, statuses) = (task.steps(), task.statuses());
    let started = Instant::now();
    let (mut tally, load) = run_all(&task, seed, steps)?;
    let time = started.elapsed() / tally.runs().max(1);
    let fuzzed = options.fuzzing.map(|limits| fuzz::run_all(&task, limits, started, &mut tally)).transpose()?.unwrap_or_default();
    if options.interrupt.requested() && tally.observations.passing().next().is_none() {
        return Err(Failure::usage("interrupted; nothing was merged into the profile", ""));
    }
    if *shape == Shape::Tree {
        warn_of_latecomers(&target, observer);
    }
    tally.observations.functions = profiles::sharing(&tally.observations, &program, &tally.conflicting);
    let mut stored = store(&target, &tally, &program, observer);
    // The recorder may be what fails a program whose plain run passes.
    let is_load = purpose == Purpose::Asked && (tally.passed == 0 || (tally.baseline.is_none() && tally.passed * 2 < tally.runs()));
    let conflicting = is_load.then(|| target.store_load(&load, observer)).flatten();
    if let Some(file) = conflicting.as_ref().filter(|_| tally.baseline.is_none()) {
        let next = format!("if this load shows a bug, repair that; its recordings are kept: {}", fix_command(options, file));
        match &mut stored {
            Ok(_) => observer(Event::Warning(&next)),
            Err(failure) => failure.next = format!("{}\n  help: {next}", failure.next),
        }
    }
    let stored = stored.and_then(|processes| match shape {
        Shape::Direct => project.store_arguments(&options.arguments).map(|()| processes),
        _ => Ok(processes),
    });
    let stored = stored.and_then(|processes| target.store_command(options, time).map(|()| processes));
    // The profile is stored, so a failure of these experiments is a warning.
    let warn = |failure: &Failure| observer(Event::Warning(&format!("the experiments ended early: {}", failure.what)));
    let forced = (stored.is_ok() && forces()).then(|| force(&task, &tally, time).inspect_err(warn).ok()?).flatten();
    let stored = forced.as_ref().and_then(|forced| forced.stored).map_or(stored, Ok);
    let libraries = linked.iter().filter(|linked| linked.is_library()).map(|linked| linked.path.clone()).collect();
    Ok(Profiled { seed, statuses, steps, tally, fuzzed, forced, program, libraries, conflicting, path: project.profile_path(), stored })
}

/// The file to give to `fix`, which is the `conflicting` one of a build tree, and whether that needs `--swap`.
pub(crate) fn to_fix<'a>(options: &'a Options, conflicting: &'a Path) -> (&'a Path, bool) {
    let file = if options.tree { conflicting } else { &options.program };
    (file, (options.swap || options.tree) && !capture::find::is_library(file))
}

fn fix_command(options: &Options, conflicting: &Path) -> String {
    let (file, swap) = to_fix(options, conflicting);
    let swap = if swap { " --swap" } else { "" };
    let arguments: String = options.arguments.iter().map(|word| format!(" {}", pasted(word.as_ref()))).collect();
    let separator = if arguments.is_empty() { "" } else { " --" };
    format!("atomfix fix {} -o {}{swap}{separator}{arguments}", pasted(file), pasted(&file.with_added_extension("fixed")))
}

/// `make check` builds its tests as it goes.
fn warn_of_latecomers(target: &Target, observer: Observer<'_>) {
    let late = linked::paths_in_tree(&target.project.program).len().saturating_sub(target.linked.len());
    if late > 0 {
        let files = counted(late, "linked file");
        observer(Event::Warning(&format!(
            "{files} in the build folder had no profiling instrumentation; if the command built tests, profile again to include them"
        )));
    }
}

fn store(target: &Target, tally: &Tally, program: &Program, observer: Observer<'_>) -> Result<usize, Failure> {
    if tally.observations.passing().next().is_some() {
        let processes = target.store(&tally.observations, observer)?;
        return target.note_functions(&tally.observations, program).map(|()| processes);
    }
    if tally.passed == 0 {
        return Err(all_failed(&target.project, tally));
    }
    let what = format!("{}: the runs passed, but none recorded anything", target.project.name());
    let for_host = if target.shape == Shape::Tree {
        "; if a prebuilt host such as Python loads a library, run `atomfix profile LIBRARY -- COMMAND`"
    } else {
        ""
    };
    Err(Failure::usage(what, format!("check that the command really starts this program, as your user, and not a copy of it{for_host}")))
}

fn all_failed(project: &Project, tally: &Tally) -> Failure {
    let what = format!("{}: no run passed, so there is nothing to learn from: {}", project.name(), tally.outcome());
    let complaint = match tally.complaint.as_str() {
        "" => String::new(),
        text => format!("\n  the last one wrote: {}", text.replace('\n', "\n    ")),
    };
    let next = match tally.baseline {
        Some(_) => {
            "the program passes without the recorder, which slows it down even when it injects no delays: relax its own time limits, raise --timeout, or give more --runs"
        }
        None if tally.failed.values().sum::<u32>() == 1 => {
            "the recorder may have exposed a bug: give more --runs; otherwise profile with arguments for which the program passes"
        }
        None => {
            "profile with arguments for which the program passes; a longer --timeout may help, --duration for a server, or --no-sandbox if it needs other processes"
        }
    };
    Failure::usage(what + &complaint, next)
}
