//! The heap blocks that an execution has freed (see `points::lifetime`).

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::target::detail::Disposal;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::destroyed_objects::{By, Destroyed};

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
        self.destroyed.begin();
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
        self.given_back.try_borrow_mut().is_ok() && self.destroyed.is_at_rest()
    }

    pub(crate) fn add(&self, one: GivenBack) {
        self.any.set(true);
        self.given_back.borrow_mut().push(one);
    }

    /// Who gave this memory back, and where. The site stands for its source position, which `atomfix` knows.
    pub(crate) fn whose(&self, address: u64) -> String {
        let byte = Range { address, length: 1 };
        let given_back = self.given_back.borrow();
        match given_back.iter().rev().find(|one| one.block.overlaps(byte)) {
            Some(&GivenBack { by, site, .. }) => Disposal { by, frees: true, site }.to_string(),
            None => String::from("it was freed before"),
        }
    }
}
