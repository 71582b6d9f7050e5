//! The command: how many runs each program gets, and the table.

use anyhow::Result;

use super::{Campaign, SEED, Tally, kernels, real};
use crate::journal::{Journal, fingerprint};
use crate::session::{Environment, Problems};
use crate::table::Table;
use crate::{archive, expect};

/// Runs of one plan: enough for different schedules, few enough for many plans.
const RUNS_OF_A_PLAN: usize = 20;
/// The runs of all kernels, of pbzip2 and of memcached.
const RUNS: [usize; 3] = [8000, 1400, 600];
/// The runs of the short form, which has one plan for each kernel.
const SHORT_RUNS: usize = 100;

/// Runs of earlier campaigns with the same archive count. The short form leaves real programs out, and begins anew.
pub fn run(environment: &Environment, short: bool) -> Result<Problems> {
    println!("seed {SEED}\n");
    let (kernels, folder, scratch) = (expect::kernels()?, environment.folder("campaign")?, tempfile::tempdir()?);
    let archive = archive::lock(&folder)?;
    let journal = Journal::open(if short { scratch.path() } else { &folder }.join(format!("results-{}.json", fingerprint(&[&archive])?)))?;
    // Both variants of each kernel.
    let variants = 2 * kernels.len();
    let (plans, runs) =
        if short { (1, SHORT_RUNS.div_ceil(variants)) } else { (RUNS[0].div_ceil(variants * RUNS_OF_A_PLAN), RUNS_OF_A_PLAN) };
    let mut campaign = Campaign { environment, archive: &archive, scratch: scratch.path(), plans, runs, journal };
    let mut tallies = kernels.iter().map(|kernel| kernels::kernel(&mut campaign, kernel)).collect::<Result<Vec<_>>>()?.concat();
    if !short {
        campaign.plans = RUNS[1] / RUNS_OF_A_PLAN;
        tallies.push(campaign.examine("pbzip2", || real::packer(environment))?);
        campaign.plans = RUNS[2] / RUNS_OF_A_PLAN;
        tallies.push(campaign.examine("memcached", || real::server(environment))?);
    }
    let mut total = Tally { name: "all".to_owned(), ..Tally::default() };
    tallies.iter().for_each(|tally| total.add(tally));
    let mut table = Table::new(["program", "plans", "operations", "runs", "wrong", "holds ended early", "longest run, s"]);
    for Tally { name, plans, operations, runs, events, longest, problems, .. } in tallies.iter().chain([&total]) {
        table.cells(&[
            name,
            plans,
            operations,
            runs,
            &problems.len(),
            &events.values().sum::<u64>(),
            &format!("{:.2}", longest.as_secs_f64()),
        ]);
    }
    let causes: Vec<String> = total.events.iter().map(|(cause, count)| format!("{cause} {count}")).collect();
    println!("{table}\nended early, by cause: {}", causes.join(", "));
    if !total.problems.is_empty() {
        println!("programs and plans of what went wrong are in {}", scratch.keep().display());
    }
    Ok(total.problems)
}
