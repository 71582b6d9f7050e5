//! The command `real`: what its programs share once they are profiled. Each step prints what it has found.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Result;

use super::{memcached, pbzip2, zstd};
use crate::measure::{Cost, alternate, mebibytes, ratio};
use crate::session;
use crate::session::{Environment, Problems, chosen, difference, noted};
use crate::table::Table;

/// The arguments of `real`.
#[derive(clap::Args)]
pub struct Options {
    /// Do the same steps on little data
    #[arg(long)]
    pub(super) short: bool,
    /// Measure each piece of work this often
    #[arg(long, default_value_t = 5)]
    pub(super) rounds: usize,
    /// Programs to take: memcached, memcached-production, pbzip2, zstd; all if none is named, but for the second with --short
    names: Vec<String>,
}

/// Takes the programs through the chain.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    type Benchmark = fn(&Environment, &Options) -> Result<Problems>;
    let all: [(&str, Benchmark); 4] = [
        ("pbzip2", pbzip2::run),
        ("zstd", zstd::run),
        ("memcached", |environment, options| memcached::run(environment, options, memcached::Make::Debug)),
        ("memcached-production", |environment, options| memcached::run(environment, options, memcached::Make::Production)),
    ];
    let mut problems = Vec::new();
    for (name, benchmark) in chosen(all, &options.names, |(name, _)| name)? {
        // The short form is a test of the chain, which takes the other build of the same program through it.
        if !(options.short && options.names.is_empty() && name == "memcached-production") {
            let found = noted(&mut problems, name, benchmark(environment, options));
            problems.extend(found.into_iter().flatten().map(|problem| format!("{name}: {problem}")));
        }
    }
    Ok(problems)
}

/// A program and its hardened build.
pub(super) struct Chain {
    pub original: PathBuf,
    pub hardened: PathBuf,
    /// What did not hold.
    pub problems: Problems,
}

impl Chain {
    /// Hardens a program that has a profile.
    pub(super) fn harden(environment: &Environment, title: &str, original: PathBuf) -> Result<Self> {
        let (began, hardened) = (Instant::now(), environment.harden(&original)?);
        let (seconds, locks) = (began.elapsed().as_secs_f64(), session::plan(&original)?.locks);
        let pairs: usize = locks.iter().map(|lock| lock.pairs.len()).sum();
        println!("{title}: {} locks keep {pairs} pairs; inferred and hardened in {seconds:.1} s", locks.len());
        Ok(Self { original, hardened, problems: Vec::new() })
    }

    /// Notes something that must hold for the hardened build, and why it does not.
    pub(super) fn verify(&mut self, what: &str, problem: Option<String>) {
        let problem = problem.map(|problem| format!("{what}: {problem}"));
        println!("  {:8}{}", if problem.is_some() { "FAILED" } else { "ok" }, problem.as_deref().unwrap_or(what));
        self.problems.extend(problem);
    }

    /// Prints what each piece of work costs both builds.
    pub(super) fn measure(&self, rounds: usize, works: &[(&str, Work<'_>)]) -> Result<()> {
        let mut table = Table::new(["work", "build", "seconds", "ratio", "CPU s", "ratio", "MiB", "ratio"]);
        for (name, work) in works {
            let costs = alternate(rounds, &[&self.original, &self.hardened], |build| work(build))?;
            let (base, name) = (costs[0], format!("{name} (median of {rounds})"));
            for (name, build, cost) in [(&*name, "original", base), ("", "hardened", costs[1])] {
                let [wall, cpu] = [cost.wall, cost.cpu].map(|time| format!("{:.3}", time.as_secs_f64()));
                let ratios = [ratio(cost.wall, base.wall), ratio(cost.cpu, base.cpu), mebibytes(cost.memory) / mebibytes(base.memory)];
                let (ratios, memory) = (ratios.map(|ratio| format!("{ratio:.2}")), format!("{:.1}", mebibytes(cost.memory)));
                table.row([name, build, &wall, &ratios[0], &cpu, &ratios[1], &memory, &ratios[2]]);
            }
        }
        println!("\n{table}");
        Ok(())
    }

    /// Verifies and measures a compressor. `compress` reads `data`, and `expand` writes that again to `unpacked`.
    pub(super) fn round_trip(mut self, rounds: usize, [data, unpacked]: [&Path; 2], [compress, expand]: [Work<'_>; 2]) -> Result<Problems> {
        compress(&self.hardened)?;
        expand(&self.hardened)?;
        self.verify(&format!("compress and expand {}", data.file_name().unwrap_or_default().display()), difference(data, unpacked)?);
        expand(&self.original)?;
        self.verify("the original expands what the hardened build compressed", difference(data, unpacked)?);
        self.measure(rounds, &[("compress", compress), ("expand", expand)])?;
        Ok(self.problems)
    }
}

/// Runs a build once.
type Work<'a> = &'a dyn Fn(&Path) -> Result<Cost>;
