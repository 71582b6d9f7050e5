//! Schedules a second of the suite's small C programs, driver by driver.

use anyhow::Result;

use super::catalog::{Built, Program, programs};
use crate::measure::median;
use crate::session::{Environment, Problems, noted};
use crate::table::{Table, or_dash};

/// The drivers that are measured, each with its schedules.
const DRIVERS: [(&str, u32); 2] = [("restore", 100_000), ("fork", 5000)];

/// Prints a row for each program, and their medians.
pub fn run(environment: &Environment, built: &Built) -> Result<Problems> {
    let mut table = Table::new(["program", DRIVERS[0].0, "a processor second", DRIVERS[1].0, "a processor second"]);
    let (mut all, mut problems) = (Vec::new(), Vec::new());
    for program in programs()?.iter().filter(|program| program.small) {
        let Some(rates) = noted(&mut problems, &program.name, measure(environment, built, program)) else { continue };
        let row = Vec::from_iter([program.name.clone()].into_iter().chain(rates.iter().map(|rate| format!("{rate:.0}"))));
        // Says how far it is, as it takes long.
        eprintln!("{}", row.join(" "));
        table.row(row);
        all.push(rates);
    }
    let medians =
        (0..2 * DRIVERS.len()).map(|column| or_dash(median(all.iter().map(|rates| rates[column])).map(|rate| format!("{rate:.0}"))));
    table.row(["median".to_owned()].into_iter().chain(medians));
    print!("{table}");
    Ok(problems)
}

/// For each driver, the random walk's schedules a second of exploring, and a second of processor time without the command's start.
/// On a busy machine that is the better measure.
fn measure(environment: &Environment, built: &Built, program: &Program) -> Result<Vec<f64>> {
    let (folder, mut rates) = (built.stage(program)?, Vec::new());
    for (driver, schedules) in DRIVERS {
        let check = |schedules: u32| {
            let check = environment.atomfix(folder.path(), "check").args(["./app", "--strategy", "random", "--driver", driver]);
            check.args(["--max-schedules", &schedules.to_string(), "--timeout", "30"]).search(&program.arguments)
        };
        // The first one builds what is explored.
        check(1)?;
        let ((_, start), (result, whole)) = (check(1)?, check(schedules)?);
        rates.extend([result.schedules_per_second, result.schedules as f64 / whole.cpu.saturating_sub(start.cpu).as_secs_f64().max(1e-6)]);
    }
    Ok(rates)
}
