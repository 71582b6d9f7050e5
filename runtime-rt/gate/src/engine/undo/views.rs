//! Keeps a read-only mapping of a file coherent with later writes to it, as Linux does.
//!
//! The sandbox's overlay copies an older file when it is first opened for writing, and an earlier mapping would stay with the original.

use alloc::ffi::CString;
use alloc::format;
use alloc::vec::Vec;
use core::cell::RefCell;

use crate::engine::host::keeper;
use crate::engine::kernel::call::Call;
use crate::engine::kernel::row::Caveat;
use crate::sys::call::descriptor;
use crate::sys::{file, maps, memory, poll};

/// The numbers of the files that the execution has mapped shared and read-only.
#[derive(Default)]
pub(crate) struct Views(RefCell<Vec<u64>>);

impl Views {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.0.borrow_mut().clear();
    }

    /// After a call has succeeded.
    pub(crate) fn look(&self, call: &Call, result: usize) {
        let number = |file: i32| poll::identity(file).map(|(_, number)| number);
        match call.row().caveat {
            Caveat::Maps
                if call.int(2) == libc::PROT_READ && call.int(3) & (libc::MAP_SHARED | libc::MAP_ANONYMOUS) == libc::MAP_SHARED =>
            {
                self.0.borrow_mut().extend(number(call.int(4)).filter(|_| keeper::is_there()));
            }
            Caveat::Opens(Some(flags)) if !self.0.borrow().is_empty() && call.int(flags) & libc::O_ACCMODE != libc::O_RDONLY => {
                if let Some(opened) = number(descriptor(result)).filter(|opened| self.0.borrow().contains(opened)) {
                    self.0.borrow_mut().retain(|&own| own != opened);
                    move_to_copy(descriptor(result), opened);
                }
            }
            _ => {}
        }
    }
}

fn move_to_copy(opened: i32, number: u64) -> Option<()> {
    let copy = file::open(&CString::new(format!("/proc/self/fd/{opened}")).ok()?, libc::O_RDONLY, 0).ok()?;
    for mapping in maps::mappings().ok()?.into_iter().filter(|mapping| !mapping.restorable && !mapping.shared) {
        if let Some(part) = mapping.file.filter(|part| part.number == number) {
            // SAFETY: the same bytes of the same file take the place of memory that nothing can write.
            unsafe { memory::replace_view(mapping.start..mapping.end, &copy, part.offset) }.ok()?;
        }
    }
    Some(())
}
