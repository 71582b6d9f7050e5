//! The selectively uniform random walk (Zhao et al., ASPLOS 2025). Each execution selects *one* object at random, and makes all orders of
//! the events on it equally likely, whatever else the threads do between them.
//!
//! The next thread to use the object is drawn in advance, weighted by how many events on it remain for that thread and those that it has
//! yet to create. Other threads wait when they reach the object; elsewhere all run at random. The event counts per thread and object are
//! the maxima over earlier executions, so the first execution is a plain random walk.
//!
//! Not handled: sets of several objects, and counts that depend on the schedule. A thread that exceeds its count is assumed to have one
//! event left each time.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::event::{Event, EventKind, Range};
use model::ids::ThreadId;

use super::families::{self, Families};
use super::sampler::{Draw, Sampler};
use crate::base::random::Random;
use crate::base::threads::{ByThread, ThreadSet};
use crate::interface::strategy::{Choice, Point};

/// The most objects that are told apart.
const MOST_OBJECTS: usize = 4096;

/// The selectively uniform random walk. It never ends by itself: give it a budget.
pub type Selective = Sampler<Orders>;

/// What is known of objects, and the one of this schedule.
#[derive(Debug, Default)]
pub struct Orders {
    /// By first address: how many events each thread had there, at most, in any execution.
    known: BTreeMap<u64, Object>,
    /// The object of this execution.
    chosen: Option<Range>,
    /// Of the events on it.
    families: Families,
    /// Whose event on the object is to be next.
    intended: Option<ThreadId>,
}

#[derive(Debug, Default)]
struct Object {
    length: u32,
    /// Indexed by thread.
    most: Vec<u32>,
    /// Indexed by thread, in the current execution.
    now: Vec<u32>,
}

impl Orders {
    fn is_selected(&self, event: Option<&Event>) -> bool {
        matches!((event.and_then(|event| event.range), self.chosen), (Some(range), Some(chosen)) if range.overlaps(chosen))
    }

    /// An object that several threads touch, and what each has to do there.
    fn draw_object(&mut self, random: &mut Random) {
        let shared = || self.known.iter().filter(|(_, object)| object.most.iter().filter(|&&most| most > 0).count() > 1);
        let count = u32::try_from(shared().count()).unwrap_or(u32::MAX);
        let drawn = if count > 0 { shared().nth(random.below(count) as usize) } else { None };
        self.chosen = drawn.map(|(&address, object)| Range { address, length: object.length });
        let mut own = ByThread::default();
        for (thread, &most) in (0..).map(ThreadId).zip(drawn.into_iter().flat_map(|(_, object)| &object.most)) {
            own[thread] = most;
        }
        self.families.begin(own);
    }

    /// Draws who is next on the object, of the threads that have not ended.
    fn draw_intended(&mut self, point: &Point<'_>, random: &mut Random) {
        let alive = || (0..).map(ThreadId).zip(point.pending).filter(|(_, event)| event.is_some());
        self.intended = families::draw(random, || alive().map(|(thread, _)| (thread, self.families.left[thread])));
    }

    fn learn(&mut self, thread: ThreadId, event: &Event) {
        let Some(range) = event.range else { return };
        if self.known.len() >= MOST_OBJECTS && !self.known.contains_key(&range.address) {
            return;
        }
        let object = self.known.entry(range.address).or_default();
        object.length = object.length.max(range.length);
        if object.now.len() <= thread.index() {
            object.now.resize(thread.index() + 1, 0);
            object.most.resize(thread.index() + 1, 0);
        }
        object.now[thread.index()] += 1;
    }
}

impl Draw for Orders {
    fn begin(&mut self, random: &mut Random) {
        for object in self.known.values_mut() {
            for (most, now) in object.most.iter_mut().zip(&mut object.now) {
                *most = (*most).max(*now);
                *now = 0;
            }
        }
        self.draw_object(random);
        self.intended = None;
    }

    #[inline]
    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice {
        let ended = |thread: ThreadId| point.event(thread).is_none();
        if self.intended.is_none_or(ended) {
            self.draw_intended(point, random);
        }
        let may_run =
            |&thread: &ThreadId| self.intended.is_none_or(|intended| intended == thread) || !self.is_selected(point.event(thread));
        let mut candidates: ThreadSet = point.enabled.iter().filter(may_run).collect();
        if candidates.is_empty() {
            // All wait at the object, and the intended one cannot go there.
            candidates = *point.enabled;
        }
        let rank = random.below(candidates.len());
        let Some(thread) = candidates.nth(rank) else { return Choice::Abandon };
        let Some(event) = point.event(thread) else { return Choice::Run(thread) };
        self.learn(thread, event);
        if self.is_selected(Some(event)) {
            self.families.count_event(thread);
            self.intended = None;
        }
        if let EventKind::Create { child } = event.kind {
            self.families.create(thread, child);
            self.intended = None;
        }
        Choice::Run(thread)
    }
}
