//! A `pthread_once` routine that a fiber is running.

use model::event::Range;

/// A routine that a thread runs.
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
