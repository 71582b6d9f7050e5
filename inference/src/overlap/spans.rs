//! Sets of addresses.

use model::event::Range;
use rangemap::RangeSet;

#[derive(Clone, Debug, Default)]
pub(crate) struct Spans(RangeSet<u64>);

impl FromIterator<Range> for Spans {
    fn from_iter<I: IntoIterator<Item = Range>>(ranges: I) -> Self {
        Self(ranges.into_iter().map(bounds).filter(|bounds| !bounds.is_empty()).collect())
    }
}

impl Spans {
    pub(crate) fn overlaps(&self, range: Range) -> bool {
        self.0.overlaps(&bounds(range))
    }

    pub(crate) fn contains(&self, range: Range) -> bool {
        self.0.gaps(&bounds(range)).next().is_none()
    }

    pub(crate) fn insert(&mut self, range: Range) {
        self.0.extend(Some(bounds(range)).filter(|bounds| !bounds.is_empty()));
    }

    pub(crate) fn meets(&self, other: &Self) -> bool {
        let (few, many) = if self.0.len() < other.0.len() { (self, other) } else { (other, self) };
        few.0.iter().any(|span| many.0.overlaps(span))
    }
}

pub(crate) fn byte(address: u64) -> Range {
    Range { address, length: 1 }
}

fn bounds(range: Range) -> std::ops::Range<u64> {
    range.address..range.address.saturating_add(range.length.into())
}

#[cfg(test)]
mod tests {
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
}
