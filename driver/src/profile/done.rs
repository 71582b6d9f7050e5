//! The results of all experiments together, and what later commands have to say of them.

use super::experiments::{forced::Experiments, overlapped::Overlapped, recorded::Recorded};
use super::force::Forced;
use crate::base::wording::counted;

/// The experiments that followed the runs.
#[derive(Default)]
pub struct Done {
    /// On a program that ran directly.
    pub experiments: Option<Experiments>,
    /// On the real threads of a command.
    pub forced: Option<Forced>,
    /// On the processes of a command, one by one.
    pub recorded: Option<Recorded>,
    /// On the tests' own calls.
    pub overlapped: Option<Overlapped>,
    /// Why there were none, though the user has not turned them off.
    pub skipped: Option<String>,
}

impl Done {
    /// The failures that they found and did not repair; `None` if there were no experiments.
    #[must_use]
    pub fn unrepaired(&self) -> Option<Vec<&String>> {
        let lists = [
            self.experiments.as_ref().map(|done| &done.left[..]),
            self.forced.as_ref().map(|done| done.left.as_slice()),
            self.recorded.as_ref().map(|done| &done.repaired.left[..]),
            self.overlapped.as_ref().map(|done| &done.left[..]),
        ];
        lists.iter().any(Option::is_some).then(|| lists.into_iter().flatten().flatten().collect())
    }

    /// What they did not finish, a sentence each.
    #[must_use]
    pub fn cut_short(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.skipped.iter().map(|why| format!("no schedules were searched {why}")));
        let mut add = |count: usize, noun: &str, what: &str| all.extend((count > 0).then(|| format!("{} {what}", counted(count, noun))));
        if let Some(done) = &self.experiments {
            add(usize::from(done.timed_out || done.schedules == 0 && !done.failed), "search", "of schedules ran out of time");
            add(done.unreached, "pair", "of accesses could not be interleaved");
        }
        self.forced.iter().for_each(|done| add(done.unfinished, "place", "needed more attempts to interleave real threads"));
        if let Some(done) = &self.recorded {
            add(done.unexplored.values().map(Vec::len).sum(), "process", "with shared data could not be explored");
        }
        if let Some(done) = &self.overlapped {
            add(done.counts.undecided, "pair", "of overlapped calls stayed undecided");
            add(done.cut.len() + done.skipped.values().map(Vec::len).sum::<usize>(), "test", "could not be traced to the end");
        }
        all
    }
}
