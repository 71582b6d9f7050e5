//! Holds that end before their regions: given up before a wait, or revoked to break a cycle or a spin.
//!
//! An injected lock must never be the cause of a deadlock, a livelock or a step limit, as it never is in production.

use alloc::vec::Vec;

use model::cause::Cause;
use model::ids::{Label, ThreadId};
use model::pair::Mode;

use crate::gate::ask::{Ask, ORDER_BITS};
use crate::gate::holds::{Hold, Kind, Lost};
use crate::gate::model::Model;
use crate::gate::thread::{Hope, Lap, Life, Way};

/// Steps for which a hold may keep another thread waiting. It stands for production's inspection interval, and is well below the default
/// step limit.
const PATIENCE: u16 = 4000;
/// How many yields use that up, as in production.
const YIELDS: u16 = 16;

impl Model {
    /// The thread spins: it is not enabled until another one changes something, and loses the holds that span its whole loop.
    ///
    /// If it holds a lock that it may release within the loop, it first goes on to there. Returns whether to call this at its next request too.
    pub(crate) fn goes_in_circle(&mut self, thread: ThreadId, hope: Hope, way: Way) -> bool {
        let (others, held) = (self.changes_by_others(thread), self.holds.of(thread).count());
        let may_stop = way == Way::Idle || !self.objects.holds_any(thread);
        let entry = &mut self.threads[thread.index()];
        let mut lap = match entry.lap.take() {
            Some(lap) if lap.others != others => return false,
            Some(lap) => Lap { start: lap.start.filter(|&start| start != entry.request), ..lap },
            None if may_stop => Lap { start: Some(entry.request), others, fewest: held, hope },
            None => return false,
        };
        if may_stop {
            lap.fewest = lap.fewest.min(held);
        }
        let stops = may_stop && (held == 0 || (lap.start.is_none() && held == lap.fewest));
        if stops {
            (entry.spinning_at, entry.hope) = (Some(others), lap.hope.max(hope));
            self.revoked += u64::from(self.holds.give_up(thread, Cause::Spinning));
            self.ready.remove(thread);
            self.dependent.insert(thread);
            self.changed = true;
        } else {
            entry.lap = Some(lap);
        }
        !stops
    }

    /// Once the thread is among the waiters of a condition: ends the holds that are taken again afterwards; whether there were any.
    pub(crate) fn suspend_holds(&mut self, thread: ThreadId) -> bool {
        let resumes = |hold: &Hold| hold.thread == thread && hold.kind == Kind::Resuming;
        let suspended = self.holds.holds.iter().rev().filter(|hold| resumes(hold));
        self.threads[thread.index()].suspended = suspended.map(|&hold| Hold { awaited: 0, ..hold }).collect();
        self.holds.end(resumes)
    }

    /// The thread wants a lock more strongly than it has it, and others are in the way: it starts afresh without.
    pub(crate) fn give_up_weaker(&mut self, thread: ThreadId, lock: u64) {
        if !self.holds.covers(thread, lock, Mode::U) {
            self.holds.end_tenure(thread, lock);
        }
    }

    /// Threads that injected locks keep waiting, any of which can be let in by taking the lock from others.
    pub(crate) fn kept_waiting(&self) -> Vec<ThreadId> {
        self.ids().filter(|&thread| self.blockers(thread).next().is_some() || self.awaited_order(thread).is_some()).collect()
    }

    /// The injected order that keeps a thread waiting.
    fn awaited_order(&self, thread: ThreadId) -> Option<u64> {
        let entry = &self.threads[thread.index()];
        match entry.request.ask {
            Ask::FutexReturn { word, bits: ORDER_BITS, .. } if entry.life == Life::Alive && !entry.woken => Some(word.address),
            _ => None,
        }
    }

    /// Those of them that wait, through a holder, for themselves.
    pub(crate) fn kept_in_cycle(&self) -> Vec<ThreadId> {
        let mut kept = self.kept_waiting();
        kept.retain(|&thread| self.verdict(thread, thread) == Cause::Cycle);
        kept
    }

    /// Takes the lock that a thread waits for from a holder on a cycle; if there is none, from everyone in its way.
    pub(crate) fn revoke_for(&mut self, thread: ThreadId) {
        if let Some(order) = self.awaited_order(thread) {
            self.leave_word(thread);
            self.wake(thread);
            self.changed = true;
            self.holds.lost.push(Lost { hold: Hold::new(thread, order, Mode::X, Label(0), 0), why: Cause::Timeout });
        }
        let why = |holder| if self.is_free(holder) { Cause::Spinning } else { self.verdict(holder, thread) };
        let mut verdicts: Vec<_> = self.blockers(thread).map(|(holder, lock)| (holder, lock, why(holder))).collect();
        if let Some(&on_cycle) = verdicts.iter().find(|&&(.., why)| why == Cause::Cycle) {
            verdicts = [on_cycle].into();
        }
        for (holder, lock, why) in verdicts {
            // The program's own hold of a mutex cannot be revoked, so the thread goes on without.
            if !self.holds.revoke(holder, lock, why)
                && let Ask::Take { hold, .. } = self.threads[thread.index()].request.ask
            {
                (self.threads[thread.index()].woken, self.changed) = (true, true);
                self.holds.lost.push(Lost { hold, why });
            }
        }
        self.revoked += 1;
    }

    /// Counts a step of `running` against the holds that keep others waiting, and returns a waiter that has waited too long.
    ///
    /// A holder that could run but is not scheduled is not at fault.
    pub(crate) fn out_of_patience(&mut self, running: ThreadId) -> Option<ThreadId> {
        let waits = self.kept_waiting().into_iter().flat_map(|waiter| self.blockers(waiter).map(move |blocker| (waiter, blocker)));
        let waits: Vec<_> = waits.filter(|&(_, (holder, _))| holder == running || !self.is_free(holder)).collect();
        let yields = self.threads[running.index()].request.ask == Ask::Yield;
        self.holds.holds.iter_mut().find_map(|hold| {
            let &(waiter, _) = waits.iter().find(|&&(_, blocker)| blocker == (hold.thread, hold.lock))?;
            hold.awaited = hold.awaited.saturating_add(if yields && hold.thread == running { PATIENCE / YIELDS } else { 1 });
            (hold.awaited >= PATIENCE).then_some(waiter)
        })
    }

    /// The holders whose injected lock or reservation the thread waits for, or whose mutex it is about to reserve, each with that lock.
    pub(crate) fn blockers(&self, thread: ThreadId) -> impl Iterator<Item = (ThreadId, u64)> {
        let entry = &self.threads[thread.index()];
        let wanted = match entry.request.ask {
            _ if entry.life != Life::Alive => None,
            Ask::Take { .. } if entry.woken => None,
            Ask::Acquire { hold } | Ask::Take { hold, .. } => Some((hold.lock, hold.mode)),
            Ask::Lock { .. } if entry.request.ask.has_time_limit() => None,
            Ask::Waiting { .. } if !entry.woken || entry.resumes() => None,
            Ask::Lock { lock: mutex, .. } | Ask::Waiting { mutex, .. } | Ask::Reacquire { mutex, .. } | Ask::Unreserved { mutex } => {
                Some((mutex.address, Mode::X))
            }
            _ => None,
        };
        let owner = if let Ask::Take { mutex, .. } = entry.request.ask { self.owner_of(mutex) } else { None };
        wanted
            .into_iter()
            .flat_map(move |(lock, mode)| self.holds.in_the_way(thread, lock, mode).chain(owner).map(move |holder| (holder, lock)))
    }

    /// Why a holder that cannot go on loses its lock to this thread, as `runtime-rt/lock` finds it out: it waits, directly or not, for
    /// the thread or for itself; for something unknown; or for threads of which none does.
    fn verdict(&self, holder: ThreadId, asking: ThreadId) -> Cause {
        let mut reached = alloc::vec![holder];
        let mut next = 0;
        let mut why = Cause::Timeout;
        while let Some(&from) = reached.get(next) {
            next += 1;
            let Some(needed) = self.needed(from) else {
                why = Cause::Blocked;
                continue;
            };
            if needed.iter().any(|&to| to == asking || to == holder) {
                return Cause::Cycle;
            }
            for to in needed {
                if !reached.contains(&to) {
                    reached.push(to);
                }
            }
        }
        why
    }

    /// Why a thread gives its injected locks up when it asks for what it asks for now, as `runtime-rt/lock` does: before calls that may
    /// wait for anybody, unless they turn out not to wait; and for a lock of the program whose owner waits for this very thread.
    pub(in crate::gate) fn gives_up(&self, thread: ThreadId) -> Option<Cause> {
        let (why, may_turn_out_free) = match self.threads[thread.index()].request.ask {
            Ask::WaitRelease { .. } => (Cause::Condition, false),
            Ask::BarrierArrive { .. } => (Cause::Meet, false),
            Ask::Sleep { .. } | Ask::AwaitSignal { .. } => (Cause::Sleep, false),
            Ask::Join { .. } | Ask::TimedJoin { .. } => (Cause::Join, true),
            Ask::SemWait { .. } | Ask::FutexReturn { .. } | Ask::OnceEnter { .. } => (Cause::Meet, true),
            Ask::Call { why, .. } => (why, true),
            Ask::Lock { .. } | Ask::ReadLock { .. } if self.verdict(thread, thread) == Cause::Cycle => (Cause::ProgramLock, true),
            _ => return None,
        };
        (!may_turn_out_free || !self.is_free(thread)).then_some(why)
    }
}
