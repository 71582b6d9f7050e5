//! Finds the shortest sequence of statements that contains some source text and can be enclosed by a lock and an unlock.

use std::ops::Range;

use super::file::File;
use super::item::Item;
use super::preprocessed::has_word;
use super::tree::LOOPS;

/// Consecutive statements of one block, or the unbraced body of an `if`, `else` or loop.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Run<'a> {
    pub(crate) first: Item<'a>,
    pub(crate) last: Item<'a>,
}

pub(crate) fn hull(one: &Range<usize>, other: &Range<usize>) -> Range<usize> {
    one.start.min(other.start)..one.end.max(other.end)
}

impl<'a> Run<'a> {
    /// `None` outside the body of a function, and in code that does not parse. No jump enters the result in its middle, and no `#if`
    /// has only one of its ends.
    pub(crate) fn around(file: &'a File, bytes: &Range<usize>) -> Option<Self> {
        let run = Self::shortest(file, bytes)?;
        let own = run.bytes();
        let cut = file.conditionals.iter().filter(|group| group.contains(&own.start) != group.contains(&(own.end - 1)));
        let code = cut.map(|group| {
            let text = &file.plain[group.clone()];
            group.end - text.trim_start().len()..group.start + text.trim_end().len()
        });
        let wider = code.chain(run.entries().into_iter().map(Item::bytes)).fold(own.clone(), |all, more| hull(&all, &more));
        // What a run lacks of `bytes` is a comment.
        if wider == own || hull(&wider, bytes) == *bytes {
            return Some(run);
        }
        Self::around(file, &hull(&wider, bytes)).filter(|wider| wider.first.function() == run.first.function())
    }

    fn shortest(file: &'a File, bytes: &Range<usize>) -> Option<Self> {
        let is_block = |item: &Item<'_>| matches!(item.kind(), "compound_statement" | "case_statement");
        let is_else_if = |item: &Item<'_>| item.is("if_statement") && item.parent().is_some_and(|parent| parent.is("else_clause"));
        let outer = Item::around(file, bytes)?.ancestors().find(|item| is_block(item) || (item.is_body() && !is_else_if(item)))?;
        let mut statements = if is_block(&outer) { outer.children() } else { vec![outer] };
        statements.retain(|item| !outer.is("case_statement") || outer.field("value") != Some(*item));
        let overlaps = |item: &&Item<'_>| item.start() < bytes.end && bytes.start < item.end();
        // Destructors run at the closing brace.
        let last = statements.iter().rfind(overlaps).filter(|_| bytes.end < outer.end()).or(statements.last())?;
        let run = Self { first: *statements.iter().find(overlaps).unwrap_or(last), last: *last };
        if run.first.is("case_statement") {
            return Self::shortest(file, &outer.parent()?.bytes());
        }
        (outer.function().is_some() && !run.first.has_error() && !run.last.has_error()).then_some(run)
    }

    /// The jumps from elsewhere to its labels.
    fn entries(self) -> Vec<Item<'a>> {
        let labels = self.labels();
        let all = self.first.function().filter(|_| !labels.is_empty()).into_iter().flat_map(Item::descendants);
        all.filter(|item| item.is("goto_statement") && item.field("label").is_some_and(|label| labels.contains(&label.text()))).collect()
    }

    fn labels(self) -> Vec<&'a str> {
        self.descendants()
            .into_iter()
            .filter(|item| item.is("labeled_statement"))
            .filter_map(|item| Some(item.field("label")?.text()))
            .collect()
    }

    /// All the statements of a function.
    pub(crate) fn body(function: Item<'a>) -> Option<Self> {
        let statements = function.field("body")?.children();
        Some(Self { first: *statements.first()?, last: *statements.last()? })
    }

    pub(crate) fn file(self) -> &'a File {
        self.first.file
    }

    pub(crate) fn bytes(self) -> Range<usize> {
        self.first.start()..self.last.end()
    }

    pub(crate) fn contains(self, item: Item<'_>) -> bool {
        self.file().path == item.file.path && self.first.start() <= item.start() && item.end() <= self.last.end()
    }

    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.file() == other.file() && self.first.start() < other.last.end() && other.first.start() < self.last.end()
    }

    pub(crate) fn joined(self, bytes: &Range<usize>) -> Option<Self> {
        Self::around(self.file(), &hull(&self.bytes(), bytes))
    }

    pub(crate) fn statements(self) -> Vec<Item<'a>> {
        std::iter::once(self.first).chain(self.first.following().into_iter().filter(|item| item.end() <= self.last.end())).collect()
    }

    pub(crate) fn descendants(self) -> Vec<Item<'a>> {
        self.statements().into_iter().flat_map(Item::descendants).collect()
    }

    /// Whether it has no braces around it.
    pub(crate) fn is_bare(self) -> bool {
        self.first.is_body() && !self.first.parent().is_some_and(|parent| parent.is("labeled_statement"))
    }

    /// The statements after it in its block.
    pub(crate) fn rest(self) -> Option<Self> {
        let rest = if self.is_bare() { Vec::new() } else { self.last.following() };
        Some(Self { first: *rest.first()?, last: *rest.last()? })
    }

    /// The `return`, `break`, `continue` and `goto` statements that leave it.
    pub(crate) fn exits(self) -> Vec<Item<'a>> {
        let labels = self.labels();
        let within = |jump: Item<'a>, more: &str| {
            jump.ancestors().take_while(|item| self.contains(*item)).any(|item| LOOPS.contains(&item.kind()) || item.is(more))
        };
        let leaves = |jump: &Item<'a>| match jump.kind() {
            "return_statement" => true,
            "break_statement" => !within(*jump, "switch_statement"),
            "continue_statement" => !within(*jump, ""),
            "goto_statement" => jump.field("label").is_none_or(|label| !labels.contains(&label.text())),
            _ => false,
        };
        self.descendants().into_iter().filter(leaves).collect()
    }

    /// Whether control never reaches its end.
    pub(crate) fn ends_in_jump(self) -> bool {
        self.exits().last().is_some_and(|exit| {
            *exit == self.last || exit.parent().is_some_and(|label| label == self.last && label.is("labeled_statement"))
        })
    }

    pub(crate) fn mentions(self, word: &str) -> bool {
        has_word(&self.file().plain[self.bytes()], word)
    }

    pub(crate) fn loops(self) -> usize {
        self.descendants().iter().filter(|item| LOOPS.contains(&item.kind())).count()
    }
}

impl<'a> From<Item<'a>> for Run<'a> {
    fn from(item: Item<'a>) -> Self {
        Self { first: item, last: item }
    }
}
