//! Taken mutexes under loom: the table of takers, and the end of the tracking. Each thread makes one attempt.

use std::sync::atomic::AtomicUsize;

use atomfix_rt_lock::protocol::activity::{Activity, LIVE};
use atomfix_rt_lock::protocol::atomic::{AtomicU32, AtomicU64, Ordering, fence_after_swap};
use atomfix_rt_lock::protocol::entry::Entry;
use atomfix_rt_lock::protocol::hold::{Bits, Index};
use atomfix_rt_lock::protocol::keyed::takers::Takers;
use atomfix_rt_lock::protocol::scope::State;
use atomfix_rt_lock::protocol::short::{self, FIRST};
use model::pair::Mode::X;

use super::{ORIGIN, World, leaked, world};

/// One thread's view of an execution.
#[derive(Clone, Copy)]
struct Actor {
    world: World,
    takers: Takers,
    activity: &'static Activity,
    mutex: &'static AtomicU32,
    slot: u16,
}

/// What a thread does; it returns whether it succeeded.
type Body = fn(Actor) -> bool;

/// As `interpose::take`.
fn reserving(a: Actor, inside: Body) -> bool {
    let me = a.world.me(a.slot);
    me.thread.scopes.cell(Index(0)).store(a.takers.wanted.0, Ordering::Release);
    me.thread.scopes.commit(State::ONE_ENTRY);
    let is_shown = a.takers.enter(me) || a.takers.join(me).is_none();
    ask(a);
    let result = is_shown && inside(a);
    me.thread.scopes.commit(State::IDLE);
    me.thread.scopes.cell(Index(0)).store(0, Ordering::Release);
    result
}

fn ask(a: Actor) {
    if !a.activity.is_fresh() {
        a.activity.refresh();
    }
}

/// The reservation of another thread.
fn is_reserved(a: Actor) -> bool {
    a.takers.find(a.world.domain, Some(a.world.me(a.slot).slot())).is_some()
}

fn writes(a: Actor) -> bool {
    a.world.touch(X);
    true
}

fn takes(a: Actor) -> bool {
    reserving(a, |a| a.mutex.load(Ordering::Acquire) == 0 && !is_reserved(a) && writes(a))
}

/// The common case of a scope and its take, which gives up where the hook would go on.
fn takes_shortly(a: Actor) -> bool {
    let (me, lock, mode) = (a.world.me(a.slot), a.world.lock, Bits::of(X));
    assert!(short::open(me, lock, mode, ORIGIN));
    short::reserve(me, lock, State::ONE_SCOPE, a.takers.wanted);
    let result = a.takers.enter(me)
        && a.activity.is_fresh()
        && a.mutex.load(Ordering::Acquire) == 0
        && !a.takers.may_exist(Some(me.slot()))
        && writes(a);
    assert!(short::close(me, lock, ORIGIN));
    me.thread.scopes.cell(FIRST).store(0, Ordering::Release);
    result
}

fn takes_another_of_the_cell(a: Actor) -> bool {
    reserving(Actor { takers: Takers { wanted: Entry::reservation(8), ..a.takers }, ..a }, |_| true)
}

/// As `interpose::mutex`.
fn locks(a: Actor) -> bool {
    assert_eq!(a.mutex.swap(1, Ordering::SeqCst), 0, "only one thread locks");
    fence_after_swap();
    let result = (a.activity.word() & LIVE == 0 || !is_reserved(a)) && writes(a);
    a.mutex.swap(0, Ordering::Release);
    result
}

fn ends_tracking(a: Actor) -> bool {
    a.activity.fade();
    a.activity.end(a.world.domain, || true);
    a.activity.word() & LIVE == 0
}

/// As a split critical section: locks, reserves the mutex as it unlocks, and uses the data afterwards.
fn keeps(a: Actor) -> bool {
    let me = a.world.me(a.slot);
    assert_eq!(a.mutex.swap(1, Ordering::SeqCst), 0, "only one thread locks");
    fence_after_swap();
    let is_kept = !is_reserved(a);
    if is_kept {
        me.thread.scopes.cell(FIRST).store(a.takers.wanted.0, Ordering::Release);
        a.takers.keep(me);
    }
    a.mutex.swap(0, Ordering::Release);
    let result = is_kept && writes(a);
    me.thread.scopes.cell(FIRST).store(0, Ordering::Release);
    result
}

const STARTS: [Body; 3] = [|_| true, takes, |a| takes(a) && ends_tracking(a)];

/// In some execution all threads must succeed.
fn explore<const N: usize>(prepare: Body, bodies: [Body; N]) {
    let most = leaked(AtomicUsize::new(0));
    let mut model = loom::model::Builder::new();
    model.preemption_bound = Some(2);
    model.check(move || {
        let takers = Takers { cell: leaked(AtomicU64::new(0)), wanted: Entry::reservation(0) };
        let first = Actor { world: world(), takers, activity: leaked(Activity::new()), mutex: leaked(AtomicU32::new(0)), slot: 0 };
        assert!(prepare(first));
        let others: Vec<_> =
            (0..).zip(bodies).skip(1).map(|(slot, body)| loom::thread::spawn(move || body(Actor { slot, ..first }))).collect();
        let own = usize::from(bodies[0](first));
        most.fetch_max(
            own + others.into_iter().map(|other| usize::from(other.join().expect("no panic"))).sum::<usize>(),
            Ordering::Relaxed,
        );
    });
    assert_eq!(most.load(Ordering::Relaxed), N);
}

#[test]
fn a_taker_excludes_lockers_and_other_takers() {
    for start in STARTS {
        explore(start, [|a| takes(a) && takes(a), |a| locks(a) && locks(a)]);
        explore(start, [|a| takes(a) && takes(a), takes]);
    }
}

#[test]
fn a_third_thread_in_the_cell_hides_no_taker() {
    explore(takes, [takes, locks, takes]);
    explore(takes, [takes, locks, takes_another_of_the_cell]);
}

#[test]
fn the_tracking_does_not_end_over_a_take() {
    for start in STARTS {
        explore(start, [takes, |a| ends_tracking(a) && locks(a)]);
    }
    explore(takes, [takes, ends_tracking, locks]);
}

#[test]
fn a_short_take_excludes_lockers_and_other_takers() {
    explore(takes, [|a| takes_shortly(a) && (takes_shortly(a) || takes(a)), |a| locks(a) && locks(a)]);
    explore(takes, [|a| takes_shortly(a) && (takes_shortly(a) || takes(a)), takes]);
    explore(takes, [takes_shortly, |a| ends_tracking(a) && locks(a)]);
}

#[test]
fn a_mutex_that_its_owner_keeps_is_not_taken() {
    for start in STARTS {
        explore(start, [takes, keeps]);
    }
    explore(takes, [takes_shortly, keeps]);
}
