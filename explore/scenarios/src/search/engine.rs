//! What the search needs of the controlled scheduler.

use std::collections::BTreeMap;

use model::report::FailureKind;

use crate::scenario::Plan;

/// Runs scenarios of one type.
pub trait Engine {
    /// Each execution starts from a fresh process image. The run ends at the first failure.
    fn run(&mut self, plan: &Plan, mode: Mode<'_>) -> Run;
}

/// How a scenario is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode<'a> {
    /// All its schedules, or a sample of them.
    Concurrent,
    /// Schedules with few preemptions first.
    FewestPreemptions,
    /// Each call starts when the one before it has returned or is blocked. The order names the thread of each.
    Ordered(&'a [u8], Pace),
}

/// What happens between the calls of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Woken calls and the object's own threads run until they block. One execution.
    Settled,
    /// The same, at other times of the clock.
    Late,
    /// Nothing. The schedules of woken calls and of the object's own threads are explored.
    Eager,
}

/// What the calls of one execution returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// One for each step.
    pub results: Vec<String>,
    /// The first step during which another began.
    pub interrupted: Option<usize>,
}

/// A crash or a hang.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Its kind.
    pub kind: FailureKind,
    /// As in [`Outcome`].
    pub interrupted: Option<usize>,
    /// The steps that had begun and not returned.
    pub open: Vec<usize>,
    /// Of a failed assertion: where it stands.
    pub assertion: Option<String>,
}

/// The executions of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Run {
    /// The distinct outcomes. An order has none if a call's turn comes while its thread is still blocked.
    pub outcomes: Vec<Outcome>,
    /// What ended the run.
    pub fault: Option<Fault>,
    /// Whether an order ended with a call still blocked, or an execution did not end.
    pub is_stuck: bool,
    /// The steps that were blocked at the end of an order.
    pub blocked: Vec<usize>,
    /// Whether all schedules were explored.
    pub is_complete: bool,
    /// Whether the object started threads.
    pub has_own_threads: bool,
}

impl Outcome {
    /// Numbers its pointers from 1. Addresses depend on the schedule, but not which of them are equal.
    pub(crate) fn numbered(self) -> Self {
        let mut numbers = BTreeMap::new();
        self.with_pointers(|address| {
            let next = numbers.len() + 1;
            format!(" #{}", numbers.entry(address.to_owned()).or_insert(next))
        })
    }

    /// Rewrites what tells pointers apart.
    pub(crate) fn with_pointers(mut self, mut written: impl FnMut(&str) -> String) -> Self {
        for result in &mut self.results {
            let mut parts = result.split("pointer #");
            let first = parts.next().unwrap_or_default().to_owned();
            *result = parts.fold(first, |text, part| {
                let (number, rest) = part.split_at(part.find(|digit: char| !digit.is_ascii_digit()).unwrap_or(part.len()));
                format!("{text}pointer{}{rest}", written(number))
            });
        }
        self
    }
}

impl Run {
    pub(super) fn passes(&self) -> bool {
        self.fault.is_none() && !self.is_stuck
    }
}
