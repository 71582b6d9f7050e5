//! Converts recordings to the runs of a profile: indices become keys, and locks get names that are stable across runs.
//!
//! Each recorded process leaves one file, `IDENTITY.recording`. A process is skipped if it recorded nothing, or ended before its recording
//! began. One with a use after free is reported instead, since its interleavings must not be learned as correct.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;

use model::correlation::{CorrelatedSet, Joint};
use model::ids::{RunId, SiteKey};
use model::pair::Meeting;
use model::profile::{LockName, PairEvidence, PairKey, Run, SiteEvidence};
use model::recording::{self, Bytes, RecordedLock, Recording};

use crate::ProfileError;
use crate::symbols::Symbols;

/// A recording on disk, of which only the parts in use are read.
pub(crate) struct OnDisk(File);

impl Bytes for OnDisk {
    fn at(&self, offset: usize, length: usize) -> Option<Vec<u8>> {
        let size = usize::try_from(self.0.metadata().ok()?.len()).ok()?;
        if offset.checked_add(length)? > size {
            return None;
        }
        let mut bytes = vec![0; length];
        self.0.read_exact_at(&mut bytes, offset as u64).ok()?;
        Some(bytes)
    }
}

/// What the recordings in a folder tell.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Collected {
    /// The runs to learn from.
    pub runs: BTreeMap<RunId, Run>,
    /// Where each of the others first used memory that another thread had freed.
    pub used_after_free: Vec<SiteKey>,
}

/// What the recordings in a folder tell. `sets` are those that they watched, as the watch list numbers them.
pub fn collect(folder: &Path, symbols: &Symbols, sets: &[CorrelatedSet]) -> Result<Collected, ProfileError> {
    let mut collected = Collected::default();
    each_recording(folder, |id, recording, _| {
        match recording.used_after_free {
            Some(site) => collected.used_after_free.push(recording.sites[site].key),
            None => drop(collected.runs.insert(id, run(recording, symbols, sets))),
        }
        Ok(())
    })?;
    Ok(collected)
}

/// Whether another process could make its recording, and one more would fit.
fn had_room(folder: &Path) -> bool {
    let sizes = fs::read_dir(folder).into_iter().flatten().filter_map(|entry| Some(entry.ok()?.metadata().ok()?.len()));
    let free = rustix::fs::statvfs(folder).map_or(0, |disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    sizes.max().is_some_and(|size| (1..=free).contains(&size))
}

/// Reads each recording of a folder that has anything in it.
pub(crate) fn each_recording(
    folder: &Path,
    mut read: impl FnMut(RunId, &Recording, &OnDisk) -> Result<(), recording::BadRecording>,
) -> Result<(), ProfileError> {
    for entry in fs::read_dir(folder).map_err(ProfileError::read(folder))? {
        let path = entry.map_err(ProfileError::read(folder))?.path();
        if path.extension().is_none_or(|extension| extension != "recording") {
            continue;
        }
        let file = File::open(&path).map_err(ProfileError::read(&path))?;
        if file.metadata().map_err(ProfileError::read(&path))?.len() == 0 {
            // A process may be killed between creating its file and giving it a size.
            if had_room(folder) {
                continue;
            }
            return Err(ProfileError::NoRoom { folder: folder.to_owned() });
        }
        let (bytes, damaged) = (OnDisk(file), |bad| ProfileError::Recording { path: path.clone(), bad });
        let found = recording::decode(&bytes).map_err(damaged)?;
        if let Some(recording) = found
            && let Some(id) = recording.run
            && recording.sites.iter().any(|site| site.seen > 0)
        {
            read(id, &recording, &bytes).map_err(damaged)?;
        }
    }
    Ok(())
}

/// Removes the recordings in a folder: of a run that failed, or that were collected.
pub fn discard(folder: &Path) -> Result<(), ProfileError> {
    for entry in fs::read_dir(folder).map_err(ProfileError::read(folder))? {
        let path = entry.map_err(ProfileError::read(folder))?.path();
        fs::remove_file(&path).map_err(ProfileError::write(&path))?;
    }
    Ok(())
}

/// One recording as a run.
pub(crate) fn run(recording: &Recording, symbols: &Symbols, sets: &[CorrelatedSet]) -> Run {
    let site = |index: usize| recording.sites[index].key;
    let names: Vec<LockName> = recording.locks.iter().enumerate().map(|(n, lock)| name(n, *lock, symbols)).collect();
    let set = |index: usize| -> BTreeSet<LockName> { recording.sets[index].iter().map(|&lock| names[lock].clone()).collect() };

    let mut together: BTreeSet<_> = recording.edges.iter().map(|&(a, b)| ordered(site(a), site(b))).collect();
    let mut pairs = BTreeMap::new();
    let mut of_sets: BTreeMap<CorrelatedSet, BTreeMap<PairKey, PairEvidence>> =
        sets.iter().map(|set| (set.clone(), BTreeMap::new())).collect();
    for pair in &recording.pairs {
        let [head, tail, first, second] = pair.sites.map(site);
        let evidence = PairEvidence {
            atomicity: pair.atomicity,
            seen: pair.seen,
            shared: pair.shared,
            near: pair.near,
            threads: pair.threads,
            locks: set(pair.locks),
        };
        let key = PairKey { head, tail, first, second };
        if let Some(number) = pair.of {
            if let Some(of_set) = sets.get(number).and_then(|set| of_sets.get_mut(set)) {
                of_set.insert(key, evidence);
            }
            continue;
        }
        pairs.insert(key, evidence);
        // The recorder does not repeat as edges what pairs say.
        together.insert(ordered(first, second));
    }
    together.retain(|(a, b)| a != b);
    let mut met = BTreeMap::new();
    for &(a, b, meeting) in &recording.meetings {
        met.entry(ordered(site(a), site(b))).and_modify(|known: &mut Meeting| *known = (*known).max(meeting)).or_insert(meeting);
    }
    let accessing = recording.sites.iter().filter_map(|site| Some((site, site.rw.filter(|_| site.seen > 0)?)));
    let sites = accessing.map(|(site, rw)| {
        let locks = site.locks.filter(|_| site.shared > 0).map(set);
        (site.key, SiteEvidence { rw, seen: site.seen, shared: site.shared, locks, concurrent: site.concurrent })
    });
    Run {
        seed: recording.seed,
        sites: sites.collect(),
        pairs,
        together,
        met,
        joint: joints(recording),
        sets: of_sets,
        dropped: recording.drops.iter().map(|&(cause, count)| (cause.text().to_owned(), count)).collect(),
    }
}

/// Sites that ran near each other, as far as one of the two touched what several threads use, then or later, and how often each was looked at.
fn joints(recording: &Recording) -> BTreeMap<(SiteKey, SiteKey), Joint> {
    if recording.joints.is_empty() {
        return BTreeMap::new();
    }
    let all = on_shared_memory(recording);
    let shared = |index: usize| all.contains(&index);
    let kept = || recording.joints.iter().filter(|&&(a, b, _)| a != b && (shared(a) || shared(b)));
    let mentioned: BTreeSet<usize> = kept().flat_map(|&(a, b, _)| [a, b]).collect();
    let looks = recording.joints.iter().filter(|&&(a, b, _)| a == b && mentioned.contains(&a));
    kept().chain(looks).map(|&(a, b, joint)| ((recording.sites[a].key, recording.sites[b].key), joint)).collect()
}

/// Sites of memory that several threads used, at whatever time: those seen there, and those seen on one address with such a site.
pub(crate) fn on_shared_memory(recording: &Recording) -> BTreeSet<usize> {
    let mut beside = vec![Vec::new(); recording.sites.len()];
    let pairs = recording.pairs.iter().filter(|pair| pair.of.is_none()).map(|pair| (pair.sites[2], pair.sites[3]));
    for (a, b) in recording.edges.iter().copied().chain(pairs) {
        beside[a].push(b);
        beside[b].push(a);
    }
    let mut work: Vec<usize> = (0..recording.sites.len()).filter(|&site| recording.sites[site].shared > 0).collect();
    let mut found: BTreeSet<usize> = work.iter().copied().collect();
    while let Some(site) = work.pop() {
        let others = beside[site].iter();
        work.extend(others.copied().filter(|&other| found.insert(other)));
    }
    found
}

fn ordered<T: Ord>(a: T, b: T) -> (T, T) {
    if b < a { (b, a) } else { (a, b) }
}

fn name(number: usize, lock: RecordedLock, symbols: &Symbols) -> LockName {
    let other = |number: usize| LockName::Other(u32::try_from(number).unwrap_or(u32::MAX));
    match lock {
        RecordedLock::Executable(address) => {
            symbols.at(address).map_or_else(|| other(number), |(symbol, offset)| LockName::Global { symbol: symbol.to_owned(), offset })
        }
        RecordedLock::Made(call) => LockName::Made { call },
        RecordedLock::Heap(allocation, offset) => LockName::Heap { allocation, offset },
        RecordedLock::Other(number) => other(number as usize),
    }
}

#[cfg(test)]
mod tests;
