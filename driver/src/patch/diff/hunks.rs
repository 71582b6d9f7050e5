//! Places hunks as `patch` does without fuzz: at their old line, moved by the offset of the hunk before, or else at the nearest match.
//!
//! `diffy` goes by the new line, which is one too early for a deletion without context.

use diffy::{Line, Patch};

/// The error says which hunk has no match.
pub(super) fn apply(old: &[u8], patch: &Patch<'_, [u8]>) -> Result<Vec<u8>, String> {
    let lines: Vec<&[u8]> = old.split_inclusive(|&byte| byte == b'\n').collect();
    let (mut new, mut done, mut offset) = (Vec::new(), 0, 0);
    for (hunk, number) in patch.hunks().iter().zip(1..) {
        let (mut before, mut after) = (Vec::new(), Vec::new());
        for line in hunk.lines() {
            match *line {
                Line::Delete(text) => before.push(text),
                Line::Insert(text) => after.push(text),
                Line::Context(text) => [&mut before, &mut after].into_iter().for_each(|side| side.push(text)),
            }
        }
        // An empty range names the line before it.
        let stated = hunk.old_range().start().saturating_sub(usize::from(!before.is_empty()));
        let expected = stated.saturating_add_signed(offset).clamp(done, lines.len());
        let mut nearby = (0..=lines.len()).flat_map(|distance| [expected.checked_add(distance), expected.checked_sub(distance)]).flatten();
        let fits = |&at: &usize| at >= done && lines.get(at..).is_some_and(|rest| rest.starts_with(&before));
        let at = nearby.find(fits).ok_or_else(|| format!("hunk {number} matches no lines"))?;
        new.extend(lines[done..at].iter().copied().chain(after));
        (done, offset) = (at + before.len(), at.wrapping_sub(stated).cast_signed());
    }
    new.extend(&lines[done..]);
    Ok(new.concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hunks_without_context_go_where_their_old_lines_say() {
        let applied = |hunks: &str| {
            let text = format!("--- a\n+++ b\n{hunks}");
            apply(b"x\nlock\nx\nend\n", &Patch::from_bytes(text.as_bytes()).unwrap()).map(|new| String::from_utf8(new).unwrap())
        };
        assert_eq!(applied("@@ -3 +2,0 @@\n-x\n").unwrap(), "x\nlock\nend\n");
        assert_eq!(applied("@@ -0,0 +1 @@\n+top\n@@ -2,0 +4 @@\n+y\n").unwrap(), "top\nx\nlock\ny\nx\nend\n");
        assert_eq!(applied("@@ -1 +0,0 @@\n-lock\n@@ -2,0 +2 @@\n+y\n").unwrap(), "x\nx\ny\nend\n");
        assert_eq!(applied("@@ -3 +2,0 @@\n-z\n").unwrap_err(), "hunk 1 matches no lines");
    }
}
