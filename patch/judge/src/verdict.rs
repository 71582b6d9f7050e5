//! Why a patch is refused.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a verified patch must satisfy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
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
    /// The analysis can resolve what its lines do.
    NotJudged,
    /// Without other threads, the code gives the results that it gave before.
    Behavior,
}

/// A line of a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
pub struct Refusal {
    /// The rule.
    pub rule: Rule,
    /// What the patch does, as the rest of a sentence that begins with it.
    pub message: String,
    /// Where in the patched sources: the fault first, then the calls that lead to it.
    pub lines: Vec<Line>,
}

/// What speaks against a patch, by how certain it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// What the code proves.
    pub faults: Vec<Refusal>,
    /// What may be harmless or intended, unless a run shows otherwise.
    pub suspicions: Vec<Refusal>,
    /// What bears on the changed lines, and the analysis cannot resolve.
    pub unresolved: Vec<Refusal>,
}

/// One of [`Findings`].
pub(crate) enum Finding {
    Fault(Refusal),
    Unresolved(Refusal),
    Suspicion(Refusal),
}

impl Finding {
    pub(crate) fn refusal(self) -> Refusal {
        let (Self::Fault(refusal) | Self::Unresolved(refusal) | Self::Suspicion(refusal)) = self;
        refusal
    }
}

/// The first finding that is more than a suspicion, or else the first.
pub(crate) fn gravest(findings: impl IntoIterator<Item = Finding>) -> Option<Finding> {
    findings.into_iter().min_by_key(|finding| matches!(finding, Finding::Suspicion(_)))
}

impl Line {
    #[must_use]
    pub fn new(file: impl Into<String>, line: u32, function: impl Into<String>) -> Self {
        Self { file: file.into(), line, function: function.into() }
    }
}

impl Refusal {
    /// One without lines.
    #[must_use]
    pub fn new(rule: Rule, message: impl Into<String>) -> Self {
        Self { rule, message: message.into(), lines: Vec::new() }
    }

    pub(crate) fn proved_if(self, is_certain: bool) -> Finding {
        if is_certain { Finding::Fault(self) } else { Finding::Suspicion(self) }
    }

    #[must_use]
    pub fn at(self, lines: Vec<Line>) -> Self {
        Self { lines, ..self }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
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
