//! Parses the messages of releases up to 0.5.0, which stored only English sentences and no machine-readable records. Their checkpoints
//! contain these texts, so they must never change.

use super::detail::{Disposal, Exited, Racing};
use super::found::{Found, read_thread};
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
    /// Turns the sentences in the result of an earlier release into the messages that they stand for.
    pub fn upgrade(&mut self) {
        for failure in &mut self.failures {
            // The status of a crash handler is the first detail of the crash.
            let exited = Exited::read(&failure.message).or_else(|| Exited::read(&failure.details.first()?.sentence()?));
            let exited = exited.map(Message::Exited).filter(|exited| !failure.details.contains(exited));
            failure.details.extend(exited);
            parse(&mut failure.details, detail);
        }
        parse(&mut self.remarks, remark);
    }
}

fn parse(messages: &mut [Message], read: fn(&str) -> Option<Message>) {
    for message in messages {
        if let Message::Text(line) = message
            && let Some(typed) = read(line)
        {
            *message = typed;
        }
    }
}

fn detail(line: &str) -> Option<Message> {
    if let Some((step, what)) = line.strip_prefix(STEP).and_then(|rest| rest.split_once(": ")) {
        return Some(Message::Missed { step: step.parse().ok()?, what: what.into() });
    }
    match line.strip_prefix(TOO_WEAK) {
        Some(what) => Some(Message::TooWeak(what.into())),
        None if line == ON_DESCRIPTOR => Some(Message::OnDescriptor),
        None => Disposal::read(line).map(Message::Disposal).or_else(|| Racing::read(line).map(Message::Access)),
    }
}

fn remark(line: &str) -> Option<Message> {
    if let Some(text) = line.strip_prefix(DRIVER) {
        let (word, why) = text.split_once(": ").map_or((text, None), |(word, why)| (word, Some(why.into())));
        return Some(Message::Driver { driver: Driver::from_word(word)?, why });
    }
    match line.strip_prefix(UNCONFIRMED) {
        Some(count) => count.parse().ok().map(Message::Unconfirmed),
        None => Some(Message::Unfollowed(line.strip_prefix(UNFOLLOWED[0])?.strip_suffix(UNFOLLOWED[1])?.into())),
    }
}

impl Racing {
    fn read(line: &str) -> Option<Self> {
        let (what, site) = line.rsplit_once(" at ")?;
        let (thread, operation) = what.split_once(' ')?;
        Some(Self { thread: read_thread(thread)?, operation: Self::operation(operation)?, site: site.parse().ok()? })
    }
}

impl Disposal {
    fn read(line: &str) -> Option<Self> {
        let (by, rest) = line.split_once(' ')?;
        let (what, site) = match rest.split_once(" at ") {
            Some((what, site)) => (what, Some(site.parse().ok()?)),
            None => (rest, None),
        };
        [FREED, DESTROYED].contains(&what).then_some(Self { by: read_thread(by)?, frees: what == FREED, site })
    }
}

impl Exited {
    fn read(message: &str) -> Option<Self> {
        message.strip_prefix(EXITED)?.parse().ok().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use model::ids::{SiteKey, ThreadId};

    use super::*;
    use crate::protocol::message::sentences;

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
            "t1 spins at s0000000000000007".into(),
            Message::Disposal(Disposal { by: ThreadId(2), frees: true, site: None }),
            Message::TooWeak("the load".into()),
            Message::Exited(Exited(77)),
        ];
        assert_eq!(new.failures[0].details, expected);
        assert_eq!(new.remarks, [Message::Driver { driver: Driver::Fork, why: Some("asked for".into()) }]);
        assert!(sentences(&new.failures[0].details).eq(sentences(&old.failures[0].details)));
    }

    #[test]
    fn details_read_back_and_other_lines_are_none() {
        let site = "t12 atomically reads at s0000000000000007";
        for line in
            ["step 7: t1: reads 0", site, ON_DESCRIPTOR, "t12 freed it at s00112233445566aa", "t0 destroyed it at s00112233445566aa"]
        {
            assert_eq!(detail(line).unwrap().sentence().unwrap(), line);
        }
        assert_eq!(["t0 waits for the end of t1", "step limit: 3", "it was freed before"].map(detail), [None, None, None]);
    }

    #[test]
    fn remarks_and_statuses_read_back_and_other_lines_are_none() {
        for message in
            [Message::Driver { driver: Driver::Restore, why: None }, Message::Unfollowed("a futex".into()), Message::Unconfirmed(3)]
        {
            assert_eq!(remark(&message.sentence().unwrap()), Some(message));
        }
        assert_eq!((remark("3 executions had outputs"), Exited::read("signal 77")), (None, None));
    }
}
