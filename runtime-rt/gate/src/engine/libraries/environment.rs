//! The memory behind `environ`, which the C library reads without a step. Where a thread of the program writes it, the result says so.

use explorer::protocol::page::EDITED_ENVIRONMENT;
use model::event::Range;
use model::external::kept::Kept;
use model::pair::Rw;

use super::variables;
use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;
use crate::sys::guarded::{self, aligned};

/// In a fiber: a call looks through the list and the names in it. Values are left to its caller, whose reads are seen.
pub(super) fn look(engine: &Engine) {
    let list = variables::that_show(Kept::Environment as u8).next().and_then(|variable| aligned(variable.address));
    let Some(list) = list.filter(|_| !engine.model.borrow().is_last()) else { return };
    let touch = |address, length| engine.shadow.borrow_mut().touch(engine.current(), Range { address, length }, Rw::Read);
    for place in (list..).step_by(8) {
        let Some(entry) = aligned(place) else { return };
        if touch(place, 8) || (entry != 0 && touch(entry, name_length(entry))) {
            control::note_bit(EDITED_ENVIRONMENT);
        }
        if entry == 0 {
            return;
        }
    }
}

/// With the `=` behind it.
fn name_length(entry: u64) -> u32 {
    let byte = |at: u32| usize::try_from(entry + u64::from(at)).ok().and_then(guarded::byte);
    (0..u32::MAX).find(|&at| matches!(byte(at), None | Some(0 | b'='))).unwrap_or(0) + 1
}
