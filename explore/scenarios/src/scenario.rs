//! A scenario: objects, calls before the threads start, the calls of each thread, and calls after they are joined.

use serde::{Deserialize, Serialize};

use crate::calls::{Api, Domain, OperationId};

/// The most calls of one scenario.
pub(crate) const MOST_CALLS: usize = 40;
/// The constant strings, and the contents of items.
pub const NAMES: [&str; 3] = ["a", "b", "c"];
/// The value of a callback that makes the scenario's nested call.
pub(crate) const REENTERS: i64 = 2;
/// The value of a handle that is the latest result of the same thread. Other values count the results before the threads.
pub(crate) const OWN_HANDLE: i64 = -1;

/// One call.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Call {
    /// What is called.
    pub operation: OperationId,
    /// On which object: 0 or 1.
    pub object: u8,
    /// One for each argument.
    pub values: Vec<i64>,
}

/// A test.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Scenario {
    /// Makes each object.
    pub make: Call,
    /// Before the threads.
    pub prefix: Vec<Call>,
    /// No thread is empty.
    pub threads: Vec<Vec<Call>>,
    /// After the threads.
    pub observers: Vec<Call>,
    /// What a callback of one object calls on the other. Callbacks that this call leads to do nothing.
    pub nested: Option<Call>,
    /// Destroys each object.
    pub destroy: Option<OperationId>,
}

/// Where a call stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    /// It makes an object.
    Make,
    /// Before the threads.
    Prefix,
    /// In the thread with this index.
    Thread(usize),
    /// After the threads.
    Observer,
    /// In a callback.
    Nested,
    /// It destroys an object.
    Destroy,
}

/// A call as it is run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// Where it stands.
    pub lane: Lane,
    /// Here a handle is the position of the step that gives it, an item has a number of its own, and a callback that reenters is
    /// [`REENTERS`] plus the object that it calls.
    pub call: Call,
}

/// A scenario as it is run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// In the order of their lanes.
    pub steps: Vec<Step>,
    /// How many items they use.
    pub items: i64,
}

impl Scenario {
    /// The calls of all threads.
    pub fn concurrent(&self) -> impl Iterator<Item = &Call> {
        self.threads.iter().flatten()
    }

    /// `None` if it is not well formed: a handle is missing, threads share one that they may change, or a rule forbids it.
    #[must_use]
    pub fn plan(&self, api: &Api) -> Option<Plan> {
        let threads =
            self.threads.iter().enumerate().flat_map(|(thread, calls)| calls.iter().map(move |call| (Lane::Thread(thread), call)));
        let calls: Vec<(Lane, &Call)> = (self.prefix.iter().map(|call| (Lane::Prefix, call)))
            .chain(threads)
            .chain(self.observers.iter().map(|call| (Lane::Observer, call)))
            .chain(self.nested.iter().map(|call| (Lane::Nested, call)))
            .collect();
        let needs_two =
            |(lane, call): &(Lane, &Call)| call.object == 1 || *lane == Lane::Nested || api[call.operation].takes(&Domain::Other);
        let objects = 0..=u8::from(calls.iter().any(needs_two));
        let mut steps: Vec<Step> =
            objects.clone().map(|object| Step { lane: Lane::Make, call: Call { object, ..self.make.clone() } }).collect();
        steps.extend(calls.into_iter().map(|(lane, call)| Step { lane, call: call.clone() }));
        if let Some(operation) = self.destroy {
            let values = vec![0; api[operation].arguments.len()];
            steps.extend(
                objects.clone().map(|object| Step { lane: Lane::Destroy, call: Call { operation, object, values: values.clone() } }),
            );
        }
        let (mut items, mut holders, mut owned) = (0, Vec::new(), Vec::new());
        for at in 0..steps.len() {
            let Step { lane, call: Call { operation, object, .. } } = steps[at];
            for (index, argument) in api[operation].arguments.iter().enumerate() {
                let value = steps[at].call.values[index];
                steps[at].call.values[index] = match &argument.domain {
                    Domain::Item => {
                        items += 1;
                        (items - 1) * 3 + value.rem_euclid(3)
                    }
                    Domain::Callback if value == REENTERS && lane == Lane::Prefix && self.nested.is_some() => {
                        REENTERS + i64::from(1 - object)
                    }
                    Domain::Callback => value.rem_euclid(REENTERS),
                    Domain::Handle(of) => {
                        let giver = giver(api, &steps[..at], (lane, object), of, value)?;
                        if matches!(lane, Lane::Thread(_)) {
                            holders.push((giver, lane));
                            owned.extend((!api[operation].shares(argument)).then_some(giver));
                        }
                        i64::try_from(giver).ok()?
                    }
                    _ => value,
                };
            }
        }
        holders.retain(|(giver, _)| owned.contains(giver));
        let bound = steps.iter().filter(|step| matches!(step.lane, Lane::Thread(_)));
        let bound: Vec<_> = bound.filter_map(|step| Some(((api.thread(step.call.operation)?, step.call.object), step.lane))).collect();
        let fits = steps.len() <= MOST_CALLS && items <= i64::try_from(MOST_CALLS).ok()?;
        (fits && has_one_lane(&holders) && has_one_lane(&bound)).then_some(Plan { steps, items: items * 3 })
    }

    /// Every order of the threads' calls, as the thread of each call.
    #[must_use]
    pub fn orders(&self) -> Vec<Vec<u8>> {
        let mut orders = vec![Vec::new()];
        for _ in self.concurrent() {
            let longer = |order: &Vec<u8>| {
                let has_more = |(thread, calls): &(u8, &Vec<Call>)| order.iter().filter(|own| *own == thread).count() < calls.len();
                (0..).zip(&self.threads).filter(has_more).map(|(thread, _)| [&order[..], &[thread]].concat()).collect::<Vec<_>>()
            };
            orders = orders.iter().flat_map(longer).collect();
        }
        orders
    }
}

impl Plan {
    /// Whether an execution may leave files.
    #[must_use]
    pub fn opens_files(&self, api: &Api) -> bool {
        self.steps.iter().any(|step| api[step.call.operation].reach.opens_files)
    }

    /// Whether a later step takes the result of the step at this position.
    #[must_use]
    pub(crate) fn is_handle(&self, api: &Api, at: usize) -> bool {
        let mut arguments = self.steps.iter().flat_map(|step| api[step.call.operation].arguments.iter().zip(&step.call.values));
        arguments.any(|(argument, value)| matches!(argument.domain, Domain::Handle(_)) && usize::try_from(*value) == Ok(at))
    }
}

fn giver(api: &Api, earlier: &[Step], (lane, object): (Lane, u8), of: &str, value: i64) -> Option<usize> {
    let from = if value == OWN_HANDLE { lane } else { Lane::Prefix };
    let gives = |step: &Step| step.lane == from && step.call.object == object && api[step.call.operation].gives() == Some(of);
    let mut givers = earlier.iter().enumerate().filter(|(_, step)| gives(step) && lane != Lane::Nested).map(|(at, _)| at);
    if value == OWN_HANDLE { givers.next_back() } else { givers.nth(usize::try_from(value).ok()?) }
}

fn has_one_lane<T: PartialEq>(uses: &[(T, Lane)]) -> bool {
    uses.iter().all(|(thing, lane)| uses.iter().all(|(other, its)| other != thing || its == lane))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_orders_are_the_interleavings_of_the_threads() {
        let call = Call { operation: OperationId(0), object: 0, values: Vec::new() };
        let orders = |lengths: &[usize]| {
            let threads = lengths.iter().map(|length| vec![call.clone(); *length]).collect();
            Scenario { make: call.clone(), prefix: Vec::new(), threads, observers: Vec::new(), nested: None, destroy: None }.orders()
        };
        assert_eq!(orders(&[]), [[0; 0]]);
        assert_eq!(orders(&[2, 1]), [[0, 0, 1], [0, 1, 0], [1, 0, 0]]);
        assert_eq!(orders(&[1, 1, 2]).len(), 12);
    }
}
