//! The last experiments of `profile`: overlaps the calls of each profiled test, and stores the failing pairs of calls that it can repair.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Limits;
use inference::overlap::boundary::{Role, is_installed};
use inference::overlap::code::{Callers, Code};
use inference::overlap::trace::Run;
use model::ids::{FunctionId, fnv1a};
use model::report::Build;

use super::witnesses::{Finding, guard, repair};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::parallel::processors;
use crate::build::gated::Subject;
use crate::check::exploration::without_preemption;
use crate::check::runner::Runner;
use crate::overlap::code::LastCode;
use crate::overlap::reported::Stacks;
use crate::overlap::stage::{Findings, Session};
use crate::overlap::surveyed::{Test, share};
use crate::overlap::trial::Unknown;
use crate::overlap::{Contract, Counts};
use crate::profile::options::Options;
use crate::profile::stage::Profiled;
use crate::profile::tally::Tally;
use crate::project::progress::{Overlaps, TestProgress};
use crate::project::promises::Promises;
use crate::project::settings::Settings;
use crate::project::{Project, linked};
use crate::suite::{Case, Framework};

/// The limits of the one run that shows how a program uses its threads.
const LOOK: Duration = Duration::from_secs(1);
const LOOK_STEPS: u64 = 20_000;

/// The result of [`overlap_calls`].
#[derive(Clone, Debug, Default)]
pub struct Overlapped {
    /// What was tried, in all tests together.
    pub counts: Counts,
    /// The witnesses, and what became of each.
    pub findings: Vec<Finding>,
    /// The titles of those that are allowed, and that no repair removes.
    pub left: Vec<String>,
    /// The functions of the pairs that got no time, since nothing shows that they may overlap.
    pub not_allowed: Vec<String>,
    /// The command lines of the tests whose calls were not overlapped, by the reason.
    pub skipped: BTreeMap<String, Vec<String>>,
    /// Those of the tests that were not traced to their end.
    pub cut: Vec<String>,
    /// How many tests went on from where an earlier `profile` had stopped, or were done by that.
    pub resumed: usize,
    /// Whether the time ran out with work left, from which the next `profile` goes on.
    pub is_unfinished: bool,
}

/// Overlaps the calls of the tests that the last [`profile`](crate::profile()) ran, for `time` besides builds and repairs.
/// If the last time was not enough, it goes on from there.
///
/// `None` if no test calls code that only an overlap can run concurrently. `stop` is polled; `true` keeps what was shown so far.
pub fn overlap_calls(
    options: &Options,
    profiled: &Profiled,
    time: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<Option<Overlapped>, Failure> {
    let project = options.project()?;
    let mut done = Overlapped::default();
    let tests = tests(options, &project, &mut done.skipped);
    if options.paper || profiled.stored.is_err() || options.why_no_experiments().is_some() {
        return Ok(None);
    }
    project.change_witnesses(|known| {
        let sites = LazyCell::new(|| profiled.program.sites());
        // This search finds again what an edit has not fixed, except for the failure of a load.
        let voided = crate::infer::voided(&profiled.program, known.clone());
        known.retain(|witness| witness.is_of_load || (witness.faults().any(|site| sites.contains_key(&site)) && !voided.contains(witness)));
    })?;
    let shared = LazyCell::new(|| shared_modules(&options.program));
    let choose = |test: &Test, code: &Code| {
        let is_shared = |function: usize| shared.contains(&file_name(&code.program.functions[function].module));
        let callers = match () {
            () if !options.tree => Callers::ThisProgram,
            () if code.boundary.having(Role::Program).any(is_shared) => Callers::Any,
            () => Callers::OfLibraries,
        };
        match has_use(test, code, callers, &profiled.tally, stop) {
            false if callers == Callers::OfLibraries && has_open_code(code, Callers::Any, &profiled.tally) => Err(Failure::usage(
                "no other program of the project links its code, so its own threads show which calls overlap",
                "profile a test of a library",
            )),
            is_useful => Ok(is_useful.then_some(callers)),
        }
    };
    let stored = project.witnesses()?.len();
    let mut earlier = Some(project.progress().overlapped).filter(|earlier| earlier.stored <= stored).unwrap_or_default();
    overlap((&project, tests, &mut earlier), Session::new(Callers::Any, Unknown::Guarded, 0, stop), (time, &choose), &mut done, observer);
    (earlier.stored, earlier.left) = (project.witnesses()?.len(), done.left.clone());
    project.change_progress(|progress| progress.overlapped = if done.is_unfinished { earlier } else { Overlaps::default() })?;
    Ok((done.counts != Counts::default() || !done.skipped.is_empty() || done.resumed > 0).then_some(done))
}

/// Overlaps the calls of some reported races, where the tests of a project's last profile make them.
pub(crate) fn overlap_reported(
    project: &Project,
    stacks: &Stacks,
    (time, stop): (Duration, fn() -> bool),
    observer: Observer<'_>,
) -> Overlapped {
    let mut done = Overlapped::default();
    let Some(command) = project.profiled_command().filter(|command| !command.words.is_empty()) else { return done };
    let first = Path::new(&command.folder).join(&command.words[0]);
    let swap = first.canonicalize().ok() != project.program.canonicalize().ok();
    let options = Options { swap, arguments: command.words[1..].to_vec(), ..Options::new(&project.program) };
    let (tests, mut session) = (tests(&options, project, &mut done.skipped), Session::new(Callers::Any, Unknown::Guarded, 0, stop));
    session.reported.clone_from(stacks);
    let is_reported = |name: String| stacks.iter().flatten().any(|stack| stack.contains(&name));
    let choose = |_: &Test, code: &Code| {
        let is_useful = code.boundary.calls.values().any(|callee| callee.is_none_or(|own| is_reported(code.name(FunctionId::new(own)))));
        Ok(is_useful.then_some(Callers::Any))
    };
    overlap((project, tests, &mut Overlaps::default()), session, (time, &choose), &mut done, observer);
    done
}

/// Whom the code of a test is for, if the test is worth a build.
type Choose<'a> = &'a dyn Fn(&Test, &Code) -> Result<Option<Callers>, Failure>;

fn overlap(
    (project, tests, progress): (&Project, Vec<Case>, &mut Overlaps),
    mut session: Session,
    (mut left, choose): (Duration, Choose<'_>),
    done: &mut Overlapped,
    observer: Observer<'_>,
) {
    let (mut last, stop) = (LastCode::default(), session.stop);
    let (tests, jobs) = (unfinished(tests, progress, done), processors());
    let total = tests.len();
    for (ended, (key, Case { name, program, arguments, surroundings, .. })) in tests.into_iter().enumerate() {
        if stop() {
            done.is_unfinished = true;
            break;
        }
        if left.is_zero() {
            done.is_unfinished = true;
            done.skipped.entry("the time ran out; raise --explore".to_owned()).or_default().push(name);
            continue;
        }
        let own = progress.tests.entry(key).or_default();
        (own.visits, own.is_done) = (own.visits + 1, false);
        session.progress = own.clone();
        let explore = || {
            let mut subject = Subject::open(&program, &arguments, &|_| ())?;
            subject.project.shared = project.program.is_dir().then(|| project.cache());
            let test = Test { subject, arguments, surroundings, jobs };
            let code = last.of(&test.subject)?;
            let callers = if test.subject.plan.is_some() { None } else { choose(&test, code)? };
            let Some(callers) = callers else {
                session.progress.is_done = true;
                return Ok(());
            };
            session.callers = callers;
            if code.boundary.calls.is_empty() {
                return Err(no_calls());
            }
            observer(Event::Testing { ended, tests: total });
            let time = share(left, total - ended);
            // Guesses would use up any time. They get an equal share only, which leaves the later tests theirs.
            session.guessing = left / u32::try_from(total - ended).unwrap_or(u32::MAX);
            let mut guarding = Duration::ZERO;
            let conclude = &mut |findings: &Findings<'_>| {
                done.findings.extend(repair(project, findings)?);
                let begin = Instant::now();
                done.findings.extend(guard(project, findings)?);
                guarding += begin.elapsed();
                Ok(())
            };
            let (counts, spent) = session.explore((&test, &|| cases(&test, stop)), code, time, conclude)?;
            left = left.saturating_sub(spent + guarding);
            done.counts.add(counts);
            done.cut.extend((counts.cut > 0).then(|| name.clone()));
            if counts == Counts::default() && own.visits == 1 { Err(no_calls()) } else { Ok(()) }
        };
        match explore() {
            // The witnesses of an interrupted test may lack their repairs.
            _ if stop() => {}
            Ok(()) => *own = std::mem::take(&mut session.progress),
            Err(failure) => {
                own.is_done = true;
                done.skipped.entry(failure.what).or_default().push(name);
            }
        }
        done.is_unfinished |= !own.is_done;
    }
    done.findings.retain(|own| !own.witness.calls.iter().any(|call| session.is_of_framework(&call.function)));
    if let Err(failure) =
        project.change_witnesses(|known| known.retain(|own| !own.functions.iter().any(|one| session.is_of_framework(one))))
    {
        observer(Event::Warning(&failure.what));
    }
    done.findings.sort_by_key(|own| (own.witness.contract == Contract::Unknown, own.is_precaution));
    done.not_allowed = session.not_allowed();
    done.left =
        done.findings.iter().filter(|own| !own.is_repaired && own.witness.contract != Contract::Unknown).map(Finding::title).collect();
    done.left.append(&mut progress.left);
}

/// The tests that earlier commands have not finished, each with its key in the progress. Those that have had the least time come first.
fn unfinished(tests: Vec<Case>, progress: &mut Overlaps, done: &mut Overlapped) -> Vec<(String, Case)> {
    let (mut alike, mut identities, mut found) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for test in tests {
        let key = format!("{} {}", alike.entry(test.name.clone()).and_modify(|count| *count += 1).or_insert(1), test.name);
        let identity = *identities.entry(test.program.clone()).or_insert_with(|| identity(&test).unwrap_or_default());
        let own = progress.tests.entry(key.clone()).or_default();
        if own.identity != identity {
            *own = TestProgress { identity, ..TestProgress::default() };
        }
        done.resumed += usize::from(own.visits > 0);
        found.extend((!own.is_done).then_some((own.visits, (key, test))));
    }
    if done.resumed == 0 {
        progress.left.clear();
    }
    found.sort_by_key(|(visits, _)| *visits);
    found.into_iter().map(|(_, test)| test).collect()
}

/// A hash of a test's builds and of the user's rules. If one changes, its pairs have to be run again.
fn identity(test: &Case) -> Result<u64, Failure> {
    let subject = Subject::open(&test.program, &test.arguments, &|_| ())?;
    let (builds, settings) = (Vec::from_iter(subject.linked.iter().map(|own| &own.capture.build)), Settings::find(None, &test.program)?);
    Ok(fnv1a(format!("{builds:?} {:?}", Promises::of(&settings)).as_bytes()))
}

fn file_name(module: &str) -> OsString {
    Path::new(module).file_name().unwrap_or_default().to_owned()
}

/// The names of the source files that several programs or libraries of a build tree have.
fn shared_modules(tree: &Path) -> BTreeSet<OsString> {
    let files = linked::paths_in_tree(tree).into_iter().filter_map(|path| linked::Linked::open(&path).ok());
    let modules = files.flat_map(|file| BTreeSet::from_iter(file.capture.units.iter().map(|unit| file_name(&unit.module))));
    let mut seen = BTreeSet::new();
    modules.filter(|module| !seen.insert(module.clone())).collect()
}

fn cases(test: &Test, stop: fn() -> bool) -> Vec<Vec<OsString>> {
    let whole = Case {
        arguments: test.arguments.clone(),
        ..Case::of_program(String::new(), test.subject.program.clone(), test.surroundings.clone())
    };
    let cases = Framework::of(&whole.program).map(|framework| framework.split(whole, stop)).filter(|cases| cases.len() > 1);
    cases.into_iter().flatten().map(|case| case.arguments).collect()
}

fn no_calls() -> Failure {
    Failure::usage("it makes no call into a library or another source file", "profile a test that does")
}

/// The processes of the profiled command that can be started again. The others are added to `skipped`.
fn tests(options: &Options, project: &Project, skipped: &mut BTreeMap<String, Vec<String>>) -> Vec<Case> {
    let is_ours = |program: &Path| capture::find::record_of(program).is_some_and(|record| record.output != capture::OutputKind::Shared);
    if !options.tree && !options.swap && is_ours(&project.program) {
        let case = Case::of_program(options.program.display().to_string(), options.program.clone(), Surroundings::default());
        return vec![Case { arguments: options.arguments.clone(), ..case }];
    }
    let mut found = Vec::new();
    for test in project.tests() {
        let why = match test.starts.first() {
            _ if !is_ours(test.program.as_ref()) => "the program was not built with `atomfix cc`, or is gone",
            None => "the input could not be copied",
            Some(start) => {
                let case = Case::of_program(test.shown.clone(), (&test.program).into(), test.surroundings(start));
                found.push(Case { arguments: start.arguments.clone(), ..case });
                continue;
            }
        };
        skipped.entry(why.to_owned()).or_default().push(test.shown);
    }
    found
}

/// Whether some of the project's code under test may have callers beyond this program.
fn has_open_code(code: &Code, callers: Callers, tally: &Tally) -> bool {
    let is_open = |function: FunctionId| code.role(function).is_tested() && !code.has_all_callers(function, callers, tally.has_threads());
    code.program.functions.iter().enumerate().any(|(id, function)| is_open(FunctionId::new(id)) && !is_installed(function))
}

/// Whether a test is worth a build. A threaded program's own functions are only if one of its threads runs alone.
fn has_use(test: &Test, code: &Code, callers: Callers, tally: &Tally, stop: fn() -> bool) -> bool {
    let (boundary, has_threads) = (&code.boundary, tally.has_threads());
    if has_open_code(code, callers, tally) {
        return true;
    }
    let beyond_main = boundary.beyond_main(&code.program);
    let has_solitary_thread = || -> Result<bool, Failure> {
        let limits = Limits { whole: Some(LOOK), step: LOOK, stop };
        let runner =
            Runner::build(test.subject.clone(), Build::Original, &test.arguments, limits, &|_| ())?.inside(test.surroundings.clone());
        let (_, records) = runner.trace(&without_preemption(runner.setup.habits(), LOOK_STEPS))?;
        Ok(Run::read(code, &records).has_solitary_thread())
    };
    // The other experiments have said why a program cannot be explored.
    has_threads
        && sandbox::is_on()
        && boundary.calls.values().flatten().any(|callee| beyond_main.contains(callee))
        && has_solitary_thread().unwrap_or(false)
}
