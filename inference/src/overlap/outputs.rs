//! Finds the results that a call returns through output parameters or in a structure.
//!
//! Memory that the call does not write, and padding that it copies from its stack, may be uninitialized. Neither is compared.

use std::collections::BTreeMap;

use model::overlap::Output;

use super::code::Code;
use super::footprint::{Access, Argument, Call};

/// A request names at most so many outputs of one call.
const MOST_OUTPUTS: usize = 64;

/// An output, with the surveyed call and its write.
#[derive(Clone, Copy)]
pub struct Written<'s> {
    pub output: Output,
    call: &'s Call,
    write: &'s Access,
}

/// What each of two calls writes to its caller's buffers. The second is the repeated one.
pub(super) fn outputs<'s>(code: &Code, calls: [(&'s Call, Vec<&Argument>); 2]) -> Vec<Written<'s>> {
    let mut found = Vec::new();
    for ((call, buffers), is_repeated) in calls.into_iter().zip([false, true]) {
        let (accesses, mut own) = (&call.did.accesses, BTreeMap::new());
        for (at, write) in accesses.iter().enumerate().filter(|(_, own)| own.writes && !own.is_in_test) {
            let Some(buffer) = buffers.iter().find(|buffer| buffer.memory.overlaps(write.range)) else { continue };
            let Ok(offset) = u32::try_from(write.range.address.wrapping_sub(buffer.memory.address)) else { continue };
            // A footprint has no accesses to the call's own frames.
            let is_source = |read: &Access| !read.writes && (read.site, read.range.length) == (write.site, write.range.length);
            if write.stored.is_some() || (!code.is_opaque(write.site) && accesses[at.saturating_sub(1)..].iter().take(3).any(is_source)) {
                own.insert(Output { is_repeated, operand: buffer.operand, offset, length: write.range.length }, write);
            }
        }
        found.extend(own.into_iter().take(MOST_OUTPUTS).map(|(output, write)| Written { output, call, write }));
    }
    found
}

impl Written<'_> {
    /// Whether its call makes the same writes in both serial orders.
    pub fn is_in(&self, controls: &[[Call; 2]; 2]) -> bool {
        let is_same = |own: &&Access| own.writes && (own.site, own.range.length) == (self.write.site, self.write.range.length);
        let count = |call: &Call| call.did.accesses.iter().filter(is_same).count();
        controls.iter().all(|calls| count(&calls[usize::from(self.output.is_repeated)]) == count(self.call))
    }
}
