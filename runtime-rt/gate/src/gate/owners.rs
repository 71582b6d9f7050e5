//! The owning thread of each shadow byte. A shadow block's masks describe only its latest thread, so the bytes that each other thread alone
//! has touched are listed here.

use alloc::vec::Vec;

use super::objects::AddressMap;

/// Blocks whose lists of owners are found together.
const NEIGHBORS: usize = 8;

/// The bytes of a block that one thread alone had touched before the current turn there.
struct Owner {
    thread: u64,
    bytes: u64,
    next: Option<u32>,
}

/// A list for each block that several threads have touched in this execution.
#[derive(Default)]
pub(super) struct Owners {
    all: Vec<Owner>,
    /// The first of each block's list, for neighboring blocks together.
    heads: Vec<[Option<u32>; NEIGHBORS]>,
    /// Places in `heads`, by where those blocks are.
    index: AddressMap,
}

impl Owners {
    pub(super) fn clear(&mut self) {
        self.all.clear();
        self.heads.clear();
        self.index.clear();
    }

    /// Ends the turn of `last` in the block with this number and these masks. Returns the bytes that `next` alone has touched.
    pub(super) fn hand_over(&mut self, number: usize, [own, foreign]: [u64; 2], last: u64, next: u64) -> u64 {
        let group = self.index.get((number / NEIGHBORS) as u64).map_or(self.heads.len(), |group| group as usize);
        if group == self.heads.len() {
            self.index.insert((number / NEIGHBORS) as u64, u32::try_from(group).unwrap_or(u32::MAX));
            self.heads.push([None; NEIGHBORS]);
        }
        let head = &mut self.heads[group][number % NEIGHBORS];
        let (mut unlisted, mut alone, mut at) = (own & !foreign, 0, *head);
        while let Some(owner) = at.map(|at| &mut self.all[at as usize]) {
            owner.bytes = if owner.thread == last { core::mem::take(&mut unlisted) } else { owner.bytes & !own };
            if owner.thread == next {
                alone = owner.bytes;
            }
            at = owner.next;
        }
        if unlisted != 0 {
            let next = core::mem::replace(head, u32::try_from(self.all.len()).ok());
            self.all.push(Owner { thread: last, bytes: unlisted, next });
        }
        alone
    }
}
