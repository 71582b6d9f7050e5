//! Tracks the futures that a task's `select!`s and `timeout`s have begun to poll, to find those that are cancelled before they are ready.
//!
//! Many futures have no drop code to observe, so this watches the `select!` or `timeout` that owns them.
//! Not handled: other owners, such as `futures::select` or an aborted task.

use alloc::vec::Vec;

use model::ids::SiteKey;
use model::tasks::Notice;

/// A `select!` or a `timeout`, by its address and its function.
type Owner = [u64; 2];

/// A future that was polled, and is not known to be ready.
#[derive(Clone, Debug)]
pub(crate) struct Branch {
    /// Its own last, behind those of the futures around it.
    owners: Vec<Owner>,
    is_timer: bool,
    /// The call that polls it.
    pub(crate) poll: SiteKey,
    /// The workspace's call that polls its owner.
    pub(crate) by: Option<SiteKey>,
    /// The innermost `.await` of the workspace within it.
    pub(crate) suspended: Option<SiteKey>,
}

/// Those of one task.
#[derive(Clone, Debug, Default)]
pub(crate) struct Branches {
    /// The one that was polled last comes last.
    pending: Vec<Branch>,
    /// The owners that are polling, each with `call` at that time.
    open: Vec<(Owner, Option<SiteKey>)>,
    /// The workspace's last call, but for those in polls that have returned.
    call: Option<SiteKey>,
    suspended: Option<SiteKey>,
    winner: Option<Branch>,
}

impl Branches {
    /// Follows a notice of the task. Returns the futures that are given up, except timers, which lose no work.
    pub(crate) fn follow(&mut self, notice: Notice, first: u64, second: u64) -> Vec<Branch> {
        match notice {
            Notice::Call => (self.call, self.suspended) = (Some(SiteKey(first)), self.suspended.filter(|_| second == 0)),
            Notice::Suspend => self.suspended = self.suspended.or(Some(SiteKey(first))),
            Notice::Branch => {
                self.open.push(([first, second], self.call));
                self.suspended = None;
            }
            Notice::Polled => {
                let (owners, poll) = (Vec::from_iter(self.open.iter().map(|&(owner, _)| owner)), SiteKey(first));
                self.call = self.open.pop().and_then(|(_, call)| call);
                self.pending.retain(|known| known.poll != poll || known.owners != owners);
                self.pending.push(Branch { owners, is_timer: second != 0, poll, by: self.call, suspended: self.suspended });
            }
            Notice::Ready => self.winner = self.pending.pop(),
            // Its value has not matched the pattern.
            Notice::NextBranch => self.winner = None,
            Notice::Selected if let Some(winner) = self.winner.take() => return self.end(&winner.owners),
            Notice::Elapsed if let Some(last) = self.pending.last().cloned() => return self.end(&last.owners),
            _ => {}
        }
        Vec::new()
    }

    /// An owner ends, and with it those within its futures.
    fn end(&mut self, owners: &[Owner]) -> Vec<Branch> {
        let ended = self.pending.extract_if(.., |branch| branch.owners.starts_with(owners));
        ended.filter(|branch| branch.owners == owners && !branch.is_timer).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `<1` owner 1 polls, `>2` future 2 has returned, `s3` suspends at 3; then ready, next, `.` for selected, and elapsed.
    fn check(text: &str, expected: &[(u64, Option<u64>)]) {
        let mut branches = Branches::default();
        let dropped = text.split(' ').flat_map(|word| {
            let notice = match &word[..1] {
                "<" => Notice::Branch,
                ">" => Notice::Polled,
                "s" => Notice::Suspend,
                "r" => Notice::Ready,
                "n" => Notice::NextBranch,
                "." => Notice::Selected,
                _ => Notice::Elapsed,
            };
            branches.follow(notice, word[1..].parse().unwrap_or(0), 0)
        });
        assert_eq!(Vec::from_iter(dropped.map(|branch| (branch.poll.0, branch.suspended.map(|site| site.0)))), expected, "{text}");
    }

    #[test]
    fn a_future_is_given_up_when_its_owner_ends_between_its_first_poll_and_its_value() {
        check("<1 >2 r .", &[]);
        check("<1 s8 s9 >2 n <1 >3 n . <1 >3 r .", &[(2, Some(8))]);
        check("<1 s8 >2 n <1 >3 n . <1 >2 r .", &[(3, None)]);
        check("<1 >2 n <1 >3 r n . <1 >2 r .", &[]);
        check("<1 s8 >2 <1 s9 >2 e", &[(2, Some(9))]);
        check("<1 <4 >5 n . s8 >2 e <1 <4 >6 r .", &[(2, Some(8))]);
    }
}
