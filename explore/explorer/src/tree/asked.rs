//! What one part of a divided DPOR search asks to have explored outside its own subtree.

use alloc::string::String;
use core::fmt::Write;

use super::forest::{self, Forest, Written};

/// What a part asks others for: sequences at one of the steps that it begins with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// In place of which step, from 0.
    pub(crate) level: usize,
    /// The sequences.
    pub(crate) sequences: Forest,
}

impl Asked {
    /// Appends the text form.
    pub fn write(&self, text: &mut String) {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "asked {}", self.level);
        self.sequences.write(text, "plan", &mut Written::default());
        text.push_str("end\n");
    }

    /// Reads the text form, whose first line has lost its first word, up to `end`; `None` when it is not one.
    #[must_use]
    pub fn read<'a>(first: &str, lines: &mut impl Iterator<Item = &'a str>) -> Option<Self> {
        let (mut sequences, mut read) = (Forest::default(), forest::Read::default());
        for line in lines.take_while(|line| *line != "end") {
            sequences.read_line(line.strip_prefix("plan ")?, &mut read)?;
        }
        Some(Self { level: first.parse().ok()?, sequences })
    }
}
