//! The older format of a full trace, kept for compatibility: entries of [`ENTRY`] bytes, without the operations' results. The gate no
//! longer writes it.

use alloc::vec::Vec;

use super::record::{Kind, Operation, Record};
use crate::base::ids::{SiteKey, ThreadId};
use crate::exploration::event::{EventKind, KindCode, Range};
use crate::exploration::locking::{Locking, Waits};

/// Bytes of one entry.
pub const ENTRY: usize = 32;
/// The result of an attempt that did not get its lock.
const EBUSY: u64 = 16;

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

impl Entry {
    /// The entries of a full trace.
    #[must_use]
    pub fn from_records(records: &[Record]) -> Vec<Self> {
        let (mut entries, mut steps) = (Vec::<Self>::new(), 0);
        for record in records {
            let entry = |kind, Operation { thread, site, range, .. }| Self { steps, thread, kind, site, range };
            match *record {
                Record::Done(operation) => entries.push(entry(Kind::Done(operation.kind), operation)),
                Record::Pending(operation) => entries.push(entry(Kind::Pending(operation.kind), operation)),
                Record::Call(thread, site) => entries.push(Self { steps, thread, kind: Kind::Call, site: Some(site), range: None }),
                Record::Step(number) => {
                    steps = number;
                    if let Some(last) = entries.last_mut() {
                        last.steps = number;
                    }
                }
                _ => {}
            }
        }
        entries
    }

    /// The records of some entries, whose first creation starts the thread `first_created`.
    ///
    /// Entries have no results. So an attempt to lock counts as failed, and a wait as releasing the mutex that its thread takes next.
    #[must_use]
    pub fn to_records(entries: &[Self], first_created: ThreadId) -> Vec<Record> {
        let (mut records, mut steps, mut children) = (Vec::new(), 0, u64::from(first_created.0)..);
        for (at, entry) in entries.iter().enumerate() {
            let mut operation = |kind: KindCode| {
                let mut operation = Operation::new(entry.thread, kind, entry.site, entry.range);
                match kind.locking() {
                    Some(Locking::Acquire { waits: Waits::Never, .. }) => operation.value = EBUSY,
                    Some(Locking::Wait) => operation.operand = entry.mutex(&entries[at..]).unwrap_or_default(),
                    _ if matches!(kind.kind(), EventKind::Create { .. }) => operation.operand = children.next().unwrap_or_default(),
                    _ => {}
                }
                operation
            };
            records.extend(match entry.kind {
                Kind::Call => entry.site.map(|site| Record::Call(entry.thread, site)),
                Kind::Done(kind) => Some(Record::Done(operation(kind))),
                Kind::Pending(kind) => Some(Record::Pending(operation(kind))),
            });
            if core::mem::replace(&mut steps, entry.steps) != entry.steps {
                records.push(Record::Step(steps));
            }
        }
        records
    }

    /// The address of the mutex with which a wait ends in `later`.
    fn mutex(&self, later: &[Self]) -> Option<u64> {
        let returns = EventKind::WaitReacquire.code();
        let end = later.iter().find(|end| end.thread == self.thread && [Kind::Done(returns), Kind::Pending(returns)].contains(&end.kind));
        Some(end?.range?.address)
    }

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

    #[test]
    fn entries_read_back() {
        let call = Entry { steps: 7, thread: ThreadId(2), kind: Kind::Call, site: Some(SiteKey(9)), range: None };
        let lock =
            Entry { kind: Kind::Pending(EventKind::Lock.code()), site: None, range: Some(Range { address: 64, length: 40 }), ..call };
        for entry in [call, lock] {
            assert_eq!(Entry::decode(&entry.encode()), Some(entry));
        }
        assert_eq!(Entry::from_records(&Entry::to_records(&[call, lock], ThreadId(1))), [call, lock]);
    }
}
