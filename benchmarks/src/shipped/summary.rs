//! Counts the results, and compares those of the default flags with the goals.

use anyhow::Result;

use super::cost::Overhead;
use super::trial::{Trial, Verdict};
use crate::measure::mean_median;
use crate::table::Table;

const FEWEST_BUGS: usize = 40;
const GONE_PERCENT: usize = 80;
const MEDIAN_TIME: f64 = 1.05;
const WORST_TIME: f64 = 1.15;
const TESTS_TIME: f64 = 1.2;
/// Peak memory may grow by this share of the original's, plus `MEMORY_BYTES`.
const MEMORY_PERCENT: u64 = 5;
const MEMORY_BYTES: u64 = 4 << 20;

/// The results of one package.
pub(super) struct Scored {
    pub(super) name: &'static str,
    pub(super) is_held_out: bool,
    pub(super) bugs: usize,
    pub(super) default: Column,
    pub(super) paper: Column,
    /// The time of its own tests with the hardened file, as a ratio, if that was measured.
    pub(super) tests: Option<Result<f64, String>>,
}

/// Those of one set of flags. What was not measured is empty.
#[derive(Default)]
pub(super) struct Column {
    pub(super) trials: Vec<Trial>,
    pub(super) overhead: Option<Result<Overhead, String>>,
}

pub(super) fn table(all: &[Scored]) -> Table {
    let mut table =
        Table::new(["package", "bugs", "gone", "time", "memory", "own tests", "profile + harden", "gone, --paper", "time, --paper"]);
    let groups = all.iter().map(|package| (package.name, vec![package])).chain(groups(all));
    for (name, packages) in groups {
        let default: Vec<_> = packages.iter().map(|package| &package.default).collect();
        let paper: Vec<_> = packages.iter().map(|package| &package.paper).collect();
        let share = |columns| gone(columns).map_or_else(String::new, |(gone, of)| format!("{gone}/{of}"));
        let time = |columns| mean_median(times(columns)).map_or_else(String::new, |time| format!("{time:.3}"));
        let growth = overheads(&default).map(|Overhead { memory: [before, after], .. }| after.saturating_sub(before) >> 10).max();
        let took = mean_median(default.iter().flat_map(|column| &column.trials).filter_map(|trial| Some(trial.took?.as_secs_f64())));
        let tests = packages.iter().filter_map(|package| package.tests.clone()?.ok()).max_by(f64::total_cmp);
        table.row([
            name.to_owned(),
            packages.iter().map(|package| package.bugs).sum::<usize>().to_string(),
            share(&default),
            time(&default),
            growth.map_or_else(String::new, |growth| format!("+{growth} KiB")),
            tests.map_or_else(String::new, |time| format!("{time:.3}")),
            took.map_or_else(String::new, |took| format!("{took:.0} s")),
            share(&paper),
            time(&paper),
        ]);
    }
    table
}

/// The goals that the measured packages miss.
pub(super) fn missed(all: &[Scored]) -> Vec<String> {
    let mut missed = Vec::new();
    for (name, packages) in groups(all) {
        let counted = gone(&packages.iter().map(|package| &package.default).collect::<Vec<_>>());
        let too_few = counted.filter(|(gone, of)| gone * 100 < of * GONE_PERCENT);
        missed.extend(too_few.map(|(gone, of)| format!("{name}: {gone} of {of} bugs are gone, less than {GONE_PERCENT}%")));
    }
    let time = mean_median(times(&all.iter().map(|package| &package.default).collect::<Vec<_>>()));
    missed.extend(time.filter(|&time| time > MEDIAN_TIME).map(|time| format!("the median time is {time:.3}, over {MEDIAN_TIME}")));
    for Scored { name, default, tests, .. } in all {
        match tests {
            Some(Ok(time)) if *time > TESTS_TIME => missed.push(format!("{name}: the time of its tests is {time:.3}, over {TESTS_TIME}")),
            Some(Err(why)) => missed.push(format!("{name}, under its tests: {why}")),
            _ => {}
        }
        match default.overhead {
            Some(Ok(Overhead { time, memory: [before, after] })) => {
                missed.extend((time > WORST_TIME).then(|| format!("{name}: the time is {time:.3}, over {WORST_TIME}")));
                let is_large = after > before + before * MEMORY_PERCENT / 100 + MEMORY_BYTES;
                missed.extend(is_large.then(|| format!("{name}: peak memory grows from {} to {} KiB", before >> 10, after >> 10)));
            }
            Some(Err(ref why)) => missed.push(format!("{name} without a bug: {why}")),
            None => {}
        }
    }
    missed
}

/// The goal that only a run of all packages can miss.
pub(super) fn too_few_bugs(all: &[Scored]) -> Option<String> {
    let unconfirmed = all.iter().flat_map(|package| &package.default.trials).filter(|trial| trial.verdict == Verdict::Unconfirmed);
    let bugs = all.iter().map(|package| package.bugs).sum::<usize>() - unconfirmed.count();
    (bugs < FEWEST_BUGS).then(|| format!("{bugs} bugs fail under load, fewer than {FEWEST_BUGS}"))
}

fn groups(all: &[Scored]) -> impl Iterator<Item = (&'static str, Vec<&Scored>)> {
    let held_out: Vec<_> = all.iter().filter(|package| package.is_held_out).collect();
    [("held out", held_out), ("all", all.iter().collect())].into_iter().filter(|(_, packages)| !packages.is_empty())
}

/// The bugs that are gone, and those that count, if any does.
fn gone(columns: &[&Column]) -> Option<(usize, usize)> {
    let counted = || columns.iter().flat_map(|column| &column.trials).filter(|trial| trial.verdict != Verdict::Unconfirmed);
    counted().next().map(|_| (counted().filter(|trial| matches!(trial.verdict, Verdict::Gone { .. })).count(), counted().count()))
}

fn overheads(columns: &[&Column]) -> impl Iterator<Item = Overhead> {
    columns.iter().filter_map(|column| column.overhead.clone()?.ok())
}

fn times(columns: &[&Column]) -> Vec<f64> {
    overheads(columns).map(|overhead| overhead.time).collect()
}

#[cfg(test)]
mod tests {
    use super::super::load::Rate;
    use super::*;

    /// A letter a bug: gone, left, failed to harden, unconfirmed. The original needs 100 MiB.
    fn package(name: &'static str, verdicts: &str, time: f64, mebibytes: u64) -> Scored {
        let verdict = |letter| match letter {
            'g' => Verdict::Gone { runs: 20 },
            'l' => Verdict::Left { in_run: 1 },
            'f' => Verdict::NotHardened,
            _ => Verdict::Unconfirmed,
        };
        let trials = verdicts.chars().map(|letter| Trial { verdict: verdict(letter), original: Rate::default(), took: None }).collect();
        let default = Column { trials, overhead: Some(Ok(Overhead { time, memory: [100 << 20, mebibytes << 20] })) };
        Scored { name, is_held_out: name == "hidden", bugs: verdicts.len(), default, paper: Column::default(), tests: None }
    }

    #[test]
    fn goals_may_be_met_exactly() {
        assert_eq!(missed(&[package("a", "ggggl", 1.15, 109), package("b", "", 1.05, 90), package("hidden", "ggggfu", 1.0, 100)]), [""; 0]);
    }

    #[test]
    fn held_out_packages_must_meet_the_goal_by_themselves() {
        let all = [package("a", "gggggggg", 1.0, 100), package("hidden", "gf", 1.0, 100)];
        assert_eq!(missed(&all), ["held out: 1 of 2 bugs are gone, less than 80%"]);
    }

    #[test]
    fn each_cost_has_its_goal() {
        let expected =
            ["the median time is 1.100, over 1.05", "a: the time is 1.200, over 1.15", "b: peak memory grows from 102400 to 112640 KiB"];
        assert_eq!(missed(&[package("a", "g", 1.2, 100), package("b", "g", 1.0, 110)]), expected);
    }

    #[test]
    fn the_own_tests_must_pass_in_time() {
        let with = |tests| missed(&[Scored { tests: Some(tests), ..package("a", "g", 1.0, 100) }]).concat();
        let expected = ["", "a: the time of its tests is 1.300, over 1.2", "a, under its tests: exit status 1"];
        assert_eq!([Ok(1.2), Ok(1.3), Err("exit status 1".to_owned())].map(with), expected);
    }

    #[test]
    fn a_bug_that_no_longer_fails_is_not_counted() {
        let with = |last: &str| too_few_bugs(&[package("a", &("l".repeat(39) + last), 1.0, 100)]);
        assert_eq!([with("l"), with("u")], [None, Some("39 bugs fail under load, fewer than 40".to_owned())]);
    }
}
