//! Futex waits and wakes as scheduling points. Other futex operations are noted in the result.

use core::ffi::c_int;

use explorer::protocol::page::Note;
use model::event::Range;
use model::pair::Rw;

use super::arguments::{deadline, peek, time_limit};
use crate::engine::host::control;
use crate::engine::kernel::call::Outcome;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::sys::call::{self, Errno};
use crate::sys::{given, guarded, text};

const WAIT: usize = 0;
const WAKE: usize = 1;
const WAKE_OP: usize = 5;
const UNLOCK_PI: usize = 7;
const WAIT_BITSET: usize = 9;
const WAKE_BITSET: usize = 10;

fn number(value: usize) -> u32 {
    call::descriptor(value).cast_unsigned()
}

fn word(address: usize) -> Range {
    Range { address: address as u64, length: 4 }
}

/// What is at the word; `None` where nothing can be read.
fn look(address: usize) -> Option<u32> {
    let place: *const u32 = core::ptr::with_exposed_provenance(address);
    (address.is_multiple_of(4) && guarded::byte(address).is_some()).then(|| peek(place, 0).cast_unsigned())
}

fn wait(engine: &Engine, address: usize, expected: u32, until: Until, bits: u32) -> c_int {
    let (site, word) = (engine.take_site(), word(address));
    loop {
        // The call reads the word: who writes there without an atomic instruction has to stop before that.
        engine.shadow.borrow_mut().touch(engine.current(), word, Rw::Read);
        engine.point_at(site, Ask::FutexWait { word });
        match look(address) {
            Some(found) if found == expected => {}
            Some(_) => return libc::EAGAIN,
            None => return if address.is_multiple_of(4) { libc::EFAULT } else { libc::EINVAL },
        }
        engine.model.borrow_mut().wait_at(engine.current(), word, until);
        let result = engine.point_at(site, Ask::FutexReturn { word, until, bits });
        // A call that is made again looks at the word again, which a handler may have written to.
        if result != libc::ERESTART {
            return result;
        }
    }
}

/// What the code of a `FUTEX_WAKE_OP` makes of its second word, and whether that word's waiters are woken too.
fn updated(code: u32, old: i32) -> Option<(i32, bool)> {
    let [operand, compared] = [8, 20].map(|above| (code << above).cast_signed() >> 20);
    let operand = if code >> 31 == 0 { operand } else { 1 << (operand & 31) };
    let results = [operand, old.wrapping_add(operand), old | operand, old & !operand, old ^ operand];
    let tests = [old == compared, old != compared, old < compared, old <= compared, old > compared, old >= compared];
    Some((*results.get((code >> 28 & 7) as usize)?, *tests.get((code >> 24 & 15) as usize)?))
}

/// A futex operation of a controlled thread, by the arguments of the call; `None` for what is not modelled.
pub(crate) fn perform(engine: &Engine, [address, operation, value, time, second, third]: [usize; 6]) -> Option<Outcome> {
    let operation = operation & 0x7f;
    let bits = if matches!(operation, WAIT_BITSET | WAKE_BITSET) { number(third) } else { u32::MAX };
    let wake = |address, count| {
        // The count is signed, and Linux looks at it only after it has woken a thread.
        let woken = engine.point(Ask::FutexWake { word: word(address), count: call::descriptor(count).max(1).cast_unsigned(), bits });
        usize::try_from(woken).unwrap_or(0)
    };
    match operation {
        WAIT_BITSET | WAKE_BITSET if bits == 0 => Some(Err(Errno(libc::EINVAL))),
        WAIT | WAIT_BITSET => {
            let until = if operation == WAIT { time_limit } else { deadline };
            match until(engine, core::ptr::with_exposed_provenance(time))
                .map_or(libc::EINVAL, |until| wait(engine, address, number(value), until, bits))
            {
                0 => Some(Ok(0)),
                error => Some(Err(Errno(error))),
            }
        }
        WAKE | WAKE_BITSET => Some(Ok(wake(address, value))),
        WAKE_OP if engine.points.habits.is_current() && updated(number(third), 0).is_some() => {
            control::note(Note::UnseenAtomics);
            let woken = wake(address, value);
            let Some(old) = look(second) else { return Some(Err(Errno(libc::EFAULT))) };
            let (new, wakes_second) = updated(number(third), old.cast_signed())?;
            given::store(second, new);
            Some(Ok(woken + if wakes_second { wake(second, time) } else { 0 }))
        }
        // So the C library asks whether the kernel knows such locks.
        UNLOCK_PI if look(address) == Some(0) => Some(Err(Errno(libc::EPERM))),
        _ => {
            control::note(Note::OtherFutexes);
            None
        }
    }
}

/// Code that waits by futexes, or wakes those who do, has them meet over words in memory. In a library without hooks nobody sees these.
pub(crate) fn note_caller(address: u64) {
    if text::is_foreign(address) {
        control::note(Note::UnseenAtomics);
    }
}
