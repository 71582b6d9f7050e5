//! The types of a result's failure details, remarks and exit status. Stacks, timers, tasks and libraries are written only as
//! machine-readable records (a keyword and fields). The others also display as sentences, and are sent in a `message::Message`.

use alloc::vec::Vec;
use core::fmt;

use model::ids::{SiteKey, ThreadId};

/// A line of `FoundFailure::details` that concerns memory orders. Its words name sites by their keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail<'a> {
    /// An operation that would exclude a data race if its order were stronger.
    TooWeak(&'a str),
    /// A step of a replay that has missed a store.
    Missed {
        /// Its number, from 1.
        step: u64,
        /// What it saw and what it missed.
        what: &'a str,
    },
}

impl fmt::Display for Detail<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooWeak(what) => write!(f, "memory order too weak: {what}"),
            Self::Missed { step, what } => write!(f, "step {step}: {what}"),
        }
    }
}

/// A line of a data race's details, if it is not on memory.
pub const ON_DESCRIPTOR: &str = "the race is on a file descriptor: closing it counts as a write, and any other use as a read";

/// One access of a data race. A race has two, the earlier one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Racing<'a> {
    pub thread: ThreadId,
    /// `reads`, `writes`, `atomically reads` or `atomically writes`.
    pub operation: &'a str,
    pub site: SiteKey,
}

impl Racing<'_> {
    /// The operation of a plain write.
    pub const WRITES: &'static str = "writes";
}

impl fmt::Display for Racing<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} at {}", self.thread, self.operation, self.site)
    }
}

/// A line of a data race's details in a run that was asked for stacks: where the frames of one access stand, innermost first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stack(pub Vec<SiteKey>);

const STACK: &str = "stack:";

impl Stack {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &str) -> Option<Self> {
        line.strip_prefix(STACK)?.split_whitespace().map(|site| site.parse().ok()).collect::<Option<_>>().map(Self)
    }
}

impl fmt::Display for Stack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(STACK)?;
        self.0.iter().try_for_each(|site| write!(f, " {site}"))
    }
}

/// A line of a failure's details: who has ended the life of the memory or the object that is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disposal {
    /// The thread that did.
    pub by: ThreadId,
    /// Whether it freed memory. Otherwise it destroyed a synchronization object.
    pub frees: bool,
    /// Where, if that is known.
    pub site: Option<SiteKey>,
}

impl fmt::Display for Disposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.by, if self.frees { "freed it" } else { "destroyed it" })?;
        self.site.iter().try_for_each(|site| write!(f, " at {site}"))
    }
}

/// A line of `Found::remarks` that is treated apart from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remark<'a> {
    /// The driver that runs the executions from here on, and why.
    Driver(&'a str),
    /// What the C11 model cannot follow.
    Unfollowed(&'a str),
    /// A sleep or a timeout of a replay has ended.
    Timer(Timer),
    /// An async task of a replay has taken a step.
    Task(TaskStep),
    /// It has given up a future.
    Dropped(Dropped),
    /// The path of a loaded library that has no hooks.
    Prebuilt(&'a str),
    /// So many data races may be ordered by such code.
    Unconfirmed(u64),
}

/// A future that a `select!` or a `timeout` has polled, and given up before it was ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dropped {
    /// The number of the last step before that.
    pub step: u64,
    pub task: u32,
    pub is_timeout: bool,
    /// The call that polls the future.
    pub poll: SiteKey,
    /// Where the workspace awaits that `select!` or `timeout`.
    pub by: Option<SiteKey>,
    /// The innermost `.await` of the workspace within the future.
    pub suspended: Option<SiteKey>,
}

impl Dropped {
    fn read(text: &str) -> Option<Self> {
        let [step, task, is_timeout, poll, by, suspended] = Vec::from_iter(text.split(' '))[..] else { return None };
        let [poll, by, suspended] = [poll, by, suspended].map(|site| site.parse().ok());
        Some(Self { step: step.parse().ok()?, task: task.parse().ok()?, is_timeout: is_timeout.parse().ok()?, poll: poll?, by, suspended })
    }
}

/// A step that is a choice of an async runtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskStep {
    /// Its number, from 1.
    pub step: u64,
    /// The number of the task.
    pub task: u32,
    /// What came of it.
    pub act: TaskAct,
}

/// What a task does at such a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskAct {
    /// A poll of it begins.
    Runs {
        /// The address of the poll's `Context`. The thread's stack below it is the poll's own.
        context: u64,
    },
    /// It goes on at a resource.
    Proceeds,
    /// It yields there.
    Yields,
    /// It yields there, and its thread stalls, so that timers fire.
    Stalls,
    /// It is at a `select!`.
    Selects {
        /// The one that it tries first, from 0.
        branch: u64,
    },
}

impl TaskStep {
    fn read(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        let (step, task) = (words.next()?.parse().ok()?, words.next()?.parse().ok()?);
        let act = match (words.next()?, words.next().and_then(|word| word.parse().ok())) {
            ("runs", Some(context)) => TaskAct::Runs { context },
            ("proceeds", None) => TaskAct::Proceeds,
            ("yields", None) => TaskAct::Yields,
            ("stalls", None) => TaskAct::Stalls,
            ("selects", Some(branch)) => TaskAct::Selects { branch },
            _ => return None,
        };
        Some(Self { step, task, act })
    }
}

/// The end of a sleep or a timeout, on a machine where steps take no time and timers end on time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timer {
    /// The number of its step, from 1.
    pub step: u64,
    /// The number of the step in which it was set.
    pub since: u64,
    /// For how many nanoseconds it was set.
    pub span: u64,
    /// For how many nanoseconds another thread must be stalled, so that it ends at this step.
    pub stall: u64,
}

impl Timer {
    fn read(text: &str) -> Option<Self> {
        let mut numbers = text.split(' ').map(|word| word.parse().ok());
        let mut next = || numbers.next().flatten();
        Some(Self { step: next()?, since: next()?, span: next()?, stall: next()? })
    }
}

const TIMER: &str = "timer ";
const TASK: &str = "task ";
const DROPPED: &str = "dropped ";
const PREBUILT: &str = "prebuilt ";

impl<'a> Remark<'a> {
    /// Reads those that have no sentence. `None` for any other line.
    #[must_use]
    pub fn from_record(line: &'a str) -> Option<Self> {
        let timer = || Timer::read(line.strip_prefix(TIMER)?).map(Self::Timer);
        let task = || TaskStep::read(line.strip_prefix(TASK)?).map(Self::Task);
        let dropped = || Dropped::read(line.strip_prefix(DROPPED)?).map(Self::Dropped);
        timer().or_else(task).or_else(dropped).or_else(|| line.strip_prefix(PREBUILT).map(Self::Prebuilt))
    }
}

impl fmt::Display for Remark<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Driver(which) => write!(f, "driver {which}"),
            Self::Prebuilt(path) => write!(f, "{PREBUILT}{path}"),
            Self::Unconfirmed(count) => {
                write!(f, "possible data races that prebuilt code may order, and whose accesses no schedule brought together: {count}")
            }
            Self::Unfollowed(what) => {
                write!(f, "the memory model cannot follow {what} and treats what comes after it as sequentially consistent")
            }
            Self::Timer(Timer { step, since, span, stall }) => write!(f, "{TIMER}{step} {since} {span} {stall}"),
            Self::Dropped(Dropped { step, task, is_timeout, poll, by, suspended }) => {
                write!(f, "{DROPPED}{step} {task} {is_timeout} {poll}")?;
                [by, suspended].iter().try_for_each(|site| if let Some(site) = site { write!(f, " {site}") } else { f.write_str(" -") })
            }
            Self::Task(TaskStep { step, task, act }) => match act {
                TaskAct::Runs { context } => write!(f, "{TASK}{step} {task} runs {context}"),
                TaskAct::Proceeds => write!(f, "{TASK}{step} {task} proceeds"),
                TaskAct::Yields => write!(f, "{TASK}{step} {task} yields"),
                TaskAct::Stalls => write!(f, "{TASK}{step} {task} stalls"),
                TaskAct::Selects { branch } => write!(f, "{TASK}{step} {task} selects {branch}"),
            },
        }
    }
}

/// The message of a failure of the kind `ExitStatus`: the status that the program ended with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exited(pub i32);

impl fmt::Display for Exited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the program ended with exit status {}", self.0)
    }
}
