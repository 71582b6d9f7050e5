//! A step of an execution as the layers above pass it around.

use alloc::string::String;
use alloc::vec::Vec;

use model::event::{Event, KindCode, Range};
use model::ids::{SiteKey, ThreadId};

/// What identifies an event across executions and builds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct What {
    /// What it does.
    pub kind: KindCode,
    /// Where in the code.
    pub site: Option<SiteKey>,
}

impl What {
    /// Of a pending event.
    #[must_use]
    pub fn of(event: &Event) -> Self {
        Self { kind: event.kind.code(), site: event.site }
    }
}

/// A step that was taken, with what is needed to take it again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TakenStep {
    /// Who.
    pub thread: ThreadId,
    /// What.
    pub kind: KindCode,
    /// Where.
    pub site: Option<SiteKey>,
    /// For an access: which one of its thread's. For the end of a timer: the other threads that stand at no access, as bits.
    pub ordinal: Option<u64>,
    /// The memory that it touches, as far as that is an address of this program image. Schedules do not keep it.
    pub range: Option<Range>,
    /// Options taken in it.
    pub picks: Vec<u32>,
}

/// A range of memory as text.
#[must_use]
pub fn range_text(range: Range) -> String {
    alloc::format!("{:x}+{}", range.address, range.length)
}

/// Reads a range of memory.
#[must_use]
pub(crate) fn read_range(text: &str) -> Option<Range> {
    let (address, length) = text.split_once('+')?;
    Some(Range { address: u64::from_str_radix(address, 16).ok()?, length: length.parse().ok()? })
}
