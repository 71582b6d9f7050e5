//! Tries the candidates for one failure in turn, until one is verified.

use std::collections::BTreeSet;
use std::rc::Rc;

use explorer::target::found::FoundFailure;
use judge::{Refusal, Rule};
use model::report::FailureKind;
use report::bugs::{Bug, Verdict};
use report::patch::Candidate;

use super::reading::Basis;
use super::verify::{Class, Verifier, Version, too_brief, unexplored};
use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::event::Event;

/// For one failure, so many candidates are compiled, and so many explored.
const MOST_COMPILED: usize = 12;
const MOST_EXPLORED: usize = 6;
/// So many of those that leave a failure are explored to the end, to see which.
const MOST_PARTIAL: usize = 2;
pub(super) const OUT_OF_TIME: &str = "the time ran out; run `atomfix fix` with a longer --timeout";

/// A failure to remove. A patch may leave the others of `base`, and no more.
pub(super) struct Target<'t, 'a> {
    pub(super) base: &'t Version<'a>,
    pub(super) basis: Rc<Basis>,
    pub(super) class: Class,
    /// The execution that found it.
    pub(super) first: u64,
    /// Failures that are known to be other bugs.
    pub(super) others: &'t BTreeSet<Class>,
}

/// A candidate, applied.
pub(super) struct Step<'a> {
    pub(super) candidate: Candidate,
    pub(super) version: Version<'a>,
    pub(super) progress: Progress,
}

/// What a candidate achieves, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    /// The failure is gone, and none is new.
    Gone,
    /// It is gone, but executions now get as far as another, or the edit has caused one or made one worse.
    Replaced,
    /// It is still there, and none is new: two bugs may end in it.
    Harmless,
}

impl<'a> Verifier<'a> {
    /// The first candidate for the failure `found` of `from` that reaches the target, or else the one that comes nearest. `bug` gets the
    /// verdict on each.
    pub(super) fn best(
        &self,
        (from, found): (&Version<'a>, &FoundFailure),
        target: &Target<'_, 'a>,
        candidates: Vec<Candidate>,
        bug: &mut Bug,
    ) -> Result<Option<Step<'a>>, Failure> {
        let (mut best, mut extents, mut compiled, mut explored) = (None::<Step<'a>>, BTreeSet::new(), 0, 0);
        // A last resort hides every bug at once, so it must wait until the candidates that remove only one have been judged.
        let (last, own): (Vec<Candidate>, _) = candidates.into_iter().partition(|candidate| candidate.is_last_resort);
        for group in [own, last] {
            let mut partial = Vec::new();
            for candidate in group {
                if compiled >= MOST_COMPILED || explored >= MOST_EXPLORED || candidate.extent.is_some_and(|own| extents.contains(&own)) {
                    continue;
                }
                if self.is_over() {
                    bug.reasons.insert(0, OUT_OF_TIME.to_owned());
                    return Ok(None);
                }
                (self.conditions.observer)(Event::Patching(&candidate.title));
                let mut overlay = from.overlay.clone();
                overlay.extend(candidate.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
                let (built, number) = (self.searched(&target.basis, overlay, target.first)?, bug.candidates.len());
                (compiled, explored) = (compiled + 1, explored + usize::from(built.is_ok()));
                let mut verdict = Verdict::default();
                verdict.title.clone_from(&candidate.title);
                bug.candidates.push(verdict);
                let version = match built {
                    Ok(version) => version,
                    Err(refusals) => {
                        bug.candidates[number].refusals = refusals;
                        continue;
                    }
                };
                let refusals = &mut bug.candidates[number].refusals;
                match version.explored.found.failures.first().map(|left| self.class(&version, left)).transpose()? {
                    None if !self.is_thorough(&version.explored, target.first) => {
                        extents.extend(candidate.extent);
                        refusals.push(too_brief());
                    }
                    None => match self.objection(&target.basis, &version, target.base)? {
                        Some(refusal) => refusals.push(refusal),
                        None => return Ok(Some(Step { candidate, version, progress: Progress::Gone })),
                    },
                    Some((kind, _)) if is_stuck(kind) && self.known(target)?.iter().all(|known| known.0 != kind) => {
                        refusals.push(Refusal::new(Rule::Failure, format!("leads to a failure of the kind {kind}")));
                    }
                    Some(left) => {
                        extents.extend(candidate.extent);
                        refusals.push(Refusal::new(Rule::Failure, format!("leaves a failure ({})", left.0)));
                        let is_same = left == self.class(from, found)?;
                        // One bug often crashes in many ways, but another assertion or a deadlock suggests another bug.
                        let is_apart = is_stuck(left.0) != is_stuck(found.kind) || [left.0, found.kind] == [FailureKind::Assert; 2];
                        if is_same || !(is_apart || target.others.contains(&left)) {
                            partial.push((is_same, number, candidate, version));
                        } else if self.weigh(candidate, version, target, &mut best, refusals)? {
                            return Ok(best);
                        }
                    }
                }
            }
            partial.sort_by_key(|(is_same, ..)| *is_same);
            for (_, number, candidate, version) in partial.into_iter().take(MOST_PARTIAL).take_while(|_| !self.is_over()) {
                if self.weigh(candidate, version, target, &mut best, &mut bug.candidates[number].refusals)? {
                    return Ok(best);
                }
            }
        }
        Ok(best)
    }

    /// Explores to the end, to see which failures a candidate leaves, and keeps it if it is the best so far. Returns whether it is enough.
    fn weigh(
        &self,
        candidate: Candidate,
        version: Version<'a>,
        target: &Target<'_, 'a>,
        best: &mut Option<Step<'a>>,
        refusals: &mut Vec<Refusal>,
    ) -> Result<bool, Failure> {
        let known = self.known(target)?;
        let whole = match self.whole(&version, self.bound(target.first)) {
            Ok(whole) => whole,
            Err(failure) => {
                *refusals = vec![unexplored(&failure)];
                return Ok(false);
            }
        };
        let (is_thorough, left) = (self.is_thorough(whole, target.first), self.classes(&version)?);
        let progress = match (left.is_subset(&known), left.contains(&target.class)) {
            (true, false) if let Some(refusal) = self.objection(&target.basis, &version, target.base)? => {
                *refusals = vec![refusal];
                Progress::Replaced
            }
            (true, false) if is_thorough => {
                refusals.clear();
                Progress::Gone
            }
            (false, false) => Progress::Replaced,
            (true, true) => Progress::Harmless,
            _ => return Ok(false),
        };
        if best.as_ref().is_none_or(|best| progress < best.progress) {
            *best = Some(Step { candidate, version, progress });
        }
        Ok(progress == Progress::Gone)
    }

    /// The failures of the version that a patch starts from.
    pub(super) fn known(&self, target: &Target<'_, 'a>) -> Result<BTreeSet<Class>, Failure> {
        self.whole(target.base, self.conditions.budget.round())?;
        self.classes(target.base)
    }

    /// The version with fewer edits, if it shows no failure that `full` does not. `first` is the latest execution that found one of the
    /// failures which the edits remove.
    pub(super) fn as_good(&self, basis: &Basis, full: &Version<'a>, overlay: Overlay, first: u64) -> Result<Option<Version<'a>>, Failure> {
        let Ok(version) = self.searched(basis, overlay, first)? else { return Ok(None) };
        let known = self.classes(full)?;
        let is_good = self.classes(&version)?.is_subset(&known)
            && self.is_thorough(self.whole(&version, self.bound(first))?, first)
            && self.classes(&version)?.is_subset(&known)
            && self.objection(basis, &version, full)?.is_none();
        Ok(is_good.then_some(version))
    }
}

fn is_stuck(kind: FailureKind) -> bool {
    use FailureKind::{DeadlockCondition, DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock, LostWakeUp, Misuse, StepLimit};
    matches!(kind, DeadlockCondition | DeadlockJoin | DeadlockLock | DeadlockSelf | Livelock | LostWakeUp | Misuse | StepLimit)
}
