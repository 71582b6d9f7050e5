//! The command: takes each program through its stages, its load and its planted bugs, and prints the tables.

use anyhow::Result;

use super::catalog::{PROGRAMS, Program};
use super::overhead::{Overhead, all_on, overhead};
use super::stages::{Stages, stages};
use crate::measure::{Cost, mebibytes, ratio};
use crate::session::{Environment, Problems, chosen, noted};
use crate::shipped::screen::{self, Bug};
use crate::shipped::tree::Tree;
use crate::shipped::trial::{self, Flags, Verdict};
use crate::table::Table;

/// The arguments of `whole`.
#[derive(clap::Args)]
pub struct Options {
    /// Take the first so many bugs of each program; 0 leaves them out
    #[arg(long, default_value_t = 10)]
    most: usize,
    /// Time each file in this many rounds
    #[arg(long, default_value_t = 11)]
    rounds: usize,
    /// Programs to take: httpd, redis, memcached, leveldb, mariadb; the first four if none is named
    names: Vec<String>,
}

struct Row {
    stages: Stages,
    overhead: Overhead,
    bugs: usize,
    /// Those that are gone with default flags.
    gone: usize,
    /// For each bug that is gone with every lock on, the processor time of its file, beside the original without a bug.
    locked: Vec<f64>,
}

/// Prints a line for each bug, and the tables.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut costs =
        Table::new(["program", "every lock on", "predicted", "default", "code", "locks", "paused", "bugs", "gone", "all on", "dearest"]);
    let mut times = Table::new(["program", "stage", "processor s", "wall s", "MiB", "plain builds"]);
    let mut problems = Vec::new();
    let offered = if options.names.is_empty() { &PROGRAMS[..4] } else { &PROGRAMS };
    for program in chosen(offered, &options.names, |program| name(program))? {
        let Some(Row { stages, overhead, bugs, gone, locked }) = noted(&mut problems, name(program), row(environment, program, options))
        else {
            continue;
        };
        let Overhead { all_on, predicted, default, code, locks, paused } = overhead;
        let ratios = [all_on, predicted, default, code].map(|ratio| format!("{ratio:.2}"));
        let counts = [locks, paused, bugs, gone, locked.len()].map(|count| count.to_string());
        let dearest = crate::table::or_dash(locked.into_iter().reduce(f64::max).map(|ratio| format!("{ratio:.2}")));
        costs.row([name(program).to_owned()].into_iter().chain(ratios).chain(counts).chain([dearest]));
        let Stages { plain, profile, harden, edited } = stages;
        for (stage, Cost { wall, cpu, memory }) in
            [("plain build", plain), ("profile", profile), ("harden", harden), ("after an edit", edited)]
        {
            let figures = [cpu.as_secs_f64(), wall.as_secs_f64(), mebibytes(memory)].map(|figure| format!("{figure:.0}"));
            times
                .row([name(program), stage].map(str::to_owned).into_iter().chain(figures).chain([format!("{:.2}", ratio(cpu, plain.cpu))]));
        }
    }
    print!("\n{costs}\n{times}");
    Ok(problems)
}

fn name(program: &Program) -> &'static str {
    program.package.name.trim_start_matches("whole-")
}

fn row(environment: &Environment, program: &Program, options: &Options) -> Result<Row> {
    let tree = Tree::open(environment, &program.package)?;
    let (baseline, stages) = (screen::baseline(&tree)?, stages(&tree, program)?);
    let mut row = Row { stages, overhead: overhead(&tree, options.rounds)?, bugs: 0, gone: 0, locked: Vec::new() };
    let published =
        program.bugs.iter().take(options.most).map(|bug| Ok(Bug { name: bug.name.to_owned(), variant: bug.variant(&tree, "bugs")? }));
    let mut bugs = published.collect::<Result<Vec<_>>>()?;
    if bugs.len() < options.most {
        bugs.extend(screen::bugs(&tree, baseline, options.most - bugs.len())?);
    }
    for bug in bugs {
        let trial = trial::trial(&tree, baseline, &bug.variant, Flags::Default)?;
        println!("{} {}: {trial}", name(program), bug.name);
        row.bugs += usize::from(trial.verdict != Verdict::Unconfirmed);
        row.gone += usize::from(matches!(trial.verdict, Verdict::Gone { .. }));
        if trial::is_gone_with_every_lock(&tree, baseline, &bug.variant, trial)? {
            let cost = all_on(&tree, &bug.variant, options.rounds)?;
            println!("  gone with every lock on, at {cost:.2}");
            row.locked.push(cost);
        }
    }
    Ok(row)
}
