//! Hardening in a package build: [`export`] keeps what was learned about a build tree, and [`harden_installed`] hardens what that has installed.

mod export;
mod installed;
mod replace;

pub use export::{Exported, export};
pub use installed::{Installed, InstalledFile, harden_installed};
