//! What a caller may choose about a build by cargo.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

pub(super) use capture::rust::TARGET;

/// The command of cargo that selects what is built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Goal {
    /// `cargo build`.
    Build,
    /// `cargo test`, without doctests.
    Test,
}

/// The options of [`build`](super::build).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// What is built.
    pub goal: Goal,
    /// Where cargo runs. Absolute.
    pub folder: PathBuf,
    /// The `Cargo.toml`, if not the nearest one.
    pub manifest: Option<PathBuf>,
    /// Cargo's arguments that select packages, features and a profile.
    pub packages: Vec<String>,
    /// Cargo's arguments that select targets, such as `--lib`.
    pub targets: Vec<String>,
    /// The target triple, if not the configured one.
    pub triple: Option<String>,
    /// Whether a missing or outdated lock file is an error.
    pub locked: bool,
    /// Whether cargo must do without the network.
    pub offline: bool,
    /// Variables to set for cargo.
    pub variables: Vec<(String, String)>,
}

impl Options {
    /// The defaults of cargo in this folder.
    pub fn new(goal: Goal, folder: impl Into<PathBuf>) -> Self {
        Self {
            goal,
            folder: folder.into(),
            manifest: None,
            packages: Vec::new(),
            targets: Vec::new(),
            triple: None,
            locked: false,
            offline: false,
            variables: Vec::new(),
        }
    }

    /// A variable as cargo will see it, unless it is empty.
    pub(super) fn variable(&self, name: &str) -> Option<String> {
        let own = self.variables.iter().find(|(own, _)| own == name).map(|(_, value)| value.clone());
        own.or_else(|| std::env::var(name).ok()).filter(|value| !value.is_empty())
    }
}
