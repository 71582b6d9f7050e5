//! Tests of `pairs`.

use model::ids::SiteKey;

use super::*;

/// `1r` is a read by task 1, and `-` frees the memory. Pairs are given by the places of their accesses.
fn check(text: &str, critical: Option<u64>, expected: &[[u64; 3]]) {
    let range = Range { address: 64, length: 8 };
    let entry = |(at, word): (u64, &str)| match word.as_bytes() {
        &[task, does] => {
            let kind = if does == b'r' { "read" } else { "write" }.parse().expect("a kind");
            let (thread, site) = (ThreadId(task.into()), Some(SiteKey(at)));
            Entry::Access(at, TakenStep { thread, kind, site, ordinal: None, range: Some(range), picks: Vec::new() })
        }
        _ => Entry::Free(range),
    };
    let entries: Vec<Entry> = (0..).zip(text.split(' ')).map(entry).collect();
    let found = interleaved(&entries, critical).into_iter().map(|pair| pair.map(|access| access.site.expect("a site").0));
    assert_eq!(Vec::from_iter(found), expected, "{text}");
}

#[test]
fn a_read_that_another_task_overwrites_is_a_pair_with_the_next_access() {
    check("1r 2r 2w 1w", None, &[[0, 2, 3]]);
    check("1w 2w 1r", None, &[]);
    check("1r 2r 1w", None, &[]);
    check("1r - 2w 1w", None, &[]);
    check("1r 2w 1r 2r 2r 2w 1w", None, &[[0, 1, 2], [2, 5, 6]]);
    check("1r 2w 1r 2r 2r 2w 1w", Some(3), &[[2, 5, 6], [0, 1, 2]]);
}
