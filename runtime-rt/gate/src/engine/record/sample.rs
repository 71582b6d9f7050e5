//! Selects which of a thread's calls and accesses go into a sparse (sampled) trace. A long call is mostly loops, so each of its sites is
//! traced only a few times.

use alloc::vec::Vec;

use model::ids::SiteKey;

use crate::gate::objects::AddressMap;

/// So many calls and accesses are all taken, and then so many of each site.
const FIRST: u32 = 4096;
const OF_SITE: u32 = 32;

#[derive(Default)]
pub(crate) struct Sample {
    /// How many more it looks at.
    allowance: u32,
    seen: u32,
    counts: AddressMap,
    /// The calls that were left out since the last record, each with its latest time.
    left_out: AddressMap,
    has_left_out: bool,
}

impl Sample {
    /// Begins anew. Returns what was left of the earlier allowance.
    pub(crate) fn allow(&mut self, allowance: u32) -> u32 {
        self.counts.clear();
        self.left_out.clear();
        (self.seen, self.has_left_out) = (0, false);
        core::mem::replace(&mut self.allowance, allowance)
    }

    pub(super) fn is_open(&self) -> bool {
        self.allowance > 0
    }

    /// Whether this pass of a site is traced. It must be open.
    pub(super) fn takes(&mut self, site: SiteKey) -> bool {
        (self.allowance, self.seen) = (self.allowance - 1, self.seen + 1);
        let count = self.counts.get(site.0).unwrap_or(0);
        if self.seen > FIRST && count < OF_SITE {
            self.counts.insert(site.0, count + 1);
        }
        count < OF_SITE
    }

    pub(super) fn leave_out_call(&mut self, site: SiteKey) {
        self.left_out.insert(site.0, self.seen);
        self.has_left_out = true;
    }

    /// The calls that must precede the next record, so that its stack can be rebuilt.
    pub(super) fn take_calls(&mut self) -> impl Iterator<Item = SiteKey> + use<> {
        let mut calls = Vec::new();
        if core::mem::take(&mut self.has_left_out) {
            calls.extend(self.left_out.iter().map(|(site, time)| (u64::from(time), site)));
            calls.sort_unstable();
            self.left_out.clear();
        }
        calls.into_iter().map(|(_, site)| SiteKey(site))
    }
}
