//! A thread of the program, run as a fiber on the stack and TLS block of a parked thread.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::ffi::c_void;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use explorer::races::Party;
use model::event::Range;
use model::ids::SiteKey;

use super::kept::Kept;
use crate::engine::liveness::several::TakesSeveral;
use crate::engine::liveness::spinning::Circle;
use crate::sys::switch::{StackPointer, TlsBase};
use crate::sys::text;

/// A thread's routine and its argument.
#[derive(Clone, Copy)]
pub(crate) struct Routine {
    /// What it runs.
    pub(crate) function: extern "C" fn(*mut c_void) -> *mut c_void,
    /// With what.
    pub(crate) argument: *mut c_void,
}

/// A destructor of a thread-local variable.
#[derive(Clone, Copy)]
pub(crate) struct Destructor {
    /// What it runs.
    pub(crate) function: extern "C" fn(*mut c_void),
    /// On what.
    pub(crate) object: *mut c_void,
}

/// The accesses without hooks that the running thread has made since they were last added to its own.
#[cfg_attr(not(test), unsafe(export_name = "__atomfix_gate_skipped"))]
pub(crate) static SKIPPED: AtomicU64 = AtomicU64::new(0);

/// A program thread.
#[derive(Clone, Default)]
pub(crate) struct Fiber {
    /// Where it stands while it does not run.
    pub(crate) stack: Cell<StackPointer>,
    /// Its TLS block.
    pub(crate) tls: TlsBase,
    /// What it runs; `None` for the initial thread.
    pub(crate) routine: Option<Routine>,
    /// What it returned.
    pub(crate) result: Cell<*mut c_void>,
    /// Whether it was joined or detached, so that its identity means nothing any more.
    pub(crate) forgotten: Cell<bool>,
    /// How many accesses with hooks it has made.
    pub(crate) accesses: Cell<u64>,
    /// How many without, apart from [`SKIPPED`].
    skipped: Cell<u64>,
    /// While it has made fewer accesses with hooks, they may take the quick way (`points::quick`).
    pub(crate) quick_until: Cell<u64>,
    /// Whether it has written off its stack outside a spell, which `circle` is yet to be told.
    pub(crate) has_written: Cell<bool>,
    /// The number of the access that it asks for, if that is what it asks for.
    pub(crate) asks_for: Cell<Option<u64>>,
    /// Where its next modelled call stands.
    pub(crate) call_site: Cell<Option<SiteKey>>,
    /// The last site it passed.
    pub(crate) last_site: Cell<Option<SiteKey>>,
    /// The end of its stack: where it began.
    pub(crate) base: usize,
    /// As in [`Lender`].
    floor: usize,
    /// What the kernel would keep of it by its word.
    pub(crate) told: Told,
    /// Whether it goes round in a circle.
    pub(crate) circle: RefCell<Circle>,
    /// A hash of its stack at the last place that it passed, when states are looked at.
    pub(crate) stood: Cell<u64>,
    /// Routines of `once` that it runs, the newest last.
    pub(crate) once: RefCell<Vec<Running>>,
    /// Destructors of its thread-local variables, in order of registration.
    pub(crate) destructors: RefCell<Vec<Destructor>>,
    /// What its calls have read.
    pub(crate) kept: Kept,
    /// Whether it takes several locks at once, and since when.
    pub(crate) takes_several: TakesSeveral,
    /// Whether it has called prebuilt code, or begun there.
    pub(crate) has_run_prebuilt: Cell<bool>,
    /// Whether its next yield is a wait of such code (`points::prebuilt`).
    pub(crate) is_polling: Cell<bool>,
    /// How far the execution had come at its last read of a clock, and how many reads found it there.
    pub(crate) clock_polls: Cell<([u64; 2], u32)>,
    /// The same at its last yield there, and how many more belong to that wait.
    pub(crate) free_yields: Cell<([u64; 2], u32)>,
    /// The access that it waits to make, if that can race; and a conflicting one that another thread has made meanwhile.
    pub(crate) pending: Cell<Option<(Party, Range)>>,
    pub(crate) overtaken_by: Cell<Option<Party>>,
    /// The mutexes of libraries that it holds or is locking (`hooks::notices`), and the call that it has last announced for one.
    pub(crate) library_holds: RefCell<Vec<LibraryHold>>,
    pub(crate) mutex_site: Cell<Option<SiteKey>>,
    /// How many further accesses are taken to be that mutex's own.
    pub(crate) muted: Cell<u32>,
    /// Whether its next access is a step, shared or not (`points::prebuilt`).
    pub(crate) stops_next: Cell<bool>,
    /// Its last call of another module, with the place of that call's return address.
    pub(crate) last_call: Cell<Option<(SiteKey, usize)>>,
}

#[derive(Clone, Copy)]
pub(crate) struct LibraryHold {
    pub(crate) lock: Range,
    pub(crate) is_shared: bool,
    /// How often the thread has locked the real mutex.
    pub(crate) count: u32,
    pub(crate) has_stand_in: bool,
}

impl Fiber {
    /// A fiber that begins with `routine`, on what a parked thread lends.
    pub(crate) fn new(stack: StackPointer, lender: Lender, routine: Option<Routine>) -> Self {
        let begins_prebuilt =
            routine.map_or_else(text::is_hosted, |own| text::has_foreign() && text::is_foreign(own.function as usize as u64));
        Self {
            stack: Cell::new(stack),
            tls: lender.tls,
            routine,
            base: lender.stack,
            floor: lender.floor,
            has_run_prebuilt: Cell::new(begins_prebuilt),
            stops_next: Cell::new(begins_prebuilt),
            ..Self::default()
        }
    }

    /// As `new`, in the memory of a fiber of an earlier execution.
    pub(crate) fn renew(&mut self, stack: StackPointer, lender: Lender, routine: Option<Routine>) {
        let Self { mut circle, mut once, mut destructors, kept, .. } = core::mem::replace(self, Self::new(stack, lender, routine));
        circle.get_mut().begin();
        once.get_mut().clear();
        destructors.get_mut().clear();
        kept.begin();
        (self.circle, self.once, self.destructors, self.kept) = (circle, once, destructors, kept);
    }

    /// As `renew`, within one execution. Schedules name accesses by the thread's number, so their count goes on.
    pub(crate) fn reuse(&mut self, stack: StackPointer, lender: Lender, routine: Option<Routine>) {
        let (counted, has_run_prebuilt) = (self.accesses.get() + self.skipped.get(), self.has_run_prebuilt.get());
        self.renew(stack, lender, routine);
        self.skipped.set(counted);
        *self.has_run_prebuilt.get_mut() |= has_run_prebuilt;
    }

    /// Of the fiber that ran last: its next access counts as its first.
    pub(crate) fn forget_accesses(&self) {
        self.adopt_skipped();
        self.skipped.set(0);
        self.accesses.set(0);
        self.last_site.set(None);
    }

    /// Makes its next access a step.
    pub(crate) fn stop_next(&self) {
        self.stops_next.set(true);
        self.quick_until.set(0);
    }

    /// Leaves out the number of an access that other executions may have.
    pub(crate) fn skip_number(&self) {
        self.skipped.set(self.skipped.get() + 1);
    }

    /// Of the running fiber: the number of its last access.
    #[inline]
    pub(crate) fn ordinal(&self) -> u64 {
        self.accesses.get() + self.skipped.get() + SKIPPED.load(Relaxed)
    }

    /// Of the fiber that ran last: takes over [`SKIPPED`], and returns it.
    #[inline]
    pub(crate) fn adopt_skipped(&self) -> u64 {
        let skipped = SKIPPED.load(Relaxed);
        // A write would make its page one that the restore driver has to put back.
        if skipped != 0 {
            SKIPPED.store(0, Relaxed);
            self.skipped.set(self.skipped.get() + skipped);
        }
        skipped
    }

    /// Asks for the access with this number. Handlers of signals may come before, and ask for their own.
    #[inline(always)]
    pub(crate) fn ask_for(&self, ordinal: u64, ask: impl FnOnce()) {
        let before = self.asks_for.replace(Some(ordinal));
        ask();
        self.asks_for.set(before);
    }

    /// Whether its stack has no room left at this frame. One that is far from it is of a stack that the program made.
    #[inline]
    pub(crate) fn is_full(&self, frame: usize) -> bool {
        self.floor.wrapping_sub(frame) < EXTRA
    }

    /// Whether this frame is on its stack, and not on one that the program made.
    #[inline]
    pub(crate) fn has(&self, frame: usize) -> bool {
        (self.floor..self.base).contains(&frame)
    }

    /// Whether memory lies on its stack, which begins with this frame.
    #[inline]
    pub(crate) fn is_on_stack(&self, frame: usize, range: Range) -> bool {
        (frame as u64..self.base as u64).contains(&range.address) && self.has(frame)
    }

    /// It has taken a step, within a call perhaps that takes several: without passing another place it does not stand where it stood.
    pub(crate) fn leave_place(&self) {
        self.stood.set(self.stood.get().wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(1));
    }
}

/// What a parked thread lends.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lender {
    /// Its TLS block.
    pub(crate) tls: TlsBase,
    /// The end of its free stack.
    pub(crate) stack: usize,
    /// Below this a thread counts as one whose stack has no room left; 0: nowhere. There are [`EXTRA`] bytes more, so that hooks can say so.
    pub(crate) floor: usize,
    /// Its identity for the C library.
    pub(crate) identity: libc::pthread_t,
}

/// How much larger stacks are than the program's own.
pub(crate) const EXTRA: usize = 1 << 18;

/// A routine of `pthread_once` that a fiber is running.
#[derive(Clone)]
pub(crate) struct Running {
    /// Where the frame of whoever called it lies, with a mark in it.
    pub(crate) frame: usize,
    pub(crate) once: Range,
}

pub(crate) const MARK: usize = 0x6f6e_6365_6f6e_6365;

impl Running {
    /// Whether that frame is no longer there, seen from `here`: it lies below, or other frames have come in its place.
    pub(crate) fn is_abandoned(&self, here: usize) -> bool {
        let mark: *const usize = core::ptr::with_exposed_provenance(self.frame);
        // SAFETY: a word of the thread's own stack, which stays mapped.
        self.frame <= here || unsafe { mark.read_volatile() } != MARK ^ self.frame
    }
}

/// What a thread has told the kernel of itself that is kept here.
#[derive(Clone, Default)]
pub(crate) struct Told {
    /// What it is called, if that is not what the process is.
    pub(crate) name: Cell<Option<Name>>,
    /// Who has used that name, as bits (`syscalls::thread_names`).
    pub(crate) used: Cell<u8>,
    /// Another stack for handlers, as the kernel has it: where it is, flags, how long.
    pub(crate) other_stack: Cell<Option<[usize; 3]>>,
}

/// A name that ends with a zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Name(pub(crate) [u8; 16]);

impl Name {
    /// It, with the zero that ends it.
    pub(crate) fn bytes(&self) -> &[u8] {
        let end = self.0.iter().position(|&byte| byte == 0).unwrap_or(15);
        &self.0[..=end]
    }
}
