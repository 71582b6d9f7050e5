//! Draws a scenario around two operations.

use fastrand::Rng;

use super::alone::uniform;
use super::calibration::Calibrated;
use crate::calls::{Api, Domain, OperationId, Role};
use crate::scenario::{Call, OWN_HANDLE, REENTERS, Scenario};

/// The calls of each thread: `a` and `b` are the two operations, and `x` is any. The first rounds use the first shape.
const SHAPES: [&[&str]; 12] = [
    &["a", "b"],
    &["a", "b"],
    &["a", "b"],
    &["a", "bx"],
    &["a", "xb"],
    &["a", "bb"],
    &["aa", "bb"],
    &["a", "a", "bb"],
    &["ab", "ab"],
    &["ax", "bx"],
    &["a", "b", "x"],
    &["a", "a", "b"],
];
/// Where `a` waits, and `b` may end its wait.
const WAITING_SHAPES: [&[&str]; 3] = [&["a", "a", "bb"], &["aa", "bb"], &["a", "a", "b"]];
const SIMPLE_ROUNDS: u64 = 3;
/// The longest prefix that fills a container.
pub(super) const LONGEST_FILL: i64 = 17;
const MOST_OBSERVERS: usize = 4;
const LONGEST_SEQUENCE: usize = 12;
/// Numbers that lead to the paths of errors.
const FAR: [i64; 3] = [-1, 100, 1000];

/// What a scenario is drawn from.
pub(super) struct Generator<'a> {
    pub(super) api: &'a Api,
    pub(super) calibrated: &'a Calibrated,
    /// What threads may call.
    pub(super) concurrent: &'a [OperationId],
    pub(super) random: &'a mut Rng,
}

impl Generator<'_> {
    /// The first round has no prefix, and later ones have ever more room.
    pub(super) fn scenario(&mut self, mut pair: [OperationId; 2], round: u64) -> Scenario {
        self.random.shuffle(&mut pair);
        // Calls conflict mostly on equal keys, and lost values show only if they differ.
        let key = (round == 0 || self.random.bool()).then(|| if round == 0 { 1 } else { self.random.i64(0..=2) });
        let make = self.pick(&self.calibrated.makers).expect("a type under test can be made");
        let mut scenario =
            Scenario { make, prefix: self.prefix(round, key), threads: Vec::new(), observers: Vec::new(), nested: None, destroy: None };
        let mut shape = if round < SIMPLE_ROUNDS { SHAPES[0] } else { SHAPES[self.random.usize(..SHAPES.len())] };
        let waiter = pair.iter().position(|id| self.calibrated.blocking.contains(id));
        if let Some(waiter) = waiter.filter(|_| round >= SIMPLE_ROUNDS && self.random.bool()) {
            pair.swap(0, waiter);
            shape = WAITING_SHAPES[self.random.usize(..WAITING_SHAPES.len())];
            scenario.prefix.clear();
        }
        for letters in shape {
            let mut calls: Vec<Call> = Vec::new();
            for letter in letters.chars() {
                let operation = match letter {
                    'a' => pair[0],
                    'b' => pair[1],
                    _ => self.pick(self.concurrent).unwrap_or(pair[0]),
                };
                calls.push(self.call(operation, key));
            }
            scenario.threads.push(calls);
        }
        let takes_other = pair.iter().any(|id| self.api[*id].takes(&Domain::Other));
        let registrar = self.pick_where(&self.calibrated.writers, |api, id| api[id].takes(&Domain::Callback));
        let nests = registrar.filter(|_| round >= SIMPLE_ROUNDS && self.random.u8(..5) == 0);
        let has_two = nests.is_some() || (takes_other && self.random.bool()) || (round >= SIMPLE_ROUNDS && self.random.u8(..16) == 0);
        // A module has one state, and is set up once.
        if has_two && !self.api.is_module() {
            self.use_two_objects(&mut scenario, nests, pair[0]);
        }
        self.finish(scenario, key)
    }

    /// Adds the handles, the calls after the threads, and perhaps the destructor.
    pub(super) fn finish(&mut self, mut scenario: Scenario, key: Option<i64>) -> Scenario {
        self.give_handles(&mut scenario, key);
        // A call that changes the object may block, which costs the whole scenario.
        let (Calibrated { readers, writers, .. }, may_write) = (self.calibrated, self.random.bool());
        for _ in 0..MOST_OBSERVERS {
            let observer = self.pick_where(readers, |_, id| may_write || !writers.contains(&id)).map(|id| self.call(id, key));
            scenario.observers.extend(observer);
        }
        let is_owned = self.api[scenario.make.operation].role == Role::Make;
        scenario.destroy = self.calibrated.destroy.filter(|id| self.random.bool() && (is_owned || self.api[*id].role != Role::Delete));
        scenario
    }

    /// Calls on one thread, about half of them `aimed`. Some runs of one call fill a container, and some numbers are out of the usual range.
    pub(super) fn sequence(&mut self, aimed: &[OperationId]) -> Scenario {
        let (api, Calibrated { makers, calls, readers, destroy, .. }) = (self.api, self.calibrated);
        let (make, key) = (self.pick(makers).expect("a type under test can be made"), self.random.bool().then(|| self.random.i64(0..=2)));
        let mut observers = match self.pick(aimed).filter(|_| self.random.u8(..8) == 0) {
            Some(id) => (1..=LONGEST_FILL).map(|value| uniform(api, id, value)).collect(),
            None => self.prefix(SIMPLE_ROUNDS, key),
        };
        for _ in 0..self.random.usize(1..=LONGEST_SEQUENCE) {
            let (among, key) = (if self.random.bool() { aimed } else { calls }, key.filter(|_| self.random.u8(..4) > 0));
            let Some(mut call) = self.pick(among).map(|id| self.call(id, key)) else { continue };
            let arguments = &api[call.operation].arguments;
            // Beside a pointer, a number may be its length.
            let has_memory = arguments
                .iter()
                .any(|argument| argument.output.is_some() || matches!(argument.domain, Domain::Name | Domain::Item | Domain::Fixed));
            for (value, _) in call.values.iter_mut().zip(arguments).filter(|(_, argument)| argument.domain == Domain::Number) {
                *value = self.random.choice(FAR).filter(|_| !has_memory && self.random.u8(..10) == 0).unwrap_or(*value);
            }
            observers.push(call);
        }
        observers.extend((0..MOST_OBSERVERS).filter_map(|_| self.pick(readers).map(|id| self.call(id, key))));
        let mut given = Vec::new();
        observers.retain_mut(|call| {
            let operation = &api[call.operation];
            let handles =
                call.values.iter_mut().zip(&operation.arguments).filter(|(_, argument)| matches!(argument.domain, Domain::Handle(_)));
            handles.for_each(|(value, _)| *value = OWN_HANDLE);
            let has_handles = operation.needs().all(|of| given.contains(&of));
            given.extend(operation.gives().filter(|_| has_handles));
            has_handles
        });
        let destroy = destroy.filter(|_| api[make.operation].role != Role::Lend);
        Scenario { make, prefix: Vec::new(), threads: Vec::new(), observers, nested: None, destroy }
    }

    /// Threads that wait as the last call of a sequence does, beside one that may wake them.
    pub(super) fn waiting(&mut self, blocked: &Scenario, waker: OperationId) -> Option<Scenario> {
        let (waiter, prefix) = blocked.observers.split_last()?;
        let shape = WAITING_SHAPES[self.random.usize(..WAITING_SHAPES.len())];
        let mut call = |letter| if letter == 'a' { waiter.clone() } else { self.call(waker, None) };
        let threads = shape.iter().map(|letters| letters.chars().map(&mut call).collect()).collect();
        let mut scenario =
            Scenario { prefix: prefix.to_vec(), threads, observers: Vec::new(), nested: None, destroy: None, ..blocked.clone() };
        // Each use gives back another handle of the prefix.
        let uses = scenario.threads.last_mut()?.iter_mut().flat_map(|call| call.values.iter_mut().zip(&self.api[waker].arguments));
        uses.filter(|(_, argument)| matches!(argument.domain, Domain::Handle(_))).zip(0..).for_each(|((value, _), number)| *value = number);
        Some(scenario)
    }

    pub(super) fn pick<T: Clone>(&mut self, among: &[T]) -> Option<T> {
        self.random.choice(among).cloned()
    }

    pub(super) fn pick_where(&mut self, among: &[OperationId], is_fit: impl Fn(&Api, OperationId) -> bool) -> Option<OperationId> {
        self.pick(&among.iter().copied().filter(|id| is_fit(self.api, *id)).collect::<Vec<_>>())
    }

    pub(super) fn call(&mut self, operation: OperationId, key: Option<i64>) -> Call {
        let mut call = uniform(self.api, operation, key.unwrap_or(0));
        for (value, argument) in call.values.iter_mut().zip(&self.api[operation].arguments) {
            *value = match &argument.domain {
                Domain::Choice(values) => values[self.random.usize(..values.len())],
                _ if key.is_some() => *value,
                Domain::Number if self.random.u8(..8) == 0 => self.random.i64(3..=LONGEST_FILL),
                Domain::Number | Domain::Name | Domain::Item => self.random.i64(0..=2),
                Domain::Callback => self.random.i64(0..REENTERS),
                _ => *value,
            };
        }
        call
    }

    fn prefix(&mut self, round: u64, key: Option<i64>) -> Vec<Call> {
        let Calibrated { writers, calls, .. } = self.calibrated;
        if let Some(writer) = self.pick(writers).filter(|_| round >= SIMPLE_ROUNDS && self.random.u8(..6) == 0) {
            let length = if self.random.bool() { self.random.i64(2..=4) } else { self.random.i64(2..=LONGEST_FILL) };
            return (1..=length).map(|value| uniform(self.api, writer, value)).collect();
        }
        let length = if round < SIMPLE_ROUNDS { round } else { self.random.u64(..=3) };
        let draw = |_| {
            let among = if writers.is_empty() || self.random.u8(..5) == 0 { calls } else { writers };
            self.pick(among).map(|id| self.call(id, key))
        };
        (0..length).filter_map(draw).collect()
    }

    /// Both objects get the prefix, and the last thread uses the second. Callbacks that `registrar` stores call the other object.
    fn use_two_objects(&mut self, scenario: &mut Scenario, registrar: Option<OperationId>, nested: OperationId) {
        scenario.prefix.truncate(3);
        if let Some(registrar) = registrar {
            let mut call = uniform(self.api, registrar, 1);
            let callbacks =
                call.values.iter_mut().zip(&self.api[registrar].arguments).filter(|(_, argument)| argument.domain == Domain::Callback);
            callbacks.for_each(|(value, _)| *value = REENTERS);
            scenario.prefix.push(call);
            scenario.nested = Some(uniform(self.api, nested, 1));
        }
        scenario.prefix.extend(scenario.prefix.clone().into_iter().map(|call| Call { object: 1, ..call }));
        scenario.threads.last_mut().into_iter().flatten().for_each(|call| call.object = 1);
    }

    /// Adds a call to the prefix for each handle that a thread needs and neither gets itself nor shares.
    fn give_handles(&mut self, scenario: &mut Scenario, key: Option<i64>) {
        let api = self.api;
        scenario.prefix.retain(|call| api[call.operation].needs().next().is_none());
        let mut threads: Vec<&mut Vec<Call>> = scenario.threads.iter_mut().collect();
        self.random.shuffle(&mut threads);
        for calls in threads {
            for at in 0..calls.len() {
                let Call { operation, object, .. } = calls[at];
                for (index, argument) in api[operation].arguments.iter().enumerate() {
                    let Domain::Handle(of) = &argument.domain else { continue };
                    let gives = |call: &&Call| call.object == object && api[call.operation].gives() == Some(of);
                    calls[at].values[index] = if calls[..at].iter().any(|call| gives(&call)) {
                        OWN_HANDLE
                    } else if api[operation].shares(argument) && scenario.prefix.iter().any(|call| gives(&call)) && self.random.bool() {
                        0
                    } else {
                        let earlier = scenario.prefix.iter().filter(gives).count();
                        let giver = self
                            .pick_where(&self.calibrated.calls, |api, id| api[id].gives() == Some(of) && api[id].needs().next().is_none());
                        scenario.prefix.extend(giver.map(|id| Call { object, ..self.call(id, key) }));
                        i64::try_from(earlier).unwrap_or(0)
                    };
                }
            }
        }
    }
}
