//! The patches to try for a failure, in the order in which a maintainer would choose them.

use model::constraint::Constraint;
use model::ids::fnv1a;
use model::repair::Lock;
use model::report::FailureKind;

use super::draft::{Case, Draft};
use super::evidence::code::Code;
use super::evidence::observed::Observed;
use super::evidence::suspect::Suspect;
use super::explain;
use super::locks::cover::{Extent, cover};
use super::locks::mutex::Mutex;
use super::locks::new;
use super::mechanisms::{atomic, order, private};
use crate::bugs::{Change, Involved};
use crate::syntax::file::File;

/// A patch that adds more lines than this is tried after the shorter ones.
const LONG: usize = 15;
/// So many guesses are also tried with wider and narrower sections.
const MOST_VARIED: usize = 2;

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
#[non_exhaustive]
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
    /// Whether it locks around calls in other files than those of the accesses, and so helps no other caller.
    is_in_callers: bool,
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
        let is_stuck = matches!(self.kind, FailureKind::LostWakeUp | FailureKind::DeadlockCondition | FailureKind::DeadlockJoin);
        let wake_up = Suspect::of_lost_wake_up(self.observed).filter(|_| is_stuck);
        wake_up.into_iter().chain(Suspect::all(self.code, self.observed, self.repairs, self.constraints)).collect()
    }

    /// The accesses of the likeliest cause.
    #[must_use]
    pub fn accesses(&self) -> Vec<Involved> {
        explain::accesses(self.code, self.observed, self.suspects().first())
    }

    /// The patches, the best first; and for each mechanism that does not fit, the place and the reason.
    #[must_use]
    pub fn candidates(&self) -> (Vec<Candidate>, Vec<String>) {
        let (code, observed) = (self.code, self.observed);
        let cases: Vec<Case<'a>> = self.suspects().into_iter().map(|suspect| Case::new(code, observed, suspect)).collect();
        let mut drafts: Vec<(Option<&Case<'a>>, Result<Draft<'a>, String>)> = Vec::new();
        drafts.extend(cases.iter().flat_map(|case| first_choices(case).into_iter().map(move |draft| (Some(case), draft))));
        let moves = private::reentrant(code, observed)
            .into_iter()
            .chain(order::join_earlier(code, observed))
            .chain(order::start_later(code, observed))
            .map(|draft| (None, Ok(draft)));
        let is_order = self.repairs.iter().any(|lock| !lock.order.is_empty()) || self.constraints.iter().all(Constraint::is_order);
        let first = drafts.iter().take_while(|(case, _)| !is_order && case.is_some_and(|case| case.suspect == cases[0].suspect)).count();
        drafts.splice(first..first, moves);
        drafts.extend(cases.iter().take(MOST_VARIED).flat_map(|case| last_choices(case).into_iter().map(move |draft| (Some(case), draft))));

        let (mut candidates, mut reasons) = (Vec::<Candidate>::new(), Vec::new());
        for (case, draft) in drafts {
            match draft.and_then(|draft| self.candidate(case, draft)) {
                Ok(new) => {
                    candidates.extend((!new.changes.is_empty() && candidates.iter().all(|old| old.changes != new.changes)).then_some(new))
                }
                Err(why) => reasons.extend((!reasons.contains(&why)).then_some(why)),
            }
        }
        let is_long = |candidate: &Candidate| candidate.changes.iter().map(Change::added_lines).sum::<usize>() > LONG;
        candidates.sort_by_cached_key(|candidate| (candidate.is_in_callers, is_long(candidate)));
        (candidates, reasons)
    }

    fn candidate(&self, case: Option<&Case<'a>>, draft: Draft<'a>) -> Result<Candidate, String> {
        if let Some(file) = draft.edits.files().find(|file| file.is_generated()) {
            return Err(format!("{}: the file is generated; change what it is made from", file.path));
        }
        let applied = draft.edits.applied().ok_or_else(|| format!("\"{}\" has edits that overlap", draft.title))?;
        let accesses = explain::accesses(self.code, self.observed, case.map(|case| &case.suspect));
        let is_wake_up = case.is_some_and(|case| Suspect::of_lost_wake_up(self.observed).as_ref() == Some(&case.suspect))
            && self.kind == FailureKind::LostWakeUp;
        let lost = is_wake_up.then(|| "The notification then comes before the wait, and is lost.".to_owned());
        let owners = case.iter().flat_map(|case| case.suspect.conflicts(self.observed)).flat_map(|conflict| conflict.accesses);
        let owners: Vec<&File> = owners.filter_map(|n| Some(self.code.token(*self.observed.accesses[n].stack.last()?)?.file)).collect();
        let is_in_callers = !owners.is_empty() && !draft.runs.is_empty() && draft.runs.iter().all(|run| !owners.contains(&run.file()));
        let warning = is_in_callers
            .then(|| "This changes the callers only: the code that makes these accesses is still unsafe for its other users.".to_owned());
        let sentences: Vec<String> = [explain::sentence(&accesses)].into_iter().chain(lost).chain(draft.sentences).chain(warning).collect();
        let extent: Vec<_> = draft.runs.iter().map(|run| (&run.file().path, run.bytes())).collect();
        Ok(Candidate {
            title: draft.title,
            explanation: sentences.join(" ").trim().to_owned(),
            accesses,
            is_in_callers,
            changes: applied.into_iter().map(|(file, new)| Change { path: file.path.clone(), old: file.text.clone(), new }).collect(),
            extent: (!extent.is_empty()).then(|| fnv1a(format!("{extent:?}").as_bytes())),
        })
    }
}

/// A mutex that is meant for the data comes first; then what needs no mutex; then another of the same class; then a new one.
fn first_choices<'a>(case: &Case<'a>) -> Vec<Result<Draft<'a>, String>> {
    let (idle, busy): (Vec<Mutex<'a>>, _) = Mutex::declared(case).into_iter().partition(|mutex| mutex.is_idle(case.code));
    let meant = Mutex::held(case).into_iter().chain(idle).map(|mutex| cover(case, &mutex, Extent::Races));
    let unlocked = [atomic::atomic, private::copy, private::thread_local, private::once, private::local];
    let others = busy.into_iter().filter(Mutex::is_field).take(1).map(|mutex| cover(case, &mutex, Extent::Races));
    let new = new::members(case, Extent::Races).into_iter().chain([new::global(case, Extent::Races)]);
    meant.chain(unlocked.iter().filter_map(|mechanism| mechanism(case)).map(Ok)).chain(others).chain(new).collect()
}

/// The same mutexes around more, or less.
fn last_choices<'a>(case: &Case<'a>) -> Vec<Result<Draft<'a>, String>> {
    let held = Mutex::held(case).into_iter().map(|mutex| cover(case, &mutex, Extent::Functions));
    let new = |extent| new::members(case, extent).into_iter().chain([new::global(case, extent)]);
    held.chain([Extent::Conflicts, Extent::Functions, Extent::Regions].into_iter().flat_map(new)).collect()
}
