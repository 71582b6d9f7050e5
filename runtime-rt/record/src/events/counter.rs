//! Counting events (`model::counters`): a shared table, and a cache of each thread in front of it.

use core::sync::atomic::Ordering;

use model::counters::Event;
use model::recording::Drop;

use crate::events::recorder::Recorder;
use crate::events::thread::{Tally, Thread};
use crate::memory::cache::Cache;
use crate::output::mapping::Counter;
use crate::output::table::{SiteIndex, mix};

const CACHED: usize = 1 << 15;

/// An event and its arguments.
type Key = [u32; 6];

/// One thread's counters.
pub(crate) type Counters = Cache<Cached, CACHED>;

#[derive(Debug)]
pub(crate) struct Cached {
    key: Key,
    index: u32,
    tally: Tally,
}

impl Recorder {
    /// Counts one event. Returns how often this thread has counted it lately.
    #[inline]
    pub(crate) fn note<const N: usize>(&self, thread: &mut Thread, event: Event, sites: [SiteIndex; N]) -> u32 {
        let Some(cached) = self.cached(thread, event, sites) else { return 0 };
        if let Some(count) = cached.tally.count() {
            self.counters.at(cached.index).count.fetch_add(count, Ordering::Relaxed);
        }
        cached.tally.get()
    }

    /// Counts many at once.
    pub(crate) fn note_many(&self, thread: &mut Thread, event: Event, site: SiteIndex, count: u64) {
        if let Some(cached) = self.cached(thread, event, [site]) {
            self.counters.at(cached.index).count.fetch_add(count, Ordering::Relaxed);
        }
    }

    #[inline]
    fn cached<'t, const N: usize>(&self, thread: &'t mut Thread, event: Event, sites: [SiteIndex; N]) -> Option<&'t mut Cached> {
        if !self.by_operation {
            return None;
        }
        let mut key = [event as u32, 0, 0, 0, 0, 0];
        key[1..=N].copy_from_slice(&sites.map(|site| site.0));
        let hash = key[..=N].iter().fold(0_u64, |hash, &word| (hash.rotate_left(23) ^ u64::from(word)).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let cache = &mut thread.counters;
        let place = cache.find(hash, |cached| cached.key == key).ok().or_else(|| self.load_counter(cache, key, hash))?;
        Some(cache.at(place))
    }

    #[cold]
    fn load_counter(&self, cache: &mut Counters, key: Key, hash: u64) -> Option<usize> {
        let is = |counter: &Counter| counter.key.iter().zip(key).all(|(stored, word)| stored.load(Ordering::Relaxed) == word);
        let fill = |counter: &Counter| counter.key.iter().zip(key).for_each(|(stored, word)| stored.store(word, Ordering::Relaxed));
        let Some(index) = self.counters.intern(mix(hash), is, fill) else {
            self.mapping.drop_count(Drop::TableFull, 1);
            return None;
        };
        Some(cache.insert(hash, Cached { key, index, tally: Tally::default() }, |cached| self.flush_counter(cached)))
    }

    fn flush_counter(&self, cached: &mut Cached) {
        if let rest @ 1.. = cached.tally.rest() {
            self.counters.at(cached.index).count.fetch_add(rest, Ordering::Relaxed);
        }
    }

    /// Adds what a thread has counted by itself.
    pub(crate) fn flush_counters(&self, thread: &mut Thread) {
        thread.counters.entries().iter_mut().for_each(|cached| self.flush_counter(cached));
    }
}
