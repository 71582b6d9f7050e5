//! Places hunks as `patch` does without fuzz: at their old line, moved by the offset of the hunk before, or else at the nearest match.
//!
//! `diffy` goes by the new line, which is one too early for a deletion without context.

use diffy::{Line, Patch};

/// The error says which hunk has no match. The patch has no carriage returns, and the lines that it leaves keep theirs.
pub(super) fn apply(old: &[u8], patch: &Patch<'_, [u8]>) -> Result<Vec<u8>, String> {
    let bare = without_returns(old);
    let [kept, lines] = [old, &bare].map(|text| Vec::from_iter(text.split_inclusive(|&byte| byte == b'\n')));
    let (mut new, mut done, mut offset) = (Vec::<&[u8]>::new(), 0, 0);
    for (hunk, number) in patch.hunks().iter().zip(1..) {
        let before = Vec::from_iter(hunk.lines().iter().filter_map(|line| match *line {
            Line::Delete(text) | Line::Context(text) => Some(text),
            Line::Insert(_) => None,
        }));
        // An empty range names the line before it.
        let stated = hunk.old_range().start().saturating_sub(usize::from(!before.is_empty()));
        let expected = stated.saturating_add_signed(offset).clamp(done, lines.len());
        let mut nearby = (0..=lines.len()).flat_map(|distance| [expected.checked_add(distance), expected.checked_sub(distance)]).flatten();
        let fits = |&at: &usize| at >= done && lines.get(at..).is_some_and(|rest| rest.starts_with(&before));
        let at = nearby.find(fits).ok_or_else(|| format!("hunk {number} matches no lines"))?;
        new.extend(&kept[done..at]);
        let mut matched = kept[at..].iter();
        new.extend(hunk.lines().iter().filter_map(|line| match line {
            Line::Insert(text) => Some(text),
            Line::Context(_) => matched.next(),
            Line::Delete(_) => matched.next().and(None),
        }));
        (done, offset) = (at + before.len(), at.wrapping_sub(stated).cast_signed());
    }
    new.extend(&kept[done..]);
    Ok(new.concat())
}

pub(super) fn without_returns(text: &[u8]) -> Vec<u8> {
    text.split_inclusive(|&byte| byte == b'\n')
        .flat_map(|line| line.strip_suffix(b"\r\n").map_or([line, b""], |line| [line, b"\n"]))
        .flatten()
        .copied()
        .collect()
}

#[cfg(test)]
mod tests;
