//! Wakes threads that a property monitor (`runtime-rt/monitor`) is delaying. They wait on a futex, and one is woken when no thread can run.

use model::ids::ThreadId;

use crate::gate::ask::Ask;
use crate::gate::model::Model;
use crate::gate::thread::{Life, Thread};

impl Model {
    /// The futex bitset by which such a wait is told from the program's own.
    pub(crate) const HELD_BITS: u32 = 0xa70f_3071;

    /// Wakes the first held thread, which then decides for all of them; whether there was one.
    pub(crate) fn wake_held(&mut self) -> bool {
        let is_held = |entry: &Thread| {
            entry.life == Life::Alive && !entry.woken && matches!(entry.request.ask, Ask::FutexReturn { bits: Self::HELD_BITS, .. })
        };
        let Some(thread) = self.threads.iter().position(is_held).map(ThreadId::new) else { return false };
        self.leave_word(thread);
        self.wake(thread);
        self.changed = true;
        true
    }
}
