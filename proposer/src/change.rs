//! Source files, and what a patch makes of them.

use std::path::Path;

use serde::{Deserialize, Serialize};
use similar::{ChangeTag, TextDiff};

/// A source file.
#[derive(Clone, Debug)]
pub struct SourceFile {
    /// Relative to the top of the project; absolute if it is not part of it.
    pub path: String,
    /// Its content, byte for byte.
    pub text: String,
}

/// One file before and after a patch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Change {
    /// Absolute.
    pub path: String,
    /// Its text before.
    pub old: String,
    /// Its text after.
    pub new: String,
}

impl Change {
    /// `path` is absolute.
    #[must_use]
    pub fn new(path: String, old: String, new: String) -> Self {
        Self { path, old, new }
    }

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
