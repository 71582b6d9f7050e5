//! Releases injected locks marked `model::abi::MODE_RESUMES` before a condition wait, and reacquires them afterwards in their original
//! order. The statistics do not count this as an early release.

use crate::block;
use crate::budget::tracking;
use crate::hand_over::{self, Note};
use crate::hooks::at_work;
use crate::protocol::enter::attempt;
use crate::protocol::hold::View;
use crate::protocol::leave::leave;
use crate::protocol::lock::{Attempt, Lock, Me, Request};
use crate::protocol::thread::MAX_HOLDS;
use crate::protocol::wait::Turn;
use crate::protocol::word::RESUMES;
use crate::sys::mutex::Mutex;

/// The suspended holds, newest first.
pub(crate) struct Suspended([Option<View>; MAX_HOLDS], Option<Note>);

impl Suspended {
    /// Releases this thread's holds that resume, before a wait with this mutex.
    pub(crate) fn release(me: Me, mutex: Mutex) -> Self {
        let (mut holds, mut note) = ([None; MAX_HOLDS], None);
        let now = me.thread.next_ticket();
        for place in &mut holds {
            let resuming = me.thread.entries().filter(|view| view.in_force && Lock::at(view.lock).word().has(RESUMES));
            *place = resuming.min_by_key(|view| (now.0.wrapping_sub(view.ticket.0), view.mode));
            let Some(view) = *place else { break };
            note.get_or_insert_with(|| Note::leave(me, mutex));
            let lock = Lock::at(view.lock);
            at_work(me, lock, || leave(me, lock, view));
        }
        Self(holds, note)
    }

    /// Takes them again, each lock's strongest first. Calls `before_waiting` whenever one is not free.
    pub(crate) fn take(self, me: Me, before_waiting: &mut dyn FnMut()) {
        let Some(note) = self.1 else { return };
        note.withdraw();
        for &View { lock, mode, origin, .. } in self.0.iter().rev().flatten() {
            let lock = Lock::at(lock);
            at_work(me, lock, || {
                tracking::ask(lock);
                if attempt(me, lock, Request { mode, origin, turn: Turn::Passes }) != Attempt::Done {
                    before_waiting();
                    block::acquire(me, lock, mode, origin);
                }
            });
        }
        hand_over::settle(me);
    }
}
