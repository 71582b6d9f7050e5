//! The whole search, from calibration to causes, on a simulated reference count. No program is compiled.

use model::report::FailureKind;

use super::{Campaign, Engine, Fault, Mode, Outcome, Run, calibrate, causes, judge, minimize};
use crate::calls::{Api, Argument, Callee, Domain, Operation, OperationId, Role};
use crate::declarations::Language;
use crate::reach::Reach;
use crate::rules::{Mark, Rule, Rules};
use crate::scenario::{Lane, Plan};

const NAMES: [&str; 6] = ["new", "free", "retain", "reset", "count", "notify"];

fn api(rules: &[(&str, Rule)]) -> Api {
    let operation = |name: &str| Operation {
        name: name.into(),
        place: String::new(),
        role: if name == "new" { Role::Make } else { Role::Call },
        callee: Callee::Function(name.into()),
        arguments: Vec::from_iter((name != "new").then(|| Argument::new(Domain::Object, "$"))),
        resolved: None,
        reach: Reach {
            locks: true,
            synchronizes: true,
            hazard: (name == "notify").then(|| ("a process", "system".into())),
            ..Reach::default()
        },
    };
    let rules = Rules(rules.iter().map(|(key, rule)| (key.to_string(), rule.clone())).collect());
    let operations = NAMES.map(operation).into();
    Api { name: "counter".into(), spelling: "counter".into(), language: Language::C, headers: Vec::new(), operations, rules }
}

/// If `is_split`, `reset` reads the count in one critical section and clears it in another.
struct Counter {
    is_split: bool,
}

#[derive(Clone)]
struct Execution {
    counts: [Option<u32>; 2],
    /// The steps that have not returned.
    left: Vec<usize>,
    outcome: Outcome,
}

impl Counter {
    /// Adds all executions that continue this one.
    fn explore(&self, plan: &Plan, order: Option<&[u8]>, so_far: &Execution, run: &mut Run) {
        let Some(&first) = so_far.left.first() else {
            let is_new = run.outcomes.iter().all(|known| known.results != so_far.outcome.results);
            return run.outcomes.extend(is_new.then(|| so_far.outcome.clone()));
        };
        let next_of = |thread: u8| so_far.left.iter().copied().find(|at| plan.steps[*at].lane == Lane::Thread(thread.into()));
        let (ready, order) = match (plan.steps[first].lane, order) {
            (Lane::Thread(_), Some(order)) => (Vec::from_iter(next_of(order[0])), Some(&order[1..])),
            (Lane::Thread(_), None) => ((0..4).filter_map(next_of).collect(), None),
            _ => (vec![first], order),
        };
        for at in ready {
            let (mut next, call) = (so_far.clone(), &plan.steps[at].call);
            let begun = so_far.left.iter().copied().find(|other| *other != at && !so_far.outcome.results[*other].is_empty());
            next.outcome.interrupted = next.outcome.interrupted.or(begun);
            let (object, result, mut returns) = (&mut next.counts[usize::from(call.object)], &mut next.outcome.results[at], true);
            match (NAMES[call.operation.0], *object) {
                ("new", _) => *object = Some(0),
                (_, None) => {
                    run.fault = Some(Fault { kind: FailureKind::UseAfterFree, interrupted: None, open: vec![at], assertion: None });
                    return;
                }
                ("free", _) => *object = None,
                ("retain", Some(count)) => *object = Some(count + 1),
                ("count", Some(count)) => *result = count.to_string(),
                ("reset", _) if !result.is_empty() => *object = Some(0),
                ("reset", Some(count)) if self.is_split && order.is_none() => (*result, returns) = (count.to_string(), false),
                ("reset", Some(count)) => (*result, *object) = (count.to_string(), Some(0)),
                (name, _) => panic!("{name} must never run"),
            }
            next.left.retain(|other| *other != at || !returns);
            self.explore(plan, order, &next, run);
        }
    }
}

impl Engine for Counter {
    fn run(&mut self, plan: &Plan, mode: Mode<'_>) -> Run {
        let outcome = Outcome { results: vec![String::new(); plan.steps.len()], interrupted: None };
        let start = Execution { counts: [None; 2], left: (0..plan.steps.len()).collect(), outcome };
        let mut run = Run { is_complete: true, ..Run::default() };
        self.explore(plan, if let Mode::Ordered(order, _) = mode { Some(order) } else { None }, &start, &mut run);
        run
    }
}

fn searched(api: &Api, is_split: bool) -> Campaign<'_> {
    let mut engine = Counter { is_split };
    let mut campaign = Campaign::new(api, calibrate(api, &mut engine, &|| false), 1);
    for _ in 0..100 {
        let Some(scenario) = campaign.draw() else { break };
        let verdict = judge(api, &scenario, Mode::Concurrent, &mut engine);
        campaign.count(&scenario, &verdict);
        if let Some(finding) = minimize(api, &campaign.concurrent, scenario, verdict, &mut engine) {
            campaign.add(finding);
        }
    }
    campaign
}

fn names<'a>(ids: impl IntoIterator<Item = &'a OperationId>) -> Vec<&'static str> {
    ids.into_iter().map(|id| NAMES[id.0]).collect()
}

fn marked(mark: Mark) -> Rule {
    Rule { mark: Some(mark), ..Rule::default() }
}

#[test]
fn calibration_tells_the_operations_apart_and_runs_no_hazard() {
    let found = calibrate(&api(&[]), &mut Counter { is_split: true }, &|| false);
    assert_eq!([names(&found.destroy), names(&found.writers), names(&found.readers)], [&["free"][..], &["retain"], &["reset", "count"]]);
    let left_out = Vec::from_iter(found.left_out.iter().map(|one| format!("{}: {}", one.name, one.why)));
    assert_eq!(left_out, ["notify: it may reach a process (system)", "free: it destroys the object"]);
}

#[test]
fn a_correct_type_passes_with_every_call_covered() {
    let api = api(&[]);
    let campaign = searched(&api, false);
    assert_eq!((campaign.findings.len(), campaign.counts.explored), (0, 100));
    assert_eq!(names(&campaign.counts.covered), ["retain", "reset", "count"]);
}

#[test]
fn a_split_section_is_one_cause_with_two_concurrent_calls() {
    let api = api(&[]);
    let causes = causes(&api, &searched(&api, true).findings);
    let shown = Vec::from_iter(causes.iter().map(|cause| (cause.suspects.join(" "), cause.finding.scenario.concurrent().count())));
    assert_eq!(shown, [("reset".to_owned(), 2)]);
}

#[test]
fn a_rule_that_forbids_or_excuses_the_overlap_leaves_no_finding() {
    let owner = Rule { thread: Some("owner".into()), ..Rule::default() };
    for rule in [("reset", marked(Mark::NotConcurrent)), ("reset", marked(Mark::NotAtomic)), ("re*", owner)] {
        let api = api(std::slice::from_ref(&rule));
        let campaign = searched(&api, true);
        assert_eq!((campaign.findings, campaign.counts.explored), (Vec::new(), 100), "{rule:?}");
    }
}

#[test]
fn a_function_of_one_thread_still_fails_beside_another() {
    let api = api(&[("reset", marked(Mark::OneThread))]);
    let findings = searched(&api, true).findings;
    assert_eq!(Vec::from_iter(findings.iter().map(|finding| names(&finding.operations()))), [["retain", "reset"]]);
}
