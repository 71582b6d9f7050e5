//! The output of `atomfix infer`: what was gained, the repairs, the precautions, what is left unprotected, and the totals.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use driver::infer::{Inferred, Options, Planned, repaired_failures, unverified_failures};
use driver::profile::{cut_short, unrepaired_failures};
use driver::repair::{Justified, Repaired};
use driver::wording::{counted, data_name, means, not_covered, pasted, readable, span};
use inference::DEFAULT_OVERHEAD;
use model::plan::{Class, Lock, PLAN_SCHEMA, Pair, Plan, Refused, Share, Tier, confidence};

use super::Detail;
use super::gains::{Limits, gains, one_per_region};

/// Entries of each list that are shown without `-v`.
const SHOWN: usize = 3;
/// Without `-v`, a summary of more lines has one for each lock, and does not list the regions without a lock.
const MOST_LINES: usize = 15;
/// The costs of a shorter run are given as times, and not as shares of it.
const LEAST_TIMED_NS: u64 = 60_000_000;

/// Prints the plan's summary.
pub(crate) fn show(options: &Options, Planned { inferred, plan_path, .. }: &Planned, limits: &Limits, detail: Detail) {
    show_unrepaired(options);
    print!("{}", summary(&repaired_failures(&options.program, inferred), inferred, &inferred.plan, limits, detail));
    let hardened = format!("{}.hard", options.program.display());
    println!("The plan is in {}. Next: atomfix harden {} -o {}", plan_path.display(), pasted(&options.program), pasted(hardened.as_ref()));
}

/// Prints the counts of `-v`, without its lists.
pub(crate) fn show_counts(inferred: &Inferred) {
    pair_counts(&inferred.plan).for_each(|line| println!("{line}"));
    println!("\n{}", readable(&inferred.statistics.to_string()));
}

/// Prints the failures that `profile` could not repair, those whose repair is a guess, and what it did not finish.
pub(crate) fn show_unrepaired(options: &Options) {
    unrepaired_failures(&options.program).iter().for_each(|failure| println!("found by `profile`, and not repaired: {failure}"));
    unverified_failures(&options.program)
        .iter()
        .for_each(|failure| println!("not verified by a search: the repair of {}", readable(failure)));
    cut_short(&options.program, &options.profiles).iter().for_each(|what| println!("cut short by `profile`: {what}"));
}

/// Prints what the stored failures have led to, if anything.
pub(crate) fn show_repaired(options: &Options, Repaired { added, unverified, precautions, left, .. }: &Repaired) {
    let repairs = [("", added), (", not verified by a search", unverified)].into_iter().flat_map(|(caveat, list)| {
        list.iter().map(move |repair| format!("  repair{caveat}: {}, against {}\n", repair.summary, repair.failure))
    });
    let left = left.iter().map(|failure| format!("  not repaired: {failure}; try `atomfix fix {} -o OUT`\n", pasted(&options.program)));
    let lines: String = repairs.chain(precautions.iter().map(|one| precaution_line(one) + "\n")).chain(left).collect();
    if !lines.is_empty() {
        print!("stored failures:\n{lines}");
    }
}

pub(super) fn precaution_line(constraint: &Justified) -> String {
    format!("  precaution: {}, against a differing result that no test has rejected", constraint.summary)
}

/// What was inferred. The plan has it in full, and `failures` are those that it repairs.
pub(crate) fn summary(failures: &[String], inferred: &Inferred, plan: &Plan, limits: &Limits, detail: Detail) -> String {
    let text = |is_short: bool| {
        let first = gains(failures, plan, limits).into_iter().chain(unexplained(plan));
        readable(&first.chain(body(inferred, plan, detail, is_short)).collect::<Vec<_>>().join("\n")) + "\n"
    };
    Some(text(false)).filter(|long| detail == Detail::Full || long.lines().count() <= MOST_LINES).unwrap_or_else(|| text(true))
}

fn body(inferred: &Inferred, plan: &Plan, detail: Detail, is_short: bool) -> Vec<String> {
    let mut lines = Vec::new();
    for class in [Class::Repair, Class::Precaution] {
        let mut locks: Vec<&Lock> = plan.of_class(class).collect();
        locks.sort_by_key(|lock| (lock.pairs.iter().filter_map(|pair| pair.risk).min(), Reverse(lock.predicted_ns)));
        lines.extend(class_line(plan, class, locks.len()).filter(|_| !locks.is_empty()));
        let text = |lock| if is_short { lock_line(lock) } else { lock_text(plan, lock, detail) };
        lines.extend(listed(locks.into_iter().map(text), "", "more lock", detail));
    }
    if plan.schema >= PLAN_SCHEMA && plan.of_class(Class::Precaution).flat_map(|lock| &lock.pairs).any(|pair| pair.risk.is_none()) {
        lines.push("  help: if a precaution covers a real bug, keep it on: name its function under [[require]] in atomfix.toml".to_owned());
    }
    if !plan.memory_orders.is_empty() {
        // Each instance of a template has an entry.
        let mut seen = BTreeSet::new();
        let changes: Vec<String> =
            plan.memory_orders.iter().map(|entry| entry.summary.clone()).filter(|one| seen.insert(one.clone())).collect();
        lines.push(format!("{} strengthened:", counted(changes.len(), "memory order")));
        lines.extend(listed(changes.into_iter(), "    ", "more order", detail));
    }
    if !plan.refused.is_empty() && !is_short {
        let regions = one_per_region(&plan.refused, |pair| ([&pair.from, &pair.to], pair.risk));
        lines.push(format!("{} without a lock:", counted(regions.len(), "region")));
        // Each variable of a region may have another reason.
        let shown = if detail == Detail::Full { Vec::from_iter(&plan.refused) } else { regions };
        lines.extend(listed(shown.into_iter().map(refusal_line), "    ", "more region", detail));
    }
    lines.extend(not_covered(&inferred.uncovered).into_iter().map(|(why, names)| format!("not covered: {names} ({why})")));
    if detail == Detail::Full {
        lines.extend(pair_counts(plan));
    }
    lines.extend(is_short.then(|| "  help: -v lists the regions of each lock, and why others have none".to_owned()));
    lines.extend(overhead(plan));
    lines.extend(listed(inferred.findings.iter().map(|finding| format!("note: {finding}")), "", "more note", detail));
    lines.extend(inferred.certificate.wrong.iter().map(|finding| format!("the checker rejects this plan: {}", finding.text)));
    if detail == Detail::Full {
        lines.push(format!("\n{}", inferred.statistics));
    }
    lines
}

fn unexplained(plan: &Plan) -> Option<String> {
    let runs = counted(plan.unexplained_failures, "profiled run");
    (plan.unexplained_failures > 0).then(|| format!("{runs} failed for a reason that no repair explains"))
}

fn class_line(plan: &Plan, class: Class, locks: usize) -> Option<String> {
    let when = match plan.max_overhead.unwrap_or(DEFAULT_OVERHEAD) {
        _ if class == Class::Repair => "always on".to_owned(),
        percent => format!("paused beyond a run-time budget of {}%", (percent * 100.0).round() / 100.0),
    };
    (plan.schema >= PLAN_SCHEMA).then(|| format!("{}, {when}:", counted(locks, &class.to_string())))
}

fn pair_counts(plan: &Plan) -> impl Iterator<Item = String> {
    tiers(plan).into_iter().chain(plan.shares.iter().filter(|share| at_risk(share) > 0).map(share_line))
}

/// Pairs of a class that should be atomic and that a lock could keep so.
fn at_risk(share: &Share) -> u64 {
    share.enforced + share.over_budget + share.other
}

/// The pairs that have a lock, by the checker's verdict.
fn tiers(plan: &Plan) -> Option<String> {
    let pairs = || plan.locks.iter().filter(|lock| lock.enabled).flat_map(|lock| &lock.pairs);
    let (enforced, certified) = (pairs().count(), pairs().filter(|pair| pair.tier == Tier::Certified).count());
    let (pairs, locks) = (counted(enforced, "pair"), counted(plan.locks.len(), "lock"));
    (enforced > 0).then(|| format!("in all, {pairs} with {locks}: {certified} certified, {} guarded", enforced - certified))
}

fn share_line(share: &Share) -> String {
    let left = [
        (share.over_budget, "over budget"),
        (share.waiting, "waiting"),
        (share.not_atomic, "not meant to be atomic"),
        (share.other, "ignored or below a threshold"),
    ];
    let left: String = left.iter().filter(|(count, _)| *count > 0).map(|(count, why)| format!(", {count} {why}")).collect();
    format!("    {}: {} enforced{left}", share.risk, share.enforced)
}

/// Whether the profiled run is long enough for shares of it to mean something.
fn is_timed(plan: &Plan) -> bool {
    plan.baseline_ns >= LEAST_TIMED_NS
}

fn cost(plan: &Plan, nanoseconds: u64) -> String {
    match is_timed(plan) {
        true => format!("{:.1}%", 100.0 * nanoseconds as f64 / plan.baseline_ns as f64),
        false => format!("{} µs a run", nanoseconds.div_ceil(1000)),
    }
}

fn overhead(plan: &Plan) -> Option<String> {
    let caveat = if is_timed(plan) {
        ""
    } else {
        " (the profiled runs are too short to predict a percentage; `harden --measure` times a real workload)"
    };
    let whole = cost(plan, plan.predicted_ns());
    let costs = match plan.of_class(Class::Precaution).next() {
        Some(_) => format!("{} with the precautions paused, {whole} with all on", cost(plan, plan.repairs().predicted_ns())),
        None => whole,
    };
    (plan.baseline_ns > 0 && !plan.locks.is_empty()).then(|| format!("predicted overhead: {costs}{caveat}"))
}

/// What a lock protects, and how.
pub(super) fn lock_title(lock: &Lock) -> String {
    if !lock.order.is_empty() {
        return format!("{} orders {}", lock.id, lock.variable);
    }
    let means = means(lock);
    format!("{} protects {}{}{means}", lock.id, data_name(&lock.variable), if means.is_empty() { "" } else { ", " })
}

/// A lock with its first region and its strongest evidence.
fn lock_line(lock: &Lock) -> String {
    let place = lock.pairs.iter().min_by_key(|pair| (pair.risk.is_none(), pair.risk)).map(|pair| format!("; from {}", pair.from));
    let evidence = lock.evidence.first().copied().map(|strongest| format!("; evidence: {strongest}"));
    [Some(lock_title(lock)), place, evidence].into_iter().flatten().collect()
}

fn lock_text(plan: &Plan, lock: &Lock, detail: Detail) -> String {
    if !lock.order.is_empty() {
        return lock_title(lock);
    }
    let cost = if plan.baseline_ns > 0 { format!("; costs {}", cost(plan, lock.predicted_ns)) } else { String::new() };
    let regions = one_per_region(&lock.pairs, |pair| ([&pair.from, &pair.to], pair.risk));
    let mut lines = vec![lock_title(lock) + &cost];
    lines.extend(listed(regions.into_iter().map(|pair| pair_line(pair, lock, lock.class, detail)), "    ", "more region", detail));
    lines.extend(lock.evidence.first().copied().map(|strongest| format!("    evidence: {strongest}")));
    lines.join("\n")
}

fn pair_line(pair: &Pair, lock: &Lock, class: Class, detail: Detail) -> String {
    let mut parts = Vec::from_iter(match (class, pair.risk) {
        (Class::Precaution, None) => Some("no test has shown it to fail".to_owned()),
        (Class::Precaution, Some(risk)) if risk.ignores_budget() => Some("interleaving it changes a result".to_owned()),
        (_, risk) => risk.map(|risk| risk.to_string()),
    });
    // Only pairs on one address have threads and opportunities counted.
    if pair.threads > 0 && (detail == Detail::Full || pair.risk.is_none()) {
        parts.push(format!("observed {} ({}, {})", counted(pair.seen, "time"), counted(pair.threads, "thread"), counted(pair.runs, "run")));
        parts.push(format!("interleaving opportunities: {}; confidence {}%", pair.near, confidence(pair.near)));
    }
    // This line stands for all pairs of its region.
    let of_region = lock.pairs.iter().filter(|other| (&other.from, &other.to) == (&pair.from, &pair.to));
    parts.extend(BTreeSet::from_iter(of_region.flat_map(|other| &other.except)).iter().map(|what| format!("not on paths through {what}")));
    let colon = if parts.is_empty() { "" } else { ": " };
    format!("{}{colon}{}", span(&pair.from, &pair.to), parts.join("; "))
}

fn refusal_line(pair: &Refused) -> String {
    format!("{}, {}: {}", data_name(&pair.variable), span(&pair.from, &pair.to), pair.why)
}

/// The first few entries of a list and how many more there are; all of them with `-v`.
pub(super) fn listed(entries: impl ExactSizeIterator<Item = String>, indent: &str, more: &str, detail: Detail) -> Vec<String> {
    let shown = if detail == Detail::Full || entries.len() <= SHOWN + 1 { entries.len() } else { SHOWN };
    let rest = (entries.len() > shown).then(|| format!("… and {} (-v)", counted(entries.len() - shown, more)));
    entries.take(shown).chain(rest).map(|line| format!("{indent}{line}")).collect()
}

#[cfg(test)]
mod tests;
