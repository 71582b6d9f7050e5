//! Tracks threads that run prebuilt code. It has no hooks, so it may synchronize threads, or change memory that they poll, unobserved.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::protocol::message::Message;
use model::ids::ThreadId;

use super::instance::Engine;
use crate::engine::host::control;
use crate::engine::liveness::lap::Probe;
use crate::sys::{signal, text, trap};

/// What the engine knows of such code.
#[derive(Default)]
pub(crate) struct Prebuilt {
    /// Whether a host is running up to its first thread (`drivers::host`).
    pub(crate) is_starting: Cell<bool>,
    /// Whether it has started a thread in this execution.
    pub(crate) has_threads: Cell<bool>,
    /// The `pause` instructions of the spin loops that were found. Each is made a breakpoint, so that no tick has to be awaited there.
    pub(crate) pauses: RefCell<BTreeSet<usize>>,
    /// The search for a spin loop in it.
    pub(crate) probe: Probe,
    /// The number of changes when spinning threads last got to look again.
    pub(crate) rechecked: Cell<Option<u64>>,
    /// Accesses that are to be steps, by their thread and its count (`search::refine`).
    pub(crate) last_accesses: RefCell<Vec<(ThreadId, u64)>>,
    /// The paths of the libraries that were reported.
    reported: RefCell<BTreeSet<Vec<u8>>>,
}

impl Prebuilt {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.probe.end();
        self.rechecked.take();
        self.has_threads.set(false);
        self.pauses.borrow().iter().copied().for_each(trap::break_at_pause);
    }
}

impl Engine {
    /// In a fiber: it is about to call prebuilt code.
    pub(crate) fn enter_prebuilt(&self) {
        self.with_current(|fiber| fiber.has_run_prebuilt.set(true));
    }

    /// In a fiber: whether the access that it has just counted is one of [`Prebuilt::last_accesses`].
    #[inline]
    pub(crate) fn is_last_access(&self) -> bool {
        self.prebuilt.last_accesses.borrow().contains(&(self.current(), self.with_current(|fiber| fiber.accesses.get())))
            && !self.served.is_serial.get()
    }

    /// Whether prebuilt code may have ordered any threads, which takes two that have run it. Older schedules keep their races.
    /// A server's clients order its threads too.
    pub(crate) fn may_be_ordered_unseen(&self) -> bool {
        self.serves()
            || (self.points.habits.is_current()
                && self.execution.fibers.borrow().iter().filter(|fiber| fiber.has_run_prebuilt.get()).count() > 1)
    }

    /// When nobody is enabled: lets spinning threads look once more, if prebuilt code may have written what they wait for.
    pub(crate) fn recheck_spinning(&self) -> bool {
        self.may_be_ordered_unseen() && self.model.borrow_mut().wake_spinning(&self.prebuilt.rechecked)
    }

    /// Takes in the libraries that were loaded since the last look, and reports those without hooks.
    #[inline]
    pub(crate) fn look_at_libraries(&self) {
        if text::is_stale() && self.points.habits.is_current() {
            self.aside(|| self.look_again());
        }
    }

    #[cold]
    fn look_again(&self) {
        text::look();
        signal::tick(text::has_foreign());
        text::each_object(&mut |object| {
            let path = text::path(object);
            if text::is_prebuilt_library(object) && self.prebuilt.reported.borrow_mut().insert(path.to_vec()) {
                control::remark(Message::Prebuilt(String::from_utf8_lossy(path).into()));
            }
        });
    }
}

/// After an execution that has passed: in a host, it says nothing unless the library was loaded.
pub(crate) fn demand_guest() {
    if text::is_hosted() && !text::has_guest() {
        control::unable(
            "the command did not load it",
            "name the file that the command loads, and the host itself in place of a script or `env` that starts it",
        );
    }
}
