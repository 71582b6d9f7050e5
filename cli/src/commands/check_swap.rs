//! `atomfix check --swap`: AssetFuzzer on real threads, while a command uses the program.

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use driver::Failure;
use driver::check::Method;
use driver::profile::{Fuzzing, Options};

use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

/// The runs that candidates are predicted from.
const OBSERVED: u32 = 2;

pub(super) fn run(check: driver::check::Options, junit: Option<&Path>, detail: Detail) -> anyhow::Result<ExitCode> {
    if check.prediction.is_none_or(|prediction| prediction.method != Method::AssetFuzzer) {
        return Err(Failure::usage("--swap: only assetfuzzer runs on real threads", "add `--strategy assetfuzzer`").into());
    }
    check.json.as_deref().into_iter().chain(junit).try_for_each(driver::refuse_unwritable)?;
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
    let profiled = progress::shown(|observer| driver::profile(&options, observer)).map_err(interruption::explain)?;
    if profiled.tally.observations.passing().next().is_some() {
        render::fuzzed::show(&options, &profiled, detail);
    }
    profiled.stored.clone()?;
    driver::profile::write_results(&options, &profiled, started.elapsed(), check.json.as_deref(), junit)?;
    let clean = if interruption::requested() { Exit::Interrupted } else { Exit::Clean };
    Ok(if profiled.tally.failed.is_empty() { clean } else { Exit::Found }.into())
}
