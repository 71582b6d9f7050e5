//! This process's table of the threads that have taken a mutex (`protocol::keyed::takers`).

use core::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

use crate::held::FENCES;
use crate::process::DOMAIN;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::protocol::keyed::takers::{CELLS, Takers, cell_of};
use crate::protocol::lock::Me;
use crate::sys::mutex::Mutex;
use crate::tls;

type Table = [AtomicU64; CELLS];

static TABLE: Table = [const { AtomicU64::new(0) }; CELLS];
/// The table, from the first take on. Lock calls know it only by this, so a file that takes no mutex does not have it.
static IN_USE: AtomicPtr<Table> = AtomicPtr::new(core::ptr::null_mut());

#[inline(always)]
fn in_use() -> Option<&'static Table> {
    // SAFETY: null, or the address of `TABLE`.
    unsafe { IN_USE.load(Ordering::SeqCst).as_ref() }
}

#[inline(always)]
fn of(table: &'static Table, mutex: Mutex) -> Takers {
    let wanted = Entry::reservation(mutex.address());
    Takers { cell: &table[cell_of(wanted)], wanted, fences: &FENCES }
}

/// Whether this process has ever taken a mutex.
#[inline(always)]
pub(crate) fn exist() -> bool {
    in_use().is_some()
}

/// As `Takers::may_exist`.
#[inline(always)]
pub(crate) fn may_have(mutex: Mutex, except: Option<Slot>) -> bool {
    in_use().is_some_and(|table| of(table, mutex).may_exist(except))
}

/// As `Takers::favors`.
#[inline(always)]
pub(crate) fn favors(me: Me, mutex: Mutex) -> bool {
    of(&TABLE, mutex).favors(me)
}

/// As `Takers::enter`.
#[inline(always)]
pub(crate) fn enter(me: Me, mutex: Mutex) -> bool {
    of(&TABLE, mutex).enter(me)
}

/// As `Takers::join`.
pub(crate) fn join(me: Me, mutex: Mutex) -> Option<Blocker> {
    if !exist() {
        IN_USE.store((&raw const TABLE).cast_mut(), Ordering::SeqCst);
    }
    of(&TABLE, mutex).join(me)
}

/// As `Takers::find`. A barred thread cannot end a bias, and would not wait anyway.
#[inline(never)]
pub(super) fn find(mutex: Mutex, except: Option<Slot>) -> Option<Blocker> {
    of(in_use().filter(|_| !tls::is_barred())?, mutex).find(&DOMAIN, except)
}
