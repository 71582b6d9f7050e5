//! Waiting for a lock: spin a little, then park, and inspect the holders from time to time.
//!
//! A waiter that is blocked only by earlier waiters may jump the queue after one inspection interval, or as soon as a holder waits for it.
//!
//! Not here: cycles (`deadlock`), and when a holder loses its lock (`inspect`).

use model::pair::Mode;

use crate::budget::meetings::{self, Delay};
use crate::budget::stalls;
use crate::inspect::MOMENT;
use crate::protocol::atomic::{Ordering, fence};
use crate::protocol::enter::attempt;
use crate::protocol::graph::{Fate, fate};
use crate::protocol::hold::Origin;
use crate::protocol::leave::{Keep, abandon, disown};
use crate::protocol::lock::{Attempt, Cause, Lock, Me, Obstacle, Request, obstructors, tenure};
use crate::protocol::thread::LOOKING;
use crate::protocol::wait::{self, Order, Patience, Stamp, Turn, Waiting};
use crate::protocol::word::{FAIR, OFF, WAITERS};
use crate::revoke::revoke;
use crate::sys::clock::now;
use crate::turns::Conflict;
use crate::{deadlock, events, inspect, lobby, options};

/// Rounds of spinning, at most: some microseconds in all.
const SPIN_MOST: u32 = 24;
/// Rounds of a pause after which stores of other processors have arrived: a microsecond or so.
const DRAIN: u32 = 25;

/// Enters, whatever it takes, unless the lock steps back meanwhile, or is a precaution that has waited enough.
#[cold]
pub fn acquire(me: Me, lock: &Lock, mode: Mode, origin: Origin) {
    if lock.word().has(OFF) {
        return;
    }
    let order = if me.thread.can_block_others() { Order::Free } else { Order::Bound };
    let turn = if order == Order::Bound { Turn::Last } else { Turn::Passes };
    let (request, mut conflict, mut delay) = (Request { mode, origin, turn }, Conflict::default(), Delay::default());
    delay.at_lock(me, lock, request);
    meetings::waiting(lock, &mut || {
        conflict.give_way(me);
        if !spin(me, lock, request) {
            queue(me, lock, request, order, &mut delay);
            lobby::call_next(lock);
        }
    });
    delay.look(me);
}

#[inline(never)]
fn queue(me: Me, lock: &Lock, request: Request, order: Order, delay: &mut Delay) {
    if order == Order::Bound && meetings::limit(lock).is_none() && lobby::pass(me, lock, request) {
        return;
    }
    let stamp = Stamp(lock.stamp.fetch_add(1, Ordering::Relaxed));
    let turn = if order == Order::Bound { Turn::After(stamp) } else { Turn::Passes };
    let waiting = Waiting { lock: lock.address(), mode: request.mode, order, stamp, patience: Patience::Fresh };
    park(me, lock, Request { turn, ..request }, waiting, delay);
}

/// Tries for a short while. How long is the average of what was enough lately, as in glibc's adaptive mutex.
/// Each round has one more pause, since each look takes the lock's cache line from its holder.
fn spin(me: Me, lock: &Lock, request: Request) -> bool {
    let average = u32::from(lock.spin.load(Ordering::Relaxed));
    let limit = SPIN_MOST.min(average * 2 + 10);
    let mut rounds = 0;
    let entered = loop {
        if rounds == limit {
            break false;
        }
        rounds += 1;
        (0..rounds).for_each(|_| core::hint::spin_loop());
        let word = lock.word();
        let closed = if request.mode == Mode::R { word.bars_readers() } else { !word.is_open() };
        let mine = word.owner() == Some(me.slot());
        if (!closed || mine) && attempt(me, lock, request) == Attempt::Done {
            break true;
        }
    };
    lock.spin.store(u16::try_from((average * 7 + rounds) / 8).unwrap_or(u16::MAX), Ordering::Relaxed);
    entered
}

fn park(me: Me, lock: &Lock, mut request: Request, mut waiting: Waiting, delay: &mut Delay) {
    let shown = me.domain.waiting(me.slot());
    let began = now();
    let mut obstacle = Obstacle::Holders;
    loop {
        me.thread.park.store(LOOKING, Ordering::SeqCst);
        shown.store(waiting.pack(), Ordering::SeqCst);
        let flags = if waiting.patience == Patience::Overdue { WAITERS | FAIR } else { WAITERS };
        lock.set(flags);
        fence(Ordering::SeqCst);
        for look in 0..2 {
            match attempt(me, lock, request) {
                Attempt::Done => return wait::end(me, lock),
                Attempt::Wait(now) => obstacle = now,
            }
            if look == 1 || lock.word().exclusive().is_some() && lock.word().owner() != Some(me.slot()) {
                // Its release changes the word, and so sees the flag.
                break;
            }
            // Readers leave without a fence: one whose last store is still on its way does not see the flag, and seems to be inside.
            // A pause is enough for that, and where it is not, this thread looks again after a moment.
            (0..DRAIN).for_each(|_| core::hint::spin_loop());
        }
        delay.at_lock(me, lock, request);
        if delay.is_too_long(me, lock, began) {
            events::note(lock, Some(request.origin.label), Cause::Timeout);
            return abandon(me, lock);
        }
        if stalls::skips(lock, request.origin.label) {
            return abandon(me, lock);
        }
        if obstacle == Obstacle::Queue && (now().since(began) >= options::inspection() || is_needed_by_a_holder(me, lock)) {
            if now().since(began) >= options::inspection() {
                wait::forget_earlier(me, lock, waiting.stamp);
            }
            request.turn = Turn::Passes;
            waiting.order = Order::Free;
            continue;
        }
        if waiting.patience == Patience::Overdue {
            inspect_holders(me, lock, request.mode, delay);
        }
        deadlock::park(me, &me.thread.park, LOOKING, meetings::limit(lock).map_or(MOMENT, |all| all.since(now().since(began)).min(MOMENT)));
        if now().since(began) >= MOMENT {
            waiting.patience = Patience::Overdue;
        }
    }
}

/// Whether a holder seems to wait for this thread. A wrong yes only lets this thread jump the queue.
fn is_needed_by_a_holder(me: Me, lock: &Lock) -> bool {
    obstructors(me.domain, lock, me.slot(), Mode::X).any(|holder| fate(me.domain, holder.slot, me.slot()) == Fate::Cycle)
}

fn inspect_holders(me: Me, lock: &Lock, mode: Mode, delay: &mut Delay) {
    let word = lock.word();
    if word.owner() == Some(me.slot()) && tenure(me, lock).is_none() {
        // A signal handler runs this, and interrupted its thread between two steps of leaving.
        disown(me, lock, word.ticket(), Keep::Readers);
    }
    for holder in obstructors(me.domain, lock, me.slot(), mode) {
        if let Some(cause) = inspect::holder(me, lock, holder) {
            revoke(me.domain, lock, holder, cause);
            delay.cut_short(me);
        }
    }
}
