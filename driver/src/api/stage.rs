//! Generated tests from start to end: choose the types, build their interpreters, search each for its share of the time, report.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use scenarios::code::protocol;
use scenarios::rules::{Mark, Rules, names};
use scenarios::search::causes;

use super::compiler::{Compiler, folder};
use super::options::Options;
use super::outcome::{Tested, TestedType};
use super::prepare::{Prepared, prepare};
use super::search::{Searched, search};
use super::target::{Library, MOST_TYPES, Target};
use super::{cluster, header, plain, tree};
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::base::wording::counted;
use crate::check::Job;
use crate::project::captured::refuse_unwritable;
use crate::project::settings::Settings;
use crate::suite::{Status, reports};

/// So many bugs of one type get a test and a report.
const MOST_BUGS: usize = 8;

/// Generates and explores concurrent tests of a header's or a build directory's types. `ended` gets each result as soon as it is final.
pub fn api(options: &Options, observer: Observer<'_>, ended: &dyn Fn(&TestedType)) -> Result<Tested, Failure> {
    let suite = &options.suite;
    [&suite.json, &suite.junit, &suite.sarif, &suite.html].into_iter().flatten().try_for_each(|path| refuse_unwritable(path))?;
    std::fs::metadata(&suite.target)
        .map_err(|error| Failure::usage(format!("{}: {error}", suite.target.display()), "name a header or a build directory"))?;
    let settings = Settings::find(options.config.as_deref(), &suite.target)?;
    let rules = settings.api_rules();
    let job = suite.cluster.as_ref().and_then(|cluster| Job::from_environment(cluster.shards));
    let root = folder(&job.as_ref().map_or_else(|| root(&suite.target), |job| job.file("atomfix")))?;
    observer(Event::Building);
    let Library { targets, compiler } =
        if suite.target.is_dir() { tree::library(options, &root, observer)? } else { header::library(options, &root)? };
    observer(Event::Building);
    let numbered: Vec<_> = targets.iter().enumerate().collect();
    let built = in_parallel(&numbered, suite.jobs, |(number, target)| build(options, (*number, target), &compiler, &rules, &root));
    warn_of_idle_rules(&settings, &targets, &built, observer);
    let (mut gathered, mut finished) = (None, Ok(()));
    if let Some(cluster) = suite.cluster.as_ref().filter(|_| job.is_none() && built.iter().any(|built| matches!(built, Ok(Ok(_))))) {
        let (results, ran) = cluster::submit(suite, cluster, &root, observer)?;
        (gathered, finished) = (Some(results), ran);
    }
    let seed = suite.seed.wrapping_add(job.as_ref().map_or(0, |job| u64::from(job.shard.index - 1) << 32));
    let (mut left, mut waiting) = (suite.timeout, built.iter().filter(|built| matches!(built, Ok(Ok(_)))).count());
    let (mut types, mut results) = (Vec::new(), cluster::Results::new());
    for (target, built) in targets.iter().zip(built) {
        observer(Event::Testing { ended: types.len(), tests: targets.len() });
        let tested = built.and_then(|built| {
            let prepared = match built {
                Ok(prepared) => prepared,
                Err(why) => return Ok(TestedType::untested(&target.name, Status::Skipped, why)),
            };
            let share = left / u32::try_from(waiting).unwrap_or(u32::MAX);
            waiting -= 1;
            let searched = match gathered.as_mut() {
                // A search without time gives the error that kept the jobs from a result.
                Some(results) => {
                    results.remove(&prepared.api.spelling).map_or_else(|| search(options, &prepared, seed, Duration::ZERO), Ok)?
                }
                None => search(options, &prepared, seed, share)?,
            };
            left = left.saturating_sub(searched.time.min(share));
            if job.is_some() {
                results.insert(prepared.api.spelling.clone(), searched);
                return Ok(TestedType::untested(&target.name, Status::Passed, "the submitting process has its result"));
            }
            conclude(options, &compiler, &prepared, searched, &root)
        });
        let tested = match tested {
            Ok(tested) => tested,
            Err(_) if (suite.stop)() => TestedType::untested(&target.name, Status::Inconclusive, "interrupted"),
            Err(failure) if job.is_none() && (targets.len() == 1 || (types.is_empty() && failure.cause != Cause::Usage)) => {
                return Err(failure);
            }
            Err(failure) => {
                let (first, rest) = failure.what.split_once('\n').unwrap_or((&failure.what, ""));
                let notes = vec![format!("{}\n{rest}", failure.next).trim_end().to_owned()];
                TestedType { notes, ..TestedType::untested(&target.name, Status::Inconclusive, first) }
            }
        };
        ended(&tested);
        types.push(tested);
    }
    let mut tested = Tested { time: types.iter().map(|tested| tested.time).sum(), types, finished: Ok(()) };
    tested.finished = finished.and(job.map_or_else(|| reports::write(suite, &tested), |job| cluster::store(&job, &results)));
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

/// The inner error says why the type is skipped.
type Built = Result<Result<Prepared, &'static str>, Failure>;

fn build(options: &Options, (number, target): (usize, &Target), compiler: &Compiler, rules: &Rules, root: &Path) -> Built {
    if rules.marks(&target.name, Mark::Skip) && !target.is_named {
        return Ok(Err("atomfix.toml skips it"));
    }
    if (options.suite.stop)() || (number >= MOST_TYPES && !target.is_named) {
        return Ok(Err("there was no room for it; name it with --class"));
    }
    let prepared = prepare(target, compiler, rules, root)?;
    if !target.is_named && !prepared.api.synchronizes() {
        return Ok(Err("its functions use no lock and no atomic; --class tests it all the same"));
    }
    prepared.gated().map(|_| Ok(prepared))
}

/// A misspelt key would silently leave a call in. Keys of other types are not judged.
fn warn_of_idle_rules(settings: &Settings, targets: &[Target], built: &[Built], observer: Observer<'_>) {
    let prepared = || built.iter().flatten().flatten();
    let called = prepared().flat_map(|prepared| prepared.api.operations.iter().map(|operation| &operation.name));
    let known: BTreeSet<&String> = called
        .chain(prepared().flat_map(|prepared| &prepared.left_out).map(|one| &one.name))
        .chain(targets.iter().map(|target| &target.name))
        .collect();
    for (place, key) in settings.api.iter().flat_map(|(place, key, _)| key.split('|').map(move |part| (place, part.trim()))) {
        let is_ours = key.rsplit_once("::").is_some_and(|(of, _)| prepared().any(|prepared| names(of, &prepared.api.name)));
        if is_ours && !known.iter().any(|name| names(key, name)) {
            observer(Event::Warning(&format!("{place}: `{key}` names no public function of that type")));
        }
    }
}

fn conclude(options: &Options, compiler: &Compiler, prepared: &Prepared, searched: Searched, root: &Path) -> Result<TestedType, Failure> {
    let Searched { scenarios, illegal, schedules, time, findings, passed, left_out, mut notes } = searched;
    let workload = prepared.folder.join("workload");
    input::write(&workload, &protocol::workload(&prepared.api, &passed))?;
    let workload = (!passed.is_empty()).then(|| [prepared.subject.program.clone(), workload]);
    let (mut bugs, mut unconfirmed) = (Vec::new(), 0);
    let (helpers, findings): (Vec<_>, Vec<_>) = findings.into_iter().partition(|finding| finding.is_of_helper(&prepared.api));
    let mut causes = causes(&prepared.api, &findings);
    let further: Vec<_> =
        causes.drain(MOST_BUGS.min(causes.len())..).map(|cause| prepared.api[cause.finding.suspect].short_name()).collect();
    let helpers: BTreeSet<_> = helpers.iter().map(|finding| prepared.api[finding.suspect].short_name()).collect();
    notes.extend((!helpers.is_empty()).then(|| {
        let names = Vec::from_iter(helpers).join(", ");
        format!("taken for internal, since the library calls them itself and they take no lock against its threads: {names}")
    }));
    notes.extend((illegal > scenarios && scenarios > 0).then(|| format!("{illegal} more scenarios fail or block without concurrency")));
    notes.extend((!further.is_empty()).then(|| format!("scenarios of these fail too, and have no report: {}", further.join(", "))));
    let numbered: Vec<_> = (1..).zip(&causes).collect();
    let tests =
        in_parallel(&numbered, options.suite.jobs, |(number, cause)| plain::build(compiler, prepared, (*number, &cause.finding), root));
    for (cause, test) in causes.iter().zip(tests) {
        match test.and_then(|test| plain::confirm(options, prepared, cause, test)) {
            Ok(bug) => bugs.push(bug),
            Err(failure) => {
                notes.push(failure.what);
                unconfirmed += 1;
            }
        }
    }
    let mut left_out = [prepared.left_out.clone(), left_out].concat();
    left_out.sort_by(|one, other| one.name.cmp(&other.name));
    left_out.dedup_by(|one, other| one.name == other.name);
    let explored = format!("{}, {}", counted(scenarios, "scenario"), counted(schedules, "schedule"));
    let (status, summary) = match () {
        () if !bugs.is_empty() => (Status::Failed, format!("{} in {explored}", counted(bugs.len(), "bug"))),
        () if unconfirmed > 0 => (Status::Inconclusive, format!("a failure in {explored} is not confirmed")),
        () if scenarios > 0 => (Status::Passed, explored),
        () if illegal > 0 => (Status::Inconclusive, "every scenario fails or blocks without concurrency".to_owned()),
        () => (Status::Inconclusive, "no scenario was explored".to_owned()),
    };
    Ok(TestedType { name: prepared.api.spelling.clone(), status, summary, time, scenarios, schedules, left_out, notes, bugs, workload })
}
