//! The patches to try for a failure, in the order in which a maintainer would choose them.

use std::collections::BTreeSet;

use model::constraint::Constraint;
use model::ids::fnv1a;
use model::repair::Lock;
use model::report::FailureKind;

use crate::change::Change;
use crate::draft::{Case, Draft};
use crate::evidence::code::{Code, Point};
use crate::evidence::observed::{Access, Observed};
use crate::evidence::suspect::Suspect;
use crate::explain;
use crate::involved::Involved;
use crate::locks::cover::{Extent, cover};
use crate::locks::mutex::Mutex;
use crate::locks::{deadlock, new, skipped, unnamed, upgrade, widen};
use crate::mechanisms::{atomic, conditions, members, order, private, wake_ups, weak};
use crate::syntax::declarations::Variable;
use crate::syntax::file::File;
use crate::syntax::item::Item;
use crate::syntax::revert::reverted;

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
    /// Whether it locks in the callers of the file or class that makes the accesses, or over a callback. That hides every bug in the code
    /// called, helps no other caller, and costs parallelism.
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

    /// Whether the failure may be a thread that is never woken.
    fn is_waiting(&self) -> bool {
        matches!(self.kind, FailureKind::LostWakeUp | FailureKind::DeadlockCondition | FailureKind::DeadlockJoin)
    }

    fn suspects(&self) -> Vec<Suspect> {
        let wake_up = Suspect::of_lost_wake_up(self.observed).filter(|_| self.is_waiting());
        wake_up.into_iter().chain(Suspect::all(self.code, self.observed, self.repairs, self.constraints)).collect()
    }

    /// The accesses of the likeliest cause.
    #[must_use]
    pub fn accesses(&self) -> Vec<Involved> {
        let misuse = self.misuse().map(|access| Suspect::at(access.stack.last().copied()));
        explain::accesses(self.code, self.observed, misuse.or_else(|| self.suspects().into_iter().next()).as_ref())
    }

    /// The synchronization on an object that another thread had not yet made, or had destroyed, if that is the failure.
    fn misuse(&self) -> Option<&'a Access> {
        let mut racing = self.observed.failing_races().map(|(own, _)| own).filter(|own| own.sync.is_some());
        racing.next().filter(|_| self.kind == FailureKind::Misuse)
    }

    /// The faults that the source shows by itself, where the failure leads there.
    fn evident(&self) -> Vec<Draft<'a>> {
        let (code, observed) = (self.code, self.observed);
        if self.kind == FailureKind::DeadlockLock {
            return deadlock::break_cycle(code, observed);
        }
        let is_involved = |draft: &Draft<'a>| observed.involved().iter().any(|point| draft.about.contains(point));
        let mechanisms = [
            unnamed::name_guards,
            upgrade::upgrade,
            skipped::always_lock,
            weak::lock_once,
            widen::notify_under_lock,
            members::thread_last,
            widen::lock_earlier,
            widen::close_gap,
        ];
        let drafts = mechanisms.iter().filter_map(|mechanism| mechanism(code, observed));
        drafts.chain(private::reentrant(code, observed).filter(is_involved)).chain(conditions::wait_in_loop(code, observed)).collect()
    }

    /// The patches that change when something happens.
    fn moves(&self) -> Vec<Draft<'a>> {
        let mechanisms = [private::reentrant, order::join_earlier, order::start_later, conditions::update_in_notifier];
        let wake_ups = if self.is_waiting() { wake_ups::wake_up(self.code, self.observed) } else { Vec::new() };
        mechanisms.iter().filter_map(|mechanism| mechanism(self.code, self.observed)).chain(wake_ups).collect()
    }

    /// The patches, the best first; and for each mechanism that does not fit, the place and the reason.
    #[must_use]
    pub fn candidates(&self) -> (Vec<Candidate>, Vec<String>) {
        let (code, observed) = (self.code, self.observed);
        let cases = self.suspects().into_iter().map(|suspect| Case::new(code, observed, suspect));
        let cases: Vec<Case<'a>> = cases.flat_map(|case| case.leaner().into_iter().chain([case])).collect();
        let mut drafts: Vec<(Option<&Case<'a>>, Result<Draft<'a>, String>)> = Vec::new();
        drafts.extend(cases.iter().flat_map(|case| first_choices(case).into_iter().map(move |draft| (Some(case), draft))));
        let is_order = self.repairs.iter().any(|lock| !lock.order.is_empty()) || self.constraints.iter().all(Constraint::is_order);
        // If all accesses hold a mutex already, another is unlikely to help.
        let is_late = !is_order && self.misuse().is_none() && observed.failing_races().next().is_some();
        let first = drafts.iter().take_while(|(case, _)| is_late && case.is_some_and(|case| case.suspect == cases[0].suspect)).count();
        drafts.splice(first..first, self.moves().into_iter().map(|draft| (None, Ok(draft))));
        drafts.splice(..0, self.evident().into_iter().map(|draft| (None, Ok(draft))));
        drafts.extend(
            cases
                .iter()
                .filter(|case| case.spared.is_empty())
                .take(MOST_VARIED)
                .flat_map(|case| last_choices(case).into_iter().map(move |draft| (Some(case), draft))),
        );

        let (mut candidates, mut reasons) = (Vec::<(Candidate, bool)>::new(), Vec::new());
        for (case, draft) in drafts {
            let is_in_owner = draft.as_ref().is_ok_and(|draft| draft.is_in_owner);
            let variants = |draft: Draft<'a>| draft.variants().into_iter().map(|variant| self.candidate(case, variant)).collect();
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

    fn candidate(&self, case: Option<&Case<'a>>, draft: Draft<'a>) -> Result<Candidate, String> {
        if let Some(file) = draft.edits.files().find(|file| file.is_generated()) {
            return Err(format!("{}: the file is generated; change what it is made from", file.path));
        }
        let applied = draft.edits.applied().ok_or_else(|| format!("\"{}\" has edits that overlap", draft.title))?;
        let own = Suspect::at(draft.about.iter().copied());
        let is_shown = case.is_some()
            || self.observed.failing.iter().flat_map(|(conflict, _)| conflict.accesses).any(|n| own.is_end(self.observed, n));
        let accesses =
            if is_shown { explain::accesses(self.code, self.observed, Some(case.map_or(&own, |case| &case.suspect))) } else { Vec::new() };
        let is_wake_up = case.is_some_and(|case| Suspect::of_lost_wake_up(self.observed).as_ref() == Some(&case.suspect))
            && self.kind == FailureKind::LostWakeUp;
        let lost = is_wake_up.then(|| "The notification then comes before the wait, and is lost.".to_owned());
        let callee = case.and_then(|case| unpatched_callee(case, &draft));
        let is_last_resort = callee.is_some() || case.is_some_and(|case| is_broad(case, &draft));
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
    let is_client = |file: &File| file.is_test() || Item::uses(file, "main").iter().any(|name| name.function_name() == Some(*name));
    let called = stacks.iter().flat_map(|stack| stack.iter().skip_while(|token| !draft.runs.iter().any(|run| run.contains(**token))));
    called.map(|token| token.file).find(|file| !is_patched(file)).filter(|_| draft.runs.iter().all(|run| is_client(run.file())))
}

/// Whether a patch locks in a free function for a class's fields, or over a callback of a thread's own loop that leads to none of the accesses.
fn is_broad<'a>(case: &Case<'a>, draft: &Draft<'a>) -> bool {
    let (code, observed) = (case.code, case.observed);
    let is_private = |(variable, _): &(Variable<'a>, Item<'a>)| !variable.is_global() && !variable.is_public();
    let is_outside = draft.runs.iter().any(|run| run.first.class().is_none()) && case.variables.iter().any(is_private);
    let accesses = case.suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses);
    let frames: BTreeSet<Point> = accesses.flat_map(|n| observed.accesses[n].stack.iter().copied()).collect();
    let is_outermost = |call: Point| {
        observed.accesses.iter().any(|access| access.stack.iter().take(2).any(|at| at.0 == call.0) && !access.origin.is_empty())
    };
    is_outside || draft.runs.iter().filter_map(|&run| code.callback(run)).any(|call| !frames.contains(&call) && is_outermost(call))
}

/// A mutex that is meant for the data comes first; then what needs no mutex; then another of the same class, or of an
/// object that the data is part of; then a new one. If the accesses race under different mutexes, none is meant for the data
/// more than the other, and an atomic needs no order between them.
fn first_choices<'a>(case: &Case<'a>) -> Vec<Result<Draft<'a>, String>> {
    let mut declared = Mutex::declared(case);
    declared.sort_by_cached_key(|mutex| std::cmp::Reverse(mutex.sections_with_data(case)));
    let guarding = declared.first().filter(|mutex| mutex.sections_with_data(case) > 0).cloned();
    let (idle, busy): (Vec<Mutex<'a>>, _) = declared.into_iter().partition(|mutex| mutex.is_idle(case.code));
    let meant = Mutex::held(case).into_iter().chain(guarding).chain(idle).map(|mutex| cover(case, &mutex, Extent::Races));
    let unlocked = [atomic::atomic, private::copy, private::thread_local, private::once, private::local];
    let others = busy
        .into_iter()
        .filter(Mutex::is_field)
        .take(1)
        .chain(Mutex::of_owners(case).into_iter().take(1))
        .map(|mutex| cover(case, &mutex, Extent::Races));
    let new = new::members(case, Extent::Races).into_iter().chain(new::globals(case, Extent::Races));
    let observed = case.observed;
    let mut races = observed.conflicts.iter().filter(|conflict| !conflict.is_locked && case.suspect.has(observed, **conflict));
    let is_shared = |&n: &usize| observed.acquisitions[n].is_shared;
    let is_split = races.any(|race| race.accesses.iter().all(|&n| !observed.accesses[n].held.iter().all(is_shared)));
    let first = is_split.then(|| atomic::atomic(case)).flatten().map(Ok);
    first.into_iter().chain(meant).chain(unlocked.iter().filter_map(|mechanism| mechanism(case)).map(Ok)).chain(others).chain(new).collect()
}

/// The same mutexes around more, or less.
fn last_choices<'a>(case: &Case<'a>) -> Vec<Result<Draft<'a>, String>> {
    let held = Mutex::held(case).into_iter().map(|mutex| cover(case, &mutex, Extent::Functions));
    let new = |extent| new::members(case, extent).into_iter().chain(new::globals(case, extent));
    held.chain([Extent::Conflicts, Extent::Functions, Extent::Regions].into_iter().flat_map(new)).collect()
}
