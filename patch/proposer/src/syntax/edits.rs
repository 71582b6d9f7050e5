//! The edits that mechanisms make. They name statements and declarations, and leave the layout to `render`.

use std::ops::Range;

use super::file::File;
use super::item::Item;
use super::run::Run;

/// Insertions at one place keep their order.
#[derive(Clone, Default)]
pub(crate) struct Edits<'a>(pub(super) Vec<Edit<'a>>);

#[derive(Clone, PartialEq)]
pub(super) enum Edit<'a> {
    /// New statements or members.
    Insert {
        at: Anchor<'a>,
        lines: Vec<String>,
    },
    /// A new local. `declaration` has its type and name.
    Declare {
        before: Run<'a>,
        declaration: String,
        name: String,
        value: String,
    },
    /// A statement or a member, with its comments.
    Move {
        item: Item<'a>,
        to: Anchor<'a>,
    },
    Delete(Item<'a>),
    /// A part of an expression or of a declaration.
    Replace {
        file: &'a File,
        bytes: Range<usize>,
        text: String,
    },
    /// Statements around a run, and braces around these.
    Enclose {
        run: Run<'a>,
        before: Vec<String>,
        after: Vec<String>,
    },
    /// An `if` around a run.
    Condition {
        run: Run<'a>,
        test: String,
    },
    /// The braces of a block go.
    Unwrap(Item<'a>),
    Include {
        file: &'a File,
        directive: String,
    },
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Anchor<'a> {
    Before(Run<'a>),
    After(Run<'a>),
}

fn owned(lines: &[impl AsRef<str>]) -> Vec<String> {
    lines.iter().map(|line| line.as_ref().to_owned()).collect()
}

impl<'a> Edits<'a> {
    /// An edit that is there already is not repeated.
    fn add(&mut self, edit: Edit<'a>) {
        if !self.0.contains(&edit) {
            self.0.push(edit);
        }
    }

    pub(crate) fn extend(&mut self, other: Self) {
        other.0.into_iter().for_each(|edit| self.add(edit));
    }

    pub(crate) fn splice(&mut self, file: &'a File, bytes: Range<usize>, text: impl Into<String>) {
        self.add(Edit::Replace { file, bytes, text: text.into() });
    }

    pub(crate) fn insert(&mut self, file: &'a File, at: usize, text: impl Into<String>) {
        self.splice(file, at..at, text);
    }

    pub(crate) fn replace(&mut self, item: Item<'a>, text: impl Into<String>) {
        self.splice(item.file, item.bytes(), text);
    }

    pub(crate) fn delete(&mut self, item: Item<'a>) {
        self.add(Edit::Delete(item));
    }

    pub(crate) fn before(&mut self, run: Run<'a>, lines: &[impl AsRef<str>]) {
        self.add(Edit::Insert { at: Anchor::Before(run), lines: owned(lines) });
    }

    pub(crate) fn after(&mut self, run: Run<'a>, lines: &[impl AsRef<str>]) {
        self.add(Edit::Insert { at: Anchor::After(run), lines: owned(lines) });
    }

    /// Statements before others, with braces around both if these have none.
    pub(crate) fn precede(&mut self, run: Run<'a>, lines: &[impl AsRef<str>]) {
        if run.is_bare() { self.add(Edit::Enclose { run, before: owned(lines), after: Vec::new() }) } else { self.before(run, lines) }
    }

    pub(crate) fn declare(&mut self, before: Run<'a>, declaration: String, name: &str, value: &str) {
        self.add(Edit::Declare { before, declaration, name: name.to_owned(), value: value.to_owned() });
    }

    pub(crate) fn move_before(&mut self, item: Item<'a>, run: Run<'a>) {
        self.add(Edit::Move { item, to: Anchor::Before(run) });
    }

    pub(crate) fn move_after(&mut self, item: Item<'a>, run: Run<'a>) {
        self.add(Edit::Move { item, to: Anchor::After(run) });
    }

    pub(crate) fn braced(&mut self, run: Run<'a>, before: &[&str], after: &[&str]) {
        self.add(Edit::Enclose { run, before: owned(before), after: owned(after) });
    }

    pub(crate) fn condition(&mut self, run: Run<'a>, test: &str) {
        self.add(Edit::Condition { run, test: test.to_owned() });
    }

    pub(crate) fn unwrap(&mut self, block: Item<'a>) {
        self.add(Edit::Unwrap(block));
    }

    /// Includes a standard header.
    pub(crate) fn include(&mut self, file: &'a File, header: &str) {
        self.include_line(file, format!("#include <{header}>"));
    }

    pub(crate) fn include_line(&mut self, file: &'a File, directive: String) {
        self.add(Edit::Include { file, directive });
    }

    /// Whether an edit replaces or deletes a part of an item.
    pub(crate) fn touches(&self, item: Item<'a>) -> bool {
        let overlaps = |file: &File, bytes: &Range<usize>| file == item.file && bytes.start < item.end() && item.start() < bytes.end;
        self.0.iter().any(|edit| match edit {
            Edit::Replace { file, bytes, .. } => overlaps(file, bytes),
            Edit::Delete(gone) => overlaps(gone.file, &gone.bytes()),
            _ => false,
        })
    }
}

impl FromIterator<Self> for Edits<'_> {
    fn from_iter<I: IntoIterator<Item = Self>>(parts: I) -> Self {
        let mut all = Self::default();
        parts.into_iter().for_each(|part| all.extend(part));
        all
    }
}
