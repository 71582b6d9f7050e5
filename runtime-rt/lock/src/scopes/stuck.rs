//! Mutex owners that a *taker*, a thread that reserves a mutex without locking it (`interpose::take`), has stopped waiting for. A real
//! mutex cannot be revoked, so takers instead ignore all mutexes that such an owner had locked before this *verdict*. That includes copies
//! of a locked mutex, which name their owner forever.
//!
//! A listed thread stamps each mutex that it locks later with its verdict's number, and then looks for takers. A taker publishes its
//! reservation and then reads the stamp. So if the taker misses the stamp, the owner sees the taker and backs off. Collisions in the tables
//! only make a taker wait once more.
//!
//! | bits of a verdict | content |
//! |---|---|
//! | 0-21 | the owner's number in the kernel |
//! | 22-25 | the `Cause` |
//! | 26-63 | which verdict it is, from 1 |

use core::sync::atomic::{AtomicPtr, AtomicU64, Ordering::SeqCst};

use crate::protocol::entry::Entry;
use crate::protocol::keyed::takers::{CELLS, cell_of};
use crate::protocol::lock::{CAUSES, Cause};
use crate::sys::mutex::Mutex;

const OWNERS: usize = 64;
const CAUSE: u64 = 1 << 22;
const VERDICT: u64 = CAUSE * CAUSES as u64;

struct Table {
    count: AtomicU64,
    verdicts: [AtomicU64; OWNERS],
    stamps: [AtomicU64; CELLS],
}

static TABLE: Table =
    Table { count: AtomicU64::new(0), verdicts: [const { AtomicU64::new(0) }; OWNERS], stamps: [const { AtomicU64::new(0) }; CELLS] };
/// The table, from the first verdict on.
static IN_USE: AtomicPtr<Table> = AtomicPtr::new(core::ptr::null_mut());

/// Ends all waits for what this thread owns now.
pub(crate) fn give_up_on(owner: u32, cause: Cause) {
    IN_USE.store((&raw const TABLE).cast_mut(), SeqCst);
    let number = TABLE.count.fetch_add(1, SeqCst) + 1;
    TABLE.verdicts[owner as usize % OWNERS].store(number * VERDICT + cause as u64 * CAUSE + u64::from(owner) % CAUSE, SeqCst);
}

/// Whether there was no verdict. After one, lock calls have to stamp their mutexes for good.
pub(crate) fn is_empty() -> bool {
    IN_USE.load(SeqCst).is_null()
}

/// The verdict on the owner of a mutex, if there is one.
#[inline(always)]
fn verdict(mutex: Mutex) -> Option<(&'static Table, u64)> {
    // SAFETY: null, or the address of `TABLE`.
    let table = unsafe { IN_USE.load(SeqCst).as_ref() }?;
    let owner = mutex.owner();
    let verdict = table.verdicts[owner as usize % OWNERS].load(SeqCst);
    (verdict % CAUSE == u64::from(owner) % CAUSE).then_some((table, verdict))
}

fn stamp(table: &Table, mutex: Mutex) -> &AtomicU64 {
    &table.stamps[cell_of(Entry::reservation(mutex.address()))]
}

/// Whether the thread that has just locked a mutex must call `locked`.
#[inline(always)]
pub(super) fn is_listed(mutex: Mutex) -> bool {
    verdict(mutex).is_some()
}

/// This thread has just locked a mutex: takers are to wait for this hold, whatever became of its earlier ones.
pub(super) fn locked(mutex: Mutex) {
    if let Some((table, verdict)) = verdict(mutex).filter(|&(table, verdict)| stamp(table, mutex).load(SeqCst) < verdict / VERDICT) {
        stamp(table, mutex).fetch_max(verdict / VERDICT, SeqCst);
    }
}

/// Why no thread waits for the present hold of a locked mutex, if none does.
#[inline(never)]
pub(crate) fn cause(mutex: Mutex) -> Option<Cause> {
    let (table, verdict) = verdict(mutex)?;
    Cause::from_number(verdict % VERDICT / CAUSE).filter(|_| stamp(table, mutex).load(SeqCst) < verdict / VERDICT)
}
