//! The output of `atomfix fix` under a stress load: the locks, the runs before and after, and what these show.

use std::collections::BTreeSet;
use std::path::PathBuf;

use driver::Failure;
use driver::fix::Options;
use driver::fix::load::{Attempt, Collisions, Hotfix, Reported, Runs, Verdict};
use driver::harden::Hardened;
use driver::profile::Finding;
use driver::wording::{counted, pasted, readable};
use report::bugs::Collided;
use serde_json::{Value, json};

use super::Detail;
use super::gains::limit_lines;
use super::infer::lock_title;
use super::paths::relative;
use super::summary::{Rank, Summary};

pub(crate) fn show(options: &Options, hotfix: &Hotfix, detail: Detail) -> Result<(), Failure> {
    let (out, plain) = (&mut Summary::new(detail), |line: &str| relative(&readable(line)));
    if let Some((_, Hardened { plan, .. })) = &hotfix.written {
        for lock in &plan.locks {
            let pairs = lock.pairs.iter().map(|pair| (pair.function, &pair.from));
            let (starts, mut seen) = (pairs.chain(lock.operations.iter().map(|own| (own.function, &own.source))), BTreeSet::new());
            out.add(Rank::Warning, plain(&lock_title(lock)));
            out.extend(
                Rank::Entry,
                starts.filter(|(function, _)| seen.insert(*function)).map(|(_, place)| plain(&format!("    from {place}"))),
            );
        }
        let limits = limit_lines(plan, &driver::harden::limits(&options.infer.program, plan, None)?);
        out.extend(Rank::Warning, limits.iter().map(|line| plain(line)));
    }
    for Attempt { title, runs, verdict, .. } in &hotfix.others {
        let text = format!("tried {title}: {}{}", line(runs), if *verdict == Verdict::Hidden { "; fails with pauses" } else { "" });
        out.add(if hotfix.written.is_some() { Rank::Verbose } else { Rank::Entry }, plain(&text));
    }
    out.extend(Rank::Result, before_and_after(hotfix));
    let (output, tried) = (options.output.display(), counted(hotfix.others.len(), "repair"));
    let verdict = match hotfix.verdict() {
        Verdict::Repaired => format!("{output}: repaired. Its locks are always on, and `atomfix harden` keeps them from now on."),
        Verdict::TooFewRuns => format!(
            "{output}: too little evidence: so few runs can pass by chance\n  help: raise --timeout, or make the load fail more often"
        ),
        Verdict::Hidden => format!(
            "{output}: not confirmed: the load fails again if threads pause outside of these locks, so they may only make the bug rare"
        ),
        _ if hotfix.written.is_some() => format!(
            "{output}: not repaired: the load still fails, with this file and with {}",
            counted(hotfix.others.len(), "other repair")
        ),
        _ if hotfix.was_stopped => format!("{output}: not written: stopped after {tried} had failed"),
        _ if hotfix.others.is_empty() => {
            format!("{output}: not written: the load showed no conflict in this file that a lock could exclude")
        }
        _ => format!("{output}: not written: {tried} failed, so the bug may lie in the callers, or need more than a lock"),
    };
    out.add(Rank::Result, verdict);
    if hotfix.verdict() == Verdict::Left {
        let last = hotfix.written.as_ref().map(|(attempt, _)| attempt).or(hotfix.others.last()).map_or(&hotfix.original, |own| &own.runs);
        let complaint = last.complaint.lines().last();
        out.extend(Rank::Warning, complaint.map(|text| format!("  the load wrote: {}", text.replace(char::is_control, " "))));
        out.extend(Rank::Result, hotfix.was_stopped.then_some("  help: raise --timeout, or shorten the load"));
    }
    Ok(())
}

/// Each with the rule that would ignore it.
pub(crate) fn show_collisions(out: &mut Summary, Collisions { found, left_out, .. }: &Collisions) {
    for Collided { place, title, rule } in found {
        out.add(Rank::Entry, format!("  {place}: {title}"));
        let advice = |rule: &String| format!("    if that is deliberate, add to atomfix.toml:\n      {}", rule.replace('\n', "\n      "));
        out.extend(Rank::Remark, rule.iter().map(advice));
    }
    out.extend(Rank::Warning, left_out.iter().map(|why| format!("  left out: {why}")));
}

pub(crate) fn show_reported(
    out: &mut Summary,
    Reported { races, repaired, causes, reasons, collisions, .. }: &Reported,
    overlapped: &[Finding],
) {
    if let Some(collisions @ Collisions { found, left_out, repaired, .. }) = collisions {
        out.add(Rank::Result, format!("{repaired} of {} in this file got a repair", counted(found.len(), "collision")));
        show_collisions(out, collisions);
        let is_empty = found.is_empty() && left_out.is_empty() && *races == 0;
        out.extend(Rank::Warning, is_empty.then_some("  help: a bug can go unlogged; if a load shows it, give that to `atomfix fix`"));
    }
    if *races == 0 {
        return;
    }
    out.add(Rank::Result, format!("{repaired} of {} got a repair; to confirm it, run what failed again", counted(*races, "reported bug")));
    out.extend(
        Rank::Warning,
        causes.iter().map(|cause| format!("  {cause}")).chain(reasons.iter().map(|why| format!("  no repair: {why}"))),
    );
    for finding in overlapped {
        let (rank, fate) =
            if finding.is_repaired { (Rank::Entry, "found and repaired") } else { (Rank::Warning, "found, but not repaired,") };
        out.add(rank, format!("  {fate} by overlapping a test's calls: {}", finding.title()));
    }
}

/// The repairs of `profile` for a workload that fails in every recorded run. Returns whether there is one.
pub(crate) fn show_unprofiled(freed: &[(PathBuf, Reported)], delayed: Option<(Hotfix, Vec<PathBuf>)>) -> bool {
    let next = |file: &PathBuf| println!("Next: atomfix harden {} -o OUT", pasted(file));
    for (file, Reported { causes, .. }) in freed {
        println!("no run passed, so there is no profile, but the use after free got a repair");
        causes.iter().for_each(|cause| println!("  {cause}"));
        next(file);
    }
    let Some((hotfix, files)) = delayed else { return !freed.is_empty() };
    hotfix.written.iter().for_each(|(own, _)| println!("there is no profile, but plain runs pass, and this repairs it: {}", own.title));
    before_and_after(&hotfix).for_each(|line| println!("{line}"));
    files.iter().for_each(next);
    true
}

fn before_and_after(hotfix: &Hotfix) -> impl Iterator<Item = String> {
    let how = if hotfix.is_recorded { ", with injected delays" } else { "" };
    let all = [("before:", &hotfix.original)].into_iter().chain(hotfix.written.iter().map(|(attempt, _)| ("after: ", &attempt.runs)));
    all.map(move |(when, runs)| format!("{when} {}{how}", line(runs)))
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
    let load = json!({ "verdict": verdict, "before": runs(&hotfix.original), "after": after, "stopped": hotfix.was_stopped, "delayed": hotfix.is_recorded });
    json!({ "program": options.infer.program.to_string_lossy(), "bugs": [], "load": load })
}
