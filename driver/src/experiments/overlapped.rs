//! The last experiments of `profile`: overlaps the calls of each profiled test, and stores the failing pairs of calls that it can repair.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use explorer::target::surroundings::Surroundings;
use explorer::target::watch::Limits;
use inference::overlap::boundary::is_installed;
use inference::overlap::code::{Callers, Code};
use inference::overlap::trace::Run;
use model::ids::FunctionId;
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
use crate::profile::{LEAST_RUNS, Options, Profiled, Tally};
use crate::project::Project;
use crate::suite::{Case, Framework};

/// The limits of the one run that shows how a program uses its threads.
const LOOK: Duration = Duration::from_secs(1);
const LOOK_STEPS: u64 = 20_000;

/// The result of [`overlap_calls`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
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
}

/// Overlaps the calls of the tests that the last [`profile`](crate::profile()) ran, for `time` besides builds and repairs.
///
/// `None` if no test calls code that only an overlap can run concurrently. `stop` is polled; `true` keeps what was shown so far.
pub fn overlap_calls(
    options: &Options,
    profiled: &Profiled,
    time: Duration,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<Option<Overlapped>, Failure> {
    let project = if options.tree { Project::of_tree(&options.program) } else { Project::open(&options.program, &|_| ())? };
    let mut done = Overlapped::default();
    let tests = tests(options, &project, &mut done.skipped);
    if options.paper || options.duration.is_some() || profiled.stored.is_err() || options.runs.is_some_and(|runs| runs < LEAST_RUNS) {
        return Ok(None);
    }
    project.change_witnesses(|known| {
        let sites = std::cell::LazyCell::new(|| profiled.program.sites());
        known.retain(|witness| witness.faults().any(|site| sites.contains_key(&site)));
    })?;
    let callers = if options.tree { Callers::Any } else { Callers::ThisProgram };
    let is_useful = |test: &Test, code: &Code| has_use(test, code, callers, &profiled.tally, stop);
    overlap((&project, tests), Session::new(callers, Unknown::Guarded, 0, stop), (time, &is_useful), &mut done, observer);
    Ok((done.counts != Counts::default() || !done.skipped.is_empty()).then_some(done))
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
    let is_useful = |_: &Test, code: &Code| {
        code.boundary.calls.values().any(|callee| callee.is_none_or(|own| is_reported(code.name(FunctionId::new(own)))))
    };
    overlap((project, tests), session, (time, &is_useful), &mut done, observer);
    done
}

/// Whether a test is worth a build.
type IsUseful<'a> = &'a dyn Fn(&Test, &Code) -> bool;

fn overlap(
    (project, tests): (&Project, Vec<Case>),
    mut session: Session,
    (mut left, is_useful): (Duration, IsUseful<'_>),
    done: &mut Overlapped,
    observer: Observer<'_>,
) {
    let (mut last, stop) = (LastCode::default(), session.stop);
    let (total, jobs) = (tests.len(), processors());
    for (ended, Case { name, program, arguments, surroundings, .. }) in tests.into_iter().enumerate().take_while(|_| !stop()) {
        if left.is_zero() {
            done.skipped.entry("the time ran out; raise --explore".to_owned()).or_default().push(name);
            continue;
        }
        let explore = || {
            let mut subject = surroundings.enter(|| Subject::open(&program, &arguments, &|_| ()))?;
            subject.project.shared = project.program.is_dir().then(|| project.cache());
            let test = Test { subject, arguments, surroundings, jobs };
            let code = last.of(&test.subject)?;
            if test.subject.plan.is_some() || !is_useful(&test, code) {
                return Ok(());
            }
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
            if counts == Counts::default() { Err(no_calls()) } else { Ok(()) }
        };
        if let Err(failure) = explore() {
            done.skipped.entry(failure.what).or_default().push(name);
        }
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

/// Whether a test is worth a build. A threaded program's own functions are only if one of its threads runs alone.
fn has_use(test: &Test, code: &Code, callers: Callers, tally: &Tally, stop: fn() -> bool) -> bool {
    let (functions, boundary, has_threads) = (&code.program.functions, &code.boundary, tally.has_threads());
    let is_open = |function: FunctionId| code.role(function).is_tested() && !code.is_closed(function, callers, has_threads);
    if (0..functions.len()).any(|function| is_open(FunctionId::new(function)) && !is_installed(&functions[function])) {
        return true;
    }
    let beyond_main = boundary.beyond_main(&code.program);
    let has_solitary_thread = || -> Result<bool, Failure> {
        let limits = Limits { whole: Some(LOOK), step: LOOK, stop };
        let runner = Runner::build(test.subject.clone(), Build::Original, &test.arguments, limits, &|_| ())?;
        let (_, records) = test.surroundings.enter(|| runner.trace(&without_preemption(runner.setup.habits(), LOOK_STEPS)))?;
        Ok(Run::read(code, &records).has_solitary_thread())
    };
    // The other experiments have said why a program cannot be explored.
    has_threads
        && sandbox::is_on()
        && boundary.calls.values().flatten().any(|callee| beyond_main.contains(callee))
        && has_solitary_thread().unwrap_or(false)
}
