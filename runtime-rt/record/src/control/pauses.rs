//! Forces interleavings of many pairs in one run (`model::pauses`).
//!
//! A thread pauses between a pair's two accesses, until another thread makes a conflicting access to the same memory. Only one thread of a
//! process pauses at a time, so the others can get there. After the first second, pauses take at most half of the time. They get rarer at
//! each site, to leave time for the late phases of a test. Accessor functions mostly work on thread-private memory, so a first access that
//! follows no conflicting one gets only a few pauses, and only when the time budget has room to spare.

use core::ops::Range;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use model::ids::SiteKey;
use model::pair::Rw;
use model::pauses::{HEADER, MOST_PLACES, PLACE, TRIGGER};

use super::pace::Pace;
use super::slot::{Paused, Slot};
use crate::sys;

/// A paused thread waits in steps of so many nanoseconds.
const STEP: u32 = 200_000;
/// The most nanoseconds of the pauses at a place, in turn. The longest outlasts a client's round trip on a busy machine.
const PATIENCE: [u64; 3] = [50_000_000, 3_000_000, 12_000_000];
/// Nanoseconds after the conflicting access, in which its thread finishes its unit of work.
const GRACE: u32 = 2_000_000;
/// Nanoseconds that a run may pause at once.
const BURST: u64 = 1_000_000_000;
/// The next pause at a place is due when its arrivals have grown by this part: after an interleaving, and after none.
const GROWTH: [u64; 2] = [8, 2];

/// A pause's tag is the number of its place, with this bit if its thread has written, so that a read conflicts too.
const WRITTEN: u16 = 1 << 15;
const _: () = assert!(MOST_PLACES <= WRITTEN as usize);

/// A pair's first access. Zeroed, it is none.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct First {
    pub(crate) address: usize,
    pub(crate) writes: bool,
    /// Whether it follows a conflicting access by another thread.
    pub(crate) is_contended: bool,
}

/// For each place, the latest first access of one thread.
#[derive(Debug)]
pub(crate) struct Firsts([First; MOST_PLACES]);

/// A place at which a thread has arrived after a first access.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    number: usize,
    first: First,
}

/// The places of a run, and the pause of this process.
#[derive(Debug)]
pub(crate) struct Pauses {
    not_before: &'static AtomicU64,
    places: &'static [[AtomicU64; PLACE]],
    triggers: &'static [[AtomicU64; TRIGGER]],
    slot: Slot,
}

impl Pauses {
    /// `None` for words that are no table.
    pub(crate) fn new(words: &'static [AtomicU64]) -> Option<Self> {
        let ([count, not_before], rest) = words.split_first_chunk::<HEADER>()?;
        let count = usize::try_from(count.load(Relaxed)).ok().filter(|&count| count <= MOST_PLACES)?;
        let (places, triggers) = rest.split_at_checked(count * PLACE)?;
        Some(Self { not_before, places: places.as_chunks().0, triggers: triggers.as_chunks().0, slot: Slot::default() })
    }

    /// Before a node. Whether the thread may pause there.
    pub(crate) fn arrive(&self, firsts: &mut Firsts, site: SiteKey) -> Option<Arrival> {
        let number = self.places.binary_search_by_key(&site.0, |[own, ..]| own.load(Relaxed)).ok()?;
        let first = core::mem::take(firsts.0.get_mut(number)?);
        (first.address != 0).then_some(Arrival { number, first })
    }

    /// Before an access. Ends a pause that waits for it.
    pub(crate) fn interleave(&self, bytes: &Range<usize>, rw: Rw) {
        let conflicts = |Paused { address, tag }| bytes.contains(&address) && (rw.writes() || tag & WRITTEN != 0);
        // The access may end the process, so it is counted here.
        if let Some(paused) = self.slot.end_if(conflicts)
            && let Some([_, interleaved, ..]) = self.places.get(usize::from(paused.tag & !WRITTEN))
        {
            interleaved.fetch_add(1, Relaxed);
        }
    }

    /// After an access, which may be the first of some pairs.
    pub(crate) fn remember(&self, firsts: &mut Firsts, site: SiteKey, access: First) {
        let later = self.triggers.iter().skip(self.triggers.partition_point(|[own, _]| own.load(Relaxed) < site.0));
        for [_, number] in later.take_while(|[own, _]| own.load(Relaxed) == site.0) {
            let first = usize::try_from(number.load(Relaxed)).ok().and_then(|number| firsts.0.get_mut(number));
            if let Some(first) = first.filter(|first| access.is_contended || !first.is_contended) {
                *first = access;
            }
        }
    }

    /// Pauses if that is due. Not within the recorder, where others would wait for this thread.
    pub(crate) fn pause(&self, Arrival { number, first }: Arrival, pace: &Pace) {
        let Some([_, _, in_vain, arrivals, due]) = self.places.get(number) else { return };
        let tries = usize::try_from(in_vain.load(Relaxed)).unwrap_or(usize::MAX);
        let is_hopeless = !first.is_contended && tries >= PATIENCE.len();
        if is_hopeless || arrivals.fetch_add(1, Relaxed) < due.load(Relaxed) || !self.slot.is_free() {
            return;
        }
        let start = sys::monotonic_time();
        let reserve = if first.is_contended { 0 } else { BURST };
        let tag = u16::try_from(number).unwrap_or_default() | if first.writes { WRITTEN } else { 0 };
        if start < self.not_before.load(Relaxed) + reserve || !self.slot.take(Paused { address: first.address, tag }) {
            return;
        }
        pace.never_pause();
        let end = start + PATIENCE[tries % PATIENCE.len()];
        let steps = core::iter::repeat_with(sys::monotonic_time).take_while(|&now| now < end);
        let is_interleaved = self.slot.wait(steps, || sys::sleep(STEP));
        if is_interleaved {
            sys::sleep(GRACE);
        } else {
            in_vain.fetch_add(1, Relaxed);
        }
        let arrived = arrivals.load(Relaxed);
        due.store(arrived + arrived / GROWTH[usize::from(!is_interleaved)], Relaxed);
        let charged = |old: u64| Some(old.max(start.saturating_sub(2 * BURST)) + 2 * (sys::monotonic_time() - start));
        let _ = self.not_before.try_update(Relaxed, Relaxed, charged);
        self.end(pace);
    }

    /// Ends the pause of this process. A forked child lacks the paused thread.
    pub(crate) fn end(&self, pace: &Pace) {
        pace.allow_pauses();
        self.slot.free();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: SiteKey = SiteKey(7);
    const WITHIN: SiteKey = SiteKey(9);

    fn table() -> Pauses {
        let words: std::vec::Vec<AtomicU64> = [1, 0, WITHIN.0, 0, 0, 0, 0, FIRST.0, 0].map(AtomicU64::new).into();
        Pauses::new(words.leak()).expect("a table")
    }

    #[test]
    fn a_thread_arrives_once_with_its_latest_contended_access() {
        let (pauses, mut firsts) = (table(), Firsts([First::default(); MOST_PLACES]));
        assert!(pauses.arrive(&mut firsts, WITHIN).is_none());
        for (address, is_contended) in [(32, true), (64, true), (96, false)] {
            pauses.remember(&mut firsts, FIRST, First { address, writes: false, is_contended });
        }
        assert!(pauses.arrive(&mut firsts, FIRST).is_none());
        assert_eq!(pauses.arrive(&mut firsts, WITHIN).map(|arrival| arrival.first.address), Some(64));
        assert!(pauses.arrive(&mut firsts, WITHIN).is_none());
    }

    #[test]
    fn only_a_conflicting_access_to_the_same_memory_ends_a_pause() {
        for (tag, bytes, rw, ends) in
            [(0, 64..68, Rw::Read, 0), (0, 68..72, Rw::Write, 0), (0, 60..68, Rw::Write, 1), (WRITTEN, 64..68, Rw::Read, 1)]
        {
            let pauses = table();
            assert!(pauses.slot.take(Paused { address: 64, tag }));
            pauses.interleave(&bytes, rw);
            assert_eq!((pauses.places[0][1].load(Relaxed), pauses.slot.wait(0..0, || ())), (ends, ends == 1));
        }
    }
}
