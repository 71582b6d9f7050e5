//! The error of every stage.

use std::fmt;

use capture::CaptureError;
use model::pass::PassError;
use profiler::ProfileError;

/// Where the fault lies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// Wrong options or input.
    Usage,
    /// A tool is missing or failed.
    Toolchain,
    /// A bug in atomfix.
    Internal,
}

/// Why a stage stopped: what and where, why, and what to do next.
#[derive(Clone, Debug)]
pub struct Failure {
    /// Where the fault lies.
    pub cause: Cause,
    /// What went wrong, and where.
    pub what: String,
    /// What the user can do about it.
    pub next: String,
}

impl Failure {
    /// Wrong usage or input.
    pub fn usage(what: impl Into<String>, next: impl Into<String>) -> Self {
        Self { cause: Cause::Usage, what: what.into(), next: next.into() }
    }

    /// A bug in atomfix.
    pub(crate) fn internal(what: impl Into<String>) -> Self {
        Self { cause: Cause::Internal, what: what.into(), next: String::new() }
    }

    /// A missing or failing tool.
    pub fn toolchain(what: impl Into<String>, next: impl Into<String>) -> Self {
        Self { cause: Cause::Toolchain, what: what.into(), next: next.into() }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        if !self.next.is_empty() {
            write!(f, "\n  help: {}", self.next)?;
        }
        Ok(())
    }
}

impl std::error::Error for Failure {}

impl From<CaptureError> for Failure {
    fn from(error: CaptureError) -> Self {
        if let CaptureError::NotRecorded { path } = &error
            && capture::is_hardened(path)
        {
            let what = format!("{}: a stripped hardened program, which no longer holds its link record", path.display());
            return Self::usage(
                what,
                "name the unstripped file (a package has it in BUILD/build-tree.atomfix/installed), or run `atomfix harden` again",
            );
        }
        let (what, next) = (error.to_string(), error.help());
        if error.is_toolchain() { Self::toolchain(what, next) } else { Self::usage(what, next) }
    }
}

impl From<PassError> for Failure {
    fn from(error: PassError) -> Self {
        let cause = match &error {
            PassError::Unreadable { .. } => Cause::Toolchain,
            PassError::UnknownNode { .. } | PassError::UnknownEdge { .. } | PassError::Unplaceable { .. } | PassError::Refused { .. } => {
                Cause::Usage
            }
            PassError::Invalid { .. } | PassError::Internal { .. } => Cause::Internal,
        };
        let next = match cause {
            Cause::Usage => "undo the edit of the plan, or write it anew with `atomfix infer`",
            Cause::Toolchain => "`atomfix doctor` checks the toolchain",
            // The caller says what to do about a bug.
            _ => "",
        };
        Self { cause, what: error.to_string(), next: next.to_owned() }
    }
}

impl From<ProfileError> for Failure {
    fn from(error: ProfileError) -> Self {
        let next = match &error {
            ProfileError::Start { .. } => "check that the program is there and may be executed",
            ProfileError::Read { .. } | ProfileError::Write { .. } => "make it accessible, or free some space, and run this again",
            ProfileError::NoRoom { .. } => "free some space on the disk, or raise the limit on the size of files, and run this again",
            ProfileError::Recording { .. } => "run this again; if it happens again, please report it",
            ProfileError::Symbols { .. } => "`atomfix doctor` checks the toolchain",
            ProfileError::Journal { .. } => "check that the original program is in place, then delete the journal",
            ProfileError::Swapped { .. } => "wait until it has ended",
            ProfileError::Control { .. } => "Linux 5.3 or later is needed",
        };
        Self::usage(error.to_string(), next)
    }
}

impl From<properties::Error> for Failure {
    fn from(error: properties::Error) -> Self {
        Self::usage(error.to_string(), error.help)
    }
}
