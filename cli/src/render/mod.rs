//! The results of `driver` as text, one file for each command.

pub(crate) mod api;
pub(crate) mod bugs;
pub(crate) mod check;
pub(crate) mod coverage;
pub(crate) mod enforce;
mod excerpt;
mod failure;
pub(crate) mod fix;
pub(crate) mod fuzzed;
mod gains;
pub(crate) mod harden;
pub(crate) mod infer;
pub(crate) mod json;
pub(crate) mod load;
pub(crate) mod migrate;
mod overlapped;
pub(crate) mod paths;
pub(crate) mod profile;
mod recorded;
pub(crate) mod replay;
pub(crate) mod report;
pub(crate) mod summary;
pub(crate) mod test;
pub(crate) mod tried;

/// How much to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// The result, and about a screen to explain a failure.
    Brief,
    /// Everything (`-v`).
    Full,
}

impl Detail {
    /// How many items of a list to print, of which the brief form has room for `brief`.
    fn room(self, brief: usize) -> usize {
        if self == Self::Full { usize::MAX } else { brief }
    }
}
