//! The accesses that explain a bug, as reports show them.

use serde::{Deserialize, Serialize};

/// An access that is part of a bug.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Involved {
    /// The thread that makes it.
    pub thread: u32,
    /// `reads queue->head`.
    pub action: String,
    /// The variable or field, with the class of the method that accesses it; empty if it is not known.
    #[serde(default)]
    pub data: String,
    /// Innermost first; never empty.
    pub stack: Vec<Frame>,
    /// Where the thread took each mutex that it holds.
    pub locked_at: Vec<String>,
}

/// One function on a call stack.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Frame {
    /// Its name.
    pub function: String,
    /// `FILE:LINE`, or `?`.
    pub place: String,
    /// That line; empty if it is not known.
    pub code: String,
}
