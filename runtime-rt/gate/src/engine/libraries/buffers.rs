//! Finds the program's memory that a `FILE` uses: a buffer that the program supplied, or the variable in which the stream stores the
//! address of its contents, as with `open_memstream`.
//!
//! Such memory belongs to a stream if its address is stored in the `FILE`, or in a heap object that the `FILE` points to.

use alloc::vec::Vec;

use model::event::Range;
use model::pair::Rw;

use super::reading::GUARDED;
use crate::engine::runtime::heap;
use crate::sys::guarded::aligned;

/// Bytes of an address.
const POINTER: u32 = 8;

/// The memory that a stream of C was given, and its text where it says where that is; and what the stream may do to it.
pub(super) fn given_to(given: &[Range], stream: u64) -> Vec<(Range, Rw)> {
    let mut found = Vec::new();
    for range in given {
        let Some(held) = held(stream, range.address) else { continue };
        // Of a buffer of the stream's own, all is filled anew to be read.
        let rw = if held == Held::Behind && is_read_only(stream) { Rw::Read } else { Rw::Update };
        let text = if range.length == POINTER { aligned(range.address).and_then(heap::rest_of_block) } else { None };
        found.extend([Some(*range), text].into_iter().flatten().map(|range| (range, rw)));
    }
    found
}

/// How a stream has an address.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Held {
    /// It has it itself.
    Directly,
    /// What it has the address of has it.
    Behind,
}

/// Whether a stream has an address, and how.
fn held(stream: u64, address: u64) -> Option<Held> {
    let is_behind = |word: u64| heap::owns(word) && words(word).any(|word| word == address);
    words(stream).find_map(|word| if word == address { Some(Held::Directly) } else { is_behind(word).then_some(Held::Behind) })
}

/// The words of an object of the C library's.
fn words(object: u64) -> impl Iterator<Item = u64> {
    const MOST: u32 = 1024;
    let bytes = heap::rest_of_block(object).map_or(GUARDED, |block| block.length.min(MOST));
    (0..u64::from(bytes / POINTER)).map_while(move |at| aligned(object + at * u64::from(POINTER)))
}

/// Whether a stream of C cannot be written to (`_IO_NO_WRITES` in its first word).
fn is_read_only(stream: u64) -> bool {
    aligned(stream).is_some_and(|flags| flags & u64::from(crate::sys::stream::NO_WRITES) != 0)
}
