//! Sets of addresses.

use model::event::Range;

/// invariant: sorted, and no two touch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Spans(Vec<(u64, u64)>);

impl FromIterator<Range> for Spans {
    fn from_iter<I: IntoIterator<Item = Range>>(ranges: I) -> Self {
        let mut spans: Vec<_> = ranges.into_iter().map(bounds).collect();
        spans.sort_unstable();
        spans.dedup_by(|next, last| (next.0 <= last.1).then(|| last.1 = last.1.max(next.1)).is_some());
        Self(spans)
    }
}

impl Spans {
    pub(crate) fn overlaps(&self, range: Range) -> bool {
        self.has_any(bounds(range))
    }

    pub(crate) fn contains(&self, range: Range) -> bool {
        let (start, end) = bounds(range);
        self.0.get(self.0.partition_point(|span| span.1 < end)).is_some_and(|span| span.0 <= start)
    }

    pub(crate) fn insert(&mut self, range: Range) {
        let (start, end) = bounds(range);
        let touching = self.0.partition_point(|span| span.1 < start)..self.0.partition_point(|span| span.0 <= end);
        let joined = self.0[touching.clone()].iter().fold((start, end), |all, span| (all.0.min(span.0), all.1.max(span.1)));
        self.0.splice(touching, [joined]);
    }

    pub(crate) fn meets(&self, other: &Self) -> bool {
        let (few, many) = if self.0.len() < other.0.len() { (self, other) } else { (other, self) };
        few.0.iter().any(|&span| many.has_any(span))
    }

    fn has_any(&self, (start, end): (u64, u64)) -> bool {
        self.0.get(self.0.partition_point(|span| span.1 <= start)).is_some_and(|span| span.0 < end)
    }
}

pub(crate) fn byte(address: u64) -> Range {
    Range { address, length: 1 }
}

fn bounds(range: Range) -> (u64, u64) {
    (range.address, range.address.saturating_add(range.length.into()))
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
