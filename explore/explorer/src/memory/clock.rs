//! Vector clocks that need no allocation for the first threads.

use alloc::vec::Vec;

use model::ids::ThreadId;

const NEAR: usize = 8;

/// A time for each thread. Times begin at 1, so 0 is before all events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clock {
    near: [u32; NEAR],
    far: Vec<u32>,
}

impl Clock {
    #[inline]
    pub(crate) fn get(&self, thread: ThreadId) -> u32 {
        self.near.get(thread.index()).or_else(|| self.far.get(thread.index() - NEAR)).copied().unwrap_or(0)
    }

    #[inline]
    pub(crate) fn at(&mut self, thread: ThreadId) -> &mut u32 {
        let Some(beyond) = thread.index().checked_sub(NEAR) else { return &mut self.near[thread.index()] };
        if self.far.len() <= beyond {
            self.far.resize(beyond + 1, 0);
        }
        &mut self.far[beyond]
    }

    #[inline]
    pub(crate) fn join(&mut self, other: &Self) {
        self.near = core::array::from_fn(|at| self.near[at].max(other.near[at]));
        if self.far.len() < other.far.len() {
            self.far.resize(other.far.len(), 0);
        }
        self.far.iter_mut().zip(&other.far).for_each(|(mine, theirs)| *mine = (*mine).max(*theirs));
    }

    /// Of a clock that holds the earliest of some events in each thread: adds one, and returns whether it is the earliest now.
    #[inline]
    pub(crate) fn lower(&mut self, thread: ThreadId, time: u32) -> bool {
        let earliest = self.at(thread);
        let is_earlier = *earliest == 0 || time < *earliest;
        if is_earlier {
            *earliest = time;
        }
        is_earlier
    }

    /// Whether it includes one of these earliest events.
    #[inline]
    pub(crate) fn includes_any(&self, earliest: &Self) -> bool {
        self.any(earliest, |now, first| now >= first)
    }

    /// Whether it includes something that follows one of them in its thread.
    #[inline]
    pub(crate) fn is_past_any(&self, earliest: &Self) -> bool {
        self.any(earliest, |now, first| now > first)
    }

    #[inline]
    fn any(&self, earliest: &Self, holds: impl Fn(u32, u32) -> bool) -> bool {
        let holds = |(&now, &first): (&u32, &u32)| (first != 0) & holds(now, first);
        self.near.iter().zip(&earliest.near).fold(false, |any, pair| any | holds(pair)) || self.far.iter().zip(&earliest.far).any(holds)
    }
}
