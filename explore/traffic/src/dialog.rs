//! The protocol by which the gate asks `atomfix` about clients, over a Unix socket. Each message ends with a zero byte.
//!
//! `atomfix` speaks first: the plans that have failed before, one on each line. Then the gate sends transcripts, each after the byte
//! of a [`Purpose`], and gets the byte of a [`Verdict`].

use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;

use crate::recording::{Event, What};

/// The variable that names the folder of the socket, and the socket's name there.
pub const ENV_FOLDER: &str = "ATOMFIX_CLIENTS";
pub const SOCKET: &str = "socket";

/// If this variable is set, it is a failure that a request and a copied one are both served as if each came first.
pub const ENV_SAME_ANSWERS: &str = "ATOMFIX_SAME_ANSWERS";

/// What the clients did and got in one execution.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transcript {
    /// Each event with the number of steps before it.
    pub events: Vec<(u64, Event)>,
    pub window: Range<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// It is that of the only execution, such as a replay.
    Show = 1,
    /// The test is to judge it.
    Judge,
    /// In place of a transcript comes the number of new sets of answers without a verdict so far. There is no reply.
    Unjudged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Accepted = 1,
    Rejected,
    /// The test does not make these requests at the same time.
    Impossible,
    /// The test has sent other bytes, or has not ended.
    Unknown,
}

impl fmt::Display for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN: usize = 72;
        let (verb, bytes): (_, &[u8]) = match self {
            Self::Connects(_) => ("connects", &[]),
            Self::Sends(_, bytes) => ("sends", bytes),
            Self::Closes(_) => ("disconnects", &[]),
            Self::Receives(_, bytes) => ("receives", bytes),
            Self::IsClosed(_) => ("is disconnected", &[]),
            Self::Signal(number) => return write!(f, "the test sends signal {number}"),
            Self::File(file) => return write!(f, "the test writes {}", file.path.escape_ascii()),
        };
        write!(f, "client {} {verb}", self.client().map_or(0, |client| client.0 + 1))?;
        match bytes.len() {
            0 => Ok(()),
            1..=SHOWN => write!(f, " \"{}\"", bytes.escape_ascii()),
            length => write!(
                f,
                " \"{}\" ... \"{}\" ({length} bytes)",
                bytes[..SHOWN / 2].escape_ascii(),
                bytes[length - SHOWN / 2..].escape_ascii()
            ),
        }
    }
}
