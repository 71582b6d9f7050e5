//! Tries the candidates for one failure in turn: each is compiled, and explored until it fails or has been searched enough.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::fs;

use explorer::target::found::FoundFailure;
use explorer::target::setup::End;
use explorer::target::watch::Explored;
use model::report::FailureKind;
use report::patch::{Candidate, Code, Observed};

use super::harm;
use super::workspace::{Overlay, Workspace};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::readable;
use crate::fix::budget::Bound;
use crate::fix::probe::{Goal, Probe};
use crate::fix::trial::Conditions;

/// For one failure, so many candidates are compiled, and so many explored.
const MOST_COMPILED: usize = 12;
const MOST_EXPLORED: usize = 6;
/// So many of those that leave a failure are explored to the end, to see which.
const MOST_PARTIAL: usize = 2;
/// A search that does not end must run so many times the executions that found the failure.
const EFFORT: u64 = 3;
pub(super) const OUT_OF_TIME: &str = "the time ran out; run `atomfix fix` with a longer --timeout";

/// Failures count as one, in builds whose lines differ, if they have one kind and one assertion or function.
pub(super) type Class = (FailureKind, String);

/// What stays the same during a search.
pub(super) struct Verifier<'a> {
    pub(super) workspace: &'a Workspace,
    pub(super) conditions: Conditions<'a>,
    pub(super) goal: Goal,
}

/// The program with some edits.
pub(super) struct Version<'a> {
    pub(super) probe: Probe<'a>,
    pub(super) overlay: Overlay,
    /// Up to its first failure.
    pub(super) explored: Explored,
    /// Beyond it, once that was needed.
    whole: OnceCell<Explored>,
}

/// A failure to remove. A patch may leave the others of `base`, and no more.
pub(super) struct Target<'t, 'a> {
    pub(super) base: &'t Version<'a>,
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

impl<'a> Version<'a> {
    pub(super) fn new(probe: Probe<'a>, overlay: Overlay, explored: Explored) -> Self {
        Self { probe, overlay, explored, whole: OnceCell::new() }
    }

    /// Its longest exploration so far.
    pub(super) fn searched(&self) -> &Explored {
        self.whole.get().unwrap_or(&self.explored)
    }
}

impl Drop for Version<'_> {
    /// Builds of patched sources are of no further use.
    fn drop(&mut self) {
        let path = &self.probe.gated().path;
        let Some((folder, name)) = path.parent().zip(path.file_name()).filter(|_| !self.overlay.is_empty()) else { return };
        let files = fs::read_dir(folder).into_iter().flatten().flatten();
        for file in files.filter(|file| file.file_name().as_encoded_bytes().starts_with(name.as_encoded_bytes())) {
            let _ = fs::remove_file(file.path()).or_else(|_| fs::remove_dir_all(file.path()));
        }
    }
}

impl<'a> Verifier<'a> {
    /// The first candidate for the failure `found` of `from` that reaches the target, or else the one that comes nearest.
    pub(super) fn best(
        &self,
        (from, found): (&Version<'a>, &FoundFailure),
        target: &Target<'_, 'a>,
        candidates: Vec<Candidate>,
        reasons: &mut Vec<String>,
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
                    reasons.insert(0, OUT_OF_TIME.to_owned());
                    return Ok(None);
                }
                let (built, title) = (self.build(from, &candidate, target)?, candidate.title.clone());
                (compiled, explored) = (compiled + 1, explored + usize::from(built.is_ok()));
                let why = match built {
                    Err(why) => why,
                    Ok(version) => match version.explored.found.failures.first().map(|left| self.class(&version, left)).transpose()? {
                        None if let Some(why) = self.harm(&version, target.base)? => why,
                        None if self.is_thorough(&version.explored, target.first) => {
                            return Ok(Some(Step { candidate, version, progress: Progress::Gone }));
                        }
                        None => {
                            extents.extend(candidate.extent);
                            "was explored too briefly to tell; run `atomfix fix` with a longer --timeout".to_owned()
                        }
                        Some((kind, _)) if is_stuck(kind) && self.known(target)?.iter().all(|known| known.0 != kind) => {
                            format!("leads to a failure of the kind {kind}")
                        }
                        Some(left) => {
                            extents.extend(candidate.extent);
                            let is_same = left == self.class(from, found)?;
                            // One bug often crashes in many ways, but another assertion or a deadlock suggests another bug.
                            let is_apart = is_stuck(left.0) != is_stuck(found.kind) || [left.0, found.kind] == [FailureKind::Assert; 2];
                            if is_same || !(is_apart || target.others.contains(&left)) {
                                partial.push((is_same, candidate, version));
                            } else if self.judge(candidate, version, target, &mut best, reasons)? {
                                return Ok(best);
                            }
                            format!("leaves a failure ({})", left.0)
                        }
                    },
                };
                let reason = format!("\"{title}\" {why}");
                reasons.extend((!reasons.contains(&reason)).then_some(reason));
            }
            partial.sort_by_key(|(is_same, ..)| *is_same);
            for (_, candidate, version) in partial.into_iter().take(MOST_PARTIAL).take_while(|_| !self.is_over()) {
                if self.judge(candidate, version, target, &mut best, reasons)? {
                    return Ok(best);
                }
            }
        }
        Ok(best)
    }

    /// Explores to the end, to see which failures a candidate leaves, and keeps it if it is the best so far. Returns whether it is enough.
    fn judge(
        &self,
        candidate: Candidate,
        version: Version<'a>,
        target: &Target<'_, 'a>,
        best: &mut Option<Step<'a>>,
        reasons: &mut Vec<String>,
    ) -> Result<bool, Failure> {
        let known = self.known(target)?;
        let whole = match self.whole(&version, self.bound(target.first)) {
            Ok(whole) => whole,
            Err(failure) => {
                reasons.insert(0, format!("\"{}\" {}", candidate.title, unexplored(&failure)));
                return Ok(false);
            }
        };
        let (is_thorough, left) = (self.is_thorough(whole, target.first), self.classes(&version)?);
        let progress = match (left.is_subset(&known), left.contains(&target.class)) {
            (true, false) if let Some(why) = self.harm(&version, target.base)? => {
                reasons.insert(0, format!("\"{}\" {why}", candidate.title));
                Progress::Replaced
            }
            (true, false) if is_thorough => Progress::Gone,
            (false, false) => Progress::Replaced,
            (true, true) => Progress::Harmless,
            _ => return Ok(false),
        };
        if best.as_ref().is_none_or(|best| progress < best.progress) {
            *best = Some(Step { candidate, version, progress });
        }
        Ok(progress == Progress::Gone)
    }

    /// What makes a version worse than an earlier one, though it has no failure of a new class. A new deadlock can have the class of an
    /// old one, and hide every other failure.
    fn harm(&self, version: &Version<'a>, earlier: &Version<'a>) -> Result<Option<String>, Failure> {
        let (explored, probe) = (version.searched(), &version.probe);
        let why = harm::by_counts(explored.counts, earlier.searched().counts);
        if why.is_some() || explored.found.failures.is_empty() {
            return Ok(why);
        }
        let (program, sources) = (probe.subject().extracted(self.conditions.observer)?, self.workspace.sources(&version.overlay)?);
        let (code, original) = (Code::new(&program, &sources, readable), self.workspace.sources(&Overlay::new())?);
        // Replaying a cut execution would take as long again.
        for found in explored.found.failures.iter().filter(|found| found.kind != FailureKind::StepLimit) {
            let (trace, critical) = match probe.failing(found, explored.habits) {
                Ok(failing) => failing,
                Err(failure) => return Ok(Some(unexplored(&failure))),
            };
            let mut observed = Observed::default();
            observed.add_failing(&code, &trace, critical);
            if let Some(function) = observed.blamed_edit(&code, &original, found.kind, found.thread) {
                return Ok(Some(format!("fails ({}) at or under the lock that it adds to {function}", found.kind)));
            }
        }
        Ok(None)
    }

    /// The failures of the version that a patch starts from.
    pub(super) fn known(&self, target: &Target<'_, 'a>) -> Result<BTreeSet<Class>, Failure> {
        self.whole(target.base, self.conditions.budget.round())?;
        self.classes(target.base)
    }

    /// An exploration that goes on after a failure.
    pub(super) fn whole<'v>(&self, version: &'v Version<'a>, bound: Bound) -> Result<&'v Explored, Failure> {
        if version.whole.get().is_none() && !version.explored.found.failures.is_empty() {
            let _ = version.whole.set(version.probe.search(self.goal, End::Strategy, bound)?);
        }
        Ok(version.searched())
    }

    /// The search that shows a failure to be gone, if it took `first` executions to find.
    fn bound(&self, first: u64) -> Bound {
        self.conditions.budget.at_least(1, first.saturating_mul(EFFORT))
    }

    fn is_thorough(&self, explored: &Explored, first: u64) -> bool {
        let is_long = !explored.timed_out || explored.executions >= first.saturating_mul(EFFORT);
        is_long && explored.counts.schedules > 0 && !self.is_stopped()
    }

    pub(super) fn is_stopped(&self) -> bool {
        (self.conditions.limits.stop)()
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_stopped() || self.conditions.budget.is_over()
    }

    /// A version with one more patch, explored to its first failure; or why it cannot be built.
    fn build(&self, from: &Version<'a>, candidate: &Candidate, target: &Target<'_, 'a>) -> Result<Result<Version<'a>, String>, Failure> {
        (self.conditions.observer)(Event::Patching(&candidate.title));
        let mut overlay = from.overlay.clone();
        overlay.extend(candidate.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
        let mut built = self.explored(overlay, self.bound(target.first))?;
        // The next candidate is a worse one and would need as long, so this one gets the time that is left.
        if let Ok(version) = &mut built
            && version.explored.found.failures.is_empty()
            && !self.is_thorough(&version.explored, target.first)
            && !self.is_over()
        {
            match version.probe.search(
                self.goal,
                End::FirstFailure,
                self.conditions.budget.until_deadline(target.first.saturating_mul(EFFORT).max(1)),
            ) {
                Ok(explored) => version.explored = explored,
                Err(failure) => return Ok(Err(unexplored(&failure))),
            }
        }
        Ok(built)
    }

    /// The version with fewer edits, if it shows no failure that `full` does not. `first` is the latest execution that found one of the
    /// failures which the edits remove.
    pub(super) fn as_good(&self, full: &Version<'a>, overlay: Overlay, first: u64) -> Result<Option<Version<'a>>, Failure> {
        let bound = self.bound(first);
        let Ok(version) = self.explored(overlay, bound)? else { return Ok(None) };
        let known = self.classes(full)?;
        let is_good = self.classes(&version)?.is_subset(&known)
            && self.is_thorough(self.whole(&version, bound)?, first)
            && self.classes(&version)?.is_subset(&known)
            && self.harm(&version, full)?.is_none();
        Ok(is_good.then_some(version))
    }

    fn explored(&self, overlay: Overlay, bound: Bound) -> Result<Result<Version<'a>, String>, Failure> {
        let probe = self.workspace.compile(&overlay)?.and_then(|subject| {
            let unlinked = |failure: Failure| format!("does not link: {}", failure.what.lines().take(3).collect::<Vec<_>>().join(" "));
            Probe::build(subject, self.conditions).map_err(unlinked)
        });
        Ok(probe.and_then(|probe| {
            let explored = probe.search(self.goal, End::FirstFailure, bound);
            Ok(Version::new(probe, overlay, explored.map_err(|failure| unexplored(&failure))?))
        }))
    }

    /// The failures that a version has shown so far, each with its exploration.
    pub(super) fn failures<'v>(&self, version: &'v Version<'a>) -> Result<Vec<(Class, &'v FoundFailure, &'v Explored)>, Failure> {
        let explorations = std::iter::once(&version.explored).chain(version.whole.get());
        let all: Vec<_> = explorations.flat_map(|explored| explored.found.failures.iter().map(move |found| (found, explored))).collect();
        let classes = self.classes_of(version, all.iter().map(|(found, _)| *found))?;
        Ok(classes.into_iter().zip(all).map(|(class, (found, explored))| (class, found, explored)).collect())
    }

    pub(super) fn classes(&self, version: &Version<'a>) -> Result<BTreeSet<Class>, Failure> {
        Ok(self.failures(version)?.into_iter().map(|(class, ..)| class).collect())
    }

    fn class(&self, version: &Version<'a>, found: &FoundFailure) -> Result<Class, Failure> {
        Ok(self.classes_of(version, [found].into_iter())?.remove(0))
    }

    fn classes_of<'f>(&self, version: &Version<'a>, failures: impl Iterator<Item = &'f FoundFailure>) -> Result<Vec<Class>, Failure> {
        let program = version.probe.subject().extracted(self.conditions.observer)?;
        let sites = program.sites();
        let function = |found: &FoundFailure| Some(program.function(sites.get(&found.site?)?.0).name.clone());
        let name = |found: &FoundFailure| {
            if found.kind == FailureKind::Assert { found.message.clone() } else { function(found).unwrap_or_default() }
        };
        Ok(failures.map(|found| (found.kind, name(found))).collect())
    }
}

/// An error in the search of one candidate rejects it, and costs no other its turn.
fn unexplored(failure: &Failure) -> String {
    format!("cannot be explored: {}", failure.what)
}

fn is_stuck(kind: FailureKind) -> bool {
    use FailureKind::{DeadlockCondition, DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock, LostWakeUp, Misuse, StepLimit};
    matches!(kind, DeadlockCondition | DeadlockJoin | DeadlockLock | DeadlockSelf | Livelock | LostWakeUp | Misuse | StepLimit)
}
