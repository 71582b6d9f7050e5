//! Estimates how much a sampler has missed. Schedules that differ only in the order of independent steps form a class. The chance that the
//! next schedule is of a new class is about the share of schedules whose class was seen once (Good, Biometrika 1953, after Turing).
//!
//! A class is identified by the sum of its steps' hashes. Each covers only the step's dependences: its thread's previous step, and the last
//! conflicting ones on its memory. Colliding classes count as one. To bound memory, the estimate freezes when the table is half full.
//!
//! Not handled precisely: accesses that overlap only in part.

use alloc::vec;
use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::pair::Rw;

use crate::base::random::mix;
use crate::base::threads::ByThread;
use crate::tree::sketch::{Class, Seen, sketch};

/// Slots of the table of classes.
const SLOTS: usize = 1 << 15;
/// Slots for memory of one schedule; what does not fit orders nothing.
const MEMORY: usize = 1 << 10;

/// What was seen.
#[derive(Debug, Default)]
pub(crate) struct Classes {
    /// Class and how often it was seen, at most twice; 0: free. Empty until the first schedule.
    table: Vec<(u64, u8)>,
    distinct: u64,
    once: u64,
    schedules: u64,
    /// Indexed by thread: a hash of its last step.
    last: ByThread<u64>,
    /// By eight bytes of memory: hashes of the last step that wrote, and of those that read since.
    memory: Vec<Place>,
    schedule: u32,
    sum: u64,
    /// Whether there is no room for more classes.
    is_full: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Place {
    granule: u64,
    /// Of which schedule it is.
    schedule: u32,
    written: u64,
    read: u64,
}

impl Classes {
    /// A schedule begins.
    pub(crate) fn begin(&mut self) {
        if self.table.is_empty() {
            self.table = vec![(0, 0); SLOTS];
            self.memory = vec![Place::default(); MEMORY];
        }
        self.is_full = self.distinct * 2 >= SLOTS as u64;
        self.schedule = self.schedule.wrapping_add(1);
        self.sum = 0;
        // Those of other threads begin where they are created.
        self.last[ThreadId(0)] = 0;
    }

    /// An option was taken within the step that comes.
    pub(crate) fn picked(&mut self, option: u32) {
        self.sum = self.sum.wrapping_add(mix(u64::from(option) + 1, self.sum));
    }

    /// A step was performed.
    #[inline]
    pub(crate) fn executed(&mut self, thread: ThreadId, event: &Event) {
        if self.is_full {
            return;
        }
        let mut hash = mix(self.last[thread], u64::from(event.kind.code().number()));
        match event.kind {
            EventKind::Create { child } => self.last[child] = mix(hash, 1),
            EventKind::Join { child } => hash = mix(hash, self.last[child]),
            _ => {}
        }
        let reads = matches!(event.kind, EventKind::Access { rw: Rw::Read, .. });
        if let Some(place) = event.range.and_then(|range| self.place(range.address >> 3)) {
            hash = mix(hash, place.written);
            if reads {
                place.read = place.read.wrapping_add(hash);
            } else {
                hash = mix(hash, place.read);
                (place.written, place.read) = (hash, 0);
            }
        }
        self.last[thread] = hash;
        self.sum = self.sum.wrapping_add(hash);
    }

    #[inline]
    fn place(&mut self, granule: u64) -> Option<&mut Place> {
        let (schedule, start) = (self.schedule, slot(granule, MEMORY));
        let first = &self.memory[start];
        if first.schedule == schedule && first.granule == granule { Some(&mut self.memory[start]) } else { self.find_place(granule, start) }
    }

    #[inline(never)]
    fn find_place(&mut self, granule: u64, start: usize) -> Option<&mut Place> {
        let schedule = self.schedule;
        let at = (0..8).map(|step| (start + step) % MEMORY).find(|&at| {
            let place = &self.memory[at];
            place.schedule != schedule || place.granule == granule
        })?;
        let place = &mut self.memory[at];
        if place.schedule != schedule {
            *place = Place { granule, schedule, written: 0, read: 0 };
        }
        Some(place)
    }

    /// The schedule is over.
    pub(crate) fn end(&mut self) {
        if self.is_full {
            return;
        }
        self.schedules += 1;
        let class = self.sum.max(1);
        let mut at = slot(class, SLOTS);
        while self.table[at].0 != 0 && self.table[at].0 != class {
            at = (at + 1) % SLOTS;
        }
        match self.table[at].1 {
            0 => {
                self.table[at] = (class, 1);
                self.distinct += 1;
                self.once += 1;
            }
            1 => {
                self.table[at].1 = 2;
                self.once -= 1;
            }
            _ => {}
        }
    }

    /// Some of the classes, chosen by their hashes.
    pub(crate) fn sketch(&self) -> Vec<Class> {
        let seen = |times: u8| if times == 1 { Seen::Once } else { Seen::Again };
        let known = self.table.iter().filter(|(_, times)| *times > 0);
        sketch(known.map(|&(class, times)| Class { key: mix(mix(class, 1), class), seen: seen(times) }).collect())
    }

    /// The chance that the next schedule is of a class not yet seen; `None` before the first one.
    #[expect(clippy::cast_precision_loss, reason = "a share")]
    pub(crate) fn unseen(&self) -> Option<f64> {
        (self.schedules > 0).then(|| self.once as f64 / self.schedules as f64)
    }
}

fn slot(key: u64, slots: usize) -> usize {
    let mask = slots as u64 - 1;
    usize::try_from((key.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) & mask).unwrap_or(0)
}
