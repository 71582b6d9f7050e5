//! Tests of `collect`.

use super::*;
use model::pair::{Atomicity, Rw};
use model::program::Place;
use model::recording::{Drop, RecordedPair, RecordedSite, Section};

#[test]
fn a_recording_becomes_a_run() {
    let site = |key, rw, locks| RecordedSite { key: SiteKey(key), rw, seen: u64::from(rw.is_some()), shared: 1, locks, concurrent: false };
    let recording = Recording {
        run: Some(RunId(1)),
        seed: 5,
        sites: vec![site(30, Some(Rw::Read), Some(1)), site(20, Some(Rw::Write), None), site(10, None, None)],
        pairs: vec![
            RecordedPair { sites: [2, 1, 0, 1], atomicity: Atomicity::Read, seen: 3, shared: 2, threads: 2, locks: 1, of: None, near: 1 },
            RecordedPair {
                sites: [0, 1, 0, 1],
                atomicity: Atomicity::Exclusive,
                seen: 1,
                shared: 1,
                threads: 1,
                locks: 0,
                near: 0,
                of: Some(0),
            },
        ],
        joints: vec![(0, 1, Joint { seen: 2, apart: -8, aligned: 2 })],
        edges: vec![(0, 0)],
        locks: vec![RecordedLock::Heap(SiteKey(9), 8), RecordedLock::Executable(1)],
        sets: vec![BTreeSet::new(), BTreeSet::from([0, 1])],
        drops: vec![(Drop::WordFull, 2)],
        ..Recording::default()
    };
    let set = CorrelatedSet(BTreeSet::from([Place::Global { name: "x".to_owned(), offset: 0 }]));
    let run = run(&recording, &Symbols::default(), core::slice::from_ref(&set));
    let locks = BTreeSet::from([LockName::Heap { allocation: SiteKey(9), offset: 8 }, LockName::Other(1)]);
    let key = PairKey { head: SiteKey(10), tail: SiteKey(20), first: SiteKey(30), second: SiteKey(20) };
    assert_eq!(run.pairs[&key], PairEvidence { atomicity: Atomicity::Read, seen: 3, shared: 2, near: 1, threads: 2, locks: locks.clone() });
    let key = PairKey { head: SiteKey(30), tail: SiteKey(20), first: SiteKey(30), second: SiteKey(20) };
    assert_eq!((run.pairs.len(), run.sets[&set][&key].seen), (1, 1), "pairs of sets are kept apart");
    assert_eq!(run.joint[&(SiteKey(30), SiteKey(20))].apart, -8);
    assert_eq!(run.together, BTreeSet::from([(SiteKey(20), SiteKey(30))]));
    assert_eq!(run.sites.keys().copied().collect::<Vec<_>>(), [SiteKey(20), SiteKey(30)]);
    assert_eq!(run.sites[&SiteKey(30)].locks, Some(locks));
    assert_eq!(run.dropped.into_iter().collect::<Vec<_>>(), [(Drop::WordFull.text().to_owned(), 2)]);
}

#[test]
fn a_damaged_recording_is_named_with_its_offset() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("00.recording");
    let mut bytes = vec![0; recording::HEADER];
    bytes[..12].copy_from_slice(b"atomfix\0reco");
    bytes[12..16].copy_from_slice(&recording::VERSION.to_le_bytes());
    bytes[recording::BEGUN] = 1;
    bytes[recording::COUNTS] = 1;
    fs::write(&path, bytes).expect("written");
    let error = collect(folder.path(), &Symbols::default(), &[]).expect_err("it ends too early").to_string();
    let expected = format!("00.recording: damaged recording: it ends before its last entry (offset {})", Section::Sites.offset());
    assert!(error.ends_with(&expected), "{error}");
}

#[test]
fn an_empty_file_says_that_there_was_no_room() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("00.recording"), "").expect("written");
    let error = collect(folder.path(), &Symbols::default(), &[]).expect_err("no room").to_string();
    assert!(error.ends_with(": no room for the recording of a process"), "{error}");
}

#[test]
fn a_process_that_never_began_is_left_out() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("00.recording"), vec![0; recording::HEADER]).expect("written");
    assert_eq!(collect(folder.path(), &Symbols::default(), &[]).expect("read"), Collected::default());
    discard(folder.path()).expect("removed");
    assert_eq!(fs::read_dir(folder.path()).expect("the folder").count(), 0);
}
