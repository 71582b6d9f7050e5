//! Tests of `spans`.

use super::*;

#[test]
fn nested_and_adjacent_ranges_cover_exactly_their_bytes() {
    let ranges = [(10, 2), (2, 4), (3, 1), (6, 1)].map(|(address, length)| Range { address, length });
    let (spans, mut grown) = (Spans::from_iter(ranges), Spans::default());
    ranges.into_iter().for_each(|range| grown.insert(range));
    assert_eq!(spans.0, grown.0);
    assert_eq!(Vec::from_iter((0..14).filter(|&address| spans.overlaps(byte(address)))), [2, 3, 4, 5, 6, 10, 11]);
    assert_eq!(Vec::from_iter((0..14).filter(|&address| spans.contains(Range { address, length: 4 }))), [2, 3]);
}
