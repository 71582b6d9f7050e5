//! Runs the fault campaign on kernels. A complete `check` of the unmodified build gives the valid outputs. The FIXED variant must always
//! pass. The original may also fail the assertion in its `expect.toml`, but may not hang: that would look like a hang in injected locks.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};
use model::report::FailureKind;

use super::{Campaign, Judge, LIMIT, Tally};
use crate::child::Child;
use crate::expect::Kernel;
use crate::score::check;

/// Ends an exploration that hangs.
const EXPLORE_LIMIT: Duration = Duration::from_secs(100);

/// Both variants of a kernel.
pub(super) fn kernel(campaign: &mut Campaign<'_>, kernel: &Kernel) -> Result<Vec<Tally>> {
    let failure = kernel.expectation.failure.as_ref().map(|failure| failure.kind);
    let mut tallies = vec![variant(campaign, kernel, &format!("{}.fixed", kernel.name), &["-DFIXED"])?];
    if matches!(failure, None | Some(FailureKind::Assert)) {
        tallies.push(variant(campaign, kernel, &kernel.name, &[])?);
    }
    Ok(tallies)
}

/// The original has no `flags`.
fn variant(campaign: &mut Campaign<'_>, kernel: &Kernel, name: &str, flags: &[&str]) -> Result<Tally> {
    let (atomfix, folder, arguments) = (&campaign.environment.atomfix, campaign.scratch.join(name), &kernel.expectation.arguments.check);
    let may_fail = flags.is_empty() && kernel.expectation.failure.is_some();
    campaign.examine(name, || {
        fs::create_dir_all(&folder)?;
        kernel.compile(atomfix, &folder, name, flags)?;
        let results = outcomes(atomfix, &folder, name, arguments)?;
        let judge: Judge<'_> = Box::new(move |program, options| {
            let end = Child::new(program, LIMIT).args(arguments).env("ATOMFIX_OPTIONS", options).run()?;
            let passes_as_known = end.status.success() && results.contains(&end.stdout);
            let fails_as_known = may_fail && end.stderr.contains("Assertion") && !end.timed_out();
            let wrong =
                || if end.timed_out() { "hangs".to_owned() } else { format!("{}: {}{}", end.status, end.stdout, end.stderr.trim()) };
            Ok((!passes_as_known && !fails_as_known).then(wrong))
        });
        Ok((folder.join(name), judge))
    })
}

/// What passing executions of an untouched build print.
fn outcomes(atomfix: &Path, folder: &Path, program: &str, arguments: &[String]) -> Result<BTreeSet<String>> {
    let report = check(atomfix, folder, program, EXPLORE_LIMIT, "--outcomes", arguments)?;
    let complete = report.results.iter().all(|result| result.complete);
    ensure!(complete, "{program} was not explored completely, so its results are not known");
    Ok(report.results.into_iter().flat_map(|result| result.outcomes).map(|outcome| outcome.text).collect())
}
