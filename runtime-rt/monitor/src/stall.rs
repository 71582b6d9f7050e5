//! Blocks a thread whose event the monitors do not allow yet. Nothing signals that another thread has blocked, so waiting threads poll for
//! that, to grant events with a `thread_blocked` condition and to detect deadlocks. Under `atomfix check` the gate wakes one of them when
//! no thread can run.

use alloc::vec::Vec;
use core::sync::atomic::Ordering::Relaxed;
use core::time::Duration;

use monitors::specification::Threads;

use crate::lock::{self, Guard};
use crate::occurrence::Occurrence;
use crate::tasks::{self, Blocked, Tasks};
use crate::world::{Held, Wake, World, awaits_threads};
use crate::{host, sys};

/// The first pause of an event with `thread_blocked`. Each is a quarter longer than the last.
const SHORTEST: Duration = Duration::from_micros(100);
/// Deadlocks are looked for after a pause of this length without any event.
const LONGEST: Duration = Duration::from_millis(50);

/// Holds the calling thread, which was first held at `since`.
pub(crate) fn wait(guard: &mut Guard, held: &Held, since: &mut Option<Duration>) -> Wake {
    held.signal.store(0, Relaxed);
    guard.world().held.push(held.clone());
    let mut pause = if awaits_threads(&held.occurrences) { SHORTEST } else { LONGEST };
    loop {
        let is_late = match host::gate() {
            Some(gate) => {
                if guard.unlocked(|| (gate.wait)(held.signal)) {
                    resolve(guard.world(), &Others::Explored(gate));
                }
                false
            }
            None => sleep(guard, held, *since.get_or_insert_with(sys::now), pause),
        };
        let all = &mut guard.world().held;
        let Some(own) = all.iter().position(|other| other.identity == held.identity) else { return Wake::Allowed };
        if let Some(why) = all[own].woken.or(is_late.then_some(Wake::Timeout)) {
            all.remove(own);
            return why;
        }
        pause = LONGEST.min(pause + pause / 4);
    }
}

/// One pause of a real thread. Returns whether a timeout has passed.
fn sleep(guard: &mut Guard, held: &Held, since: Duration, pause: Duration) -> bool {
    let events = guard.world().events;
    guard.unlocked(|| sys::wait(held.signal, pause));
    if held.signal.load(Relaxed) != 0 {
        return false;
    }
    let world = guard.world();
    let asleep = world.held.iter().filter(|other| other.woken.is_none()).map(|other| other.identity.task);
    let others = Others::Real(Tasks { mutex: lock::address(), held: asleep.collect() });
    if pause == LONGEST && events == world.events && world.held.first().is_some_and(|first| first.identity == held.identity) {
        resolve(world, &others);
    } else if awaits_threads(&held.occurrences) {
        grant(world, &others);
    }
    world.obstacles(&held.occurrences).iter().filter_map(|(one, _)| one.property.timeout).any(|most| sys::now() >= since + most)
}

/// Grants an event, or else tells a held thread of a deadlock: one with a handler that has not had its chance, if there is one.
fn resolve(world: &mut World, others: &Others) {
    // First, or a thread could block just after it was found not to be.
    let is_stuck = world.held.iter().all(|held| held.woken.is_none()) && others.are_all(Blocked::Stuck);
    if grant(world, others) || !is_stuck {
        return;
    }
    let handler = world.held.clone().iter().position(|held| {
        held.handled != Some(world.events) && world.obstacles(&held.occurrences).iter().any(|(one, _)| one.property.on_deadlock.is_some())
    });
    world.held[handler.unwrap_or(0)].wake(Wake::Deadlock);
}

/// Wakes a thread whose `thread_blocked` holds; whether there was one. Those that wait for all other threads come last.
fn grant(world: &mut World, others: &Others) -> bool {
    let awaiting = |held: &Held| held.woken.is_none() && awaits_threads(&held.occurrences);
    let is_general = |(_, held): &(usize, Held)| held.occurrences.iter().any(|one| one.trigger.blocked == Some(Threads::Others));
    let (general, specific): (Vec<_>, Vec<_>) =
        world.held.iter().cloned().enumerate().filter(|(_, held)| awaiting(held)).partition(is_general);
    let granted = specific.into_iter().chain(general).find(|(_, held)| {
        world.trial(&held.occurrences).is_allowed() && held.occurrences.iter().all(|one| others.permit(world, held, one))
    });
    granted.inspect(|&(index, _)| world.held[index].wake(Wake::Granted)).is_some()
}

/// What is known of the other threads.
enum Others {
    Real(Tasks),
    /// All that live are blocked.
    Explored(&'static host::Gate),
}

impl Others {
    fn are_all(&self, least: Blocked) -> bool {
        match self {
            Self::Real(tasks) => tasks.are_all(least),
            Self::Explored(_) => true,
        }
    }

    /// Whether the threads that an event waits for are blocked.
    fn permit(&self, world: &World, held: &Held, Occurrence { trigger, .. }: &Occurrence) -> bool {
        let performer = |event: usize| world.performers[trigger.property][event].filter(|&thread| thread != held.identity);
        match (&trigger.blocked, self) {
            (None, _) => true,
            (Some(Threads::Others), _) => self.are_all(Blocked::Waiting),
            (Some(Threads::Named(name)), Self::Real(tasks)) => {
                tasks::named(name).any(|task| task != held.identity.task && tasks.is_waiting(task))
            }
            (Some(Threads::Named(name)), Self::Explored(gate)) => (gate.lives)([name, "\0"].concat().as_ptr().cast(), held.identity.handle),
            (Some(Threads::Performer(event)), Self::Real(tasks)) => performer(event.0).is_some_and(|thread| tasks.is_waiting(thread.task)),
            (Some(Threads::Performer(event)), Self::Explored(gate)) => {
                performer(event.0).is_some_and(|thread| (gate.lives)(core::ptr::null(), thread.handle))
            }
        }
    }
}
