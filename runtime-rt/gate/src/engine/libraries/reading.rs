//! How far an object of the program extends.

use crate::engine::runtime::heap;
use crate::engine::runtime::instance::running;

/// What an object of unknown size counts as.
pub(crate) const SOME: u32 = 64;

/// More is not looked through.
pub(crate) const MOST: u32 = 1 << 16;

/// A stream of C with all that its macros look at (`putc_unlocked`).
pub(crate) const GUARDED: u32 = 216;

/// How many bytes there are from here to the end of the block or variable, or some where nobody knows.
pub(crate) fn rest(address: u64) -> u32 {
    let block = heap::rest_of_block(address).map(|range| range.length);
    block.or_else(|| running().and_then(|engine| engine.aside(|| engine.libraries.own_variables.rest_of(address)))).unwrap_or(SOME)
}
