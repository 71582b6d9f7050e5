//! Builds the plan from the placed locks. Numbers locks in lock order and acquisitions consecutively, and adds reasons and source lines.

use std::collections::BTreeMap;

use model::ids::{FunctionId, LockId, NodeId, VariableId};
use model::pair::Mode;
use model::plan::{Action, Key, Lock, PAPER_SCHEMA, Pair, Plan, Tier};
use predictor::ordered::Arrange;

use crate::paper::admission::pair::{Admission, AdmittedPair};
use crate::paper::facts::{Facts, node_text};
use crate::paper::placement::Placements;
use crate::place::actions::{Labels, operations_of};
use crate::place::operation::Placement;

/// Writes the plan. `order` lists the variables that get a lock, in lock order.
pub(crate) fn plan(facts: &Facts<'_>, admission: &Admission, placements: &Placements, order: &[VariableId], build: &str) -> Plan {
    let mut labels = Labels::default();
    let mut pairs: BTreeMap<VariableId, Vec<&AdmittedPair>> = BTreeMap::new();
    for pair in &admission.pairs {
        pairs.entry(pair.variable).or_default().push(pair);
    }
    let locks = order
        .iter()
        .enumerate()
        .map(|(l, &variable)| {
            let mut operations = Vec::new();
            let mut cost = 0;
            for (function, placement) in placements.of_variable(variable) {
                operations.extend(operations_of(facts.program.function(function), placement, &mut labels));
                cost += cost_of(facts, function, placement);
            }
            operations.arrange_by(Ord::cmp);
            Lock {
                variable: facts.variables.get(variable).to_string(),
                cost,
                pairs: pairs.get(&variable).into_iter().flatten().map(|pair| planned(facts, pair)).collect(),
                operations,
                ..Lock::empty(LockId::new(l), Key::Type)
            }
        })
        .collect();
    Plan { schema: PAPER_SCHEMA, build: build.to_owned(), locks, refused: admission.refused.clone(), ..Plan::default() }
}

fn planned(facts: &Facts<'_>, pair: &AdmittedPair) -> Pair {
    Pair {
        function: facts.program.function(pair.function).key,
        head: pair.head,
        tail: pair.tail,
        atomicity: pair.atomicity,
        seen: pair.seen,
        near: pair.near,
        threads: pair.threads,
        runs: pair.runs,
        from: node_text(facts, pair.function, pair.head),
        to: node_text(facts, pair.function, pair.tail),
        except: pair.except.clone(),
        tier: Tier::Certified,
        risk: None,
        ends_at: Vec::new(),
    }
}

/// How often the acquiring sites ran in all profiled runs.
fn cost_of(facts: &Facts<'_>, function: FunctionId, placement: &Placement) -> u64 {
    let body = facts.program.function(function);
    let runs = u64::from(facts.evidence.runs.max(1));
    let seen = |node: &NodeId| body.node(*node).site.and_then(|site| facts.evidence.sites.get(&site)).map_or(0, |site| site.seen);
    placement.acquires.keys().map(seen).sum::<u64>() / runs
}

/// How many operations of each kind a plan has.
pub(crate) fn count(plan: &Plan) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    for operation in plan.locks.iter().flat_map(|lock| &lock.operations) {
        let kind = match operation.action {
            Action::Acquire(Mode::R, _) => "acquire R",
            Action::Acquire(Mode::U, _) => "acquire U",
            Action::Acquire(Mode::X, _) => "acquire X",
            Action::Release(_) => "release",
            Action::Degrade(_) | Action::DegradeToUpdate(_) => "degrade",
        };
        *counts.entry(kind).or_default() += 1;
    }
    counts
}
