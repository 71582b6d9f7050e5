//! Tries the candidates for a failure in turn, until exploration of the patched program finds no failure.
//!
//! A program may have several bugs. So if no candidate removes all failures, one that removes this failure and adds none is kept, and the
//! search goes on from it. If two bugs end in the same failure, their edits become one patch.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::time::{Duration, Instant};

use explorer::target::found::FoundFailure;
use explorer::target::setup::End;
use explorer::target::watch::{Explored, Limits};
use model::repair::Lock;
use model::report::FailureKind;
use report::bugs::{Bug, Verified};
use report::patch::{Candidate, Code, Evidence, Observed};

use super::workspace::{Overlay, Workspace};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::{counted, readable};
use crate::fix::probe::{Goal, Probe};

/// For one failure, so many candidates are compiled, and so many explored.
const MOST_COMPILED: usize = 12;
const MOST_EXPLORED: usize = 6;
/// So many of those that leave a failure are explored to the end, to see which.
const MOST_PARTIAL: usize = 2;
/// One patch has the edits of at most so many candidates, and a search patches at most so many bugs.
const MOST_JOINED: usize = 3;
const MOST_BUGS: usize = 8;
/// A search ends after so many failures without a patch: they may all be one bug.
const MOST_UNPATCHED: usize = 3;
/// A search that does not end must run so many times the executions that found the failure.
const EFFORT: u32 = 3;
/// A bug without a patch has so many reasons.
const MOST_REASONS: usize = 5;

/// Failures count as one, in builds whose lines differ, if they have one kind and one assertion or function.
type Class = (FailureKind, String);

/// What stays the same during a search.
pub(super) struct Search<'a> {
    pub(super) workspace: &'a Workspace,
    pub(super) repairs: &'a [&'a Lock],
    pub(super) arguments: &'a [OsString],
    pub(super) limits: Limits,
    pub(super) observer: Observer<'a>,
    pub(super) goal: Goal,
    /// The time for one exploration.
    pub(super) round: Duration,
    /// No candidate is started after this.
    pub(super) deadline: Instant,
}

/// The program with some edits, explored.
pub(super) struct Version<'a> {
    pub(super) probe: Probe<'a>,
    pub(super) overlay: Overlay,
    pub(super) explored: Explored,
}

/// What came of the candidates for one failure.
enum Outcome<'a> {
    /// The failure is gone, and none is new.
    Gone(Candidate, Version<'a>),
    /// It is still there, but none is new.
    Harmless(Candidate, Version<'a>),
    Nothing,
}

impl Drop for Version<'_> {
    /// Builds of patched sources are of no further use.
    fn drop(&mut self) {
        let path = &self.probe.gated.path;
        let Some((folder, name)) = path.parent().zip(path.file_name()).filter(|_| !self.overlay.is_empty()) else { return };
        let files = fs::read_dir(folder).into_iter().flatten().flatten();
        for file in files.filter(|file| file.file_name().as_encoded_bytes().starts_with(name.as_encoded_bytes())) {
            let _ = fs::remove_file(file.path()).or_else(|_| fs::remove_dir_all(file.path()));
        }
    }
}

impl<'a> Search<'a> {
    /// The bugs of a version that fails. One without a patch does not keep the others from theirs.
    pub(super) fn run(&self, mut version: Version<'a>) -> Result<Vec<Bug>, Failure> {
        let (mut bugs, mut open, mut edits) = (Vec::new(), None::<Bug>, Vec::new());
        let mut unpatched = BTreeSet::new();
        while let Some(found) = self.first_except(&version, &unpatched)?.filter(|_| bugs.len() < MOST_BUGS) {
            let (bug, candidates) = self.analyze(&version, found, Depth::Patches)?;
            let (mut reasons, bug) = (Vec::new(), open.get_or_insert(bug));
            let outcome = self.try_each(&version, found, candidates, &mut reasons)?;
            if edits.is_empty() {
                bug.reasons.splice(..0, reasons);
            }
            version = match outcome {
                Outcome::Gone(candidate, next) => {
                    bug.accesses.clone_from(&edits.first().unwrap_or(&candidate).accesses);
                    edits.push(candidate);
                    (bug.patch, bug.reasons) = (Some(self.verified(std::mem::take(&mut edits), &next)), Vec::new());
                    bugs.extend(open.take());
                    next
                }
                Outcome::Harmless(candidate, next) if edits.len() + 1 < MOST_JOINED => {
                    edits.push(candidate);
                    next
                }
                // Edits that were kept in vain are in this version, but in no patch.
                _ if !edits.is_empty() || unpatched.len() + 1 == MOST_UNPATCHED || self.is_over() => break,
                _ => {
                    unpatched.extend(self.classes(&version, std::slice::from_ref(found))?);
                    bugs.extend(open.take().map(with_lines_to_look_at));
                    version.explored = version.probe.search(self.goal, End::Strategy, self.round)?;
                    version
                }
            };
        }
        bugs.extend(open.map(with_lines_to_look_at));
        Ok(bugs)
    }

    fn first_except<'v>(&self, version: &'v Version<'a>, known: &BTreeSet<Class>) -> Result<Option<&'v FoundFailure>, Failure> {
        for found in &version.explored.found.failures {
            if known.is_empty() || self.classes(version, std::slice::from_ref(found))?.is_disjoint(known) {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// The cause of a failure, without a patch.
    pub(super) fn explain(&self, version: &Version<'a>, found: &FoundFailure) -> Result<Bug, Failure> {
        Ok(self.analyze(version, found, Depth::Cause)?.0)
    }

    fn analyze(&self, version: &Version<'a>, found: &FoundFailure, depth: Depth) -> Result<(Bug, Vec<Candidate>), Failure> {
        let (probe, habits, mut bug) = (&version.probe, version.explored.habits, Bug::default());
        bug.kind = found.kind.to_string();
        // Replaying it would take as long again.
        if found.kind == FailureKind::StepLimit {
            (bug.location, bug.reasons) = ("?".to_owned(), vec!["the execution hits a limit; use a test that ends sooner".to_owned()]);
            return Ok((bug, Vec::new()));
        }
        let (program, sources) = (probe.subject().extracted(self.observer)?, self.workspace.sources(&version.overlay)?);
        let (code, mut observed) = (Code::new(&program, &sources, readable), Observed::default());
        let (trace, critical) = probe.failing(found, habits)?;
        observed.add_failing(&code, &trace, critical);
        let constraints = probe.exclusions(&program, found, habits)?;
        if depth == Depth::Patches {
            probe.passing(self.round / 2, |trace| observed.add(&code, trace))?;
        }
        // The nodes of the plan are those of the original.
        let repairs = if version.overlay.is_empty() { self.repairs } else { &[] };
        let evidence = Evidence::new(&code, &observed, found.kind, repairs, &constraints);
        let (candidates, reasons) = if depth == Depth::Patches { evidence.candidates() } else { Default::default() };
        (bug.location, bug.accesses, bug.reasons) = (probe.location(found, habits), evidence.accesses(), reasons);
        Ok((bug, candidates))
    }

    fn try_each(
        &self,
        base: &Version<'a>,
        found: &FoundFailure,
        candidates: Vec<Candidate>,
        reasons: &mut Vec<String>,
    ) -> Result<Outcome<'a>, Failure> {
        let time = (base.explored.time * EFFORT).clamp(self.round, self.round * EFFORT);
        let is_thorough = |explored: &Explored| {
            let is_long = !explored.timed_out || explored.executions >= found.first.saturating_mul(EFFORT.into());
            is_long && explored.counts.schedules > 0 && !(self.limits.stop)()
        };
        let (target, mut known, mut harmless) = (self.classes(base, std::slice::from_ref(found))?, None, None);
        // Explores to the end, to see which failures a candidate leaves.
        let mut judge = |candidate: Candidate, mut next: Version<'a>| -> Result<Option<Outcome<'a>>, Failure> {
            if known.is_none() {
                known = Some(&self.classes(base, &base.probe.search(self.goal, End::Strategy, self.round)?.found.failures)? | &target);
            }
            next.explored = next.probe.search(self.goal, End::Strategy, time)?;
            let left = self.classes(&next, &next.explored.found.failures)?;
            let adds_none = !left.is_empty() && known.as_ref().is_some_and(|known| left.is_subset(known));
            if adds_none && left.is_disjoint(&target) && is_thorough(&next.explored) {
                return Ok(Some(Outcome::Gone(candidate, next)));
            }
            if adds_none && harmless.is_none() {
                harmless = Some(Outcome::Harmless(candidate, next));
            }
            Ok(None)
        };
        let (mut partial, mut extents, mut compiled, mut explored) = (Vec::new(), BTreeSet::new(), 0, 0);
        for candidate in candidates {
            if compiled == MOST_COMPILED || explored == MOST_EXPLORED || candidate.extent.is_some_and(|extent| extents.contains(&extent)) {
                continue;
            }
            if self.is_over() {
                reasons.insert(0, "the time ran out; run `atomfix fix` with a longer --timeout".to_owned());
                return Ok(Outcome::Nothing);
            }
            compiled += 1;
            let (next, title) = (self.build(base, &candidate, time)?, candidate.title.clone());
            explored += usize::from(next.is_ok());
            let why = match next {
                Err(why) => why,
                Ok(next) => match next.explored.found.failures.first().map(|left| (left.kind, left.message != found.message)) {
                    None if is_thorough(&next.explored) => return Ok(Outcome::Gone(candidate, next)),
                    None => "was explored too briefly to tell; run `atomfix fix` with a longer --timeout".to_owned(),
                    Some((kind, _)) if is_stuck(kind) && base.explored.found.failures.iter().all(|known| known.kind != kind) => {
                        format!("leads to a failure of the kind {kind}")
                    }
                    // One bug often crashes in many ways, but another assertion suggests another bug.
                    Some((FailureKind::Assert, true)) if found.kind == FailureKind::Assert => {
                        extents.extend(candidate.extent);
                        match judge(candidate, next)? {
                            Some(gone) => return Ok(gone),
                            None => "leaves a failure (assert)".to_owned(),
                        }
                    }
                    Some((kind, _)) => {
                        extents.extend(candidate.extent);
                        partial.extend((partial.len() < MOST_PARTIAL).then_some((candidate, next)));
                        format!("leaves a failure ({kind})")
                    }
                },
            };
            let reason = format!("\"{title}\" {why}");
            reasons.extend((!reasons.contains(&reason)).then_some(reason));
        }
        for (candidate, next) in partial.into_iter().take_while(|_| !self.is_over()) {
            if let Some(gone) = judge(candidate, next)? {
                return Ok(gone);
            }
        }
        Ok(harmless.unwrap_or(Outcome::Nothing))
    }

    fn is_over(&self) -> bool {
        (self.limits.stop)() || Instant::now() >= self.deadline
    }

    /// A version with one more patch, explored to its first failure; or why it cannot be built.
    fn build(&self, base: &Version<'a>, candidate: &Candidate, time: Duration) -> Result<Result<Version<'a>, String>, Failure> {
        (self.observer)(Event::Patching(&candidate.title));
        let mut overlay = base.overlay.clone();
        overlay.extend(candidate.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
        let probe = self.workspace.compile(&overlay)?.and_then(|subject| {
            let unlinked = |failure: Failure| format!("does not link: {}", failure.what.lines().take(3).collect::<Vec<_>>().join(" "));
            Probe::build(subject, self.arguments, self.limits, self.observer).map_err(unlinked)
        });
        Ok(probe.and_then(|probe| {
            let explored =
                probe.search(self.goal, End::FirstFailure, time).map_err(|failure| format!("cannot be explored: {}", failure.what))?;
            Ok(Version { probe, overlay, explored })
        }))
    }

    fn classes(&self, version: &Version<'a>, failures: &[FoundFailure]) -> Result<BTreeSet<Class>, Failure> {
        let program = version.probe.subject().extracted(self.observer)?;
        let sites = program.sites();
        let function = |found: &FoundFailure| Some(program.function(sites.get(&found.site?)?.0).name.clone());
        let name = |found: &FoundFailure| {
            if found.kind == FailureKind::Assert { found.message.clone() } else { function(found).unwrap_or_default() }
        };
        Ok(failures.iter().map(|found| (found.kind, name(found))).collect())
    }

    fn verified(&self, edits: Vec<Candidate>, version: &Version<'a>) -> Verified {
        let (mut patch, explored) = (Verified::default(), &version.explored);
        for Candidate { title, explanation, changes, .. } in edits {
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
        let is_exhausted = explored.found.coverage.is_some_and(|coverage| coverage.is_complete());
        let result = match (explored.found.failures.is_empty(), self.goal) {
            (false, _) => "neither this failure nor a new one",
            (true, Goal::Failures) => "no failure",
            (true, Goal::DataRacesToo) => "no failure and no data race",
        };
        patch.verification = format!(
            "Verified by atomfix: the patched source compiles without a new warning, and {} search of {} finds {result}.",
            if is_exhausted { "an exhaustive" } else { "a partial" },
            counted(explored.counts.schedules, "schedule")
        );
        patch
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Depth {
    Cause,
    Patches,
}

fn is_stuck(kind: FailureKind) -> bool {
    use FailureKind::{DeadlockCondition, DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock, LostWakeUp, Misuse, StepLimit};
    matches!(kind, DeadlockCondition | DeadlockJoin | DeadlockLock | DeadlockSelf | Livelock | LostWakeUp | Misuse | StepLimit)
}

fn with_lines_to_look_at(mut bug: Bug) -> Bug {
    bug.reasons.truncate(MOST_REASONS);
    if bug.reasons.is_empty() {
        bug.reasons.push("no kind of patch fits this failure".to_owned());
    }
    let places = bug.accesses.iter().map(|access| format!("{} ({} {})", access.stack[0].place, access.stack[0].function, access.action));
    let places: Vec<String> = places.collect::<BTreeSet<_>>().into_iter().collect();
    bug.reasons.extend((!places.is_empty()).then(|| format!("look at {}", places.join(", "))));
    bug
}
