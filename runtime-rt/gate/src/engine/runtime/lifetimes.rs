//! The heap blocks that an execution has freed (`points::lifetime`), and the synchronization objects that it has destroyed (`points::destroyed`).

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::protocol::detail::Disposal;
use explorer::protocol::message::Message;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use crate::gate::objects::AddressMap;
use crate::sys::given::place;

/// A shorter list of freed blocks is not worth compacting.
const LONG: usize = 1 << 15;

/// The blocks that the execution gave back.
#[derive(Default)]
pub(crate) struct Lifetimes {
    /// Whether there are any.
    pub(crate) any: Cell<bool>,
    given_back: RefCell<Vec<GivenBack>>,
    /// How many of them belong to the prefix of all executions.
    kept: Cell<usize>,
    /// Locks and the like that it destroyed.
    pub(crate) destroyed: Destroyed,
}

/// The objects that the prefix has destroyed.
pub(crate) struct Before(BTreeMap<u64, By>);

#[derive(Clone, Copy)]
pub(crate) struct GivenBack {
    pub(crate) block: Range,
    pub(crate) by: ThreadId,
    pub(crate) site: Option<SiteKey>,
}

impl Lifetimes {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        if self.any.replace(false) {
            self.given_back.borrow_mut().truncate(self.kept.get());
        }
        if self.destroyed.any.replace(false) {
            self.destroyed.list.borrow_mut().clear();
        }
    }

    /// What has happened so far is the prefix of all executions.
    pub(crate) fn keep(&self) -> Before {
        self.kept.set(self.given_back.borrow().len());
        Before(self.destroyed.list.borrow().clone())
    }

    /// The execution goes on from the end of the prefix.
    pub(crate) fn go_on_from(&self, Before(destroyed): &Before) {
        self.any.set(self.kept.get() > 0);
        self.destroyed.any.set(!destroyed.is_empty());
        self.destroyed.list.borrow_mut().clone_from(destroyed);
    }

    /// Between executions: undoes `keep`.
    pub(crate) fn forget_kept(&self) {
        self.kept.set(0);
        self.given_back.borrow_mut().clear();
    }

    /// Whether nobody is at work on it.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.given_back.try_borrow_mut().is_ok() && self.destroyed.list.try_borrow_mut().is_ok()
    }

    pub(crate) fn add(&self, one: GivenBack) {
        self.any.set(true);
        let mut all = self.given_back.borrow_mut();
        if all.len() == all.capacity() && all.len() >= self.kept.get() + LONG {
            // Only the last time that a block was given back is asked for.
            let mut seen = AddressMap::default();
            let mut is_last = |Range { address, length }| {
                seen.get(address).map(|later| later < length).unwrap_or_else(|| {
                    seen.insert(address, length);
                    true
                })
            };
            let last = Vec::from_iter(all.drain(self.kept.get()..).rev().filter(|one| is_last(one.block)));
            all.reserve(2 * last.len());
            all.extend(last.into_iter().rev());
        }
        all.push(one);
    }

    /// Who gave this memory back, and where. The site stands for its source position, which `atomfix` knows.
    pub(crate) fn whose(&self, address: u64) -> Message {
        let byte = Range { address, length: 1 };
        let given_back = self.given_back.borrow();
        match given_back.iter().rev().find(|one| one.block.overlaps(byte)) {
            Some(&GivenBack { by, site, .. }) => Message::Disposal(Disposal { by, frees: true, site }),
            None => Message::Freed,
        }
    }
}

/// What fills an object that was destroyed: no small number, and the kind of an ordinary lock to who looks for that.
pub(crate) const MARK: u32 = 0xde57_0b00;

/// What the words of a living object are below: flags, and counts of what was initialized by no call. Any part of an address is mostly above.
const SMALL: u32 = 1 << 12;

/// The objects that the execution destroyed.
#[derive(Default)]
pub(crate) struct Destroyed {
    /// Whether there are any.
    pub(crate) any: Cell<bool>,
    /// By address.
    pub(crate) list: RefCell<BTreeMap<u64, By>>,
}

/// Who destroyed an object, and where.
#[derive(Clone, Copy)]
pub(crate) struct By {
    pub(crate) thread: ThreadId,
    pub(crate) site: Option<SiteKey>,
}

impl Destroyed {
    /// Whether there are any.
    #[inline]
    pub(crate) fn any(&self) -> bool {
        self.any.get()
    }

    /// Who destroyed what is used as this object now, if it does not live again.
    pub(crate) fn has(&self, object: Range) -> Option<By> {
        if !self.any.get() || is_alive(object) {
            return None;
        }
        self.list.borrow().get(&object.address).copied()
    }
}

/// The words of an object that whatever initializes it writes to: not the last one, which may be no part of any field. Of semaphores and
/// barriers, which are told apart by nothing here, three.
pub(crate) fn words(Range { address, length }: Range) -> impl Iterator<Item = *mut u32> {
    const SEMAPHORE: u32 = 32;
    let count = if length == SEMAPHORE { 3 } else { (length / 4).saturating_sub(1).max(1) };
    (0..count as usize).map(move |index| place::<u32>(address).wrapping_add(index))
}

/// Whether an object is as one that was initialized and, for all that the storage says, not used.
fn is_alive(object: Range) -> bool {
    // SAFETY: as above: the program uses the object.
    words(object).all(|word| unsafe { word.read_volatile() } < SMALL)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn storage<T>(object: &T) -> Range {
        Range { address: (&raw const *object).expose_provenance() as u64, length: u32::try_from(size_of::<T>()).expect("small") }
    }

    /// An object lives as it was initialized, and does not when it is marked, or when all but one word of it is as it was.
    fn check<T>(mut object: T) {
        let range = storage(&object);
        assert!(is_alive(range));
        let place = (&raw mut object).cast::<u32>();
        for index in 0..words(range).count() {
            let word = place.wrapping_add(index);
            // SAFETY: a word of the object.
            let before = unsafe { word.read() };
            // SAFETY: as above.
            unsafe { word.write(MARK) };
            assert!(!is_alive(range), "{index}");
            // SAFETY: as above.
            unsafe { word.write(before) };
        }
    }

    #[test]
    fn a_block_that_is_freed_over_and_over_fills_no_memory_and_hides_no_other() {
        let lifetimes = Lifetimes::default();
        for (address, length, by) in [(0, 16, 1), (0, 32, 2), (0, 16, 3)].into_iter().chain((0..4 * LONG).map(|_| (64, 16, 4))) {
            lifetimes.add(GivenBack { block: Range { address, length }, by: ThreadId(by), site: None });
        }
        assert_eq!([0, 16, 64].map(|address| lifetimes.whose(address).sentence().unwrap()), ["t3 freed it", "t2 freed it", "t4 freed it"]);
        assert!(lifetimes.given_back.borrow().len() <= LONG);
    }

    #[test]
    fn an_object_lives_that_was_initialized_by_no_call() {
        check(libc::PTHREAD_MUTEX_INITIALIZER);
        check(libc::PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP);
        check(libc::PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP);
        check(libc::PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP);
        check(libc::PTHREAD_COND_INITIALIZER);
        check(libc::PTHREAD_RWLOCK_INITIALIZER);
        check(1_u32);
    }
}
