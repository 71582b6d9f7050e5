//! Runs the phases in order.

use std::collections::{BTreeMap, BTreeSet};

use model::certificate::Certificate;
use model::ids::{FunctionId, SiteKey, VariableId};
use model::plan::Plan;
use model::profile::Evidence;
use model::program::{Place, Program};

use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::calls::Calls;
use crate::check::{check, judge};
use crate::config::Config;
use crate::paper::admission::admit::admit;
use crate::paper::admission::pair::Admission;
use crate::paper::admission::{budget, joint};
use crate::paper::calls::access::Accesses;
use crate::paper::calls::early::Early;
use crate::paper::calls::ends::{endings, is_ending, returning};
use crate::paper::calls::program_lock::ProgramLocks;
use crate::paper::calls::summary::blocking;
use crate::paper::evidence::counts::Counts;
use crate::paper::evidence::exposure::Exposure;
use crate::paper::evidence::observed::Observed;
use crate::paper::evidence::{correlate, observed};
use crate::paper::facts::Facts;
use crate::paper::order::OrderFacts;
use crate::paper::output::emit;
use crate::paper::output::explain::explain;
use crate::paper::output::statistics::Statistics;
use crate::paper::placement::Placements;
use crate::paper::resolve::resolve;
use crate::pointers::analyzed::Analyzed;
use crate::pointers::points_to::PointsTo;
use crate::variables::variable::Variables;

/// What inference made.
#[derive(Clone, Debug)]
pub struct Inferred {
    /// The locks to inject.
    pub plan: Plan,
    /// What is established about them.
    pub certificate: Certificate,
    /// What a user must know.
    pub findings: Vec<String>,
    /// Counts.
    pub statistics: Statistics,
    /// Constraints and operations by variable and function, as the plan was written from them.
    pub placements: Placements,
    variables: Variables,
    points_to: PointsTo,
}

impl Inferred {
    /// How a site of `program` came to its variable.
    #[must_use]
    pub fn explain(&self, program: &Program, site: SiteKey) -> String {
        explain(program, site, &self.variables, &self.points_to)
    }

    /// The variables of a place.
    pub fn variables(&self, place: &Place) -> impl Iterator<Item = VariableId> + '_ {
        self.variables.of_place(place)
    }
}

/// Infers a plan for `build` of `program` from `evidence`.
#[must_use]
pub fn infer(program: &Program, evidence: &Evidence, build: &str, config: &Config) -> Inferred {
    let Analyzed { ref program, points_to } = Analyzed::for_paper(program);
    let mut variables = Variables::of(program, evidence, &points_to);
    let correlated = correlate::join(program, &mut variables, evidence, &config.correlation);
    let accesses = Accesses::of(program, &variables);
    let calls = Calls::of(program);
    let returning = returning(program, &calls);

    let flows: Vec<Flow> = program.functions.iter().map(Flow::of).collect();
    let early = Early::of(program, &calls);

    let facts = Facts {
        program,
        sites: &program.sites(),
        evidence,
        variables: &variables,
        accesses: &accesses,
        calls: &calls,
        blocks: &blocking(program, &calls, &returning),
        counts: &Counts::of(evidence),
        exposure: &Exposure::of(program, evidence, &accesses, &variables, &early),
        early: &early,
        flows: &flows,
        joint: &observed::observed(evidence, &variables, &correlated.sets),
    };
    let mut admission = admit(&facts, config);
    let over_budget = budget::enforce(&facts, config.budget, &mut admission);
    joint::gather(&facts, &mut admission);
    let locks = ProgramLocks::of(program, &calls, &flows);
    let protected: Set<VariableId> = admission.pairs.iter().map(|pair| pair.variable).collect();
    let touches = |f: FunctionId| accesses.of_function(f).any(|(_, access)| protected.contains(access.variable));
    let endings = if protected.is_empty() { BTreeSet::new() } else { endings(program, &calls, &returning, touches) };
    let going_on = (!endings.is_empty()).then(|| calls.without(|function, node| is_ending(program, &endings, function, node)));
    let order_facts = OrderFacts { program, calls: &calls, going_on: going_on.as_ref().unwrap_or(&calls), flows: &flows, locks: &locks };
    let resolution = resolve(&facts, &order_facts, &admission.pairs, config);
    admission.give_up(&facts, &resolution.refused);
    let mut plan = emit::plan(&facts, &admission, &resolution.placements, &resolution.order, build);
    plan.savings.clone_from(&resolution.savings);
    plan.endings = if plan.locks.is_empty() { Vec::new() } else { endings.into_iter().collect() };
    let statistics = Statistics::of(&facts, &admission, &resolution, &plan, locks.names.len());
    let mut findings = findings(&facts, &admission);
    findings.extend(correlated.left);
    findings.extend(over_budget);
    findings.extend(resolution.program_cycles.iter().map(|cycle| cycle.finding(&locks, program)));
    let protects: Vec<_> = resolution.order.iter().map(|&variable| variables.get(variable).places.clone()).collect();
    let (certificate, doubts) = certify(program, &mut plan, &protects);
    findings.extend(doubts);
    Inferred { plan, certificate, findings, statistics, placements: resolution.placements, variables, points_to }
}

/// Checks a plan, and switches off the locks of which the checker is not convinced: taking one away is always safe.
fn certify(program: &Program, plan: &mut Plan, protects: &[BTreeSet<Place>]) -> (Certificate, Vec<String>) {
    let mut doubts = Vec::new();
    loop {
        let verdict = judge(program, plan, protects);
        let suspects = plan.locks.iter_mut().filter(|lock| lock.enabled && verdict.suspects.contains(&lock.id));
        let mut any = false;
        for lock in suspects {
            lock.enabled = false;
            any = true;
            doubts.push(format!("{} is switched off, since the checker rejects it; this is a bug in atomfix", lock.id));
        }
        if !any {
            return (verdict.certificate, doubts);
        }
        doubts.extend(verdict.certificate.wrong.into_iter().map(|finding| finding.text));
    }
}

/// Checks a plan that people have edited. A lock is known by the name of its variable.
#[must_use]
pub fn check_plan(program: &Program, evidence: &Evidence, plan: &Plan) -> Certificate {
    let Analyzed { ref program, points_to } = Analyzed::for_paper(program);
    let mut variables = Variables::of(program, evidence, &points_to);
    correlate::unite_all(&mut variables, evidence);
    let mut by_name: BTreeMap<String, &BTreeSet<Place>> = BTreeMap::new();
    for (_, variable) in variables.iter() {
        by_name.entry(variable.to_string()).or_insert(&variable.places);
    }
    // A lock of an unknown variable is reported as such: the list ends before it.
    let protects: Vec<_> = plan.locks.iter().map_while(|lock| by_name.get(&lock.variable).map(|&places| places.clone())).collect();
    check(program, plan, &protects)
}

/// What a user must know about the result.
fn findings(facts: &Facts<'_>, admission: &Admission) -> Vec<String> {
    let mut findings = Vec::new();
    if facts.evidence.pairs.is_empty() && facts.evidence.sets.values().all(|set| set.pairs.is_empty()) {
        findings.push("the profile holds no pair of accesses".to_owned());
    }
    if admission.unknown > 0 {
        findings.push(format!("{} profiled pairs get no lock, since their code is not in this build; profile again", admission.unknown));
    }
    let protected: Set<_> = admission.pairs.iter().map(|pair| pair.variable).collect();
    for (f, function) in facts.program.functions.iter().enumerate() {
        let Some(why) = &function.refused else { continue };
        let bare = facts.accesses.of_function(FunctionId::new(f)).filter(|(_, access)| protected.contains(access.variable)).count();
        if bare > 0 {
            let at = function.nodes.iter().find_map(|node| node.source.0.first()).filter(|position| !position.file.is_empty());
            let at = at.map_or_else(String::new, |position| format!(" ({}:{})", position.file, position.line));
            let name = &function.name;
            findings.push(format!("{name}{at} cannot be instrumented ({why}), so its {bare} accesses to protected variables take no lock"));
        }
    }
    for (cause, count) in &facts.evidence.dropped {
        findings.push(format!("the profile is incomplete: {count} x {cause}"));
    }
    findings.extend(facts.joint.iter().map(|Observed { correlated, .. }| joint::finding(facts, admission, correlated)));
    findings
}
