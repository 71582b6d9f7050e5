//! Finds where a task has read memory, and another has overwritten it before the first one's next access.
//!
//! A pair that begins with a write is left out: that is mostly a task which prepares data for those that it spawns.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::found::TakenStep;
use model::event::Range;
use model::ids::ThreadId;
use model::pair::Rw;

/// The most pairs that are named.
const MOST: usize = 3;

/// What happens to memory.
pub(super) enum Entry {
    /// An access, within the step of this number.
    Access(u64, TakenStep),
    Free(Range),
}

/// An access, with its place among all and its step.
type Seen<'e> = (usize, u64, &'e TakenStep);

/// First access, remote write, second access. Those that end after the critical step come first, and of them the shortest.
pub(super) fn interleaved(entries: &[Entry], critical: Option<u64>) -> Vec<[TakenStep; 3]> {
    // By address and task: its last access if that was a read, and the first remote write since.
    let mut open: BTreeMap<u64, BTreeMap<ThreadId, (Seen<'_>, Option<Seen<'_>>)>> = BTreeMap::new();
    let mut found = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        match entry {
            Entry::Free(range) => {
                let freed = range.address..range.address.saturating_add(range.length.into());
                open.extract_if(freed, |_, _| true).for_each(drop);
            }
            Entry::Access(step, access) => {
                let Some((rw, range)) = access.kind.access().zip(access.range) else { continue };
                let (seen, readers) = ((at, *step, access), open.entry(range.address).or_default());
                if let Some((first, Some(remote))) = readers.remove(&access.thread) {
                    found.push([first, remote, seen]);
                }
                if rw == Rw::Read {
                    readers.insert(access.thread, (seen, None));
                } else {
                    readers.values_mut().for_each(|(_, remote)| *remote = remote.or(Some(seen)));
                }
            }
        }
    }
    found.sort_by_key(|[first, _, second]| (critical > Some(second.1), second.0 - first.0));
    let mut named = BTreeSet::new();
    found.retain(|[first, _, second]| named.insert((first.2.site, second.2.site)));
    found.iter().take(MOST).map(|pair| pair.map(|(.., access)| access.clone())).collect()
}

#[cfg(test)]
mod tests;
