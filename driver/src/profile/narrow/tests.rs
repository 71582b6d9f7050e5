//! Tests of `narrow`.

use super::*;

/// The blame among 64 places, and the runs that it took. `fails` gets the places of a run and its number.
fn blame(fails: impl Fn(&[SiteKey], usize) -> bool) -> (Blame<()>, usize) {
    let mut runs = 0;
    let run = |places: &[SiteKey]| {
        runs += 1;
        Ok(if fails(places, runs) { Ran::Failed(places.to_vec(), ()) } else { Ran::Passed })
    };
    (narrow((0..64).map(SiteKey).collect(), run).expect("no error"), runs)
}

#[test]
fn the_place_that_fails_is_found_in_few_runs() {
    assert_eq!(blame(|places, _| places.contains(&SiteKey(41))), (Blame::Place(SiteKey(41), vec![(); 2]), 13));
}

#[test]
fn it_need_not_fail_every_time() {
    assert_eq!(blame(|places, run| places.contains(&SiteKey(41)) && run % 3 != 0).0, Blame::Place(SiteKey(41), vec![(); 2]));
}

#[test]
fn nor_need_the_test_always_pass_without_it() {
    assert_eq!(blame(|places, run| places.contains(&SiteKey(41)) || run == 10).0, Blame::Place(SiteKey(41), vec![(); 4]));
}

#[test]
fn no_place_is_blamed_for_a_test_that_fails_by_itself_or_only_once() {
    assert_eq!(blame(|_, run| run % 3 != 0).0, Blame::Command);
    assert_eq!(blame(|_, run| run <= 6).0, Blame::Unknown);
}
