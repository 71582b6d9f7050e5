//! Measures which sites of a program have run or conflicted with another thread. Each process marks them in its own copy of the site table,
//! which is merged into the total when it is dropped.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::vec::Vec;

use model::ids::SiteKey;

use crate::protocol::sites::{FUNCTION, KEY, MET, MOST_SLOTS, RAN, SLOTS, TABLE, find};

/// Clones share their marks.
#[derive(Clone, Debug)]
pub struct Sites {
    table: Arc<Mutex<Vec<[u8; 8]>>>,
    /// The pages that have a copy.
    pages: Arc<Mutex<Vec<Weak<File>>>>,
}

/// The copy in one page.
#[derive(Debug)]
pub(super) struct Lent(Sites, Arc<File>);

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
        Some(Self { table: Arc::new(Mutex::new(table.into_iter().map(u64::to_ne_bytes).collect())), pages: Arc::default() })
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

    /// How many marks there are, with those of processes that still run.
    #[must_use]
    pub fn marks(&self) -> u32 {
        let pages = self.pages.lock().unwrap_or_else(PoisonError::into_inner).clone();
        pages.iter().filter_map(Weak::upgrade).for_each(|page| self.add(&page));
        self.table().iter().map(|own| (u64::from_ne_bytes(*own) & (RAN | MET)).count_ones()).sum()
    }

    pub(super) fn lend(&self, page: &File) -> io::Result<Lent> {
        let table = self.table();
        page.write_all_at(table.as_flattened(), TABLE as u64)?;
        page.write_all_at(&table.len().to_ne_bytes(), SLOTS as u64)?;
        let (page, mut pages) = (Arc::new(page.try_clone()?), self.pages.lock().unwrap_or_else(PoisonError::into_inner));
        pages.retain(|own| own.strong_count() > 0);
        pages.push(Arc::downgrade(&page));
        Ok(Lent(self.clone(), page))
    }

    fn add(&self, page: &File) {
        let mut table = self.table();
        let mut marked = std::vec![[0; 8]; table.len()];
        // A file in memory reads whole.
        let _ = page.read_exact_at(marked.as_flattened_mut(), TABLE as u64);
        for (own, marked) in table.iter_mut().zip(marked).filter(|(own, _)| **own != [0; 8]) {
            *own = (u64::from_ne_bytes(*own) | u64::from_ne_bytes(marked) & (RAN | MET)).to_ne_bytes();
        }
    }

    fn content(&self, site: SiteKey) -> u64 {
        let table = self.table();
        find(site, table.len(), |slot| u64::from_ne_bytes(table[slot])).1
    }

    fn table(&self) -> MutexGuard<'_, Vec<[u8; 8]>> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PartialEq for Sites {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.table, &other.table)
    }
}

impl Eq for Sites {}

impl Drop for Lent {
    fn drop(&mut self) {
        self.0.add(&self.1);
    }
}
