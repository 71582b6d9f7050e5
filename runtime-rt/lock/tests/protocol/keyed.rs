//! Object locks and cycle detection under loom. Threads make a bounded number of attempts, since two can undo each other's for ever.

use std::sync::atomic::AtomicUsize;

use atomfix_rt_lock::protocol::atomic::{AtomicU32, Ordering};
use atomfix_rt_lock::protocol::cycle;
use atomfix_rt_lock::protocol::entry::{Blocker, Entry};
use atomfix_rt_lock::protocol::hold::{Bits, Index, Slot};
use atomfix_rt_lock::protocol::keyed::objects::{Objects, Outcome};
use atomfix_rt_lock::protocol::lock::Me;
use atomfix_rt_lock::protocol::scope::State;
use atomfix_rt_lock::protocol::short::{self, FIRST};
use model::pair::Mode::{self, R, X};

use super::{ORIGIN, World, leaked, world};

/// One thread's view of an execution.
#[derive(Clone, Copy)]
struct Actor {
    world: World,
    objects: Objects,
    me: Me,
}

/// What a thread does; it returns whether it succeeded.
type Body = fn(Actor) -> bool;

impl Actor {
    fn other(self, slot: u16) -> Self {
        Self { me: self.world.me(slot), ..self }
    }

    fn take(self, index: u32, line: usize, mode: Mode) -> bool {
        let (index, wanted) = (Index(index), Entry::object(line * 64, Bits::of(mode)));
        self.objects.enter(self.me, index, wanted) || (0..2).any(|_| self.objects.attempt(self.me, index, wanted) == Outcome::Taken)
    }

    fn region(self, index: u32, mode: Mode, inside: Body) -> bool {
        self.take(index, 0, mode) && {
            self.world.touch(mode);
            let result = inside(self);
            self.world.touch(mode);
            self.objects.release(self.me, Index(index));
            result
        }
    }

    /// As the hooks: the only scope, with one object. Returns whether the permit allowed it.
    fn short_region(self, mode: Mode) -> bool {
        let (Self { me, objects, world }, bits) = (self, Bits::of(mode));
        assert!(short::open(me, world.lock, bits, ORIGIN));
        let wanted = short::begin_object(me, world.lock, 0, bits).expect("its only scope");
        let is_held = objects.enter(me, FIRST, wanted);
        me.thread.scopes.commit(State::ONE_ENTRY);
        if is_held {
            world.touch(mode);
        }
        assert!(short::close(me, world.lock, ORIGIN));
        objects.release(me, FIRST);
        is_held
    }

    /// Stalls for the line with this thread's number, which that thread holds or is about to, and searches for a cycle.
    fn stall_for(self, slot: u16) -> bool {
        let blocker = Blocker { slot: Slot(slot), index: Index(0), entry: Entry::object(usize::from(slot) * 64, Bits::of(X)) };
        self.me.thread.stall.blocker.store(blocker.pack(), Ordering::Release);
        self.me.thread.stall.begin();
        cycle::through(self.world.domain, self.me.slot()).is_some()
    }
}

const READS: Body = |a| a.region(0, R, |_| true);
const WRITES: Body = |a| a.region(0, X, |_| true);
const UPGRADES: Body = |a| a.region(0, R, |a| a.region(1, X, |_| true));

/// Permits to start from: unused, owned, shared.
const STARTS: [Body; 3] = [|_| true, WRITES, |a| WRITES(a.other(1)) && READS(a)];

/// Returns the fewest and the most threads that succeeded in an execution.
fn explore<const N: usize>(prepare: Body, bodies: [Body; N]) -> (usize, usize) {
    let (fewest, most) = leaked((AtomicUsize::new(N), AtomicUsize::new(0)));
    let mut model = loom::model::Builder::new();
    model.preemption_bound = Some(2);
    model.check(move || {
        let world = world();
        let objects = Objects { permits: leaked(std::array::from_fn(|_| AtomicU32::new(0))), wake: |_, _| () };
        let first = Actor { world, objects, me: world.me(0) };
        assert!(prepare(first));
        let others: Vec<_> = (0..).zip(bodies).skip(1).map(|(slot, body)| loom::thread::spawn(move || body(first.other(slot)))).collect();
        let own = usize::from(bodies[0](first));
        let succeeded = own + others.into_iter().map(|other| usize::from(other.join().expect("no panic"))).sum::<usize>();
        fewest.fetch_min(succeeded, Ordering::Relaxed);
        most.fetch_max(succeeded, Ordering::Relaxed);
    });
    (fewest.load(Ordering::Relaxed), most.load(Ordering::Relaxed))
}

#[test]
fn conflicting_holds_of_an_object_exclude_each_other() {
    for start in STARTS {
        for bodies in [[WRITES, WRITES], [READS, WRITES], [WRITES, READS], [UPGRADES, READS], [UPGRADES, UPGRADES]] {
            assert_eq!(explore(start, bodies).1, 2);
        }
    }
}

#[test]
fn a_short_scope_keeps_its_object_while_its_permit_changes_hands() {
    for other in [READS, WRITES] {
        assert_eq!(explore(WRITES, [|a| a.short_region(X), other]).1, 2);
    }
    assert_eq!(explore(STARTS[2], [|a| a.short_region(R), WRITES]).1, 2);
}

#[test]
fn a_third_thread_can_take_over_a_closed_permit() {
    assert_eq!(explore(WRITES, [WRITES, WRITES, READS]).1, 3);
    assert_eq!(explore(STARTS[2], [READS, WRITES, READS]).1, 3);
}

#[test]
fn a_writer_that_also_reads_keeps_readers_out() {
    assert_eq!(explore(WRITES, [|a| a.region(1, X, READS), READS]).1, 2);
}

#[test]
fn readers_of_a_shared_object_never_fail() {
    assert_eq!(explore(STARTS[2], [READS, READS]), (2, 2));
}

#[test]
fn one_of_the_threads_that_close_a_cycle_finds_it() {
    assert_eq!(explore(|a| a.take(0, 0, X) && a.other(1).take(0, 1, X), [|a| a.stall_for(1), |a| a.stall_for(0)]), (1, 2));
}

#[test]
fn edges_of_different_times_are_no_cycle() {
    let releases_then_waits: Body = |a| {
        a.objects.release(a.me, Index(0));
        a.stall_for(0)
    };
    assert_eq!(explore(|a| a.take(0, 0, X) && a.other(1).take(0, 1, X), [|a| a.stall_for(1), releases_then_waits]), (0, 0));
}
