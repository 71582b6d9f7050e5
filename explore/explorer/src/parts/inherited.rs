//! Starts an exploration afresh, keeping the failures and counts of one that cannot be resumed, such as that of another release.

use super::campaign::{Campaign, Shard, Subject};
use super::total::total;
use crate::runner::watch::Explored;

impl Campaign {
    /// An exploration of which nothing is done, with the failures and counts of an earlier one that cannot be continued.
    #[must_use]
    pub fn inheriting(subject: Subject, shard: Shard, earlier: Explored) -> Self {
        let mut campaign = Self::new(subject, shard);
        campaign.inherited = Some(total([earlier].iter()));
        campaign
    }

    /// How many of the counted schedules are those of an earlier exploration.
    #[must_use]
    pub fn inherited_schedules(&self) -> u64 {
        self.inherited.as_ref().map_or(0, |earlier| earlier.counts.schedules)
    }

    /// Which shard of the exploration it is.
    #[must_use]
    pub fn shard(&self) -> Shard {
        self.shard
    }
}
