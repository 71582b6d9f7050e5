//! Stores and hashes a plan's certificate (the result of checking the plan), and maps its findings to lines of the plan.
//!
//! A hardened program's link record holds the hash of `certificate.json` (BLAKE3, as `b3sum` prints it). `certificate.txt` has the same
//! content in readable form.

use std::path::PathBuf;

use model::certificate::{Certificate, Finding, Part};
use model::plan::{At, Operation, PAPER_SCHEMA, PLAN_SCHEMA, Pair, Plan};
use serde::Deserialize;
use toml::Spanned;

use crate::base::error::Failure;
use crate::base::input::Lines;
use crate::base::wording::readable;
use crate::project::Project;

/// What a checked plan with tiers may claim.
const CLAIM: &str = "checked: on every path, unwinding included, each enforced pair and listed access is covered and each lock is released.
certified: the lock is on no cycle of the lock order, and the region reaches no known wait. This assumes at most 16 holds per thread; the runtime counts others as `full`.
Mutexes and locks by object count as one lock for each class. A cycle through a precaution ends that precaution's hold, never a repair's.
guarded: a wait or a cycle is possible; the runtime then ends one hold and counts it.";

/// The certificate as every report of ours: `{"schema":1,"results":[..]}`. `tiers` has a list for each of its locks, a tier for each pair, and `classes` an entry.
fn json(plan: &Plan, certificate: &Certificate) -> String {
    let mut result = serde_json::json!(certificate);
    // The certificate's form has a pair without what later schemas of the plan add to it.
    let trim = |pairs: &mut serde_json::Value| {
        let pairs = pairs.as_array_mut().into_iter().flatten().filter_map(serde_json::Value::as_object_mut);
        pairs.for_each(|pair| pair.retain(|key, _| !["tier", "risk", "ends_at"].contains(&key.as_str())));
    };
    trim(&mut result["refused"]);
    result["locks"].as_array_mut().into_iter().flatten().for_each(|lock| trim(&mut lock["pairs"]));
    let tiers = plan.locks.iter().filter(|lock| lock.enabled).map(|lock| lock.pairs.iter().map(|pair| pair.tier).collect::<Vec<_>>());
    result["tiers"] = serde_json::json!(tiers.collect::<Vec<_>>());
    if plan.schema >= PLAN_SCHEMA {
        result["classes"] = plan.locks.iter().filter(|lock| lock.enabled).map(|lock| lock.class.to_string()).collect();
    }
    format!("{}\n", serde_json::json!({ "schema": 1, "results": [result] }))
}

/// The certificate for people.
fn text(plan: &Plan, certificate: &Certificate) -> String {
    if plan.schema == PAPER_SCHEMA || !certificate.checked {
        return certificate.to_string();
    }
    let mut lines = vec![format!("certificate {} for build {}\n{CLAIM}\n\nlock order", certificate.schema, certificate.build)];
    lines.extend(certificate.order.iter().enumerate().map(|(n, rung)| format!("{:4}  {rung}", n + 1)));
    for lock in plan.locks.iter().filter(|lock| lock.enabled) {
        let class = lock.class;
        lines.push(format!("\n{} protects {}, with {} operations, as a {class}", lock.id, lock.variable, lock.operations.len()));
        for Pair { tier, atomicity, from, to, seen, near, except, .. } in &lock.pairs {
            let except = except.as_ref().map_or_else(String::new, |what| format!("; not on paths through {what}"));
            lines.push(format!("    {tier} {atomicity} {from} .. {to}: observed {seen}, interleaving opportunities {near}{except}"));
        }
    }
    lines.extend((!plan.refused.is_empty()).then(|| "\nrefused".to_owned()));
    lines.extend(plan.refused.iter().map(|pair| format!("    {} {} .. {}: {}", pair.variable, pair.from, pair.to, pair.why)));
    lines.join("\n") + "\n"
}

/// The hash that a hardened program carries.
pub(crate) fn hash(plan: &Plan, certificate: &Certificate) -> String {
    blake3::hash(json(plan, certificate).as_bytes()).to_hex().to_string()
}

/// Stores both forms, and says where.
pub(crate) fn store(project: &Project, plan: &Plan, certificate: &Certificate) -> Result<PathBuf, Failure> {
    project.store_text("certificate.json", &json(plan, certificate))?;
    project.store_text("certificate.txt", &readable(&text(plan, certificate)))
}

/// A plan's entries with their places in the file.
#[derive(Deserialize)]
struct Entries {
    #[serde(default, rename = "lock")]
    locks: Vec<Spanned<Entry>>,
}

#[derive(Deserialize)]
struct Entry {
    #[serde(default, rename = "operation")]
    operations: Vec<Spanned<Operation>>,
    #[serde(default, rename = "pair")]
    pairs: Vec<Spanned<Pair>>,
}

/// What is wrong with the plan in `text`, each finding with `name` and its line in front.
pub(crate) fn wrong(text: &str, name: &str, certificate: &Certificate) -> Vec<String> {
    let entries: Option<Entries> = toml::from_str(text).ok();
    let lines = Lines::of(text);
    let line = |finding: &Finding| Some(lines.at(start(entries.as_ref()?, finding)?));
    let said = |finding: &Finding| match line(finding) {
        Some(line) => format!("{name}:{line}: {}", finding.text),
        None => format!("{name}: {}", finding.text),
    };
    certificate.wrong.iter().map(said).collect()
}

/// Where the entry begins that a finding is about: the operations at its place, the pair, or else the lock.
fn start(entries: &Entries, finding: &Finding) -> Option<usize> {
    let lock = entries.locks.get(finding.lock?.index())?;
    let operation = |is: &dyn Fn(&Operation) -> bool| {
        lock.as_ref().operations.iter().find(|operation| is(operation.as_ref())).map(|operation| operation.span().start)
    };
    let pair = |is: &dyn Fn(&Pair) -> bool| lock.as_ref().pairs.iter().find(|pair| is(pair.as_ref())).map(|pair| pair.span().start);
    let entry = match finding.part {
        Part::Whole => None,
        Part::Operations(function, at) => operation(&|o| o.function == function && o.at == at),
        Part::Pair(function, head, tail) => pair(&|p| p.function == function && p.head == head && p.tail == tail),
        Part::Node(function, node) => operation(&|o| o.function == function && o.at == At::Before(node))
            .or_else(|| pair(&|p| p.function == function && (p.head == node || p.tail == node)))
            .or_else(|| operation(&|o| o.function == function && matches!(o.at, At::Edge(from, to) if from == node || to == node))),
    };
    Some(entry.unwrap_or(lock.span().start))
}
