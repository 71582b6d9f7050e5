//! Tests a library's types, several at a time. For each it builds the program that interprets scenarios, searches for the type's share of
//! the time, and reports.

use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, Once, PoisonError, mpsc};
use std::time::{Duration, Instant};

use scenarios::calls::{Purpose, Role};
use scenarios::code::test::plain_test;
use scenarios::code::{SUPPORT_NAME, support};
use scenarios::rules::{Mark, names};

use super::clock::Clock;
use super::conclusion::{Context, conclude};
use super::outcome::TestedType;
use super::prepare::{Prepared, prepare};
use super::search::{Searched, search};
use super::target::{Library, Read, Target};
use super::{cluster, drafts};
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::wording::pasted;
use crate::check::Job;
use crate::coverage::{self, Suspect};
use crate::project::settings::Settings;
use crate::suite::Status;

/// What the searches of all types share.
struct Searches<'a> {
    context: Context<'a>,
    library: &'a Library,
    settings: &'a Settings,
    /// This process as a job of a cluster.
    job: Option<&'a Job>,
    /// How many types are tested at a time.
    lanes: usize,
    /// The first type instruments the library for all.
    instrumenting: Once,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// Counts of types.
    begun: usize,
    searched: usize,
    ended: usize,
    /// What ends the command at once.
    fatal: Option<Failure>,
    /// What a job has found, or what the submitting process has gathered, and why not all jobs ended well.
    results: Option<cluster::Results>,
    unfinished: Option<Failure>,
}

/// What a lane tells the caller's thread.
enum News {
    Warning(String),
    Ended(usize, Box<TestedType>),
}

/// A type with its suspects. It may have drafts even without an interpreter.
struct Built {
    read: Read,
    suspects: Vec<Suspect>,
    prepared: Result<Prepared, Failure>,
}

/// The types in their order, and whether a cluster has finished its part.
pub(super) fn test(
    context: Context<'_>,
    library: &Library,
    (settings, job, clock): (&Settings, Option<&Job>, &Clock),
    observer: Observer<'_>,
    ended: &dyn Fn(&TestedType),
) -> Result<(Vec<TestedType>, Result<(), Failure>), Failure> {
    let (suite, tests, mut types) = (&context.options.suite, library.targets.len(), Vec::new());
    // The jobs of a cluster must agree on their types.
    let lanes = if suite.cluster.is_some() { 1 } else { suite.jobs.min(tests).max(1) };
    let searches = &Searches { context, library, settings, job, lanes, instrumenting: Once::new(), progress: Mutex::default() };
    observer(Event::Testing { ended: 0, tests });
    let mut hear = |news| match news {
        News::Warning(text) => observer(Event::Warning(&text)),
        News::Ended(at, tested) => {
            ended(&tested);
            types.push((at, *tested));
            observer(Event::Testing { ended: types.len(), tests });
        }
    };
    if lanes == 1 {
        searches.lane(clock.clone(), observer, &mut hear);
    } else {
        std::thread::scope(|scope| {
            let (sender, news) = mpsc::channel();
            for sender in vec![sender; lanes] {
                scope.spawn(move || {
                    let mut tell = |news| _ = sender.send(news);
                    let warn = |event: Event<'_>| {
                        if let Event::Warning(text) = event {
                            _ = sender.send(News::Warning(text.to_owned()))
                        }
                    };
                    searches.lane(clock.clone(), &warn, &mut tell);
                });
            }
            news.into_iter().for_each(hear);
        });
    }
    let Progress { fatal, results, unfinished, .. } = std::mem::take(&mut *searches.progress());
    fatal.map_or(Ok(()), Err)?;
    types.sort_by_key(|(at, _)| *at);
    let finished = job.map_or(unfinished.map_or(Ok(()), Err), |job| cluster::store(job, &results.unwrap_or_default()));
    Ok((types.into_iter().map(|(_, tested)| tested).collect(), finished))
}

impl Searches<'_> {
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tests the next type until none is left.
    fn lane(&self, mut clock: Clock, observer: Observer<'_>, tell: &mut dyn FnMut(News)) {
        let (targets, stop) = (&self.library.targets, self.context.options.suite.stop);
        let next = || {
            let mut progress = Some(self.progress()).filter(|progress| progress.fatal.is_none() && progress.begun < targets.len())?;
            progress.begun += 1;
            Some((progress.begun - 1, progress.searched))
        };
        while let Some((at, searched)) = next() {
            let (target, mut drafts, begin) = (&targets[at], Vec::new(), Instant::now());
            let has_room = !stop() && (at == 0 || target.is_named || clock.has_room(searched));
            let built =
                if has_room { self.build(target) } else { Ok(Err("the search budget ran out before this type; name it with --class")) };
            let tested = built.and_then(|built| match built {
                Ok(built) => self.test(built, &mut clock, observer, &mut drafts),
                Err(why) => Ok(TestedType::untested(&target.name, Status::Skipped, why)),
            });
            if has_room {
                clock.wasted = if tested.is_err() { begin.elapsed() } else { Duration::ZERO };
            }
            self.progress().ended += 1;
            match tested.or_else(|failure| self.untested(at, failure, &drafts)) {
                Ok(tested) => tell(News::Ended(at, TestedType { drafts, ..tested }.into())),
                Err(failure) => self.progress().fatal = Some(failure),
            }
        }
    }

    /// The result of a type that has a failure, unless that ends the command.
    fn untested(&self, at: usize, mut failure: Failure, drafts: &[PathBuf]) -> Result<TestedType, Failure> {
        let (targets, progress) = (&self.library.targets, self.progress());
        let inconclusive = |why| TestedType::untested(&targets[at].name, Status::Inconclusive, why);
        if (self.context.options.suite.stop)() {
            Ok(inconclusive("interrupted"))
        } else if progress.results.is_none() && progress.unfinished.is_some() {
            Err(failure)
        } else if self.job.is_none() && (targets.len() == 1 || (at == 0 && failure.cause != Cause::Usage)) {
            failure.next.extend(drafts.first().map(|draft| format!("; or complete the scenario {}", pasted(draft))));
            Err(failure)
        } else {
            let (first, rest) = failure.what.split_once('\n').unwrap_or((&failure.what, ""));
            Ok(TestedType { notes: vec![format!("{}\n{rest}", failure.next).trim_end().to_owned()], ..inconclusive(first) })
        }
    }

    /// The inner error says why the type is skipped.
    fn build(&self, target: &Target) -> Result<Result<Built, &'static str>, Failure> {
        let Context { options, compiler, rules, root, .. } = self.context;
        if rules.marks(&target.name, Mark::Skip) && !target.is_named {
            return Ok(Err("atomfix.toml skips it"));
        }
        let read = target.read()?;
        let (prepared, mut suspects) = (
            prepare(&read, Purpose::Search, compiler, rules, root, options.suite.stop),
            drafts::suspects_of(&read, &self.library.suspects),
        );
        if let Ok(prepared @ Prepared { api, subject, .. }) = &prepared {
            if !target.is_named && !prepared.may_synchronize() {
                return Ok(Err("its functions use no lock and no atomic; --class tests it all the same"));
            }
            self.instrumenting.call_once(|| _ = prepared.gated());
            prepared.gated()?;
            // Only the interpreter has all the code of a template.
            if api.spelling.contains('<') || !options.suite.target.is_dir() {
                let units = Vec::from_iter(subject.linked.iter().flat_map(|linked| &linked.capture.units));
                suspects = drafts::suspects_of(&read, &coverage::suspects(&units, &subject.project.cache())?);
            }
        }
        Ok(Ok(Built { read, suspects, prepared }))
    }

    /// A type that cannot be searched gets `drafts` too.
    fn test(
        &self,
        Built { read, suspects, prepared }: Built,
        clock: &mut Clock,
        observer: Observer<'_>,
        drafts: &mut Vec<PathBuf>,
    ) -> Result<TestedType, Failure> {
        let mut operations = prepared.iter().flat_map(|prepared| &prepared.api.operations);
        let initializer = operations.find(|own| own.role == Role::Initialize && own.reach.initializes).map(|own| own.name.clone());
        let searched = prepared.and_then(|prepared| Ok((self.search(&prepared, &suspects, clock, observer)?, prepared)));
        if self.job.is_some() {
            let (searched, prepared) = searched?;
            self.progress().results.get_or_insert_default().insert(prepared.api.title().to_owned(), searched);
            return Ok(TestedType::untested(&read.target.name, Status::Passed, "the submitting process has its result"));
        }
        let missed = (0..suspects.len()).filter(|at| !searched.as_ref().is_ok_and(|(searched, _)| searched.reached.contains(at)));
        *drafts = drafts::write(self.context.options, (&read, initializer.as_deref()), missed.map(|at| &suspects[at]), self.context.root)?;
        let (searched, prepared) = searched?;
        input::write(&prepared.folder.join(SUPPORT_NAME), support(&prepared.api).as_bytes())?;
        conclude(self.context, &prepared, searched, &|finding, title| plain_test(&prepared.api, finding, title), clock)
    }

    /// A cluster is asked once the first type has been built here.
    fn search(&self, prepared: &Prepared, suspects: &[Suspect], clock: &mut Clock, observer: Observer<'_>) -> Result<Searched, Failure> {
        let (Context { options, meter, root, .. }, all) = (self.context, self.library.targets.len());
        warn_of_idle_rules(self.settings, prepared, observer);
        let seed = options.suite.seed.wrapping_add(self.job.map_or(0, |job| u64::from(job.shard.index - 1) << 32));
        let sites = meter.watch(&prepared.subject)?;
        let Progress { begun, ended, .. } = *self.progress();
        let workers = (options.suite.jobs / self.lanes.min(all - ended)).max(1);
        let here = |time| search(options, prepared, (suspects, &sites), seed, (time, workers));
        let searched = if let Some(cluster) = options.suite.cluster.as_ref().filter(|_| self.job.is_none()) {
            let Progress { results, unfinished, .. } = &mut *self.progress();
            if results.is_none() {
                let submitted = cluster::submit(&options.suite, cluster, root, observer);
                let (gathered, ran) = submitted.inspect_err(|failure| *unfinished = Some(failure.clone()))?;
                (*results, *unfinished) = (Some(gathered), ran.err());
            }
            // A search without time gives the error that kept the jobs from a result.
            results
                .as_mut()
                .and_then(|results| results.remove(prepared.api.title()))
                .map_or_else(|| here(Duration::ZERO..Duration::ZERO), Ok)?
        } else {
            let share = clock.share(1 + (all - begun).div_ceil(self.lanes));
            here(share.clone()).inspect(|searched| clock.searched(searched.time, share.end))?
        };
        self.progress().searched += 1;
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
