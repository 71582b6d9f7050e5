//! This process's table of the threads that have reserved a mutex (`protocol::keyed::takers`).

use core::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

use crate::process::DOMAIN;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::protocol::keyed::takers::{CELLS, Takers, cell_of};
use crate::protocol::lock::Me;
use crate::sys::mutex::Mutex;
use crate::tls;

type Table = [AtomicU64; CELLS];

static TABLE: Table = [const { AtomicU64::new(0) }; CELLS];
/// The table, from the first reservation on. Lock calls know it only by this, so a file that reserves no mutex does not have it.
static IN_USE: AtomicPtr<Table> = AtomicPtr::new(core::ptr::null_mut());

#[inline(always)]
fn in_use() -> Option<&'static Table> {
    // SAFETY: null, or the address of `TABLE`.
    unsafe { IN_USE.load(Ordering::SeqCst).as_ref() }
}

#[inline(always)]
fn of(table: &'static Table, mutex: Mutex) -> Takers {
    let wanted = Entry::reservation(mutex.address());
    Takers { cell: &table[cell_of(wanted)], wanted }
}

/// Whether this process has ever reserved a mutex.
#[inline(always)]
pub(crate) fn exist() -> bool {
    in_use().is_some()
}

/// As `Takers::may_exist`.
#[inline(always)]
pub(crate) fn may_have(mutex: Mutex, except: Option<Slot>) -> bool {
    in_use().is_some_and(|table| of(table, mutex).may_exist(except))
}

/// As `Takers::enter`.
#[inline(always)]
pub(crate) fn enter(me: Me, mutex: Mutex) -> bool {
    of(&TABLE, mutex).enter(me)
}

/// The table, for a thread that is about to show a reservation.
#[inline(always)]
fn used() -> &'static Table {
    if !exist() {
        IN_USE.store((&raw const TABLE).cast_mut(), Ordering::SeqCst);
    }
    &TABLE
}

/// As `Takers::join`.
pub(crate) fn join(me: Me, mutex: Mutex) -> Option<Blocker> {
    of(used(), mutex).join(me)
}

/// As `Takers::keep`.
#[inline(always)]
pub(super) fn keep(me: Me, mutex: Mutex) {
    of(used(), mutex).keep(me);
}

/// As `Takers::find`. A barred thread would not wait anyway.
#[inline(never)]
pub(crate) fn find(mutex: Mutex, except: Option<Slot>) -> Option<Blocker> {
    of(in_use().filter(|_| !tls::is_barred())?, mutex).find(&DOMAIN, except)
}
