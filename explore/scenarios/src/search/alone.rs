//! Calls on one thread.

use super::engine::{Engine, Mode, Pace, Run};
use crate::calls::{Api, Domain, OperationId};
use crate::scenario::{Call, Scenario};

/// A call whose arguments are all this value, as far as they can be.
pub(super) fn uniform(api: &Api, operation: OperationId, value: i64) -> Call {
    let of = |domain: &Domain| match domain {
        Domain::Choice(values) => values[usize::try_from(value).unwrap_or(0) % values.len()],
        Domain::Number => value,
        Domain::Name | Domain::Item => value % 3,
        Domain::Callback => value % 2,
        Domain::Fixed | Domain::Handle(_) | Domain::Object | Domain::Other => 0,
    };
    Call { operation, object: 0, values: api[operation].arguments.iter().map(|argument| of(&argument.domain)).collect() }
}

pub(super) fn alone(api: &Api, make: &Call, observers: Vec<Call>, engine: &mut dyn Engine) -> Run {
    let scenario = Scenario { make: make.clone(), prefix: Vec::new(), threads: Vec::new(), observers, nested: None, destroy: None };
    scenario.plan(api).map(|plan| engine.run(&plan, Mode::Ordered(&[], Pace::Settled))).unwrap_or_default()
}

pub(super) fn returns(run: &Run) -> bool {
    run.passes() && !run.outcomes.is_empty()
}
