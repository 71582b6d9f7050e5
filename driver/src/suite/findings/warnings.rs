//! Wrong uses of mutexes and threads that fail no test, as the runs under the race detector show them.

use std::collections::BTreeSet;

use explorer::protocol::message::Message;
use explorer::protocol::warning::{self, Kind};
use explorer::runner::watch::Explored;
use model::ids::SiteKey;
use serde::{Deserialize, Serialize};

use super::races;
use super::suppressions::Suppressions;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::explanation::frames::Frame;
use crate::check::runner::Runner;

/// A wrong call that the C library lets pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    /// What is wrong with it.
    pub kind: WarningKind,
    /// The number of the thread that made it.
    pub thread: u32,
    /// The user's frames, innermost first. Never empty.
    pub stack: Vec<Frame>,
}

impl Warning {
    /// What makes two warnings of a kind the same: the places of the call and of its caller.
    #[must_use]
    pub fn places(&self) -> Vec<&str> {
        Frame::call_places(&self.stack)
    }
}

/// What a [`Warning`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WarningKind {
    /// The call unlocks a mutex that its thread does not hold.
    BadUnlock,
    /// It destroys a locked mutex.
    DestroysLocked,
    /// It creates a thread that ends, and is never joined or detached.
    ThreadLeak,
}

impl WarningKind {
    /// Its title, and what the thread does.
    #[must_use]
    pub fn words(self) -> [&'static str; 2] {
        match self {
            Self::BadUnlock => ["bad unlock", "unlocks a mutex that it does not hold"],
            Self::DestroysLocked => ["destruction of a locked mutex", "destroys it"],
            Self::ThreadLeak => ["thread leak", "creates a thread that ends, and is never joined or detached"],
        }
    }
}

/// The warnings of one test.
#[derive(Default)]
pub(crate) struct Warnings {
    pub(crate) listed: Vec<Warning>,
    /// The sites of those.
    seen: BTreeSet<(Kind, SiteKey)>,
}

impl Warnings {
    /// Takes the warnings out of the remarks of some runs. `runner` repeats those for the stacks of new ones.
    pub(crate) fn add(
        &mut self,
        runner: &Runner<'_>,
        explored: &mut Explored,
        suppressions: &Suppressions,
        sources: &Sources<'_>,
    ) -> Result<(), Failure> {
        let key = |warning: &warning::Warning| (warning.kind, warning.site);
        let mut new = take(explored);
        new.retain(|warning| !self.seen.contains(&key(warning)));
        let Some(last) = new.iter().map(|warning| warning.execution).max() else { return Ok(()) };
        let executions = if suppressions.has_warnings() { races::past_suppressed(last, explored) } else { last };
        let again = take(&mut races::run_for_stacks(runner, races::repeating(runner.setup(), executions), Vec::new(), &[], sources)?);
        new.retain(|found| again.iter().all(|again| key(again) != key(found)));
        for found @ warning::Warning { kind, thread, site, stack, .. } in again.iter().chain(&new) {
            let mut stack = Frame::stack(stack.0.iter().copied(), Some(*site), sources);
            if !stack.iter().flat_map(Frame::names).any(|name| suppressions.cover_warning(*kind, name)) {
                let kind = match kind {
                    Kind::BadUnlock => WarningKind::BadUnlock,
                    Kind::DestroysLocked => WarningKind::DestroysLocked,
                    Kind::ThreadLeak => WarningKind::ThreadLeak,
                };
                Frame::trim(&mut stack);
                let warning = Warning { kind, thread: thread.0, stack };
                self.seen.insert(key(found));
                if self.listed.iter().all(|known| (known.kind, known.places()) != (kind, warning.places())) {
                    self.listed.push(warning);
                }
            }
        }
        Ok(())
    }
}

/// Whether some runs have given any.
pub(crate) fn any(explored: &Explored) -> bool {
    explored.found.remarks.iter().any(|remark| matches!(remark, Message::Warning(_)))
}

/// Takes them out of the remarks.
pub(crate) fn take(explored: &mut Explored) -> Vec<warning::Warning> {
    let taken = explored.found.remarks.extract_if(.., |remark| matches!(remark, Message::Warning(_)));
    taken.filter_map(|remark| if let Message::Warning(warning) = remark { Some(warning) } else { None }).collect()
}
