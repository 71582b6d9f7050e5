//! Source files, and what a patch makes of them.
//!
//! Mechanisms copy expressions and comments into new code as strings, so a text must carry every byte of its file: see [`decode`].

use std::ops::Range;
use std::path::Path;

use serde::{Deserialize, Serialize};
use similar::{ChangeTag, TextDiff};

/// A byte that is not UTF-8 stands in a text as the private-use character with this number added.
const ESCAPE: u32 = 0x10_ff00;

/// A source file.
#[derive(Clone, Debug)]
pub struct SourceFile {
    /// Relative to the top of the project; absolute if it is not part of it.
    pub path: String,
    /// Its content; see [`decode`].
    pub text: String,
}

/// One file before and after a patch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// Absolute.
    pub path: String,
    /// Its text before.
    pub old: String,
    /// Its text after.
    pub new: String,
}

impl Change {
    /// Its path below a folder; absolute if it lies elsewhere.
    #[must_use]
    pub fn path_from(&self, root: &Path) -> String {
        Path::new(&self.path).strip_prefix(root).map_or_else(|_| self.path.clone(), |path| path.display().to_string())
    }

    pub(crate) fn added_lines(&self) -> usize {
        TextDiff::from_lines(&self.old, &self.new).iter_all_changes().filter(|line| line.tag() == ChangeTag::Insert).count()
    }
}

/// The unified diff between two contents of a file.
#[must_use]
pub fn unified(path: &str, old: &str, new: &str) -> String {
    // A tab ends a name that has blanks.
    let end = if path.contains(' ') { "\t" } else { "" };
    TextDiff::from_lines(old, new).unified_diff().header(&format!("a/{path}{end}"), &format!("b/{path}{end}")).to_string()
}

/// A text with some ranges replaced, in this order and with its own line ends. An edit that begins before the end of the last is left out.
#[must_use]
pub fn spliced(old: &str, edits: &[(Range<usize>, String)]) -> String {
    let (mut new, mut done, line_end) = (String::new(), 0, if old.contains("\r\n") { "\r\n" } else { "\n" });
    for (bytes, text) in edits {
        if let Some(kept) = old.get(done..bytes.start) {
            new.extend([kept, &text.replace("\r\n", "\n").replace('\n', line_end)]);
            done = bytes.end;
        }
    }
    new + &old[done..]
}

/// The text of a file in any encoding that extends ASCII. [`encode`] gives the same bytes back.
#[must_use]
pub fn decode(bytes: &[u8]) -> String {
    let (mut text, escape) = (String::with_capacity(bytes.len()), |byte: &u8| char::from_u32(ESCAPE + u32::from(*byte)));
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match escaped(letter) {
                Some(_) => text.extend(letter.to_string().as_bytes().iter().filter_map(escape)),
                None => text.push(letter),
            }
        }
        text.extend(chunk.invalid().iter().filter_map(escape));
    }
    text
}

/// The bytes to write for a text that comes from [`decode`], or has parts of one.
#[must_use]
pub fn encode(text: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(text.len());
    for letter in text.chars() {
        match escaped(letter) {
            Some(byte) => bytes.push(byte),
            None => bytes.extend(letter.encode_utf8(&mut [0; 4]).bytes()),
        }
    }
    bytes
}

/// The byte that a character stands for.
pub(crate) fn escaped(letter: char) -> Option<u8> {
    u8::try_from(u32::from(letter).checked_sub(ESCAPE)?).ok().filter(|byte| !byte.is_ascii())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_bytes_come_back_and_utf8_stays_readable() {
        for bytes in [&b"Gr\xf6\xdfe"[..], "Größe".as_bytes(), "\u{10fff6}".as_bytes(), b"\xf4\x8f"] {
            assert_eq!(encode(&decode(bytes)), bytes);
        }
        assert_eq!(decode("Größe".as_bytes()), "Größe");
    }
}
