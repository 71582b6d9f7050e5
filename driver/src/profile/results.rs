//! The directed runs of `check --swap`, in the JSON and JUnit forms of `check`.

use std::path::Path;
use std::time::Duration;

use model::prediction::trap::Trap;
use model::report::{Build, CheckResult, Coverage, Failure as Reported, FailureKind, Report};
use profiler::run::Ending;
use report::{Finding, Search};

use super::options::Options;
use super::positions::Positions;
use super::stage::Profiled;
use crate::base::error::Failure;
use crate::base::input;
use crate::json_report;

const NOTE: &str = "real threads leave no schedule to replay";

/// Writes the result of a profile with directed runs, which took `time`, to the files that are named. A run counts as a schedule.
pub fn write_results(
    options: &Options,
    profiled: &Profiled,
    time: Duration,
    json: Option<&Path>,
    junit: Option<&Path>,
) -> Result<(), Failure> {
    if json.is_none() && junit.is_none() {
        return Ok(());
    }
    let search = summary(options, profiled, time);
    let Search { schedules, seconds, .. } = search;
    let reported = |finding: &Finding| {
        let Finding { kind, message, location, count, details, .. } = finding.clone();
        Reported { kind, message, location, schedule: String::new(), violations: details, count, first: None }
    };
    let result = CheckResult {
        program: search.program.clone(),
        build: Build::Original,
        strategy: "assetfuzzer".to_owned(),
        schedules,
        complete: false,
        coverage: Coverage::Sampled(schedules),
        abandoned: 0,
        cut: 0,
        diverged: 0,
        failures: search.failures.iter().map(reported).collect(),
        estimate: None,
        outcomes: Vec::new(),
        reads_from: None,
        interleaved: Vec::new(),
        seconds,
        schedules_per_second: schedules as f64 / seconds,
        notes: search.notes.clone(),
    };
    let written = json_report::write(json, &Report::new(vec![result]), &[model::memory::MemoryModel::Sequential]);
    written.and(junit.map_or(Ok(()), |path| input::write(path, report::junit(&search, None).as_bytes())))
}

/// What reports show of a profile with directed runs, which took `time`.
#[must_use]
pub fn summary(options: &Options, profiled: &Profiled, time: Duration) -> Search {
    let schedules = u64::from(profiled.tally.runs());
    Search {
        program: options.program.display().to_string(),
        schedules,
        coverage: Coverage::Sampled(schedules).to_string(),
        complete: false,
        seconds: time.as_secs_f64(),
        notes: vec![NOTE.to_owned()],
        outcomes: Vec::new(),
        failures: findings(profiled),
    }
}

/// One for each directed run that failed, and one for each ending of observing runs.
fn findings(Profiled { tally, fuzzed, program, .. }: &Profiled) -> Vec<Finding> {
    let positions = Positions::new(program);
    let finding = |ending: Ending, traps: &[Trap], count: usize| Finding {
        kind: match ending {
            Ending::Signal(_) => FailureKind::Signal,
            Ending::TimedOut => FailureKind::StepLimit,
            Ending::Differs { .. } => FailureKind::OutputMismatch,
            Ending::UsedAfterFree => FailureKind::UseAfterFree,
            Ending::Passed | Ending::Status(_) | Ending::Interrupted => FailureKind::ExitStatus,
        },
        message: format!("the command failed ({ending})"),
        location: traps.first().map_or_else(|| "?".to_owned(), |trap| positions.of(trap.first)),
        count: count as u64,
        details: traps.iter().map(|trap| positions.pause(trap)).collect(),
        replay: String::new(),
        timeline: Vec::new(),
    };
    let directed = |ending: Ending| fuzzed.failures.iter().filter(|(own, _)| *own == ending).count();
    let observing = tally.failed.iter().map(|(&ending, &all)| finding(ending, &[], (all as usize).saturating_sub(directed(ending))));
    fuzzed.failures.iter().map(|(ending, traps)| finding(*ending, traps, 1)).chain(observing.filter(|finding| finding.count > 0)).collect()
}
