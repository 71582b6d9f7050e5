//! Counts the events that are left to each thread's *family*: the thread, and those that it has yet to create, directly or not.
//! The weighted and the selective walk draw threads in proportion to that.

use model::ids::ThreadId;

use crate::base::random::Random;
use crate::base::threads::{ByThread, MAX_THREADS};

#[derive(Debug, Default)]
pub(super) struct Families {
    /// Who created each thread, once known.
    creators: ByThread<Option<ThreadId>>,
    /// The events of each family in a whole execution.
    all: ByThread<u32>,
    /// Those that are yet to come.
    pub(super) left: ByThread<u32>,
}

impl Families {
    /// An execution begins, in which each thread itself has so many events.
    pub(super) fn begin(&mut self, own: ByThread<u32>) {
        self.all = own;
        // Creators have lower numbers than those they create.
        for thread in (1..MAX_THREADS).rev().map(ThreadId::new) {
            if let Some(creator) = self.creators[thread] {
                self.all[creator] += self.all[thread];
            }
        }
        self.left.clone_from(&self.all);
    }

    #[inline]
    pub(super) fn count_event(&mut self, thread: ThreadId) {
        self.left[thread] = self.left[thread].saturating_sub(1);
    }

    pub(super) fn create(&mut self, creator: ThreadId, child: ThreadId) {
        self.creators[child] = Some(creator).filter(|&creator| creator < child);
        self.left[creator] = self.left[creator].saturating_sub(self.all[child]);
    }
}

/// Draws a thread in proportion to its weight. If none has any, it uses no random number.
#[inline]
pub(super) fn draw<I: Iterator<Item = (ThreadId, u32)>>(random: &mut Random, weights: impl Fn() -> I) -> Option<ThreadId> {
    let total = Some(weights().map(|(_, weight)| weight).sum()).filter(|&total| total > 0)?;
    let mut drawn = random.below(total);
    weights().find_map(|(thread, weight)| {
        let here = drawn < weight;
        drawn = drawn.wrapping_sub(weight);
        here.then_some(thread)
    })
}
