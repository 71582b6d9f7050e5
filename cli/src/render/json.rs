//! The results of `profile`, `infer` and `harden` as JSON. `docs/schemas` describes them; fields may be added, never changed.

use driver::harden::{self, Hardened};
use driver::infer::{self, Inferred, Planned};
use driver::profile::{self, Profiled};
use driver::wording::readable;
use model::program::Uncovered;
use model::repair::{Lock, Pair, Repair};
use serde_json::{Value, json};

pub(crate) fn profiled(options: &profile::Options, profiled: &Profiled) -> Value {
    let tally = &profiled.tally;
    json!({
        "program": options.program.to_string_lossy(),
        "profile": profiled.stored.is_ok().then(|| profiled.path.to_string_lossy()),
        "seed": profiled.seed.0,
        "passed": tally.passed,
        "failed": tally.failed.values().sum::<u32>(),
        "processes": tally.observations.passing().count(),
        "conflicting_accesses": tally.conflicting.len(),
        "converged": tally.has_converged(),
        "libraries": profiled.libraries.iter().map(|path| path.to_string_lossy()).collect::<Value>(),
        "not_covered": uncovered(&profiled.program.uncovered),
    })
}

pub(crate) fn planned(options: &infer::Options, planned: &Planned) -> Value {
    let mut result = plan(options, &planned.inferred.plan, Some(&planned.inferred));
    result["plan"] = json!(planned.plan_path.to_string_lossy());
    result
}

pub(crate) fn hardened(options: &harden::Options, hardened: &Hardened) -> Value {
    let mut result = plan(&options.infer, &hardened.plan, hardened.inferred.as_ref());
    result["output"] = json!(options.output.to_string_lossy());
    result["certificate"] = json!(hardened.certificate_hash);
    result["measured_overhead"] = json!(hardened.measured.last().map(|overhead| json!({ "wall": overhead.wall, "cpu": overhead.cpu })));
    result
}

fn plan(options: &infer::Options, plan: &Repair, inferred: Option<&Inferred>) -> Value {
    let pair = |pair: &Pair| json!({ "from": pair.from, "to": pair.to, "risk": pair.risk, "tier": pair.tier });
    let lock = |lock: &Lock| {
        let by = if lock.order.is_empty() { json!(lock.by) } else { json!("order") };
        json!({ "id": lock.id.0, "protects": lock.variable, "by": by, "predicted_ns": lock.predicted_ns, "pairs": lock.pairs.iter().map(pair).collect::<Value>() })
    };
    json!({
        "program": options.program.to_string_lossy(),
        "predicted_overhead": plan.predicted_overhead(),
        "shares": plan.shares,
        "locks": plan.locks.iter().filter(|lock| lock.enabled).map(lock).collect::<Value>(),
        "refused": plan.refused,
        "changed_functions": inferred.map_or(&[][..], |inferred| &inferred.changed),
        "not_covered": uncovered(inferred.map_or(&[], |inferred| &inferred.uncovered)),
    })
}

fn uncovered(all: &[Uncovered]) -> Value {
    all.iter().map(|one| json!({ "what": readable(&one.what), "why": one.why })).collect()
}
