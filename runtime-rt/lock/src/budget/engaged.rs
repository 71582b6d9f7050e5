//! Records, for statistics, whether each repair has acquired its lock or reserved a mutex in this process (`model::budget::Pending`).

use core::sync::atomic::AtomicU8;
use core::sync::atomic::Ordering::Relaxed;

use model::budget::Pending;

use crate::budget::live;
use crate::protocol::lock::Lock;
use crate::table;

/// The first thing that the repair of this number has not done yet.
pub(crate) fn pending(number: usize) -> Option<Pending> {
    Pending::ALL.into_iter().find(|&what| flag(number, what).is_some_and(|flag| flag.load(Relaxed) != 0))
}

/// After `lock` has reserved a mutex.
#[cold]
#[inline(never)]
pub(crate) fn reserved(lock: &Lock) {
    flag(table::number(lock), Pending::Reservation).into_iter().for_each(|flag| flag.store(0, Relaxed));
}

fn flag(number: usize, what: Pending) -> Option<&'static AtomicU8> {
    let count = table::locks().len();
    let table = table::budget().filter(|_| number < count && live::numbered(number).is_none())?;
    // SAFETY: the table has a line for each lock and lives for ever. That of a repair is accessed by bytes only.
    Some(unsafe { &*table.wrapping_add(what.place(number, count)).cast::<AtomicU8>() })
}
