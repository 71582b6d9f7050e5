//! One replay of a schedule with its trace, its timers and its tasks. It runs when it is first needed.

use std::cell::OnceCell;
use std::ops::Range;

use explorer::protocol::detail::Disposal;
use explorer::protocol::found::{FoundFailure, TakenStep};
use explorer::protocol::habits::{Habits, Request};
use explorer::protocol::message::Message;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use model::event::EventKind;
use model::ids::ThreadId;
use model::locking::Locking;
use model::pair::Rw;
use model::trace::{Operation, Record};

use super::exploration;
use super::runner::Runner;
use crate::base::error::Failure;
use crate::proxy::desk;

pub(crate) struct Traced<'t> {
    /// Its setup is that of the replay.
    pub(crate) runner: Runner<'t>,
    run: OnceCell<Result<(Explored, Vec<Record>), Failure>>,
    window: OnceCell<Option<Range<usize>>>,
}

impl<'t> Traced<'t> {
    /// That of a failure, within the limits of a runner.
    pub(crate) fn of(runner: &Runner<'t>, found: &FoundFailure, habits: Habits) -> Self {
        Self::new(runner, exploration::replay_of(found, habits))
    }

    pub(crate) fn new(runner: &Runner<'t>, setup: Setup) -> Self {
        Self { runner: runner.asking(setup), run: OnceCell::new(), window: OnceCell::new() }
    }

    /// The schedule's steps, at their own sites.
    pub(crate) fn steps(&self) -> &[TakenStep] {
        self.runner.setup.replay.as_deref().unwrap_or_default()
    }

    pub(crate) fn explored(&self) -> Result<&Explored, Failure> {
        self.run().map(|(explored, _)| explored).map_err(Clone::clone)
    }

    /// Empty if the replay has failed to run, or is too long to trace.
    pub(crate) fn records(&self) -> &[Record] {
        self.run().map_or(&[], |(_, records)| records)
    }

    /// The steps in which a server's requests overlap, by index. The cause of a failure lies there, since all others are served in turn.
    pub(crate) fn window(&self) -> Option<Range<usize>> {
        self.runner.has_clients().then(|| self.run().ok().and_then(|_| self.window.get()?.clone()))?
    }

    /// The number of the step before that window's first preemption, or else of its last.
    pub(crate) fn preempted(&self) -> Option<u64> {
        let window = self.window()?;
        let steps = &self.steps()[..window.end.min(self.steps().len())];
        let is_preempted = |&at: &usize| {
            let next = steps[at..].iter().enumerate().find(|(_, step)| step.thread == steps[at - 1].thread);
            next.is_some_and(|(gap, step)| gap > 0 && (step.kind.access().is_some() || step.kind.locking().is_some()))
                && steps[at - 1].kind.locking() != Some(Locking::Wait)
        };
        Some((window.start.saturating_add(1)..steps.len()).find(is_preempted).unwrap_or(steps.len()) as u64)
    }

    /// A replay that starts over makes them again.
    pub(crate) fn remarks(&self) -> impl Iterator<Item = &Message> {
        self.run().into_iter().flat_map(|(explored, _)| &explored.found.remarks)
    }

    fn run(&self) -> Result<&(Explored, Vec<Record>), &Failure> {
        let run = self.run.get_or_init(|| self.runner.trace(&self.runner.setup().with(Request::ListsTimers).with(Request::ListsTasks)));
        self.window.get_or_init(|| desk::window(self.runner.arguments));
        run.as_ref()
    }
}

/// The records up to the end of a window, if there is one.
pub(crate) fn through(window: Option<Range<usize>>, records: &[Record]) -> &[Record] {
    let after =
        window.and_then(|window| records.iter().position(|record| matches!(*record, Record::Step(step) if step as usize > window.end)));
    &records[..after.map_or(records.len(), |after| after.saturating_sub(1))]
}

/// The record that ends the life of what this thread has used last.
pub(crate) fn disposed_at(disposal: Disposal, user: ThreadId, records: &[Record]) -> Option<usize> {
    writes_before_use(user, records).find(|(_, write)| (write.thread, write.site) == (disposal.by, disposal.site)).map(|(at, _)| at)
}

/// The writes to what this thread has used last, with their indices, the latest first.
pub(crate) fn writes_before_use(user: ThreadId, records: &[Record]) -> impl Iterator<Item = (usize, &Operation)> {
    let mut operations = records.iter().enumerate().rev().filter_map(|(at, record)| match record {
        Record::Done(operation) if operation.kind != EventKind::Fail.code() => Some((at, operation, operation.range?)),
        _ => None,
    });
    let used = operations.find(|(_, operation, _)| operation.thread == user).map(|(.., used)| used);
    operations.filter_map(move |(at, own, range)| (own.kind.access() == Some(Rw::Write) && range.overlaps(used?)).then_some((at, own)))
}
