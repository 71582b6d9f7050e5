//! Classifies the operations under test by the compiled interpreter's call graph: for example, which destroy a lock or return holding one.

use std::collections::BTreeSet;

use super::interpreter::function_name;
use crate::calls::{Api, Candidates, Domain, HOLE, LeftOut, OperationId, Role};
use crate::reach::CallGraph;

/// Says what each operation may do.
pub fn add_reach(api: &mut Api, graph: &CallGraph<'_>) {
    for (id, operation) in (0..).map(OperationId).zip(&mut api.operations) {
        operation.reach = graph.of_operation(&function_name(id), operation.resolved.as_ref());
    }
}

/// The last number of a call that waits with a timeout is mostly that timeout. A short one hides a lost wake-up, and -1 has no end.
pub fn add_endless_timeouts(api: &mut Api, graph: &CallGraph<'_>) {
    for (id, operation) in (0..).map(OperationId).zip(&mut api.operations).filter(|(_, own)| own.role == Role::Call) {
        if let Some(last) = operation.arguments.iter_mut().rfind(|argument| argument.domain == Domain::Number)
            && last.code.ends_with(HOLE)
            && graph.waits_with_timeout(&function_name(id))
        {
            last.domain = Domain::Choice(vec![0, -1, 2, 1]);
        }
    }
}

/// A function that initializes or destroys a lock starts or ends its module, unless the lock may be that of a handle. Returns those that end it.
pub fn set_life_cycle_apart(api: &mut Api, graph: &CallGraph<'_>) -> Vec<LeftOut> {
    let with_handles = api.operations.iter().filter(|own| own.gives().is_some() || own.needs().next().is_some());
    let (with_handles, mut ending) = (Vec::from_iter(with_handles.map(|own| own.name.clone())), Vec::new());
    for (id, operation) in (0..).map(OperationId).zip(&mut api.operations) {
        if with_handles.contains(&operation.name) {
            operation.reach.initializes = false;
        } else if operation.role == Role::Call && !operation.reach.initializes && graph.destroys(&function_name(id)) {
            operation.role = Role::Delete;
            ending.push(LeftOut { name: operation.name.clone(), why: "it shuts down the module".to_owned() });
        }
    }
    ending
}

/// Why a search must not make a call, if so.
#[must_use]
pub fn why_unfit(api: &Api, id: OperationId, graph: &CallGraph<'_>) -> Option<&'static str> {
    // A handle may stand for a lock that is held.
    let must_balance = api[id].role == Role::Call && api[id].needs().next().is_none() && !api.is_kept(&api[id]);
    match must_balance.then(|| graph.locks_and_unlocks(&function_name(id))).flatten() {
        Some((true, false)) => Some("it returns holding a lock"),
        Some((false, true)) => Some("its caller must hold a lock"),
        _ => is_plain_method(api, id, graph).then_some("it uses no lock and no atomic"),
    }
}

/// Whether an operation is a method of a returned object, and nothing shows that it is meant for threads. Two pointers may lead to one object,
/// so behind a pointer it must be sure to synchronize.
fn is_plain_method(api: &Api, id: OperationId, graph: &CallGraph<'_>) -> bool {
    match api[id].arguments.first().filter(|_| api[id].is_of_handle()) {
        Some(handle) if handle.code.ends_with('.') => !graph.may_synchronize(&function_name(id)),
        Some(_) => !graph.of_operation(&function_name(id), api[id].resolved.as_ref()).synchronizes,
        None => false,
    }
}

/// Each way to make an object once more, after the one of `procedures` that starts the library. That sets up a lock, and neither such a way
/// nor one of the static `constructors` calls it.
#[must_use]
pub fn started_makers(api: &Api, graph: &CallGraph<'_>, procedures: &[String], constructors: &BTreeSet<String>) -> Vec<Candidates> {
    let is_maker = |role, initializes| role == Role::Make || (role == Role::Initialize && initializes);
    let makers = api.operations.iter().filter(|own| is_maker(own.role, own.reach.initializes));
    let early = graph.reach(&Vec::from_iter(constructors.iter().map(String::as_str))).callees;
    let is_called = |name: &String| early.contains(name) || makers.clone().any(|own| own.reach.callees.contains(name));
    let start = procedures.iter().find(|name| graph.sets_up(name)).filter(|name| !is_called(name));
    let ways = makers.filter_map(|own| own.after(start?));
    ways.map(|way| Candidates { name: way.name.clone(), is_declared: false, ways: Ok(vec![way]) }).collect()
}
