//! The output of `atomfix infer`: what was gained, the repairs, the precautions, what is left unprotected, and the totals.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use driver::infer::{Inferred, Options, Planned, repaired_failures, unverified_failures};
use driver::profile::{cut_short, unrepaired_failures};
use driver::repair::{Justified, Repaired};
use driver::wording::{counted, data_name, means, not_covered, pasted, readable, span};
use inference::DEFAULT_OVERHEAD;
use model::plan::{Class, Lock, PLAN_SCHEMA, Pair, Plan, Refused, Share, Tier, confidence};

use super::Detail;
use super::gains::{Limits, gains, one_per_region};
use super::summary::{Rank, Summary};

/// The costs of a shorter run are given as times, and not as shares of it.
const LEAST_TIMED_NS: u64 = 60_000_000;

/// Adds the plan's summary.
pub(crate) fn show(out: &mut Summary, options: &Options, Planned { inferred, plan_path, .. }: &Planned, limits: &Limits) {
    show_unrepaired(out, options);
    show_plan(out, &repaired_failures(&options.program, inferred), inferred, &inferred.plan, limits);
    let (program, hardened) = (pasted(&options.program), pasted(&options.program.with_added_extension("hard")));
    out.add(Rank::Result, format!("The plan is in {}. Next: atomfix harden {program} -o {hardened}", plan_path.display()));
}

/// Prints the counts of `-v`, without its lists.
pub(crate) fn show_counts(inferred: &Inferred) {
    pair_counts(&inferred.plan).for_each(|line| println!("{line}"));
    println!("\n{}", readable(&inferred.statistics.to_string()));
}

/// Adds the failures that `profile` could not repair, those whose repair is a guess, and what it did not finish.
pub(crate) fn show_unrepaired(out: &mut Summary, Options { program, profiles, .. }: &Options) {
    out.extend(
        Rank::Warning,
        unrepaired_failures(program).iter().map(|failure| format!("found by `profile`, and not repaired: {failure}")),
    );
    let unverified = unverified_failures(program).into_iter();
    out.extend(Rank::Warning, unverified.map(|failure| format!("not verified by a search: the repair of {}", readable(&failure))));
    out.extend(Rank::Remark, cut_short(program, profiles).iter().map(|what| format!("cut short by `profile`: {what}")));
}

/// Adds what the stored failures have led to, if anything.
pub(crate) fn show_repaired(out: &mut Summary, options: &Options, Repaired { added, unverified, precautions, left, .. }: &Repaired) {
    let repairs = Vec::from_iter(repair_lines(added, unverified).chain(precautions.iter().map(precaution_line)));
    out.extend(if left.is_empty() { Rank::Remark } else { Rank::Warning }, (repairs.len() + left.len() > 0).then_some("stored failures:"));
    out.extend(Rank::Remark, repairs);
    out.extend(Rank::Warning, left.iter().map(|failure| unrepaired_line(failure, &options.program)));
}

pub(super) fn repair_lines<'r>(verified: &'r [Justified], unverified: &'r [Justified]) -> impl Iterator<Item = String> {
    let all = verified.iter().map(|repair| ("", repair)).chain(unverified.iter().map(|repair| (", not verified by a search", repair)));
    all.map(|(caveat, repair)| format!("  repair{caveat}: {}, against {}", repair.summary, repair.failure))
}

pub(super) fn unrepaired_line(failure: &str, program: &Path) -> String {
    format!("  not repaired: {failure}; try `atomfix fix {} -o OUT`", pasted(program))
}

pub(super) fn precaution_line(constraint: &Justified) -> String {
    format!("  precaution: {}, against a differing result that no test has rejected", constraint.summary)
}

/// Adds what was inferred. The plan has it in full, and `failures` are those that it repairs.
pub(crate) fn show_plan(out: &mut Summary, failures: &[String], inferred: &Inferred, plan: &Plan, limits: &Limits) {
    let (detail, mut lines) = (out.detail, gains(failures, plan, limits));
    let mut add = |rank: Rank, more: Vec<String>| lines.extend(more.into_iter().map(|line| (rank, line)));
    add(Rank::Warning, Vec::from_iter(unexplained(plan)));
    for (class, rank) in [(Class::Repair, Rank::Entry), (Class::Precaution, Rank::Remark)] {
        let mut locks: Vec<&Lock> = plan.of_class(class).collect();
        locks.sort_by_key(|lock| (lock.pairs.iter().filter_map(|pair| pair.risk).min(), Reverse(lock.predicted_ns)));
        add(Rank::Result, Vec::from_iter(class_line(plan, class, locks.len()).filter(|_| !locks.is_empty())));
        for (n, lock) in locks.into_iter().enumerate() {
            let text = if detail == Detail::Full { lock_text(plan, lock) } else { lock_line(lock) };
            add(if n == 0 { Rank::Warning } else { rank }, vec![text]);
        }
    }
    let has_guess =
        plan.schema >= PLAN_SCHEMA && plan.of_class(Class::Precaution).flat_map(|lock| &lock.pairs).any(|pair| pair.risk.is_none());
    let help = "  help: if a precaution covers a real bug, keep it on: name its function under [[require]] in atomfix.toml";
    add(Rank::Remark, Vec::from_iter(has_guess.then(|| help.to_owned())));
    // Each instance of a template has an entry.
    let mut seen = BTreeSet::new();
    let orders =
        Vec::from_iter(plan.memory_orders.iter().map(|entry| format!("    {}", entry.summary)).filter(|one| seen.insert(one.clone())));
    add(Rank::Result, Vec::from_iter((!orders.is_empty()).then(|| format!("{} strengthened:", counted(orders.len(), "memory order")))));
    add(Rank::Entry, orders);
    let regions = one_per_region(&plan.refused, |pair| ([&pair.from, &pair.to], pair.risk)).len();
    let refused = (regions > 0).then(|| format!("{} without a lock:", counted(regions, "region")));
    add(Rank::Verbose, refused.into_iter().chain(plan.refused.iter().map(refusal_line)).collect());
    add(Rank::Remark, not_covered(&inferred.uncovered).into_iter().map(|(why, names)| format!("not covered: {names} ({why})")).collect());
    add(Rank::Verbose, pair_counts(plan).collect());
    add(Rank::Result, Vec::from_iter(overhead(plan)));
    add(Rank::Entry, inferred.findings.iter().map(|finding| format!("note: {finding}")).collect());
    add(
        Rank::Warning,
        inferred.certificate.wrong.iter().map(|finding| format!("the checker rejects this plan: {}", finding.text)).collect(),
    );
    add(Rank::Verbose, vec![format!("\n{}", inferred.statistics)]);
    lines.into_iter().for_each(|(rank, line)| out.add(rank, readable(&line)));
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
    let caveat = if is_timed(plan) { "" } else { "; --measure times a longer workload" };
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

fn lock_text(plan: &Plan, lock: &Lock) -> String {
    if !lock.order.is_empty() {
        return lock_title(lock);
    }
    let cost = if plan.baseline_ns > 0 { format!("; costs {}", cost(plan, lock.predicted_ns)) } else { String::new() };
    let regions = one_per_region(&lock.pairs, |pair| ([&pair.from, &pair.to], pair.risk));
    let mut lines = vec![lock_title(lock) + &cost];
    lines.extend(regions.into_iter().map(|pair| pair_line(pair, lock)));
    lines.extend(lock.evidence.first().copied().map(|strongest| format!("    evidence: {strongest}")));
    lines.join("\n")
}

fn pair_line(pair: &Pair, lock: &Lock) -> String {
    let mut parts = Vec::from_iter(match (lock.class, pair.risk) {
        (Class::Precaution, None) => Some("no test has shown it to fail".to_owned()),
        (Class::Precaution, Some(risk)) if risk.ignores_budget() => Some("interleaving it changes a result".to_owned()),
        (_, risk) => risk.map(|risk| risk.to_string()),
    });
    // Only pairs on one address have threads and opportunities counted.
    if pair.threads > 0 {
        parts.push(format!("observed {} ({}, {})", counted(pair.seen, "time"), counted(pair.threads, "thread"), counted(pair.runs, "run")));
        parts.push(format!("interleaving opportunities: {}; confidence {}%", pair.near, confidence(pair.near)));
    }
    // This line stands for all pairs of its region.
    let of_region = lock.pairs.iter().filter(|other| (&other.from, &other.to) == (&pair.from, &pair.to));
    parts.extend(BTreeSet::from_iter(of_region.flat_map(|other| &other.except)).iter().map(|what| format!("not on paths through {what}")));
    let colon = if parts.is_empty() { "" } else { ": " };
    format!("    {}{colon}{}", span(&pair.from, &pair.to), parts.join("; "))
}

fn refusal_line(pair: &Refused) -> String {
    format!("    {}, {}: {}", data_name(&pair.variable), span(&pair.from, &pair.to), pair.why)
}

#[cfg(test)]
mod tests;
