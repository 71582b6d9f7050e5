//! A map of one thread in front of a shared table. Entries lie densely in the order of their making, so a thread touches only the
//! memory that it needs, and none is evicted until all are.

/// Room for `N` entries. Zeroed, it is empty.
#[derive(Debug)]
pub(crate) struct Cache<E, const N: usize> {
    used: usize,
    /// 1 + the place of an entry; open addressing, at most half full.
    slots: [[u16; N]; 2],
    entries: [E; N],
}

impl<E, const N: usize> Cache<E, N> {
    /// The place of an entry, or else the slot for it.
    #[inline]
    pub(crate) fn find(&self, hash: u64, is: impl Fn(&E) -> bool) -> Result<usize, Vacant> {
        let mut slot = (hash >> 40) as usize;
        loop {
            slot %= 2 * N;
            match usize::from(self.slots.as_flattened()[slot]).checked_sub(1) {
                None => return Err(Vacant(slot)),
                Some(place) if is(&self.entries[place % N]) => return Ok(place),
                Some(_) => slot += 1,
            }
        }
    }

    #[inline]
    pub(crate) fn at(&mut self, place: usize) -> &mut E {
        &mut self.entries[place % N]
    }

    /// Adds an entry that is not there. A full cache first passes all its entries to `evict`.
    pub(crate) fn insert(&mut self, hash: u64, entry: E, evict: impl FnMut(&mut E)) -> usize {
        if self.used == N {
            self.entries().iter_mut().for_each(evict);
            self.clear();
        }
        self.entries[self.used] = entry;
        self.used += 1;
        if let (Err(Vacant(slot)), Ok(number)) = (self.find(hash, |_| false), u16::try_from(self.used)) {
            self.slots.as_flattened_mut()[slot] = number;
        }
        self.used - 1
    }

    pub(crate) fn entries(&mut self) -> &mut [E] {
        &mut self.entries[..self.used]
    }

    pub(crate) fn clear(&mut self) {
        self.used = 0;
        self.slots.as_flattened_mut().fill(0);
    }
}

/// A free slot.
#[derive(Debug)]
pub(crate) struct Vacant(usize);

#[cfg(test)]
mod tests {
    use std::vec::Vec;

    use super::*;

    #[test]
    fn colliding_entries_stay_until_all_are_evicted() {
        let mut cache = Cache::<u32, 4> { used: 0, slots: [[0; 4]; 2], entries: [0; 4] };
        // All have the last slot, so the search wraps around.
        let places = |cache: &Cache<u32, 4>| [1, 2, 3, 4, 5].map(|n| cache.find(u64::MAX, |entry| *entry == n).ok());
        let mut evicted = Vec::new();
        for n in 1..=4 {
            cache.insert(u64::MAX, n, |entry| evicted.push(*entry));
        }
        assert_eq!(places(&cache), [Some(0), Some(1), Some(2), Some(3), None]);
        cache.insert(u64::MAX, 5, |entry| evicted.push(*entry));
        assert_eq!(places(&cache), [None, None, None, None, Some(0)]);
        assert_eq!(evicted, [1, 2, 3, 4]);
    }
}
