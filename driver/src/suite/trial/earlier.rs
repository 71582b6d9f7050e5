//! The failures that earlier runs have found in a test.

use std::collections::BTreeSet;
use std::time::Duration;

use explorer::protocol::notes::Sign;

use super::{Judged, Trial};
use crate::base::wording::counted;
use crate::check::exploration::fails;
use crate::suite::doubts::Origin;
use crate::suite::stored::{self, Recalled};

impl Trial<'_> {
    /// Replays their schedules, and searches near those that no longer fail.
    pub(super) fn recall(&mut self, time: Duration) -> Judged {
        for path in BTreeSet::from_iter(std::fs::read_dir(self.folder()).into_iter().flatten().flatten().map(|entry| entry.path())) {
            let (explored, origin) = match stored::recall(&self.runner(self.setup(0), time), &path, self.options, self.case)? {
                None => continue,
                Some(Recalled::BeyondStall { what, limit }) => {
                    self.remark = format!("; the stored {what} is replayed only with --max-stall {limit}");
                    continue;
                }
                Some(Recalled::Replayed(explored)) => (explored, Origin::Stored),
                Some(Recalled::Sought { what, near }) => {
                    let found = match fails(&near) {
                        true => "but a similar schedule fails".to_owned(),
                        false => format!("and {} similar to it did not fail", counted(near.counts.schedules, "schedule")),
                    };
                    self.remark = format!("; the stored {what} no longer replays, {found}");
                    (near, Origin::Search(self.first))
                }
            };
            self.seen.is_timed |= explored.shows(Sign::Timers);
            if fails(&explored)
                && let Some(outcome) = self.judge(explored, origin, time)?
            {
                return Ok(Some(outcome));
            }
        }
        Ok(None)
    }
}
