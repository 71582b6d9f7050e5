//! Indexes a trace in one pass, record by record.

use model::event::{EventKind, KindCode};
use model::ids::{SiteKey, ThreadId};
use model::trace::{Kind, Operation, Record};

use super::clock::Clock;
use super::event::{Action, Event, EventId};
use super::indexed::{Activation, Execution};
use super::locks::{Lockset, Section};

/// The result of taking a robust mutex whose owner has died.
const EOWNERDEAD: u64 = 130;

#[derive(Debug, Default)]
struct Thread {
    activation: usize,
    clock: usize,
    lockset: Lockset,
    epoch: u32,
    /// The enablers of its next event.
    enablers: Vec<EventId>,
    /// Where the section began that its last condition wait interrupted.
    interrupted: Option<EventId>,
}

/// An [`Execution`] that is being read.
#[derive(Debug)]
pub struct Builder {
    execution: Execution,
    threads: Vec<Thread>,
    /// By the number of a kind.
    actions: Vec<Action>,
    /// How many threads were created.
    created: usize,
    step: u32,
}

impl Default for Builder {
    fn default() -> Self {
        Self::new(1, Action::of)
    }
}

impl Builder {
    /// So many threads may have records before their creation has.
    pub(super) fn new(known: usize, action: fn(KindCode) -> Action) -> Self {
        let (threads, clocks, activations) = (vec![Vec::new(); known], vec![Clock::default()], vec![Activation::default()]);
        let execution = Execution { threads, clocks, activations, ..Execution::default() };
        let threads = std::iter::repeat_with(Thread::default).take(known).collect();
        Self { execution, threads, actions: KindCode::all().map(action).collect(), created: 0, step: 0 }
    }

    /// The execution of the records so far.
    #[must_use]
    pub fn finish(self) -> Execution {
        self.execution
    }

    /// Adds a record; `None` if it cannot follow those before it.
    pub fn add(&mut self, record: impl Into<Record>) -> Option<()> {
        let Execution { events, activations, locks, threads, picks, performed, .. } = &mut self.execution;
        let last = performed.checked_sub(1);
        match record.into() {
            Record::Done(_) | Record::Call(..) if events.len() > *performed => return None,
            Record::Done(operation) => self.push(operation, Kind::Done(operation.kind)).map(|at| self.perform(at))?,
            Record::Pending(operation) => _ = self.push(operation, Kind::Pending(operation.kind))?,
            Record::Call(thread, site) => {
                // Like a yield, a call touches nothing.
                self.push(Operation::new(thread, EventKind::Yield.code(), Some(site), None), Kind::Call).map(|at| self.perform(at))?;
            }
            Record::Step(number) => (events[last?].step, self.step) = (number, number),
            Record::Enter(thread, call) => {
                let caller = self.threads.get(thread.index())?.activation;
                let callee = self.activate(caller, call);
                self.move_to(thread, callee);
            }
            Record::Return(thread, depth) => {
                let top = &mut self.threads.get_mut(thread.index())?.activation;
                while activations[*top].depth > depth {
                    *top = activations[*top].caller;
                }
            }
            Record::Woke(thread) => {
                self.threads.get_mut(thread.index())?.enablers.push(last?);
                if events[last?].action == Action::BarrierArrive {
                    let arrival = *threads[thread.index()].last()?;
                    self.order(arrival, last?);
                }
            }
            Record::Picked(option, options) => _ = picks.insert(last?, (option, options)),
            Record::Freed => events[last?].action = Action::Free,
            Record::Released(thread, lock) => {
                let (at, lockset) = (*threads.get(thread.index())?.last()?, &mut self.threads[thread.index()].lockset);
                // An upgrade counts as a recursive acquisition.
                while locks.find(*lockset, lock).is_some() {
                    *lockset = locks.release(*lockset, lock, at);
                }
                events[at].lockset = *lockset;
            }
            _ => return None,
        }
        Some(())
    }

    /// A new activation.
    pub(super) fn activate(&mut self, caller: usize, call: SiteKey) -> usize {
        let activations = &mut self.execution.activations;
        activations.push(Activation { caller, call: Some(call), depth: activations[caller].depth + 1 });
        activations.len() - 1
    }

    /// A thread's next events lie in this activation.
    pub(super) fn move_to(&mut self, thread: ThreadId, activation: usize) {
        self.threads[thread.index()].activation = activation;
    }

    /// The event with which a thread ended.
    fn exit(&self, thread: usize) -> Option<EventId> {
        self.execution.threads.get(thread)?.last().copied().filter(|&last| self.execution.events[last].action == Action::Exit)
    }

    fn push(&mut self, operation: Operation, kind: Kind) -> Option<EventId> {
        let (at, action) = (self.execution.events.len(), self.actions[usize::from(operation.kind.number())]);
        let thread = self.threads.get_mut(operation.thread.index())?;
        thread.epoch += u32::from(matches!(action, Action::Join | Action::Wait | Action::BarrierArrive));
        let Thread { activation, clock, lockset, epoch, .. } = *thread;
        let mut enablers = std::mem::take(&mut thread.enablers);
        if self.exit(operation.thread.index()).is_some() {
            // The initial thread runs the exit handlers once all threads have ended.
            enablers.extend((1..self.threads.len()).filter_map(|other| self.exit(other)));
        } else if action == Action::Join {
            enablers.extend(self.exit(usize::try_from(operation.operand).ok()?));
        }
        self.execution.events.push(Event { operation, kind, step: self.step, action, epoch, activation, clock, lockset });
        enablers.into_iter().for_each(|enabler| self.order(enabler, at));
        Some(at)
    }

    /// Makes the latest event of a thread depend on `enabler`.
    fn order(&mut self, enabler: EventId, at: EventId) {
        let Execution { events, clocks, enablers, .. } = &mut self.execution;
        let mut clock = clocks[events[at].clock].clone();
        clock.join(&clocks[events[enabler].clock]);
        clock.include(events[enabler].operation.thread, enabler);
        let known = enablers.entry(at).or_default();
        // The event has a clock of its own from its first enabler on.
        if known.is_empty() {
            events[at].clock = clocks.len();
            clocks.push(Clock::default());
        }
        known.push(enabler);
        clocks[events[at].clock] = clock;
        self.threads[events[at].thread()].clock = events[at].clock;
    }

    fn perform(&mut self, at: EventId) {
        let Execution { events, locks, threads, performed, .. } = &mut self.execution;
        let event = &mut events[at];
        let (thread, object) = (event.thread(), event.bytes().start);
        let interrupted = &mut self.threads[thread].interrupted;
        event.lockset = match (event.action, event.operation.value) {
            (Action::Lock { shared }, 0 | EOWNERDEAD) => {
                let mut section = Section::new(thread, object, shared, at);
                section.since = interrupted.take().filter(|_| event.does() == Some(EventKind::WaitReacquire)).unwrap_or(at);
                locks.acquire(event.lockset, section)
            }
            (Action::Unlock, 0) => locks.release(event.lockset, object, at),
            (Action::Wait, 0) => {
                *interrupted = locks.find(event.lockset, event.operation.operand).map(|(section, _)| locks.sections[section].since);
                locks.release(event.lockset, event.operation.operand, at)
            }
            _ => event.lockset,
        };
        self.threads[thread].lockset = event.lockset;
        threads[thread].push(at);
        *performed += 1;
        if event.action == Action::Create {
            self.created += 1;
            if self.created == threads.len() {
                threads.push(Vec::new());
                self.threads.push(Thread::default());
            }
            self.threads[self.created].enablers.push(at);
        }
    }
}
