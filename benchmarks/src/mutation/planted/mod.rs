//! Plants bugs in Debian's source packages, and gives ThreadSanitizer and `atomfix test` the same processor time on the packages' own tests.
//!
//! `catalog` lists the packages, and `tools` builds and runs them. `ranks` looks for the same bugs among the suspects.
//! Each result is kept in a file, so a run goes on where the last one stopped.

mod catalog;
mod ranks;
mod tools;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};

use self::catalog::{PACKAGES, Package};
use self::tools::{Builds, Reports};
use crate::journal::kept;
use crate::session::{Environment, Problems, chosen};
use crate::table::Table;

/// The unmutated package gets this many runs, so that what is wrong with it anyway is known.
const BASELINE: u32 = 6;

/// The arguments of `planted`.
#[derive(clap::Args)]
pub struct Options {
    /// Give `atomfix test` this --timeout for each bug
    #[arg(long, default_value_t = 10)]
    seconds: u32,
    /// Plant at most so many bugs in a package
    #[arg(long, default_value_t = 14)]
    most: usize,
    /// Rank each bug among the suspects of --coverage, in place of the comparison
    #[arg(long)]
    suspects: bool,
    /// Packages to take: nng, libuv, zstd, leveldb, zeromq; all if none is named
    names: Vec<String>,
}

/// What the two tools report of one bug.
struct Compared {
    name: String,
    file: &'static str,
    sanitized: Reports,
    explored: Reports,
}

/// Prints a line for each bug, and the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let packages = chosen(&PACKAGES, &options.names, |package| package.name)?;
    if options.suspects {
        let ranked = |own: &Package| Ok((own.name, ranks::measure(environment, own, options).context(own.name)?));
        return Ok(ranks::report(&packages.into_iter().map(ranked).collect::<Result<Vec<_>>>()?));
    }
    let mut table = Table::new(["package", "planted", "ThreadSanitizer", "atomfix test", "as a failure", "only ThreadSanitizer"]);
    let mut all = Vec::new();
    for package in packages {
        let compared = compare(environment, package, options).with_context(|| package.name)?;
        table.row(row(package.name, &compared));
        all.extend(compared);
    }
    table.row(row("all", &all));
    let [_, theirs, ours, ..] = counts(&all);
    let mut problems: Vec<String> =
        all.iter().filter(|bug| bug.is_missed()).map(|bug| format!("{}: only ThreadSanitizer reports it", bug.name)).collect();
    problems
        .extend((5 * ours < 6 * theirs).then(|| format!("atomfix reports {ours} bugs, not a fifth more than ThreadSanitizer's {theirs}")));
    print!("\n{table}");
    Ok(problems)
}

fn compare(environment: &Environment, package: &Package, options: &Options) -> Result<Vec<Compared>> {
    let builds = Builds::open(environment, package)?;
    let (candidates, results) = (&builds.candidates, environment.folder(&format!("planted/{}/results-{}", package.name, options.seconds))?);
    builds.plant_in_both()?;
    let executed = kept(&builds.folder.join("executed.json"), || builds.executed())?;
    let known: [Reports; 2] = kept(&results.join("unmutated.json"), || {
        // The first search also makes the gated builds, which is not search time.
        builds.explore(None, 1, 0)?;
        let mut explored = Reports::default();
        for seed in 0..BASELINE {
            explored.add(builds.explore(None, options.seconds, seed)?);
        }
        Ok([builds.sanitize(None, explored.cpu, |_| false)?, explored])
    })?;
    let mut all = Vec::new();
    for &number in executed.iter().take(options.most) {
        let name = &candidates[number].name;
        let [sanitized, explored] = kept(&results.join(format!("{number}-{name}.json")), || {
            let explored = builds.explore(Some(number), options.seconds, 0)?.beyond(&known[1]);
            // A search that fails ends early, which must not shorten ThreadSanitizer's time.
            let cpu = explored.cpu.max(known[1].cpu / BASELINE);
            Ok([builds.sanitize(Some(number), cpu, |reports| !reports.beyond(&known[0]).is_empty())?.beyond(&known[0]), explored])
        })?;
        let name = format!("{} {name}", package.name);
        println!("{name}: ThreadSanitizer {}; atomfix {}", told(&sanitized), told(&explored));
        all.push(Compared { name, file: candidates[number].file, sanitized, explored });
    }
    drop_common_reports(&mut all, |bug| [&mut bug.sanitized, &mut bug.explored]);
    drop_common_reports(&mut all, |bug| [&mut bug.explored, &mut bug.sanitized]);
    Ok(all)
}

/// What a tool reports for bugs in two files may be the package's own, which the unmutated runs have missed. So it does not count, unless
/// the other tool reports that bug too.
fn drop_common_reports(bugs: &mut [Compared], tools: fn(&mut Compared) -> [&mut Reports; 2]) {
    let mut files = BTreeMap::<String, BTreeSet<&str>>::new();
    for bug in bugs.iter_mut() {
        let (file, [own, _]) = (bug.file, tools(bug));
        own.races.iter().chain(&own.failures).for_each(|report| _ = files.entry(report.clone()).or_default().insert(file));
    }
    for [own, _] in bugs.iter_mut().map(tools).filter(|[_, other]| other.is_empty()) {
        [&mut own.races, &mut own.failures].into_iter().for_each(|reports| reports.retain(|report| files[report].len() == 1));
    }
}

fn told(reports: &Reports) -> String {
    format!("{} races, {} failures in {:.1} s", reports.races.len(), reports.failures.len(), reports.cpu.as_secs_f64())
}

impl Compared {
    fn is_missed(&self) -> bool {
        !self.sanitized.is_empty() && self.explored.is_empty()
    }
}

fn counts(bugs: &[Compared]) -> [usize; 5] {
    let columns: [fn(&Compared) -> bool; 5] = [
        |_| true,
        |bug| !bug.sanitized.is_empty(),
        |bug| !bug.explored.is_empty(),
        |bug| !bug.explored.failures.is_empty(),
        Compared::is_missed,
    ];
    columns.map(|counts| bugs.iter().filter(|bug| counts(bug)).count())
}

fn row(name: &str, bugs: &[Compared]) -> Vec<String> {
    [name.to_owned()].into_iter().chain(counts(bugs).map(|count| count.to_string())).collect()
}
