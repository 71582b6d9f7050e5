//! The details of a failure and the remarks on a search, and their lines in a result's text.
//!
//! A message has a sentence for people, a record for `atomfix`, or both. A record is U+001E, a keyword and fields:
//!
//! ```text
//! t1 freed it at s00112233445566aa
//! \u{1e}disposal t1 true s00112233445566aa
//! ```
//!
//! Checkpoints store these lines, so a keyword never changes its fields. A reader skips one that it does not know.

use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use model::ids::SiteKey;

use super::detail::{Disposal, Dropped, Exited, Racing, Stack, TaskAct, TaskStep, Timer};
use super::found::read_thread;
use super::setup::Driver;
use super::warning::{KINDS, Warning};

/// ASCII's record separator.
const MARK: char = '\u{1e}';
/// The start of the one record that has no mark. It is always a remark.
const PREBUILT: &str = "prebuilt ";

/// A detail of a failure, or a remark on a search. Its words name sites by their keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Words that are only displayed.
    Text(String),
    /// One of the two accesses of a data race.
    Access(Racing),
    /// The stack of one of them, if the run was asked for that.
    Stack(Stack),
    /// The race is on a file descriptor.
    OnDescriptor,
    /// An operation that would exclude the race if its order were stronger.
    TooWeak(String),
    /// A step of a replay, counted from 1, has missed a store.
    Missed { step: u64, what: String },
    /// What ended the life of the object that is used.
    Disposal(Disposal),
    /// It was freed, by an unknown thread.
    Freed,
    /// The program, or its crash handler, has exited with this status.
    Exited(Exited),
    /// The driver that runs the executions from here on.
    Driver { driver: Driver, why: Option<String> },
    /// What the C11 model cannot follow.
    Unfollowed(String),
    /// So many data races may be ordered by prebuilt code.
    Unconfirmed(u64),
    /// The path of a loaded library that has no hooks.
    Prebuilt(String),
    /// A sleep or a timeout of a replay has ended.
    Timer(Timer),
    /// An async task of a replay has taken a step.
    Task(TaskStep),
    /// It has given up a future.
    Dropped(Dropped),
    /// A wrong call that the C library lets pass.
    Warning(Warning),
    /// The search that stands in for a schedule which is too long to store, as the `strategy` line of a schedule's file.
    Search(String),
    /// A failure of the original build may return when this build's precautions pause.
    RestsOnPrecautions,
}

impl Message {
    /// What it says to people, if it is for them.
    #[must_use]
    pub fn sentence(&self) -> Option<String> {
        Some(match self {
            Self::Text(text) => text.clone(),
            Self::Access(Racing { thread, operation, site }) => format!("{thread} {operation} at {site}"),
            Self::OnDescriptor => "the race is on a file descriptor: closing it counts as a write, and any other use as a read".into(),
            Self::TooWeak(what) => format!("memory order too weak: {what}"),
            Self::Missed { step, what } => format!("step {step}: {what}"),
            Self::Disposal(Disposal { by, frees, site }) => {
                format!("{by} {} it{}", if *frees { "freed" } else { "destroyed" }, each_after(" at ", site))
            }
            Self::Freed => "it was freed before".into(),
            Self::Driver { driver, why } => format!("driver {}{}", driver.word(), each_after(": ", why)),
            Self::Unfollowed(what) => {
                format!("the memory model cannot follow {what} and treats what comes after it as sequentially consistent")
            }
            Self::Unconfirmed(count) => {
                format!("possible data races that prebuilt code may order, and whose accesses no schedule brought together: {count}")
            }
            Self::Search(search) => format!("the schedule is too long to store, so a replay repeats the search: {search}"),
            _ => return None,
        })
    }

    /// Its sentence and its record.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        self.sentence().into_iter().chain(self.record())
    }

    /// Adds a line of details. A record takes the place of its sentence, which came before it.
    pub(super) fn read_detail(messages: &mut Vec<Self>, line: String) {
        let Some(record) = line.strip_prefix(MARK) else { return messages.push(Self::Text(line)) };
        let Some(message) = Self::from_record(record) else { return };
        match message.sentence().map(Self::Text).and_then(|text| messages.iter().rposition(|own| *own == text)) {
            Some(at) => messages[at] = message,
            None => messages.push(message),
        }
    }

    /// The same for a line of remarks.
    pub(super) fn read_remark(messages: &mut Vec<Self>, line: String) {
        match line.strip_prefix(PREBUILT) {
            Some(path) => messages.push(Self::Prebuilt(path.into())),
            None => Self::read_detail(messages, line),
        }
    }

    fn record(&self) -> Option<String> {
        let or_none = |site: &Option<SiteKey>| site.map_or_else(|| "-".into(), |site| site.to_string());
        Some(match self {
            Self::Text(_) => return None,
            Self::Access(Racing { thread, operation, site }) => format!("{MARK}access {thread} {site} {operation}"),
            Self::Stack(Stack(sites)) => format!("{MARK}stack{}", each_after(" ", sites)),
            Self::OnDescriptor => format!("{MARK}descriptor"),
            Self::TooWeak(what) => format!("{MARK}weak {what}"),
            Self::Missed { step, what } => format!("{MARK}missed {step} {what}"),
            Self::Disposal(Disposal { by, frees, site }) => format!("{MARK}disposal {by} {frees}{}", each_after(" ", site)),
            Self::Freed => format!("{MARK}freed"),
            Self::Exited(Exited(status)) => format!("{MARK}exited {status}"),
            Self::Driver { driver, why } => format!("{MARK}driver {} {}", driver.word(), why.as_deref().unwrap_or_default()),
            Self::Unfollowed(what) => format!("{MARK}unfollowed {what}"),
            Self::Unconfirmed(count) => format!("{MARK}unconfirmed {count}"),
            Self::Prebuilt(path) => format!("{PREBUILT}{path}"),
            Self::Timer(Timer { step, since, span, stall }) => format!("{MARK}timer {step} {since} {span} {stall}"),
            Self::Task(TaskStep { step, task, act }) => match act {
                TaskAct::Runs { context } => format!("{MARK}task {step} {task} runs {context}"),
                TaskAct::Proceeds => format!("{MARK}task {step} {task} proceeds"),
                TaskAct::Yields => format!("{MARK}task {step} {task} yields"),
                TaskAct::Stalls => format!("{MARK}task {step} {task} stalls"),
                TaskAct::Selects { branch } => format!("{MARK}task {step} {task} selects {branch}"),
            },
            Self::Dropped(Dropped { step, task, is_timeout, poll, by, suspended }) => {
                format!("{MARK}dropped {step} {task} {is_timeout} {poll} {} {}", or_none(by), or_none(suspended))
            }
            Self::Warning(Warning { kind, thread, site, execution, stack }) => {
                format!("{MARK}warning {} {thread} {site} {execution}{}", *kind as u8, each_after(" ", &stack.0))
            }
            Self::Search(search) => format!("{MARK}search {search}"),
            Self::RestsOnPrecautions => format!("{MARK}precautions"),
        })
    }

    fn from_record(record: &str) -> Option<Self> {
        let mut own = Fields(record);
        Some(match own.word() {
            "access" => Self::Access(Racing { thread: read_thread(own.word())?, site: own.value()?, operation: Racing::operation(own.0)? }),
            "stack" => Self::Stack(own.stack()?),
            "descriptor" => Self::OnDescriptor,
            "weak" => Self::TooWeak(own.0.into()),
            "missed" => Self::Missed { step: own.value()?, what: own.0.into() },
            "disposal" => Self::Disposal(Disposal { by: read_thread(own.word())?, frees: own.value()?, site: own.value() }),
            "freed" => Self::Freed,
            "exited" => Self::Exited(Exited(own.value()?)),
            "driver" => Self::Driver { driver: Driver::from_word(own.word())?, why: (!own.0.is_empty()).then(|| own.0.into()) },
            "unfollowed" => Self::Unfollowed(own.0.into()),
            "unconfirmed" => Self::Unconfirmed(own.value()?),
            "timer" => Self::Timer(Timer { step: own.value()?, since: own.value()?, span: own.value()?, stall: own.value()? }),
            "task" => Self::Task(TaskStep { step: own.value()?, task: own.value()?, act: own.act()? }),
            "dropped" => {
                let (step, task, is_timeout) = (own.value()?, own.value()?, own.value()?);
                Self::Dropped(Dropped { step, task, is_timeout, poll: own.value()?, by: own.value(), suspended: own.value() })
            }
            "warning" => {
                let (kind, thread) = (*KINDS.get(own.value::<usize>()?)?, read_thread(own.word())?);
                Self::Warning(Warning { kind, thread, site: own.value()?, execution: own.value()?, stack: own.stack()? })
            }
            "search" => Self::Search(own.0.into()),
            "precautions" => Self::RestsOnPrecautions,
            _ => return None,
        })
    }
}

impl<T: Into<String>> From<T> for Message {
    fn from(text: T) -> Self {
        Self::Text(text.into())
    }
}

/// What is left to read of a record.
struct Fields<'a>(&'a str);

impl<'a> Fields<'a> {
    fn word(&mut self) -> &'a str {
        let word;
        (word, self.0) = self.0.split_once(' ').unwrap_or((self.0, ""));
        word
    }

    fn value<T: core::str::FromStr>(&mut self) -> Option<T> {
        self.word().parse().ok()
    }

    fn stack(&self) -> Option<Stack> {
        self.0.split_whitespace().map(|site| site.parse().ok()).collect::<Option<_>>().map(Stack)
    }

    fn act(&mut self) -> Option<TaskAct> {
        Some(match self.word() {
            "runs" => TaskAct::Runs { context: self.value()? },
            "proceeds" => TaskAct::Proceeds,
            "yields" => TaskAct::Yields,
            "stalls" => TaskAct::Stalls,
            "selects" => TaskAct::Selects { branch: self.value()? },
            _ => return None,
        })
    }
}

fn each_after(prefix: &str, items: impl IntoIterator<Item: ToString>) -> String {
    items.into_iter().fold(String::new(), |text, item| text + prefix + &item.to_string())
}

/// What some messages say to people.
pub fn sentences(all: &[Message]) -> impl DoubleEndedIterator<Item = String> {
    all.iter().filter_map(Message::sentence)
}

#[cfg(test)]
mod tests {
    use model::ids::ThreadId;

    use super::*;
    use crate::protocol::found::Found;
    use crate::protocol::warning::Kind;

    fn read_back(message: &Message) -> Vec<Message> {
        Found::from_text(&Found { remarks: [message.clone()].into(), ..Found::default() }.to_text()).remarks
    }

    #[test]
    fn each_message_keeps_its_stored_form_and_reads_back() {
        let (by, site) = (ThreadId(1), SiteKey(7));
        for (message, record) in [
            (
                Message::Access(Racing { thread: ThreadId(12), operation: "atomically reads", site }),
                "access t12 s0000000000000007 atomically reads",
            ),
            (Message::OnDescriptor, "descriptor"),
            (Message::TooWeak("the load".into()), "weak the load"),
            (Message::Missed { step: 7, what: "t1 reads 0".into() }, "missed 7 t1 reads 0"),
            (Message::Disposal(Disposal { by, frees: true, site: Some(site) }), "disposal t1 true s0000000000000007"),
            (Message::Disposal(Disposal { by, frees: false, site: None }), "disposal t1 false"),
            (Message::Freed, "freed"),
            (Message::Exited(Exited(77)), "exited 77"),
            (Message::Driver { driver: Driver::Fork, why: Some("asked for".into()) }, "driver fork asked for"),
            (Message::Driver { driver: Driver::Restore, why: None }, "driver restore "),
            (Message::Unfollowed("two\nlines".into()), "unfollowed two\nlines"),
            (Message::Unconfirmed(3), "unconfirmed 3"),
            (Message::Search("pos seed=1".into()), "search pos seed=1"),
            (Message::RestsOnPrecautions, "precautions"),
        ] {
            assert_eq!(message.record(), Some(format!("{MARK}{record}")));
            assert_eq!(read_back(&message), [message]);
        }
    }

    #[test]
    fn those_that_are_not_for_people_read_back() {
        let (site, stack) = (SiteKey(7), Stack([SiteKey(7), SiteKey(8)].into()));
        let acts = [TaskAct::Runs { context: 64 }, TaskAct::Proceeds, TaskAct::Yields, TaskAct::Stalls, TaskAct::Selects { branch: 1 }];
        let others = [
            Message::Timer(Timer { step: 9, since: 2, span: 1000, stall: 0 }),
            Message::Dropped(Dropped { step: 9, task: 2, is_timeout: true, poll: site, by: None, suspended: Some(site) }),
            Message::Warning(Warning { kind: Kind::ThreadLeak, thread: ThreadId(1), site, execution: 3, stack: stack.clone() }),
            Message::Stack(stack),
            Message::Stack(Stack::default()),
            Message::Prebuilt("/a b.so".into()),
        ];
        for message in acts.map(|act| Message::Task(TaskStep { step: 9, task: 2, act })).into_iter().chain(others) {
            assert_eq!(message.sentence(), None);
            assert_eq!(read_back(&message), [message]);
        }
    }

    #[test]
    fn a_record_finds_its_sentence_before_other_lines() {
        let found = Found::from_text(&format!("remark it was freed before\nremark hm\nremark {MARK}freed\n"));
        assert_eq!(found.remarks, [Message::Freed, "hm".into()]);
    }

    #[test]
    fn a_sentence_is_only_text_and_an_unknown_or_damaged_record_is_skipped() {
        assert_eq!(read_back(&"it was freed before".into()), ["it was freed before".into()]);
        for record in ["", "later 1", "access t1", "exited x"] {
            assert_eq!(Found::from_text(&format!("remark {MARK}{record}\n")).remarks, []);
        }
    }
}
