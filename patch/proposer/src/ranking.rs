//! The table of mechanisms, in the order in which a maintainer would choose them.

use model::report::FailureKind;

use crate::draft::{Case, Draft};
use crate::locks::cover::{Extent, cover};
use crate::locks::mutex::Mutex;
use crate::locks::new;
use crate::mechanisms::{atomic, conditions, loads, members, order, private, teardown, wake_ups, weak};
use crate::sections::{cancel, deadlock, leaks, retest, stale, unnamed, upgrade, widen};
use crate::twins::both_forms;

/// So many guesses are also tried with wider and narrower sections.
const MOST_VARIED: usize = 2;

/// A patch, or why a mechanism does not fit.
pub(crate) type Proposal<'a> = Result<Draft<'a>, String>;

/// What the mechanisms are asked about.
pub(crate) struct Failure<'f, 'a> {
    pub(crate) kind: FailureKind,
    /// Whether a data race is its likely cause, and no wrong order.
    pub(crate) is_race: bool,
    /// The executions, without a guess.
    pub(crate) whole: Case<'a>,
    /// The likeliest first.
    pub(crate) guesses: &'f [Case<'a>],
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A fault that the source shows by itself.
    Evident,
    /// As `Guess`, for the likeliest cause of a data race.
    Likeliest,
    /// A change of when something happens.
    Timing,
    /// A repair of some conflicting accesses.
    Guess,
    /// A repair that leaves the sections as they are, where a longer one would be simpler.
    Narrow,
    /// The mutexes of `Guess` around more, or less.
    Varied,
}

struct Mechanism {
    rank: Rank,
    applies: fn(FailureKind) -> bool,
    propose: for<'a> fn(&Case<'a>) -> Vec<Proposal<'a>>,
}

const fn row(rank: Rank, applies: fn(FailureKind) -> bool, propose: for<'a> fn(&Case<'a>) -> Vec<Proposal<'a>>) -> Mechanism {
    Mechanism { rank, applies, propose }
}

const MECHANISMS: &[Mechanism] = &[
    row(Rank::Evident, is_stuck, |case| all(leaks::unlock(case.code, case.observed))),
    row(Rank::Evident, is_cycle, |case| all(deadlock::break_cycle(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(unnamed::name_guards(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(upgrade::upgrade(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, weak::lock_once))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, teardown::stop_in_derived))),
    row(Rank::Evident, is_no_cycle, |case| all(widen::notify_under_lock(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(members::thread_last(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(widen::lock_earlier(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(widen::close_gap(case.code, case.observed))),
    row(Rank::Evident, is_no_cycle, |case| all(private::reentrant(case.code, case.observed).filter(|own| is_involved(case, own)))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, conditions::wait_in_loop))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, loads::load_after_check))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, stale::copy_before_unlock).filter(|own| own.is_around_callback))),
    row(Rank::Evident, is_no_cycle, |case| all(both_forms(case, retest::test_again).filter(|own| own.is_around_callback))),
    row(Rank::Evident, is_no_cycle, |case| cancel::wait_for_callback(case).into_iter().collect()),
    row(Rank::Timing, any, |case| all(private::reentrant(case.code, case.observed))),
    row(Rank::Timing, any, |case| all(order::join_earlier(case.code, case.observed))),
    row(Rank::Timing, any, |case| all(order::start_later(case.code, case.observed))),
    row(Rank::Timing, is_waiting, |case| all(both_forms(case, wake_ups::wake_up))),
    row(Rank::Guess, any, |case| all(is_split(case).then(|| atomic::atomic(case)).flatten())),
    row(Rank::Guess, any, |case| covers(case, meant(case))),
    row(Rank::Guess, any, |case| all(atomic::atomic(case))),
    row(Rank::Guess, any, |case| all(private::local(case))),
    row(Rank::Guess, any, |case| covers(case, nearby(case))),
    row(Rank::Guess, any, |case| new_mutexes(case, Extent::Races)),
    row(Rank::Guess, any, |case| if meets_callback(case) { new::members(case, Extent::Uses) } else { Vec::new() }),
    row(Rank::Narrow, is_no_cycle, |case| all(both_forms(case, stale::copy_before_unlock))),
    row(Rank::Narrow, is_no_cycle, |case| all(both_forms(case, retest::test_again))),
    row(Rank::Varied, any, |case| Mutex::held(case).iter().map(|mutex| cover(case, mutex, Extent::Functions)).collect()),
    row(Rank::Varied, any, |case| new_mutexes(case, Extent::Conflicts)),
    row(Rank::Varied, any, |case| new_mutexes(case, Extent::Functions)),
    row(Rank::Varied, any, |case| new_mutexes(case, Extent::Regions)),
];

/// The proposals by rank, then by guess, then by row. Each comes with the guess that it is for. No mechanism starts once `is_over`.
pub(crate) fn ranked<'f, 'a>(failure: &Failure<'f, 'a>, is_over: &dyn Fn() -> bool) -> Vec<(Option<&'f Case<'a>>, Proposal<'a>)> {
    let mut found = Vec::new();
    for &Mechanism { rank, propose, .. } in MECHANISMS.iter().filter(|mechanism| (mechanism.applies)(failure.kind)) {
        let propose = |case: &Case<'a>| if is_over() { Vec::new() } else { propose(case) };
        let guesses = failure.guesses.iter().enumerate();
        let guesses: Vec<(usize, &Case<'a>)> = match rank {
            Rank::Guess => guesses.collect(),
            Rank::Varied => guesses.filter(|(_, case)| case.spared.is_empty()).take(MOST_VARIED).collect(),
            _ => {
                found.extend(propose(&failure.whole).into_iter().map(|proposal| ((rank, 0), None, proposal)));
                continue;
            }
        };
        for (n, case) in guesses {
            let is_likeliest = rank == Rank::Guess && failure.is_race && case.suspect == failure.guesses[0].suspect;
            let rank = if is_likeliest { Rank::Likeliest } else { rank };
            found.extend(propose(case).into_iter().map(|proposal| ((rank, n), Some(case), proposal)));
        }
    }
    found.sort_by_key(|(order, ..)| *order);
    found.into_iter().map(|(_, case, proposal)| (case, proposal)).collect()
}

/// Whether a failure may be a thread that is never woken. It is a livelock if another polls for that thread.
pub(crate) fn is_waiting(kind: FailureKind) -> bool {
    matches!(kind, FailureKind::LostWakeUp | FailureKind::DeadlockCondition | FailureKind::DeadlockJoin | FailureKind::Livelock)
}

/// Whether it may be a thread that never gets a mutex, or that ends with one.
fn is_stuck(kind: FailureKind) -> bool {
    matches!(kind, FailureKind::DeadlockLock | FailureKind::DeadlockSelf | FailureKind::DeadlockJoin | FailureKind::Misuse)
}

fn is_cycle(kind: FailureKind) -> bool {
    kind == FailureKind::DeadlockLock
}

fn is_no_cycle(kind: FailureKind) -> bool {
    !is_cycle(kind)
}

fn any(_: FailureKind) -> bool {
    true
}

fn all<'a>(drafts: impl IntoIterator<Item = Draft<'a>>) -> Vec<Proposal<'a>> {
    drafts.into_iter().map(Ok).collect()
}

fn is_involved(case: &Case<'_>, draft: &Draft<'_>) -> bool {
    case.observed.involved().iter().any(|point| draft.about.contains(point))
}

/// Whether accesses race under different mutexes. None is then meant for the data more than the other, and an atomic needs no order.
fn is_split(case: &Case<'_>) -> bool {
    let observed = case.observed;
    let mut races = observed.conflicts.iter().filter(|conflict| !conflict.is_locked && case.suspect.has(observed, **conflict));
    races.any(|race| race.accesses.iter().all(|&n| !observed.accesses[n].held.iter().all(|&own| observed.acquisitions[own].is_shared)))
}

/// Whether a statement that uses the data calls foreign code.
fn meets_callback(case: &Case<'_>) -> bool {
    let mut statements =
        case.variables.iter().flat_map(|(variable, _)| variable.uses(case.code.sources)).filter_map(|named| named.statement());
    statements.any(|statement| case.code.calls_foreign(statement.into()))
}

/// The mutexes that some accesses hold, the one whose sections name the data most often, and those that nothing takes.
fn meant<'a>(case: &Case<'a>) -> Vec<Mutex<'a>> {
    let declared = by_use(case);
    let guarding = declared.first().filter(|mutex| mutex.sections_with_data(case) > 0).cloned();
    Mutex::held(case).into_iter().chain(guarding).chain(declared.into_iter().filter(|mutex| mutex.is_idle(case.code))).collect()
}

/// Another mutex of the same class, and one of an object that the data is part of.
fn nearby<'a>(case: &Case<'a>) -> Vec<Mutex<'a>> {
    let busy = by_use(case).into_iter().find(|mutex| mutex.is_field() && !mutex.is_idle(case.code));
    busy.into_iter().chain(Mutex::of_owners(case).into_iter().take(1)).collect()
}

fn by_use<'a>(case: &Case<'a>) -> Vec<Mutex<'a>> {
    let mut declared = Mutex::declared(case);
    declared.sort_by_cached_key(|mutex| std::cmp::Reverse(mutex.sections_with_data(case)));
    declared
}

fn covers<'a>(case: &Case<'a>, mutexes: Vec<Mutex<'a>>) -> Vec<Proposal<'a>> {
    let extents = [Some(Extent::Races), meets_callback(case).then_some(Extent::Uses)];
    mutexes.iter().flat_map(|mutex| extents.into_iter().flatten().map(|extent| cover(case, mutex, extent))).collect()
}

fn new_mutexes<'a>(case: &Case<'a>, extent: Extent) -> Vec<Proposal<'a>> {
    new::members(case, extent).into_iter().chain(new::globals(case, extent)).collect()
}
