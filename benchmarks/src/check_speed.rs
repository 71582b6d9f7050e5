//! How many schedules a second `check` explores on the kernels, and what partial order reduction saves.
//!
//! The second table has programs with a known number of classes of schedules, explored by `dpor`, by sleep sets, and with
//! nothing left out. Times are of the whole command, start included, when all is built.

use std::fs;

use anyhow::{Context, Result};

use crate::expect::{self, Kernel};
use crate::measure::median;
use crate::session::{Environment, Problems, noted};
use crate::table::{Table, or_dash};

/// A program, how many threads it has beside the initial one, and how many executions an optimal search takes.
#[derive(Clone, Copy, Debug)]
struct Program {
    /// For people.
    name: &'static str,
    source: &'static str,
    /// Threads that lock, or that read.
    threads: u32,
    /// Classes of schedules.
    classes: u64,
    /// Seconds that the faster of GenMC 0.11 and Nidhugg 0.4 takes for the same on two cores, whole process, as published beside our targets.
    others: Option<f64>,
}

const LOCKS: &str = include_str!("../../cli/tests/litmus/lock_increments.c");
const READERS: &str = include_str!("../../cli/tests/litmus/readers.c");

const fn locks(threads: u32, classes: u64, others: Option<f64>) -> Program {
    Program { name: "lock increments", source: LOCKS, threads, classes, others }
}

const fn readers(threads: u32, classes: u64, others: Option<f64>) -> Program {
    Program { name: "readers", source: READERS, threads, classes, others }
}

/// The programs.
const PROGRAMS: [Program; 10] = [
    locks(2, 2, None),
    locks(3, 6, None),
    locks(4, 24, None),
    locks(5, 120, None),
    locks(6, 720, Some(0.078)),
    locks(7, 5040, Some(0.36)),
    readers(2, 4, None),
    readers(4, 16, None),
    readers(8, 256, None),
    readers(14, 16_384, Some(0.75)),
];

/// The searches, the one that is judged first.
const SEARCHES: [&str; 3] = ["dpor", "sleep", "unpruned"];

/// What a search took.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
struct Explored {
    /// Seconds of the whole command, by which searches are ordered.
    seconds: f64,
    /// Executions, those included that were begun in vain.
    executions: u64,
    /// Whether they are all there are.
    complete: bool,
}

/// Prints both tables, from medians of so many rounds.
pub fn run(environment: &Environment, rounds: usize) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(["kernel", "schedules", "a second"]), Vec::new());
    for kernel in expect::kernels()? {
        if let Some((per_second, schedules)) = noted(&mut problems, &kernel.name, speed(environment, &kernel, rounds)) {
            table.cells(&[&kernel.name, &schedules, &format!("{per_second:.0}")]);
        }
    }
    println!("{table}");
    let mut table = Table::new([&["program", "threads"][..], &SEARCHES, &["others"]].concat());
    for program in PROGRAMS {
        let [dpor, sleep, unpruned] = searches(environment, &program, rounds)?;
        problems.extend(problem(&program, &dpor));
        let others = or_dash(program.others.map(|seconds| format!("{seconds} s")));
        table.cells(&[&program.name, &program.threads, &cell(&dpor), &cell(&sleep), &cell(&unpruned), &others]);
    }
    print!("{table}");
    Ok(problems)
}

/// The schedules a second, building not included, and the schedules of the median exploration without preemption bound.
fn speed(environment: &Environment, kernel: &Kernel, rounds: usize) -> Result<(f64, u64)> {
    let folder = tempfile::tempdir()?;
    kernel.compile(&environment.atomfix, folder.path(), "app", &[])?;
    let round = |_| {
        let check = environment.atomfix(folder.path(), "check").args(["./app", "--strategy", "dfs", "--preemptions", "none"]);
        check.search(&kernel.expectation.arguments.check).map(|(result, _)| (result.schedules_per_second, result.schedules))
    };
    median((0..rounds).map(round).collect::<Result<Vec<_>>>()?).context("no round was asked for")
}

/// Explores a program by each of [`SEARCHES`]: `dpor` so many times, of which the median counts, and the others once.
fn searches(environment: &Environment, program: &Program, rounds: usize) -> Result<[Explored; 3]> {
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("program.c"), program.source)?;
    let threads = format!("-DTHREADS={}", program.threads);
    environment.atomfix(folder.path(), "cc").args(["-g", "-O2", "-pthread", &threads, "program.c", "-o", "app"]).succeed()?;
    let explore = |search: &str| {
        let (result, end) =
            environment.atomfix(folder.path(), "check").args(["./app", "--strategy", search, "--timeout", "10"]).search(&[])?;
        Ok(Explored { executions: result.schedules + result.abandoned, complete: result.complete, seconds: end.wall.as_secs_f64() })
    };
    // The first one builds what is explored.
    explore(SEARCHES[0])?;
    let dpor = median((0..rounds.max(1)).map(|_| explore(SEARCHES[0])).collect::<Result<Vec<_>>>()?).context("a search was made")?;
    Ok([dpor, explore(SEARCHES[1])?, explore(SEARCHES[2])?])
}

/// A cell of a table.
#[must_use]
fn cell(explored: &Explored) -> String {
    let unfinished = if explored.complete { "" } else { ", unfinished" };
    format!("{} in {:.2} s{unfinished}", explored.executions, explored.seconds)
}

/// What is not as it should be: an optimal search takes one execution for each class.
#[must_use]
fn problem(program: &Program, dpor: &Explored) -> Option<String> {
    let Program { name, threads, classes, .. } = program;
    (!dpor.complete || dpor.executions != *classes)
        .then(|| format!("{name}, {threads} threads: {} executions, not {classes}", dpor.executions))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_that_takes_too_many_or_does_not_end_is_a_problem() {
        let program = locks(3, 6, None);
        let explored = |executions, complete| Explored { executions, complete, seconds: 0.25 };
        assert_eq!(problem(&program, &explored(6, true)), None);
        for wrong in [explored(7, true), explored(6, false)] {
            assert!(problem(&program, &wrong).is_some());
        }
        assert_eq!(cell(&explored(6, false)), "6 in 0.25 s, unfinished");
    }
}
