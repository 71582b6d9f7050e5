//! Aims a sampler at a data race, after Sen, "Race Directed Random Testing of Concurrent Programs".
//!
//! A thread that comes to one of the race's sites is held there while others can run. Once two held threads conflict, the sampler
//! chooses between them, so the accesses run back to back in either order.

use alloc::boxed::Box;
use alloc::rc::Rc;
use core::cell::Cell;

use model::event::{Event, Range};
use model::ids::SiteKey;

use crate::base::dependence::dependent;
use crate::base::marks::Locate;
use crate::base::threads::ThreadSet;
use crate::interface::around::{Around, Change};
use crate::interface::strategy::{Choice, Point, Strategy};

/// A held thread goes on after so many steps of others, which may be polling for it.
const PATIENCE: u32 = 2000;

struct Aiming {
    is_aimed_at: Box<dyn Fn(&Event) -> bool>,
    /// Steps since a held thread last ran.
    waited: u32,
}

pub(super) fn aiming(inner: Box<dyn Strategy>, code: Rc<dyn Locate>) -> Box<dyn Strategy> {
    let is_aimed_at = Box::new(move |event: &Event| event.site.is_some_and(|site| code.is_aimed_at(site)));
    Box::new(Around::changing(inner, Aiming { is_aimed_at, waited: 0 }))
}

/// The sites of a race with the memory of one occurrence. It may change between executions.
#[derive(Debug, Default)]
pub struct Spot(pub Cell<Option<([SiteKey; 2], Range)>>);

impl Spot {
    /// Aims a sampler at it.
    #[must_use]
    pub fn aiming(self: Rc<Self>, inner: Box<dyn Strategy>) -> Box<dyn Strategy> {
        let is_aimed_at = Box::new(move |event: &Event| {
            let (Some((sites, memory)), Some(site), Some(range)) = (self.0.get(), event.site, event.range) else { return false };
            sites.contains(&site) && memory.overlaps(range)
        });
        Box::new(Around::changing(inner, Aiming { is_aimed_at, waited: 0 }))
    }
}

impl Aiming {
    /// The threads among which the sampler chooses.
    fn allowed(&self, point: &Point<'_>, held: &ThreadSet) -> ThreadSet {
        let conflict = |one, other| one != other && point.event(one).zip(point.event(other)).is_some_and(|(a, b)| dependent(a, b));
        let met: ThreadSet = held.iter().filter(|&one| held.iter().any(|other| conflict(one, other))).collect();
        let others: ThreadSet = point.enabled.difference(held).iter().filter(|&thread| point.is_eager(thread)).collect();
        match () {
            () if !met.is_empty() => met,
            () if self.waited >= PATIENCE => *held,
            () if others.is_empty() => *point.enabled,
            () => others,
        }
    }
}

impl Change for Aiming {
    fn begin(&mut self, inner: &mut dyn Strategy) -> bool {
        self.waited = 0;
        inner.begin()
    }

    fn choose(&mut self, inner: &mut dyn Strategy, point: &Point<'_>) -> Choice {
        let is_at_race = |&thread: &_| point.event(thread).is_some_and(&self.is_aimed_at);
        let held: ThreadSet = point.enabled.iter().filter(is_at_race).collect();
        if held.is_empty() {
            return inner.choose(point);
        }
        let choice = inner.choose(&Point { enabled: &self.allowed(point, &held), ..*point });
        self.waited = if matches!(choice, Choice::Run(thread) if held.contains(thread)) { 0 } else { self.waited + 1 };
        choice
    }
}
