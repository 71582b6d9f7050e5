//! Shared-memory discovery runs (*scouts*): uncounted samples beside a systematic search.
//!
//! A systematic search must restart when it finds more shared memory, and may find it late, since its consecutive schedules differ little.
//! Samples vary widely, and mostly find it at once. So a batch runs after 256 executions and at each doubling, with one sample per 32
//! executions so far. Shorter searches have none.
//!
//! Only the shared memory that they find is kept, which is sound since a real execution shared it. Even their failures are dropped, so that
//! a search reports only on its own schedules. A complete search reaches the same set, and so the same schedules, without them.

use alloc::boxed::Box;
use alloc::vec::Vec;

use explorer::interface::strategy::Strategy;
use explorer::protocol::setup::{End, Setup};
use explorer::sampling::coverage::Coverage;
use explorer::sampling::pct::Pct;
use explorer::sampling::pos::Pos;
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use explorer::systematic::pairs::Pairs;

/// After how many executions the first are sent.
const FIRST: u64 = 256;
/// One is sent for so many executions.
const SHARE: u64 = 32;

/// Scouts, and when they are sent.
pub(crate) struct Scouts {
    /// After how many executions, those of passes that began anew included; `None`: never.
    due: Option<u64>,
    /// What is good at bringing two places together, at switching anywhere, at what no execution has shown, and at keeping a thread waiting for long.
    strategies: Vec<Box<dyn Strategy>>,
}

impl Scouts {
    /// For an exploration of which nothing is done. Not where a sampler goes on with more shared memory as well; nor within a bound, where all that is
    /// looked at is to follow from the schedules within it; nor in parts that are told what is shared.
    pub(crate) fn new(setup: &Setup) -> Self {
        let Config { name, preemptions, .. } = setup.strategy;
        let systematic =
            matches!(name, Name::DepthFirst | Name::Delays | Name::SleepSets | Name::Unpruned | Name::Dpor | Name::ExitBlock(_));
        let wanted = (systematic || setup.part.is_some())
            && preemptions == Preemptions::Unlimited
            && setup.end == End::Strategy
            && setup.shared.is_empty()
            && setup.replay.is_none();
        if !wanted {
            return Self { due: None, strategies: Vec::new() };
        }
        let strategies: [Box<dyn Strategy>; 4] =
            [Box::new(Pairs::new()), Box::new(Pos::new(1)), Box::new(Coverage::new(2)), Box::new(Pct::new(3, 3))];
        Self { due: Some(FIRST), strategies: strategies.into() }
    }

    /// How many are to be sent after so many executions.
    pub(crate) fn take(&mut self, executions: u64) -> u64 {
        let Some(due) = self.due.filter(|due| *due <= executions) else { return 0 };
        self.due = due.checked_mul(2);
        due / SHARE
    }

    /// The strategy of each scout of so many.
    pub(crate) fn turns(&self, count: u64) -> impl Iterator<Item = usize> + use<> {
        (0..self.strategies.len()).cycle().zip(0..count).map(|(at, _)| at)
    }

    /// One of them.
    pub(crate) fn strategy(&mut self, at: usize) -> &mut dyn Strategy {
        &mut *self.strategies[at]
    }

    /// More memory was found shared.
    pub(crate) fn learn(&mut self) {
        for strategy in &mut self.strategies {
            strategy.learnt();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_are_sent_and_none_soon() {
        let mut scouts = Scouts { due: Some(FIRST), strategies: Vec::new() };
        let mut sent = 0;
        for executions in 0..1_000_000 {
            sent += scouts.take(executions);
            assert!(sent * 16 <= executions, "{sent} of {executions}");
        }
        assert!(sent > 1000, "{sent}");
        let mut none = Scouts { due: None, strategies: Vec::new() };
        assert_eq!(none.take(u64::MAX), 0);
    }
}
