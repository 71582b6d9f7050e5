//! The result of every kind of search. It can be sent to another thread.

use std::process::ExitStatus;
use std::string::String;
use std::time::Duration;
use std::vec::Vec;

use model::report::{Estimate, FailureKind};

use crate::interface::strategy::Counts;
use crate::protocol::found::{Found, Unable};
use crate::protocol::habits::Habits;
use crate::protocol::notes::{Notes, Sign};
use crate::protocol::page::EarlyEnd;
use crate::protocol::setup::Setup;

/// How the target ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// In good order.
    Ended,
    /// Before the engine began: the program does not start, or has no gate.
    NeverBegan(ExitStatus),
    /// It died while it explored.
    Died(ExitStatus),
    /// Nothing moved, and the execution alone could not be ended: it was killed.
    Stuck,
    /// The engine found itself to be wrong.
    Broken(String),
    /// The engine cannot go on, which is the program's or the machine's doing.
    Unable(Unable),
}

/// What came of an exploration.
#[derive(Clone, Debug, PartialEq)]
pub struct Explored {
    /// How it ended.
    pub ending: Ending,
    /// Executions.
    pub counts: Counts,
    /// Steps, over all executions begun.
    pub steps: u64,
    /// Executions begun, those of passes that began anew included.
    pub executions: u64,
    /// How often the exploration began anew because more memory was found shared.
    pub restarts: u64,
    /// Most threads of one execution.
    pub threads: u64,
    /// Bits of `page::Note`.
    pub notes: u64,
    /// As in `Word::Habits`.
    pub habits: u64,
    /// Injected locks revoked.
    pub revocations: u64,
    /// Holds of injected locks that ended before their regions.
    pub early_ends: Vec<EarlyEnd>,
    /// How much there is, as far as can be told.
    pub estimate: Option<Estimate>,
    /// Wall time of the exploration itself.
    pub time: Duration,
    /// Of its schedules: those that an interrupted exploration had come to before that time.
    pub earlier: u64,
    /// Whether it was stopped because its time was over, or the user wanted it.
    pub timed_out: bool,
    /// What was found.
    pub found: Found,
}

impl Explored {
    /// That of a run whose time was over before it began.
    #[must_use]
    pub fn too_late(setup: &Setup) -> Self {
        Self { threads: setup.threads, habits: setup.habits, timed_out: true, ..Self::empty() }
    }

    pub(crate) fn empty() -> Self {
        Self {
            ending: Ending::Ended,
            counts: Counts::default(),
            steps: 0,
            executions: 0,
            restarts: 0,
            threads: 0,
            notes: 0,
            habits: 0,
            revocations: 0,
            early_ends: Vec::new(),
            estimate: None,
            time: Duration::ZERO,
            earlier: 0,
            timed_out: false,
            found: Found::default(),
        }
    }

    /// Whether a search for the first failure is over. An execution with a data race goes on, and does not count as failed.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.counts.failed > 0 || self.found.failures.iter().any(|found| found.kind == FailureKind::DataRace)
    }

    /// Whether an execution took no step within [`Limits::step`], or for unusually long when the time was over. It may never end, or only
    /// be slow.
    #[must_use]
    pub fn has_hung(&self) -> bool {
        self.shows(Sign::Hung) || self.ending == Ending::Stuck
    }
}

impl Explored {
    #[must_use]
    pub fn habits(&self) -> Habits {
        Habits::stored(self.habits)
    }

    #[must_use]
    pub fn has(&self, part: impl Into<Habits>) -> bool {
        self.habits().has(part)
    }

    #[must_use]
    pub fn notes(&self) -> Notes {
        Notes::stored(self.notes)
    }

    #[must_use]
    pub fn shows(&self, note: impl Into<Notes>) -> bool {
        self.notes().has(note)
    }

    pub fn note(&mut self, note: impl Into<Notes>) {
        self.notes = self.notes().with(note).word();
    }

    /// Whether its strategy has no schedule left.
    #[must_use]
    pub fn is_exhaustive(&self) -> bool {
        self.found.coverage.is_some_and(|coverage| coverage.is_complete())
    }
}
