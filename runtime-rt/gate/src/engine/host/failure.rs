//! What went wrong in an execution, and the classes that failures fall into.

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use explorer::protocol::detail::Exited;
use explorer::protocol::found::{FoundFailure, TakenStep, failure_text, minimized_text};
use explorer::protocol::message::Message;
use explorer::protocol::page::Word;
use explorer::races::Race;
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use super::control;

/// One failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failed {
    /// What.
    pub(crate) kind: FailureKind,
    /// Whose doing.
    pub(crate) thread: Option<ThreadId>,
    /// Where in the code.
    pub(crate) site: Option<SiteKey>,
    /// Where in the source, if the program says so.
    pub(crate) location: Option<String>,
    /// In words.
    pub(crate) message: String,
    /// More about it.
    pub(crate) details: Vec<Message>,
    /// The signal that ends the process.
    pub(crate) signal: Option<i32>,
}

impl Failed {
    /// A failure without details.
    pub(crate) fn new(kind: FailureKind, thread: Option<ThreadId>, site: Option<SiteKey>, message: &str) -> Self {
        Self { kind, thread, site, location: None, message: message.to_string(), details: Vec::new(), signal: None }
    }

    /// The program has died of a signal, which is a fault if it has an address.
    pub(crate) fn signaled(thread: Option<ThreadId>, site: Option<SiteKey>, signal: i32, address: Option<usize>) -> Self {
        Self { signal: Some(signal), ..Self::new(FailureKind::Signal, thread, site, &message(signal, address)) }
    }

    /// What a server's client notices.
    pub(crate) fn of_client(kind: FailureKind, message: &str) -> Self {
        Self { location: Some("a client".into()), ..Self::new(kind, None, None, message) }
    }

    /// The program has ended with a status other than 0.
    pub(crate) fn exited(thread: Option<ThreadId>, site: Option<SiteKey>, exited: Exited) -> Self {
        Self { details: alloc::vec![Message::Exited(exited)], ..Self::new(FailureKind::ExitStatus, thread, site, &exited.to_string()) }
    }

    /// Whether both are the same failure, met in different schedules.
    pub(crate) fn same_class(&self, other: &FoundFailure) -> bool {
        self.kind == other.kind && self.site == other.site && self.location == other.location && self.message == other.message
    }

    /// A data race. The sites stand for their source positions, which `atomfix` knows.
    pub(crate) fn race(race: &Race) -> Self {
        let mut sites = [race.first.site, race.second.site];
        sites.sort_unstable();
        let message = alloc::format!("nothing orders the accesses at {} and {}", sites[0], sites[1]);
        Self::new(FailureKind::DataRace, None, Some(sites[1]), &message)
    }
}

/// The failures of an exploration, each class once.
#[derive(Default)]
pub(crate) struct Classes {
    /// How often a class has got the schedule of a new execution.
    pub(crate) schedules: u64,
    /// In order of discovery.
    pub(crate) list: Vec<FoundFailure>,
    /// Those whose schedule has fewer points than executions have now, by number.
    old: BTreeSet<usize>,
}

/// Classes beyond this many are counted as executions that failed, but not told apart.
const MOST: usize = 100;

impl Classes {
    /// The exploration begins anew: counts do, but what was found stays.
    pub(crate) fn begin_again(&mut self) {
        for class in &mut self.list {
            class.count = 0;
        }
        self.expect_more_points();
    }

    /// More memory was found shared: schedules with more points are to take the place of those that there are.
    pub(crate) fn expect_more_points(&mut self) {
        self.old = (0..self.list.len()).collect();
    }

    /// Gives the classes that a failure `shows` another schedule.
    pub(crate) fn replace(&mut self, shows: impl Fn(&FoundFailure) -> bool, steps: &[TakenStep]) {
        for (index, class) in self.list.iter_mut().enumerate().filter(|(_, class)| shows(class)) {
            class.steps = steps.to_vec();
            control::report(&minimized_text(index, steps));
        }
    }

    /// Counts a failure, and reports it at once when it is the first of its class, or of those that know of more shared memory.
    pub(crate) fn add(&mut self, failed: &Failed, output: impl FnOnce() -> Vec<Message>, steps: impl FnOnce() -> Vec<TakenStep>) {
        let known = self.list.iter_mut().enumerate().find(|(_, known)| failed.same_class(known));
        if let Some((index, known)) = known {
            if self.old.remove(&index) {
                known.steps = steps();
                self.schedules += 1;
                control::report(&minimized_text(index, &known.steps));
            }
            known.count += 1;
        } else if self.list.len() < MOST {
            let Failed { kind, thread, site, location, message, mut details, .. } = failed.clone();
            details.extend(output());
            self.schedules += 1;
            let first = control::get(Word::Executions);
            let found = FoundFailure {
                kind,
                thread,
                site,
                location,
                message,
                details,
                steps: steps(),
                minimized: None,
                critical: None,
                comes_out: false,
                count: 1,
                first,
            };
            control::report(&failure_text(self.list.len(), &found));
            self.list.push(found);
        }
    }
}

pub(crate) const DEADLY: [(i32, &str); 6] = [
    (libc::SIGSEGV, "SIGSEGV"),
    (libc::SIGBUS, "SIGBUS"),
    (libc::SIGFPE, "SIGFPE"),
    (libc::SIGILL, "SIGILL"),
    (libc::SIGTRAP, "SIGTRAP"),
    (libc::SIGABRT, "SIGABRT"),
];

/// Others that end the process unless it handles them.
const OTHERS: [(i32, &str); 10] = [
    (libc::SIGHUP, "SIGHUP"),
    (libc::SIGINT, "SIGINT"),
    (libc::SIGQUIT, "SIGQUIT"),
    (libc::SIGKILL, "SIGKILL"),
    (libc::SIGUSR1, "SIGUSR1"),
    (libc::SIGUSR2, "SIGUSR2"),
    (libc::SIGPIPE, "SIGPIPE"),
    (libc::SIGALRM, "SIGALRM"),
    (libc::SIGTERM, "SIGTERM"),
    (libc::SIGSYS, "SIGSYS"),
];

/// What a deadly signal says.
fn message(signal: i32, address: Option<usize>) -> String {
    let Some(&(_, name)) = DEADLY.iter().chain(&OTHERS).find(|(number, _)| *number == signal) else {
        return alloc::format!("signal {signal}");
    };
    match (signal, address) {
        (libc::SIGSEGV | libc::SIGBUS, Some(address)) if address < 4096 => alloc::format!("{name} at a null pointer"),
        (libc::SIGILL, _) => String::from("SIGILL: an illegal instruction, often a function that ends without returning a value"),
        _ => String::from(name),
    }
}
