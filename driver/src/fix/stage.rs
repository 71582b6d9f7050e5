//! Fixing from start to end: profile if needed, search, and keep the best plan whatever happens.

use std::ffi::OsString;
use std::path::Path;
use std::time::Instant;

use explorer::protocol::habits::Feature;
use explorer::protocol::notes::Sign;
use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use model::memory::MemoryModel;
use model::plan::Class;
use model::report::Build;
use model::schedule::Schedule;

use super::memory_orders::Trials;
use super::options::Options;
use super::session::hardened_already;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::check::CheckedBuild;
use crate::check::causes::Classes;
use crate::check::exploration::misses_store;
use crate::check::runner::Runner;
use crate::harden::{self, Hardened};
use crate::infer::Decision;
use crate::project::Project;
use crate::project::constraints::Justified;
use crate::project::linked::Linked;
use crate::repair::parts::{Part, parts};
use crate::repair::progress::State;
use crate::repair::rounds::Rounds;
use crate::repair::search::{Goal, Locks, Problem, Search, in_part};
use crate::repair::searches::Conditions;
use crate::repair::unrepaired::Unrepaired;
use crate::{infer, replay};

const WEAK_FAILURE_LEFT: &str = "a weak-memory failure is left, perhaps at an order in a library or in assembly, which `fix` cannot change\n  \
                                 help: if so, strengthen the accesses that the failure names by hand";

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
///
/// If the options name a library, their arguments are a command that loads it. All repairs then lie in that library, which is the output.
pub fn fix(options: &Options, observer: Observer<'_>) -> Result<Fixed, Failure> {
    let (model, started) = (options.settings.memory_model, Instant::now());
    let (library, host) = options.library(observer)?.unzip();
    let options = host.as_ref().unwrap_or(options);
    let given = options.schedule.as_deref().map(|path| replay::read(path).map(|schedule| (path, schedule))).transpose()?;
    let arguments = options.test_arguments()?;
    let (subject, parts) = open(options, library.as_ref(), &arguments, observer)?;
    let rounds = &Rounds::new(options.settings, options.timeout, observer).since(started);
    let conditions = rounds.conditions(&arguments, &options.surroundings, options.timeout, options.stop);
    let original = conditions.runner(subject, Build::Original)?;
    let given = given.map(|(path, schedule)| reproduce(path, &schedule, &original.subject, conditions)).transpose()?;

    rounds.measure(&original)?;
    let before = rounds.conclude(&original, rounds.search(&original, End::Strategy, rounds.half_round())?)?;
    let problem = Problem {
        goal: Goal::Everything,
        parts: &parts,
        original: &original,
        conditions,
        before: (&before.explored, &before.diagnoses),
        output: &options.output,
    };
    let mut search = Search::new(problem);
    let has_weak_orders = |explored: &Explored| model != MemoryModel::Sequential && explored.shows(Sign::WeakOrders);
    let weak = if has_weak_orders(&before.explored) { strengthen(&mut search, &original)? } else { None };
    // No lock is the repair of a schedule that misses stores.
    let given = given.filter(|(_, replayed)| !replayed.has(Feature::C11) || weak.is_none());
    let mut best = search.start()?;
    let excluded = given.as_ref().map_or(Ok(true), |(runner, replayed)| search.exclude(&mut best, runner, replayed));
    let finished = excluded.clone().and_then(|_| search.repair(&mut best));
    let given = given.filter(|_| !excluded.unwrap_or(false) && !best.build.explored.is_exhaustive());
    let finished = finished.and_then(|()| {
        // The failures that the locks exclude may have hidden others.
        if has_weak_orders(&best.build.explored)
            && !before.result.failures.is_empty()
            && strengthen(&mut search, &best.build.runner)?.is_some()
        {
            search.explore(best.added.clone(), Locks::Repairs)?.into_iter().for_each(|state| best = state);
        }
        add_precautions(options, &search, &mut best, observer)?;
        if best.build.failures().next().is_none() && !(options.stop)() {
            best.build.explored = rounds.in_model(&best.build.runner, best.build.explored.clone(), model)?;
            if best.build.explored.has(Feature::C11) && best.build.failures().any(misses_store) {
                observer(Event::Warning(WEAK_FAILURE_LEFT));
            }
        }
        Ok(())
    });
    if finished.is_err() || (options.stop)() {
        // What is written is what was explored.
        best.build.decisions.iter_mut().for_each(|decision| decision.plan = decision.plan.repairs());
    }

    for (n, part) in parts.iter().enumerate() {
        part.store(part.inputs.constraints.clone(), in_part(&best.added, n))?;
        part.project.store_memory_orders(&part.memory_orders(&search.memory_orders))?;
    }
    Ok(Fixed {
        left: best.build.failures().map(|found| search.reason(found)).collect(),
        added: best.added.into_iter().map(|added| added.entry.into()).collect(),
        hardened: write_files(
            &Vec::from_iter(parts.iter().map(|part| (&part.project, &part.linked))),
            best.build.decisions,
            &options.output,
            observer,
        )?,
        given: given.map(|(_, replayed)| search.reason(&replayed.found.failures[0])),
        after: rounds.conclude(&best.build.runner, best.build.explored)?,
        before: weak
            .filter(|_| before.result.failures.is_empty())
            .map_or_else(|| Ok(before.clone()), |weak| rounds.conclude(&original, weak))?,
        // The signal that asks us to stop also ends the compiler.
        finished: if (options.stop)() { Ok(()) } else { finished },
    })
}

/// Strengthens memory orders until a build has no weak-memory failure. Returns the search that found one.
fn strengthen(search: &mut Search<'_>, runner: &Runner<'_>) -> Result<Option<Explored>, Failure> {
    let Problem { parts, conditions, .. } = search.problem;
    let found =
        Trials::new(runner, Classes::new(), conditions.rounds).strengthen(|site| parts.iter().any(|part| part.has(site.function)))?;
    search.memory_orders.extend(found.iter().flat_map(|found| found.entries()));
    Ok(found.map(|found| found.before))
}

/// Explores the repairs once more, together with the precautions.
fn add_precautions<'a>(
    options: &Options,
    search: &Search<'a>,
    best: &mut State<Search<'a>>,
    observer: Observer<'_>,
) -> Result<(), Failure> {
    let has_any = best.build.decisions.iter().any(|decision| decision.plan.of_class(Class::Precaution).next().is_some());
    if has_any
        && !(options.stop)()
        && let Some(state) = search.explore(best.added.clone(), Locks::All)?.filter(|_| !(options.stop)())
    {
        for found in best.build.failures().filter(|_| state.build.failures().next().is_none()) {
            observer(Event::Warning(&format!("only precautions keep out {}, and they pause under load", search.title(found))));
        }
        *best = state;
    }
    Ok(())
}

/// Writes the program, and into a folder beside it each library that got a lock.
pub(crate) fn write_files(
    files: &[(&Project, &Linked)],
    mut decisions: Vec<Decision>,
    output: &Path,
    observer: Observer<'_>,
) -> Result<Hardened, Failure> {
    let (program, own) = files.last().zip(decisions.pop()).expect("the program is the last file");
    let folder = output.with_added_extension("libs");
    for ((project, library), decision) in
        files.iter().zip(decisions).filter(|(_, decision)| !decision.plan.locks.is_empty() || !decision.plan.memory_orders.is_empty())
    {
        let path = folder.join(library.name());
        std::fs::create_dir_all(&folder)
            .map_err(|error| Failure::usage(format!("{}: {error}", folder.display()), input::help_to_write(&error)))?;
        harden::refuse_output(project, &path)?;
        harden::apply(project, library, decision, &path, observer)?;
        observer(Event::Warning(&format!(
            "some locks lie in a library, which is hardened as {}\n  help: ship that file, or run with LD_LIBRARY_PATH={}",
            path.display(),
            pasted(&folder)
        )));
    }
    harden::apply(program.0, program.1, own, output, observer)
}

/// The program and its libraries with their profiles, which are made if there are none. With a `library`, that is the only part.
fn open(
    options: &Options,
    library: Option<&Linked>,
    arguments: &[OsString],
    observer: Observer<'_>,
) -> Result<(Subject, Vec<Part>), Failure> {
    let subject = Subject::open(&options.infer.program, arguments, observer)?;
    for (linked, name) in library.map(|library| (library, &library.path)).into_iter().chain([(subject.own(), &subject.program)]) {
        if let Some(hardened) = &linked.capture.record.hardened {
            return Err(hardened_already(name, &hardened.original));
        }
    }
    let own = library.map(|library| Project::of(&library.path));
    own.iter().chain([&subject.project]).try_for_each(|project| harden::refuse_output(project, &options.output))?;
    options.profile_unless_known(own.as_ref().unwrap_or(&subject.project), &subject, arguments, observer)?;
    let parts = match library.zip(own) {
        Some((library, project)) => {
            let options = infer::Options { program: library.path.clone(), ..options.infer.clone() };
            vec![Part::read(project, library, &options, observer)?]
        }
        None => parts(&subject, &options.infer, observer)?,
    };
    if parts.iter().any(|part| part.inputs.paper) {
        return Err(Failure::usage("`fix` cannot add constraints to the paper's algorithm", "profile and fix without --paper"));
    }
    Ok((subject, parts))
}

/// Replays the user's schedule on the build that it was found in.
fn reproduce<'a>(
    path: &Path,
    schedule: &Schedule,
    original: &Subject,
    conditions: Conditions<'a>,
) -> Result<(Runner<'a>, Explored), Failure> {
    let subject = match schedule.variant {
        Build::Original => original.clone(),
        Build::Hardened => Subject::open(schedule.program.as_ref(), conditions.arguments, conditions.observer)?,
    };
    let is_same_code = subject.identity(Build::Original) == original.identity(Build::Original);
    let (runner, setup) = (conditions.runner(subject, schedule.variant)?, replay::setup(schedule, path)?);
    let (mut replayed, _) = runner.trace(&setup)?;
    let Some(found) = replayed.found.failures.first_mut().filter(|_| is_same_code) else {
        let what = format!("{}: this schedule leads to no failure of {} with these arguments", path.display(), original.program.display());
        return Err(Failure::usage(what, "leave out --schedule, or find the failure again with `atomfix check`"));
    };
    (found.minimized, found.critical) = (setup.replay, schedule.failure.as_ref().and_then(|failure| failure.critical));
    Ok((runner, replayed))
}
