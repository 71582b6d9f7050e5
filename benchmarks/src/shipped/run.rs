//! The command: takes each package through screening, the trials of its bugs, and timing.

use anyhow::Result;

use super::catalog::{CORRECT, Package, VISIBLE};
use super::held_out::HELD_OUT;
use super::summary::{self, Column, Scored};
use super::tree::Tree;
use super::trial::{self, Flags};
use super::{cost, screen};
use crate::session::{Environment, Problems, chosen, noted};

/// So that no package outweighs the others.
const MOST_BUGS: usize = 12;

/// The arguments of `shipped`.
#[derive(clap::Args)]
pub struct Options {
    /// Take the first so many bugs of each package
    #[arg(long, default_value_t = MOST_BUGS)]
    most: usize,
    /// Select the bugs, and harden nothing
    #[arg(long)]
    screen_only: bool,
    /// Profile, harden and time again with the same build of atomfix, without screening again
    #[arg(long, conflicts_with = "screen_only")]
    again: bool,
    /// Leave out the comparison with --paper
    #[arg(long)]
    no_paper: bool,
    /// Time each package without a bug in this many rounds; 0 leaves that out
    #[arg(long, default_value_t = 21)]
    rounds: usize,
    /// Take the held-out packages too, if none is named
    #[arg(long)]
    held_out: bool,
    /// Packages to take; all that are not held out if none is named
    names: Vec<String>,
}

/// Prints a line for each mutant, and the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let packages = || VISIBLE.iter().chain(&CORRECT).chain(&HELD_OUT);
    let is_taken = |package: &&Package| options.held_out || !options.names.is_empty() || !is_held_out(package);
    let (mut all, mut problems) = (Vec::new(), Vec::new());
    for package in chosen(packages().filter(is_taken), &options.names, |package| package.name)? {
        all.extend(noted(&mut problems, package.name, score(environment, package, options)));
    }
    problems.extend(summary::missed(&all));
    if all.len() == packages().count() && options.most >= MOST_BUGS {
        problems.extend(summary::too_few_bugs(&all));
    }
    print!("\n{}", summary::table(&all));
    Ok(problems)
}

fn score(environment: &Environment, package: &Package, options: &Options) -> Result<Scored> {
    let tree = Tree::open(environment, package)?;
    let baseline = (!package.load.is_empty()).then(|| screen::baseline(&tree)).transpose()?;
    let bugs = baseline.map(|baseline| screen::bugs(&tree, baseline, options.most)).transpose()?.unwrap_or_default();
    let column = |flags: Flags| {
        if options.screen_only || options.no_paper && flags == Flags::Paper {
            return Ok(Column::default());
        }
        if options.again {
            bugs.iter().map(|bug| &bug.variant).chain([&tree.unmutated()?]).try_for_each(|variant| trial::forget(variant, flags))?;
        }
        let Some(baseline) = baseline else { return Ok(Column::default()) };
        let mut trials = Vec::new();
        for bug in &bugs {
            let trial = trial::trial(&tree, baseline, &bug.variant, flags)?;
            println!("{} {}, {}: {trial}", package.name, bug.name, flags.name());
            trials.push(trial);
        }
        let overhead = (options.rounds > 0).then(|| cost::overhead(&tree, baseline, flags, options.rounds)).transpose()?;
        if let Some(Err(why)) = &overhead {
            println!("{} without a bug, {}: {why}", package.name, flags.name());
        }
        anyhow::Ok(Column { trials, overhead })
    };
    let (default, paper) = (column(Flags::Default)?, column(Flags::Paper)?);
    let tests = (options.rounds > 0 && !options.screen_only).then(|| cost::of_tests(&tree, options.rounds)).transpose()?;
    Ok(Scored { name: package.name, is_held_out: is_held_out(package), bugs: bugs.len(), default, paper, tests })
}

fn is_held_out(package: &Package) -> bool {
    HELD_OUT.iter().any(|held_out| held_out.name == package.name)
}
