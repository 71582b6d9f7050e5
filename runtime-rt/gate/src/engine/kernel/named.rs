//! Semaphores with a name, which the engine keeps in place of the files behind them (`interpose::named`).

use alloc::vec::Vec;

/// The named semaphores of an execution.
#[derive(Default)]
pub(crate) struct Names(pub(crate) Vec<Named>);

pub(crate) struct Named {
    /// `None` once it is unlinked.
    pub(crate) name: Option<Vec<u8>>,
    pub(crate) place: *mut libc::sem_t,
    pub(crate) opened: u32,
}

impl Names {
    pub(crate) fn find(&mut self, name: &[u8]) -> Option<&mut Named> {
        self.0.iter_mut().find(|one| one.name.as_deref() == Some(name))
    }
}
