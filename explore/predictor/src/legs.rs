//! Converts an order of events to a schedule for the gate (`Direction`). Each *leg* of it runs one thread up to and including an operation.

use model::prediction::direction::{Direction, Leg};
use model::trace::Operation;

use crate::execution::{EventId, Execution};

/// The direction that repeats an execution. It names no address, so it holds wherever the program's memory lies.
#[must_use]
pub fn repetition(execution: &Execution) -> Direction {
    Direction { legs: legs(execution, 0..execution.length()), ..Direction::default() }
}

/// The leg that ends with an event.
pub(crate) fn leg(execution: &Execution, at: EventId) -> Leg {
    let Operation { thread, position, context, .. } = execution.events[at].operation;
    Leg { thread, position, context, pick: execution.picks.get(&at).map_or(0, |&(option, _)| option) }
}

/// One leg for each run of events of one thread. An event that takes an option ends its leg.
pub(crate) fn legs(execution: &Execution, order: impl IntoIterator<Item = EventId>) -> Vec<Leg> {
    let mut legs: Vec<Leg> = Vec::new();
    for next in order.into_iter().map(|at| leg(execution, at)) {
        legs.pop_if(|last| last.thread == next.thread && last.pick == 0);
        legs.push(next);
    }
    legs
}
