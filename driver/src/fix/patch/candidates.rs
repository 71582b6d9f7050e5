//! The repair loop for a source patch: its candidates are edits. Those for one failure are tried in turn, until one is verified.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use judge::{Refusal, Rule};
use model::report::FailureKind;
use proposer::Candidate;
use report::bugs::{Bug, Verdict};

use super::proposals::Depth;
use super::reading::{Basis, is_stuck};
use super::verify::{Verifier, Version, too_brief, unexplored};
use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::check::causes::{Class, Classes};
use crate::check::explanation::Explanation;
use crate::repair::progress::{Prune, Repair, State};
use crate::repair::searches::Failing;

/// For one failure, so many candidates are compiled, and so many explored.
pub(super) const MOST_COMPILED: usize = 12;
const MOST_EXPLORED: usize = 6;
/// So many of those that leave a failure are explored to the end, to see which.
const MOST_PARTIAL: usize = 2;
/// The most candidates that one search combines. A patch can have more, since patches for failures with one cause are merged.
const MOST_JOINED: usize = 3;

/// The search for edits that remove one failure of `base`, its target. They may leave the others, and no more.
pub(super) struct Patching<'t, 'a> {
    verifier: &'t Verifier<'a>,
    base: &'t Version<'a>,
    pub(super) basis: Rc<Basis>,
    pub(super) class: Class,
    /// The execution that found the target, and the latest that found any failure which got an edit.
    first: u64,
    pub(super) latest: u64,
    /// Failures that are known to be other bugs.
    others: Classes,
    /// It gets the verdict on each candidate.
    pub(super) bug: Bug,
    /// Whether the time ran out with candidates left.
    pub(super) is_late: bool,
    /// What the last edit has achieved. `None` if no candidate was left.
    progress: Option<Progress>,
    /// The failures of `base`, once they are needed.
    known: OnceCell<Classes>,
}

/// A candidate, applied.
pub(super) struct Step<'a> {
    candidate: Candidate,
    version: Version<'a>,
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

impl<'a> Step<'a> {
    /// The state that it leads to, after some earlier edits.
    pub(super) fn after<'t>(self, earlier: &[Candidate]) -> State<Patching<'t, 'a>> {
        State { added: [earlier, &[self.candidate]].concat(), build: self.version }
    }
}

impl<'t, 'a> Patching<'t, 'a> {
    pub(super) fn new(
        verifier: &'t Verifier<'a>,
        (base, basis): (&'t Version<'a>, Rc<Basis>),
        (class, first): (Class, u64),
        others: Classes,
        bug: Bug,
    ) -> Self {
        Self { verifier, base, basis, class, first, latest: first, others, bug, is_late: false, progress: None, known: OnceCell::new() }
    }

    /// Adds edits to a first one. Returns them if they reach the target.
    pub(super) fn continued(&mut self, start: Step<'a>) -> Result<Option<State<Self>>, Failure> {
        self.known()?;
        self.progress = Some(start.progress);
        let mut state = start.after(&[]);
        self.grow(&mut state)?;
        Ok((self.progress == Some(Progress::Gone)).then_some(state))
    }

    /// The first candidate for a failure of `from` that reaches the target, or else the one that comes nearest.
    pub(super) fn best(
        &mut self,
        from: &Version<'a>,
        failing: &Failing<'_>,
        candidates: Vec<Candidate>,
    ) -> Result<Option<Step<'a>>, Failure> {
        let (verifier, kind) = (self.verifier, failing.found.kind);
        let (mut best, mut extents, mut compiled, mut explored) = (None::<Step<'a>>, BTreeSet::new(), 0, 0);
        // A last resort hides every bug at once, so it must wait until the candidates that remove only one have been judged.
        let (last, own): (Vec<Candidate>, _) = candidates.into_iter().partition(|candidate| candidate.is_last_resort);
        for group in [own, last] {
            let mut partial = Vec::new();
            for candidate in group {
                if compiled >= MOST_COMPILED || explored >= MOST_EXPLORED || candidate.extent.is_some_and(|own| extents.contains(&own)) {
                    continue;
                }
                if verifier.conditions.is_over() {
                    self.is_late = true;
                    return Ok(None);
                }
                (verifier.conditions.observer)(Event::Patching(&candidate.title));
                let mut overlay = from.overlay.clone();
                overlay.extend(candidate.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
                let (built, number) = (verifier.searched(&self.basis, overlay, self.first)?, self.bug.candidates.len());
                (compiled, explored) = (compiled + 1, explored + usize::from(built.is_ok()));
                self.bug.candidates.push(Verdict {
                    title: candidate.title.clone(),
                    refusals: Vec::new(),
                    changes: candidate.changes.clone(),
                });
                let version = match built {
                    Ok(version) => version,
                    Err(refusals) => {
                        self.bug.candidates[number].refusals = refusals;
                        continue;
                    }
                };
                match verifier.failures(&version)?.into_iter().next().map(|left| left.class) {
                    None if !verifier.is_thorough(&version.explored, self.first) => {
                        extents.extend(candidate.extent);
                        self.refuse(number, too_brief());
                    }
                    None => match verifier.objection(&self.basis, &version, self.base)? {
                        Some(refusal) => self.refuse(number, refusal),
                        None => return Ok(Some(Step { candidate, version, progress: Progress::Gone })),
                    },
                    Some((left, _)) if is_stuck(left) && self.known()?.iter().all(|known| known.0 != left) => {
                        self.refuse(number, Refusal::new(Rule::Failure, format!("leads to a failure of the kind {left}")));
                    }
                    Some(left) => {
                        extents.extend(candidate.extent);
                        self.refuse(number, Refusal::new(Rule::Failure, format!("leaves a failure ({})", left.0)));
                        let is_same = left == failing.class;
                        // One bug often crashes in many ways, but another assertion or a deadlock suggests another bug.
                        let is_apart = is_stuck(left.0) != is_stuck(kind) || [left.0, kind] == [FailureKind::Assert; 2];
                        if is_same || !(is_apart || self.others.contains(&left)) {
                            partial.push((is_same, number, candidate, version));
                        } else if self.weigh(number, candidate, version, &mut best)? {
                            return Ok(best);
                        }
                    }
                }
            }
            partial.sort_by_key(|(is_same, ..)| *is_same);
            for (_, number, candidate, version) in partial.into_iter().take(MOST_PARTIAL).take_while(|_| !verifier.conditions.is_over()) {
                if self.weigh(number, candidate, version, &mut best)? {
                    return Ok(best);
                }
            }
        }
        Ok(best)
    }

    /// Sets the verdict on the candidate with this number.
    fn refuse(&mut self, number: usize, refusal: Refusal) {
        self.bug.candidates[number].refusals = vec![refusal];
    }

    /// Explores to the end, to see which failures a candidate leaves, and keeps it if it is the best so far. Returns whether it is enough.
    fn weigh(&mut self, number: usize, candidate: Candidate, version: Version<'a>, best: &mut Option<Step<'a>>) -> Result<bool, Failure> {
        let (verifier, known) = (self.verifier, self.known()?);
        let whole = match verifier.whole(&version, verifier.conditions.outlasting(self.first)) {
            Ok(whole) => whole,
            Err(failure) => {
                self.refuse(number, unexplored(&failure));
                return Ok(false);
            }
        };
        let (is_thorough, left) = (verifier.is_thorough(whole, self.first), verifier.classes(&version)?);
        let progress = match (left.is_subset(known), left.contains(&self.class)) {
            (true, false) if let Some(refusal) = verifier.objection(&self.basis, &version, self.base)? => {
                self.refuse(number, refusal);
                Progress::Replaced
            }
            (true, false) if is_thorough => {
                self.bug.candidates[number].refusals.clear();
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

    fn known(&self) -> Result<&Classes, Failure> {
        if let Some(known) = self.known.get() {
            return Ok(known);
        }
        self.verifier.whole(self.base, self.verifier.conditions.rounds.round())?;
        self.verifier.classes(self.base).map(|known| self.known.get_or_init(|| known))
    }
}

impl<'a> Repair for Patching<'_, 'a> {
    type Judge = Verifier<'a>;
    type Candidate = Candidate;

    fn judge(&self) -> &Verifier<'a> {
        self.verifier
    }

    fn is_open(&self, state: &State<Self>, class: &Class) -> bool {
        let is_in_the_way = *class == self.class || self.known.get().is_some_and(|known| !known.contains(class));
        is_in_the_way && self.progress.is_some() && state.added.len() < MOST_JOINED
    }

    fn attempt(&mut self, state: &State<Self>, open: &[Class]) -> Result<Option<State<Self>>, Failure> {
        let version = &state.build;
        let failing = &self.verifier.failures(version)?.into_iter().find(|one| one.class == open[0]).expect("the verifier has named it");
        let (_, candidates) =
            self.verifier.analyze(version, &Explanation::of(&version.runner, failing.explored, failing.found), Depth::Patches)?;
        let step = self.best(version, failing, candidates)?;
        (self.progress, self.latest) = (step.as_ref().map(|step| step.progress), self.latest.max(failing.found.first));
        Ok(step.map(|step| step.after(&state.added)))
    }
}

impl Prune for Patching<'_, '_> {
    /// Candidates, by their indices.
    type Cut = [usize];

    fn without(&mut self, state: &State<Self>, dropped: &[usize]) -> Result<Option<State<Self>>, Failure> {
        let Some((added, overlay)) = dropped.iter().rev().try_fold((state.added.clone(), state.build.overlay.clone()), taken_out) else {
            return Ok(None);
        };
        Ok(self.verifier.searched(&self.basis, overlay, self.latest)?.ok().map(|build| State { added, build }))
    }

    fn confirms(&self, State { build: smaller, .. }: &State<Self>, State { build: full, .. }: &State<Self>) -> Result<bool, Failure> {
        let verifier = self.verifier;
        // So far it was explored only to its first failure.
        Ok(verifier.is_thorough(verifier.whole(smaller, verifier.conditions.outlasting(self.latest))?, self.latest)
            && verifier.classes(smaller)?.is_subset(&verifier.classes(full)?)
            && verifier.objection(&self.basis, smaller, full)?.is_none())
    }
}

/// Some edits and their result, as if one had not been made.
fn taken_out((mut rest, overlay): (Vec<Candidate>, Overlay), &n: &usize) -> Option<(Vec<Candidate>, Overlay)> {
    let dropped = rest.remove(n);
    for change in rest[n..].iter_mut().flat_map(|later| &mut later.changes) {
        (change.old, change.new) = (dropped.taken_out_of(&change.path, &change.old)?, dropped.taken_out_of(&change.path, &change.new)?);
    }
    let overlay = overlay.iter().map(|(path, text)| Some((path.clone(), dropped.taken_out_of(path, text)?)));
    Some((rest, overlay.collect::<Option<_>>()?))
}
