//! Tests of `reach`.

use super::*;

#[test]
fn a_block_keeps_what_lies_in_a_range() {
    let mut block = Block::default();
    let slots = [0, 63, 64, 200, 511];
    slots.map(Block::bit).iter().for_each(|&(word, bit)| block.0[word] |= bit);
    let count = |range: Range<usize>| block.within(&range).0.iter().map(|word| word.count_ones()).sum::<u32>();
    assert_eq!([count(0..512), count(0..64), count(63..65), count(64..64), count(65..511), count(201..600)], [5, 2, 2, 0, 1, 1]);
}
