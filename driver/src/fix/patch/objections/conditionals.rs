//! Reads the `#if`s of a source file, and rewrites their conditions so that another branch is compiled. Lines keep their numbers.
//!
//! Conditions are compared by their text, so `A && B` is independent of `A`.

use std::collections::BTreeMap;
use std::ops::Range;

/// Conditions, each with the value that it is to have.
pub(super) type Choice = BTreeMap<String, bool>;

/// Lines are counted from 0.
pub(super) struct Source<'t> {
    text: &'t str,
    /// The lines without comments and strings. A continued line is part of its first.
    pub(super) code: Vec<String>,
    /// The branches of each `#if`, inner ones first. The last is its `#else`, which is empty if the text has none.
    pub(super) conditionals: Vec<Vec<Branch>>,
}

pub(super) struct Branch {
    /// From its directive up to the next one.
    pub(super) lines: Range<usize>,
    /// The condition and the value for which it is taken. `None` for `#else`.
    pub(super) test: Option<(String, bool)>,
    /// That, and the opposite for the branches before it.
    pub(super) choice: Choice,
}

impl<'t> Source<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        let (code, mut open, mut conditionals) = (code(text), Vec::<Vec<Branch>>::new(), Vec::new());
        for (at, line) in code.iter().enumerate() {
            let Some((word, rest)) = directive(line) else { continue };
            let test = match word.trim_start_matches("el") {
                "if" => Some(condition(rest)),
                own @ ("ifdef" | "ifndef") => Some((rest.trim().to_owned(), own == "ifdef")),
                _ if matches!(word, "else" | "endif") => None,
                _ => continue,
            };
            open.extend(word.starts_with("if").then(Vec::new));
            let Some(branches) = open.last_mut() else { continue };
            branches.last_mut().into_iter().for_each(|last| last.lines.end = at);
            if branches.last().is_none_or(|last| last.test.is_some()) {
                let earlier = branches.iter().filter_map(|own| own.test.clone()).map(|(condition, value)| (condition, !value));
                branches.push(Branch { lines: at..at, choice: earlier.chain(test.clone()).collect(), test });
            }
            conditionals.extend(open.pop_if(|_| word == "endif"));
        }
        Self { text, code, conditionals }
    }

    /// The text in which the conditionals that `is_meant` follow a choice. `None` if it has no such condition.
    pub(super) fn forced(&self, choice: &Choice, is_meant: impl Fn(&[String]) -> bool) -> Option<String> {
        let mut lines: Vec<String> = self.text.split('\n').map(str::to_owned).collect();
        for branches in self.conditionals.iter().filter(|own| is_meant(&self.code[extent(own)])) {
            for (number, Branch { lines: Range { start, .. }, test, .. }) in branches.iter().enumerate() {
                let Some(is_taken) = test.as_ref().and_then(|(condition, value)| Some(choice.get(condition)? == value)) else { continue };
                // As a comment, the old condition takes its continued lines along.
                lines[*start].insert_str(0, &format!("#{} {} //", if number == 0 { "if" } else { "elif" }, u8::from(is_taken)));
            }
        }
        Some(lines.join("\n")).filter(|new| new != self.text)
    }
}

/// The lines from an `#if` up to its `#endif`.
pub(super) fn extent(branches: &[Branch]) -> Range<usize> {
    branches[0].lines.start..branches[branches.len() - 1].lines.end
}

/// A directive's name, and what follows that.
pub(super) fn directive(line: &str) -> Option<(&str, &str)> {
    let rest = line.trim_start_matches([' ', '\t', '\u{feff}']).strip_prefix('#')?.trim_start();
    Some(rest.split_at(rest.find(|letter: char| !letter.is_alphabetic()).unwrap_or(rest.len())))
}

/// All ways to test one macro are one condition.
fn condition(text: &str) -> (String, bool) {
    match Vec::from_iter(text.split([' ', '\t', '(', ')', '!']).filter(|part| !matches!(*part, "" | "defined")))[..] {
        [name] if name.chars().all(|letter| letter.is_alphanumeric() || letter == '_') => (name.to_owned(), !text.contains('!')),
        _ => (text.split_whitespace().collect(), true),
    }
}

fn code(text: &str) -> Vec<String> {
    let (mut lines, mut first, mut closer) = (Vec::<String>::new(), 0, None);
    for line in text.lines() {
        lines.push(String::new());
        let mut rest = line.strip_suffix('\\').unwrap_or(line);
        while let Some(letter) = rest.chars().next() {
            let opener = [("/*", "*/"), ("//", "\n"), ("\"", "\""), ("'", "'")].into_iter().find(|(own, _)| rest.starts_with(own));
            let length;
            (closer, length) = match (closer, opener) {
                (Some(end), _) if rest.starts_with(end) => (None, end.len()),
                (Some("\"" | "'"), _) if letter == '\\' => (closer, rest.ceil_char_boundary(2)),
                (Some(_), _) => (closer, letter.len_utf8()),
                (None, Some((start, end))) => (Some(end), start.len()),
                (None, None) => {
                    lines[first].push(letter);
                    (None, letter.len_utf8())
                }
            };
            rest = &rest[length..];
        }
        if !line.ends_with('\\') {
            (first, closer) = (lines.len(), closer.filter(|end| *end == "*/"));
        }
    }
    lines
}

#[cfg(test)]
mod tests;
