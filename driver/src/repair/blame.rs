//! Derives an unverified repair from a failing schedule, when a search cannot find the failure again or runs out of time.
//!
//! Only the best proposed lock is considered, and only if it protects an atomic pair known to the profile. The pair must span the critical
//! step and lie on a cycle of conflicting accesses.

use explorer::runner::watch::Explored;
use inference::decide::Proposal;
use inference::remedy::UserCode;

use super::differences::is_difference;
use super::parts::Part;
use super::proposals;
use super::search::{Goal, Problem, Search, schedule_name};
use super::unrepaired::Unrepaired;
use crate::base::error::Failure;
use crate::check::conclusion;
use crate::check::explanation::Explanation;
use crate::check::runner::Runner;
use crate::project::constraints::Stored;

/// What became of a failure.
pub(super) enum Blame {
    /// This constraint was stored.
    Stored(Stored),
    /// A repair excludes its schedule already.
    Repaired,
    /// No pair explains it.
    NoPair,
}

/// Stores a constraint against the failure of a replay, which is called `title`. Libraries come first.
pub(super) fn blame(original: &Runner<'_>, parts: &[Part], replayed: &Explored, title: &str) -> Result<Blame, Failure> {
    let found = &replayed.found.failures[0];
    for part in parts.iter().filter(|_| Goal::Atomicity.declines(found.kind).is_none()) {
        let (code, stored) = (UserCode::of(&part.inputs.program), part.project.constraints()?);
        let Some(proposals) = untried(original, part, &code, replayed)? else { return Ok(Blame::Repaired) };
        let Some(best) = proposals.into_iter().next().filter(|best| !best.pairs.is_empty()) else { continue };
        let new: Vec<&Stored> = stored.iter().filter(|known| !known.precaution && !part.inputs.constraints.contains(known)).collect();
        let repaired = part.repaired(&part.inputs.infer_with(&new)?.plan);
        if best.pairs.iter().all(|pair| repaired.contains(pair)) {
            return Ok(Blame::Repaired);
        }
        let text = conclusion::schedule(original, replayed, found, &original.sources()).to_string();
        let (summary, schedule) = (proposals::summary(&code, &best.constraint), schedule_name(&text));
        let precaution = is_difference(found.kind, &original.surroundings) && !part.inputs.is_unserializable(&best.constraint);
        let entry = Stored {
            summary,
            failure: title.to_owned(),
            schedule,
            as_pairs: true,
            precaution,
            outdated: false,
            unverified: true,
            enforce: best.constraint,
        };
        part.store(stored, [(&entry, text.as_str())].into_iter())?;
        return Ok(Blame::Stored(entry));
    }
    Ok(Blame::NoPair)
}

/// Blames the failures that a search had no time for, and takes those that get a constraint out of the titles that it has `left`.
pub(crate) fn blame_unfinished(search: &Search<'_>, left: &mut Vec<String>) -> Result<Vec<Stored>, Failure> {
    let (Problem { original, parts, before: (before, _), conditions, .. }, mut stored) = (search.problem, Vec::new());
    for found in before.found.failures.iter().filter(|found| search.reason(found) == Unrepaired::Stopped && !conditions.is_stopped()) {
        let (title, mut alone) = (search.title(found), before.clone());
        alone.found.failures = vec![found.clone()];
        if left.contains(&title)
            && let Blame::Stored(entry) = blame(original, parts, &alone, &title)?
        {
            left.retain(|other| *other != title);
            stored.push(entry);
        }
    }
    Ok(stored)
}

/// Whether a stored constraint excludes the schedule of a replay.
pub(super) fn is_excluded(original: &Runner<'_>, parts: &[Part], replayed: &Explored) -> Result<bool, Failure> {
    for part in parts {
        if untried(original, part, &UserCode::of(&part.inputs.program), replayed)?.is_none() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The locks that would exclude the schedule of a replay, best first. `None` if one of them is stored.
fn untried(original: &Runner<'_>, part: &Part, code: &UserCode<'_>, replayed: &Explored) -> Result<Option<Vec<Proposal>>, Failure> {
    let locks = proposals::locks(code, &Explanation::of(original, replayed, &replayed.found.failures[0]))?;
    let (proposals, stored) = (part.inputs.proposals(locks), part.project.constraints()?);
    let suffices = |known: &&Stored| !known.precaution || is_difference(replayed.found.failures[0].kind, &original.surroundings);
    let is_stored = proposals.iter().any(|proposal| stored.iter().filter(suffices).any(|known| known.enforce == proposal.constraint));
    Ok((!is_stored).then_some(proposals))
}
