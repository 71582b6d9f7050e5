//! Divides the time of `atomfix api` among the types. The searches share `--timeout`. For a build directory, the same amount again is
//! allowed for parsing, building and reporting.
//!
//! Each thread that tests types has a clock of its own.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::options::Options;

/// The share of the timeout for reading units, and the least time for it.
const READING: (u32, Duration) = (8, Duration::from_secs(5));
/// A ranked type gets at least one of so many parts of the timeout. Most bugs show in the first seconds.
const MOST_PARTS: u32 = 20;
/// So many types are tested if the command has no end in time, unless the user names them. Each takes seconds to build.
const MOST_TYPES: usize = 16;

#[derive(Clone)]
pub(super) struct Clock {
    /// When the command is to end.
    end: Option<Instant>,
    timeout: Duration,
    /// What searches may still take.
    left: Duration,
    /// When the first search began, with the count and the time of the searches since.
    first: Option<Instant>,
    searches: (u32, Duration),
    /// What the last type took to build, if that failed.
    pub(super) wasted: Duration,
}

impl Clock {
    /// What the user names is always tested, and the jobs of a cluster must agree on their types.
    pub(super) fn start(options: &Options) -> Self {
        let (suite, timeout) = (&options.suite, options.suite.timeout);
        let is_limited = suite.target.is_dir() && options.types.is_empty() && suite.cluster.is_none();
        let end = Instant::now().checked_add(timeout.saturating_mul(2)).filter(|_| is_limited);
        Self { end, timeout, left: timeout, first: None, searches: Default::default(), wasted: Duration::ZERO }
    }

    pub(super) fn is_over(&self) -> bool {
        self.end.is_some_and(|end| Instant::now() > end)
    }

    /// Whether another type can be built and searched, after so many have been.
    pub(super) fn has_room(&self, searched: usize) -> bool {
        self.end.map_or(searched < MOST_TYPES, |end| Instant::now() + self.overhead().max(self.wasted) + self.timeout / MOST_PARTS < end)
    }

    /// The least and the most time for the next of so many searches. Of ranked types the first gets twice the mean, and the last the least.
    pub(super) fn share(&mut self, waiting: usize) -> Range<Duration> {
        let (now, waiting) = (Instant::now(), u32::try_from(waiting).unwrap_or(u32::MAX).max(1));
        if self.first.is_none() {
            // However long the library took to instrument, the searches keep their time.
            (self.first, self.end) = (Some(now), self.end.map(|end| end.max(now + self.timeout)));
        }
        let least = self.timeout / MOST_PARTS;
        let Some(end) = self.end else {
            // A thread may get a type that it has left to another.
            let share = if self.left.is_zero() { least } else { self.left / waiting };
            return share..share;
        };
        let rest = end.saturating_duration_since(now + self.overhead()).max(least);
        let share = (self.left.min(rest.saturating_sub(self.overhead() * (waiting - 1))) / (waiting + 1) * 2).max(least);
        if waiting == 1 { share..share } else { share / 2..(share * 3 / 2).min(rest) }
    }

    /// Counts a search that had at most this share.
    pub(super) fn searched(&mut self, time: Duration, share: Duration) {
        (self.left, self.searches) = (self.left.saturating_sub(time.min(share)), (self.searches.0 + 1, self.searches.1 + time.min(share)));
    }

    /// The mean time of a type besides its share.
    fn overhead(&self) -> Duration {
        self.first.and_then(|first| first.elapsed().saturating_sub(self.searches.1).checked_div(self.searches.0)).unwrap_or_default()
    }
}

/// How long the units of a build directory are read.
pub(super) fn reading_time(options: &Options) -> Duration {
    if options.suite.cluster.is_some() { Duration::MAX } else { (options.suite.timeout / READING.0).max(READING.1) }
}
