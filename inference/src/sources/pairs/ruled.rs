//! Refuses or requires candidate pairs as the rules in the project's settings say. Also refuses pairs in an async program's dependencies.

use model::constraint::Constraint;
use model::evidence::Evidence;
use model::ids::VariableId;
use model::plan::Risk;
use predictor::ordered::Gather;

use super::candidate::{Candidate, Unit};
use crate::claim::Data;
use crate::context::Context;
use crate::observed::totals::Frontier;
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;
use crate::rules::{Rule, Selector, matches_end, matches_owner, matches_variable};

/// Refuses or requires a candidate if a rule says so.
pub(crate) fn apply(context: &Context<'_>, candidate: &mut Candidate) {
    for rule in &context.options.rules.list {
        match rule {
            _ if !selects(context, rule, candidate) => {}
            Rule::Ignore(_) => candidate.region = Err(Refusal::Ignored),
            Rule::Require(_) | Rule::Correlate(_) => candidate.risk = Risk::Required,
        }
    }
    if candidate.risk != Risk::Required && context.code.may_run_tasks(candidate.frontier.function) {
        candidate.region = Err(Refusal::InDependency);
    }
}

/// The candidate for a region that is no pair of the profile, with the rules applied.
pub(crate) fn listed(context: &Context<'_>, region: &Region, data: &Data, risk: Risk) -> Candidate {
    let variables = data.variables.keys().copied().gather();
    let mut candidate = Candidate { variables, risk, region: Ok(region.clone()), ..Candidate::new(Unit::Discipline, region.frontier) };
    apply(context, &mut candidate);
    candidate
}

/// The evidence of a rule that requires such a region.
pub(crate) fn required(context: &Context<'_>, region: &Region, data: &Data) -> Option<Evidence> {
    listed(context, region, data, Risk::Opportunity).demonstration()
}

/// Why a constraint must not be enforced, if so.
pub(crate) fn refusal(context: &Context<'_>, constraint: &Constraint) -> Option<Refusal> {
    let mut points = constraint.sites().into_iter().filter_map(|site| context.code.point(site));
    if points.any(|(function, _)| context.code.may_run_tasks(function)) {
        return Some(Refusal::InDependency);
    }
    ignores(context, constraint).then_some(Refusal::Ignored)
}

/// Whether a rule says to ignore a place that a constraint names, or a variable that is accessed there.
fn ignores(context: &Context<'_>, constraint: &Constraint) -> bool {
    constraint.sites().into_iter().filter_map(|site| context.code.point(site)).any(|point @ (function, node)| {
        let mut place = Candidate::new(Unit::Constraint, Frontier { function, head: node, tail: node });
        let mut rules = context.options.rules.list.iter().filter(|rule| matches!(rule, Rule::Ignore(_))).peekable();
        for (n, variable) in context.shared.variables.iter().enumerate().filter(|_| rules.peek().is_some()) {
            if variable.writers.contains(&point) || variable.sites.iter().any(|site| site.point == point) {
                place.variables.insert(VariableId::new(n));
            }
        }
        rules.any(|rule| selects(context, rule, &place))
    })
}

/// The rules, by number, that select no candidate.
pub(crate) fn unused(context: &Context<'_>, candidates: &[Candidate]) -> Vec<usize> {
    let rules = &context.options.rules.list;
    (0..rules.len()).filter(|&n| !candidates.iter().any(|candidate| selects(context, &rules[n], candidate))).collect()
}

/// Whether a rule correlates two variables.
pub(super) fn are_correlated(context: &Context<'_>, [x, y]: [VariableId; 2]) -> bool {
    let correlates = |rule: &Rule| matches!(rule, Rule::Correlate(set) if is_in(context, set, x) && is_in(context, set, y));
    x != y && context.options.rules.list.iter().any(correlates)
}

fn name(context: &Context<'_>, id: VariableId) -> String {
    (context.options.rules.readable)(&context.shared.get(id).name)
}

fn is_in(context: &Context<'_>, set: &[String], id: VariableId) -> bool {
    set.iter().any(|pattern| matches_variable(pattern, &name(context, id)))
}

fn selects(context: &Context<'_>, rule: &Rule, candidate: &Candidate) -> bool {
    let Selector { file, function, record, variable } = match rule {
        Rule::Ignore(selector) | Rule::Require(selector) => selector,
        Rule::Correlate(set) => {
            return candidate.unit == Unit::Link && candidate.variables.iter().filter(|&&id| is_in(context, set, id)).count() > 1;
        }
    };
    let points = || [candidate.head(), candidate.tail()].into_iter().chain(candidate.sites().map(|site| site.point));
    let mut files = points().filter_map(|point| context.code.node(point).source.0.first()).map(|position| &position.file);
    let mut functions = points().map(|(function, _)| (context.options.rules.readable)(&context.code.program.function(function).name));
    let variables = || candidate.variables.iter().map(|&id| name(context, id));
    file.as_ref().is_none_or(|pattern| files.any(|file| matches_end(pattern, file, "/")))
        && function.as_ref().is_none_or(|pattern| functions.any(|function| matches_end(pattern, &function, "::")))
        && record.as_ref().is_none_or(|pattern| variables().any(|name| matches_owner(pattern, &name)))
        && variable.as_ref().is_none_or(|pattern| variables().any(|name| matches_variable(pattern, &name)))
}
