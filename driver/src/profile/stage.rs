//! Profiling from start to end: build, run, merge, store.

use std::fs;

use capture::Capture;
use model::observation::Observations;
use model::pass::Hooks;
use model::program::Program;
use profiler::ProfileError;
use profiler::perturb::Seed;
use profiler::run::Statuses;
use profiler::symbols::Symbols;

use super::correlation::Steps;
use super::options::Options;
use super::runs::{Task, failure, run_all};
use super::tally::Tally;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::pasted;
use crate::build::extracted::extracted;
use crate::build::recorded;
use crate::project::Project;
use crate::project::captured::captured;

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
    /// The program's functions and accesses, to look sites up in.
    pub program: Program,
    /// The number of processes in the stored profile; an error if no run passed or the profile could not be written.
    pub stored: Result<usize, Failure>,
}

/// Runs a program with injected delays and adds the passing runs to its profile.
pub fn profile(options: &Options, observer: Observer<'_>) -> Result<Profiled, Failure> {
    let project = Project::open(&options.program, observer)?;
    let capture = captured(&options.program)?;
    refuse_hardened(&project, &capture)?;
    let program = extracted(&project, &capture, observer)?;
    let profile = if project.profile_path().exists() { project.profile_of(&program, observer)? } else { Observations::default() };

    observer(Event::Building);
    let (recording_build, _) = recorded::recorded(&project, &capture, if options.paper { Hooks::Record } else { Hooks::RecordInline })?;
    let folder = recorded::recordings(&project)?;
    let (recordings, scratch) = (folder.path().join("recordings"), folder.path().join("scratch"));
    for path in [&recordings, &scratch] {
        fs::create_dir(path).map_err(|error| failure(ProfileError::Write { path: path.clone(), error }))?;
    }
    let symbols = Symbols::read(&recording_build).map_err(failure)?;
    let seed = options.seed.map_or_else(Seed::random, Seed);
    let task = Task {
        options,
        project: &project,
        program: &recording_build,
        symbols: &symbols,
        recordings: &recordings,
        scratch: &scratch,
        observer,
        known: (&program, &profile),
    };
    let steps = task.steps();
    let tally = run_all(&task, seed, steps)?;
    if options.interrupt.requested() {
        return Err(Failure::usage("interrupted; nothing was merged into the profile", ""));
    }
    let statuses = if options.swap { Statuses::Judged } else { task.statuses() };
    let stored = store(&project, &tally);
    Ok(Profiled { seed, statuses, steps, tally, program, stored })
}

fn store(project: &Project, tally: &Tally) -> Result<usize, Failure> {
    if tally.passed == 0 {
        return Err(all_failed(project, tally));
    }
    if tally.observations.passing().next().is_none() {
        let what = format!("{}: the runs passed, but none recorded anything", project.name());
        return Err(Failure::usage(what, "check that the command really starts this program, and not a copy of it"));
    }
    project.add_to_profile(tally.observations.clone())
}

fn refuse_hardened(project: &Project, capture: &Capture) -> Result<(), Failure> {
    match &capture.record.hardened {
        None => Ok(()),
        Some(hardened) => {
            let next = format!("profile its original: atomfix profile {}", pasted(&hardened.original));
            Err(Failure::usage(format!("{}: this is a hardened program", project.name()), next))
        }
    }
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
        None => "profile with arguments for which the program passes; a longer --timeout may help",
    };
    Failure::usage(what + &complaint, next)
}
