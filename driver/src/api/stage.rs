//! `api` from start to end: choose the types, and for each in turn build its interpreter, search for its share of the time, and report.

use std::path::{Path, PathBuf};
use std::time::Duration;

use scenarios::calls::{Purpose, Role};
use scenarios::code::test::plain_test;
use scenarios::code::{SUPPORT_NAME, support};
use scenarios::rules::{Mark, names};

use super::clock::Clock;
use super::compiler::folder;
use super::conclusion::{Context, conclude};
use super::options::Options;
use super::outcome::{Tested, TestedType};
use super::prepare::{Prepared, prepare};
use super::search::{Searched, search};
use super::target::{Library, MOST_TYPES, Read, Target};
use super::{cluster, drafts, header, tree, written};
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::base::wording::pasted;
use crate::check::Job;
use crate::coverage::{self, Meter, Suspect};
use crate::project::settings::Settings;
use crate::suite::{Status, reports};

/// The state of the searches of all types.
struct Searches<'a> {
    context: Context<'a>,
    settings: &'a Settings,
    observer: Observer<'a>,
    clock: Clock,
    /// How many types were searched.
    count: usize,
    /// This process as a job of a cluster.
    job: Option<&'a Job>,
    /// What a job has found, or what the submitting process has gathered, and whether all jobs ended well.
    results: Option<cluster::Results>,
    finished: Result<(), Failure>,
}

/// Generates and explores concurrent tests of a header's or a build directory's types. `ended` gets each result as soon as it is final.
pub fn api(options: &Options, observer: Observer<'_>, ended: &dyn Fn(&TestedType)) -> Result<Tested, Failure> {
    let (suite, mut clock, meter) = (&options.suite, Clock::start(options), Meter::default());
    reports::refuse_unfit(suite)?;
    std::fs::metadata(&suite.target)
        .map_err(|error| Failure::usage(format!("{}: {error}", suite.target.display()), "name a header or a build directory"))?;
    let settings = &Settings::find(options.config.as_deref(), &suite.target)?;
    let job = suite.cluster.as_ref().and_then(|cluster| Job::from_environment(cluster.shards));
    let (rules, root) = (&settings.api_rules(), &folder(&job.as_ref().map_or_else(|| root(&suite.target), |job| job.file("atomfix")))?);
    observer(Event::Building);
    let (types, finished) = if options.scenarios.is_empty() {
        let library = if suite.target.is_dir() { tree::library(options, root, observer)? } else { header::library(options, root)? };
        let context = Context { options, compiler: &library.compiler, rules, meter: &meter, root };
        let mut searches = Searches { context, settings, observer, clock, count: 0, job: job.as_ref(), results: None, finished: Ok(()) };
        let types = searches.all(&library, ended)?;
        (types, job.as_ref().map_or(searches.finished, |job| cluster::store(job, &searches.results.unwrap_or_default())))
    } else {
        let (compiler, flags) = &written::library(options, root)?;
        let (context, all) = (Context { options, compiler, rules, meter: &meter, root }, &options.scenarios);
        let test = |(at, file): (usize, &PathBuf)| written::test(context, file, flags, &mut clock, all.len() - at).inspect(ended);
        (all.iter().enumerate().map(test).collect::<Result<_, _>>()?, Ok(()))
    };
    let measured = suite.measures_coverage().then(|| meter.finish(&suite.target)).transpose();
    let mut tested = Tested { time: types.iter().map(|tested| tested.time).sum(), types, coverage: None, finished: Ok(()) };
    let measured = measured.map(|coverage| tested.coverage = coverage);
    tested.finished = finished.and(measured).and(if job.is_none() { reports::write(suite, &tested) } else { Ok(()) });
    Ok(tested)
}

/// A header may lie in a folder that is not the user's, so its files go to the working folder.
fn root(target: &Path) -> PathBuf {
    if target.is_dir() {
        target.join("api.atomfix")
    } else {
        Path::new(target.file_name().unwrap_or_default()).with_added_extension("atomfix")
    }
}

/// A type with its suspects. It may have drafts even without an interpreter.
struct Built {
    read: Read,
    suspects: Vec<Suspect>,
    prepared: Result<Prepared, Failure>,
}

/// The inner error says why the type is skipped.
fn build(context: Context<'_>, target: &Target, suspects: &[Suspect]) -> Result<Result<Built, &'static str>, Failure> {
    if context.rules.marks(&target.name, Mark::Skip) && !target.is_named {
        return Ok(Err("atomfix.toml skips it"));
    }
    let read = target.read()?;
    let (prepared, mut suspects) =
        (prepare(&read, Purpose::Search, context.compiler, context.rules, context.root), drafts::suspects_of(&read, suspects));
    if let Ok(prepared @ Prepared { api, subject, .. }) = &prepared {
        if !target.is_named && !api.synchronizes() {
            return Ok(Err("its functions use no lock and no atomic; --class tests it all the same"));
        }
        prepared.gated()?;
        // Only the interpreter has all the code of a template.
        if api.spelling.contains('<') || !context.options.suite.target.is_dir() {
            let units = Vec::from_iter(subject.linked.iter().flat_map(|linked| &linked.capture.units));
            suspects = drafts::suspects_of(&read, &coverage::suspects(&units, &subject.project.cache())?);
        }
    }
    Ok(Ok(Built { read, suspects, prepared }))
}

impl Searches<'_> {
    /// As many types as there are jobs are built at a time.
    fn all(&mut self, Library { targets, suspects, .. }: &Library, ended: &dyn Fn(&TestedType)) -> Result<Vec<TestedType>, Failure> {
        let (context, suite, mut types) = (self.context, &self.context.options.suite, Vec::new());
        let most = if context.options.types.is_empty() { MOST_TYPES } else { targets.len() };
        for batch in targets.chunks(suite.jobs.max(1)) {
            (self.observer)(Event::Testing { ended: types.len(), tests: targets.len() });
            let has_room = !(suite.stop)() && self.count < most && (types.is_empty() || self.clock.has_room());
            let no_room = || Ok(Err("there was no room for it; name it with --class"));
            let built = in_parallel(batch, suite.jobs, |target| if has_room { build(context, target, suspects) } else { no_room() });
            for (target, built) in batch.iter().zip(built) {
                let (waiting, mut drafts) = ((targets.len() - types.len()).min(most.saturating_sub(self.count)), Vec::new());
                let tested = built.and_then(|built| match built {
                    Ok(built) => self.test(built, waiting, &mut drafts),
                    Err(why) => Ok(TestedType::untested(&target.name, Status::Skipped, why)),
                });
                let tested = match tested {
                    Ok(tested) => tested,
                    Err(_) if (suite.stop)() => TestedType::untested(&target.name, Status::Inconclusive, "interrupted"),
                    Err(failure) if self.results.is_none() && self.finished.is_err() => return Err(failure),
                    Err(mut failure)
                        if self.job.is_none() && (targets.len() == 1 || (types.is_empty() && failure.cause != Cause::Usage)) =>
                    {
                        failure.next.extend(drafts.first().map(|draft| format!("; or complete the scenario {}", pasted(draft))));
                        return Err(failure);
                    }
                    Err(failure) => {
                        let (first, rest) = failure.what.split_once('\n').unwrap_or((&failure.what, ""));
                        let notes = vec![format!("{}\n{rest}", failure.next).trim_end().to_owned()];
                        TestedType { notes, ..TestedType::untested(&target.name, Status::Inconclusive, first) }
                    }
                };
                let tested = TestedType { drafts, ..tested };
                ended(&tested);
                types.push(tested);
            }
        }
        Ok(types)
    }

    /// `waiting` types share the rest of the time. A type that cannot be searched gets `drafts` too.
    fn test(
        &mut self,
        Built { read, suspects, prepared }: Built,
        waiting: usize,
        drafts: &mut Vec<PathBuf>,
    ) -> Result<TestedType, Failure> {
        let mut operations = prepared.iter().flat_map(|prepared| &prepared.api.operations);
        let initializer = operations.find(|own| own.role == Role::Initialize && own.reach.initializes).map(|own| own.name.clone());
        let searched = prepared.and_then(|prepared| Ok((self.search(&prepared, &suspects, waiting)?, prepared)));
        if self.job.is_some() {
            let (searched, prepared) = searched?;
            self.results.get_or_insert_default().insert(prepared.api.title().to_owned(), searched);
            return Ok(TestedType::untested(&read.target.name, Status::Passed, "the submitting process has its result"));
        }
        let missed = (0..suspects.len()).filter(|at| !searched.as_ref().is_ok_and(|(searched, _)| searched.reached.contains(at)));
        *drafts = drafts::write(self.context.options, (&read, initializer.as_deref()), missed.map(|at| &suspects[at]), self.context.root)?;
        let (searched, prepared) = searched?;
        input::write(&prepared.folder.join(SUPPORT_NAME), support(&prepared.api).as_bytes())?;
        conclude(self.context, &prepared, searched, &|finding, title| plain_test(&prepared.api, finding, title), &self.clock)
    }

    /// A cluster is asked once the first type has been built here.
    fn search(&mut self, prepared: &Prepared, suspects: &[Suspect], waiting: usize) -> Result<Searched, Failure> {
        let Context { options, meter, root, .. } = self.context;
        warn_of_idle_rules(self.settings, prepared, self.observer);
        let seed = options.suite.seed.wrapping_add(self.job.map_or(0, |job| u64::from(job.shard.index - 1) << 32));
        let here = |time| search(options, prepared, (suspects, &meter.watch(&prepared.subject)?), seed, time);
        let searched = if let Some(cluster) = options.suite.cluster.as_ref().filter(|_| self.job.is_none()) {
            if self.results.is_none() {
                let submitted = cluster::submit(&options.suite, cluster, root, self.observer);
                let (results, ran) = submitted.inspect_err(|failure| self.finished = Err(failure.clone()))?;
                (self.results, self.finished) = (Some(results), ran);
            }
            // A search without time gives the error that kept the jobs from a result.
            self.results.as_mut().and_then(|results| results.remove(prepared.api.title())).map_or_else(|| here(Duration::ZERO), Ok)?
        } else {
            let share = self.clock.share(waiting);
            here(share).inspect(|searched| self.clock.searched(searched.time, share))?
        };
        self.count += 1;
        Ok(searched)
    }
}

/// A misspelt key would silently leave a call in. Keys of other types are not judged.
fn warn_of_idle_rules(settings: &Settings, Prepared { api, left_out, .. }: &Prepared, observer: Observer<'_>) {
    let known = || api.operations.iter().map(|operation| &operation.name).chain(left_out.iter().map(|one| &one.name)).chain([&api.name]);
    for (place, key) in settings.api.iter().flat_map(|(place, key, _)| key.split('|').map(move |part| (place, part.trim()))) {
        let is_ours = key.rsplit_once("::").is_some_and(|(of, _)| !of.contains('*') && names(of, &api.name));
        if is_ours && !known().any(|name| names(key, name)) {
            observer(Event::Warning(&format!("{place}: `{key}` names no public function of that type")));
        }
    }
}
