//! The command `check-speed`: schedules a second on the kernels, and what partial order reduction saves.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use benchmarks::table::Table;
use benchmarks::{expect, searches, speed};

pub(crate) fn run(atomfix: &Path, rounds: usize) -> Result<Vec<String>> {
    let mut table = Table::new(["kernel", "schedules", "a second"]);
    let mut problems = Vec::new();
    for kernel in expect::kernels()? {
        let folder = tempfile::tempdir()?;
        match speed::measure(atomfix, &kernel, folder.path(), rounds) {
            Ok(speed) => table.row([kernel.name, speed.schedules.to_string(), format!("{:.0}", speed.per_second)]),
            Err(error) => problems.push(format!("{}: {error:#}", kernel.name)),
        }
    }
    println!("{table}");
    problems.extend(compare_searches(atomfix, rounds)?);
    Ok(problems)
}

fn compare_searches(atomfix: &Path, rounds: usize) -> Result<Vec<String>> {
    const LIMIT: Duration = Duration::from_secs(10);
    let [dpor, sleep, unpruned] = searches::SEARCHES;
    let mut table = Table::new(["program", "threads", dpor, sleep, unpruned, "others"]);
    let mut problems = Vec::new();
    for program in searches::PROGRAMS {
        let folder = tempfile::tempdir()?;
        let explored = searches::measure(atomfix, &program, folder.path(), rounds, LIMIT)?;
        problems.extend(searches::problem(&program, &explored[0]));
        let [dpor, sleep, unpruned] = explored.each_ref().map(searches::cell);
        let others = program.others.map_or_else(|| "-".to_owned(), |seconds| format!("{seconds} s"));
        table.row([program.name.to_owned(), program.threads.to_string(), dpor, sleep, unpruned, others]);
    }
    print!("{table}");
    Ok(problems)
}
