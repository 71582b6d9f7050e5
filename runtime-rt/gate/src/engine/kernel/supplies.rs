//! Tracks which call filled or drained a descriptor, and which threads then block on it.
//!
//! A call that blocks on a full or empty pipe races with the call that filled or drained it. Once a third call unblocks it, the order of
//! steps no longer shows that race, so strategies are told of it. A call's effect is found by polling all descriptors before and after it.
//! A closed descriptor counts as ready, since calls on it fail at once.
//!
//! Not needed for waits that cannot be polled (`Readiness::Calls`, `Readiness::Queue`): those calls are first tried in a step of their own.
//! Not handled: descriptors that the program did not open and whose numbers are above all others.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::interface::strategy::Supply;

use crate::gate::model::Model;
use crate::gate::readiness::{Fed, Readiness};
use crate::sys::call;
use crate::sys::poll::{self, States};

/// How many descriptors are looked at first, and how many more where these are not enough.
const MANY: usize = 64;

/// What the step that is being taken leaves others, and what its thread is about to wait for.
#[derive(Default)]
pub(crate) struct Supplies {
    /// Beyond the first ones: how many more descriptors are looked at.
    more: Cell<usize>,
    before: RefCell<Option<States>>,
    has_taken: Cell<bool>,
    has_news: Cell<bool>,
    news: RefCell<Vec<Supply>>,
    /// The last wait in vain, the calls made by then, and what it watched: an event loop waits again after each timeout.
    last: RefCell<Option<(Readiness, u64, Vec<i32>)>>,
}

impl Supplies {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.news.borrow_mut().clear();
        self.last.take();
        self.has_taken.set(false);
        self.has_news.set(false);
    }

    /// Whether no hook is in the middle of something.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.before.try_borrow_mut().is_ok() && self.news.try_borrow_mut().is_ok() && self.last.try_borrow_mut().is_ok()
    }

    /// The program may use this descriptor.
    pub(crate) fn reach(&self, descriptor: i32) {
        let descriptor = usize::try_from(descriptor).unwrap_or(0);
        self.more.set(self.more.get().max(descriptor / MANY * MANY));
    }

    /// A thread is about to make a system call.
    #[cold]
    pub(crate) fn call_begins(&self) {
        self.before.replace(Some(self.states()));
    }

    /// It has come to its next point.
    #[cold]
    pub(crate) fn call_ended(&self) {
        let Some(before) = self.before.take() else { return };
        let after = self.states();
        for descriptor in after.lost_since(&before) {
            self.has_taken.set(true);
            self.tell(Supply::Emptied(descriptor));
        }
    }

    fn states(&self) -> States {
        let states = poll::states(MANY + self.more.get());
        if states.are_all_open() {
            // New ones get the lowest free number, so there may be some behind these.
            self.more.set(self.more.get() + MANY);
            return self.states();
        }
        states
    }

    /// A thread is about to wait for this: tells of it where that is not there.
    pub(crate) fn is_awaited(&self, model: &Model, ready: Readiness) {
        if !self.has_taken.get() || ready == Readiness::Always || model.polled.holds(ready) {
            return;
        }
        let mut last = self.last.borrow_mut();
        let is_same = |(known, calls, _): &(Readiness, u64, Vec<i32>)| (*known, *calls) == (ready, model.calls());
        // A list may have other entries by now.
        last.take_if(|last| !is_same(last) || !matches!(ready, Readiness::Descriptor { .. }));
        for descriptor in &last.get_or_insert_with(|| (ready, model.calls(), watched(ready))).2 {
            self.tell(Supply::Lacked(descriptor.cast_unsigned()));
        }
    }

    fn tell(&self, supply: Supply) {
        self.has_news.set(true);
        self.news.borrow_mut().push(supply);
    }

    /// Whether there is something to tell.
    #[inline]
    pub(crate) fn has_news(&self) -> bool {
        self.has_news.get()
    }

    /// What is to be told.
    pub(crate) fn take_news(&self) -> Vec<Supply> {
        self.has_news.set(false);
        core::mem::take(&mut *self.news.borrow_mut())
    }
}

/// What an `epoll` descriptor looks at.
pub(crate) fn members(descriptor: i32) -> Vec<i32> {
    let path = alloc::format!("/proc/self/fdinfo/{descriptor}\0");
    let Ok(path) = core::ffi::CStr::from_bytes_with_nul(path.as_bytes()) else { return Vec::new() };
    let text = call::read_file(path).unwrap_or_default();
    let number = |line: &[u8]| {
        let rest = core::str::from_utf8(line).ok()?.strip_prefix("tfd:")?;
        rest.split_whitespace().next()?.parse().ok()
    };
    text.split(|&byte| byte == b'\n').filter_map(number).filter(|&member| member != descriptor).collect()
}

/// The descriptors of which one may end a wait, the members of an `epoll` set and the set itself.
pub(crate) fn watched(ready: Readiness) -> Vec<i32> {
    match ready {
        Readiness::Descriptor { descriptor, .. } | Readiness::Outside(Fed::Descriptor { descriptor, .. }) => {
            let mut members = members(descriptor);
            members.push(descriptor);
            members
        }
        Readiness::List { list, count } | Readiness::Outside(Fed::List { list, count }) => poll::descriptors(list, count),
        Readiness::Sets { below, sets } | Readiness::Outside(Fed::Sets { below, sets }) => poll::selected(below, sets),
        Readiness::Bytes { descriptor, .. } => Vec::from([descriptor]),
        _ => Vec::new(),
    }
}
