//! A cache of what is known about functions outside the program (see `libraries::outsiders`).

use alloc::collections::BTreeMap;
use alloc::string::String;
use core::cell::RefCell;

use model::external::handed::Handed;

use crate::engine::host::control::remark;

/// What is known of callees.
#[derive(Default)]
pub(crate) struct Outsiders {
    /// By its address, or that of its name: what a function does.
    pub(crate) by_address: RefCell<BTreeMap<u64, Outsider>>,
}

pub(crate) struct Outsider {
    /// In words.
    pub(crate) name: String,
    /// Its symbol, if its library shows it.
    pub(crate) symbol: Option<String>,
    pub(crate) handed: Handed,
    /// Whether the result names it.
    pub(crate) is_named: bool,
}

impl Outsider {
    pub(crate) fn new(name: String, handed: Handed) -> Self {
        Self { name, symbol: None, handed, is_named: false }
    }
}

impl Outsiders {
    /// Whether nobody is at work on it.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.by_address.try_borrow_mut().is_ok()
    }

    /// In the engine: says of a callee what it does, once.
    pub(crate) fn name(&self, callee: u64, does: impl FnOnce(&str) -> String) {
        if let Some(outsider) = self.by_address.borrow_mut().get_mut(&callee).filter(|outsider| !outsider.is_named) {
            outsider.is_named = true;
            remark(&does(&outsider.name));
        }
    }
}
