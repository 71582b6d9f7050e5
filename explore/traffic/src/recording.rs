//! The recorded input and output of one server process during a test.

use alloc::string::String;
use alloc::vec::Vec;

use crate::address::Endpoint;

/// A program's last argument begins with this if it names a recording. The gate removes it.
pub const ARGUMENT: &str = "--atomfix-clients=";

/// The limits of a recording: its requests, answers and files together, and its events.
pub const MOST_BYTES: usize = 64 << 20;
pub const MOST_EVENTS: usize = 20_000;

pub type Bytes = Vec<u8>;

/// A connection, or a sender of datagrams. It indexes [`Recording::clients`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Client(pub usize);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    pub server: Start,
    /// When the server started, in nanoseconds since 1970.
    pub date: u64,
    /// Whether its standard input was a pipe, which a server may read until it is to stop.
    pub has_open_input: bool,
    /// What the test had written by then.
    pub files: Vec<File>,
    /// The command that judges answers, if it can.
    pub judge: Option<Judge>,
    /// Why the server has not passed, even if no schedule fails.
    pub doubt: Option<Doubt>,
    /// Whether clients wait between their requests as long as they did.
    pub keeps_time: bool,
    /// The ports that the kernel chose for the server, in the order of its calls of `bind`.
    pub ports: Vec<u16>,
    /// The way from the started process to the *worker* that has accepted the first client: at each step, how many children the parent had
    /// forked before. It is empty if that process served by itself.
    pub worker: Vec<u8>,
    pub clients: Vec<Endpoint>,
    pub events: Vec<Event>,
    /// What the server asked of other servers.
    pub exchanges: Vec<Exchange>,
}

/// How a process starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Start {
    pub folder: Bytes,
    /// The program, and then its arguments.
    pub words: Vec<Bytes>,
    /// Those that atomfix itself does not have, as `NAME=VALUE`; and as `NAME` those that only atomfix has.
    pub variables: Vec<Bytes>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Judge {
    pub command: Start,
    /// How many processes of the server's program the command starts before this one.
    pub earlier: usize,
    /// How long the command took.
    pub nanoseconds: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    pub runs: Runs,
    /// For the user.
    pub why: String,
}

/// How the real runs of the command have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runs {
    /// At least one has passed.
    Passed,
    /// None has, and at least one has failed.
    Failed,
    /// The only one was ended at a limit.
    Unfinished,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    pub path: Bytes,
    /// As `stat` gives it, so it tells folders and links.
    pub mode: u32,
    /// Its user and group.
    pub owner: [u32; 2],
    /// The hash of the content that it takes the place of, or 0. A file with other content is the server's own, and stays.
    pub replaces: u64,
    pub content: Bytes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Nanoseconds since the event before.
    pub gap: u64,
    pub what: What,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum What {
    Connects(Client),
    Sends(Client, Bytes),
    /// It will send no more.
    Closes(Client),
    Receives(Client, Bytes),
    /// The server will send no more.
    IsClosed(Client),
    Signal(i32),
    File(File),
}

/// A request of the server's. It is empty for what a peer sends first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    pub peer: Endpoint,
    pub request: Bytes,
    pub answer: Bytes,
    /// Whether the peer then closes the connection.
    pub closes: bool,
}

impl What {
    #[must_use]
    pub fn client(&self) -> Option<Client> {
        match *self {
            Self::Connects(own) | Self::Sends(own, _) | Self::Closes(own) | Self::Receives(own, _) | Self::IsClosed(own) => Some(own),
            Self::Signal(_) | Self::File(_) => None,
        }
    }

    #[must_use]
    pub fn is_answer(&self) -> bool {
        matches!(self, Self::Receives(..) | Self::IsClosed(_))
    }

    /// Whether the server reacts to it.
    #[must_use]
    pub fn is_request(&self) -> bool {
        !self.is_answer() && !matches!(self, Self::File(_))
    }
}

impl Recording {
    /// The number of events before the signal that stops the server: the first that no bytes follow.
    #[must_use]
    pub fn before_stop(&self) -> usize {
        let last = self.events.iter().rposition(|event| matches!(event.what, What::Sends(..) | What::Connects(_))).unwrap_or(0);
        (last..self.events.len()).find(|&at| matches!(self.events[at].what, What::Signal(_))).unwrap_or(self.events.len())
    }

    /// The exchange that answers a request to a peer: the first equal one that is not `used`, or else the last. It is added to those.
    pub fn answer(&self, peer: &Endpoint, request: &[u8], used: &mut Vec<usize>) -> Option<&Exchange> {
        let equal = || (0..self.exchanges.len()).filter(|&at| self.exchanges[at].peer == *peer && self.exchanges[at].request == request);
        let at = equal().find(|at| !used.contains(at)).or_else(|| equal().next_back())?;
        used.push(at);
        Some(&self.exchanges[at])
    }
}
