//! The patches to try for a failure, in the order in which a maintainer would choose them.

use std::collections::BTreeSet;

use model::constraint::Constraint;
use model::ids::fnv1a;
use model::plan::Lock;
use model::report::FailureKind;

use crate::change::Change;
use crate::draft::{Case, Draft};
use crate::evidence::code::{Code, Point};
use crate::evidence::observed::{Access, Observed};
use crate::evidence::suspect::Suspect;
use crate::explain;
use crate::involved::Involved;
use crate::ranking::{Failure, is_waiting, ranked};
use crate::syntax::c89::declarations_first;
use crate::syntax::file::File;
use crate::syntax::item::Item;
use crate::syntax::render::render;
use crate::syntax::revert::reverted;

/// A patch that adds more lines than this is tried after the shorter ones.
const LONG: usize = 15;

/// What says where the bug behind a failure is.
#[derive(Clone, Copy)]
pub struct Evidence<'a> {
    code: &'a Code<'a>,
    observed: &'a Observed,
    kind: FailureKind,
    repairs: &'a [&'a Lock],
    constraints: &'a [Constraint],
}

/// A patch that has not been verified.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The subject of its commit message.
    pub title: String,
    /// The interleaving, and why the patch excludes it.
    pub explanation: String,
    /// The accesses of that interleaving.
    pub accesses: Vec<Involved>,
    /// The files that it edits.
    pub changes: Vec<Change>,
    /// Equal for patches that put the same statements under different mutexes.
    pub extent: Option<u64>,
    /// Whether it locks in the callers of the file or class that makes the accesses, or over foreign code. Such a patch is right only in
    /// rare cases.
    pub is_last_resort: bool,
}

impl Candidate {
    /// A text of one of the files that was made after this patch, without it. `None` if a later edit builds on it.
    #[must_use]
    pub fn taken_out_of(&self, path: &str, text: &str) -> Option<String> {
        let change = self.changes.iter().find(|change| change.path == path);
        change.map_or_else(|| Some(text.to_owned()), |change| reverted(&change.old, &change.new, text))
    }
}

impl<'a> Evidence<'a> {
    /// `repairs` are those of the plan, and `constraints` would each exclude the failing schedule.
    #[must_use]
    pub fn new(
        code: &'a Code<'a>,
        observed: &'a Observed,
        kind: FailureKind,
        repairs: &'a [&'a Lock],
        constraints: &'a [Constraint],
    ) -> Self {
        Self { code, observed, kind, repairs, constraints }
    }

    fn suspects(&self) -> Vec<Suspect> {
        let wake_up = Suspect::of_lost_wake_up(self.observed).filter(|_| is_waiting(self.kind));
        wake_up.into_iter().chain(Suspect::all(self.code, self.observed, self.repairs, self.constraints)).collect()
    }

    /// The accesses of the likeliest cause.
    #[must_use]
    pub fn accesses(&self) -> Vec<Involved> {
        let fatal = self.use_after_end();
        if !fatal.is_empty() {
            return fatal;
        }
        let misuse = self.misuse().map(|access| Suspect::at(access.stack.last().copied()));
        explain::accesses(self.code, self.observed, misuse.or_else(|| self.suspects().into_iter().next()).as_ref())
    }

    /// The free and the use, if the failure is the use of something freed or destroyed.
    fn use_after_end(&self) -> Vec<Involved> {
        let is_such = matches!(self.kind, FailureKind::UseAfterFree | FailureKind::DoubleFree | FailureKind::Misuse);
        if is_such { explain::use_after_end(self.code, self.observed) } else { Vec::new() }
    }

    /// The synchronization on an object that another thread had not yet made, or had destroyed, if that is the failure.
    fn misuse(&self) -> Option<&'a Access> {
        let mut racing = self.observed.failing_races().map(|(own, _)| own).filter(|own| own.sync.is_some());
        racing.next().filter(|_| self.kind == FailureKind::Misuse)
    }

    /// The patches, the best first; and for each mechanism that does not fit, the place and the reason. It has only those
    /// that are written before `is_over` returns true, since writing all of them can take minutes.
    #[must_use]
    pub fn candidates_until(&self, is_over: &dyn Fn() -> bool) -> (Vec<Candidate>, Vec<String>) {
        self.candidates_for(self.suspects(), &|_, _| true, is_over)
    }

    /// The same for given guesses, and only from the drafts that are wanted.
    pub(crate) fn candidates_for(
        &self,
        suspects: Vec<Suspect>,
        is_wanted: &dyn Fn(Option<&Case<'_>>, &Draft<'_>) -> bool,
        is_over: &dyn Fn() -> bool,
    ) -> (Vec<Candidate>, Vec<String>) {
        let (code, observed) = (self.code, self.observed);
        let twins: Vec<Suspect> =
            suspects.iter().filter(|_| is_waiting(self.kind)).filter_map(|own| own.with_other_waiters(code)).collect();
        let cases = suspects.into_iter().chain(twins).map(|suspect| Case::new(code, observed, suspect));
        let cases: Vec<Case<'a>> = cases.flat_map(|case| case.leaner().into_iter().chain([case])).collect();
        let is_order = self.repairs.iter().any(|lock| !lock.order.is_empty()) || self.constraints.iter().all(Constraint::is_order);
        // If all accesses hold a mutex already, another is unlikely to help.
        let is_race = !is_order && self.misuse().is_none() && observed.failing_races().next().is_some();
        let failure = Failure { kind: self.kind, is_race, whole: Case::new(code, observed, Suspect::default()), guesses: &cases };
        let (mut candidates, mut reasons) = (Vec::<(Candidate, bool)>::new(), Vec::new());
        for (case, draft) in ranked(&failure, is_over) {
            if draft.as_ref().is_ok_and(|draft| !is_wanted(case, draft)) {
                continue;
            }
            let is_in_owner = draft.as_ref().is_ok_and(|draft| draft.is_in_owner);
            let variants = |draft: Draft<'a>| {
                draft.variants().into_iter().flat_map(|own| self.dialects(own)).map(|variant| self.candidate(case, variant)).collect()
            };
            for candidate in draft.map_or_else(|why| vec![Err(why)], variants) {
                match candidate {
                    Ok(new) if new.changes.is_empty() || candidates.iter().any(|(old, _)| old.changes == new.changes) => {}
                    Ok(new) => candidates.push((new, is_in_owner)),
                    Err(why) => reasons.extend((!reasons.contains(&why)).then_some(why)),
                }
            }
        }
        let is_long = |candidate: &Candidate| candidate.changes.iter().map(Change::added_lines).sum::<usize>() > LONG;
        candidates.sort_by_cached_key(|(candidate, is_in_owner)| (candidate.is_last_resort, !is_in_owner && is_long(candidate)));
        (candidates.into_iter().map(|(candidate, _)| candidate).collect(), reasons)
    }

    /// A patch of C also with its declarations first, which some projects' flags demand.
    fn dialects(&self, draft: Draft<'a>) -> impl Iterator<Item = Draft<'a>> + use<'a> {
        let strict = self.code.sources.standard.is_none().then(|| declarations_first(&draft.edits)).flatten();
        let strict = strict.map(|edits| Draft { edits, ..draft.clone() });
        std::iter::once(draft).chain(strict)
    }

    pub(crate) fn candidate(&self, case: Option<&Case<'a>>, draft: Draft<'a>) -> Result<Candidate, String> {
        let applied = render(&draft.edits).ok_or_else(|| format!("\"{}\" has edits that overlap", draft.title))?;
        if let Some((file, _)) = applied.iter().find(|(file, _)| file.is_generated()) {
            return Err(format!("{}: the file is generated; edit its generator or template", file.path));
        }
        let own = Suspect::at(draft.about.iter().copied());
        let is_shown = case.is_some()
            || self.observed.failing.iter().flat_map(|(conflict, _)| conflict.accesses).any(|n| own.is_end(self.observed, n));
        let mut accesses =
            if is_shown { explain::accesses(self.code, self.observed, Some(case.map_or(&own, |case| &case.suspect))) } else { Vec::new() };
        let is_new =
            |own: &Involved| accesses.iter().all(|other| (other.thread, &other.stack[0].place) != (own.thread, &own.stack[0].place));
        let fatal: Vec<Involved> = self.use_after_end().into_iter().filter(is_new).collect();
        accesses.extend(fatal);
        let is_wake_up = case.is_some_and(|case| Suspect::of_lost_wake_up(self.observed).as_ref() == Some(&case.suspect))
            && self.kind == FailureKind::LostWakeUp;
        let lost = is_wake_up.then(|| "The notification then comes before the wait, and is lost.".to_owned());
        let callee = case.and_then(|case| unpatched_callee(case, &draft));
        let is_last_resort = callee.is_some() || case.is_some_and(|case| covers_foreign_code(case, &draft));
        let warning = callee.map(|file| {
            let name = file.path.rsplit('/').next().unwrap_or_default();
            format!("This changes the callers only, since no patch of {name} was verified. If {name} is meant to be thread-safe, the bug is still there.")
        });
        let sentences: Vec<String> = [explain::sentence(&accesses)].into_iter().chain(lost).chain(draft.sentences).chain(warning).collect();
        let extent: Vec<_> = draft.runs.iter().map(|run| (&run.file().path, run.bytes())).collect();
        Ok(Candidate {
            title: draft.title,
            explanation: sentences.join(" ").trim().to_owned(),
            accesses,
            is_last_resort,
            changes: applied.into_iter().map(|(file, new)| Change { path: file.path.clone(), old: file.text.clone(), new }).collect(),
            extent: (!extent.is_empty()).then(|| fnv1a(format!("{extent:?}").as_bytes())),
        })
    }
}

/// The file whose code a patch only locks around: that of the accesses, or a library that lies between them and the main program.
fn unpatched_callee<'a>(case: &Case<'a>, draft: &Draft<'a>) -> Option<&'a File> {
    let (code, observed) = (case.code, case.observed);
    let is_patched = |file: &File| draft.runs.iter().any(|run| run.file() == file);
    let accesses: BTreeSet<usize> = case.suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses).collect();
    let tokens = |&n: &usize| observed.accesses[n].stack.iter().filter_map(|&point| code.token(point)).collect();
    let stacks: Vec<Vec<Item<'a>>> = accesses.iter().filter(|_| !draft.runs.is_empty()).map(tokens).collect();
    let owners = || stacks.iter().filter_map(|stack| Some(stack.last()?.file));
    if !owners().any(is_patched) && !draft.is_in_owner {
        return owners().next();
    }
    let is_client = |file: &File| Item::uses(file, "main").iter().any(|name| name.function_name() == Some(*name));
    let called = stacks.iter().flat_map(|stack| stack.iter().skip_while(|token| !draft.runs.iter().any(|run| run.contains(**token))));
    called.map(|token| token.file).find(|file| !is_patched(file)).filter(|_| draft.runs.iter().all(|run| is_client(run.file())))
}

/// Whether a patch holds its mutex over foreign code that leads to none of the conflicting accesses.
fn covers_foreign_code<'a>(case: &Case<'a>, draft: &Draft<'a>) -> bool {
    let (code, observed) = (case.code, case.observed);
    let accesses = case.suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses);
    let frames: BTreeSet<Point> = accesses.flat_map(|n| observed.accesses[n].stack.iter().copied()).collect();
    draft.runs.iter().any(|&run| code.calls_foreign(run) && !code.callback(run).is_some_and(|call| frames.contains(&call)))
}
