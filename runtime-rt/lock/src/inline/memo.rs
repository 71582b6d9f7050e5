//! What one short way of a function hands to the next, so that a region looks up the thread's record only once.

use core::mem::MaybeUninit;

use crate::process;
use crate::protocol::entry::Entry;
use crate::protocol::hold::{Bits, Origin};
use crate::protocol::lock::Me;
use crate::protocol::short::{FIRST, Short};
use crate::protocol::thread::Thread;
use crate::tls::Countdown;

/// What a function knows of the thread's only hold or scope, which it began by a short way.
///
/// The passes zero the first word at the function's entry and before each call, which may change the thread's holds or even resume the
/// function in another thread. They leave the rest alone, so that the compiler can fold it to constants.
#[repr(C)]
pub(super) struct Memo {
    thread: Option<&'static Thread>,
    // invariant: initialized if there is a thread.
    region: MaybeUninit<Region>,
}

pub(super) struct Region {
    pub(super) mode: Bits,
    pub(super) origin: Origin,
    /// What the scope locked or took first, and the entry for that; or `NO_ENTRY`.
    pub(super) address: usize,
    pub(super) entry: Entry,
}

/// No record has it, since an entry without a kind is zero.
pub(super) const NO_ENTRY: Entry = Entry(1 << 2);

impl Memo {
    /// Forgets the last region, and returns this thread if it may try to begin this one.
    #[inline(always)]
    pub(super) fn prepare(&mut self, mode: Bits, origin: Origin) -> Option<Me> {
        self.thread = None;
        self.region.write(Region { mode, origin, address: 0, entry: NO_ENTRY });
        process::me_at_once()
    }

    #[inline(always)]
    pub(super) fn region(&mut self) -> Option<(Me, &mut Region)> {
        // SAFETY: the invariant.
        Some((process::of(self.thread?), unsafe { self.region.assume_init_mut() }))
    }

    /// Forgets the region, and returns it if it has this origin.
    #[inline(always)]
    pub(super) fn end(&mut self, origin: Origin) -> Option<(Me, &Region)> {
        // SAFETY: the invariant.
        let (thread, region) = (self.thread.take()?, unsafe { self.region.assume_init_ref() });
        if region.origin == origin { Some((process::of(thread), region)) } else { None }
    }

    /// Remembers the thread if a way is done, and returns whether that was open.
    #[inline(always)]
    pub(super) fn note<T>(&mut self, me: Me, is_metered: bool, short: &Short<T>) -> bool {
        self.thread = if matches!(short, Short::Done(_)) { Some(me.thread) } else { None };
        if is_metered && short.is_closed() {
            // The hook counts the call.
            Countdown::Sample.take_back();
        }
        !short.is_closed()
    }
}

impl Region {
    #[inline(always)]
    pub(super) fn note(&mut self, address: usize, short: Short<Entry>) {
        if let Short::Done(entry) = short {
            (self.address, self.entry) = (address, entry);
        }
    }

    /// Whether the thread still has the entry: it may have been revoked, or given up by a signal handler.
    #[inline(always)]
    pub(super) fn stands(&self, me: Me) -> bool {
        me.thread.scopes.entry(FIRST) == self.entry
    }
}
