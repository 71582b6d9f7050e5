//! Records *links*: two accesses of one thread in close succession, to any addresses, and their positions in the innermost function
//! activation that contains both. Inference turns links into atomic pairs across variables.
//!
//! A thread remembers its latest distinct sites. A second list has only those on shared memory, so that private work in between does not
//! evict them. A link is counted during the thread's first executions of either site, and rarely sampled afterwards. No link spans a wait.

use model::counters::Event;
use model::ids::SiteKey;

use crate::control::pace::Phase;
use crate::events::recorder::Recorder;
use crate::events::thread::Thread;
use crate::memory::cell::Access;
use crate::memory::frame::Serial;
use crate::memory::shadow::Address;
use crate::output::table::SiteIndex;

/// Executions for which a site is new to a thread.
const NEW: u32 = 8;
/// Later executions from one sample to the next.
const PERIOD: u32 = 251;
/// An access at most so many bytes behind a loaded pointer goes through it.
const OBJECT: usize = 256;
const ANY: usize = 16;
const SHARED: usize = 8;

/// One thread's latest sites. Zeroed, there are none.
#[derive(Debug)]
pub(crate) struct Links {
    any: Ring<ANY>,
    shared: Ring<SHARED>,
    /// For how many more accesses a new site may be in a ring.
    eager: usize,
}

#[derive(Debug)]
struct Ring<const N: usize> {
    /// 1 + the site of each entry.
    sites: [u32; N],
    entries: [Entry; N],
    next: usize,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    at: Option<Serial>,
    is_new: bool,
    loaded: usize,
}

/// An access that has just been recorded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Latest {
    pub(crate) access: Access,
    pub(crate) key: SiteKey,
    pub(crate) address: Address,
    pub(crate) shared: bool,
}

impl<const N: usize> Ring<N> {
    #[inline]
    fn find(&self, site: SiteIndex) -> Option<usize> {
        // Without branches, so that it vectorizes. A site has at most one entry.
        let number = self.sites.iter().zip(1_u32..).fold(0, |found, (&known, number)| found | if known == site.0 + 1 { number } else { 0 });
        (number as usize).checked_sub(1)
    }

    #[inline]
    fn put(&mut self, known: Option<usize>, site: SiteIndex, entry: Entry) {
        // An entry of the older half moves to the front, since it would soon be overwritten.
        let place = known.filter(|place| (self.next + N - place) % N < N / 2).unwrap_or_else(|| {
            known.into_iter().for_each(|place| self.sites[place] = 0);
            self.next = (self.next + 1) % N;
            self.next
        });
        (self.sites[place], self.entries[place]) = (site.0 + 1, entry);
    }

    fn get(&self, place: usize) -> Option<(Access, Entry)> {
        let entry = self.entries[place];
        Some((Access { site: SiteIndex(self.sites[place].checked_sub(1)?), at: entry.at? }, entry))
    }
}

impl Recorder {
    /// Links an access to those before it.
    #[inline]
    pub(crate) fn link(&self, thread: &mut Thread, now: Latest) {
        let loaded = core::mem::take(&mut thread.loaded);
        // Objects on the first thread's stack are commonly shared later; those on other stacks seldom are.
        if self.phase() == Phase::Alone || (!now.shared && thread.number.0 != 0 && thread.stack.contains(now.address)) {
            return;
        }
        let site = now.access.site;
        let known = thread.links.any.find(site);
        let same_call =
            known.map(|place| thread.links.any.entries[place]).filter(|entry| entry.at.is_some_and(|at| thread.is_in_operation(at)));
        let entry = match same_call {
            Some(entry) => Entry { loaded: if loaded > 1 << 16 { loaded } else { entry.loaded }, ..entry },
            None => Entry { at: Some(now.access.at), is_new: self.sample_links(thread, now), loaded },
        };
        thread.links.any.put(known, site, entry);
        if now.shared {
            thread.links.shared.put(thread.links.shared.find(site), site, entry);
        }
    }

    /// Counts the links that end here if it is their turn. Returns whether the site is new.
    #[inline]
    fn sample_links(&self, thread: &mut Thread, now: Latest) -> bool {
        let counts = &mut thread.site_entry(now.key).linked;
        // A site that was hot on private memory is new again on shared memory.
        let count = &mut counts[usize::from(now.shared)];
        *count = count.wrapping_add(1);
        let (is_new, is_sampled) = (*count <= NEW, count.is_multiple_of(PERIOD));
        if is_new || is_sampled || thread.links.eager > 0 {
            self.count_links(thread, now, |earlier| is_new || is_sampled || earlier.is_new);
        }
        thread.links.eager = if is_new { ANY } else { thread.links.eager.saturating_sub(1) };
        is_new
    }

    #[cold]
    fn count_links(&self, thread: &mut Thread, now: Latest, is_due: impl Fn(&Entry) -> bool) {
        for place in 0..ANY + SHARED {
            let Links { any, shared, .. } = &thread.links;
            let found = match place.checked_sub(ANY) {
                None => any.get(place),
                Some(place) => shared.get(place).filter(|(earlier, _)| any.find(earlier.site).is_none()),
            };
            let Some((earlier, entry)) = found.filter(|(_, entry)| is_due(entry)) else { continue };
            if !thread.remembers(earlier) || thread.activity.waited_since(earlier.at) || thread.is_in_operation(earlier.at) {
                continue;
            }
            let Ok((head, tail)) = self.frontier(thread, earlier, now.access.site) else { continue };
            if head == tail {
                continue;
            }
            let pair = [head, tail, earlier.site, now.access.site];
            self.note(thread, if thread.holds.any_since(earlier.at) { Event::LinkedUnderLock } else { Event::Linked }, pair);
            if entry.loaded != 0 && now.address.0.wrapping_sub(entry.loaded) < OBJECT {
                self.note(thread, Event::Dereferenced, pair);
            }
        }
    }
}
