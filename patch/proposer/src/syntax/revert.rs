//! Compares versions of a text: which lines are new, and how to take out one change after further ones.

use similar::{DiffOp, DiffTag, TextDiff};

/// `later` without the change from `old` to `new`. `None` if it has changed the same lines again.
pub(crate) fn reverted(old: &str, new: &str, later: &str) -> Option<String> {
    let lines = |text| str::split_inclusive(text, '\n').collect::<Vec<_>>();
    let (base, mut hunks) = (lines(new), Vec::new());
    for side in [lines(old), lines(later)] {
        let diff = TextDiff::configure().diff_slices(&base, &side);
        let changed = diff.ops().iter().map(DiffOp::as_tag_tuple).filter(|(tag, ..)| *tag != DiffTag::Equal);
        hunks.extend(changed.map(|(_, from, to)| (from, side[to].concat())));
    }
    hunks.sort_by_key(|(from, _)| (from.start, from.end));
    let (mut text, mut done) = (String::new(), 0);
    for (from, replacement) in hunks {
        text += &base.get(done..from.start)?.concat();
        text += &replacement;
        done = from.end;
    }
    Some(text + &base[done..].concat())
}

/// Whether `old` lacks a line of `new`, counted from 1. Indentation is no difference.
pub(crate) fn is_added(old: &str, new: &str, line: usize) -> bool {
    let [old, new] = [old, new].map(|text| text.lines().map(str::trim).collect::<Vec<_>>());
    let diff = TextDiff::configure().diff_slices(&old, &new);
    diff.ops().iter().map(DiffOp::as_tag_tuple).any(|(tag, _, to)| tag != DiffTag::Equal && to.contains(&(line - 1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_goes_unless_a_later_one_builds_on_it() {
        assert_eq!(reverted("a\nb\nc\n", "x\na\nb\nc\n", "x\na\nb\ny\nc\n").as_deref(), Some("a\nb\ny\nc\n"));
        assert_eq!(reverted("a\nb\n", "a\nx\nb\n", "a\ny\nb\n"), None);
    }

    #[test]
    fn a_line_that_is_only_indented_is_not_added() {
        assert_eq!([1, 2, 3].map(|line| is_added("a\nb\n", "a\nx\n  b\n", line)), [false, true, false]);
    }
}
