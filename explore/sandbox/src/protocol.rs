//! What the gate asks of the sandbox's first process, the keeper. A request is one byte on a socket, and its [`Answer`] is another.

/// The variable that is set for a program in the sandbox.
pub const ENV_INSIDE: &str = "ATOMFIX_IN_SANDBOX";
/// The variable that sets how many mebibytes of files the sandbox holds.
pub const ENV_SIZE: &str = "ATOMFIX_SANDBOX_MIB";

/// A question in place of a [`Request`]. Its answer is 1 if a file was changed under only one of its hard links, and otherwise 0.
pub const HAS_SPLIT_LINK: u8 = u8::MAX;

/// A request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Request {
    /// Executions will be forks of the program. Each is to find the files that its constructors have written.
    BeginForks,
    /// Executions will start the program again. What its constructors have written is dropped.
    BeginStarts,
    /// An execution has come to its end. Its files, processes and IPC objects are dropped.
    Ended,
    /// The same for one that was cut short, whose files say nothing about a plain run.
    Cut,
    /// Threads are about to be created between two executions. Until the next `Cut`, they take no ID that an execution needs.
    Aside,
    /// The answer is followed by the [digest](crate::digest) of the files that the execution has changed, in 8 bytes.
    Digest,
}

/// An answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Answer {
    /// It is done.
    Done,
    /// It could not be done.
    Failed,
}

impl Request {
    #[cfg(feature = "host")]
    pub(crate) fn from_byte(byte: u8) -> Option<Self> {
        [Self::BeginForks, Self::BeginStarts, Self::Ended, Self::Cut, Self::Aside, Self::Digest].into_iter().find(|&one| one as u8 == byte)
    }
}
