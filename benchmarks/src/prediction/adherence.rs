//! Counts the directed runs that reach their target interleaving, over all kernels that have a failure.

use std::path::Path;

use anyhow::{Context, Result};

use super::equivalents::check;
use crate::expect;
use crate::table::Table;

const STRATEGIES: [&str; 4] = ["penelope", "assetfuzzer", "racefuzzer", "predict"];

pub(super) fn table(atomfix: &Path) -> Result<Table> {
    let kernels: Vec<_> = expect::kernels()?.into_iter().filter(|kernel| kernel.expectation.failure.is_some()).collect();
    // Kernels that failed; runs that reached their interleaving, were directed, and failed on the way.
    let mut sums = [[0; 4]; STRATEGIES.len()];
    for kernel in &kernels {
        let folder = tempfile::tempdir()?;
        kernel.compile(atomfix, folder.path(), "app", &[])?;
        for (strategy, sum) in STRATEGIES.iter().zip(&mut sums) {
            let result = check(atomfix, folder.path(), &["--strategy", strategy], &kernel.expectation.arguments.check)?;
            let note =
                result.notes.iter().find_map(|note| note.strip_prefix("tried ")?.split_once(';')).context("no note on predictions")?;
            let counts = [u32::from(!result.failures.is_empty())].into_iter().chain(note.1.split(' ').filter_map(|word| word.parse().ok()));
            sum.iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
        }
    }
    let mut table = Table::new(["strategy", "kernels that failed", "directed runs", "reached their interleaving", "failed on the way"]);
    for (strategy, [failed, reached, directed, early]) in STRATEGIES.into_iter().zip(sums) {
        let share = |count: u32| format!("{:.1}%", 100.0 * f64::from(count) / f64::from(directed));
        table.row([strategy.to_owned(), format!("{failed}/{}", kernels.len()), directed.to_string(), share(reached), share(early)]);
    }
    Ok(table)
}
