//! The search of one type, on several workers.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use scenarios::calls::LeftOut;
use scenarios::scenario::Scenario;
use scenarios::search::{Campaign, Finding, Mode, calibrate, judge, minimize};
use serde::{Deserialize, Serialize};

use super::options::Options;
use super::prepare::{Prepared, unconstructible};
use super::worker::Worker;
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;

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
}

pub(super) fn search(options: &Options, prepared: &Prepared, seed: u64, time: Duration) -> Result<Searched, Failure> {
    let (api, suite) = (&prepared.api, &options.suite);
    let program = prepared.subject.process(&prepared.gated()?, &[]);
    let (begin, mut first) = (Instant::now(), Worker::new(api, &program, suite)?);
    let calibrated = calibrate(api, &mut first, &|| begin.elapsed() > time / 4);
    first.failure.take().map_or(Ok(()), Err)?;
    if calibrated.makers.is_empty() && !(suite.stop)() {
        let hazard = calibrated.left_out.first().map(|one| format!("; {}: {}", one.name, one.why));
        return Err(unconstructible(api, &hazard.unwrap_or_else(|| "; it fails, blocks or gives null with small arguments".to_owned())));
    }
    let mut notes = Vec::from_iter(first.has_early_thread.then(|| "a thread that starts before main is not controlled".to_owned()));
    drop(first);
    let campaign = Mutex::new((Campaign::new(api, calibrated, seed), 0));
    let locked = || campaign.lock().unwrap_or_else(PoisonError::into_inner);
    let concurrent = locked().0.concurrent.clone();
    let draw = || {
        let (campaign, count) = &mut *locked();
        *count += 1;
        let has_room = options.max_scenarios.is_none_or(|most| *count <= most);
        (has_room && begin.elapsed() < time && !(suite.stop)()).then(|| campaign.draw())?
    };
    let ended = in_parallel(&vec![(); suite.jobs.max(1)], suite.jobs, |()| {
        let mut worker = Worker::new(api, &program, suite)?;
        while let Some(scenario) = worker.failure.is_none().then(draw).flatten() {
            let verdict = judge(api, &scenario, Mode::Concurrent, &mut worker);
            locked().0.count(&scenario, &verdict);
            if let Some(finding) = minimize(api, &concurrent, scenario, verdict, &mut worker) {
                locked().0.add(finding);
            }
        }
        Ok((worker.schedules, worker.failure))
    });
    let (schedules, failures): (Vec<u64>, Vec<_>) = ended.into_iter().collect::<Result<Vec<_>, Failure>>()?.into_iter().unzip();
    let (campaign, _) = campaign.into_inner().unwrap_or_else(PoisonError::into_inner);
    match failures.into_iter().flatten().next() {
        Some(failure) if campaign.findings.is_empty() => return Err(failure),
        failure => notes.extend(failure.map(|failure| format!("the search ended early: {}", failure.what))),
    }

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
    })
}
