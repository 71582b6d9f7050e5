//! The results of `profile`, `infer` and `harden` as JSON. `docs/schemas` describes them; fields may be added, never changed.

use driver::harden::{self, Hardened};
use driver::infer::{self, Inferred, Planned};
use driver::profile::{self, Done, Profiled};
use driver::wording::readable;
use model::plan::{Lock, Pair, Plan};
use model::program::Uncovered;
use serde_json::{Value, json};

use super::gains::Limits;

pub(crate) fn profiled(
    options: &profile::Options,
    profiled: &Profiled,
    Done { experiments, forced, recorded, overlapped, .. }: &Done,
) -> Value {
    let tally = &profiled.tally;
    let forced = forced.as_ref().map(|done| {
        let implicated: Vec<&String> = done.implicated.iter().map(|(pair, _)| pair).collect();
        json!({ "runs": done.runs, "places": done.places, "interleaved": done.interleaved, "unfinished": done.unfinished, "implicated": implicated, "left": done.left })
    });
    let explored = recorded.as_ref().map(|done| {
        let unexplored = done
            .unexplored
            .iter()
            .flat_map(|(why, commands)| commands.iter().map(move |command| json!({ "command": command, "why": why })));
        let failed = done.failed.iter().map(|(command, failure)| json!({ "command": command, "failure": failure }));
        json!({
            "invocations": done.explored,
            "compared": done.compared,
            "schedules": done.schedules,
            "unexplored": unexplored.collect::<Value>(),
            "failed": failed.collect::<Value>(),
            "racing_writes": done.racing_writes,
            "added": done.repaired.added,
            "unverified": done.repaired.unverified,
            "precautions": done.repaired.precautions,
            "left": done.repaired.left,
        })
    });
    json!({
        "program": options.program.to_string_lossy(),
        "profile": profiled.stored.is_ok().then(|| profiled.path.to_string_lossy()),
        "seed": profiled.seed.0,
        "passed": tally.passed,
        "failed": tally.failed.values().sum::<u32>(),
        "processes": tally.observations.passing().count(),
        "conflicting_accesses": tally.conflicting.len(),
        "converged": tally.has_converged(),
        "experiments": experiments.as_ref().map(|done| json!({ "schedules": done.schedules, "failed": done.failed, "added": done.added, "left": done.left, "pairs": done.pairs, "unreached": done.unreached, "timed_out": done.timed_out })),
        "forced": forced,
        "explored": explored,
        "overlapped": overlapped.as_ref().map(super::overlapped::json),
        "libraries": profiled.libraries.iter().map(|path| path.to_string_lossy()).collect::<Value>(),
        "not_covered": uncovered(&profiled.program.uncovered),
    })
}

pub(crate) fn planned(options: &infer::Options, planned: &Planned) -> Value {
    let mut result = plan(options, &planned.inferred.plan, Some(&planned.inferred));
    result["plan"] = json!(planned.plan_path.to_string_lossy());
    result
}

pub(crate) fn hardened(options: &harden::Options, hardened: &Hardened, limits: &Limits) -> Value {
    let mut result = plan(&options.infer, &hardened.plan, hardened.inferred.as_ref());
    result["output"] = json!(options.output.to_string_lossy());
    result["certificate"] = json!(hardened.certificate_hash);
    result["measured_overhead"] = json!(hardened.measured.last().map(|overhead| json!({ "wall": overhead.wall, "cpu": overhead.cpu })));
    result["limits"] = limits.iter().map(|(lock, why)| json!({ "lock": lock.0, "why": readable(why) })).collect();
    result["tried"] = json!(hardened.tried.as_ref().map(super::harden::run::json));
    result
}

fn plan(options: &infer::Options, plan: &Plan, inferred: Option<&Inferred>) -> Value {
    let pair = |pair: &Pair| json!({ "from": pair.from, "to": pair.to, "risk": pair.risk, "tier": pair.tier });
    let lock = |lock: &Lock| {
        let by = if lock.order.is_empty() { json!(lock.by) } else { json!("order") };
        let (class, mechanism) = (lock.class, lock.mechanism);
        json!({ "id": lock.id.0, "class": class, "evidence": Vec::from_iter(lock.evidence.iter().copied()), "mechanism": mechanism, "protects": lock.variable, "by": by, "predicted_ns": lock.predicted_ns, "pairs": lock.pairs.iter().map(pair).collect::<Value>() })
    };
    json!({
        "program": options.program.to_string_lossy(),
        "predicted_overhead": plan.predicted_overhead(),
        "max_overhead": plan.max_overhead,
        "unexplained_failures": plan.unexplained_failures,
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
