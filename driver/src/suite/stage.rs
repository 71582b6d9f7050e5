//! A suite from start to end: find its tests, build their programs, run each once, and those with threads under the race detector. Then
//! search them in two rounds. A test whose first run is long is put off until the others have their verdicts.
//!
//! The first round divides at least half the time equally among the tests. The second divides the rest among the unfinished ones, weighted
//! by the chance that one more schedule shows new behavior. A test with long executions takes both its shares in the second round.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use capture::cache::Cache;

use super::discovery::{self, Case, Framework};
use super::fixtures::{self, Prepared};
use super::known::Known;
use super::neighborhood::{Neighborhood, Share};
use super::options::Options;
use super::outcome::{self, Outcome, Status, Tested};
use super::pool::{self, Job};
use super::program::Program;
use super::trial::{Trial, Trials, Try};
use super::{children, cluster, grounds, overlapped, reports, uncontrolled};
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer};
use crate::base::plain_run::{FAILS_OUTSIDE, Left, ONLY_OUTSIDE};
use crate::build::gated::Subject;
use crate::check::budget::{Part, with_overtime};
use crate::check::plan::Turn;
use crate::coverage::Meter;
use crate::project::{Project, mutexes};

/// A run that gets less time may be over before its process has started.
const LEAST_SEARCH: Duration = Duration::from_millis(200);
/// A longer limit is as good as none, and may not fit the clock.
const MOST_TIME: Duration = Duration::from_secs(1 << 32);

/// By path.
type Programs<T> = BTreeMap<PathBuf, Result<T, Failure>>;

type Opened = (Subject, Option<Framework>);

/// Where the rounds of a search report, on the calling thread.
struct Listener<'l> {
    record: &'l mut dyn FnMut(usize, Outcome),
    show_progress: &'l dyn Fn(),
}

/// Explores the tests of a build directory, or the cases of one test program. `ended` gets each test's result as soon as it is final.
pub fn test(options: &Options, observer: Observer<'_>, ended: &dyn Fn(&Outcome)) -> Result<Tested, Failure> {
    reports::refuse_unfit(options)?;
    let known = Known::of(options)?;
    let mut commands = if options.swap { discovery::served::named(options, observer) } else { discovery::commands(options, observer) }?;
    let mut helpers = fixtures::take_helpers(&mut commands);
    helpers.retain(|helper| !options.excluded.iter().any(|text| helper.name.contains(text)));
    let commands = discovery::scripts::expanded(options, commands, observer)?;
    let (mut cases, subjects) = find(options, &known, commands, observer)?;
    exclude(options, &mut cases, observer);
    let ((programs, meter), mut prepared) = (build(options, &cases, subjects, observer), Prepared::default());
    let code = programs.values().flatten().filter_map(|program| program.subject.extracted(&|_| ()).ok());
    for name in mutexes::unmatched(code).into_iter().filter(|_| !(options.stop)()) {
        observer(Event::Warning(&format!("atomfix.toml: [[mutex]] names {name}, which no test program defines or calls")));
    }
    for case in cases.iter().filter(|case| case.excluded.is_none() && !options.is_job()) {
        prepared.prepare(case, &helpers, options.stop);
    }
    let tested = run(options, &cases, (&programs, &prepared, &known), (meter, &options.target), observer, ended);
    prepared.clean_up(&helpers, observer);
    tested
}

/// The same for tests that the caller has found, whose programs have no units in common.
pub(crate) fn test_cases(options: &Options, cases: &[Case], observer: Observer<'_>, ended: &dyn Fn(&Outcome)) -> Result<Tested, Failure> {
    reports::refuse_unfit(options)?;
    let (known, mut subjects, cases) = (Known::of(options)?, Programs::new(), &mut cases.to_vec());
    exclude(options, cases, observer);
    for case in cases.iter().filter(|case| case.excluded.is_none()).take_while(|_| !(options.stop)()) {
        subjects.entry(case.program.clone()).or_insert_with(|| Ok((open(case, None, observer)?, None)));
    }
    let (programs, meter) = build(options, cases, subjects, observer);
    // The target only names these tests, and is no folder of theirs.
    run(options, cases, (&programs, &Prepared::default(), &known), (meter, Path::new("")), observer, ended)
}

fn exclude(options: &Options, cases: &mut [Case], observer: Observer<'_>) {
    for text in &options.excluded {
        let matching = cases.iter_mut().filter(|case| case.name.contains(text));
        if matching.map(|case| case.excluded.insert("it is excluded by --exclude")).count() == 0 {
            observer(Event::Warning(&format!("--exclude {text}: no selected test's name contains that")));
        }
    }
}

fn open(case: &Case, shared: Option<&Cache>, observer: Observer<'_>) -> Result<Subject, Failure> {
    let mut subject = Subject::open(&case.program, &case.arguments, observer)?;
    subject.project.shared = shared.cloned();
    Ok(subject)
}

/// Builds the programs that have a test to run with the gate, `jobs` at a time.
fn build(options: &Options, cases: &[Case], mut subjects: Programs<Opened>, observer: Observer<'_>) -> (Programs<Program>, Option<Meter>) {
    let needed = cases.iter().filter(|case| case.excluded.is_none()).filter_map(|case| subjects.remove_entry(&case.program));
    let mut jobs: Vec<_> = needed.map(|item| Job { item, weight: 1.0, is_serial: false }).collect();
    // The first leaves what they share in the cache.
    let is_shared = jobs.iter().any(|job| job.item.1.as_ref().is_ok_and(|(subject, _)| subject.project.shared.is_some()));
    let (later, first) = (jobs.split_off((is_shared || jobs.len() == 1).into()), jobs);
    let (last_read, meter) = (Arc::default(), options.measures_coverage().then(Meter::default));
    let gated = |(subject, _): Opened| {
        let gated = subject.gated(subject.named(), &|_| ())?;
        // In a build directory, the first race or failure would else pay for this with the time of all tests. It also reports any error.
        let _ = subject.project.shared.is_some().then(|| subject.extracted(&|_| ()));
        let sites = meter.as_ref().map(|meter| meter.watch(&subject)).transpose()?;
        Ok(Program { sites, gated: gated.into(), subject: subject.into(), last_read: Arc::clone(&last_read) })
    };
    let work = |(path, opened): (PathBuf, Result<Opened, Failure>), _| (!(options.stop)()).then(|| (path, opened.and_then(gated)));
    let mut programs = Programs::new();
    observer(Event::Building);
    for (subject, _) in first.iter().flat_map(|job| &job.item.1).filter(|_| !(options.stop)()) {
        // Only this thread can show progress. The job reports any error.
        let _ = subject.gated(subject.named(), observer);
    }
    for jobs in [first, later] {
        pool::run(jobs, options.jobs, || Duration::ZERO, work, |program| programs.extend(program.flatten()));
    }
    (programs, meter)
}

fn run(
    options: &Options,
    cases: &[Case],
    (programs, prepared, known): (&Programs<Program>, &Prepared<'_>, &Known),
    (meter, tree): (Option<Meter>, &Path),
    observer: Observer<'_>,
    ended: &dyn Fn(&Outcome),
) -> Result<Tested, Failure> {
    // If nothing at all can be explored, the fault is not one test's.
    if let Some(Err(failure)) = programs.values().next().filter(|_| programs.values().all(Result::is_err) && !(options.stop)()) {
        return Err(failure.clone());
    }
    let (begin, mut outcomes, done) = (Instant::now(), BTreeMap::new(), Cell::new(0));
    let show_progress = &|| {
        let schedules = programs.values().flatten().map(|program| program.gated.schedules.load(Relaxed)).sum();
        observer(Event::ExploringSuite { ended: done.get(), tests: cases.len(), schedules });
    };
    let explore = |options: &Options, trials: Trials<'_>, record: &mut dyn FnMut(usize, Outcome)| {
        explore(options, trials, &mut Listener { record, show_progress });
    };
    let mut record = |index: usize, outcome: Outcome| {
        ended(&outcome);
        outcomes.insert(index, outcome);
        done.set(outcomes.len());
        observer(Event::Testing { ended: outcomes.len(), tests: cases.len() });
        show_progress();
    };
    observer(Event::Testing { ended: 0, tests: cases.len() });
    // A script is not explored, but may have to undo what an earlier test has done.
    let may_run = |case: &Case| case.excluded.is_none() && !case.has_run && prepared.lacks(case).is_none();
    let share = if options.is_job() { Share::Part } else { Share::Whole };
    let neighborhood = Neighborhood::of(share, cases.iter().enumerate().filter(|(_, case)| may_run(case)));
    let mut trials = Vec::new();
    for (index, case) in cases.iter().enumerate() {
        match (case.excluded, programs.get(&case.program)) {
            (Some(why), _) => record(index, grounds::not_run(case, why)),
            (None, _) if let Some(why) = &case.doubt => record(index, Outcome::new(case, Status::Inconclusive, why)),
            (None, _) if let Some(fixture) = prepared.lacks(case) => {
                record(index, Outcome::new(case, Status::Inconclusive, &format!("its fixture {fixture} could not be set up")));
            }
            (None, Some(Ok(program))) => trials.push((index, Trial::new((options, known), case, program, (&neighborhood, index)))),
            (None, Some(Err(failure))) if !(options.stop)() => {
                // A suite may have scripts among its tests.
                let is_foreign =
                    failure.cause == Cause::Usage && capture::find::record_of(&case.program).is_none() && case.program.is_file();
                let why = &failure.what;
                record(index, if is_foreign { grounds::not_run(case, why) } else { Outcome::new(case, Status::Inconclusive, why) });
            }
            (None, _) => record(index, Outcome::new(case, Status::Inconclusive, "interrupted before it was built")),
        }
    }
    let job = options.job();
    let explored = match (&options.cluster, &job) {
        (_, Some(job)) => cluster::work(options, job, trials, &mut record, |trials, record| explore(options, trials, record)),
        (Some(cluster), None) => cluster::submit(options, cluster, trials, observer, &mut record)?,
        (None, None) => {
            let mut lacking = BTreeMap::new();
            explore(options, trials, &mut |index, outcome| match programs.get(&cases[index].program) {
                Some(Ok(program)) if uncontrolled::is_due(options, &program.subject, &outcome) => {
                    drop(lacking.insert(index, (program, outcome)))
                }
                _ => record(index, outcome),
            });
            let mut left = options.timeout;
            while let Some((index, (program, outcome))) = lacking.pop_first() {
                let (time, before) = (if lacking.is_empty() { left } else { left / 2 }, outcome.time);
                let outcome =
                    children::follow((options, known), program, outcome, time, |options, trials, record| explore(options, trials, record));
                let time = time.saturating_sub(outcome.time.saturating_sub(before));
                let is_due = uncontrolled::is_due(options, &program.subject, &outcome);
                let outcome = if is_due { uncontrolled::complete(options, known, &program.subject, outcome, time) } else { outcome };
                left = left.saturating_sub(outcome.time.saturating_sub(before));
                record(index, outcome);
            }
            Ok(())
        }
    };
    for (index, left) in neighborhood.settle_rest(options.step_timeout, options.stop) {
        let warning = match (left, outcomes.get_mut(&index)) {
            (Left::PassesOnlyOutside, Some(outcome)) if outcome.status == Status::Inconclusive => Some(ONLY_OUTSIDE.to_owned()),
            (Left::FailsOnlyOutside, Some(outcome)) if outcome.status == Status::Passed => {
                (outcome.status, outcome.summary) = (Status::Inconclusive, FAILS_OUTSIDE.to_owned());
                ended(outcome);
                None
            }
            (Left::FailsOnlyOutside, Some(outcome)) if outcome.status == Status::Failed => None,
            _ => left.warning(),
        };
        warning.into_iter().for_each(|warning| observer(Event::Warning(&format!("{}: {warning}", cases[index].name))));
    }
    let mut outcomes: Vec<Outcome> = outcomes.into_values().collect();
    if options.overlap && job.is_none() {
        let runnable = cases
            .iter()
            .filter(|case| case.excluded.is_none() && case.script.is_none() && !case.has_clients() && prepared.lacks(case).is_none());
        let tests: Vec<_> = runnable.filter_map(|case| Some((case, programs.get(&case.program)?.as_ref().ok()?))).collect();
        overlapped::explore(
            options,
            known,
            &tests,
            options.timeout.saturating_sub(begin.elapsed()).max(options.timeout / 2),
            &mut |outcome| {
                ended(&outcome);
                outcomes.push(outcome);
            },
        );
    }
    let mut tested = Tested { bugs: outcome::bugs(&outcomes), outcomes, coverage: None, time: begin.elapsed(), finished: Ok(()) };
    let explored = explored.and(meter.map(|meter| meter.finish(tree)).transpose().map(|coverage| tested.coverage = coverage));
    tested.finished = if job.is_some() { explored } else { explored.and(reports::write(options, &tested)) };
    if let Some(path) = options.known_failures.as_ref().filter(|_| options.records_failures && job.is_none()) {
        tested.finished = tested.finished.and(known.record(path, tested.outcomes.iter().flat_map(|outcome| &outcome.entries)));
    }
    Ok(tested)
}

/// The tests that the options select, and their programs.
fn find(options: &Options, known: &Known, commands: Vec<Case>, observer: Observer<'_>) -> Result<(Vec<Case>, Programs<Opened>), Failure> {
    let (mut cases, mut subjects) = (Vec::new(), Programs::new());
    let shared = options.target.is_dir().then(|| Project::of_tree(&options.target).cache());
    for command in commands {
        let open = || {
            let subject = open(&command, shared.as_ref(), observer)?;
            let framework = Framework::of(&subject.own().path);
            Ok((subject, framework))
        };
        let subject =
            (command.excluded.is_none() && !(options.stop)()).then(|| &*subjects.entry(command.program.clone()).or_insert_with(open));
        match subject {
            Some(Ok((_, Some(framework)))) if command.script.is_none() && !command.has_clients() => {
                cases.extend(framework.split(command, options.stop))
            }
            // An entry for the whole command would cover none of its tests.
            Some(Ok((subject, _))) if subject.own().is_library() && !known.names(&command.name) => {
                cases.extend(discovery::pytest::split(command, options.stop))
            }
            _ => cases.push(command),
        }
    }
    let name = options.target.display();
    if cases.is_empty() {
        return Err(Failure::usage(format!("{name}: it has no tests"), "configure the project with its tests enabled"));
    }
    cases.retain(|case| options.filters.is_empty() || options.filters.iter().any(|filter| case.name.contains(filter)));
    if cases.is_empty() {
        return Err(Failure::usage(format!("{name}: no test's name contains the text of --filter"), "leave it out to see all names"));
    }
    Ok((cases, subjects))
}

fn until(end: Instant) -> Duration {
    end.saturating_duration_since(Instant::now())
}

fn explore(options: &Options, mut trials: Trials<'_>, listener: &mut Listener<'_>) {
    let (begin, time) = (Instant::now(), options.timeout.min(MOST_TIME) / if options.overlap { 2 } else { 1 });
    let deadline = begin + time;
    trials.iter_mut().for_each(|(_, trial)| trial.end = Some(begin + with_overtime(time)));
    let left = || if (options.stop)() { Duration::ZERO } else { until(deadline) };
    // Long first runs must not take the time of the tests after them. Each round leaves fewer tests, and so has more for each.
    let count = |items: usize| u32::try_from(items.max(1)).unwrap_or(u32::MAX);
    let mut last = Duration::ZERO;
    while Part::FirstRun.of(time) * count(trials.len()) > time * count(options.jobs)
        && let each = Part::QuickStart.of(left() * count(options.jobs) / count(trials.len())).max(LEAST_SEARCH)
        && each >= last * 2
    {
        let tried = round(options, trials, deadline, listener, |trial, _| {
            // The same limit would end it again.
            let is_slow = trial.known_cost() * 2 > each;
            trial.advance(|trial| if left().is_zero() || is_slow { Ok(None) } else { trial.probe(each, Try::First) })
        });
        let (quick, slow): (Trials<'_>, Trials<'_>) = tried.into_iter().partition(|(_, trial)| trial.has_started);
        let share = quick.len() as f64 / (quick.len() + slow.len()).max(1) as f64;
        search(options, quick, Instant::now() + left().mul_f64(share).max(Part::FirstRound.of(left())), listener);
        (trials, last) = (slow, each);
    }
    trials.sort_by_cached_key(|(_, trial)| trial.known_cost());
    let trials = round(options, trials, deadline, listener, |trial, share| {
        let time = share.max(Part::FirstRun.of(left())).max(LEAST_SEARCH);
        trial.advance(|trial| if left().is_zero() { Ok(None) } else { trial.probe(time, Try::Last) })
    });
    search(options, trials, deadline, listener);
}

/// Takes tests from their first run to their verdicts.
fn search(options: &Options, trials: Trials<'_>, deadline: Instant, listener: &mut Listener<'_>) {
    let left = || if (options.stop)() { Duration::ZERO } else { until(deadline) };
    // With a process for each test there is nothing to divide, and one long search is worth more than two short ones.
    let is_divided = trials.len() > options.jobs;
    // Judging a slow test's failure may take half of the others' time, but not all.
    let reserved = |share: Duration| {
        let of_others = if is_divided { left().saturating_sub(share) } else { Duration::ZERO };
        of_others - Part::Judging.of(of_others)
    };
    let is_short = |(_, trial): &(usize, Trial<'_>)| trial.seen.length.is_short();
    let weight = |trials: &Trials<'_>| trials.iter().map(|(_, trial)| trial.weight).sum::<f64>();
    let (all, time) = (weight(&trials).max(1.0), left());
    let (short, long): (Trials<'_>, Trials<'_>) = trials.into_iter().partition(is_short);
    // The detector sees a long test's later races only if its one run gets that far.
    let detected = [(short, options.races), (long, true)].map(|(trials, leads)| {
        let part = Part::Detector { leads };
        let end = Instant::now() + part.of(time.mul_f64(weight(&trials) / all));
        round(options, trials, end, listener, |trial, share| {
            let whole = part.whole(share).max(LEAST_SEARCH);
            trial.reserved = reserved(whole);
            trial.advance(|trial| {
                if left().is_zero() || trial.has_known_failure() { Ok(None) } else { trial.take_turn(Turn::Races { share, whole }, left()) }
            })
        })
    });
    let (mut trials, mut long): (Trials<'_>, Trials<'_>) = detected.into_iter().flatten().partition(is_short);
    pool::favor_slow(long.iter_mut().map(|(_, trial)| (trial.execution(), &mut trial.weight)).collect());
    let for_short = left().mul_f64(trials.len() as f64 / (trials.len() + long.len()).max(1) as f64);
    let turn_of_long = Instant::now() + for_short;
    if is_divided {
        let end = Instant::now() + first_round(for_short, trials.len(), options.jobs);
        trials = round(options, trials, end, listener, |trial, share| {
            trial.reserved = reserved(share);
            trial.advance(|trial| {
                if left().is_zero() || trial.has_known_failure() {
                    Ok(None)
                } else {
                    trial.take_turn(Turn::First, share.max(least_first(trial)))
                }
            })
        });
    }
    // The slowest come last, since an execution that is under way can overrun a share.
    long.sort_by_key(|(_, trial)| trial.execution());
    trials.extend(long);
    let trials = round(options, trials, deadline, listener, |trial, share| {
        trial.reserved = reserved(share);
        trial.advance(|trial| match is_divided && trial.seen.length.is_short() {
            _ if left().is_zero() => Ok(None),
            _ if trial.has_known_failure() => trial.search_past_known(share.max(LEAST_SEARCH)),
            true if until(turn_of_long).is_zero() => Ok(None),
            true => trial.take_turn(Turn::Last { round: 1 }, share.max(LEAST_SEARCH)),
            false => trial.take_turn(Turn::Last { round: is_divided.into() }, share.max(least_first(trial))),
        })
    });
    round(options, trials, deadline, listener, |trial, share| {
        trial.advance(|trial| if trial.has_known_failure() { trial.search_past_known(share.max(LEAST_SEARCH)) } else { trial.finish() })
    });
}

/// The first round's part of the short tests' time. If that is scarce, one search for each test comes before a second for any.
fn first_round(time: Duration, tests: usize, jobs: usize) -> Duration {
    LEAST_SEARCH.mul_f64(tests as f64 / jobs.max(1) as f64).clamp(Part::FirstRound.of(time), time)
}

/// The least time for a test's first search. What it gets beyond its share is missing for the tests after it.
fn least_first(trial: &Trial<'_>) -> Duration {
    trial.first_run.min(LEAST_SEARCH)
}

/// Gives each test its share of the time up to `end`. Returns those that have no verdict yet.
fn round<'a>(
    options: &Options,
    trials: Trials<'a>,
    end: Instant,
    listener: &mut Listener<'_>,
    work: impl Fn(&mut Trial<'a>, Duration) -> Option<Outcome> + Sync,
) -> Trials<'a> {
    let job = |item: (usize, Trial<'a>)| Job { weight: item.1.weight, is_serial: item.1.case.is_serial, item };
    let mut open = Vec::new();
    pool::run(
        trials.into_iter().map(job).collect(),
        options.jobs,
        || until(end),
        |(index, mut trial), share| (index, work(&mut trial, share), trial),
        |result| match result {
            Some((index, Some(outcome), _)) => (listener.record)(index, outcome),
            Some((index, None, trial)) => open.push((index, trial)),
            None => (listener.show_progress)(),
        },
    );
    open.sort_by_key(|(index, _)| *index);
    open
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_short_tests_take_no_time_from_the_long_ones() {
        for (tests, jobs, seconds) in [(3, 1, 5), (40, 1, 8), (80, 2, 8), (1000, 1, 10)] {
            assert_eq!(first_round(Duration::from_secs(10), tests, jobs), Duration::from_secs(seconds));
        }
    }
}
