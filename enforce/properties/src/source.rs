//! Property files, places in them, and errors at those places.

use std::fmt;

/// A property file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// For messages.
    pub name: String,
    /// With `\n` as its line end.
    pub text: String,
}

/// A place in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Position {
    /// The file's name.
    pub file: String,
    /// From 1.
    pub line: usize,
    /// In characters, from 1.
    pub column: usize,
    /// The line around the place, and below it a caret.
    excerpt: String,
}

/// Why properties are refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// Where.
    pub position: Position,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub help: String,
}

/// A file in which the position of an offset is found in constant time.
#[derive(Debug)]
pub(crate) struct Indexed<'t> {
    name: &'t str,
    pub(crate) text: &'t str,
    /// The line and column of every `STRIDE`th byte.
    marks: Vec<(usize, usize)>,
}

const STRIDE: usize = 64;

impl<'t> Indexed<'t> {
    pub(crate) fn of(File { name, text }: &'t File) -> Self {
        let mut marks = vec![(1, 1)];
        text.as_bytes().chunks(STRIDE).for_each(|chunk| marks.push(advanced(marks[marks.len() - 1], chunk)));
        Self { name, text, marks }
    }
}

/// The line and column behind some UTF-8.
fn advanced(start: (usize, usize), bytes: &[u8]) -> (usize, usize) {
    let starts_character = |byte: u8| usize::from(byte & 0xc0 != 0x80);
    bytes.iter().fold(start, |(line, column), &byte| if byte == b'\n' { (line + 1, 1) } else { (line, column + starts_character(byte)) })
}

/// A piece of a file's text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span<'t> {
    pub(crate) file: &'t Indexed<'t>,
    pub(crate) offset: usize,
    pub(crate) text: &'t str,
}

impl Span<'_> {
    pub(crate) fn position(self) -> Position {
        const AROUND: usize = 100;
        let (before, after) = self.file.text.split_at(self.offset);
        let (line, column) = advanced(self.file.marks[self.offset / STRIDE], &before.as_bytes()[self.offset / STRIDE * STRIDE..]);
        let width = (column - 1).min(AROUND);
        let left = &before[before.char_indices().rev().take(width).last().map_or(before.len(), |(at, _)| at)..];
        let shown = left.chars().chain(after.chars().take(AROUND).take_while(|&c| c != '\n'));
        let shown: String = shown.map(|c| if c.is_control() { ' ' } else { c }).collect();
        Position { file: self.file.name.to_owned(), line, column, excerpt: format!("  | {shown}\n  | {}^", " ".repeat(width)) }
    }

    pub(crate) fn error(self, message: impl Into<String>, help: impl Into<String>) -> Error {
        Error { position: self.position(), message: message.into(), help: help.into() }
    }

    pub(crate) fn too_many(self, most: usize, things: &str) -> Error {
        self.error(format!("the limit of {most} {things} is exceeded"), "simplify the property, or split it into several")
    }

    /// The index of this name among the `known` names of a `kind`.
    pub(crate) fn among(self, known: &[&str], kind: &str) -> Result<usize, Error> {
        known.iter().position(|name| *name == self.text).ok_or_else(|| {
            let help = suggestion(self.text, known.iter().copied()).unwrap_or_else(|| format!("use one of: {}", known.join(", ")));
            self.error(format!("unknown {kind} `{}`", self.text), help)
        })
    }
}

/// The texts of names of one `kind`, which must differ and be `most` at most.
pub(crate) fn distinct<'t>(names: impl IntoIterator<Item = Span<'t>>, kind: &str, most: usize) -> Result<Vec<&'t str>, Error> {
    let mut found = Vec::new();
    for name in names {
        if found.contains(&name.text) {
            return Err(name.error(format!("`{}` appears twice among the {kind}", name.text), "rename or remove one of them"));
        }
        if found.len() == most {
            return Err(name.too_many(most, kind));
        }
        found.push(name.text);
    }
    Ok(found)
}

/// The texts of names that may repeat, each once.
pub(crate) fn unique<'t>(names: impl IntoIterator<Item = Span<'t>>, kind: &str, most: usize) -> Result<Vec<&'t str>, Error> {
    let mut seen = std::collections::BTreeSet::new();
    distinct(names.into_iter().filter(|name| seen.insert(name.text)), kind, most)
}

/// "did you mean ..?" with the known name that is closest to a wrong one, if any is close. A missing scope counts as one typo.
pub fn suggestion<'k>(wrong: &str, known: impl IntoIterator<Item = &'k str>) -> Option<String> {
    let typos = |name: &str| match wrong.strip_suffix('*') {
        Some(prefix) => strsim::osa_distance(prefix, name.get(..prefix.len()).unwrap_or(name)),
        None => strsim::osa_distance(&wrong.to_lowercase(), &name.to_lowercase()),
    };
    let distance = |name: &str| name.match_indices([':', '.']).map(|(at, _)| 1 + typos(&name[at + 1..])).fold(typos(name), usize::min);
    let (distance, name) = known.into_iter().filter(|_| wrong.len() < 200).map(|name| (distance(name), name)).min()?;
    (distance <= wrong.len().div_ceil(3)).then(|| format!("did you mean `{name}`?"))
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}\n{}", self.position, self.message, self.position.excerpt)
    }
}

impl std::error::Error for Error {}
