//! Finds the threads that a blocked thread waits for. The owner of a glibc lock is read from the lock itself, and its readers from the
//! threads' records.

use core::sync::atomic::{AtomicU32, Ordering};

use crate::protocol::domain::Domain;
use crate::protocol::graph::{Blocked, Needed, TO_READ};
use crate::protocol::hold::Slot;
use crate::sys::mutex::Mutex;

/// Where `pthread_rwlock_t` keeps its writer's number (`__data.__cur_writer`): fixed by glibc's binary interface.
const RWLOCK_WRITER: usize = 24;
/// Where it keeps its kind (`__data.__flags`), and the kind whose readers queue behind waiting writers.
const RWLOCK_KIND: usize = 48;
const PREFERS_WRITERS: u32 = 2;

/// Bits beside the address of a `Blocked::Rwlock`: it is a library's mutex, which may have any alignment, and it is wanted or held shared.
pub(crate) const OF_LIBRARY: usize = 1 << 59;
pub(crate) const SHARED: usize = 1 << 58;

/// As `Domain::needed`. A lock that `blocked` names must be alive: `graph::edges` keeps its waiter from going on meanwhile.
pub fn needed(domain: &'static Domain, blocked: Blocked, go: &mut dyn FnMut(Slot)) -> Needed {
    match blocked {
        Blocked::Condition | Blocked::Meet | Blocked::Sleep | Blocked::Poll | Blocked::Stream => return Needed::Unknown,
        Blocked::Join(handle) => every(domain, |slot| domain.thread(slot).handle.load(Ordering::Relaxed) == handle, go),
        // SAFETY: a thread is blocked in it, so it is alive.
        Blocked::Mutex(address) => owner(unsafe { Mutex::at(address) }.owner(), go),
        Blocked::Rwlock(wanted) if wanted & OF_LIBRARY != 0 => return owners_of_library_mutex(domain, wanted, go),
        Blocked::Rwlock(wanted) => {
            let address = wanted & !TO_READ;
            owner(field(address + RWLOCK_WRITER), go);
            if wanted == address {
                every(domain, |slot| domain.thread(slot).is_reading(address), go);
            } else if field(address + RWLOCK_KIND) == PREFERS_WRITERS {
                every(domain, |slot| domain.thread(slot).blocked.load(Ordering::Acquire) == Blocked::Rwlock(address).pack(), go);
            }
        }
    }
    Needed::Threads
}

fn owners_of_library_mutex(domain: &'static Domain, wanted: usize, go: &mut dyn FnMut(Slot)) -> Needed {
    let mut needed = Needed::Unknown;
    // Shared holds are in the way of an exclusive one only.
    for slot in domain.slots().filter(|&slot| [wanted & !SHARED, wanted ^ SHARED].iter().any(|&held| domain.thread(slot).is_reading(held)))
    {
        needed = Needed::Threads;
        go(slot);
    }
    needed
}

fn owner(tid: u32, go: &mut dyn FnMut(Slot)) {
    if tid != 0 {
        crate::process::slot_of(tid).into_iter().for_each(go);
    }
}

fn every(domain: &'static Domain, is: impl Fn(Slot) -> bool, go: &mut dyn FnMut(Slot)) {
    let in_use = |slot: &Slot| domain.thread(*slot).tid.load(Ordering::Relaxed) != 0;
    domain.slots().filter(|slot| in_use(slot) && is(*slot)).for_each(go);
}

fn field(address: usize) -> u32 {
    // SAFETY: an aligned field of a lock that a thread is blocked in, and so alive (see `needed`).
    unsafe { &*core::ptr::with_exposed_provenance::<AtomicU32>(address) }.load(Ordering::Acquire)
}
