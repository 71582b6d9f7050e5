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
mod tests;
