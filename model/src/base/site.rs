//! What is static about a code location: where it stands in the source.
//!
//! Not here: what a site does (`program::NodeKind`) and what was seen of it (`profile::SiteEvidence`).

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

/// Headers below these folders are not the project's.
const SYSTEM: [&str; 3] = ["/usr/include/", "/usr/lib/", "/usr/local/include/"];
/// Nor are those of a toolchain under another prefix.
const TOOLCHAIN: [&str; 4] = ["/sysroot/usr/include/", "/include/c++/", "/lib/gcc/", "/lib/clang/"];

/// Whether a path is that of a header of the system or of the compiler.
#[must_use]
pub fn is_system_header(path: &str) -> bool {
    SYSTEM.iter().any(|folder| path.starts_with(folder)) || TOOLCHAIN.iter().any(|folder| path.contains(folder))
}

/// One source position. Absent debug information gives an empty `file` and line 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Position {
    /// The path as the compiler was given it.
    pub file: String,
    /// 1-based; 0 where unknown.
    pub line: u32,
    /// 1-based; 0 where unknown.
    pub column: u32,
    /// The function it stands in, as the source names it.
    pub function: String,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.file.as_str(), self.column) {
            ("", _) => f.write_str(if self.function.is_empty() { "?" } else { &self.function }),
            (file, 0) => write!(f, "{file}:{}", self.line),
            (file, column) => write!(f, "{file}:{}:{column}", self.line),
        }
    }
}

/// A site's source chain: the position itself first, then the calls through which it was inlined, innermost first.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Source(pub Vec<Position>);

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.first() {
            Some(position) => position.fmt(f),
            None => f.write_str("?"),
        }
    }
}
