//! Reads TOML files that may be large, or junk.
//!
//! The parser allocates a hundred times the size of its input before it checks any key. So a large text is first checked in windows, split
//! before `[[table]]` headers. Each is prefixed with its enclosing keys and table so that it parses alone. Rejecting junk then takes only
//! the memory for one window.

use std::fmt;
use std::ops::Range;

use serde::de::DeserializeOwned;

/// The most text between the headers of two arrays of tables.
const WINDOW: usize = 1 << 20;
/// The most `{` and `.` in a window. Each may open a table, which takes over a kilobyte.
const MOST_TABLES: usize = 200_000;
/// The most characters that an error quotes on each side of its place.
const QUOTED: usize = 60;

/// Why a text is refused.
#[derive(Debug)]
pub(crate) struct Mistake {
    /// From 1; `None` if it is about the whole text.
    pub(crate) line: Option<usize>,
    pub(crate) what: String,
}

impl Mistake {
    /// Quotes the line, with what a word processor or a web page may have put there made visible.
    fn at(text: &str, offset: usize, what: &str) -> Self {
        let (before, after) = text.split_at(text.floor_char_boundary(offset));
        let mut left: Vec<char> = before.chars().rev().take(QUOTED).take_while(|&c| c != '\n').collect();
        left.reverse();
        let right: Vec<char> = after.lines().next().unwrap_or_default().chars().take(QUOTED).collect();
        let shown = |&c: &char| match c {
            '\t' => " ".to_owned(),
            _ if c.is_alphanumeric() || (c.is_ascii() && !c.is_control()) => c.to_string(),
            _ => format!("<U+{:04X}>", u32::from(c)),
        };
        let [left, right] = [left, right].map(|part| part.iter().map(shown).collect::<String>());
        let what = format!("{what:.400}\n  | {left}{right}\n  | {}^", " ".repeat(left.chars().count()));
        Self { line: Some(1 + before.bytes().filter(|&byte| byte == b'\n').count()), what }
    }

    /// `FILE:LINE: WHAT`.
    pub(crate) fn in_file(&self, name: impl fmt::Display) -> String {
        format!("{name}{}: {}", self.line.map(|line| format!(":{line}")).unwrap_or_default(), self.what)
    }
}

/// Reads a text that is known to be small.
pub(crate) fn parse<T: DeserializeOwned>(text: &str) -> Result<T, Mistake> {
    if text.len() <= WINDOW {
        refuse_dense(text, 0..text.len())?;
    }
    parse_pieces(text, std::slice::from_ref(&(0..text.len())))
}

/// Reads a text of any size. `check` sees each window of a large one, and then the whole.
pub(crate) fn parse_large<T: DeserializeOwned>(text: &str, check: impl Fn(&T) -> Result<(), String>) -> Result<T, Mistake> {
    let checked = |value: T| check(&value).map(|()| value).map_err(|what| Mistake { line: None, what });
    let (mut start, mut keys, mut outer) = (0, 0..0, 0..0);
    while text.len() > WINDOW && start < text.len() {
        let all = headers(text, start);
        let end = match all.iter().rfind(|header| header.is_outer && header.at > start).or(all.last()) {
            _ if text.len() - start <= WINDOW => text.len(),
            Some(header) if header.at > start => header.at,
            _ => return Err(Mistake::at(text, start, "more than the limit of 1 MiB follows without a `[[table]]`")),
        };
        let context = if all.first().is_some_and(|header| header.is_outer) { 0..0 } else { outer.clone() };
        refuse_dense(text, start..end)?;
        checked(parse_pieces(text, &[keys.clone(), context, start..end])?)?;
        if start == 0 {
            keys = 0..all.first().map_or(0, |header| header.at);
        }
        if let Some(last) = all.iter().rposition(|header| header.is_outer && header.at < end) {
            outer = all[last].at..all.get(last + 1).map_or(end, |next| next.at);
        }
        start = end;
    }
    checked(parse(text)?)
}

fn refuse_dense(text: &str, window: Range<usize>) -> Result<(), Mistake> {
    let Some(at) = window.filter(|&at| matches!(text.as_bytes()[at], b'{' | b'.')).nth(MOST_TABLES) else { return Ok(()) };
    Err(Mistake::at(text, at, &format!("more than the limit of {MOST_TABLES} dots and braces within 1 MiB")))
}

/// A line `[[name]]` or `[[name.inner]]`.
struct Header {
    at: usize,
    is_outer: bool,
}

/// The headers of the window that starts at a line.
fn headers(text: &str, start: usize) -> Vec<Header> {
    let (mut at, mut found) = (start, Vec::new());
    for line in text[start..text.floor_char_boundary(start + WINDOW)].split_inclusive('\n') {
        if let Some((name, _)) = line.trim_start().strip_prefix("[[").and_then(|rest| rest.split_once("]]")) {
            found.push(Header { at, is_outer: !name.contains('.') });
        }
        at += line.len();
    }
    found
}

fn parse_pieces<T: DeserializeOwned>(text: &str, pieces: &[Range<usize>]) -> Result<T, Mistake> {
    let joined;
    let read = if let [whole] = pieces {
        &text[whole.clone()]
    } else {
        joined = pieces.iter().map(|piece| &text[piece.clone()]).collect::<String>();
        &joined
    };
    toml::from_str(read).map_err(|error| {
        let offset = pieces.iter().cloned().flatten().nth(error.span().map_or(0, |span| span.start));
        Mistake::at(text, offset.unwrap_or(text.len()), error.message())
    })
}

#[cfg(test)]
mod tests;
