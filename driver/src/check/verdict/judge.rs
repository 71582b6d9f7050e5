//! What a search and each of its failures amount to: pure functions of what was observed.
//!
//! | A failure that needs | is |
//! |---|---|
//! | no timer, or stalls of less than 10 ms in all | a bug |
//! | only timers of the code under test, and is a crash, a misuse or a permanent hang | a bug |
//! | a timer that the code under test runs for its caller, and is a memory error, a misuse or a relock | a bug |
//! | any stall, and is a hang in which a library's own thread has missed its signal | a bug |
//! | a longer stall across a sleep or a timeout of the test | a matter of timing |
//! | a clock that stands still over steps | a matter of timing |

use std::time::Duration;

use model::report::{CheckResult, FailureKind};

use super::owner::Owner;
use crate::check::plain::{self, Plain};

/// What a search amounts to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// A schedule fails.
    Failed,
    /// None fails, but an execution hung.
    Hung,
    /// No schedule ran to its end.
    NoResult,
    /// None fails of those that were explored.
    Incomplete,
    /// No schedule fails.
    Complete,
}

impl Verdict {
    pub(crate) fn of(result: &CheckResult, has_hung: bool) -> Self {
        match () {
            () if !result.failures.is_empty() => Self::Failed,
            () if has_hung => Self::Hung,
            () if result.schedules == result.cut => Self::NoResult,
            () if result.complete => Self::Complete,
            () => Self::Incomplete,
        }
    }
}

/// What is known of a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Evidence {
    pub(crate) kind: FailureKind,
    pub(crate) needs: Needs,
    pub(crate) escape: Escape,
    pub(crate) replay: Replay,
    pub(crate) baseline: Baseline,
    /// How the program ends on real threads, if it was run so.
    pub(crate) plain: Plain,
    /// Whether time passes in its schedule, in which a signal may have been due that the model never delivers.
    pub(crate) lacks_signal: bool,
    /// A way to end waits that the program uses and the model lacks, in words.
    pub(crate) lacks_wake_up: Option<&'static str>,
}

/// What a failure needs of the machine's timing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Needs {
    /// At most short stalls.
    Little,
    /// A longer one; `None` if no single timer accounts for it.
    Stall(Option<Stall>),
    /// Steps that take no time at all.
    StillClock,
    /// There was no time to find out.
    Unknown,
}

/// The longest stall of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stall {
    pub(crate) length: Duration,
    /// The timer that ends meanwhile, in words.
    pub(crate) timer: String,
    /// The code under test owns it only if it owns all timers that run during any stall.
    pub(super) owner: Owner,
    /// The thread of a library that has missed its signal in this schedule, in words.
    pub(crate) missed_signal: Option<String>,
}

/// Whether random schedules leave a livelock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Escape {
    /// They do not, or the failure is no livelock.
    No,
    Yes,
    Unknown,
}

/// What a failure's schedule leads to in a fresh process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replay {
    Fails,
    Differs,
    /// It was not run to its end.
    Unknown,
}

/// What other schedules do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Baseline {
    /// Nothing says that all of them fail.
    Passes,
    /// The one that passed at first fails now.
    Spoiled,
    /// The default schedule and some random ones all fail.
    AllFail,
}

/// Whether failures that need a long stall count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Policy {
    CountsTiming,
    ExcusesTiming,
}

/// What a failure amounts to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ruling {
    Bug,
    /// It needs a long stall.
    Timing,
    /// It needs threads to keep in step forever.
    InStep,
    Doubtful(Doubt),
}

/// Why a failure is not believed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// No schedule passes, but plain runs do.
    Model,
    /// No schedule passes, and plain runs do not tell.
    Unconfirmed,
    /// The schedule that passed at first fails now.
    Leftovers,
    /// The failing schedule does not fail again.
    NotRepeated,
    /// It is not known whether random schedules leave the livelock.
    MayBeLeft,
    /// It is not known whether it needs a long stall.
    MayBeTiming,
    /// The test may have waited for a signal that the model never delivers.
    LacksSignal,
    /// This may have ended the hang.
    LacksWakeUp(&'static str),
}

impl Evidence {
    /// That of a failure against which nothing speaks.
    pub(crate) fn of(kind: FailureKind) -> Self {
        Self {
            kind,
            needs: Needs::Little,
            escape: Escape::No,
            replay: Replay::Fails,
            baseline: Baseline::Passes,
            plain: Plain::Unknown,
            lacks_signal: false,
            lacks_wake_up: None,
        }
    }
}

impl Doubt {
    pub(crate) fn words(self) -> String {
        match self {
            Self::LacksWakeUp(way) => return format!("it may hang only because atomfix does not model {way}"),
            Self::Model => plain::SUSPECT,
            Self::Unconfirmed => "every explored schedule fails, and a plain run did not confirm that in time",
            Self::Leftovers => "a schedule that passed fails now, so a run has changed external state, such as files or ports",
            Self::NotRepeated => {
                "a failure does not reproduce when its schedule is replayed, so it has a cause outside the process, such \
                 as a file or a port"
            }
            Self::LacksSignal => "it may fail only because atomfix delivers no signal of a POSIX timer or through a signalfd",
            Self::MayBeLeft => "it is not known whether this livelock persists when threads run at different speeds",
            Self::MayBeTiming => "there was no time to learn whether this failure needs a long stall",
        }
        .to_owned()
    }
}

pub(crate) fn rule(evidence: &Evidence, policy: Policy) -> Ruling {
    let Evidence { kind, needs, escape, replay, baseline, plain, lacks_signal, lacks_wake_up } = evidence;
    let is_seen = is_seen(*kind);
    if policy == Policy::ExcusesTiming && *plain != Plain::Fail {
        match (escape, needs) {
            (Escape::Yes, _) => return Ruling::InStep,
            // Then it is no bug, whether or not it can be left.
            (Escape::Unknown, _) if rule(&Evidence { escape: Escape::No, ..evidence.clone() }, policy) == Ruling::Timing => {
                return Ruling::Timing;
            }
            (Escape::Unknown, _) => return Ruling::Doubtful(Doubt::MayBeLeft),
            (Escape::No, Needs::Unknown) => return Ruling::Doubtful(Doubt::MayBeTiming),
            (Escape::No, Needs::Stall(_) | Needs::StillClock) if *replay == Replay::Differs => return Ruling::Doubtful(Doubt::NotRepeated),
            // No sleep of a test, however long, makes up for that.
            (Escape::No, Needs::Stall(Some(stall))) if stall.missed_signal.is_some() => {}
            (Escape::No, Needs::Stall(Some(stall))) if stall.owner == Owner::CodeUnderTest && is_fatal(*kind) => {}
            // A test that is told of a timeout which it does not expect may crash or hang by itself.
            (Escape::No, Needs::Stall(Some(stall))) if stall.owner == Owner::Caller && is_seen => {}
            (Escape::No, Needs::Stall(_) | Needs::StillClock) => return Ruling::Timing,
            (Escape::No, Needs::Little) => {}
        }
    }
    match (baseline, plain) {
        // The engine has seen it happen, and no file or port excuses it.
        _ if is_seen => Ruling::Bug,
        (Baseline::Spoiled, _) => Ruling::Doubtful(Doubt::Leftovers),
        (_, Plain::Fail) => Ruling::Bug,
        (Baseline::AllFail, Plain::Pass) => Ruling::Doubtful(Doubt::Model),
        (Baseline::AllFail, Plain::Unknown) => Ruling::Doubtful(Doubt::Unconfirmed),
        (Baseline::Passes, _) if *replay == Replay::Differs => Ruling::Doubtful(Doubt::NotRepeated),
        (Baseline::Passes, _) if *lacks_signal && !is_fatal(*kind) => Ruling::Doubtful(Doubt::LacksSignal),
        (Baseline::Passes, _) if let Some(way) = lacks_wake_up => Ruling::Doubtful(Doubt::LacksWakeUp(way)),
        (Baseline::Passes, _) => Ruling::Bug,
    }
}

/// Whether the engine sees the error itself, and not only how the program ends.
pub(crate) fn is_seen(kind: FailureKind) -> bool {
    use FailureKind::{BadFree, DeadlockSelf, DoubleFree, Misuse, UseAfterFree};
    matches!(kind, BadFree | DeadlockSelf | DoubleFree | Misuse | UseAfterFree)
}

/// Whether threads wait for others for ever.
pub(crate) fn is_deadlock(kind: FailureKind) -> bool {
    use FailureKind::{DeadlockCondition, DeadlockJoin, DeadlockLock, LostWakeUp};
    matches!(kind, DeadlockCondition | DeadlockJoin | DeadlockLock | LostWakeUp)
}

/// Whether it is a crash, a misuse or a permanent hang, as opposed to a result that the test did not expect.
pub(crate) fn is_fatal(kind: FailureKind) -> bool {
    use FailureKind::{Assert, DataRace, ExitStatus, OutputMismatch, StepLimit};
    !matches!(kind, Assert | DataRace | ExitStatus | OutputMismatch | StepLimit)
}

#[cfg(test)]
mod tests;
