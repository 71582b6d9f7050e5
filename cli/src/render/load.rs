//! The output of `atomfix fix` under a stress load: the locks, the runs before and after, and what these show.

use std::collections::BTreeSet;

use driver::Failure;
use driver::fix::Options;
use driver::fix::load::{Attempt, Collisions, Hotfix, Reported, Runs, Verdict};
use driver::harden::Hardened;
use driver::profile::Finding;
use driver::wording::{counted, readable};
use report::bugs::Collided;
use serde_json::{Value, json};

use super::Detail;
use super::check::{say, show_rest};
use super::gains::limit_lines;
use super::infer::{listed, lock_title};

const SHOWN: usize = 4;

pub(crate) fn show(options: &Options, hotfix: &Hotfix, detail: Detail) -> Result<(), Failure> {
    if let Some((_, Hardened { plan, .. })) = &hotfix.written {
        for lock in plan.locks.iter().take(detail.room(SHOWN)) {
            let starts = lock
                .pairs
                .iter()
                .map(|pair| (pair.function, &pair.from))
                .chain(lock.operations.iter().map(|own| (own.function, &own.source)));
            let mut seen = BTreeSet::new();
            let places = Vec::from_iter(starts.filter(|(function, _)| seen.insert(*function)).map(|(_, place)| format!("from {place}")));
            let lines = [lock_title(lock)].into_iter().chain(listed(places.into_iter(), "    ", "more function", detail));
            lines.for_each(|line| say(&(readable(&line) + "\n")));
        }
        show_rest(plan.locks.len().saturating_sub(detail.room(SHOWN)), "more lock");
        limit_lines(plan, &driver::harden::limits(&options.infer.program, plan, None)?)
            .iter()
            .for_each(|line| say(&(readable(line) + "\n")));
    }
    let shown = detail.room(if hotfix.written.is_some() { 0 } else { SHOWN });
    for Attempt { title, runs, verdict, .. } in hotfix.others.iter().rev().take(shown).rev() {
        say(&format!("tried {title}: {}{}\n", line(runs), if *verdict == Verdict::Hidden { "; fails with pauses" } else { "" }));
    }
    println!("\nbefore: {}", line(&hotfix.original));
    hotfix.written.iter().for_each(|(attempt, _)| println!("after:  {}", line(&attempt.runs)));
    let (output, tried) = (options.output.display(), counted(hotfix.others.len(), "repair"));
    match hotfix.verdict() {
        Verdict::Repaired => println!("{output}: repaired. Its locks are always on, and `atomfix harden` keeps them from now on."),
        Verdict::TooFewRuns => println!(
            "{output}: too little evidence: so few runs can pass by chance\n  help: raise --timeout, or make the load fail more often"
        ),
        Verdict::Hidden => println!(
            "{output}: not confirmed: the load fails again if threads pause after these locks and before their waits, so the locks may only make the bug rare"
        ),
        _ if hotfix.written.is_some() => println!(
            "{output}: not repaired: the load still fails, with this file and with {}",
            counted(hotfix.others.len(), "other repair")
        ),
        _ if hotfix.was_stopped => println!("{output}: not written: stopped after {tried} had failed"),
        _ if hotfix.others.is_empty() => {
            println!("{output}: not written: the load showed no conflict in this file that a lock could exclude")
        }
        _ => println!("{output}: not written: {tried} failed, so the bug may lie in the callers, or need more than a lock"),
    }
    if hotfix.verdict() == Verdict::Left {
        let last = hotfix.written.as_ref().map(|(attempt, _)| attempt).or(hotfix.others.last()).map_or(&hotfix.original, |own| &own.runs);
        last.complaint.lines().last().into_iter().for_each(|text| println!("  the load wrote: {}", text.replace(char::is_control, " ")));
        if hotfix.was_stopped {
            println!("  help: raise --timeout, or shorten the load");
        }
    }
    Ok(())
}

/// Each with the rule that would ignore it.
pub(crate) fn show_collisions(Collisions { found, left_out, .. }: &Collisions, detail: Detail) {
    for Collided { place, title, rule } in found.iter().take(detail.room(SHOWN)) {
        println!("  {place}: {title}");
        rule.iter().for_each(|rule| println!("    if that is deliberate, add to atomfix.toml:\n      {}", rule.replace('\n', "\n      ")));
    }
    show_rest(found.len().saturating_sub(detail.room(SHOWN)), "more collision");
    left_out.iter().take(detail.room(SHOWN)).for_each(|why| println!("  left out: {why}"));
    show_rest(left_out.len().saturating_sub(detail.room(SHOWN)), "more name");
}

pub(crate) fn show_reported(
    Reported { races, repaired, causes, reasons, collisions, .. }: &Reported,
    overlapped: &[Finding],
    detail: Detail,
) {
    if let Some(collisions) = collisions {
        println!("{} of {} in this file got a repair", collisions.repaired, counted(collisions.found.len(), "collision"));
        show_collisions(collisions, detail);
        if collisions.found.is_empty() && collisions.left_out.is_empty() && *races == 0 {
            println!("  help: a bug can go unlogged; if a load shows it, give that to `atomfix fix`");
        }
    }
    if *races == 0 {
        return;
    }
    println!("{repaired} of {} got a repair, which only a load that fails can confirm", counted(*races, "reported bug"));
    let places = Vec::from_iter(causes.iter().cloned().chain(reasons.iter().map(|reason| format!("no repair: {reason}"))));
    places.iter().take(detail.room(SHOWN)).for_each(|place| println!("  {place}"));
    show_rest(places.len().saturating_sub(detail.room(SHOWN)), "more place");
    for finding in overlapped.iter().take(detail.room(SHOWN)) {
        let fate = if finding.is_repaired { "found and repaired" } else { "found, but not repaired," };
        println!("  {fate} by overlapping a test's calls: {}", finding.title());
    }
    show_rest(overlapped.len().saturating_sub(detail.room(SHOWN)), "more failure");
}

/// The repairs of `profile` where every run has used freed memory.
pub(crate) fn show_freed(repaired: &[(std::path::PathBuf, Reported)]) {
    for (file, Reported { causes, .. }) in repaired {
        println!("no run passed, so there is no profile, but the use after free got a repair");
        causes.iter().for_each(|cause| println!("  {cause}"));
        println!("Next: atomfix harden {} -o OUT", driver::wording::pasted(file));
    }
}

fn line(runs: &Runs) -> String {
    let how = runs.failure().map(|ending| format!(" ({ending})")).unwrap_or_default();
    format!("{} of {} failed{how}, median {:.2} s", runs.failed(), counted(runs.count(), "run"), runs.time().as_secs_f64())
}

/// `docs/schemas/fix.json` describes it.
pub(crate) fn json(options: &Options, hotfix: &Hotfix) -> Value {
    let runs = |runs: &Runs| json!({ "runs": runs.count(), "failed": runs.failed(), "seconds": runs.time().as_secs_f64() });
    let verdict = match hotfix.verdict() {
        Verdict::Repaired => "repaired",
        Verdict::TooFewRuns => "too-few-runs",
        Verdict::Hidden => "fails-with-pauses",
        _ => "left",
    };
    let after = hotfix.written.as_ref().map(|(attempt, _)| runs(&attempt.runs));
    let load = json!({ "verdict": verdict, "before": runs(&hotfix.original), "after": after, "stopped": hotfix.was_stopped });
    json!({ "program": options.infer.program.to_string_lossy(), "bugs": [], "load": load })
}
