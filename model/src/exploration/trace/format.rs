//! The binary form of a trace.
//!
//! A trace is a sequence of blocks of six little-endian 64-bit words, and is written and read one block at a time.
//!
//! | block | content |
//! |---|---|
//! | first | `atomfix\0`; `trac` and the version; the subject (a hash of the build and its arguments) |
//! | each further one | a [`Record`], with its tag in the lowest byte |
//! | last | tag 0; the [`Adherence`]; a checksum of all blocks before |
//!
//! Version 2 adds the records `Call` and `Step` to version 1.

use super::record::{Operation, Record};
use crate::base::ids::{SiteKey, ThreadId};
use crate::base::wire::{Damage, Kind};
use crate::exploration::event::{KindCode, Range};
use crate::exploration::overlap::Mark;
use crate::exploration::prediction::direction::{Adherence, join, split};

/// The tag of a trace, and the version that is written. All earlier ones are read too.
pub const TRACE: Kind = Kind { tag: *b"trac", version: 2 };
/// Bytes of a block.
pub const BLOCK: usize = 48;
const MAGIC: u64 = u64::from_le_bytes(*b"atomfix\0");

type Words = [u64; 6];

impl Operation {
    fn encode(&self, tag: u8) -> Words {
        let Range { address, length } = self.range.unwrap_or(Range { address: 0, length: 0 });
        let head = u32::from_le_bytes([tag, self.kind.number() << 1 | u8::from(self.timed), 0, 0]) | self.thread.0 << 16;
        [join(head, length), join(self.position, self.context), self.site.map_or(0, |site| site.0), address, self.value, self.operand]
    }

    fn decode([head, place, site, address, value, operand]: Words) -> Option<Self> {
        let ((head, length), (position, context)) = (split(head), split(place));
        let kind = head.to_le_bytes()[1];
        address.checked_add(length.into())?;
        Some(Self {
            thread: ThreadId(head >> 16),
            kind: KindCode::from_number(kind >> 1)?,
            timed: kind & 1 == 1,
            position,
            site: (site != 0).then_some(SiteKey(site)),
            context,
            range: (length != 0).then_some(Range { address, length }),
            value,
            operand,
        })
    }
}

impl Record {
    fn encode(&self) -> Words {
        let (tag, first, second) = match *self {
            Self::Done(operation) => return operation.encode(1),
            Self::Pending(operation) => return operation.encode(2),
            Self::Enter(thread, call) => (3, thread.0, call.0),
            Self::Return(thread, depth) => (4, thread.0, depth.into()),
            Self::Woke(thread) => (5, thread.0, 0),
            Self::Picked(option, options) => (6, option, options.into()),
            Self::Freed => (7, 0, 0),
            Self::Released(thread, lock) => (8, thread.0, lock),
            Self::Call(thread, site) => (9, thread.0, site.0),
            Self::Step(number) => (10, number, 0),
            Self::Mark(thread, mark) => {
                let [kind, a, b, c, d] = mark.encode();
                return [join(11, thread.0), kind, a, b, c, d];
            }
        };
        [join(tag, first), second, 0, 0, 0, 0]
    }

    fn decode(words: Words) -> Option<Self> {
        let (first, second) = (split(words[0]).1, words[1]);
        Some(match words[0] & 0xff {
            1 => Self::Done(Operation::decode(words)?),
            2 => Self::Pending(Operation::decode(words)?),
            3 => Self::Enter(ThreadId(first), SiteKey(second)),
            4 => Self::Return(ThreadId(first), second.try_into().ok()?),
            5 => Self::Woke(ThreadId(first)),
            6 => Self::Picked(first, second.try_into().ok()?),
            7 => Self::Freed,
            8 => Self::Released(ThreadId(first), second),
            9 => Self::Call(ThreadId(first), SiteKey(second)),
            10 => Self::Step(first),
            11 => Self::Mark(ThreadId(first), Mark::decode(*words.last_chunk()?)?),
            _ => return None,
        })
    }
}

/// Adds a word to a hash.
#[must_use]
#[inline]
pub fn mix(hash: u64, word: u64) -> u64 {
    let product = (hash.rotate_left(23) ^ word).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (product ^ product >> 32).wrapping_mul(0xbf58_476d_1ce4_e5b9)
}

/// Hands the blocks of a trace to `sink`.
pub fn write(subject: u64, records: impl IntoIterator<Item = Record>, adherence: Adherence, mut sink: impl FnMut(&[u8])) {
    let header = [MAGIC, join(u32::from_le_bytes(TRACE.tag), TRACE.version), subject, 0, 0, 0];
    let mut checksum = 0;
    for words in [header].into_iter().chain(records.into_iter().map(|record| record.encode())) {
        checksum = words.into_iter().fold(checksum, mix);
        sink(words.map(u64::to_le_bytes).as_flattened());
    }
    sink([0, adherence as u64, checksum, 0, 0, 0].map(u64::to_le_bytes).as_flattened());
}

/// What a trace says besides its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The build and arguments that it is a trace of.
    pub subject: u64,
    /// Whether the execution went as directed.
    pub adherence: Adherence,
}

/// Hands each record to `sink`, which answers `None` if it cannot follow those before it.
pub fn read(blocks: impl IntoIterator<Item = [u8; BLOCK]>, mut sink: impl FnMut(Record) -> Option<()>) -> Result<Summary, Damage> {
    let mut blocks = blocks.into_iter().map(|block| -> Words { core::array::from_fn(|n| u64::from_le_bytes(block.as_chunks().0[n])) });
    let header = blocks.next().filter(|header| header[0] == MAGIC).ok_or(Damage::Foreign)?;
    match split(header[1]) {
        (tag, _) if tag.to_le_bytes() != TRACE.tag => return Err(Damage::OtherKind { found: tag.to_le_bytes() }),
        (_, found) if !(1..=TRACE.version).contains(&found) => return Err(Damage::OtherVersion { found }),
        _ => {}
    }
    let (mut checksum, mut offset) = (header.into_iter().fold(0, mix), BLOCK);
    for words in blocks {
        if let [0, adherence, expected, ..] = words {
            let adherence = Adherence::ALL.into_iter().find(|known| *known as u64 == adherence && expected == checksum);
            return adherence.map(|adherence| Summary { subject: header[2], adherence }).ok_or(Damage::Corrupt { offset: BLOCK });
        }
        Record::decode(words).and_then(&mut sink).ok_or(Damage::Corrupt { offset })?;
        (checksum, offset) = (words.into_iter().fold(checksum, mix), offset + BLOCK);
    }
    Err(Damage::Truncated { offset })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records() -> Vec<Record> {
        let (thread, site, range) = (ThreadId(700), Some(SiteKey(9)), Some(Range { address: 64, length: 4 }));
        let operation = Operation {
            thread,
            kind: "timed-lock".parse().unwrap(),
            timed: true,
            position: 3,
            site,
            context: 4,
            range,
            value: 5,
            operand: 6,
        };
        use Record::*;
        vec![
            Enter(thread, SiteKey(8)),
            Call(thread, SiteKey(9)),
            Done(operation),
            Step(1),
            Woke(thread),
            Picked(1, 2),
            Freed,
            Released(thread, 7),
            Return(thread, 1),
            Pending(operation),
        ]
    }

    fn parse(bytes: &[u8]) -> Result<(Summary, Vec<Record>), Damage> {
        let mut records = Vec::new();
        let keep = |record| {
            records.push(record);
            Some(())
        };
        Ok((read(bytes.as_chunks().0.iter().copied(), keep)?, records))
    }

    #[test]
    fn a_trace_reads_back_and_damage_is_named() {
        let mut bytes = Vec::new();
        write(42, records(), Adherence::Blocked, |block| bytes.extend_from_slice(block));
        assert_eq!(parse(&bytes), Ok((Summary { subject: 42, adherence: Adherence::Blocked }, records())));
        assert_eq!(parse(&bytes[..100]), Err(Damage::Truncated { offset: 96 }));
        for (at, damage) in [(0, Damage::Foreign), (12, Damage::OtherVersion { found: 0 }), (130, Damage::Corrupt { offset: BLOCK })] {
            let mut bytes = bytes.clone();
            bytes[at] ^= 2;
            assert_eq!(parse(&bytes), Err(damage));
        }
    }
}
