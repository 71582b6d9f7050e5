//! What the runtime of property monitors (`runtime-rt/monitor`) asks of the gate. Its mutex and its wake-ups are modeled like the program's.

use alloc::string::String;
use core::ffi::c_char;
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use model::event::Range;
use model::pair::Rw;
use model::report::FailureKind;

use super::{export, threads};
use crate::engine::host::failure::Failed;
use crate::engine::points::endings::fail;
use crate::engine::runtime::instance::running;
use crate::gate::ask::{Ask, Until};
use crate::gate::model::Model;
use crate::gate::thread::Life;
use crate::sys::given;

fn range(word: &AtomicU32) -> Range {
    Range { address: word.as_ptr().addr() as u64, length: 4 }
}

export! {
    /// Whether the calling thread is explored.
    fn __atomfix_gate_monitor_controls() -> bool {
        running().is_some()
    }

    /// Waits while the word is 0. Returns whether the wait ended because no thread could run.
    fn __atomfix_gate_monitor_wait(signal: &AtomicU32) -> bool {
        let Some(engine) = running() else { return false };
        let (word, site) = (range(signal), engine.with_current(|fiber| fiber.last_site.get()));
        engine.point_at(site, Ask::FutexWait { word });
        if signal.load(Relaxed) != 0 {
            return false;
        }
        engine.model.borrow_mut().wait_at(engine.current(), word, Until::Forever);
        engine.point_at(site, Ask::FutexReturn { word, until: Until::Forever, bits: Model::HELD_BITS }) == 0 && signal.load(Relaxed) == 0
    }

    /// An atomic access to a word, as a step.
    fn __atomfix_gate_monitor_access(word: &AtomicU32, writes: bool) {
        if let Some(engine) = running() {
            engine.point_at(None, Ask::Access { range: range(word), rw: if writes { Rw::Update } else { Rw::Read }, atomic: true });
        }
    }

    /// A monitor has changed its state, which no hook sees: the thread is not in a spin loop.
    fn __atomfix_gate_monitor_progress() {
        if let Some(engine) = running() {
            engine.note_progress();
        }
    }

    /// Whether the thread with this identity lives; or, if there is a name, another thread with that name.
    fn __atomfix_gate_monitor_lives(name: *const c_char, identity: libc::pthread_t) -> bool {
        let Some(engine) = running() else { return false };
        let lives = |thread: usize| engine.model.borrow().threads[thread].life == Life::Alive;
        let identified = threads::owner(engine, identity).map(|thread| thread.index());
        let Some(name) = given::text(name) else { return identified.is_some_and(lives) };
        let fibers = engine.execution.fibers.borrow();
        let has_name = |thread: usize| fibers[thread].told.name.get().is_some_and(|own| own.bytes() == name.to_bytes_with_nul());
        (0..fibers.len()).any(|thread| Some(thread) != identified && lives(thread) && has_name(thread))
    }

    /// Ends the execution with a failure. The lines of the report are its location, its message and its details.
    fn __atomfix_gate_monitor_fail(is_deadlock: bool, report: *const c_char) {
        let Some(engine) = running() else { return };
        fail(engine, |_| {
            let report = given::text(report).unwrap_or_default().to_string_lossy();
            let mut lines = report.lines().map(String::from);
            let (location, message) = (lines.next(), lines.next().unwrap_or_default());
            let kind = if is_deadlock { FailureKind::DeadlockCondition } else { FailureKind::Assert };
            Failed { location, details: lines.map(Into::into).collect(), ..Failed::new(kind, Some(engine.current()), None, &message) }
        });
    }
}
