//! The digest of what the two calls have written through their output parameters.
//!
//! Addresses depend on the build and on the allocating thread, so the digest records only which pointers are equal.

use alloc::vec::Vec;

use model::overlap::Output;
use model::trace::mix;

use super::site::{Site, pointer};
use crate::sys::{given, guarded};

/// `calls` are the test's call and the repeated one, each with the address of its operands.
pub(super) fn digest(start: u64, outputs: &[Output], calls: [(&Site, usize); 2]) -> u64 {
    let (mut digest, mut pointers) = (start, Vec::new());
    for output in outputs {
        let (site, operands) = calls[usize::from(output.is_repeated)];
        if output.operand >= site.operands {
            continue;
        }
        let first = given::place::<u8>(pointer(operands, output.operand)).addr().saturating_add(output.offset as usize);
        let end = first.saturating_add(output.length as usize);
        for at in (first..end).step_by(8) {
            let word = (at..end).take(8).rev().fold(0, |word, at| word << 8 | usize::from(guarded::byte(at).unwrap_or(0)));
            if end - at >= 8 && guarded::byte(word).is_some() {
                pointers.push(word);
            }
            digest = mix(digest, pointers.iter().position(|&other| other == word).map_or(word, |index| !index) as u64);
        }
    }
    digest
}
