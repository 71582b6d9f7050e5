//! Keeps the operands of a call that is to be repeated, with private copies of the buffers that they point to.
//!
//! No types are known: an aligned word that points into a copied buffer counts as a pointer, and is moved to the copy.

use alloc::vec::Vec;

use model::event::Range;
use model::overlap::Pair;

use super::site::{SLOT, Site, pointer};
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::Engine;
use crate::sys::{given, guarded, stream};

/// Enough for any type, vectors included.
const ALIGNMENT: usize = 64;

/// Returns the address of the kept operands.
pub(super) fn keep(engine: &Engine, pair: &Pair, site: &Site, operands: usize) -> usize {
    let arguments = pair.arguments.iter().filter(|(operand, _)| *operand < site.operands);
    let buffers =
        arguments.map(|&(operand, length)| Range { address: pointer(operands, operand), length }).chain(pair.blocks.iter().copied());
    let spans = buffers.map(|range| (given::place::<u8>(range.address).addr(), range.length as usize));
    // Two readers of a stream would share its position. The second gets another stream, in which nothing is moved.
    let pointers = (0..site.operands).zip(site.shapes).filter(|(_, [kind, _])| *kind != 0).map(|(operand, _)| pointer(operands, operand));
    let reader = |address| Some((address, 1, engine.aside(|| heap::apart(|| stream::second_reader(address, heap::allocate)))?));
    let mut copies: Vec<_> =
        pointers.filter(|&address| heap::owns(address)).map(|address| given::place::<u8>(address).addr()).filter_map(reader).collect();
    copies.extend(spans.map(|(address, bytes)| (address, bytes, copy(address, bytes))));
    let moved = |word: usize, past_end: usize| {
        copies.iter().find_map(|&(address, bytes, copy)| (word.wrapping_sub(address) < bytes + past_end).then(|| copy + (word - address)))
    };
    // The end of a vector's storage lies just past its block. Past a variable there is another one.
    let relocate = |place: usize| {
        let word: usize = given::load(place).unwrap_or(0);
        given::store(place, moved(word, 0).or_else(|| moved(word, heap::owns(word as u64).into())).unwrap_or(word));
    };
    copies.iter().flat_map(|&(_, bytes, copy)| (copy..copy + bytes / 8 * 8).step_by(8)).for_each(relocate);
    let kept = copy(operands, site.operands as usize * SLOT);
    (1..site.operands as usize).filter(|&operand| site.shapes[operand][0] != 0).for_each(|operand| relocate(kept + operand * SLOT));
    kept
}

/// A copy in a part of the heap that the test does not use. It ends early where the original is not readable.
fn copy(address: usize, bytes: usize) -> usize {
    let copy = heap::apart(|| heap::allocate(bytes, ALIGNMENT)).expose_provenance();
    (0..bytes)
        .map_while(|offset| Some((offset, guarded::byte(address + offset)?)))
        .for_each(|(offset, byte)| given::store(copy + offset, byte));
    copy
}
