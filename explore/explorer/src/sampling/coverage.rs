//! Coverage-guided sampling: it mutates executions that showed a new reads-from pair, that is, a read and the write that it sees (after
//! Wolff, Shi, Duck, Mathur, Roychoudhury, "Greybox fuzzing for concurrency testing", ASPLOS 2024).
//!
//! Each execution tries to satisfy a few constraints (*wishes*) of the form "the read at site B sees the write at site A". The reader is
//! held back until that write has happened, and a thread about to overwrite the value until it has been read. If all threads are held back,
//! any may run. Other choices follow random priorities of pending steps, redrawn after a conflict, as in partial order sampling. Wishes
//! that showed a new pair are kept and mutated.
//!
//! An operation on a synchronization object counts as a write to it, unless it commutes. Memory use is bounded.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use model::event::Event;
use model::ids::{SiteKey, ThreadId};

use super::pos::Priorities;
use super::sampler::{Draw, Sampler};
use crate::base::dependence::dependent;
use crate::base::random::Random;
use crate::base::threads::ThreadSet;
use crate::interface::strategy::{Choice, Point, Step};

/// The most sets of wishes that are kept.
const KEPT: usize = 256;
/// The most pairs that are known of.
const PAIRS: usize = 65_536;
/// The most wishes of one execution.
const WISHES: u32 = 4;

/// That the step at one place is followed, on some memory, by the one at another.
type ReadsFrom = (SiteKey, SiteKey);

/// Coverage-guided sampling. It never ends by itself: give it a budget.
pub type Coverage = Sampler<Wishes>;

/// What is covered, and what is wished for.
#[derive(Debug, Default)]
pub struct Wishes {
    /// Pairs that some execution showed.
    covered: BTreeSet<ReadsFrom>,
    /// Pairs that could be: of places that met on common memory in different threads, in either order.
    possible: Vec<ReadsFrom>,
    known: BTreeSet<ReadsFrom>,
    /// Sets of wishes that showed something new.
    kept: Vec<Vec<ReadsFrom>>,
    wishes: Vec<ReadsFrom>,
    /// By eight bytes of memory: who wrote last, and where.
    writers: BTreeMap<u64, (ThreadId, SiteKey)>,
    priorities: Priorities,
    /// Whether the current execution showed a new pair.
    new: bool,
}

impl Wishes {
    /// Wishes for the next execution: kept ones, with one added, replaced or left out; every fourth execution has none.
    fn wish(&mut self, random: &mut Random) {
        self.wishes.clear();
        if self.possible.is_empty() || random.below(4) == 0 {
            return;
        }
        if !self.kept.is_empty() {
            let count = u32::try_from(self.kept.len()).unwrap_or(u32::MAX);
            self.wishes.clone_from(&self.kept[random.below(count) as usize]);
        }
        let count = u32::try_from(self.wishes.len()).unwrap_or(0);
        let fresh = random.below(u32::try_from(self.possible.len()).unwrap_or(u32::MAX));
        let fresh = self.possible[fresh as usize];
        match random.below(4) {
            0 if count > 0 => drop(self.wishes.swap_remove(random.below(count) as usize)),
            1 if count > 0 => self.wishes[random.below(count) as usize] = fresh,
            _ if count < WISHES => self.wishes.push(fresh),
            _ => self.wishes[random.below(count) as usize] = fresh,
        }
    }

    /// Whether a wish speaks against this step now.
    fn is_held(&self, event: &Event) -> bool {
        let Some((site, range)) = event.site.zip(event.range) else { return false };
        let last = self.writers.get(&(range.address >> 3)).map(|&(_, site)| site);
        self.wishes.iter().any(|&(write, read)| {
            let early = site == read && last != Some(write);
            let overwrites = writes(event) && site != read && last == Some(write);
            early || overwrites
        })
    }

    fn note(&mut self, thread: ThreadId, event: &Event) {
        let Some((site, range)) = event.site.zip(event.range) else { return };
        let granule = range.address >> 3;
        if let Some(&(writer, write)) = self.writers.get(&granule) {
            if writer != thread {
                self.new |= self.covered.len() < PAIRS && self.covered.insert((write, site));
            }
            for pair in [(write, site), (site, write)] {
                let first_writes = pair.0 == write || writes(event);
                if first_writes && writer != thread && self.known.len() < PAIRS && self.known.insert(pair) {
                    self.possible.push(pair);
                }
            }
        }
        if writes(event) {
            self.writers.insert(granule, (thread, site));
        }
    }
}

fn writes(event: &Event) -> bool {
    event.kind.access().is_none_or(|(rw, _)| rw.writes())
}

impl Draw for Wishes {
    fn begin(&mut self, random: &mut Random) {
        self.writers.clear();
        self.priorities.begin(random);
        self.new = false;
        self.wish(random);
    }

    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice {
        let held = |thread: &ThreadId| point.event(*thread).is_some_and(|event| self.is_held(event));
        let free: ThreadSet = if self.wishes.is_empty() { *point.enabled } else { point.enabled.iter().filter(|t| !held(t)).collect() };
        let enabled = if free.is_empty() { point.enabled } else { &free };
        self.priorities.run_highest(&Point { enabled, ..*point }, random, dependent)
    }

    fn executed(&mut self, step: &Step) {
        self.note(step.thread, &step.event);
    }

    fn end(&mut self, random: &mut Random) {
        if self.new && !self.wishes.is_empty() {
            if self.kept.len() == KEPT {
                let oldest = random.below(u32::try_from(KEPT).unwrap_or(1)) as usize;
                self.kept.swap_remove(oldest);
            }
            self.kept.push(self.wishes.clone());
        }
    }
}
