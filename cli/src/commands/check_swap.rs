//! `atomfix check --swap`: records a server's clients, or else runs AssetFuzzer on real threads while a command uses the program.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use driver::check::Method;
use driver::profile::{Fuzzing, Options};
use driver::{Event, Failure, servers};
use explorer::select::config::Name;

use super::shared::Reports;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

/// The runs that candidates are predicted from.
const OBSERVED: u32 = 2;

/// The time for a server, whose schedules are too many to end.
const TIME: Duration = Duration::from_secs(60);

/// Puts the recorded clients in the place of their command. False if real threads have to be paused instead.
pub(super) fn record(check: &mut driver::check::Options) -> anyhow::Result<bool> {
    match check.prediction.as_ref().map(|prediction| prediction.method) {
        Some(Method::AssetFuzzer) => return Ok(false),
        None if check.strategy == Name::Portfolio => {}
        _ => return Err(Failure::usage("--swap: a server has a search of its own", "leave out --strategy, or choose assetfuzzer").into()),
    }
    interruption::catch()?;
    let recorded = progress::shown(|observer| {
        let servers = servers::record(&check.program, &check.arguments, check.timeout.unwrap_or(TIME).max(TIME), check.stop, observer)
            .map_err(|failure| Failure { next: failure.next + "; for any other program, add `--strategy assetfuzzer`", ..failure })?;
        Ok(servers::busiest(servers, observer)
            .inspect_err(|why| observer(Event::Warning(&format!("{}; its real threads are paused instead", why.what)))))
    });
    check.timeout = check.timeout.or(check.max_schedules.is_none().then_some(TIME));
    Ok(recorded.map_err(interruption::explain)?.map(|arguments| check.arguments = arguments).is_ok())
}

pub(super) fn run(check: driver::check::Options, reports: &Reports, detail: Detail) -> anyhow::Result<ExitCode> {
    reports.refuse_unwritable()?;
    let started = Instant::now();
    let options = Options {
        arguments: check.arguments,
        swap: true,
        runs: Some(OBSERVED),
        seed: Some(check.seed),
        fuzzing: Some(Fuzzing { runs: check.max_schedules, time: check.timeout, until_failure: check.until_failure }),
        interrupt: interruption::catch()?,
        ..Options::new(check.program)
    };
    let profiled = progress::interruptible(|observer| driver::profile(&options, observer))?;
    if profiled.tally.observations.passing().next().is_some() {
        render::fuzzed::show(&options, &profiled, detail);
    }
    profiled.stored.clone()?;
    let written = driver::profile::write_results(&options, &profiled, started.elapsed(), reports.json.as_deref(), reports.junit.as_deref());
    written.and(reports.write_bugs(|| {
        let search = driver::profile::summary(&options, &profiled, started.elapsed());
        report::Subject { name: search.program.clone(), before: Some(search), ..report::Subject::default() }
    }))?;
    let clean = if interruption::requested() { Exit::Interrupted } else { Exit::Clean };
    Ok(if profiled.tally.failed.is_empty() { clean } else { Exit::Found }.into())
}
