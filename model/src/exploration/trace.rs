//! One execution under the gate in full: every call, access and synchronization, whether or not it was a scheduling point.
//!
//! The gate writes it and `atomfix` reads it within one command, as entries of [`ENTRY`] bytes. It is never stored.

use crate::base::ids::{SiteKey, ThreadId};
use crate::exploration::event::{KindCode, Range};

/// Environment: the descriptor of the file that gets the trace of the last execution.
pub const ENV_TRACE: &str = "ATOMFIX_TRACE";
/// Bytes of one entry.
pub const ENTRY: usize = 32;
/// A longer execution has no trace.
pub const MOST_ENTRIES: usize = 4_000_000;

/// One thing that a thread did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// How many steps of the schedule had begun.
    pub steps: u32,
    /// Who.
    pub thread: ThreadId,
    /// What.
    pub kind: Kind,
    /// Where.
    pub site: Option<SiteKey>,
    /// The memory or synchronization object.
    pub range: Option<Range>,
}

/// What an entry says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The thread makes a call. Returns are not recorded.
    Call,
    /// It performs an event.
    Done(KindCode),
    /// It was about to perform an event when the execution ended.
    Pending(KindCode),
}

impl Entry {
    /// Its binary form.
    #[must_use]
    pub fn encode(&self) -> [u8; ENTRY] {
        let (tag, code) = match self.kind {
            Kind::Call => (0, 0),
            Kind::Done(code) => (1, code.number()),
            Kind::Pending(code) => (2, code.number()),
        };
        let Range { address, length } = self.range.unwrap_or(Range { address: 0, length: 0 });
        let mut bytes = [0; ENTRY];
        bytes[..8].copy_from_slice(&self.site.map_or(0, |site| site.0).to_le_bytes());
        bytes[8..16].copy_from_slice(&address.to_le_bytes());
        bytes[16..28].copy_from_slice([length, self.steps, self.thread.0].map(u32::to_le_bytes).as_flattened());
        bytes[28..30].copy_from_slice(&[tag, code]);
        bytes
    }

    /// The reverse of [`Entry::encode`].
    #[must_use]
    pub fn decode(bytes: &[u8; ENTRY]) -> Option<Self> {
        let [site, address] = [0, 1].map(|n| u64::from_le_bytes(bytes.as_chunks().0[n]));
        let [length, steps, thread] = [4, 5, 6].map(|n| u32::from_le_bytes(bytes.as_chunks().0[n]));
        let code = KindCode::from_number(bytes[29])?;
        let kind = *[Kind::Call, Kind::Done(code), Kind::Pending(code)].get(usize::from(bytes[28]))?;
        let (site, range) = ((site != 0).then_some(SiteKey(site)), (length != 0).then_some(Range { address, length }));
        Some(Self { steps, thread: ThreadId(thread), kind, site, range })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exploration::event::EventKind;

    #[test]
    fn entries_read_back() {
        let call = Entry { steps: 7, thread: ThreadId(2), kind: Kind::Call, site: Some(SiteKey(9)), range: None };
        let lock =
            Entry { kind: Kind::Pending(EventKind::Lock.code()), site: None, range: Some(Range { address: 64, length: 40 }), ..call };
        for entry in [call, lock] {
            assert_eq!(Entry::decode(&entry.encode()), Some(entry));
        }
    }
}
