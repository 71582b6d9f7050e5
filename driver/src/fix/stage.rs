//! Fixing from start to end: profile if needed, search, and keep the best plan whatever happens.

use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use explorer::target::setup::End;
use explorer::target::watch::{Explored, Limits};
use model::report::Build;
use model::schedule::Schedule;

use super::options::{Options, Unrepaired};
use super::search::{Added, Problem, Search};
use super::trial::{Conditions, Trial};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::check::CheckedBuild;
use crate::harden::{self, Hardened};
use crate::infer::Inputs;
use crate::project::Project;
use crate::project::constraints::Justified;
use crate::{profile, replay};

/// The share of the time that one exploration gets.
const ROUNDS: u32 = 12;
const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of [`fix`].
#[derive(Clone, Debug)]
pub struct Fixed {
    /// The plan that was applied.
    pub hardened: Hardened,
    /// The constraints that it gained.
    pub added: Vec<Justified>,
    /// The exploration of the original.
    pub before: CheckedBuild,
    /// The exploration of the output.
    pub after: CheckedBuild,
    /// For each failure of `after`, why it is left.
    pub left: Vec<Unrepaired>,
    /// Why the schedule of the options could not be excluded, if so.
    pub given: Option<Unrepaired>,
    /// An error that ended the search early.
    pub finished: Result<(), Failure>,
}

/// Writes a hardened program in which exploration finds as few failures as possible, and stores the constraints that this took.
pub fn fix(options: &Options, observer: Observer<'_>) -> Result<Fixed, Failure> {
    let given = options.schedule.as_deref().map(|path| replay::read(path).map(|schedule| (path, schedule))).transpose()?;
    let arguments = match &given {
        Some((_, schedule)) if options.arguments.is_empty() => schedule.arguments.iter().map(OsString::from).collect(),
        _ => options.arguments.clone(),
    };
    let (subject, inputs) = open(options, &arguments, observer)?;
    let round = options.timeout / ROUNDS;
    let limits = Limits { whole: Some(options.timeout.max(STEP_TIMEOUT)), step: STEP_TIMEOUT, stop: options.stop };
    let conditions = Conditions { arguments: &arguments, limits, observer };
    let original = Trial::build(subject, Build::Original, conditions)?;
    let given = given.map(|(path, schedule)| reproduce(path, &schedule, &original.subject, conditions)).transpose()?;

    let started = Instant::now();
    let before = original.conclude(original.search(End::Strategy, round / 2)?, round / 2)?;
    let mut search = Search::new(Problem { options, inputs: &inputs, original: &original, before: &before, conditions, round, started });
    let mut best = search.explore(Vec::new())?.ok_or_else(|| Failure::internal("the checker rejects the inferred plan"))?;
    let excluded = given.as_ref().map_or(Ok(true), |(trial, replayed)| search.exclude(&mut best, trial, replayed));
    let finished = excluded.clone().and_then(|_| search.grow(&mut best)).and_then(|()| search.prune(&mut best));

    let project = &original.subject.project;
    let given = given.filter(|_| !excluded.unwrap_or(false) && !best.is_exhausted());
    Ok(Fixed {
        added: store(project, &inputs, best.added)?,
        hardened: harden::apply(project, original.subject.own(), best.inferred, &options.output, observer)?,
        left: best
            .explored
            .found
            .failures
            .iter()
            .filter(|found| crate::check::exploration::is_failure(found))
            .map(|found| search.reason(found))
            .collect(),
        given: given.map(|(_, replayed)| search.reason(&replayed.found.failures[0])),
        after: best.trial.conclude(best.explored, round)?,
        before: before.clone(),
        // The signal that asks us to stop also ends the compiler.
        finished: if (options.stop)() { Ok(()) } else { finished },
    })
}

/// The program with its profile, which is made if there is none. Constraints whose code has changed are left out.
fn open(options: &Options, arguments: &[OsString], observer: Observer<'_>) -> Result<(Subject, Inputs), Failure> {
    let subject = Subject::open(&options.infer.program, arguments, observer)?;
    let (project, linked) = (&subject.project, subject.own());
    if linked.capture.record.hardened.is_some() {
        let what = format!("{}: it is hardened already", subject.program.display());
        return Err(Failure::usage(what, format!("name its original, {}", pasted(&project.program))));
    }
    harden::refuse_output(project, &options.output)?;
    if !project.is_profiled() && options.infer.profiles.is_empty() {
        let runs = profile::Options {
            arguments: arguments.to_vec(),
            interrupt: options.interrupt.clone(),
            ..profile::Options::new(&subject.program)
        };
        profile(&runs, observer)?.stored?;
    }
    let mut inputs = Inputs::read(project, linked, &options.infer, observer)?;
    if inputs.paper {
        return Err(Failure::usage("`fix` cannot add constraints to the paper's algorithm", "profile and fix without --paper"));
    }
    let sites = inputs.program.sites();
    inputs.constraints.retain(|known| known.enforce.sites().iter().all(|site| sites.contains_key(site)));
    Ok((subject, inputs))
}

/// Replays the user's schedule on the build that it was found in.
fn reproduce<'a>(
    path: &Path,
    schedule: &Schedule,
    original: &Subject,
    conditions: Conditions<'a>,
) -> Result<(Trial<'a>, Explored), Failure> {
    let subject = match schedule.variant {
        Build::Original => original.clone(),
        Build::Hardened => Subject::open(schedule.program.as_ref(), conditions.arguments, conditions.observer)?,
    };
    let is_same_code = subject.identity(Build::Original) == original.identity(Build::Original);
    let (trial, setup) = (Trial::build(subject, schedule.variant, conditions)?, replay::setup(schedule, path)?);
    let (mut replayed, _) = trial.trace(&setup)?;
    let Some(found) = replayed.found.failures.first_mut().filter(|_| is_same_code) else {
        let what = format!("{}: this schedule leads to no failure of {} with these arguments", path.display(), original.program.display());
        return Err(Failure::usage(what, "leave out --schedule, or find the failure again with `atomfix check`"));
    };
    (found.minimized, found.critical) = (setup.replay, schedule.failure.as_ref().and_then(|failure| failure.critical));
    Ok((trial, replayed))
}

/// Adds constraints and their schedules to the program's folder.
fn store(project: &Project, inputs: &Inputs, added: Vec<Added>) -> Result<Vec<Justified>, Failure> {
    let stored = added.into_iter().map(|added| project.store_text(&added.entry.schedule, &added.schedule).map(|_| added.entry));
    let added: Vec<Justified> = stored.collect::<Result<_, _>>()?;
    let all = [&inputs.constraints[..], &added].concat();
    if all != project.constraints()? {
        project.store_constraints(&all)?;
    }
    Ok(added)
}
