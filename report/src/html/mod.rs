//! One self-contained page, without scripts.

mod covered;
mod excerpts;
mod graph;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use model::plan::{Key, Lock, Share, Tier};
use serde_json::{Value, json};

use crate::bugs::{Bug, Diagnosed, Entry, Standing};
use crate::coverage::Coverage;
use crate::input::{Finding, Search, Step, Subject};
use crate::template::render;

/// The page lists so many unprotected pairs of each risk class.
const MOST_PAIRS: usize = 1000;
/// Below this run time, costs are given as times and not as shares.
const TIMED_NS: u64 = 60_000_000;

/// The page, led by the cause and the patch of each bug. The `coverage` of a suite takes the place of the sections on hardening.
#[must_use]
pub fn page(subject: &Subject, diagnosed: &Diagnosed, coverage: Option<&Coverage>) -> String {
    let plan = &subject.plan;
    let mut locks: Vec<&Lock> = subject.locks().collect();
    locks.sort_by_key(|lock| Reverse(lock.predicted_ns));
    let share = |share: &Share| json!({ "risk": share.risk.to_string(), "counts": share });
    let rows = |is_precaution: bool| {
        let own = locks.iter().filter(|lock| diagnosed.precautions.contains(&lock.id) == is_precaution);
        own.map(|lock| lock_row(subject, diagnosed, lock)).collect::<Value>()
    };
    let values = json!({
        "name": subject.name,
        "before": subject.before,
        "after": subject.after,
        "failures": failures(subject, &diagnosed.tested),
        "ledger": ledger(subject, diagnosed),
        "cut_short": diagnosed.cut_short,
        "repairs_cost": diagnosed.repairs_ns.map(|nanoseconds| cost(subject, nanoseconds)),
        "cost": cost(subject, plan.predicted_ns()),
        "shares": plan.shares.iter().map(share).collect::<Value>(),
        "bugs": diagnosed.bugs.iter().map(|bug| bug_section(subject, diagnosed, bug)).collect::<Value>(),
        "listed": diagnosed.listed,
        "collisions": diagnosed.collisions.iter().map(|one| json!([one, subject.code_at(&one.place).map(excerpts::clipped)])).collect::<Value>(),
        "worse": is_worse(subject),
        "locks": locks.len(),
        "repairs": rows(false),
        "precautions": rows(true),
        "constraints": subject.constraints,
        "files": excerpts::files(subject),
        "unprotected": unprotected(subject),
        "graph": graph::graph(&subject.lock_order),
        "covered": coverage.map(covered::section),
        "style": include_str!("../../templates/page.css"),
    });
    render(include_str!("../../templates/page.html"), &values)
}

/// A search that still finds a failure in the hardened build has the last word on it.
fn ledger(subject: &Subject, diagnosed: &Diagnosed) -> Vec<Entry> {
    let mut entries = diagnosed.ledger.clone();
    for left in subject.after.iter().flat_map(|search| &search.failures) {
        let failure = format!("{} at {}", left.kind, left.location);
        entries.retain(|entry| entry.failure != failure);
        entries.insert(0, Entry { standing: Standing::Open, failure, evidence: "A search found it in the hardened build", lock: None });
    }
    entries
}

fn bug_section(subject: &Subject, diagnosed: &Diagnosed, bug: &Bug) -> Value {
    let mut threads: Vec<u32> = Vec::new();
    bug.accesses.iter().for_each(|access| threads.extend((!threads.contains(&access.thread)).then_some(access.thread)));
    let patch = bug.patch.as_ref().map(|patch| {
        let lines: Vec<String> = patch.diff(&diagnosed.root).lines().map(excerpts::clipped).collect();
        json!({ "title": patch.title, "paragraphs": patch.paragraphs, "verification": patch.verification, "lines": lines })
    });
    let message = subject.before.iter().flat_map(|search| &search.failures).find(|failure| bug.is(failure)).map(|failure| &failure.message);
    json!({
        "kind": bug.kind, "location": bug.location, "message": message, "accesses": bug.accesses, "threads": threads, "patch": patch,
        "reasons": bug.reasons,
    })
}

/// Whether a larger share of the hardened build's schedules fails than of the original's.
fn is_worse(subject: &Subject) -> bool {
    let failed = |search: &Search| search.failures.iter().map(|failure| u128::from(failure.count)).sum::<u128>();
    let (Some(before), Some(after)) = (&subject.before, &subject.after) else { return false };
    // A search that ended at its first failure gives no rate.
    let has_rate = failed(after) > 1 || after.complete || failed(before) == 0;
    has_rate && failed(after) * u128::from(before.schedules) > failed(before) * u128::from(after.schedules)
}

fn cost(subject: &Subject, nanoseconds: u64) -> String {
    match subject.plan.baseline_ns {
        0 => "unknown".to_owned(),
        1..TIMED_NS => format!("{} µs a run", nanoseconds.div_ceil(1000)),
        baseline => format!("{:.2}%", 100.0 * nanoseconds as f64 / baseline as f64),
    }
}

fn lock_row(subject: &Subject, diagnosed: &Diagnosed, lock: &Lock) -> Value {
    let [means, reason] = diagnosed.described.get(&lock.id).cloned().unwrap_or_default();
    let kind = match lock.by {
        _ if !lock.order.is_empty() => "order",
        _ if !means.is_empty() => &means,
        Key::Type => "one lock",
        Key::Object => "per object",
        Key::Mutex => "keeps the program's mutex",
    };
    let certified = lock.pairs.iter().filter(|pair| pair.tier == Tier::Certified).count();
    json!({
        "id": lock.id.to_string(), "protects": lock.variable, "kind": kind, "reason": reason, "certified": certified, "guarded": lock.pairs.len() - certified,
        "acquisitions": lock.cost, "cost": cost(subject, lock.predicted_ns),
    })
}

/// Each failure of either build once: those that are left first, and last those that only `test` has found.
fn failures(subject: &Subject, tested: &[Finding]) -> Vec<Value> {
    let (mut rows, mut seen) = (Vec::new(), BTreeSet::new());
    let all = [&subject.after, &subject.before].into_iter().flatten().flat_map(|search| &search.failures).chain(tested);
    for failure in all.filter(|failure| seen.insert((failure.kind, &failure.location))) {
        let is_same = |other: &&Finding| (other.kind, &other.location) == (failure.kind, &failure.location);
        let count = |search: &Option<Search>| Some(search.as_ref()?.failures.iter().find(is_same)?.count);
        let step = |step: &Step| json!([step, subject.code_at(&step.location).map(excerpts::clipped)]);
        rows.push(json!({
            "found": failure,
            "before": count(&subject.before),
            "after": count(&subject.after),
            "threads": failure.timeline.iter().map(|step| step.thread).collect::<BTreeSet<_>>(),
            "steps": failure.timeline.iter().map(step).collect::<Value>(),
        }));
    }
    rows
}

fn unprotected(subject: &Subject) -> Vec<Value> {
    let mut classes: BTreeMap<_, Vec<[&str; 4]>> = BTreeMap::new();
    for lock in subject.plan.locks.iter().filter(|lock| !lock.enabled) {
        for pair in &lock.pairs {
            classes.entry(pair.risk).or_default().push([&lock.variable, &pair.from, &pair.to, "its lock is disabled in the plan"]);
        }
    }
    for pair in &subject.plan.refused {
        classes.entry(pair.risk).or_default().push([&pair.variable, &pair.from, &pair.to, &pair.why]);
    }
    let classes = classes.iter().map(|(risk, pairs)| (risk.map(|risk| risk.to_string()), pairs));
    classes.map(|(risk, pairs)| json!({ "risk": risk, "count": pairs.len(), "pairs": pairs[..pairs.len().min(MOST_PAIRS)] })).collect()
}
