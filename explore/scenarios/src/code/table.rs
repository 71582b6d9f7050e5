//! A finding for people: a column of calls for each thread, with their results.

use super::statement::{object_name, string};
use crate::calls::{Api, Callee, Domain, Role};
use crate::scenario::{Lane, Plan, REENTERS, Step};
use crate::search::{Difference, Finding, Symptom};

/// So many sequential outcomes are listed.
const MOST_EXPECTED: usize = 4;

/// The lines of the table.
#[must_use]
pub fn table(api: &Api, finding: &Finding) -> Vec<String> {
    let plan = finding.scenario.plan(api);
    plan.map(|plan| lines(api, finding, &plan, ["of one object calls, on the other,", "sequential orders give"])).unwrap_or_default()
}

/// The same for a difference between two versions.
#[must_use]
pub fn difference(api: &Api, difference: &Difference) -> Vec<String> {
    let expected = if difference.is_ordered { "without the patch the same order gives" } else { "sequential orders give" };
    lines(api, &difference.finding, &difference.plan, ["calls", expected])
}

fn lines(api: &Api, finding: &Finding, plan: &Plan, [nested, gives]: [&str; 2]) -> Vec<String> {
    let cells = |lane: Lane| -> Vec<String> {
        let steps = plan.steps.iter().enumerate().filter(|(_, step)| step.lane == lane);
        steps.map(|(at, step)| format!("{}{}", call(api, plan, at, step), ending(&finding.symptom, at))).collect()
    };
    let is_module = api.is_module();
    let made = if is_module && api[finding.scenario.make.operation].role == Role::Lend { Vec::new() } else { cells(Lane::Make) };
    let set_up = api[finding.scenario.make.operation].set_up().into_iter().flat_map(|set_up| {
        let statements = set_up.statements.iter().map(|statement| format!("  {statement}"));
        [format!("{} is set up as at {}:", if is_module { "the module" } else { "each object" }, set_up.place)]
            .into_iter()
            .chain(statements)
    });
    let start = api[finding.scenario.make.operation].after_start().map(|(start, _)| format!("{start}()"));
    let mut lines = [set_up.chain(start).collect(), made, cells(Lane::Prefix)].concat();
    lines.extend(cells(Lane::Nested).into_iter().map(|call| format!("where the callback `nested` {nested} {call}")));
    let columns: Vec<Vec<String>> = (0..finding.scenario.threads.len())
        .map(|thread| [vec![format!("thread {}", thread + 1)], cells(Lane::Thread(thread))].concat())
        .collect();
    let width = |column: &Vec<String>| column.iter().map(|cell| cell.chars().count()).max().unwrap_or(0);
    for row in 0..columns.iter().map(Vec::len).max().unwrap_or(0) {
        let cells: String =
            columns.iter().map(|column| format!("| {:1$} ", column.get(row).map_or("", String::as_str), width(column))).collect();
        lines.push(cells + "|");
    }
    lines.extend([cells(Lane::Observer), cells(Lane::Destroy)].concat());
    if let Symptom::Results(seen) = &finding.symptom {
        let differing: Vec<usize> = (0..seen.len()).filter(|&at| finding.expected.iter().any(|results| results[at] != seen[at])).collect();
        let listed =
            |results: &Vec<String>| format!("({})", differing.iter().map(|at| or_nothing(&results[*at])).collect::<Vec<_>>().join("; "));
        let more = if finding.expected.len() > MOST_EXPECTED { " or others" } else { "" };
        let expected: Vec<_> = finding.expected.iter().take(MOST_EXPECTED).map(listed).collect();
        lines.push(format!("{gives} {}{more}, never {}", expected.join(" or "), listed(seen)));
    }
    lines
}

fn or_nothing(result: &str) -> &str {
    if result.is_empty() { "nothing" } else { result }
}

fn ending(symptom: &Symptom, at: usize) -> String {
    match symptom {
        Symptom::Results(results) if !results[at].is_empty() => format!(" -> {}", results[at]),
        Symptom::Fault { open, .. } if open.contains(&at) => {
            if symptom.is_hang() { " never returns" } else { " did not return" }.to_owned()
        }
        _ => String::new(),
    }
}

fn call(api: &Api, plan: &Plan, at: usize, Step { lane, call }: &Step) -> String {
    let (operation, object) = (&api[call.operation], object_name(call.object));
    let argument = |(argument, value): (&crate::calls::Argument, &i64)| match &argument.domain {
        Domain::Object => object.to_owned(),
        Domain::Other => object_name(1 - call.object).to_owned(),
        Domain::Fixed if argument.output.is_some() => "out".to_owned(),
        Domain::Fixed if argument.supplier.is_some() => argument.code.clone(),
        Domain::Choice(_) if let Some(supplier) = argument.supplier.as_ref().filter(|_| *value == 1) => format!("{supplier}(...)"),
        Domain::Choice(_) if argument.is_null(0) && *value > 1 => "{...}".to_owned(),
        Domain::Fixed => "{}".to_owned(),
        Domain::Name => string(argument, *value),
        Domain::Item => format!("item {value}"),
        Domain::Callback => if *value >= REENTERS {
            "nested"
        } else if *value == 0 {
            "f"
        } else {
            "g"
        }
        .to_owned(),
        Domain::Handle(_) => format!("h{value}"),
        Domain::Number if argument.code.ends_with('}') || argument.variable.is_some() => format!("{{{value}}}"),
        Domain::Number | Domain::Choice(_) => value.to_string(),
    };
    let mut arguments = Vec::from_iter(operation.arguments.iter().zip(&call.values).map(argument));
    let receiver = if operation.is_of_handle() { arguments.remove(0) } else { object.to_owned() };
    let arguments = arguments.join(", ");
    let text = match (&operation.callee, operation.role) {
        _ if operation.awaits_callback() => "has g run, seconds later?".to_owned(),
        (Callee::Expression(_), Role::Delete) => format!("delete {object}"),
        (Callee::Expression(code), _) => code.clone(),
        (Callee::Copied(set_up), _) => set_up.object.clone(),
        (Callee::Method(_), _) if *lane == Lane::Nested => format!("{}({arguments})", operation.short_name()),
        (Callee::Method(_), _) => format!("{receiver}.{}({arguments})", operation.short_name()),
        (Callee::Function(name), _) => format!("{}({arguments})", operation.after_start().map_or(&**name, |(_, factory)| factory)),
    };
    match lane {
        Lane::Make if !operation.takes(&Domain::Object) && !api.is_module() => format!("{object} = {text}"),
        _ if plan.is_handle(api, at) => format!("h{at} = {text}"),
        _ => text,
    }
}
