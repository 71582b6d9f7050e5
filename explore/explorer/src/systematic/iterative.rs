//! The default systematic search: passes of depth-first search with a rising bound on preemptions (or delays), then one
//! without a bound.
//!
//! Most failures need few preemptions, so bounded passes find them first and with the simplest schedules. They prune nothing. The last pass
//! has no bound and prunes by sleep sets; only it may report complete coverage. The search skips to it when a bound has excluded no
//! schedule, or when no maximum bound was requested and a bounded pass grows long. Each pass repeats the schedules of lower bounds, and the
//! reported counts include these repeats.

use model::report::{Coverage, Estimate};

use super::depth_first::{DepthFirst, Extent};
use crate::interface::divergence::Divergence;
use crate::interface::strategy::{Choice, Counts, Ending, Pick, Point, Step, Strategy};

/// Up to which number of preemptions (or delays) schedules are wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Preemptions {
    /// At most this many.
    AtMost(u32),
    /// Any number.
    Unlimited,
}

/// Without a limit, the bounds that come before the last pass.
const BOUNDS_FIRST: u32 = 2;

/// Without a limit, after how many executions a bounded pass is broken off: pruned, the whole may be far smaller than the part
/// within a bound.
const PATIENCE: u64 = 20_000;

/// Depth-first search by rising bound.
#[derive(Debug)]
pub struct Iterative {
    most: Preemptions,
    pass: DepthFirst,
    extent: Extent,
    /// Of the passes before.
    before: Counts,
    /// What the passes before cover.
    covered: Option<Coverage>,
}

impl Iterative {
    /// A search up to this number of preemptions.
    #[must_use]
    pub fn new(preemptions: Preemptions) -> Self {
        Self::starting(preemptions, Extent::Preemptions(0))
    }

    /// A search up to as many delays instead.
    #[must_use]
    pub(crate) fn by_delays(delays: Preemptions) -> Self {
        Self::starting(delays, Extent::Delays(0))
    }

    fn starting(most: Preemptions, extent: Extent) -> Self {
        Self { most, pass: DepthFirst::new(extent), extent, before: Counts::default(), covered: None }
    }

    fn is_broken_off(&self) -> bool {
        let bounded = matches!(self.extent, Extent::Preemptions(_) | Extent::Delays(_));
        bounded && self.most == Preemptions::Unlimited && self.pass.counts().executions() >= PATIENCE
    }

    /// The extent of the pass after the current one.
    fn following(&self) -> Option<Extent> {
        let (bound, next) = match self.extent {
            Extent::Preemptions(bound) => (bound, Extent::Preemptions(bound + 1)),
            Extent::Delays(bound) => (bound, Extent::Delays(bound + 1)),
            Extent::Unpruned | Extent::SleepSets => return None,
        };
        match self.most {
            Preemptions::AtMost(most) => (bound < most && self.pass.is_limited()).then_some(next),
            Preemptions::Unlimited if bound < BOUNDS_FIRST && self.pass.is_limited() && self.pass.is_exhausted() => Some(next),
            Preemptions::Unlimited => Some(Extent::SleepSets),
        }
    }
}

impl Strategy for Iterative {
    fn begin(&mut self) -> bool {
        loop {
            if !self.is_broken_off() && self.pass.begin() {
                return true;
            }
            if !matches!(self.pass.coverage(), Coverage::Partial(_)) {
                self.covered = Some(self.pass.coverage());
            }
            let Some(extent) = self.following() else { return false };
            self.before = self.counts();
            self.extent = extent;
            self.pass = DepthFirst::new(extent);
        }
    }

    #[inline]
    fn choose(&mut self, point: &Point<'_>) -> Choice {
        self.pass.choose(point)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        self.pass.pick(pick)
    }

    #[inline]
    fn executed(&mut self, step: &Step) {
        self.pass.executed(step);
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.pass.end(ending);
    }

    fn estimate(&self) -> Option<Estimate> {
        match self.pass.estimate()? {
            Estimate::Schedules(pass) => Some(Estimate::Schedules(pass.saturating_add(self.before.schedules))),
            other => Some(other),
        }
    }

    fn counts(&self) -> Counts {
        self.before.plus(self.pass.counts())
    }

    fn coverage(&self) -> Coverage {
        // When a finished pass below the limit kept nothing out, more preemptions are not possible.
        let most = match self.most {
            Preemptions::AtMost(most) if !self.pass.is_limited() => Some(most),
            _ => None,
        };
        match self.pass.coverage() {
            Coverage::Partial(_) => self.covered.unwrap_or(Coverage::Partial(self.counts().schedules)),
            Coverage::Preemptions(bound) => Coverage::Preemptions(most.unwrap_or(bound)),
            Coverage::Delays(bound) => Coverage::Delays(most.unwrap_or(bound)),
            coverage => coverage,
        }
    }

    fn is_limited(&self) -> bool {
        self.pass.is_limited()
    }

    fn divergence(&self) -> Option<Divergence> {
        self.pass.divergence()
    }
}
