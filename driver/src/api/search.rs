//! The search of one type, on several workers.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use model::event::EventKind;
use model::pair::Rw;
use model::trace::Record;
use scenarios::calls::{LeftOut, Role};
use scenarios::scenario::Scenario;
use scenarios::search::{Campaign, Finding, Mode, Pace, Verdict, calibrate, judge, minimize};
use serde::{Deserialize, Serialize};

use super::options::Options;
use super::prepare::{Prepared, unconstructible};
use super::reached;
use super::worker::Worker;
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;
use crate::base::wording::counted;
use crate::coverage::{Sites, Suspect};

/// Calibrating and minimizing may go on for so long after a search's time.
const GRACE: Duration = Duration::from_secs(5);

/// What a search has done.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Searched {
    pub(super) scenarios: u64,
    /// The scenarios that fail or block without concurrency.
    pub(super) illegal: u64,
    pub(super) schedules: u64,
    pub(super) time: Duration,
    pub(super) findings: Vec<Finding>,
    /// Some of the scenarios that passed.
    pub(super) passed: Vec<Scenario>,
    pub(super) left_out: Vec<LeftOut>,
    pub(super) notes: Vec<String>,
    /// As [`reached::idle`].
    pub(super) idle: BTreeSet<String>,
    pub(super) is_vacuous: bool,
    /// The positions of the suspects that threads have run, with their conflicts.
    pub(super) reached: BTreeSet<usize>,
}

/// What the workers of a search share.
struct Shared<'a> {
    campaign: Campaign<'a>,
    draws: u64,
    /// The scenarios whose search had no result, which do not count as explored.
    unjudged: u64,
    /// When a scenario last reached new code.
    progress: Duration,
    /// The functions of the failures that do not count.
    unsynchronized: BTreeSet<&'a str>,
}

/// Within its range of time, it ends once its last two thirds have reached no new code.
pub(super) fn search(
    options: &Options,
    prepared: &Prepared,
    (suspects, sites): (&[Suspect], &Sites),
    seed: u64,
    (Range { start: least, end: time }, workers): (Range<Duration>, usize),
) -> Result<Searched, Failure> {
    let (api, suite) = (&prepared.api, &options.suite);
    let program = prepared.subject.process(&prepared.gated()?, &[]);
    let begin = Instant::now();
    let worker = || {
        let mut worker = Worker::new(api, &program, suite)?;
        (worker.sites, worker.deadline) = (Some(sites.clone()), begin.checked_add(time.saturating_add(GRACE)));
        Ok::<_, Failure>(worker)
    };
    let mut first = worker()?;
    let calibrated = calibrate(api, &mut first, &|| begin.elapsed() > time / 4);
    first.failure.take().map_or(Ok(()), Err)?;
    if calibrated.makers.is_empty() && !(suite.stop)() {
        let hazard = calibrated.left_out.first().map(|one| format!("; {}: {}", one.name, one.why));
        return Err(unconstructible(api, &hazard.unwrap_or_else(|| "; each attempt failed, blocked or returned null".to_owned())));
    }
    let mut notes = Vec::from_iter(first.has_early_thread.then(|| "a thread that starts before main is not controlled".to_owned()));
    drop(first);
    let (mut campaign, aims) =
        (Campaign::new(api, calibrated, seed), Vec::from_iter(suspects.iter().map(|own| reached::operations(api, own))));
    aims.iter().for_each(|aim| campaign.aim_at(aim));
    let campaign = Mutex::new(Shared { campaign, draws: 0, unjudged: 0, progress: Duration::ZERO, unsynchronized: BTreeSet::new() });
    let is_chosen_by_user = !suite.target.is_dir() || !options.types.is_empty();
    let locked = || campaign.lock().unwrap_or_else(PoisonError::into_inner);
    let concurrent = locked().campaign.concurrent.clone();
    let draw = || {
        let Shared { campaign, draws, progress, .. } = &mut *locked();
        *draws += 1;
        let has_room = options.max_scenarios.map_or(begin.elapsed() < least.max(*progress * 3), |most| *draws <= most);
        (has_room && begin.elapsed() < time && !(suite.stop)()).then(|| campaign.draw())?
    };
    let ended = in_parallel(&vec![(); workers], workers, |()| {
        let (mut worker, mut marks) = (worker()?, sites.marks());
        while let Some(scenario) = worker.failure.is_none().then(draw).flatten() {
            worker.was_judged = false;
            let verdict = judge(api, &scenario, Mode::Concurrent, &mut worker);
            if verdict == Verdict::Passed && !worker.was_judged {
                locked().unjudged += 1;
                continue;
            }
            locked().campaign.count(&scenario, &verdict);
            if std::mem::replace(&mut marks, sites.marks()) < marks && verdict != Verdict::Illegal {
                locked().campaign.vary(&scenario);
                locked().progress = begin.elapsed();
            }
            // A failure that does not count must not become a finding, which would keep its calls from meeting others.
            let counts = |scenario: &Scenario, worker: &Worker<'_>| {
                // A call that has a lock and does not take it was told not to, as by a flag of its constructor.
                let mut unlocked = scenario.concurrent().filter(|call| !api[call.operation].reach.locks);
                let is_suspect = unlocked.any(|call| aims.iter().any(|[leading, _]| leading.contains(&call.operation)));
                let counts = is_chosen_by_user || is_meant_for_threads(prepared, scenario, is_suspect, worker);
                locked().unsynchronized.extend(scenario.concurrent().filter(|_| !counts).map(|call| api[call.operation].short_name()));
                counts
            };
            if matches!(verdict, Verdict::Failed { .. })
                && counts(&scenario, &worker)
                && let Some(finding) = minimize(api, &concurrent, scenario, verdict, &mut worker)
                && counts(&finding.scenario, &worker)
            {
                locked().campaign.add(finding);
            }
        }
        Ok((worker.schedules, worker.failure))
    });
    let (schedules, failures): (Vec<u64>, Vec<_>) = ended.into_iter().collect::<Result<Vec<_>, Failure>>()?.into_iter().unzip();
    let Shared { campaign, unsynchronized, unjudged, .. } = campaign.into_inner().unwrap_or_else(PoisonError::into_inner);
    match failures.into_iter().flatten().next() {
        Some(failure) if campaign.findings.is_empty() => return Err(failure),
        failure => notes.extend(failure.map(|failure| format!("the search ended early: {}", failure.what))),
    }
    let stuck = || format!("{} had no result: an execution hung, died or did not end", counted(unjudged, "scenario"));
    notes.extend((unjudged > 0 && !(suite.stop)()).then(stuck));
    notes.extend((!unsynchronized.is_empty()).then(|| {
        let names = Vec::from_iter(unsynchronized).join(", ");
        format!("these functions have failing scenarios, but may not be meant to be thread-safe (--class reports them): {names}")
    }));
    let called = &campaign.counts.covered;
    let (idle, is_vacuous) = reached::idle(prepared, sites, called);
    let is_reached = |at: &usize| {
        // A side that no operation leads to may run on a thread of the object.
        aims[*at].iter().all(|side| side.is_empty() || !side.is_disjoint(called))
            && [&suspects[*at].place, &suspects[*at].conflict].into_iter().all(|place| reached::has_run(prepared, sites, place))
    };
    let reached = (0..suspects.len()).filter(is_reached).collect();
    let (scenarios, illegal, left_out) = (campaign.counts.explored, campaign.counts.illegal, campaign.left_out());
    Ok(Searched {
        scenarios,
        illegal,
        schedules: schedules.iter().sum(),
        time: begin.elapsed(),
        findings: campaign.findings,
        passed: campaign.passed,
        left_out,
        notes,
        idle,
        is_vacuous,
        reached,
    })
}

/// Whether a thread takes a lock, shares an atomic or leads to a suspect, such as a forgotten lock, and none may begin or end the life of the object.
fn is_meant_for_threads(prepared: &Prepared, scenario: &Scenario, is_suspect: bool, worker: &Worker<'_>) -> bool {
    use EventKind::{Access, CompareAndSwap, Lock, ReadLock, TimedLock, TryLock, TryReadLock};
    let (api, maker) = (&prepared.api, scenario.make.operation);
    let is_doubtful = (api.is_guess(maker) || api[maker].role == Role::Initialize)
        && scenario.concurrent().any(|call| reached::may_be_life_cycle(prepared, &api[call.operation]));
    if is_suspect {
        return !is_doubtful;
    }
    let (Some(plan), orders) = (scenario.plan(api), scenario.orders()) else { return false };
    let synchronizes = |order: &Vec<u8>| {
        let trace = worker.trace(&plan, Mode::Ordered(order, Pace::Settled), 0).unwrap_or_default();
        let mut done = trace.iter().filter_map(|record| if let Record::Done(done) = record { Some(done) } else { None });
        let Some(main) = done.next().map(|first| first.thread) else { return true };
        // An allocator may set the count of references of a new block.
        done.clone().filter(|own| own.thread != main).any(|own| match own.kind.kind() {
            // Stores alone, as of a counter of progress, order nothing.
            Access { rw: Rw::Write, .. } => false,
            CompareAndSwap { .. } | Access { atomic: true, .. } => {
                done.clone().any(|other| other.thread != own.thread && other.range == own.range)
            }
            kind => matches!(kind, Lock | TryLock | TimedLock | ReadLock | TryReadLock),
        })
    };
    !is_doubtful && orders.first().into_iter().chain(orders.last()).any(synchronizes)
}
