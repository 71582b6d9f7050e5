//! Answers "why is there a lock here, or none?" for one site.

use std::collections::BTreeSet;

use model::ids::{LockId, SiteKey};
use model::operation::Effect;
use predictor::ordered::Gather;

use super::emit::{name, subject};
use crate::context::Context;
use crate::locks::select::Chosen;
use crate::observed::code::{Point, Site};
use crate::sources::pairs::candidate::{Candidate, Unit};

/// Conflicting accesses that are listed.
const RIVALS_SHOWN: usize = 5;

/// A paragraph about one site.
pub(crate) fn explain(context: &Context<'_>, locks: &[Chosen], candidates: &[Candidate], key: SiteKey) -> String {
    let code = &context.code;
    let Some(point) = code.point(key) else {
        return format!("{key}: not in the user's code; accesses in the C++ library count for the user's call\n");
    };
    let sites = Effect::ALL.map(|effect| Site { point, effect });
    let variables: BTreeSet<_> = sites.iter().flat_map(|&site| context.shared.of_site(site)).gather();
    let what = match (code.call(point), code.site(key)) {
        (Some(_), _) => format!("call of {}", code.callee(point).unwrap_or("a function pointer")),
        (None, site) => if site.is_some_and(|site| site.effect.writes()) { "write" } else { "read" }.to_owned(),
    };
    let mut lines =
        vec![format!("{}: {what}, executed {:.0} times a run", code.node(point).source, context.execution.at(point).count.ceil())];
    lines.extend((!variables.is_empty()).then(|| format!("accesses {}", name(context, variables.iter().copied()))));
    let rivals: BTreeSet<String> =
        sites.iter().flat_map(|&site| &context.shared.conflicts(site).rivals).map(|rival| code.text(rival.point)).gather();
    lines.extend(rivals.iter().take(RIVALS_SHOWN).map(|rival| format!("conflicts with {rival}")));
    let locks: Vec<_> =
        locks.iter().enumerate().map(|(n, lock)| (format!("{}, a {}", LockId::new(n), lock.group.class()), &lock.group)).collect();
    let explained = lines.len();
    for (id, group) in locks.iter().filter(|(_, group)| group.usage.contains_key(&point)) {
        lines.push(format!(
            "runs under {id}{}",
            group.evidence.first().map(|strongest| format!("; evidence: {strongest}")).unwrap_or_default()
        ));
    }
    let is_end =
        |candidate: &Candidate| candidate.head() == point || candidate.tail() == point || candidate.sites().any(|site| site.point == point);
    for (n, candidate) in candidates.iter().enumerate().filter(|(_, candidate)| is_end(candidate)) {
        let fate = match &candidate.region {
            Ok(_) => locks.iter().filter(|(_, group)| group.candidates.contains(&n)).map(|(id, _)| format!("enforced by {id}")).collect(),
            Err(refusal) => format!("no lock: {refusal}"),
        };
        let (from, to, variables) = (code.text(candidate.head()), code.text(candidate.tail()), subject(context, candidate));
        lines.push(format!("pair on {variables}, {from} .. {to} ({}): {fate}", evidence(candidate)));
    }
    if lines.len() == explained {
        lines.push(format!("no lock: {}", harmless(context, point, &sites)));
    } else if !context.execution.at(point).ran || !context.execution.at(point).threaded {
        lines.push("no test runs this concurrently".to_owned());
    }
    lines.join("\n  ") + "\n"
}

fn evidence(candidate: &Candidate) -> String {
    if candidate.is_tentative {
        "interleaving it changes a result that no test rejects".to_owned()
    } else if candidate.unit == Unit::Discipline && !candidate.is_demonstrated() {
        "against the program's own locking".to_owned()
    } else {
        candidate.risk.to_string()
    }
}

/// Why a node is in no candidate.
fn harmless(context: &Context<'_>, point: Point, sites: &[Site]) -> String {
    let node = context.execution.at(point);
    if let Some(why) = &context.code.program.function(point.0).refused {
        return format!("its function cannot be instrumented ({why})");
    }
    let why = if !node.ran {
        "no profiled run executed it, and it conflicts with no enforced pair"
    } else if !node.threaded {
        "no test runs this concurrently: it ran only while the process had one thread"
    } else if sites.iter().any(|&site| !context.shared.of_site(site).is_empty()) {
        "it is a single access, or the program's own locks already make its pairs atomic"
    } else if sites.iter().filter_map(|site| context.totals.sites.get(site)).any(|seen| seen.shared > 0) {
        "other threads only read this memory, or synchronization orders their accesses; no test runs this concurrently with a conflicting access"
    } else if node.callees.is_empty() {
        "no test runs this concurrently on the same memory: no other thread had accessed it"
    } else {
        "no pair that can be interleaved begins or ends at this call; ask about a line in the callee"
    };
    why.to_owned()
}
