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

    fn shown(&mut self) -> Vec<String> {
        let all = self.lines.len();
        if all > self.detail.room(MOST_LINES) {
            let mut ranked = Vec::from_iter(0..all);
            ranked.sort_by_key(|&n| self.lines[n].0);
            ranked.truncate(MOST_LINES - 1);
            ranked.sort_unstable();
            // A heading may have lost its list.
            let text = |n: usize| self.lines[n].1.trim_end_matches(|end| end == ':' && !ranked.contains(&(n + 1))).to_owned();
            self.lines = ranked.iter().map(|&n| (self.lines[n].0, text(n))).collect();
            self.lines.insert(MOST_LINES - 2, (Rank::Remark, format!("(-v shows {} more lines)", all + 1 - MOST_LINES)));
        }
        self.lines.drain(..).map(|(_, line)| line).collect()
    }
}

impl Drop for Summary {
    fn drop(&mut self) {
        self.shown().iter().for_each(|line| println!("{line}"));
    }
}

#[cfg(test)]
mod tests;
