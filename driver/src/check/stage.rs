//! Checking from start to end: choose the builds, explore each, write the report.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use explorer::parts::campaign::{Shard, WHOLE};
use explorer::parts::pool::Workers;
use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Explored;
use explorer::select::config::Config;
use explorer::violation::Pairs;
use model::memory::MemoryModel;
use model::report::{Build, CheckResult, Report};

use super::budget::with_overtime;
use super::conclusion::Concluded;
use super::explanation::Explanation;
use super::explanation::backtraces::CallStacks;
use super::explanation::explain::{Depth, diagnose};
use super::options::Options;
use super::parts::{self, Joined, Parts};
use super::plan::Goal;
use super::prediction::{self, Division};
use super::runner::Runner;
use super::summary::{self, CheckedBuild};
use super::{cluster, conclusion, exploration, guided, isolation, kept, precautions, search};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::gated::Subject;
use crate::build::sources::Sources;
use crate::json_report;
use crate::project::captured::refuse_unwritable;

/// The result of [`check`].
#[derive(Clone, Debug)]
pub struct Checked {
    /// The build to compare with, if there is one, and then the named build. A stop or an error may leave builds out.
    pub builds: Vec<CheckedBuild>,
    /// An error that came after the first result, which it must not cost: a file that could not be written, or a second build that did not run.
    pub finished: Result<(), Failure>,
}

/// Explores a program's schedules and stores one for each failure.
///
/// The executions run in a sandbox. If they write files, one plain run outside of it follows.
///
/// If this process's standard input is a regular file, every execution reads it from its start. Otherwise their input is empty.
pub fn check(options: &Options, observer: Observer<'_>) -> Result<Checked, Failure> {
    options.refuse_what_prediction_ignores()?;
    options.refuse_what_needs_sequential_consistency()?;
    let open = |program| Subject::open(program, &options.arguments, observer).map(Arc::new);
    let subject = open(&options.program)?;
    let checkpoint_file = options.checkpoint.as_ref().filter(|_| options.cluster.is_none());
    [options.json.as_ref(), checkpoint_file].into_iter().flatten().try_for_each(|path| refuse_unwritable(path))?;
    let other = options.against.as_deref().map(open).transpose()?;
    let mut builds = Vec::new();
    match &other {
        _ if !options.merge.is_empty() => {}
        Some(other) => builds.push((other, other.named())),
        None if subject.named() == Build::Hardened => builds.push((&subject, Build::Original)),
        None => {}
    }
    builds.push((&subject, subject.named()));
    let company = if builds.len() > 1 { Company::Another } else { Company::Alone };
    builds.retain(|&(subject, build)| options.job.as_ref().is_none_or(|job| job.explores(options, subject, build)));
    let mut checked = Checked { builds: Vec::new(), finished: Ok(()) };
    for (subject, build) in builds.into_iter().take_while(|_| !(options.stop)()) {
        let sources = Sources::of(subject, observer);
        let (explored, found) = Surroundings::default().observe(|surroundings| match options.merge.is_empty() {
            true => explore(options, (subject, surroundings), build, &sources, company, observer),
            false => join(options, (subject, surroundings), build, &sources, observer),
        });
        let is_named = company == Company::Alone || !checked.builds.is_empty();
        let (mut build, stored) = match explored {
            Ok(explored) => explored,
            // The signal that asks us to stop also ends the compiler.
            Err(_) if (options.stop)() => break,
            Err(failure) if checked.builds.is_empty() => return Err(failure),
            Err(failure) => return Ok(Checked { finished: Err(failure), ..checked }),
        };
        let stored = options.job.iter().try_for_each(|job| job.store(options, &build.explored, &stored)).and(stored);
        let effort = checked.builds.first().and_then(|original| {
            original.explored.found.failures.iter().filter(|found| exploration::is_failure(found)).map(|found| found.first).max()
        });
        if let Some((original, effort)) = checked.builds.first().zip(effort) {
            let note = precautions::note(options, subject, [&original.result, &build.result], effort, observer);
            build.explored.found.remarks.extend(note.is_some().then_some(Message::RestsOnPrecautions));
            // The brief form shows only the first notes, and this one qualifies the verdict.
            build.result.notes.splice(..0, note);
            build.result.notes.extend(precautions::stepping_back(subject));
        }
        if is_named && found.leaves_files {
            isolation::leave_files(options, &mut build, observer)?;
        }
        checked.builds.push(build);
        let report = Report::new(checked.builds.iter().map(|build| build.result.clone()).collect());
        let models = Vec::from_iter(
            checked.builds.iter().map(|own| if own.explored.has(Feature::C11) { MemoryModel::C11 } else { MemoryModel::Sequential }),
        );
        checked.finished = checked.finished.and(stored).and(json_report::write(options.json.as_deref(), &report, &models));
    }
    Ok(checked)
}

/// An exploration, and whether its files could be stored.
type Described = (CheckedBuild, Result<(), Failure>);

pub(crate) fn described(
    runner: &Runner<'_>,
    Concluded { result, stored }: Concluded,
    explored: Explored,
    sources: &Sources<'_>,
) -> Described {
    let (checked, _) = diagnosed(runner, result, explored, sources, Depth::Cause, None);
    let stored = stored.and_then(|()| summary::store(runner, &checked));
    (checked, stored)
}

pub(crate) fn diagnosed<'t>(
    runner: &Runner<'t>,
    result: CheckResult,
    mut explored: Explored,
    sources: &Sources<'_>,
    depth: Depth,
    ruled: Option<Explanation<'t>>,
) -> (CheckedBuild, Vec<CallStacks>) {
    explored.found.failures.retain(exploration::is_failure);

    let (diagnoses, stacks) = diagnose(runner, &explored, sources, depth, ruled);
    (CheckedBuild { result, diagnoses, explored, files: runner.files() }, stacks)
}

/// Whether a build is explored to be compared with another.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Company {
    Alone,
    Another,
}

fn explore(
    options: &Options,
    (subject, surroundings): (&Arc<Subject>, Surroundings),
    build: Build,
    sources: &Sources<'_>,
    company: Company,
    observer: Observer<'_>,
) -> Result<Described, Failure> {
    let guided = guided::Passes::plan(options, subject, observer)?;
    let (built, model) = (options.runner(Arc::clone(subject), build, observer)?.inside(surroundings), options.memory_model);
    let executions = options.max_schedules.or_else(|| (!options.strategy.ends() && options.timeout.is_none()).then_some(10_000));
    let setup = Setup {
        strategy: Config { name: options.strategy, preemptions: options.preemptions, executions, seed: options.seed },
        driver: options.driver,
        end: if options.until_failure { End::FirstFailure } else { End::Strategy },
        races: options.races,
        outcomes: options.outcomes || company == Company::Another,
        reads_from: options.reads_from,
        kept: if options.kept { kept_pairs(subject, observer)? } else { Pairs::new() },
        ..built.setup()
    };
    let runner = built.asking(setup.in_model(model));
    // Better to hear of a folder that cannot be written before an hour of exploration.
    conclusion::schedules(&runner)?;
    let begin = Instant::now();
    let search = |runner: &Runner<'_>| match (&options.cluster, in_parts(options, subject, build)) {
        (Some(cluster), _) => cluster::run(runner, options, cluster),
        _ if let Some(prediction) = &options.prediction => prediction::predict(runner, prediction, division(options)),
        (None, Some(parts)) if parts.shard == WHOLE => search::in_model(runner, model, parts::run(runner, &parts)?),
        (None, Some(parts)) => parts::run(runner, &parts),
        (None, None) => search::run(runner, Goal::Portfolio, model),
    };
    let (joined, found) = isolation::for_workers(&runner, options)?.observe(|runner| guided.run(runner, search));
    let Joined { mut explored, saved } = joined?;
    isolation::refuse_needy(&runner, &explored, found)?;
    if options.cluster.is_none() && options.prediction.is_none() && in_parts(options, subject, build).is_none() {
        isolation::refuse_leftovers(&runner, &explored, |runner| Ok(guided.run(runner, search)?.explored))?;
    }
    isolation::drop_unrepeatable(&runner, &mut explored)?;
    let ordinary =
        options.prediction.as_ref().map_or_else(|| options.strategy.to_string(), |prediction| prediction.method.name().to_owned());
    let mut concluded = conclusion::conclude_as(&runner, guided.name(&ordinary), &explored, sources)?;
    guided.describe(&mut concluded.result);
    concluded.stored = concluded.stored.and(saved);
    if options.jobs.is_some() && parts::is_whole(options.strategy) {
        concluded.result.notes.push(format!("{} cannot run in parallel: one process explores", options.strategy));
    }
    if let Some(Shard { index, of }) = options.shard.filter(|shard| shard.of > 1) {
        concluded.result.notes.push(format!("shard {index} of {of}: `atomfix check PROGRAM --merge FILE...` says what all of them cover"));
    }
    let end = options.timeout.and_then(|time| begin.checked_add(with_overtime(time)));
    Ok(described(&Runner { end, ..runner.lasting(None) }, concluded, explored, sources))
}

fn division(options: &Options) -> Division {
    Division { shard: options.shard.unwrap_or(WHOLE), workers: options.jobs.unwrap_or(1) as usize }
}

/// How the exploration is divided, if it is.
fn in_parts(options: &Options, subject: &Subject, build: Build) -> Option<Parts> {
    let divided = options.jobs.is_some() || options.shard.is_some() || options.checkpoint.is_some();
    let checkpoint = options.checkpoint.as_ref().map(|path| {
        // The build that is not the one to be judged has a file of its own.
        let other = build != subject.named() || subject.program != options.program;
        let suffix = if other && options.job.is_none() { ".other" } else { "" };
        PathBuf::from(format!("{}{suffix}", path.display()))
    });
    let workers = Workers(options.jobs.unwrap_or(1));
    divided.then(|| Parts { workers, shard: options.shard.unwrap_or(WHOLE), checkpoint })
}

/// What shards of an exploration say together.
fn join(
    options: &Options,
    (subject, surroundings): (&Arc<Subject>, Surroundings),
    build: Build,
    sources: &Sources<'_>,
    observer: Observer<'_>,
) -> Result<Described, Failure> {
    let built = options.runner(Arc::clone(subject), build, observer)?.inside(surroundings);
    let campaign = parts::merge(&options.merge, &built)?;
    let explores = campaign.subject().clone();
    if options.outcomes && !explores.setup.outcomes {
        let what = "--outcomes: the shards were explored without it, so no output was recorded".to_owned();
        return Err(Failure::usage(what, "explore them with --outcomes, or leave it out"));
    }
    let program_arguments: Vec<OsString> = explores.arguments.iter().map(OsString::from).collect();
    let anew = parts::explored_besides(&campaign);
    if let Some(why) = anew {
        observer(Event::Warning(why));
    }
    let parts = Parts { workers: Workers(options.jobs.unwrap_or(1)), shard: WHOLE, checkpoint: None };
    let runner = Runner { arguments: &program_arguments, setup: explores.setup, ..built };
    let explored = parts::finish(&runner, campaign, &parts)?.explored;
    let mut concluded = conclusion::conclude(&runner, &explored, sources)?;
    concluded.result.notes.extend(anew.map(str::to_owned));
    Ok(described(&runner, concluded, explored, sources))
}

/// What the plan of a hardened program keeps, of its original as well, for comparison.
fn kept_pairs(subject: &Subject, observer: Observer<'_>) -> Result<Pairs, Failure> {
    let Some(plan) = &subject.plan else {
        let what = format!("{}: --kept needs a hardened program", subject.program.display());
        return Err(Failure::usage(what, "name a program that 'atomfix harden' made, or leave out --kept"));
    };
    Ok(kept::kept(&subject.extracted(observer)?, &subject.project.profile()?.evidence(), plan))
}
