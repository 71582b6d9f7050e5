//! The command: takes each program through its stages, its load and its planted bugs, and prints the tables.

use anyhow::Result;

use super::catalog::{PROGRAMS, Program};
use super::overhead::{all_on, overhead};
use super::stages::{Stages, stages};
use crate::measure::{Cost, mebibytes, ratio};
use crate::session::{Environment, Problems, chosen, noted};
use crate::shipped::screen::{self, Bug};
use crate::shipped::tree::Tree;
use crate::shipped::trial::{self, Flags, Verdict};
use crate::table::{Table, or_dash};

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

/// Prints a line for each bug, and the tables.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut costs =
        Table::new(["program", "every lock on", "predicted", "default", "code", "locks", "paused", "bugs", "gone", "all on", "dearest"]);
    let mut times = Table::new(["program", "stage", "processor s", "wall s", "MiB", "plain builds"]);
    let mut problems = Vec::new();
    let offered = if options.names.is_empty() { &PROGRAMS[..4] } else { &PROGRAMS };
    for program in chosen(offered, &options.names, |program| name(program))? {
        noted(&mut problems, name(program), add_rows(environment, program, options, [&mut costs, &mut times]));
    }
    print!("\n{costs}\n{times}");
    Ok(problems)
}

fn name(program: &Program) -> &'static str {
    program.package.name.trim_start_matches("whole-")
}

fn add_rows(environment: &Environment, program: &Program, options: &Options, [costs, times]: [&mut Table; 2]) -> Result<()> {
    let (tree, name) = (Tree::open(environment, &program.package)?, name(program));
    let (baseline, Stages { plain, profile, harden, edited }) = (screen::baseline(&tree)?, stages(&tree, program)?);
    for (stage, Cost { wall, cpu, memory }) in [("plain build", plain), ("profile", profile), ("harden", harden), ("after an edit", edited)]
    {
        let figures = [cpu.as_secs_f64(), wall.as_secs_f64(), mebibytes(memory)].map(|figure| format!("{figure:.0}"));
        times.row([name, stage].map(str::to_owned).into_iter().chain(figures).chain([format!("{:.2}", ratio(cpu, plain.cpu))]));
    }
    let unmutated = overhead(&tree, options.rounds)?;
    let written =
        program.bugs.iter().take(options.most).map(|bug| Ok(Bug { name: bug.name.to_owned(), variant: bug.variant(&tree, "bugs")? }));
    let mut bugs = written.collect::<Result<Vec<_>>>()?;
    if bugs.len() < options.most {
        bugs.extend(screen::bugs(&tree, baseline, options.most - bugs.len())?);
    }
    // The last has the cost of each file whose bug is gone with every lock on.
    let (mut counted, mut gone, mut locked) = (0, 0, Vec::new());
    for bug in bugs {
        let trial = trial::trial(&tree, baseline, &bug.variant, Flags::Default)?;
        println!("{name} {}: {trial}", bug.name);
        counted += usize::from(trial.verdict != Verdict::Unconfirmed);
        gone += usize::from(matches!(trial.verdict, Verdict::Gone { .. }));
        if trial::is_gone_with_every_lock(&tree, baseline, &bug.variant, trial)? {
            let cost = all_on(&tree, &bug.variant, options.rounds)?;
            println!("  gone with every lock on, at {cost:.2}");
            locked.push(cost);
        }
    }
    let ratios = [unmutated.all_on, unmutated.predicted, unmutated.default, unmutated.code].map(|ratio| format!("{ratio:.2}"));
    let counts = [unmutated.locks, unmutated.paused, counted, gone, locked.len()].map(|count| count.to_string());
    let dearest = or_dash(locked.into_iter().reduce(f64::max).map(|ratio| format!("{ratio:.2}")));
    costs.row([name.to_owned()].into_iter().chain(ratios).chain(counts).chain([dearest]));
    Ok(())
}
