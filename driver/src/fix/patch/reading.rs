//! Prepares the judge's input: summaries of the bitcode before and after a patch (*outlines*), the edits, and execution traces.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use capture::Unit;
use explorer::runner::watch::Explored;
use judge::{Edit, Findings, Judge, Line, Linked, Outcome, Refusal, Rule, Witness};
use model::report::FailureKind;
use model::trace::Record;
use report::bugs::Bug;

use super::workspace::{Overlay, Workspace};
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::build::outlined::outlines;
use crate::check::explanation::Explanation;
use crate::check::runner::Runner;
use crate::check::verdict::timing;
use crate::repair::rounds::Rounds;

/// Passing executions that are traced, and the random schedules tried to get them.
const PASSING: usize = 12;
const SAMPLES: u64 = 48;

/// The version that a patch starts from, with traces of the failure that it is for.
pub(super) struct Basis {
    pub(super) subject: Arc<Subject>,
    pub(super) overlay: Overlay,
    /// Whether the failure happens without a long stall.
    pub(super) is_timely: bool,
    pub(super) hangs: bool,
    pub(super) witness: Witness,
}

/// Each with whether it is part of a shared library.
type Outlines = Vec<(Rc<outline::Unit>, bool)>;

pub(super) struct Reader<'w> {
    workspace: &'w Workspace,
    /// The outlines of the versions that patches start from, by the hash of their bitcode.
    known: RefCell<HashMap<blake3::Hash, Rc<outline::Unit>>>,
}

impl Basis {
    pub(super) fn new(
        rounds: &Rounds<'_>,
        runner: &Runner<'_>,
        overlay: &Overlay,
        explored: &Explored,
        explanation: &Explanation<'_>,
    ) -> Result<Self, Failure> {
        let (subject, mut witness) = (runner.subject.clone(), Witness::default());
        let program = subject.extracted(&|_| ())?;
        witness.add(&program, &is_project, explanation.trace()?, Outcome::Failed);
        passing(rounds, runner, |trace| witness.add(&program, &is_project, trace, Outcome::Other))?;
        Ok(Self {
            subject,
            overlay: overlay.clone(),
            is_timely: !timing::needs_long_stall(runner, explored, &explanation.found)?,
            hangs: explanation.found.kind.is_hang(),
            witness,
        })
    }
}

/// The traces of some passing executions of a patched version, and of its data races.
pub(super) fn witness<'f>(
    rounds: &Rounds<'_>,
    runner: &Runner<'_>,
    races: impl Iterator<Item = Explanation<'f>>,
) -> Result<Witness, Failure> {
    let (program, mut witness) = (runner.subject.extracted(&|_| ())?, Witness::default());
    for race in races {
        witness.add(&program, &is_project, race.trace()?, Outcome::Other);
    }
    passing(rounds, runner, |trace| witness.add(&program, &is_project, trace, Outcome::Other))?;
    Ok(witness)
}

/// Hands over the traces of some random executions that pass.
pub(super) fn passing(rounds: &Rounds<'_>, runner: &Runner<'_>, mut add: impl FnMut(&[Record])) -> Result<(), Failure> {
    rounds.passing(runner, SAMPLES)?.take(PASSING).try_for_each(|trace| trace.map(|trace| add(&trace)))
}

pub(super) fn is_project(file: &str) -> bool {
    !file.is_empty() && !model::site::is_system_header(file)
}

impl<'w> Reader<'w> {
    pub(super) fn new(workspace: &'w Workspace) -> Self {
        Self { workspace, known: RefCell::default() }
    }

    /// Asks the judge about the version with an `overlay`.
    pub(super) fn judge<R>(
        &self,
        basis: &Basis,
        patched: &Subject,
        overlay: &Overlay,
        ask: impl FnOnce(&Judge<'_>) -> R,
    ) -> Result<R, Failure> {
        self.compare(basis, [&self.workspace.described(&basis.subject, overlay)?, patched], [&basis.overlay, overlay], ask)
    }

    /// The findings with the functions that nothing calls, and that the compiler therefore left out. Some members of a template may not compile
    /// with these arguments, and then all stay out. The users of `paths` are compiled from `texts`, which stand for the two versions' own.
    pub(super) fn unemitted(
        &self,
        basis: &Basis,
        (patched, overlay): (&Subject, &Overlay),
        texts: [&Overlay; 2],
        paths: &[&String],
        templates: &BTreeSet<String>,
    ) -> Result<Option<Findings>, Failure> {
        for templates in [templates, &BTreeSet::new()].into_iter().take(1 + usize::from(!templates.is_empty())) {
            let described = self.workspace.described(&basis.subject, overlay)?;
            let Some(before) = self.workspace.unabridged(&described, texts[0], (overlay, paths), templates)? else { continue };
            return match self.workspace.unabridged(patched, texts[1], (overlay, paths), templates)? {
                Some(after) => self.compare(basis, [&before, &after], texts, |judge| Some(judge.findings())),
                None => {
                    let fault = Refusal::new(Rule::Declarations, "causes a compile error in code that this program does not use");
                    Ok(Some(Findings { faults: vec![fault], ..Findings::default() }))
                }
            };
        }
        Ok(None)
    }

    fn compare<R>(
        &self,
        basis: &Basis,
        [before, patched]: [&Subject; 2],
        overlays: [&Overlay; 2],
        ask: impl FnOnce(&Judge<'_>) -> R,
    ) -> Result<R, Failure> {
        let before = self.outlines(before)?;
        let known = self.known.borrow().clone();
        let after = self.outlines(patched)?;
        // No later patch starts from most of these.
        self.known.replace(known);
        let edits = self.workspace.files().iter().filter_map(|(name, file)| {
            let [old, new] = overlays.map(|overlay| overlay.get(&file.path).unwrap_or(&file.text));
            (old != new).then_some(Edit { file: name, old, new })
        });
        let added = self.workspace.new_files(overlays[1])?;
        let edits = edits.chain(added.iter().map(|(name, file)| Edit { file: name, old: "", new: &file.text }));
        Ok(ask(&Judge::new([&linked(&before), &linked(&after)], &is_project, &edits.collect::<Vec<_>>(), &basis.witness)))
    }

    /// Adds to a bug all uses of the data that its accesses write, which whoever writes its patch needs.
    pub(super) fn add_uses(&self, runner: &Runner<'_>, explanation: &Explanation<'_>, bug: &mut Bug) -> Result<(), Failure> {
        if bug.accesses.is_empty() {
            return Ok(());
        }
        let (subject, mut witness) = (&runner.subject, Witness::default());
        witness.add(&subject.extracted(&|_| ())?, &is_project, explanation.trace()?, Outcome::Failed);
        let is_involved = |line: &Line| bug.accesses.iter().any(|access| access.stack[0].place == format!("{}:{}", line.file, line.line));
        bug.uses = judge::uses(&linked(&self.outlines(subject)?), &is_project, &witness, &is_involved);
        Ok(())
    }

    /// All uses of the data that the conflicts of a basis write.
    pub(super) fn uses(&self, basis: &Basis) -> Result<Vec<judge::Use>, Failure> {
        Ok(judge::uses(&linked(&self.outlines(&basis.subject)?), &is_project, &basis.witness, &|_| true))
    }

    fn outlines(&self, subject: &Subject) -> Result<Outlines, Failure> {
        let units = subject.linked.iter().flat_map(|linked| linked.capture.units.iter().map(|unit| (unit, linked.is_library())));
        let units: Vec<(blake3::Hash, &Unit, bool)> =
            units.map(|(unit, is_shared)| (blake3::hash(&unit.bitcode), unit, is_shared)).collect();
        let mut known = self.known.borrow_mut();
        let (hashes, missing): (Vec<_>, Vec<_>) =
            units.iter().filter(|(hash, ..)| !known.contains_key(hash)).map(|&(hash, unit, _)| (hash, unit)).unzip();
        known.extend(hashes.into_iter().zip(outlines(&missing, &subject.project.cache())?.into_iter().map(Rc::new)));
        Ok(units.iter().map(|(hash, _, is_shared)| (Rc::clone(&known[hash]), *is_shared)).collect())
    }
}

fn linked(outlines: &Outlines) -> Vec<Linked<'_>> {
    outlines.iter().map(|(unit, is_shared)| Linked { unit, is_shared: *is_shared }).collect()
}

pub(super) fn is_stuck(kind: FailureKind) -> bool {
    kind.is_hang() || matches!(kind, FailureKind::Misuse | FailureKind::StepLimit)
}
