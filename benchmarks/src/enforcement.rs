//! What enforced properties cost: time with readers and writers, memory with short-lived objects, and both in an unmodified pbzip2.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::child::Child;
use crate::measure::{Cost, alternate, ratio};
use crate::real::{corpus, pbzip2};
use crate::session::{Environment, LIMIT, Problems, bundled, difference};
use crate::table::{Table, or_dash};

/// The paper's overhead over no synchronization.
const MOST_RATIO: f64 = 1.12;
/// What a hundred times as many objects may add, in KiB.
const MOST_GROWTH: u64 = 512;
const ROUNDS: usize = 7;

struct Bench<'a> {
    environment: &'a Environment,
    folder: PathBuf,
    problems: Vec<String>,
}

/// Prints three tables.
pub fn run(environment: &Environment) -> Result<Problems> {
    let mut bench = Bench { environment, folder: environment.folder("properties")?, problems: Vec::new() };
    for part in [Bench::readers_and_writers, Bench::objects, Bench::pbzip2] {
        println!("{}", part(&mut bench)?);
    }
    Ok(bench.problems)
}

impl Bench<'_> {
    fn compiled(&self, name: &str) -> Result<PathBuf> {
        let compiler = self.environment.atomfix(&self.folder, "cc").args(["-O2", "-g", "-pthread", "-o", name]);
        compiler.arg(bundled("properties").join(name).with_extension("c")).succeed()?;
        Ok(self.folder.join(name))
    }

    fn enforced(&self, program: &Path, property: &str, flags: &[&str]) -> Result<PathBuf> {
        let output = program.with_extension(format!("monitored{}", flags.concat()));
        let command =
            self.environment.atomfix(&self.folder, "enforce").arg(program).arg("--property").arg(bundled("properties").join(property));
        command.args(flags).arg("-o").arg(&output).succeed()?;
        Ok(output)
    }

    /// For each command: its median cost, and the largest number that it printed last.
    fn compare<W, const N: usize>(&self, ways: &[W; N], command: impl Fn(&W) -> Child) -> Result<Vec<(Cost, Option<u64>)>> {
        let mut printed = [None; N];
        let costs = alternate(ROUNDS, &Vec::from_iter(0..N), |&way| {
            let end = command(&ways[way]).succeed()?;
            printed[way] = end.stdout.lines().chain(end.stderr.lines()).last().map(str::parse::<u64>).transpose()?.max(printed[way]);
            Ok(end.into())
        })?;
        Ok(costs.into_iter().zip(printed).collect())
    }

    fn expect(&mut self, holds: bool, problem: &str) {
        self.problems.extend((!holds).then(|| problem.to_owned()));
    }

    /// The paper's 50 threads take 44 ms without synchronization and eleven times as long with one mutex, which suggests appenders that
    /// wait. The first workload is modeled on that; the last, in which nothing waits, is the worst case.
    fn readers_and_writers(&mut self) -> Result<Table> {
        let plain = self.compiled("category")?;
        let enforced = self.enforced(&plain, "../../docs/examples/readers.prop", &[])?;
        let ways = [("none", &plain, "none"), ("property", &enforced, "none"), ("mutex", &plain, "mutex"), ("rwlock", &plain, "rwlock")];
        let mut table = Table::new(["appender waits (us)", "synchronization", "ms", "ratio", "torn lines"]);
        for (operations, latency, target) in [("40", "1000", Some(MOST_RATIO)), ("200", "100", None), ("4000", "0", None)] {
            let results = self.compare(&ways, |(_, program, locking)| Child::new(program, LIMIT).args([locking, operations, latency]))?;
            let relative = |cost: &Cost| ratio(cost.wall, results[0].0.wall);
            for ((name, ..), (cost, torn)) in ways.iter().zip(&results) {
                table.row([latency.to_owned(), (*name).to_owned(), milliseconds(cost), format!("{:.2}", relative(cost)), or_dash(*torn)]);
            }
            self.expect(results[1].1 == Some(0), "the reader/writer property let a writer in");
            self.expect(target.is_none_or(|most| relative(&results[1].0) <= most), "the reader/writer property costs more than 12%");
        }
        Ok(table)
    }

    fn objects(&mut self) -> Result<Table> {
        let plain = self.compiled("objects")?;
        let enforced = self.enforced(&plain, "objects.prop", &[])?;
        let (mut table, mut peaks) =
            (Table::new(["objects", "peak KiB, original", "peak KiB, enforced", "added ns per object"]), Vec::new());
        for count in [100_000, 1_000_000, 10_000_000u32] {
            let run = |program| Child::new(program, LIMIT).arg(count.to_string()).succeed();
            let (before, after) = (run(&plain)?, run(&enforced)?);
            let added = (after.cpu.saturating_sub(before.cpu) / count).as_nanos();
            table.row([count.to_string(), before.stdout.trim().to_owned(), after.stdout.trim().to_owned(), added.to_string()]);
            peaks.push(after.stdout.trim().parse::<u64>()?);
        }
        self.expect(peaks[2] <= peaks[0] + MOST_GROWTH, "memory grows with the number of objects");
        Ok(table)
    }

    fn pbzip2(&mut self) -> Result<Table> {
        let (original, data) = (pbzip2::build(self.environment)?, corpus::file(&self.environment.work, 8)?);
        let (watched, enforced) =
            (self.enforced(&original, "pbzip2.prop", &["--report-only"])?, self.enforced(&original, "pbzip2.prop", &[])?);
        let ways = [("original", &original), ("report only", &watched), ("enforced", &enforced)];
        let packed = |program: &Path| program.with_added_extension("bz2");
        let results =
            self.compare(&ways, |(_, program)| Child::new(program, LIMIT).args(["-p8", "-k", "-c"]).arg(&data).stdout(&packed(program)))?;
        let mut table = Table::new(["pbzip2 -p8", "ms", "peak MiB", "most threads in libbz2"]);
        for ((name, _), (cost, most)) in ways.iter().zip(&results) {
            table.row([(*name).to_owned(), milliseconds(cost), (cost.memory >> 20).to_string(), or_dash(*most)]);
        }
        self.expect(results[1].1 > Some(2), "pbzip2 kept the property without enforcement");
        self.expect(results[2].1 == Some(2), "pbzip2 did not run exactly two compressors at a time");
        self.problems.extend(difference(&packed(&original), &packed(&enforced))?);
        Ok(table)
    }
}

fn milliseconds(cost: &Cost) -> String {
    format!("{:.1}", 1000.0 * cost.wall.as_secs_f64())
}
