//! The table of sites in the page, in which the engine marks what has run. It uses open addressing, and is at most half full.
//!
//! | bits of a slot | content |
//! |---|---|
//! | 0 | [`RAN`] |
//! | 1 | [`MET`] |
//! | 2 to 23 | the number of the site's function, from 1; a free slot is all zeros |
//! | 24 to 63 | those bits of the site's key; its low bits choose the slot |

use model::ids::SiteKey;

use super::page::BYTES;

/// Where the word lies that has the number of slots: a power of two, or 0 without a table.
pub const SLOTS: usize = 48 * 8;
/// The most slots.
pub const MOST_SLOTS: usize = 1 << 23;
/// Where the table begins, and what was found ends.
pub const TABLE: usize = BYTES - 8 * MOST_SLOTS;

/// A thread has come to the site.
pub const RAN: u64 = 1;
/// The site, or something that it calls, has conflicted with another thread.
pub const MET: u64 = 2;
/// The bits that are equal for the sites of one function.
pub const FUNCTION: u64 = 0xff_fffc;
/// The bits that a slot has of its key.
pub const KEY: u64 = !0xff_ffff;

/// The slot of a site, or else the free one where it belongs; with its content.
#[inline(always)]
#[expect(clippy::cast_possible_truncation, reason = "only the low bits are used")]
pub fn find(site: SiteKey, slots: usize, read: impl Fn(usize) -> u64) -> (usize, u64) {
    let mut slot = site.0 as usize;
    loop {
        slot &= slots - 1;
        let content = read(slot);
        if content == 0 || (content ^ site.0) & KEY == 0 {
            return (slot, content);
        }
        slot += 1;
    }
}
