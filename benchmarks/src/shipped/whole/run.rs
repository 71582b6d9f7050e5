//! The command: takes each program through its stages, its load and its planted bugs, and prints the tables.

use anyhow::Result;

use super::catalog::{PROGRAMS, Program};
use super::overhead::{Overhead, overhead};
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
    /// For each bug that is gone, the processor time of its file with every lock on, beside the original without a bug.
    gone: Vec<f64>,
}

/// Prints a line for each bug, and the tables.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut costs =
        Table::new(["program", "every lock on", "predicted", "default", "code", "locks", "paused", "bugs", "gone", "dearest of those"]);
    let mut times = Table::new(["program", "stage", "processor s", "wall s", "MiB", "plain builds"]);
    let mut problems = Vec::new();
    let offered = if options.names.is_empty() { &PROGRAMS[..4] } else { &PROGRAMS };
    for program in chosen(offered, &options.names, |program| name(program))? {
        let Some(Row { stages, overhead, bugs, gone }) = noted(&mut problems, name(program), row(environment, program, options)) else {
            continue;
        };
        let Overhead { all_on, predicted, default, code, locks, paused } = overhead;
        let ratios = [all_on, predicted, default, code].map(|ratio| format!("{ratio:.2}"));
        let counts = [locks, paused, bugs, gone.len()].map(|count| count.to_string());
        let dearest = crate::table::or_dash(gone.into_iter().reduce(f64::max).map(|ratio| format!("{ratio:.2}")));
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
    let mut row = Row { stages, overhead: overhead(&tree, &tree.unmutated()?, options.rounds)?, bugs: 0, gone: Vec::new() };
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
        if matches!(trial.verdict, Verdict::Gone { .. }) {
            row.gone.push(overhead(&tree, &bug.variant, options.rounds)?.all_on);
        }
    }
    Ok(row)
}
