//! Tests of `recording`.

use super::*;

/// A recording with one entry in each section, cut after the last.
fn sample() -> Vec<u8> {
    let mut bytes = alloc::vec![0; SIZE];
    let mut put = |at: usize, value: &[u8]| bytes[at..at + value.len()].copy_from_slice(value);
    put(0, b"atomfix\0reco");
    put(12, &VERSION.to_le_bytes());
    put(16, &7_u128.to_le_bytes());
    for section in Section::ALL {
        put(COUNTS + 4 * section as usize, &1_u32.to_le_bytes());
    }
    put(BEGUN, &1_u32.to_le_bytes());
    put(USED_AFTER_FREE, &1_u32.to_le_bytes());
    put(DROPS_OFFSET + 8, &3_u64.to_le_bytes());
    put(Section::Sites.offset(), &0x55_u64.to_le_bytes());
    put(Section::Sites.offset() + 24, &1_u32.to_le_bytes());
    put(Section::Sites.offset() + 28, &(2 | SITE_CONCURRENT).to_le_bytes());
    put(Section::Pairs.offset() + 40, &1_u32.to_le_bytes());
    put(Section::Pairs.offset() + 56, &6_u64.to_le_bytes());
    put(Section::Locks.offset(), &3_u32.to_le_bytes());
    put(Section::Sets.offset(), &[1, 0, 0, 0]);
    put(Section::Joints.offset() + 16, &(-8_i64).to_le_bytes());
    bytes
}

#[test]
fn a_recording_reads_back() {
    let recording = decode(&sample()[..]).expect("sound").expect("begun");
    assert_eq!((recording.run, recording.used_after_free), (Some(RunId(7)), Some(0)));
    assert_eq!(
        recording.sites,
        [RecordedSite { key: SiteKey(0x55), rw: Some(Rw::Write), seen: 0, shared: 0, locks: Some(0), concurrent: true }]
    );
    assert_eq!((recording.pairs[0].atomicity, recording.pairs[0].sites, recording.pairs[0].near), (Atomicity::Read, [0; 4], 6));
    assert_eq!(recording.joints, [(0, 0, Joint { seen: 0, apart: -8, aligned: 0 })]);
    assert_eq!((recording.edges, recording.locks), (alloc::vec![(0, 0)], alloc::vec![RecordedLock::Other(0)]));
    assert_eq!(recording.drops, [(Drop::NoCommonActivation, 3)]);
}

#[test]
fn every_number_out_of_bounds_is_an_error_with_its_offset() {
    let pairs = Section::Pairs.offset();
    for (at, value) in [
        (0, 9),
        (12, 9),
        (COUNTS, u32::MAX),
        (USED_AFTER_FREE, 2),
        (pairs, 1),
        (pairs + 40, 3),
        (pairs + 44, 1),
        (Section::Edges.offset(), 1),
        (Section::Edges.offset() + 4, 3 << MEETING_SHIFT),
        (Section::Joints.offset(), 1),
    ] {
        let mut bytes = sample();
        bytes[at..at + 4].copy_from_slice(&value.to_le_bytes());
        assert_eq!(decode(&bytes[..]).map_err(|bad| bad.offset), Err(at));
    }
    assert_eq!(decode(&sample()[..pairs]).map_err(|bad| bad.offset), Err(pairs));
    assert_eq!(decode(&[0; 100][..]).map_err(|bad| bad.offset), Err(0));
}

#[test]
fn a_process_that_never_began_left_nothing() {
    assert_eq!(decode(&alloc::vec![0; SIZE][..]), Ok(None));
}

#[test]
fn drops_are_numbered_as_they_are_listed() {
    assert!(Drop::ALL.iter().enumerate().all(|(n, drop)| *drop as usize == n));
    const { assert!(DROPS_OFFSET + 8 * DROPS <= HEADER) };
}
