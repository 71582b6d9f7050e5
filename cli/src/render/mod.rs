//! The results of `driver` as text, one file for each command.

pub(crate) mod check;
pub(crate) mod harden;
pub(crate) mod infer;
pub(crate) mod profile;
pub(crate) mod replay;

/// How much to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// The verdict and about a screen of explanation.
    Brief,
    /// Everything (`-v`).
    Full,
}
