//! The typed messages of a result, which `atomfix` acts on.
//!
//! `FoundFailure::details` and `Found::remarks` are lists of strings in the released API, and their structs cannot gain a field. So a
//! message is two strings: a sentence that is only displayed, and a record that is only parsed. A record is U+001E, a keyword and fields:
//!
//! ```text
//! t1 freed it at s00112233445566aa
//! \u{1e}disposal t1 true s00112233445566aa
//! ```
//!
//! Checkpoints store records, so a keyword never changes its fields. A reader skips one that it does not know.

use alloc::format;
use alloc::string::{String, ToString};
use core::fmt;

use super::detail::{Detail, Disposal, Exited, ON_DESCRIPTOR, Racing, Remark};
use super::found::read_thread;
use super::setup::Driver;

/// ASCII's record separator.
const MARK: char = '\u{1e}';

/// A detail of a failure, or a remark on a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message<'a> {
    /// One of the two accesses of a data race.
    Access(Racing<'a>),
    /// The race is on a file descriptor.
    OnDescriptor,
    /// An operation that would exclude the race if its order were stronger.
    TooWeak(&'a str),
    /// A step of a replay, counted from 1, has missed a store.
    Missed { step: u64, what: &'a str },
    /// What ended the life of the object that is used.
    Disposal(Disposal),
    /// It was freed, by an unknown thread.
    Freed,
    /// The program, or its crash handler, has exited with this status.
    Exited(Exited),
    /// The driver that runs the executions from here on.
    Driver { driver: Driver, why: Option<&'a str> },
    /// What the C11 model cannot follow.
    Unfollowed(&'a str),
    /// So many data races may be ordered by prebuilt code.
    Unconfirmed(u64),
    /// The search that stands in for a schedule which is too long to store, as the `strategy` line of a schedule's file.
    Search(&'a str),
    /// A failure of the original build may return when this build's precautions pause.
    RestsOnPrecautions,
}

impl<'a> Message<'a> {
    /// Its sentence and its record.
    #[must_use]
    pub fn lines(self) -> [String; 2] {
        [self.to_string(), self.record()]
    }

    /// The line that [`messages`] reads.
    #[must_use]
    pub fn record(self) -> String {
        match self {
            Self::Access(Racing { thread, operation, site }) => format!("{MARK}access {thread} {site} {operation}"),
            Self::OnDescriptor => format!("{MARK}descriptor"),
            Self::TooWeak(what) => format!("{MARK}weak {what}"),
            Self::Missed { step, what } => format!("{MARK}missed {step} {what}"),
            Self::Disposal(Disposal { by, frees, site: Some(site) }) => format!("{MARK}disposal {by} {frees} {site}"),
            Self::Disposal(Disposal { by, frees, site: None }) => format!("{MARK}disposal {by} {frees}"),
            Self::Freed => format!("{MARK}freed"),
            Self::Exited(Exited(status)) => format!("{MARK}exited {status}"),
            Self::Driver { driver, why } => format!("{MARK}driver {} {}", driver.word(), why.unwrap_or_default()),
            Self::Unfollowed(what) => format!("{MARK}unfollowed {what}"),
            Self::Unconfirmed(count) => format!("{MARK}unconfirmed {count}"),
            Self::Search(search) => format!("{MARK}search {search}"),
            Self::RestsOnPrecautions => format!("{MARK}precautions"),
        }
    }

    fn from_record(line: &'a str) -> Option<Self> {
        let mut rest = line.strip_prefix(MARK)?;
        let mut next = || {
            let field;
            (field, rest) = rest.split_once(' ').unwrap_or((rest, ""));
            field
        };
        Some(match next() {
            "access" => Self::Access(Racing { thread: read_thread(next())?, site: next().parse().ok()?, operation: rest }),
            "descriptor" => Self::OnDescriptor,
            "weak" => Self::TooWeak(rest),
            "missed" => Self::Missed { step: next().parse().ok()?, what: rest },
            "disposal" => Self::Disposal(Disposal { by: read_thread(next())?, frees: next().parse().ok()?, site: rest.parse().ok() }),
            "freed" => Self::Freed,
            "exited" => Self::Exited(Exited(rest.parse().ok()?)),
            "driver" => Self::Driver { driver: Driver::from_word(next())?, why: (!rest.is_empty()).then_some(rest) },
            "unfollowed" => Self::Unfollowed(rest),
            "unconfirmed" => Self::Unconfirmed(rest.parse().ok()?),
            "search" => Self::Search(rest),
            "precautions" => Self::RestsOnPrecautions,
            _ => return None,
        })
    }
}

impl fmt::Display for Message<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Access(access) => access.fmt(f),
            Self::OnDescriptor => f.write_str(ON_DESCRIPTOR),
            Self::TooWeak(what) => Detail::TooWeak(what).fmt(f),
            Self::Missed { step, what } => Detail::Missed { step, what }.fmt(f),
            Self::Disposal(disposal) => disposal.fmt(f),
            Self::Freed => f.write_str("it was freed before"),
            Self::Exited(exited) => exited.fmt(f),
            Self::Driver { driver, why: Some(why) } => write!(f, "{}: {why}", Remark::Driver(driver.word())),
            Self::Driver { driver, why: None } => Remark::Driver(driver.word()).fmt(f),
            Self::Unfollowed(what) => Remark::Unfollowed(what).fmt(f),
            Self::Unconfirmed(count) => Remark::Unconfirmed(count).fmt(f),
            Self::Search(search) => write!(f, "the schedule is too long to store, so a replay repeats the search: {search}"),
            Self::RestsOnPrecautions => f.write_str("a failure may return when precautions pause"),
        }
    }
}

/// Whether a line is the record of a message.
#[must_use]
pub fn is_record(line: &str) -> bool {
    line.starts_with(MARK)
}

/// The messages among details or remarks.
pub fn messages(lines: &[String]) -> impl DoubleEndedIterator<Item = Message<'_>> {
    lines.iter().filter_map(|line| Message::from_record(line))
}

/// All lines but their records.
pub fn sentences(lines: &[String]) -> impl DoubleEndedIterator<Item = &String> {
    lines.iter().filter(|line| !is_record(line))
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use model::ids::{SiteKey, ThreadId};

    use super::*;
    use crate::protocol::found::Found;

    const STORED: [(Message<'static>, &str); 14] = [
        (
            Message::Access(Racing { thread: ThreadId(12), operation: "atomically reads", site: SiteKey(7) }),
            "access t12 s0000000000000007 atomically reads",
        ),
        (Message::OnDescriptor, "descriptor"),
        (Message::TooWeak("the load"), "weak the load"),
        (Message::Missed { step: 7, what: "t1 reads 0" }, "missed 7 t1 reads 0"),
        (Message::Disposal(Disposal { by: ThreadId(1), frees: true, site: Some(SiteKey(7)) }), "disposal t1 true s0000000000000007"),
        (Message::Disposal(Disposal { by: ThreadId(1), frees: false, site: None }), "disposal t1 false"),
        (Message::Freed, "freed"),
        (Message::Exited(Exited(77)), "exited 77"),
        (Message::Driver { driver: Driver::Fork, why: Some("asked for") }, "driver fork asked for"),
        (Message::Driver { driver: Driver::Restore, why: None }, "driver restore "),
        (Message::Unfollowed("two\nlines"), "unfollowed two\nlines"),
        (Message::Unconfirmed(3), "unconfirmed 3"),
        (Message::Search("pos seed=1"), "search pos seed=1"),
        (Message::RestsOnPrecautions, "precautions"),
    ];

    #[test]
    fn each_message_keeps_its_stored_form_and_reads_back() {
        for (message, record) in STORED {
            assert_eq!(message.record().strip_prefix(MARK), Some(record));
            let found = Found::from_text(&Found { remarks: message.lines().into(), ..Found::default() }.to_text());
            assert_eq!(Vec::from_iter(messages(&found.remarks)), [message]);
            assert_eq!(Vec::from_iter(sentences(&found.remarks)), [&message.to_string()]);
        }
    }

    #[test]
    fn neither_a_sentence_nor_an_unknown_or_damaged_record_is_a_message() {
        assert_eq!(messages(&STORED.map(|(message, _)| message.to_string())).next(), None);
        let odd = ["", "later 1", "access t1", "exited x"].map(|record| format!("{MARK}{record}"));
        assert_eq!((messages(&odd).next(), sentences(&odd).next()), (None, None));
    }
}
