//! The extents of the program's global variables (see `libraries::own_variables`).

use alloc::vec::Vec;
use core::cell::RefCell;

/// What is known of them.
#[derive(Default)]
pub(crate) struct OwnVariables(pub(crate) RefCell<Option<Vec<Extent>>>);

/// The first byte of a variable, and one behind its last.
pub(crate) type Extent = (u64, u64);

impl OwnVariables {
    /// Whether nobody is at work on it.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.0.try_borrow_mut().is_ok()
    }
}
