//! Critical sections, locksets and acquisition histories, in space linear in the trace.
//!
//! A lockset is a linked list of open sections. Histories are not stored: a binary search tells whether a lock was taken within a section.

use rustc_hash::FxHashMap;

use super::event::EventId;

/// One hold of a lock. Recursive acquisitions belong to the outermost.
#[derive(Clone, Copy, Debug)]
pub struct Section {
    pub(crate) thread: usize,
    /// The address of the lock.
    pub lock: u64,
    pub(crate) shared: bool,
    pub(crate) acquire: EventId,
    /// Its acquisition; after a condition wait, that of the section which the wait interrupted.
    pub since: EventId,
    /// The unlock or the condition wait that ends it.
    pub release: Option<EventId>,
    depth: u32,
}

impl Section {
    pub(crate) fn new(thread: usize, lock: u64, shared: bool, acquire: EventId) -> Self {
        Self { thread, lock, shared, acquire, since: acquire, release: None, depth: 1 }
    }

    pub(crate) fn excludes(&self, other: &Self) -> bool {
        self.lock == other.lock && self.thread != other.thread && !(self.shared && other.shared)
    }
}

/// The head of a list in [`Locks`], counted from 1.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Lockset(usize);

#[derive(Debug, Default)]
pub(super) struct Locks {
    /// In the order of their acquisitions.
    pub(super) sections: Vec<Section>,
    /// A section, and those outside it.
    links: Vec<(usize, Lockset)>,
    /// By thread, lock and whether it is shared.
    acquisitions: FxHashMap<(usize, u64, bool), Vec<EventId>>,
}

impl Locks {
    fn walk(&self, lockset: Lockset) -> impl Iterator<Item = (usize, Lockset)> {
        let link = |lockset: Lockset| Some(self.links[lockset.0.checked_sub(1)?]);
        std::iter::successors(link(lockset), move |&(_, outer)| link(outer))
    }

    /// Innermost first.
    pub(super) fn held(&self, lockset: Lockset) -> impl Iterator<Item = &Section> {
        self.walk(lockset).map(|(section, _)| &self.sections[section])
    }

    pub(super) fn find(&self, lockset: Lockset, lock: u64) -> Option<(usize, Lockset)> {
        self.walk(lockset).find(|&(section, _)| self.sections[section].lock == lock)
    }

    fn link(&mut self, outer: Lockset, section: usize) -> Lockset {
        self.links.push((section, outer));
        Lockset(self.links.len())
    }

    pub(super) fn acquire(&mut self, lockset: Lockset, section: Section) -> Lockset {
        if let Some((outer, _)) = self.find(lockset, section.lock) {
            self.sections[outer].depth += 1;
            return lockset;
        }
        self.acquisitions.entry((section.thread, section.lock, section.shared)).or_default().push(section.acquire);
        self.sections.push(section);
        self.link(lockset, self.sections.len() - 1)
    }

    pub(super) fn release(&mut self, lockset: Lockset, lock: u64, at: EventId) -> Lockset {
        let Some((closed, outer)) = self.find(lockset, lock) else { return lockset };
        self.sections[closed].depth -= 1;
        if self.sections[closed].depth > 0 {
            return lockset;
        }
        self.sections[closed].release = Some(at);
        let inner: Vec<usize> = self.walk(lockset).map(|(section, _)| section).take_while(|&section| section != closed).collect();
        inner.into_iter().rev().fold(outer, |outer, section| self.link(outer, section))
    }

    /// Whether `thread` makes an acquisition within `events` that `held` excludes.
    pub(super) fn needs(&self, thread: usize, events: std::ops::RangeInclusive<EventId>, held: &Section) -> bool {
        let modes = [false, true].into_iter().filter(|&shared| !(shared && held.shared));
        let mut lists = modes.filter_map(|shared| self.acquisitions.get(&(thread, held.lock, shared)));
        lists.any(|list| list.get(list.partition_point(|at| at < events.start())).is_some_and(|at| at <= events.end()))
    }
}
