//! Exit codes, documented in `--help` and in `docs/reference.md`.

use std::process::ExitCode;

use driver::Cause;

/// How `atomfix` ends. `cc` and `c++` are the exception: they return the compiler's own status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Exit {
    /// Done; nothing found.
    Clean = 0,
    /// A failure was found in the build that was named.
    Found = 1,
    /// Wrong usage or input, all profiling runs failed included.
    Usage = 2,
    /// The toolchain is missing or failed.
    Toolchain = 3,
    /// Nothing found, but an execution hung or no schedule ran to its end; or the search is incomplete and `--require-complete` was given.
    /// Also if a server's test has not passed, or has not judged its answers.
    Incomplete = 4,
    /// Nothing found until the user wanted it to end: what a shell says of Ctrl-C.
    Interrupted = 130,
    /// A bug in atomfix.
    Internal = 70,
}

impl Exit {
    /// There is no success while a server's test leaves a doubt. This prints it.
    pub(crate) fn unless(self, doubt: Option<&str>) -> Self {
        let Some(why) = doubt.filter(|_| self == Self::Clean) else { return self };
        eprintln!("atomfix: exit code 4: {}", why.replace(char::is_control, " "));
        Self::Incomplete
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

impl From<Cause> for Exit {
    fn from(cause: Cause) -> Self {
        match cause {
            Cause::Usage => Self::Usage,
            Cause::Toolchain => Self::Toolchain,
            Cause::Internal => Self::Internal,
        }
    }
}
