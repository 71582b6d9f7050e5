//! Runs a litmus test on the operational model and the race detector, under a strategy, as the engine would.

use explorer::interface::strategy::{Choice, Ending, Outcome, Pick, Point, Step, Strategy};
use explorer::memory::{Action, Atomic, Choices, Memory};
use explorer::races::{Party, Races};
use explorer::threads::ThreadSet;
use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::memory::Author;
use model::pair::Rw;

use super::oracle::Allowed;
use super::program::{Does, Litmus, Operation, PLAIN};

struct Machine<'a> {
    test: &'a Litmus,
    memory: Memory,
    races: Races,
    has_race: bool,
    places: Vec<usize>,
    read: Vec<Vec<u64>>,
    values: [u64; PLAIN],
}

/// What the executions of a strategy show.
pub fn explore(test: &Litmus, choices: Choices, strategy: &mut dyn Strategy) -> Allowed {
    let (mut found, threads) = (Allowed::default(), test.threads.len());
    while strategy.begin() {
        let (memory, races, has_race, values) = Default::default();
        let mut machine = Machine { test, memory, races, has_race, places: vec![0; threads], read: vec![Vec::new(); threads], values };
        machine.memory.begin(choices);
        if machine.run(strategy) == Outcome::Passed {
            found.races |= machine.has_race;
            found.outcomes.insert(machine.read.into_iter().chain([machine.values.to_vec()]).collect());
        }
    }
    found
}

fn range(operation: Operation) -> Range {
    Range { address: 64 + 4 * operation.location as u64, length: 4 }
}

fn rw(does: Does) -> Rw {
    match does {
        Does::Load => Rw::Read,
        Does::Store(_) => Rw::Write,
        _ => Rw::Update,
    }
}

impl Machine<'_> {
    fn run(&mut self, strategy: &mut dyn Strategy) -> Outcome {
        let mut current = None;
        loop {
            let pending: Vec<Option<Event>> = (0..self.places.len()).map(|thread| self.pending(ThreadId::new(thread))).collect();
            let enabled: ThreadSet = (0..pending.len()).filter(|&thread| pending[thread].is_some()).map(ThreadId::new).collect();
            let point = Point { current, enabled: &enabled, pending: &pending };
            let outcome = match (!enabled.is_empty()).then(|| strategy.choose(&point)) {
                None => Outcome::Passed,
                Some(Choice::Abandon) => Outcome::Abandoned,
                Some(Choice::Diverged) => Outcome::Diverged,
                Some(Choice::Run(thread)) => {
                    self.perform(thread, strategy);
                    strategy.executed(&Step { thread, event: pending[thread.index()].expect("it is enabled") });
                    current = Some(thread);
                    continue;
                }
            };
            strategy.end(&Ending { outcome, pending: &pending });
            return outcome;
        }
    }

    fn site(&self, thread: ThreadId) -> SiteKey {
        SiteKey(u64::from(thread.0) << 8 | self.places[thread.index()] as u64)
    }

    /// Runs a thread on to its next atomic access.
    fn pending(&mut self, thread: ThreadId) -> Option<Event> {
        loop {
            let (operation, site) = (*self.test.threads[thread.index()].get(self.places[thread.index()])?, self.site(thread));
            let (rw, range) = (rw(operation.does), range(operation));
            if operation.is_guarded && self.read[thread.index()].last().is_none_or(|&value| value == 0) {
            } else if operation.does == Does::Fence {
                self.memory.fence(thread, site, operation.orders.order);
                self.races.follow(thread, self.memory.links());
            } else if operation.location == PLAIN {
                self.has_race |= self.races.access(Party { thread, site, rw, atomic: false }, range).is_some();
            } else {
                return Some(Event { kind: EventKind::Access { rw, atomic: true }, range: Some(range), object: None, site: Some(site) });
            }
            self.places[thread.index()] += 1;
        }
    }

    fn perform(&mut self, thread: ThreadId, strategy: &mut dyn Strategy) {
        let operation @ Operation { does, location, orders, .. } = self.test.threads[thread.index()][self.places[thread.index()]];
        let action = match does {
            Does::Load => Action::Load,
            Does::Store(_) => Action::Store,
            Does::Compare(expected, _) => Action::Compare(expected),
            _ => Action::Update,
        };
        let atomic = Atomic { site: self.site(thread), range: range(operation), action, orders, author: Author::User };
        let missed = self.memory.perform(thread, &atomic, self.values[location], &mut |options| strategy.pick(&Pick::Value { options }));
        self.races.follow(thread, self.memory.links());
        let found = missed.map_or(self.values[location], |missed| missed.value);
        match (does.writes(found), missed) {
            (Some(value), Some(_)) => self.memory.tell(value),
            (Some(value), None) => self.values[location] = value,
            (None, _) => {}
        }
        self.read[thread.index()].extend(does.reads().then_some(found));
        self.places[thread.index()] += 1;
    }
}
