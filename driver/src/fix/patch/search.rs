//! Patches a program's failures one at a time. After each verified patch, it continues with the failures of the patched program.
//!
//! A failure that no single candidate removes waits until the others have had their turn. Then further edits are tried on top of its best
//! candidate, and become one patch with it if that removes the failure. Edits that lead nowhere are dropped.

use std::collections::BTreeSet;
use std::rc::Rc;

use judge::{Refusal, Rule};
use proposer::Candidate;
use report::bugs::{Bug, Verified};

use super::candidates::{Patching, Progress, Step};
use super::proposals::Depth;
use super::reading::Basis;
use super::verify::{Verifier, Version};
use super::wording::verification;
use crate::base::error::Failure;
use crate::check::causes::{Class, Classes, Identity};
use crate::check::explanation::Explanation;
use crate::repair::progress::{Prune, State};
use crate::repair::searches::Failing;

/// A search patches at most so many failures.
const MOST_PATCHED: usize = 8;
/// A search ends with so many bugs without a patch.
const MOST_UNPATCHED: usize = 3;
/// A bug without a patch has so many reasons.
const MOST_REASONS: usize = 5;
pub(super) const OUT_OF_TIME: &str = "the time ran out; run `atomfix fix` with a longer --timeout";

/// A bug without a patch so far.
struct Open<'a> {
    bug: Bug,
    /// Its failures, the one that was tried first; and the execution that found that.
    classes: Vec<Class>,
    first: u64,
    /// Whether the time ran out before all its candidates were tried.
    is_late: bool,
    /// Its best candidate, if further edits on top of that are yet to be tried.
    start: Option<(Step<'a>, Rc<Basis>)>,
}

/// A bug with a patch.
struct Patched {
    bug: Bug,
    edits: Vec<Candidate>,
    basis: Rc<Basis>,
    /// The latest execution that found one of the failures which the edits remove.
    latest: u64,
}

/// The search that has removed a failure, and the edits that do.
type Reached<'t, 'a> = (Patching<'t, 'a>, State<Patching<'t, 'a>>);

impl<'a> Verifier<'a> {
    /// The bugs of a version that fails: those with a patch in the order in which they apply, and then the others.
    pub(super) fn patches(&self, mut version: Version<'a>) -> Result<Vec<Bug>, Failure> {
        let (mut patched, mut open) = (Vec::<Patched>::new(), Vec::new());
        let explain = |bug: &mut Bug, edits: &[Candidate]| {
            if !edits[0].accesses.is_empty() {
                bug.accesses.clone_from(&edits[0].accesses);
            }
        };
        for count in 0.. {
            let (mut patching, mut state) = match self.next_patch(&version, &mut open, count < MOST_PATCHED) {
                Ok(Some(reached)) => reached,
                Ok(None) => break,
                // A run that was cut off must not cost the earlier patches.
                Err(_) if self.conditions.rounds.has_ended() => {
                    open.push(Open { bug: unexplained(), classes: Vec::new(), first: 0, is_late: true, start: None });
                    break;
                }
                Err(failure) => return Err(failure),
            };
            explain(&mut patching.bug, &state.added);
            if let Some(earlier) = patched.pop_if(|earlier| have_one_cause(&earlier.bug, &patching.bug)) {
                (patching.bug, patching.basis, patching.latest) = (earlier.bug, earlier.basis, earlier.latest.max(patching.latest));
                state.added.splice(..0, earlier.edits);
            }
            // The last edit was needed when it was added.
            let earlier = state.added.len() - 1;
            patching.prune(&mut state, earlier)?;
            let (Patching { mut bug, basis, latest, .. }, State { added: edits, build }) = (patching, state);
            version = build;
            explain(&mut bug, &edits);
            (bug.patch, bug.reasons) = (Some(self.verified(&edits, &version)), Vec::new());
            patched.push(Patched { bug, edits, basis, latest });
            // A start was made on the sources before this patch, so its bug gets another turn.
            let left = self.classes(&version)?;
            open.retain(|one| one.start.is_none() && one.classes.iter().any(|class| left.contains(class)));
        }
        let open = open.into_iter().map(|one| with_lines_to_look_at(one.bug, one.is_late.then_some(OUT_OF_TIME)));
        Ok(in_order(patched.into_iter().map(|one| one.bug).collect(), open.collect()))
    }

    /// The next failure of a version that edits remove. The bugs that have none are added to `open`.
    fn next_patch<'t>(
        &'t self,
        base: &'t Version<'a>,
        open: &mut Vec<Open<'a>>,
        has_room: bool,
    ) -> Result<Option<Reached<'t, 'a>>, Failure> {
        let classes = |open: &[Open<'a>]| open.iter().flat_map(|one| one.classes.clone()).collect::<Classes>();
        while open.len() < MOST_UNPATCHED && !self.conditions.is_stopped() {
            // Without a failure there is nothing left undone, whatever the time.
            let (others, is_over) = (classes(open), !base.explored.found.failures.is_empty() && self.conditions.is_over() || !has_room);
            if !open.is_empty() && !is_over {
                self.whole(base, self.conditions.rounds.round())?;
            }
            let Some(failing) = self.failures(base)?.into_iter().find(|failing| !others.contains(&failing.class)) else { break };
            let Failing { ref class, found, explored } = failing;
            let (explanation, first) = (Explanation::of(&base.runner, explored, found), found.first);
            let (mut bug, candidates) = self.analyze(base, &explanation, if is_over { Depth::Cause } else { Depth::Patches })?;
            self.reader.add_uses(&base.runner, &explanation, &mut bug)?;
            if let Some(same) = open.iter_mut().find(|one| have_one_cause(&one.bug, &bug)) {
                same.classes.push(class.clone());
            } else if candidates.is_empty() {
                bug.reasons.splice(..0, (!has_room).then(|| "apply the other patches, and run `atomfix fix` again".to_owned()));
                let is_late = has_room && self.conditions.is_over();
                open.push(Open { bug, classes: vec![class.clone()], first, is_late, start: None });
            } else {
                let basis = Rc::new(Basis::new(self.conditions.rounds, &base.runner, &base.overlay, explored, &explanation)?);
                let mut patching = Patching::new(self, (base, basis), (class.clone(), first), others, bug);
                match patching.best(base, &failing, candidates)? {
                    Some(step) if step.progress == Progress::Gone => return Ok(Some((patching, step.after(&[])))),
                    start => {
                        let Patching { bug, class, is_late, basis, .. } = patching;
                        open.push(Open { bug, classes: vec![class], first, is_late, start: start.zip(Some(basis)) });
                    }
                }
            }
            if is_over {
                return Ok(None);
            }
        }
        for n in 0..open.len() {
            let Some((start, basis)) = open[n].start.take() else { continue };
            let (others, target) = (&classes(&open[..n]) | &classes(&open[n + 1..]), (open[n].classes[0].clone(), open[n].first));
            let mut patching = Patching::new(self, (base, basis), target, others, std::mem::take(&mut open[n].bug));
            if let Some(state) = patching.continued(start)? {
                open.remove(n);
                return Ok(Some((patching, state)));
            }
            (open[n].bug, open[n].is_late) = (patching.bug, patching.is_late);
        }
        Ok(None)
    }

    fn verified(&self, edits: &[Candidate], version: &Version<'a>) -> Verified {
        let mut patch = Verified::default();
        for Candidate { title, explanation, changes, .. } in edits.iter().cloned() {
            patch.paragraphs.push(if patch.title.is_empty() { explanation } else { format!("{title}, too. {explanation}") });
            if patch.title.is_empty() {
                patch.title = title;
            }
            for change in changes {
                match patch.changes.iter_mut().find(|earlier| earlier.path == change.path) {
                    Some(earlier) => earlier.new = change.new,
                    None => patch.changes.push(change),
                }
            }
        }
        (patch.verification, patch.shown) = (verification(version), Some(version.shown.borrow().clone()));
        patch
    }
}

/// The bugs whose patches can be shown, and then the others.
pub(super) fn in_order(mut patched: Vec<Bug>, open: Vec<Bug>) -> Vec<Bug> {
    let withheld = withhold_partial(&mut patched, &open).into_iter().map(|bug| with_lines_to_look_at(bug, None));
    patched.into_iter().chain(withheld).chain(open).collect()
}

/// Takes out the first patch for a function through which a bug without a patch also runs, since its reader would take that function for
/// repaired. The later ones build on it, and go too. Returns their bugs.
fn withhold_partial(patched: &mut Vec<Bug>, open: &[Bug]) -> Vec<Bug> {
    // The function that a thread starts in does many things.
    let frames = open.iter().flat_map(|bug| &bug.accesses).flat_map(|access| access.stack.iter().rev().skip(1));
    let failing: BTreeSet<&String> = frames.map(|frame| &frame.function).collect();
    let shared = |bug: &Bug| bug.accesses.iter().map(|access| &access.stack[0].function).find(|own| failing.contains(own)).cloned();
    let Some((first, function)) = patched.iter().enumerate().find_map(|(n, bug)| Some((n, shared(bug)?))) else { return Vec::new() };
    let mut withheld = patched.split_off(first);
    for (n, bug) in withheld.iter_mut().enumerate() {
        let why = match n {
            0 => format!("would repair only a part of {function}, which has another failure without a patch"),
            _ => "builds on a patch that is not shown".to_owned(),
        };
        let title = bug.patch.take().map(|patch| patch.title).unwrap_or_default();
        for verdict in bug.candidates.iter_mut().filter(|verdict| verdict.refusals.is_empty()) {
            verdict.refusals.push(Refusal::new(Rule::Failure, why.clone()));
        }
        bug.candidates.sort_by_key(|verdict| verdict.title != title);
    }
    withheld
}

/// Stands for whatever a search had no time to find or to explain.
pub(super) fn unexplained() -> Bug {
    Bug { kind: "unknown".to_owned(), location: "?".to_owned(), ..Bug::default() }
}

pub(super) fn have_one_cause(one: &Bug, other: &Bug) -> bool {
    Identity::across_versions(one).is_same(&Identity::across_versions(other))
}

pub(super) fn with_lines_to_look_at(mut bug: Bug, first_reason: Option<&str>) -> Bug {
    let refused = bug.candidates.iter().filter_map(|verdict| Some(format!("\"{}\" {}", verdict.title, verdict.refusals.first()?)));
    let mut seen = BTreeSet::new();
    bug.reasons.splice(..0, first_reason.map(str::to_owned).into_iter().chain(refused.filter(|reason| seen.insert(reason.clone()))));
    bug.reasons.truncate(MOST_REASONS);
    if bug.reasons.is_empty() {
        bug.reasons.push("no kind of patch fits this failure".to_owned());
    }
    let places = bug.accesses.iter().map(|access| format!("{} ({} {})", access.stack[0].place, access.stack[0].function, access.action));
    let places: Vec<String> = places.collect::<BTreeSet<_>>().into_iter().collect();
    bug.reasons.extend((!places.is_empty()).then(|| format!("look at {}", places.join(", "))));
    bug
}
