//! Goes through the failures of a program, and from each verified patch on to the failures that it leaves.
//!
//! A failure that no single candidate removes waits until the others have had their turn. Then further edits are tried on top of its best
//! candidate, and become one patch with it if that removes the failure. Edits that lead nowhere are dropped.

use std::collections::BTreeSet;
use std::rc::Rc;

use inference::remedy::UserCode;
use judge::{Refusal, Rule};
use model::repair::Lock;
use model::report::FailureKind;
use report::bugs::{Bug, Verified};
use report::patch::{Candidate, Code, Evidence, Observed};

use super::candidates::{OUT_OF_TIME, Progress, Step, Target};
use super::reading::Basis;
use super::verify::{Class, Verifier, Version};
use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::readable;
use crate::check::causes::Identity;
use crate::check::explanation::Explanation;
use crate::fix::proposals;

/// One failure gets the edits of at most so many candidates, and a search patches at most so many failures.
const MOST_JOINED: usize = 3;
const MOST_PATCHED: usize = 8;
/// A search ends with so many bugs without a patch.
const MOST_UNPATCHED: usize = 3;
/// A bug without a patch has so many reasons.
const MOST_REASONS: usize = 5;

pub(super) struct Search<'a> {
    pub(super) verifier: Verifier<'a>,
    pub(super) repairs: &'a [&'a Lock],
}

/// A bug without a patch so far.
struct Open<'a> {
    bug: Bug,
    /// Its failures, the one that was tried first; and the execution that found that.
    classes: Vec<Class>,
    first: u64,
    /// Its best candidate, if further edits on top of that are yet to be tried.
    start: Option<(Step<'a>, Rc<Basis>)>,
}

/// The edits for one bug, in order.
struct Repair {
    edits: Vec<Candidate>,
    basis: Rc<Basis>,
    /// The latest execution that found one of the failures which they remove.
    first: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Depth {
    Cause,
    Patches,
}

impl<'a> Search<'a> {
    /// The bugs of a version that fails: those with a patch in the order in which they apply, and then the others.
    pub(super) fn run(&self, mut version: Version<'a>) -> Result<Vec<Bug>, Failure> {
        let (verifier, mut patched, mut open) = (&self.verifier, Vec::<(Bug, Repair)>::new(), Vec::new());
        for count in 0.. {
            let Some((mut bug, mut repair, next)) = self.next_patch(&version, &mut open, count < MOST_PATCHED)? else { break };
            version = next;
            let explain = |bug: &mut Bug, repair: &Repair| {
                if !repair.edits[0].accesses.is_empty() {
                    bug.accesses.clone_from(&repair.edits[0].accesses);
                }
            };
            explain(&mut bug, &repair);
            if let Some((earlier, before)) = patched.pop_if(|(earlier, _)| have_one_cause(earlier, &bug)) {
                (bug, repair) =
                    (earlier, Repair { edits: [before.edits, repair.edits].concat(), first: before.first.max(repair.first), ..before });
            }
            version = self.pruned(&mut repair, version)?;
            explain(&mut bug, &repair);
            (bug.patch, bug.reasons) = (Some(self.verified(&repair.edits, &version)), Vec::new());
            patched.push((bug, repair));
            // A start was made on the sources before this patch, so its bug gets another turn.
            let left = verifier.classes(&version)?;
            open.retain(|one| one.start.is_none() && one.classes.iter().any(|class| left.contains(class)));
        }
        let (mut patched, open): (Vec<Bug>, Vec<Bug>) =
            (patched.into_iter().map(|(bug, _)| bug).collect(), open.into_iter().map(|one| one.bug).collect());
        let withheld = withhold_partial(&mut patched, &open);
        Ok(patched.into_iter().chain(withheld.into_iter().chain(open).map(with_lines_to_look_at)).collect())
    }

    /// A bug of a version with its edits and the patched version. The bugs that have none are added to `open`.
    fn next_patch(
        &self,
        base: &Version<'a>,
        open: &mut Vec<Open<'a>>,
        has_room: bool,
    ) -> Result<Option<(Bug, Repair, Version<'a>)>, Failure> {
        let verifier = &self.verifier;
        let classes = |open: &[Open<'a>]| open.iter().flat_map(|one| one.classes.clone()).collect::<BTreeSet<Class>>();
        while open.len() < MOST_UNPATCHED && !verifier.is_stopped() {
            // Without a failure there is nothing left undone, whatever the time.
            let (others, is_over) = (classes(open), !base.explored.found.failures.is_empty() && verifier.is_over() || !has_room);
            if !open.is_empty() && !is_over {
                verifier.whole(base, verifier.conditions.budget.round())?;
            }
            let Some((class, found, explored)) = verifier.failures(base)?.into_iter().find(|(class, ..)| !others.contains(class)) else {
                break;
            };
            let explanation = base.probe.explain(explored, found);
            let (mut bug, candidates) = self.analyze(base, &explanation, if is_over { Depth::Cause } else { Depth::Patches })?;
            verifier.reader.add_uses(&base.probe, &explanation, &mut bug)?;
            if let Some(same) = open.iter_mut().find(|one| have_one_cause(&one.bug, &bug)) {
                same.classes.push(class);
            } else if candidates.is_empty() {
                let why = if has_room { OUT_OF_TIME } else { "apply the other patches, and run `atomfix fix` again" };
                bug.reasons.splice(..0, is_over.then(|| why.to_owned()));
                open.push(Open { bug, classes: vec![class], first: found.first, start: None });
            } else {
                let basis = Rc::new(Basis::new(&base.probe, &base.overlay, explored, &explanation)?);
                let target = Target { base, basis: Rc::clone(&basis), class: class.clone(), first: found.first, others: &others };
                match verifier.best((base, found), &target, candidates, &mut bug)? {
                    Some(Step { candidate, version, progress: Progress::Gone }) => {
                        return Ok(Some((bug, Repair { edits: vec![candidate], basis, first: found.first }, version)));
                    }
                    start => open.push(Open { bug, classes: vec![class], first: found.first, start: start.zip(Some(basis)) }),
                }
            }
            if is_over {
                return Ok(None);
            }
        }
        for n in 0..open.len() {
            let Some((start, basis)) = open[n].start.take() else { continue };
            let others = &classes(&open[..n]) | &classes(&open[n + 1..]);
            let target = Target { base, basis, class: open[n].classes[0].clone(), first: open[n].first, others: &others };
            if let Some((repair, version)) = self.continued(start, &target, &mut open[n].bug)? {
                return Ok(Some((open.remove(n).bug, repair, version)));
            }
        }
        Ok(None)
    }

    /// Adds edits to a first one until the target is reached.
    fn continued(&self, mut step: Step<'a>, target: &Target<'_, 'a>, bug: &mut Bug) -> Result<Option<(Repair, Version<'a>)>, Failure> {
        let (verifier, mut edits, mut first) = (&self.verifier, Vec::new(), target.first);
        let known = verifier.known(target)?;
        loop {
            let Step { candidate, version, progress } = step;
            edits.push(candidate);
            if progress == Progress::Gone {
                return Ok(Some((Repair { edits, basis: Rc::clone(&target.basis), first }, version)));
            }
            let is_in_the_way = |class: &Class| *class == target.class || !known.contains(class);
            let left = verifier.failures(&version)?.into_iter().find(|(class, ..)| is_in_the_way(class));
            let Some((_, found, explored)) = left.filter(|_| edits.len() < MOST_JOINED && !verifier.is_over()) else { return Ok(None) };
            let (_, candidates) = self.analyze(&version, &version.probe.explain(explored, found), Depth::Patches)?;
            let Some(next) = verifier.best((&version, found), target, candidates, bug)? else { return Ok(None) };
            (step, first) = (next, first.max(found.first));
        }
    }

    /// Drops each edit that the later ones make needless. The last was needed when it was added.
    fn pruned(&self, repair: &mut Repair, mut version: Version<'a>) -> Result<Version<'a>, Failure> {
        for n in (0..repair.edits.len() - 1).rev().take_while(|_| !self.verifier.is_stopped()) {
            let Some((edits, overlay)) = without(&repair.edits, n, &version.overlay) else { continue };
            if let Some(smaller) = self.verifier.as_good(&repair.basis, &version, overlay, repair.first)? {
                (repair.edits, version) = (edits, smaller);
            }
        }
        Ok(version)
    }

    /// The cause of a failure, without a patch.
    pub(super) fn cause(&self, version: &Version<'a>, explanation: &Explanation<'_>) -> Result<Bug, Failure> {
        Ok(self.analyze(version, explanation, Depth::Cause)?.0)
    }

    fn analyze(&self, version: &Version<'a>, explanation: &Explanation<'_>, depth: Depth) -> Result<(Bug, Vec<Candidate>), Failure> {
        let (&Verifier { workspace, conditions, .. }, probe, mut bug) = (&self.verifier, &version.probe, Bug::default());
        let found = &explanation.found;
        bug.kind = found.kind.to_string();
        // Replaying it would take as long again.
        if found.kind == FailureKind::StepLimit {
            (bug.location, bug.reasons) = ("?".to_owned(), vec!["the execution hits a limit; use a test that ends sooner".to_owned()]);
            return Ok((bug, Vec::new()));
        }
        let (program, mut sources) = (probe.subject().extracted(conditions.observer)?, workspace.sources(&version.overlay)?);
        let declarations = (depth == Depth::Patches).then(|| workspace.declarations(&version.overlay)).transpose()?;
        if let Some(declarations) = declarations.clone() {
            sources = sources.with_facts(move |path| declarations.of_file(path));
        }
        let (code, mut observed) = (Code::new(&program, &sources, readable), Observed::default());
        observed.add_failing(&code, explanation.trace()?, explanation.critical());
        let constraints = proposals::locks(&UserCode::of(&program), explanation)?;
        if depth == Depth::Patches {
            probe.passing(|trace| observed.add(&code, trace))?;
        }
        let evidence = |repairs| Evidence::new(&code, &observed, found.kind, repairs, &constraints);
        (bug.location, bug.accesses) = (explanation.location(&probe.sources()), evidence(&[]).accesses());
        let mut candidates = Vec::new();
        if depth == Depth::Patches {
            (conditions.observer)(Event::Proposing);
            (candidates, bug.reasons) = evidence(&[]).candidates();
        }
        // The plan comes second: it depends on how the profiled runs happened to go. Its nodes are those of the original.
        if version.overlay.is_empty() && !self.repairs.is_empty() {
            if bug.accesses.is_empty() {
                bug.accesses = evidence(self.repairs).accesses();
            }
            let mut planned = if depth == Depth::Patches { evidence(self.repairs).candidates().0 } else { Vec::new() };
            planned.retain(|new| candidates.iter().all(|known: &Candidate| known.changes != new.changes));
            candidates.extend(planned);
        }
        declarations.and_then(|own| own.failure()).map_or(Ok((bug, candidates)), Err)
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
        patch.verification = self.verifier.verification(version);
        patch
    }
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

/// Some edits and their result, as if one had not been made.
fn without(edits: &[Candidate], n: usize, overlay: &Overlay) -> Option<(Vec<Candidate>, Overlay)> {
    let mut rest = edits.to_vec();
    let dropped = rest.remove(n);
    for change in rest[n..].iter_mut().flat_map(|later| &mut later.changes) {
        (change.old, change.new) = (dropped.taken_out_of(&change.path, &change.old)?, dropped.taken_out_of(&change.path, &change.new)?);
    }
    let overlay = overlay.iter().map(|(path, text)| Some((path.clone(), dropped.taken_out_of(path, text)?)));
    Some((rest, overlay.collect::<Option<_>>()?))
}

pub(super) fn have_one_cause(one: &Bug, other: &Bug) -> bool {
    Identity::across_versions(one).is_same(&Identity::across_versions(other))
}

fn with_lines_to_look_at(mut bug: Bug) -> Bug {
    let refused = bug.candidates.iter().filter_map(|verdict| Some(format!("\"{}\" {}", verdict.title, verdict.refusals.first()?)));
    let (mut seen, is_late) = (BTreeSet::new(), bug.reasons.first().is_some_and(|reason| reason == OUT_OF_TIME));
    bug.reasons.splice(usize::from(is_late)..usize::from(is_late), refused.filter(|reason| seen.insert(reason.clone())));
    bug.reasons.truncate(MOST_REASONS);
    if bug.reasons.is_empty() {
        bug.reasons.push("no kind of patch fits this failure".to_owned());
    }
    let places = bug.accesses.iter().map(|access| format!("{} ({} {})", access.stack[0].place, access.stack[0].function, access.action));
    let places: Vec<String> = places.collect::<BTreeSet<_>>().into_iter().collect();
    bug.reasons.extend((!places.is_empty()).then(|| format!("look at {}", places.join(", "))));
    bug
}
