//! The heap blocks that an execution has freed (see `points::lifetime`).

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::destroyed_objects::Destroyed;

/// The blocks that the execution gave back.
#[derive(Default)]
pub(crate) struct Lifetimes {
    /// Whether there are any.
    pub(crate) any: Cell<bool>,
    given_back: RefCell<Vec<GivenBack>>,
    /// Locks and the like that it destroyed.
    pub(crate) destroyed: Destroyed,
}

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
            self.given_back.borrow_mut().clear();
        }
        self.destroyed.begin();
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
            Some(GivenBack { by, site: Some(site), .. }) => format!("{by} freed it at {site}"),
            Some(GivenBack { by, .. }) => format!("{by} freed it"),
            None => String::from("it was freed before"),
        }
    }
}
