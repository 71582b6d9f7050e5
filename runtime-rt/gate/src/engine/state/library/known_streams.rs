//! The standard streams that were found in the process (see `libraries::streams`).

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::ops::Range;

use model::event;

/// A stream that all threads may use at the same time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standard {
    Input,
    Output,
}

/// The standard streams.
#[derive(Default)]
pub(crate) struct Streams {
    pub(crate) known: RefCell<Vec<Known>>,
    /// Where the C library's `stdin` and `stdout` stand.
    pub(crate) variables: Cell<[u64; 2]>,
    /// Where the state of a stream of C++ names its buffer, in the library that is there; 0 if none is.
    pub(crate) buffer: Cell<u64>,
    /// Whether something happened to the descriptors of standard output since it was last looked where they lead.
    pub(crate) touched: Cell<bool>,
    /// Whether one leads elsewhere than to where the program prints.
    pub(crate) elsewhere: Cell<bool>,
    /// Memory that streams were given.
    pub(crate) given: RefCell<Vec<event::Range>>,
}

pub(crate) struct Known {
    pub(crate) object: Range<u64>,
    pub(crate) kind: Standard,
    /// Where the buffer's address stands, and what it was at first.
    pub(crate) buffer: Option<(u64, u64)>,
}
