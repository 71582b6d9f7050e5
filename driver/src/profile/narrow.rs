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
mod tests;
