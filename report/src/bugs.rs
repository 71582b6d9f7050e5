//! Bugs as reports tell them: the accesses that matter, and the verified patch or the reason why there is none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use model::ids::LockId;
use proposer::change::unified;
pub use proposer::{Change, Frame, Involved};
use serde::{Deserialize, Serialize};

use crate::input::Finding;

/// The width of a commit message.
const COLUMNS: usize = 72;

/// What a report shows beyond its [`Subject`](crate::Subject).
#[derive(Clone, Debug, Default)]
pub struct Diagnosed {
    /// In the order in which their patches apply.
    pub bugs: Vec<Bug>,
    /// The locks of the plan that are no repairs.
    pub precautions: BTreeSet<LockId>,
    /// The folder that paths in patches are relative to.
    pub root: PathBuf,
    /// What a suite has shown that fails no test.
    pub listed: Vec<Listed>,
    /// What production has logged.
    pub collisions: Vec<Collided>,
    /// The bugs that any command has found.
    pub ledger: Vec<Entry>,
    /// The failures of `atomfix test`.
    pub tested: Vec<Finding>,
    /// What `profile` did not finish, a sentence each.
    pub cut_short: Vec<String>,
    /// How each lock works, and why it exists.
    pub described: BTreeMap<LockId, [String; 2]>,
    /// The predicted cost of the locks that cannot pause.
    pub repairs_ns: Option<u64>,
}

/// A bug, and what the plan does about it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Entry {
    pub standing: Standing,
    pub failure: String,
    pub evidence: &'static str,
    pub lock: Option<String>,
}

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Standing {
    Open,
    Precaution,
    /// No lock is known to stand against it, but a search of the hardened build does not find it.
    Absent,
    Repaired,
}

/// Two threads that met at a precaution of a hardened program.
#[derive(Clone, Debug, Serialize)]
pub struct Collided {
    /// That of the access which saw it.
    pub place: String,
    pub title: String,
    /// The entry of `atomfix.toml` that declares it deliberate, unless there is one.
    pub rule: Option<String>,
}

/// A data race, a lock-order inversion or a warning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Listed {
    /// Its kind as the name of a SARIF rule, and in words.
    pub rule: [&'static str; 2],
    pub title: String,
    /// The source positions that are involved. Never empty.
    pub places: Vec<String>,
}

/// The cause of a failure.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Bug {
    /// The kind of the failure.
    pub kind: String,
    /// Where it fails.
    pub location: String,
    /// The accesses that cause it, in the order of the failing execution.
    pub accesses: Vec<Involved>,
    /// Its patch, if one was looked for and found.
    pub patch: Option<Verified>,
    /// Why a search found none.
    pub reasons: Vec<String>,
    /// The patches that were tried for it, in order.
    #[serde(default)]
    pub candidates: Vec<Verdict>,
    /// All uses of the data that its accesses write, in the sources with the patches of the earlier bugs.
    #[serde(default)]
    pub uses: Vec<judge::Use>,
}

/// What became of a candidate patch.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Verdict {
    /// The subject of its commit message.
    pub title: String,
    /// Empty if it was verified.
    pub refusals: Vec<judge::Refusal>,
    /// The files that it edits.
    #[serde(default)]
    pub changes: Vec<Change>,
}

/// What the judgment of a patch has covered.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Shown {
    /// What ran with the patch.
    pub clients: Vec<Client>,
    /// The clients that did not, each with the reason.
    pub left_out: Vec<String>,
    /// The changed lines that some client ran.
    pub lines_run: Vec<judge::Line>,
    /// The other changed lines that have code.
    pub lines_not_run: Vec<judge::Line>,
    /// Unchanged functions that look like a patched one.
    pub lookalikes: Vec<judge::Line>,
    /// What may be wrong, and refuses nothing.
    pub warnings: Vec<judge::Refusal>,
}

/// A test, or the scenarios of a type.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Client {
    /// Which of those it is.
    pub kind: ClientKind,
    /// The name of the test or the type.
    pub name: String,
    /// The schedules of a test, or the number of scenarios.
    pub runs: u64,
}

/// The kinds of [`Client`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientKind {
    /// The test that shows the bug.
    Test,
    /// Another test of the project.
    OtherTest,
    /// Generated scenarios on one thread.
    Sequential,
    /// Generated scenarios on several threads.
    Concurrent,
    /// Pairs of the tests' calls.
    Overlapped,
}

/// A patch that compiles, and with which exploration no longer finds the failure.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Verified {
    /// The subject of its commit message.
    pub title: String,
    /// The paragraphs of that message.
    pub paragraphs: Vec<String>,
    /// What was explored with it.
    pub verification: String,
    /// The files that it edits.
    pub changes: Vec<Change>,
    /// What its judgment has covered. A patch of memory orders has none.
    #[serde(default)]
    pub shown: Option<Shown>,
}

impl Client {
    #[must_use]
    pub fn new(kind: ClientKind, name: &str, runs: u64) -> Self {
        Self { kind, name: name.to_owned(), runs }
    }
}

impl Verdict {
    /// As [`Verified::diff`].
    #[must_use]
    pub fn diff(&self, root: &Path) -> String {
        diff(&self.changes, root)
    }
}

impl Bug {
    /// Whether it is the cause of a failure.
    pub(crate) fn is(&self, failure: &Finding) -> bool {
        self.kind == failure.kind.to_string() && self.location == failure.location
    }
}

impl Verified {
    /// For `patch -p1` or `git apply` in `root`.
    #[must_use]
    pub fn diff(&self, root: &Path) -> String {
        diff(&self.changes, root)
    }

    /// The commit message.
    #[must_use]
    pub fn message(&self) -> String {
        let paragraphs = self.paragraphs.iter().chain([&self.verification]).map(|paragraph| format!("\n{}\n", wrapped(paragraph)));
        format!("{}\n{}", self.title, paragraphs.collect::<String>())
    }
}

impl Diagnosed {
    /// Each patch after its commit message.
    #[must_use]
    pub fn patch_file(&self) -> String {
        let patches = self.bugs.iter().filter_map(|bug| bug.patch.as_ref());
        patches.map(|patch| format!("{}\n{}", patch.message(), patch.diff(&self.root))).collect::<Vec<_>>().join("\n")
    }
}

fn diff(changes: &[Change], root: &Path) -> String {
    changes.iter().map(|change| unified(&change.path_from(root), &change.old, &change.new)).collect()
}

/// No line begins as one of a diff does.
fn wrapped(paragraph: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in paragraph.split_whitespace() {
        match lines.last_mut().filter(|line| line.len() + word.len() < COLUMNS || word.starts_with(['+', '-', '*', '@'])) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    lines.join("\n")
}
