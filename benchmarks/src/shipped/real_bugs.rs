//! The command for real bugs: hardens each unmodified package once by its own tests, and once with `fix` under the load. Then each
//! file gets the load.
//!
//! A bug that stays is a result. It is an error if atomfix fails, or if the load cannot tell: it fails serially, or never.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use model::plan::Class;

use super::catalog::Package;
use super::load::{FEWEST_RUNS, Load, Rate};
use super::real_catalog::BUGS;
use super::tree::{Tree, Variant};
use super::trial::Flags;
use crate::measure::{alternate, ratio};
use crate::session;
use crate::session::{Environment, LIMIT, Problems, chosen, noted};
use crate::table::Table;

/// Each load takes a fraction of a second.
const HANG: Duration = Duration::from_secs(20);
/// The hardened file gets so many runs, unless a fifth of them have failed. A precaution can make a bug too rare for fewer to show it.
const HARDENED_RUNS: u32 = 5 * FEWEST_RUNS;
const TIMED_ROUNDS: usize = 5;
const HEAD: [&str; 11] = [
    "package",
    "original fails",
    "hardened fails",
    "bug",
    "repairs",
    "profile+harden",
    "its CPU time",
    "serial load",
    "fixed fails",
    "fix",
    "its serial load",
];

/// Prints the table of the named packages, or of all.
pub fn real_bugs(environment: &Environment, names: &[String]) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(HEAD), Vec::new());
    for package in chosen(&BUGS, names, |package| package.name)? {
        println!("measuring {}", package.name);
        noted(&mut problems, package.name, row(environment, package).map(|row| table.row(row)));
    }
    print!("\n{table}");
    Ok(problems)
}

fn row(environment: &Environment, package: &Package) -> Result<[String; HEAD.len()]> {
    let tree = Tree::open(environment, package)?;
    let variant = tree.unmutated()?;
    let build = Flags::Default.build(&variant);
    let loads = || [&variant.original(), &build].map(|build| Load::new(&tree, build, HANG));
    let ([original, hardened], serial) = (loads(), loads().map(Load::serial));

    serial[0].cost().context("the load fails without concurrency")?;
    let before = original.rate(Rate { wrong: FEWEST_RUNS, runs: FEWEST_RUNS })?;
    ensure!(before.wrong > 0, "the original never fails the load");

    let took = variant.step(Flags::Default.name(), LIMIT)?.succeeded();
    let took = took.with_context(|| format!("profile or harden failed; the logs are in {}", build.display()))?;
    let plan = session::plan_in(&build)?;

    let after = hardened.rate(Rate { wrong: FEWEST_RUNS, runs: HARDENED_RUNS })?;
    let costs = alternate(TIMED_ROUNDS, &serial, Load::cost)?;
    let [fixed, fix_time, fixed_cost] = hotfix(&tree, &variant, &serial[0])?;
    Ok([
        package.name.to_owned(),
        format!("{}/{}", before.wrong, before.runs),
        format!("{}/{}", after.wrong, after.runs),
        if after.wrong == 0 { "gone" } else { "left" }.to_owned(),
        plan.of_class(Class::Repair).count().to_string(),
        format!("{:.0} s", took.wall.as_secs_f64()),
        format!("{:.0} s", took.cpu.as_secs_f64()),
        format!("{:.2}", ratio(costs[1].cpu, costs[0].cpu)),
        fixed,
        fix_time,
        fixed_cost,
    ])
}

/// The last three columns. `original` is its serial load.
fn hotfix(tree: &Tree<'_>, variant: &Variant, original: &Load) -> Result<[String; 3]> {
    let build = variant.folder.join("fixed");
    let took = variant.step("fixed", LIMIT)?.succeeded().with_context(|| format!("fix failed; its log is in {}", build.display()))?;
    let (load, time) = (Load::new(tree, &build, HANG), format!("{:.0} s", took.wall.as_secs_f64()));
    if !load.has_file() {
        return Ok(["no file".to_owned(), time, "-".to_owned()]);
    }
    let (after, serial) = (load.rate(Rate { wrong: FEWEST_RUNS, runs: HARDENED_RUNS })?, load.serial());
    let costs = alternate(TIMED_ROUNDS, &[original, &serial], |load| load.cost())?;
    Ok([format!("{}/{}", after.wrong, after.runs), time, format!("{:.2}", ratio(costs[1].cpu, costs[0].cpu))])
}
