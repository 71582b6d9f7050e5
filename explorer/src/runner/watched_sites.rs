//! The sites of one program whose coverage is measured. Each process gets a copy of their table, and its marks are added when it is dropped.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::vec::Vec;

use model::ids::SiteKey;

use crate::protocol::sites::{FUNCTION, KEY, MET, MOST_SLOTS, RAN, SLOTS, TABLE, find};

/// Clones share their marks.
#[derive(Clone, Debug)]
pub struct Sites(Arc<Mutex<Vec<[u8; 8]>>>);

/// The copy in one page.
#[derive(Debug)]
pub(super) struct Lent(Sites, File);

impl Sites {
    /// From the sites of each function. `None` if they are too many.
    #[must_use]
    pub fn new(functions: &[Vec<SiteKey>]) -> Option<Self> {
        let slots = Some((2 * functions.iter().map(Vec::len).sum::<usize>() + 1).next_power_of_two()).filter(|&all| all <= MOST_SLOTS)?;
        let mut table = std::vec![0; slots];
        for (number, sites) in (1_u64..).zip(functions.iter().filter(|sites| !sites.is_empty())) {
            for &site in sites {
                let (slot, _) = find(site, slots, |slot| table[slot]);
                table[slot] = site.0 & KEY | number << FUNCTION.trailing_zeros();
            }
        }
        Some(Self(Arc::new(Mutex::new(table.into_iter().map(u64::to_ne_bytes).collect()))))
    }

    /// Whether a thread has come to a site.
    #[must_use]
    pub fn has_run(&self, site: SiteKey) -> bool {
        self.content(site) & RAN != 0
    }

    /// Whether a site, or something that it calls, has conflicted with another thread.
    #[must_use]
    pub fn has_met(&self, site: SiteKey) -> bool {
        self.content(site) & MET != 0
    }

    pub(super) fn lend(&self, page: &File) -> io::Result<Lent> {
        let table = self.table();
        page.write_all_at(table.as_flattened(), TABLE as u64)?;
        page.write_all_at(&table.len().to_ne_bytes(), SLOTS as u64)?;
        Ok(Lent(self.clone(), page.try_clone()?))
    }

    fn content(&self, site: SiteKey) -> u64 {
        let table = self.table();
        find(site, table.len(), |slot| u64::from_ne_bytes(table[slot])).1
    }

    fn table(&self) -> MutexGuard<'_, Vec<[u8; 8]>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PartialEq for Sites {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Sites {}

impl Drop for Lent {
    fn drop(&mut self) {
        let mut table = self.0.table();
        let mut marked = std::vec![[0; 8]; table.len()];
        // A file in memory reads whole.
        let _ = self.1.read_exact_at(marked.as_flattened_mut(), TABLE as u64);
        for (own, marked) in table.iter_mut().zip(marked).filter(|(own, _)| **own != [0; 8]) {
            *own = (u64::from_ne_bytes(*own) | u64::from_ne_bytes(marked) & (RAN | MET)).to_ne_bytes();
        }
    }
}
