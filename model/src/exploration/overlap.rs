//! What the driver, the passes and the gate say to each other about overlapped calls (`docs/internals/overlap.md`).
//!
//! A [`Request`] is the last argument of the test, which the gate removes. Schedules store their arguments, so its text is stored data:
//!
//! ```text
//! --atomfix-overlap=1,at=00112233445566aa.2,repeat=00112233445566bb.1,argument=2.20,later=5,outcome=9f3c,outcome=77e1
//! ```
//!
//! The first number is the version. All numbers are hexadecimal.

use alloc::vec::Vec;
use core::fmt;

use super::event::Range;
use crate::base::ids::{SiteKey, ThreadId};

/// How the argument begins.
pub const ARGUMENT: &str = "--atomfix-overlap=";
const VERSION: &str = "1";

/// Before the names of a program's functions, the sites to wrap, an optional plan and some units: asks the passes for those units with
/// the gate's hooks. The answer is a `Vec<Result<Transformed, PassError>>`, unit by unit.
pub const ORDER: &[u8] = b"overlap";
/// A wrapped call has at most so many operands: its callee and its arguments.
pub const MOST_OPERANDS: usize = 32;

/// One call that a test makes, or one *turn* of a created thread: what that does from one wait to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId {
    pub site: SiteKey,
    /// Among the calls at that site, from 1.
    pub number: u32,
}

/// The process of a test that is followed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Child {
    /// Among the test's forks, from 1. 0 is the test itself.
    pub number: u32,
    /// Whether the children before it run, for a runner that needs their reports. Otherwise they exit at once.
    pub runs_earlier: bool,
    /// Whether its created threads run as soon as they have work, and their turns count as calls.
    pub has_turns: bool,
}

/// What the gate is to do with a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Run it unchanged, and trace a sample of its calls.
    Survey {
        child: Child,
    },
    Pair(Pair),
}

/// Run the test up to one call, and have a second thread repeat that call or an earlier one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pair {
    pub at: CallId,
    pub repeated: CallId,
    pub child: Child,
    /// The operands of the repeated call that point to a private copy, each with its size.
    pub arguments: Vec<(u32, u32)>,
    /// Heap blocks that these copies point to, and that are copied with them.
    pub blocks: Vec<Range>,
    /// An operand of the repeated call, and the operand of the test's call that takes its place.
    pub object: Option<(u32, u32)>,
    /// Whether executions are forked from the first thread's creation, since the test has made system calls that cannot be undone.
    pub forks: bool,
    pub order: Order,
    /// The execution ends when so many later calls have returned.
    pub later: u32,
    /// The digests of results that pass. Any passes if there is none.
    pub outcomes: Vec<u64>,
    /// What counts as a result of the two calls, besides what they return.
    pub outputs: Vec<Output>,
}

/// Some bytes behind a pointer that is an operand of one of the two calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Output {
    pub is_repeated: bool,
    pub operand: u32,
    pub offset: u32,
    pub length: u32,
}

/// When the second thread makes its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    Overlapped,
    Before,
    After,
}

/// What the trace of a survey or of a serial order has besides operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// A call begins. Its own frames lie below this address.
    Begins {
        call: CallId,
        stack: u64,
    },
    /// It has a pointer to writable memory as this operand. The length is 0 if the caller's code does not show it.
    Argument {
        operand: u32,
        memory: Range,
        is_value: bool,
    },
    /// The call at this site has returned, perhaps a pointer to writable memory.
    Returns {
        site: SiteKey,
        gives_object: bool,
    },
    Allocates(Range),
    Frees(Range),
    /// The synchronization object at this address is initialized or destroyed.
    Manages(u64),
    /// The variables of one loaded file.
    Statics(Range),
    /// The digest of all results since the pair began. One follows the pair, and one each later call.
    Outcome(u64),
    /// The survey has reached its limit before the end of the test.
    Enough,
    /// The test has forked a child that is not followed.
    Forks,
}

impl CallId {
    /// A thread's number stands for the site of its turns. The keys of real sites are hashes, and are not that small.
    #[must_use]
    pub fn of_turn(thread: ThreadId, number: u32) -> Self {
        Self { site: SiteKey(thread.0.into()), number }
    }

    #[must_use]
    pub fn is_turn(self) -> bool {
        u16::try_from(self.site.0).is_ok()
    }
}

impl Mark {
    pub(super) fn encode(self) -> [u64; 5] {
        let of = |tag, range: Range| [tag, range.address, range.length.into(), 0, 0];
        match self {
            Self::Begins { call, stack } => [0, call.site.0, call.number.into(), stack, 0],
            Self::Argument { operand, memory, is_value } => [1, memory.address, memory.length.into(), operand.into(), is_value.into()],
            Self::Returns { site, gives_object } => [2, site.0, 0, gives_object.into(), 0],
            Self::Allocates(block) => of(3, block),
            Self::Frees(block) => of(4, block),
            Self::Manages(address) => [5, address, 0, 0, 0],
            Self::Statics(range) => of(6, range),
            Self::Outcome(digest) => [7, digest, 0, 0, 0],
            Self::Enough => [8, 0, 0, 0, 0],
            Self::Forks => [9, 0, 0, 0, 0],
        }
    }

    pub(super) fn decode([tag, first, second, third, fourth]: [u64; 5]) -> Option<Self> {
        let range = Range { address: first, length: second.try_into().ok()? };
        Some(match tag {
            0 => Self::Begins { call: CallId { site: SiteKey(first), number: range.length }, stack: third },
            1 => Self::Argument { operand: third.try_into().ok()?, memory: range, is_value: fourth != 0 },
            2 => Self::Returns { site: SiteKey(first), gives_object: third != 0 },
            3 => Self::Allocates(range),
            4 => Self::Frees(range),
            5 => Self::Manages(first),
            6 => Self::Statics(range),
            7 => Self::Outcome(first),
            8 => Self::Enough,
            9 => Self::Forks,
            _ => return None,
        })
    }
}

impl Pair {
    /// Two overlapped calls with no copies and no later calls.
    #[must_use]
    pub fn new(at: CallId, repeated: CallId) -> Self {
        let (child, arguments, blocks, outcomes, outputs) = Default::default();
        Self { at, repeated, child, arguments, blocks, object: None, forks: false, order: Order::Overlapped, later: 0, outcomes, outputs }
    }

    /// The later of its calls that the test makes itself.
    #[must_use]
    pub fn tests_call(&self) -> CallId {
        if self.at.is_turn() { self.repeated } else { self.at }
    }
}

impl Request {
    #[must_use]
    pub fn child(&self) -> Child {
        let (Self::Survey { child } | Self::Pair(Pair { child, .. })) = self;
        *child
    }

    /// `None` if the argument is no request of this version.
    #[must_use]
    pub fn read(argument: &str) -> Option<Self> {
        let text = argument.strip_prefix(ARGUMENT)?.strip_prefix(VERSION)?.strip_prefix(',')?;
        let (child, text) = text.strip_prefix("child=").map_or(Some(("0", text)), |rest| rest.split_once(','))?;
        let (runs_earlier, text) = text.strip_prefix("earlier,").map_or((false, text), |rest| (true, rest));
        let (has_turns, text) = text.strip_prefix("turns,").map_or((false, text), |rest| (true, rest));
        let child = Child { number: u32::from_str_radix(child, 16).ok()?, runs_earlier, has_turns };
        if text == "survey" {
            return Some(Self::Survey { child });
        }
        let wide = |text: &str| u64::from_str_radix(text, 16).ok();
        let two = |text: &str| text.split_once('.').and_then(|(first, second)| Some((wide(first)?, u32::try_from(wide(second)?).ok()?)));
        let mut parts = text.split(',');
        let mut call = |key: &str| two(parts.next()?.strip_prefix(key)?).map(|(site, number)| CallId { site: SiteKey(site), number });
        let mut pair = Pair { child, ..Pair::new(call("at=")?, call("repeat=")?) };
        for part in parts {
            match part.split_once('=').unwrap_or((part, "")) {
                ("argument", value) => {
                    pair.arguments.push(two(value).and_then(|(operand, bytes)| Some((operand.try_into().ok()?, bytes)))?)
                }
                ("block", value) => pair.blocks.push(two(value).map(|(address, length)| Range { address, length })?),
                ("object", value) => pair.object = Some(two(value).and_then(|(own, other)| Some((own.try_into().ok()?, other)))?),
                (key @ ("output" | "repeated-output"), value) => {
                    let (operand, bytes) = value.split_once('.')?;
                    let (operand, (offset, length)) = (wide(operand)?.try_into().ok()?, two(bytes)?);
                    pair.outputs.push(Output { is_repeated: key != "output", operand, offset: offset.try_into().ok()?, length });
                }
                ("forks", "") => pair.forks = true,
                ("before", "") => pair.order = Order::Before,
                ("after", "") => pair.order = Order::After,
                ("later", value) => pair.later = wide(value)?.try_into().ok()?,
                ("outcome", value) => pair.outcomes.push(wide(value)?),
                _ => return None,
            }
        }
        Some(Self::Pair(pair))
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{ARGUMENT}{VERSION},")?;
        if let Child { number: number @ 1.., runs_earlier, .. } = self.child() {
            write!(f, "child={number:x},{}", if runs_earlier { "earlier," } else { "" })?;
        }
        f.write_str(if self.child().has_turns { "turns," } else { "" })?;
        let Self::Pair(Pair { at, repeated, arguments, blocks, object, forks, order, later, outcomes, outputs, .. }) = self else {
            return f.write_str("survey");
        };
        write!(f, "at={:016x}.{:x},repeat={:016x}.{:x}", at.site.0, at.number, repeated.site.0, repeated.number)?;
        arguments.iter().try_for_each(|(operand, bytes)| write!(f, ",argument={operand:x}.{bytes:x}"))?;
        blocks.iter().try_for_each(|block| write!(f, ",block={:x}.{:x}", block.address, block.length))?;
        object.iter().try_for_each(|(own, other)| write!(f, ",object={own:x}.{other:x}"))?;
        for Output { is_repeated, operand, offset, length } in outputs {
            write!(f, ",{}output={operand:x}.{offset:x}.{length:x}", if *is_repeated { "repeated-" } else { "" })?;
        }
        let words = [(*forks, "forks"), (*order == Order::Before, "before"), (*order == Order::After, "after")];
        words.iter().filter(|(is_set, _)| *is_set).try_for_each(|(_, word)| write!(f, ",{word}"))?;
        write!(f, ",later={later:x}")?;
        outcomes.iter().try_for_each(|digest| write!(f, ",outcome={digest:x}"))
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn a_request_reads_back_and_other_text_is_refused() {
        let pair = "--atomfix-overlap=1,at=00112233445566aa.2,repeat=00112233445566bb.11,argument=2.20,block=2010.8,object=1.2,output=2.0.4,repeated-output=1.10.8,forks,after,later=5,outcome=9f";
        let surveys = ["", "child=1f,", "child=2,earlier,", "turns,", "child=2,earlier,turns,"]
            .map(|child| alloc::format!("{ARGUMENT}1,{child}survey"));
        for text in surveys.iter().map(|own| &**own).chain([pair]) {
            assert_eq!(Request::read(text).unwrap().to_string(), text);
        }
        for text in ["--atomfix-overlap=2,survey", "--atomfix-overlap=1,at=1.1", &(pair.to_string() + ",more"), "survey"] {
            assert_eq!(Request::read(text), None, "{text}");
        }
    }
}
