//! Mutates a scenario that reached new code, as a coverage-guided fuzzer does, so that a rarely reached state is tested with many calls.

use super::generator::Generator;
use crate::calls::{Domain, OperationId};
use crate::scenario::{Call, Scenario};

/// More calls in threads have too many orders.
const MOST_CONCURRENT: usize = 4;

impl Generator<'_> {
    /// `base` has one object.
    pub(super) fn varied(&mut self, base: &Scenario) -> Option<Scenario> {
        let mut scenario = Scenario { observers: Vec::new(), destroy: None, ..base.clone() };
        // A call that uses no lock and no atomic is mostly a getter.
        let synchronizing = self.pick_where(self.concurrent, |api, id| api[id].reach.synchronizes).filter(|_| self.random.bool());
        let (operation, key) = (synchronizing.or_else(|| self.pick(self.concurrent))?, self.key(base));
        let (new, Scenario { prefix, threads, .. }) = (self.call(operation, key), &mut scenario);
        self.random.shuffle(threads);
        match self.random.u8(..9) {
            0 | 1 => *threads = vec![threads[0].clone(), vec![new]],
            2 | 3 => prefix.extend(std::mem::replace(&mut threads[0], vec![new])),
            4 => prefix.insert(self.random.usize(..=prefix.len()), new),
            5 => prefix.extend(threads[0].clone()),
            6 => threads[0].insert(self.random.usize(..2), new),
            7 => *threads = vec![threads[0].clone(); 2],
            _ => threads.push(if self.random.bool() { vec![new] } else { threads[0].clone() }),
        }
        let fits = threads.len() < MOST_CONCURRENT && threads.iter().all(|calls| calls.len() <= 2);
        let is_allowed = scenario.concurrent().all(|call| self.concurrent.contains(&call.operation))
            && scenario.prefix.iter().all(|call| self.calibrated.calls.contains(&call.operation));
        (fits && is_allowed && scenario.concurrent().count() <= MOST_CONCURRENT).then(|| self.finish(scenario, key))
    }

    /// Keeps one thread of a scenario, to run beside the object's own threads. It ends with the destructor, or waits for its callback.
    pub(super) fn beside_own_threads(&mut self, mut scenario: Scenario) -> Scenario {
        let api = self.api;
        scenario.threads.truncate(1);
        scenario.observers.clear();
        let is_started = scenario.prefix.iter().chain([&scenario.make]).any(|call| api[call.operation].reach.starts_threads);
        if let Some(start) = self.pick_where(&self.calibrated.calls, |api, id| !is_started && api[id].reach.starts_threads) {
            scenario.prefix.insert(0, self.call(start, None));
        }
        if let Some((awaiting, _)) = api.numbered().find(|(_, own)| own.awaits_callback()).filter(|_| scenario.destroy.is_none()) {
            self.await_callback(&mut scenario, awaiting);
        }
        scenario
    }

    /// Only the last call passes `g`, unless it takes no callback and so can only set one off.
    fn await_callback(&mut self, scenario: &mut Scenario, awaiting: OperationId) {
        let (api, mut last) = (self.api, scenario.threads[0][0].clone());
        let pass = |call: &mut Call, is_g: bool| {
            let callbacks = call.values.iter_mut().zip(&api[call.operation].arguments).filter(|(_, own)| own.domain == Domain::Callback);
            callbacks.for_each(|(value, _)| *value = is_g.into());
        };
        let takes_callback = api[last.operation].takes(&Domain::Callback);
        scenario
            .prefix
            .extend((takes_callback && api[last.operation].needs().next().is_none() && self.random.bool()).then(|| last.clone()));
        scenario.prefix.iter_mut().chain([&mut scenario.make]).for_each(|call| pass(call, !takes_callback));
        pass(&mut last, true);
        (scenario.threads, scenario.observers) = (vec![vec![last]], vec![self.call(awaiting, None)]);
    }

    /// Mostly a value that the threads already use.
    fn key(&mut self, base: &Scenario) -> Option<i64> {
        let values = base.concurrent().flat_map(|call| call.values.iter().zip(&self.api[call.operation].arguments));
        let keys = Vec::from_iter(values.filter(|(_, own)| matches!(own.domain, Domain::Number | Domain::Name)).map(|(value, _)| *value));
        self.pick(&keys).filter(|_| self.random.u8(..3) > 0)
    }
}
