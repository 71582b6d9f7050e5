//! A thread's name, which the kernel would keep.

use core::cell::Cell;

/// What a thread has told the kernel of itself that is kept here.
#[derive(Clone, Default)]
pub(crate) struct Told {
    /// What it is called, if that is not what the process is.
    pub(crate) name: Cell<Option<Name>>,
    /// Who has used that name, as the bits below.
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
