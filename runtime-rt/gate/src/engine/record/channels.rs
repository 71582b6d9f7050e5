//! Which descriptors lead to the same pipe, socket pair or event counter, for the race detector.
//!
//! All opened files count as one channel, and so do all other descriptors, since it is not known which sockets are connected.

use alloc::collections::{BTreeMap, BTreeSet};

/// What a write releases and a read acquires: an address at which there is no memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Channel(pub(crate) u64);

impl Channel {
    pub(crate) const OTHER: Self = Self(0xffff_fc00_0000_0000);
    pub(crate) const FILES: Self = Self(Self::OTHER.0 + 1);
}

/// The descriptors of one execution.
#[derive(Default)]
pub(crate) struct Channels {
    open: BTreeMap<i32, Channel>,
    closed: BTreeSet<i32>,
    made: u64,
}

impl Channels {
    pub(crate) fn of(&self, descriptor: i32) -> Channel {
        self.open.get(&descriptor).copied().unwrap_or(Channel::OTHER)
    }

    /// These descriptors are the ends of a new channel.
    pub(crate) fn create(&mut self, ends: &[i32]) {
        self.made += 1;
        ends.iter().for_each(|&end| self.attach(end, Channel(Channel::FILES.0 + self.made)));
    }

    pub(crate) fn attach(&mut self, descriptor: i32, channel: Channel) {
        self.open.insert(descriptor, channel);
    }

    pub(crate) fn close(&mut self, descriptor: i32) {
        self.open.remove(&descriptor);
        self.closed.insert(descriptor);
    }

    /// The kernel has accepted a descriptor. Whether it is a new one with the number of a closed one.
    pub(crate) fn reopen(&mut self, descriptor: i32) -> bool {
        self.closed.remove(&descriptor)
    }
}
