//! Additions to one file, laid out like the code around them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::locate::Source;
use super::place::{Place, Shape, Update};
use super::unused::{self, Reach};
use proposer::change::{spliced, unified};
use proposer::syntax::tree::children;

/// The changes to a file. Those at one place keep the order in which they are made.
pub struct Rewrite<'s> {
    source: &'s Source,
    /// Lines of code; at a place in an expression, names of events.
    added: BTreeMap<Place, Vec<String>>,
    removed: BTreeSet<Place>,
    /// What only removed statements used.
    unused: Vec<Range<usize>>,
    preamble: &'static str,
}

/// Replaces some bytes.
type Edit = (Range<usize>, String);

impl<'s> Rewrite<'s> {
    /// No changes yet. If there will be any, `preamble` goes after the last `#include` before them.
    #[must_use]
    pub fn new(source: &'s Source, preamble: &'static str) -> Self {
        Self { source, added: BTreeMap::new(), removed: BTreeSet::new(), unused: Vec::new(), preamble }
    }

    /// Adds a line of code at a place between statements.
    pub fn code(&mut self, place: &Place, line: String) {
        self.added.entry(place.clone()).or_default().push(line);
    }

    /// Adds an event.
    pub fn event(&mut self, place: &Place, name: &str) {
        self.code(place, if place.shape < Shape::Operand { format!("ATOMFIX_EVENT(\"{name}\");") } else { name.to_owned() });
    }

    /// Names the thread that enters a function.
    pub fn thread(&mut self, function: &Place, name: &str) {
        self.code(function, format!("ATOMFIX_THREAD(\"{name}\");"));
    }

    /// Declares a schedule with this macro, one ordering on each line.
    pub fn schedule(&mut self, function: &Place, declaration: &str, orderings: &[String]) {
        let separator = format!(", \"\n{} \"", " ".repeat(declaration.len()));
        format!("{declaration}(\"{}\");", orderings.join(&separator)).lines().for_each(|line| self.code(function, line.to_owned()));
    }

    /// Deletes a statement, in favor of what is added there.
    pub(crate) fn remove(&mut self, statement: &Place) {
        self.removed.insert(statement.clone());
    }

    /// Deletes statements and the declarations that only they use. A name that must stay declared is cast to `void` in their place.
    pub fn remove_with_unused(&mut self, statements: &[&Place], reach: Reach) {
        let bytes: Vec<_> = statements.iter().map(|place| place.bytes()).collect();
        let unused = unused::after(&self.source.text, self.source.syntax.root(), &bytes, reach);
        statements.iter().for_each(|place| self.remove(place));
        unused.kept.into_iter().for_each(|(statement, name)| self.code(statements[statement], format!("(void){name};")));
        self.unused.extend(unused.deleted);
    }

    /// Makes later additions at a statement come after it.
    pub fn pass(&mut self, statement: &Place) {
        self.remove(statement);
        self.code(statement, self.source.text[statement.bytes()].to_owned());
    }

    /// The new content.
    #[must_use]
    pub fn text(&self) -> String {
        let mut places: Vec<_> = self.added.iter().collect();
        places.sort_by_key(|(place, _)| (place.start, usize::MAX - place.end));
        let (opening, closing): (Vec<Edit>, Vec<Edit>) = places.into_iter().map(|(place, added)| self.edits(place, added)).unzip();
        // At one offset: inner places close, then outer ones; then outer places open, then inner ones.
        let mut edits: Vec<Edit> = self.preamble().into_iter().chain(closing.into_iter().rev()).chain(opening).collect();
        edits.extend(self.unused.iter().map(|bytes| (self.with_gap(bytes), String::new())));
        edits.sort_by_key(|(bytes, _)| bytes.start);
        // What lies in deleted text goes with it.
        spliced(&self.source.text, &edits)
    }

    /// The changes as a unified diff of the file at `path`; empty if there are none.
    #[must_use]
    pub fn diff(&self, path: &str) -> String {
        unified(path, &self.source.text, &self.text())
    }

    /// Some text and the white space behind it, unless that indents the end of a block.
    fn with_gap(&self, bytes: &Range<usize>) -> Range<usize> {
        let rest = self.source.text[bytes.end..].trim_start();
        bytes.start..if rest.starts_with('}') { bytes.end } else { self.source.text.len() - rest.len() }
    }

    fn preamble(&self) -> Option<Edit> {
        let (first, root) = (self.added.keys().next()?.start, self.source.syntax.root());
        if self.preamble.lines().all(|line| self.source.text[..first].contains(line)) {
            return None;
        }
        // An include guard encloses the code; other conditionals may be false.
        let guard = children(root)
            .into_iter()
            .find(|node| node.kind() == "preproc_ifdef" && self.added.keys().all(|place| node.byte_range().contains(&place.start)));
        let before = children(root).into_iter().chain(guard.into_iter().flat_map(children)).filter(|node| node.end_byte() <= first);
        let at = before.filter(|node| node.kind() == "preproc_include").map(|node| node.end_byte()).max().unwrap_or(root.start_byte());
        Some((at..at, self.preamble.to_owned()))
    }

    /// The edits at the start and at the end of a place.
    fn edits(&self, place: &Place, added: &[String]) -> (Edit, Edit) {
        let Place { start, end, .. } = *place;
        let around = |until: usize, before: String, after: String| ((start..until, before), (end..end, after));
        let after_value: String = added.iter().rev().map(|name| format!("ATOMFIX_EVENT_AFTER(\"{name}\", ")).collect();
        let closed = ")".repeat(added.len());
        match &place.shape {
            Shape::BlockStart => (self.at_block_start(place, added), Edit::default()),
            Shape::BlockEnd => (Edit::default(), self.at_block_end(place, added)),
            Shape::Statement | Shape::BareStatement => {
                let is_removed = self.removed.contains(place);
                let has_braces = place.shape == Shape::BareStatement && !(is_removed && added.len() == 1);
                let (open, gap, close) = if has_braces { ("{ ", " ".to_owned(), " }") } else { ("", self.gap(start), "") };
                let (until, last_gap) = if is_removed { (end, "") } else { (start, &*gap) };
                around(until, format!("{open}{}{last_gap}", added.join(&gap)), close.to_owned())
            }
            Shape::Operand => around(start, added.iter().map(|name| format!("(ATOMFIX_EVENT(\"{name}\"), ")).collect(), closed),
            Shape::Value => around(start, after_value, closed),
            Shape::Update(Update { variable, operator, operand, around: [before, after] }) => {
                let (until, open, close) = operand.map_or((end, "1", ""), |operand| (operand, "(", ")"));
                around(until, format!("{before}{variable} = {after_value}{variable} {operator} {open}"), format!("{close}{closed}{after}"))
            }
        }
    }

    /// What separates statements before this offset: a line break with its indentation if it starts a line, or else a blank.
    fn gap(&self, at: usize) -> String {
        let before = self.source.text[..at].rsplit('\n').next().unwrap_or_default();
        if before.trim().is_empty() { format!("\n{before}") } else { " ".to_owned() }
    }

    /// The same for the statements of a block.
    fn gap_in(&self, block: &Place) -> String {
        let inner = &self.source.text[block.start + 1..block.end];
        self.gap(block.end - inner.trim_start().len())
    }

    fn at_block_start(&self, block: &Place, added: &[String]) -> Edit {
        let (at, gap) = (block.start + 1, self.gap_in(block));
        let ends_directive = if gap == " " { "\n" } else { "" };
        let line = |line: &String| if line.starts_with('#') { format!("\n{line}{ends_directive}") } else { format!("{gap}{line}") };
        (at..at, added.iter().map(line).collect())
    }

    fn at_block_end(&self, block: &Place, added: &[String]) -> Edit {
        let at = self.source.text[..block.end - 1].trim_end().len();
        // The last line may end in a comment.
        let gap = std::cmp::max_by_key(self.gap(block.end - 1), self.gap_in(block), |gap| gap.starts_with('\n'));
        (at..at, added.iter().map(|line| format!("{gap}{line}")).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::events::{Operation, Role};

    #[test]
    fn an_event_stands_directly_before_the_operation() {
        for (code, operation, expected) in [
            ("if (a) ^f(); else g();", Operation::Call, "if (a) { EVENT(\"e\"); f(); } else g();"),
            ("while (^a) f();", Operation::Other, "while ((EVENT(\"e\"), a)) f();"),
            ("if (p && p->^q) f();", Operation::Other, "if (p && (EVENT(\"e\"), p->q)) f();"),
            ("if (g() == p->^q) f();", Operation::Other, "if (g() == (EVENT(\"e\"), p->q)) f();"),
            ("p ^= NULL;", Operation::Store, "EVENT(\"e\"); p = NULL;"),
            ("n ^= n + 1;", Operation::Store, "n = EVENT_AFTER(\"e\", n + 1);"),
            ("p->n ^-= a + b;", Operation::Store, "p->n = EVENT_AFTER(\"e\", p->n - (a + b));"),
            ("a[n^++] = 0;", Operation::Store, "a[((n = EVENT_AFTER(\"e\", n + 1)) - 1)] = 0;"),
            ("a[f()]^++;", Operation::Store, "EVENT(\"e\"); a[f()]++;"),
            ("n.^store(n + 1);", Operation::Call, "n.store(EVENT_AFTER(\"e\", n + 1));"),
        ] {
            let source = Source::of(format!("void f() {{ {} }}", code.replace('^', "")));
            let column = u32::try_from(code.find('^').unwrap()).unwrap() + 12;
            let mut rewrite = Rewrite::new(&source, "");
            rewrite.event(&source.place_before(1, column, operation).expect(code), "e");
            assert_eq!(rewrite.text().replace("ATOMFIX_", ""), format!("void f() {{ {expected} }}"));
        }
    }

    #[test]
    fn what_only_a_replaced_sleep_used_goes_with_it() {
        for (code, expected) in [
            ("void f() { g(); struct timespec t = {0, 5}; nanosleep(&t, 0); }", "void f() { g(); E; }"),
            ("void f() { int ms = 5; timespec t; t.tv_nsec = ms; g(); nanosleep(&t, 0); }", "void f() { g(); E; }"),
            ("void f() { int us = 5; usleep(us); g(us); }", "void f() { int us = 5; E; g(us); }"),
            ("void f(int us) { g(); usleep(us); }", "void f(int us) { g(); (void)us; E; }"),
            ("void f() { int us = g(); if (a) usleep(us); }", "void f() { int us = g(); if (a) { (void)us; E; } }"),
            ("void f() { int a = 1, us = 5; usleep(us); }", "void f() { int a = 1, us = 5; (void)us; E; }"),
            ("void f() { int us = 5; g([us] { usleep(us); }); }", "void f() { int us = 5; g([us] { (void)us; E; }); }"),
            (
                "int a;\nstatic const int US = 5;\nstatic void nap(void);\n// Naps.\nstatic void nap(void) { usleep(US); }\n#define NAP() nap()\nint f() { NAP(); }",
                "int a;\nint f() { E; }",
            ),
            ("namespace { int a; void nap() { usleep(1); } int b; } int f() { nap(); }", "namespace { int a; int b; } int f() { E; }"),
            ("void nap() { usleep(1); } int f() { nap(); }", "void nap() { usleep(1); } int f() { E; }"),
            (
                "static void nap() { usleep(1); } void f() { nap(); while (a) nap(); }",
                "static void nap() { usleep(1); } void f() { E; while (a) nap(); }",
            ),
        ] {
            let source = Source::of(code.to_owned());
            let sleep = source.points(&[]).into_iter().find(|point| point.role == Role::Wake).expect(code).place;
            let mut rewrite = Rewrite::new(&source, "");
            rewrite.remove_with_unused(&[&sleep], Reach::File);
            rewrite.code(&sleep, "E;".to_owned());
            assert_eq!(rewrite.text(), expected);
        }
    }

    #[test]
    fn only_a_statement_that_just_sleeps_can_be_replaced() {
        for (code, expected) in [
            ("void f() { g(); (void)usleep(1); }", &[Role::Sleep][..]),
            ("void nap() { usleep(1); }\n#define NAP() nap()\nvoid f() { nap(); NAP(); }", &[Role::Sleep; 2]),
            ("void f() { while (!done) { usleep(1); } }", &[Role::Poll]),
            ("void f() { assert(!usleep(1)); usleep(n++); }", &[Role::Entangled; 2]),
            (
                "void f() { usleep(next()); sleep_for(milliseconds(n++)); sleep_for(chrono::seconds(int(n))); }",
                &[Role::Entangled, Role::Entangled, Role::Sleep],
            ),
            ("#define NAP() usleep(next())\n#define MS(n) usleep((n) * 1000)\nvoid f() { NAP(); MS(1); }", &[Role::Sleep]),
            ("void Wait() { sleep(1); } void f() { latch.Wait(); device.sleep(); device_sleep(1); }", &[]),
        ] {
            let roles = Source::of(code.to_owned()).points(&[]).into_iter().map(|point| point.role);
            assert_eq!(
                roles.filter(|role| matches!(role, Role::Sleep | Role::Poll | Role::Entangled)).collect::<Vec<_>>(),
                expected,
                "{code}"
            );
        }
    }
}
