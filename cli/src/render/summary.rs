//! Keeps a command's result to ten lines. The least important ones are left to `-v`, and the others keep their order.

use std::fmt::Display;

use super::Detail;

const MOST_LINES: usize = 10;

/// What a line is, from the most important kind down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// A verdict, a cost or the next step.
    Result,
    /// A failure, something that is left unprotected or in doubt, or the first lock of a class.
    Warning,
    /// One lock or repair.
    Entry,
    Remark,
    /// A hash, a count of operations, or a sentence that every result would have. Only `-v` shows it.
    Verbose,
}

/// It prints itself when it is dropped, so that an error loses nothing of what was done before.
pub(crate) struct Summary {
    pub(crate) detail: Detail,
    lines: Vec<(Rank, String)>,
}

impl Summary {
    pub(crate) fn new(detail: Detail) -> Self {
        Self { detail, lines: Vec::new() }
    }

    pub(crate) fn add(&mut self, rank: Rank, text: impl Display) {
        let is_shown = self.detail == Detail::Full || rank != Rank::Verbose;
        self.lines.extend(text.to_string().lines().filter(|_| is_shown).map(|line| (rank, line.to_owned())));
    }

    pub(crate) fn extend(&mut self, rank: Rank, texts: impl IntoIterator<Item = impl Display>) {
        texts.into_iter().for_each(|text| self.add(rank, text));
    }

    fn shown(&self) -> Vec<String> {
        let (lines, mut kept) = (&self.lines, Vec::from_iter(0..self.lines.len()));
        if lines.len() <= self.detail.room(MOST_LINES) {
            return lines.iter().map(|(_, line)| line.clone()).collect();
        }
        kept.sort_by_key(|&n| lines[n].0);
        kept.truncate(MOST_LINES - 1);
        kept.sort_unstable();
        // A heading that has lost its list stays only if it is a result by itself.
        let text = |&n: &usize| match lines[n].1.strip_suffix(':').filter(|_| !kept.contains(&(n + 1))) {
            Some(heading) => (lines[n].0 == Rank::Result).then(|| heading.to_owned()),
            None => Some(lines[n].1.clone()),
        };
        let mut shown = Vec::from_iter(kept.iter().filter_map(text));
        shown.insert(shown.len().saturating_sub(1), format!("(-v shows {} more lines)", lines.len() - shown.len()));
        shown
    }
}

impl Drop for Summary {
    fn drop(&mut self) {
        self.shown().iter().for_each(|line| println!("{line}"));
    }
}

#[cfg(test)]
mod tests;
