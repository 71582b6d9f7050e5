//! Why a patch is refused.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a verified patch must satisfy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Rule {
    /// It compiles and links with the project's flags, and keeps alignments, linkage and attributes.
    Declarations,
    /// It edits the code that owns the data, and no mere caller.
    Owner,
    /// No callback, destructor of a client's type, wait or join newly runs under a mutex.
    ForeignCode,
    /// It adds no cycle and no relock, leaves no path locked, and locks no mutex that is not initialized.
    Order,
    /// Calls that could overlap still can.
    Concurrency,
    /// Every access to the data that it protects holds the mutex.
    Coverage,
    /// The failure is gone, and none is new.
    Failure,
    /// The project's other tests still pass.
    OtherClients,
}

/// A line of a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Line {
    /// As the compiler names it.
    pub file: String,
    /// Counted from 1.
    pub line: u32,
    /// As the source names it.
    pub function: String,
}

/// A rule that a patch breaks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Refusal {
    /// The rule.
    pub rule: Rule,
    /// What the patch does, as the rest of a sentence that begins with it.
    pub message: String,
    /// Where in the patched sources: the fault first, then the calls that lead to it.
    pub lines: Vec<Line>,
}

impl Refusal {
    /// One without lines.
    #[must_use]
    pub fn new(rule: Rule, message: impl Into<String>) -> Self {
        Self { rule, message: message.into(), lines: Vec::new() }
    }

    pub(crate) fn at(self, lines: Vec<Line>) -> Self {
        Self { lines, ..self }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Declarations => "declarations",
            Self::Owner => "owner",
            Self::ForeignCode => "foreign-code",
            Self::Order => "order",
            Self::Concurrency => "concurrency",
            Self::Coverage => "coverage",
            Self::Failure => "failure",
            Self::OtherClients => "other-clients",
        })
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{} ({})", self.file, self.line, self.function)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.lines.first().map_or(Ok(()), |line| write!(f, " at {}:{}", line.file, line.line))
    }
}
