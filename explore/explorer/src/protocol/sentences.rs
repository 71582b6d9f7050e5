//! Parses the messages of releases up to 0.5.0, which stored only English sentences and no machine-readable records. Their checkpoints
//! contain these texts, so they must never change. Nothing else in the workspace calls the `read` functions of the released API.

use alloc::string::String;
use alloc::vec::Vec;

use model::ids::ThreadId;

use super::detail::{Detail, Disposal, Exited, Racing, Remark};
use super::found::Found;
use super::message::Message;
use super::setup::Driver;

const ON_DESCRIPTOR: &str = "the race is on a file descriptor: closing it counts as a write, and any other use as a read";
const TOO_WEAK: &str = "memory order too weak: ";
const STEP: &str = "step ";
const FREED: &str = "freed it";
const DESTROYED: &str = "destroyed it";
const DRIVER: &str = "driver ";
const UNCONFIRMED: &str = "possible data races that prebuilt code may order, and whose accesses no schedule brought together: ";
const UNFOLLOWED: [&str; 2] = ["the memory model cannot follow ", " and treats what comes after it as sequentially consistent"];
const EXITED: &str = "the program ended with exit status ";

impl Found {
    /// Adds the records that the result of an earlier release lacks.
    pub fn upgrade(&mut self) {
        let add = |lines: &mut Vec<String>, mut records: Vec<String>| {
            records.retain(|record| !lines.contains(record));
            lines.extend(records);
        };
        for failure in &mut self.failures {
            let exited = Exited::of(&failure.message, &failure.details).map(Message::Exited);
            let records = failure.details.iter().filter_map(|line| detail(line)).chain(exited).map(Message::record).collect();
            add(&mut failure.details, records);
        }
        let records = self.remarks.iter().filter_map(|line| remark(line)).map(Message::record).collect();
        add(&mut self.remarks, records);
    }
}

fn detail(line: &str) -> Option<Message<'_>> {
    let is_access = |own: &Racing<'_>| matches!(own.operation.trim_start_matches("atomically "), "reads" | "writes");
    match Detail::read(line) {
        Some(Detail::TooWeak(what)) => Some(Message::TooWeak(what)),
        Some(Detail::Missed { step, what }) => Some(Message::Missed { step, what }),
        None if line == ON_DESCRIPTOR => Some(Message::OnDescriptor),
        None => Disposal::read(line).map(Message::Disposal).or_else(|| Racing::read(line).filter(is_access).map(Message::Access)),
    }
}

fn remark(line: &str) -> Option<Message<'_>> {
    match Remark::read(line)? {
        Remark::Driver(text) => {
            let (word, why) = text.split_once(": ").map_or((text, None), |(word, why)| (word, Some(why)));
            Some(Message::Driver { driver: Driver::from_word(word)?, why })
        }
        Remark::Unfollowed(what) => Some(Message::Unfollowed(what)),
        Remark::Unconfirmed(count) => Some(Message::Unconfirmed(count)),
        _ => None,
    }
}

impl<'a> Detail<'a> {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &'a str) -> Option<Self> {
        line.strip_prefix(TOO_WEAK).map(Self::TooWeak).or_else(|| {
            let (step, what) = line.strip_prefix(STEP)?.split_once(": ")?;
            Some(Self::Missed { step: step.parse().ok()?, what })
        })
    }
}

impl<'a> Racing<'a> {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &'a str) -> Option<Self> {
        let (what, site) = line.strip_prefix('t')?.rsplit_once(" at ")?;
        let (thread, operation) = what.split_once(' ')?;
        Some(Self { thread: ThreadId(thread.parse().ok()?), operation, site: site.parse().ok()? })
    }
}

impl Disposal {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &str) -> Option<Self> {
        let (by, rest) = line.strip_prefix('t')?.split_once(' ')?;
        let (what, site) = match rest.split_once(" at ") {
            Some((what, site)) => (what, Some(site.parse().ok()?)),
            None => (rest, None),
        };
        [FREED, DESTROYED].contains(&what).then_some(Self { by: ThreadId(by.parse().ok()?), frees: what == FREED, site })
    }
}

impl Exited {
    /// The status that a failure has ended with. That of a crash handler is the first detail of the crash.
    #[must_use]
    pub fn of(message: &str, details: &[String]) -> Option<Self> {
        Self::read(message).or_else(|| Self::read(details.first()?))
    }

    /// `None` for any other message.
    #[must_use]
    pub fn read(message: &str) -> Option<Self> {
        message.strip_prefix(EXITED)?.parse().ok().map(Self)
    }
}

impl<'a> Remark<'a> {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &'a str) -> Option<Self> {
        Self::from_record(line)
            .or_else(|| line.strip_prefix(DRIVER).map(Self::Driver))
            .or_else(|| line.strip_prefix(UNFOLLOWED[0])?.strip_suffix(UNFOLLOWED[1]).map(Self::Unfollowed))
            .or_else(|| line.strip_prefix(UNCONFIRMED)?.parse().ok().map(Self::Unconfirmed))
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use model::ids::SiteKey;

    use super::*;
    use crate::protocol::detail::{Dropped, TaskAct, TaskStep, Timer};
    use crate::protocol::message::{messages, sentences};

    #[test]
    fn an_old_result_gets_its_messages_once_and_keeps_its_sentences() {
        let old = Found::from_text(
            "failure 0 assert t1 -\nmessage the program ended with exit status 77\ndetail t2 writes at s0000000000000007\n\
             detail t1 spins at s0000000000000007\ndetail t2 freed it\ndetail memory order too weak: the load\nremark driver fork: asked for\n",
        );
        let mut new = old.clone();
        new.upgrade();
        new.upgrade();
        let expected = [
            Message::Access(Racing { thread: ThreadId(2), operation: "writes", site: SiteKey(7) }),
            Message::Disposal(Disposal { by: ThreadId(2), frees: true, site: None }),
            Message::TooWeak("the load"),
            Message::Exited(Exited(77)),
        ];
        assert_eq!(Vec::from_iter(messages(&new.failures[0].details)), expected);
        assert_eq!(Vec::from_iter(messages(&new.remarks)), [Message::Driver { driver: Driver::Fork, why: Some("asked for") }]);
        assert!(sentences(&new.failures[0].details).eq(&old.failures[0].details));
    }

    #[test]
    fn details_read_back_and_other_lines_are_none() {
        for detail in [Detail::TooWeak("the load"), Detail::Missed { step: 7, what: "t1: reads 0" }] {
            assert_eq!(Detail::read(&detail.to_string()), Some(detail));
        }
        assert_eq!(["t0 waits for the end of t1", "step limit: 3"].map(Detail::read), [None, None]);
    }

    #[test]
    fn an_access_of_a_race_reads_back() {
        let access = Racing { thread: ThreadId(12), operation: "atomically reads", site: SiteKey(7) };
        assert_eq!([&access.to_string(), ON_DESCRIPTOR].map(Racing::read), [Some(access), None]);
    }

    #[test]
    fn a_disposal_reads_back_and_another_line_about_a_thread_is_none() {
        for line in ["t1 freed it", "t12 freed it at s00112233445566aa", "t0 destroyed it at s00112233445566aa"] {
            assert_eq!(Disposal::read(line).unwrap().to_string(), line);
        }
        assert_eq!(["t0 waits for the end of t1", "t1 spins at s00112233445566aa", "it was freed before"].map(Disposal::read), [None; 3]);
    }

    #[test]
    fn remarks_and_statuses_read_back_also_as_the_releases_wrote_them() {
        let timer = Timer { step: 9, since: 2, span: 1000, stall: 0 };
        let dropped = Dropped { step: 9, task: 2, is_timeout: true, poll: SiteKey(7), by: None, suspended: Some(SiteKey(8)) };
        for remark in [Remark::Dropped(dropped), Remark::Driver("restore"), Remark::Unfollowed("a futex"), Remark::Timer(timer)] {
            assert_eq!(Remark::read(&remark.to_string()), Some(remark));
        }
        for act in [TaskAct::Runs { context: 64 }, TaskAct::Proceeds, TaskAct::Yields, TaskAct::Stalls, TaskAct::Selects { branch: 1 }] {
            let remark = Remark::Task(TaskStep { step: 9, task: 2, act });
            assert_eq!(Remark::read(&remark.to_string()), Some(remark));
        }
        assert_eq!(Exited::read(&Exited(3).to_string()), Some(Exited(3)));
        assert_eq!(
            ["driver fork: asked for", "3 executions had outputs"].map(Remark::read),
            [Some(Remark::Driver("fork: asked for")), None]
        );
        assert_eq!(["the program ended with exit status 77", "signal 77"].map(Exited::read), [Some(Exited(77)), None]);
    }
}
