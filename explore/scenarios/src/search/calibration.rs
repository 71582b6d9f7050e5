//! Learns what the operations are by running them on one thread: which make an object, which destroy it, which change it, which read it.

use std::collections::BTreeMap;

use model::report::FailureKind;

use super::alone::{alone, returns, uniform};
use super::engine::{Engine, Run};
use super::makers::{Makers, makers};
use crate::calls::{Api, Domain, LeftOut, OperationId, Role};
use crate::scenario::Call;

/// So many calls look at an object to see whether another call has changed it.
const MOST_READERS: usize = 24;

/// The operations by what they do.
#[derive(Clone, Debug, Default)]
pub struct Calibrated {
    /// The calls that give an object.
    pub makers: Vec<Call>,
    /// What destroys one.
    pub destroy: Option<OperationId>,
    /// What scenarios may call.
    pub calls: Vec<OperationId>,
    /// Those that return on a new object, and change what it answers.
    pub writers: Vec<OperationId>,
    /// Those that return on a new object, with a result or after a callback.
    pub readers: Vec<OperationId>,
    /// Those that wait on a new object.
    pub blocking: Vec<OperationId>,
    /// What scenarios do not call.
    pub left_out: Vec<LeftOut>,
}

/// Without `makers` the type cannot be tested. Once `is_late` holds, the remaining operations are taken for writers.
pub fn calibrate(api: &Api, engine: &mut dyn Engine, is_late: &dyn Fn() -> bool) -> Calibrated {
    let mut found = Calibrated::default();
    let mut usable = Vec::new();
    for (id, operation) in api.numbered().filter(|(_, operation)| !operation.awaits_callback()) {
        match api.hazard(id) {
            Some(why) => found.left_out.push(LeftOut { name: operation.name.clone(), why }),
            None => usable.push(id),
        }
    }
    let with_role = |role| usable.iter().copied().filter(move |id| api[*id].role == role);
    let Makers { calls, constructors, set_up } = makers(api, &usable, engine, is_late);
    found.makers = calls;
    let Some(make) = found.makers.first().cloned() else { return found };
    let mut run = |calls: &[OperationId]| alone(api, &make, calls.iter().map(|id| uniform(api, *id, 1)).collect(), engine);
    let mut destroyers: Vec<_> = with_role(Role::Delete).filter(|_| api[make.operation].role == Role::Make).collect();
    // A factory may have the signature of a destructor.
    destroyers.retain(|id| !api[*id].takes(&Domain::Object) || run(&[*id, *id]).fault.is_some());
    let (mut returning, mut first) = (Vec::new(), BTreeMap::new());
    for id in with_role(Role::Call) {
        let (operation, once) = (&api[id], run(&[id]));

        let again = returns(&once).then(|| run(&[id, id]).fault).flatten().map(|fault| fault.kind);
        let constructs = |maker: &OperationId| {
            (operation.reach.initializes && api.involves(*maker, id)) || (api[*maker].role == Role::Initialize && api.involves(id, *maker))
        };
        let why = if constructors.iter().any(constructs) {
            "it constructs the object"
        } else if set_up.iter().any(|name| name == operation.short_name()) {
            "the project's tests set up the object with it"
        } else if matches!(again, Some(FailureKind::UseAfterFree | FailureKind::DoubleFree | FailureKind::Misuse)) {
            destroyers.push(id);
            "it destroys the object"
        } else if again == Some(FailureKind::DeadlockSelf) {
            "it returns holding a lock"
        } else if let Some(of) = operation.needs().find(|of| !with_role(Role::Call).any(|other| api[other].gives() == Some(of))) {
            &format!("no function produces a `{of}`")
        } else {
            found.calls.push(id);
            first.insert(id, once.clone());
            returning.extend(returns(&once).then_some(id));
            found.blocking.extend((once.is_stuck || once.fault.is_some_and(|fault| fault.kind.is_hang())).then_some(id));
            continue;
        };
        found.left_out.push(LeftOut { name: operation.name.clone(), why: why.to_owned() });
    }
    found.destroy = destroyers.into_iter().find(|id| returns(&run(&[*id])));
    // An operation without a result may still run callbacks, which count as its result.
    let has_callbacks = found.calls.iter().any(|id| api[*id].takes(&Domain::Callback));
    let last = |run: &Run| run.outcomes.first().and_then(|outcome| outcome.results.last().cloned());
    let has_result = |id: &OperationId| has_callbacks || last(&first[id]).is_some_and(|result| !result.is_empty());
    // Files make every execution ten times dearer.
    found.readers = returning.iter().copied().filter(|id| has_result(id) && !api[*id].reach.opens_files).collect();
    for &id in &returning {
        let mut witnesses = found.readers.iter().chain(&found.blocking).take(MOST_READERS);
        let is_writer = api.is_kept(&api[id]) || witnesses.any(|other| is_late() || last(&run(&[id, *other])) != last(&first[other]));
        found.writers.extend(is_writer.then_some(id));
    }
    found
}
