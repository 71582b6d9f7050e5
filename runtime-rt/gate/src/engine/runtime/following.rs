//! Sets up tracing from the request that `atomfix` left in the trace file. Also supplies the strategy for a directed run, which follows a
//! planned prefix and then pauses threads to force a chosen interleaving.

use alloc::boxed::Box;

use explorer::directed::{Directed, Tracker};
use explorer::interface::strategy::Strategy;
use model::event::Event;
use model::ids::ThreadId;
use model::memory::Overrides;
use model::overlap;
use model::prediction::direction::{Adherence, Request};
use model::race_stacks::StackRequest;
use model::trace::Record;

use super::instance::{Engine, installed};
use crate::engine::record::follower::Follower;
use crate::engine::record::race_stacks::RaceStacks;
use crate::sys::call;

impl Engine {
    /// Takes over the file of the trace. An empty one asks for a full trace.
    pub(crate) fn open_trace(&self, given: i32) {
        let mut bytes = alloc::vec![0; call::length(given).unwrap_or(0)];
        let read = call::read_at(given, &mut bytes, 0).ok();
        if let Some(overrides) = Overrides::decode(&bytes) {
            *self.memory.overrides.borrow_mut() = overrides;
            return call::close(given);
        }
        if let Some(request) = StackRequest::decode(&bytes) {
            *self.races.stacks.borrow_mut() = Some(RaceStacks::new(request));
            return call::close(given);
        }
        match read.and_then(|_| Request::decode(&bytes)) {
            Some(Request::UntilLong) => {
                self.search.stops_if_long.set(true);
                return call::close(given);
            }
            Some(Request::Direct { direction, subject, functions }) => {
                *self.search.follower.borrow_mut() = Some(Follower::new(direction, subject, &functions));
                call::truncate(given);
            }
            None => *self.search.follower.borrow_mut() = Some(Follower::default()),
        }
        let is_sparse =
            self.overlap.get().is_some_and(|own| !matches!(own, overlap::Request::Pair(pair) if pair.order == overlap::Order::Overlapped));
        self.search.follower.borrow_mut().iter_mut().for_each(|follower| follower.is_sparse = is_sparse);
        // The program is to get the same descriptors as in a replay.
        self.search.trace_file.set(Some(call::duplicate(given).inspect(|_| call::close(given)).unwrap_or(given)));
    }

    /// Does something with the follower, if the run is traced.
    #[inline(always)]
    pub(crate) fn follow<T>(&self, act: impl FnOnce(&mut Follower) -> T) -> Option<T> {
        self.search.trace_file.get()?;
        self.search.follower.try_borrow_mut().ok()?.as_mut().map(act)
    }

    /// Adds a mark to a sparse trace.
    #[inline]
    pub(crate) fn mark(&self, mark: overlap::Mark) {
        let record = || Record::Mark(self.current(), mark);
        self.follow(|follower| (follower.is_sparse && !follower.cancels(self.current(), record())).then(|| follower.add(record())));
    }

    /// Whether a direction steers the run.
    pub(crate) fn is_directed(&self) -> bool {
        self.follow(|follower| follower.direction.is_some()) == Some(true)
    }

    /// The strategy of a directed run.
    pub(crate) fn directed(&self) -> Option<Box<dyn Strategy>> {
        Some(Box::new(Directed::new(self.follow(|follower| follower.direction.clone())??, installed()?)))
    }
}

impl Tracker for &Engine {
    fn position(&self, thread: ThreadId) -> u32 {
        self.follow(|follower| follower.thread(thread).position).unwrap_or_default()
    }

    fn context(&self, thread: ThreadId, event: &Event) -> u32 {
        self.follow(|follower| follower.context(thread, event)).unwrap_or_default()
    }

    fn picked(&self, option: u32, options: u32) {
        self.follow(|follower| follower.picked = Some(Record::Picked(option, options)));
    }

    fn ended(&self, adherence: Adherence) {
        self.follow(|follower| follower.adherence = adherence);
    }
}
