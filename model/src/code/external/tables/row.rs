//! A row of the table of library calls, and the shorthands that the table is written in.

use crate::base::pair::Rw::{self, Read, Update, Write};
use crate::code::external::attribute::Attribute;
use crate::code::external::effect::{Blocking, External, Length, PointerEffect, Range, SyncOp};

pub(super) struct Row {
    pub(super) external: External,
    /// Whether `external` gives its accesses, synchronization and blocking. Otherwise that has only the name.
    pub(super) has_effects: bool,
    pub(super) attributes: &'static [Attribute],
    pub(super) pointers: Option<&'static [PointerEffect]>,
}

impl Row {
    const fn of(external: External) -> Self {
        Self { external, has_effects: true, attributes: &[], pointers: None }
    }

    pub(super) const fn with(self, attributes: &'static [Attribute]) -> Self {
        Self { attributes, ..self }
    }

    pub(super) const fn pointers(self, effects: &'static [PointerEffect]) -> Self {
        Self { pointers: Some(effects), ..self }
    }
}

pub(super) const fn memory(name: &'static str, ranges: &'static [Range]) -> Row {
    Row::of(External { name, ranges, sync: None, blocking: None })
}

pub(super) const fn pure(name: &'static str, ranges: &'static [Range]) -> Row {
    memory(name, ranges).with(&[Attribute::SelfContained])
}

pub(super) const fn io(name: &'static str, ranges: &'static [Range]) -> Row {
    Row::of(External { name, ranges, sync: None, blocking: Some(Blocking::Descriptor) })
}

pub(super) const fn peer_with(name: &'static str, ranges: &'static [Range]) -> Row {
    Row::of(External { name, ranges, sync: None, blocking: Some(Blocking::Peer) })
}

pub(super) const fn peer(name: &'static str) -> Row {
    peer_with(name, &[])
}

pub(super) const fn sync(name: &'static str, op: SyncOp, objects: &'static [u8]) -> Row {
    Row::of(External { name, ranges: &[], sync: Some((op, objects)), blocking: None })
}

pub(super) const fn waits(name: &'static str, op: SyncOp, objects: &'static [u8]) -> Row {
    Row::of(External { name, ranges: &[], sync: Some((op, objects)), blocking: Some(Blocking::Peer) })
}

/// A function whose effects are not described.
pub(super) const fn other(name: &'static str, attributes: &'static [Attribute]) -> Row {
    Row { has_effects: false, attributes, ..memory(name, &[]) }
}

pub(super) const fn reads(argument: u8, length: Length) -> Range {
    Range { argument, rw: Read, length, atomic: false }
}

pub(super) const fn writes(argument: u8, length: Length) -> Range {
    Range { argument, rw: Write, length, atomic: false }
}

pub(super) const fn updates(argument: u8, length: Length) -> Range {
    Range { argument, rw: Update, length, atomic: false }
}

/// An atomic object that the compiler has no instruction for, of as many bytes as the first argument says. It stands behind the buffers
/// that come with it, as it is what others see.
pub(super) const fn atomically(rw: Rw) -> Range {
    Range { argument: 1, rw, length: Length::Argument(0), atomic: true }
}
