//! Writes the places at which a run pauses threads, and reads what came of the pauses (`model::pauses`).

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use model::ids::SiteKey;
use model::pauses::{HEADER, PLACE, SUFFIX};

use crate::ProfileError;
use crate::perturb::beside;

/// The pauses at one place.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    /// Those in which another thread made a conflicting access.
    pub interleaved: u64,
    /// The others.
    pub in_vain: u64,
}

/// A place for one run.
#[derive(Clone, Copy, Debug)]
pub struct Place<'a> {
    /// The first accesses of the pairs around it.
    pub firsts: &'a BTreeSet<SiteKey>,
    /// Its pauses in earlier runs.
    pub count: Count,
}

/// Sets the places, by their sites, for the processes that record into `folder`. Returns what to append to their setting.
pub fn write(folder: &Path, places: &BTreeMap<SiteKey, Place<'_>>) -> Result<&'static str, ProfileError> {
    let mut words = vec![places.len() as u64, 0];
    words.extend(places.iter().flat_map(|(site, Place { count, .. })| [site.0, count.interleaved, count.in_vain, 0, 0]));
    let triggers = places.values().zip(0..).flat_map(|(place, number)| place.firsts.iter().map(move |first| [first.0, number]));
    words.extend(triggers.collect::<BTreeSet<_>>().into_iter().flatten());
    // A process of the last run may live on, and keeps the old file.
    let path = beside(folder, SUFFIX);
    let bytes: Vec<u8> = words.into_iter().flat_map(u64::to_ne_bytes).collect();
    model::wire::write_atomically(&path, &bytes).map_err(|error| ProfileError::Write { path, error })?;
    Ok(":pauses=1")
}

/// The counts after the run, those of earlier runs included.
pub fn read(folder: &Path) -> Result<BTreeMap<SiteKey, Count>, ProfileError> {
    let path = beside(folder, SUFFIX);
    let bytes = fs::read(&path).map_err(|error| ProfileError::Read { path, error })?;
    let words: Vec<u64> = bytes.as_chunks().0.iter().copied().map(u64::from_ne_bytes).collect();
    let count = words.first().and_then(|&count| usize::try_from(count).ok()).unwrap_or_default();
    let places = words.get(HEADER..).unwrap_or_default().as_chunks::<PLACE>().0.iter().take(count);
    Ok(places.map(|&[site, interleaved, in_vain, ..]| (SiteKey(site), Count { interleaved, in_vain })).collect())
}
