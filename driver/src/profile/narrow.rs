//! Finds which pause made a command fail, after a run that paused threads at many code locations. It bisects them, as in group testing.
//!
//! On real threads a failure recurs only sometimes, and the test may be flaky anyway. So runs that pause at one location alternate with
//! runs without pauses, and the location is blamed only if its runs fail far more often.

use model::ids::SiteKey;

use crate::base::error::Failure;

/// How often each half is tried.
const TRIES: usize = 2;
/// The runs that must fail with one place, and as many again for each that fails with none.
const CONFIRMATIONS: usize = 2;
/// The runs in which one place may show those failures.
const CHANCES: usize = 8;

/// What came of a run with pauses.
pub(super) enum Ran<T> {
    Passed,
    /// With the places at which a thread was interleaved, and what the run recorded.
    Failed(Vec<SiteKey>, T),
    /// There was no time for it.
    Not,
}

/// The result of [`narrow`].
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Blame<T> {
    /// With the failing runs of this place alone.
    Place(SiteKey, Vec<T>),
    /// No place, and the command fails without pauses too.
    Command,
    Unknown,
}

/// `suspects` were interleaved in a failing run.
pub(super) fn narrow<T>(
    mut suspects: Vec<SiteKey>,
    mut run: impl FnMut(&[SiteKey]) -> Result<Ran<T>, Failure>,
) -> Result<Blame<T>, Failure> {
    'halving: while suspects.len() > 1 {
        let (low, high) = suspects.split_at(suspects.len() / 2);
        for half in [low, high].repeat(TRIES) {
            match run(half)? {
                Ran::Failed(interleaved, _) if !interleaved.is_empty() => {
                    suspects = interleaved;
                    continue 'halving;
                }
                Ran::Passed | Ran::Failed(..) => {}
                Ran::Not => break,
            }
        }
        return Ok(Blame::Unknown);
    }
    let (mut failures, mut by_itself) = (Vec::new(), 0);
    for left in (0..CHANCES).rev() {
        match run(&[])? {
            Ran::Passed => {}
            Ran::Failed(..) => by_itself += 1,
            Ran::Not => break,
        }
        let (needed, Some(&site)) = (CONFIRMATIONS * (1 + by_itself), suspects.first()) else { break };
        if failures.len() + left + 1 < needed {
            break;
        }
        match run(&[site])? {
            Ran::Failed(interleaved, recorded) if !interleaved.is_empty() => failures.push(recorded),
            Ran::Passed | Ran::Failed(..) | Ran::Not => {}
        }
        if failures.len() >= needed {
            return Ok(Blame::Place(site, failures));
        }
    }
    Ok(if by_itself > 0 { Blame::Command } else { Blame::Unknown })
}

#[cfg(test)]
mod tests {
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
}
