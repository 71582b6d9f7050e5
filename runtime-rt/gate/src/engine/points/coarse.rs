//! Coarse schedules, which switch threads only at synchronization and at the sites that have raced.
//!
//! No other thread can observe when a race-free access happens, so it needs no step. The race detector is asked before the access, so the
//! second access of a race is always a step. In periodic windows (the spells of `quick`, except the first) every shared access is a step,
//! so that a loop which waits for a plain variable lets its writer run.

use explorer::protocol::page::Word;
use explorer::races::Party;
use model::event::Range;

use super::quick;
use crate::engine::host::control;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::Engine;

/// In a fiber: whether a plain access to shared memory needs no step. If so, the race detector has been told of it.
#[inline]
pub(crate) fn passes(engine: &Engine, fiber: &Fiber, party: Party, range: Range) -> bool {
    let has_raced = || engine.races.sites.borrow().contains(&party.site);
    if !engine.races.is_coarse.get() || quick::is_in_later_spell(fiber) || has_raced() {
        return false;
    }
    let known = engine.races.sites.borrow().len();
    quick::tell_detector(engine, fiber, party, range);
    engine.races.sites.borrow().len() == known
}

/// Whether the time of a coarse schedule is over. Its steps may lie far apart, and a process that is killed reports no race.
#[inline]
pub(crate) fn is_to_stop(engine: &Engine) -> bool {
    engine.races.is_coarse.get() && control::get(Word::Stop) != 0
}
