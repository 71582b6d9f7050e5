//! The worker channel, by which one process runs several work units (*parts*) in turn. `atomfix` puts each into the control page and
//! announces it on a socket. That includes the first, if the worker was started ahead of time.
//!
//! A unit's result must not depend on the worker's earlier units. So `atomfix` reuses only a worker that has learned nothing beyond what a
//! fresh one would be told. The worker resets its memory, its set of dirty pages and the control page to their initial state.
//!
//! Not here: the page's counters, which `atomfix` resets (`page::OF_A_PART`).

use explorer::protocol::page::{Phase, Word};
use explorer::protocol::setup::Setup;

use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::prefix;
use crate::sys::call;

/// The line to `atomfix`.
pub(crate) struct Line {
    descriptor: i32,
}

/// What the page said before the first execution.
pub(crate) struct Begun {
    notes: u64,
    found: u64,
}

impl Begun {
    pub(crate) fn now() -> Self {
        Self { notes: control::get(Word::Notes), found: control::get(Word::FoundBytes) }
    }
}

impl Line {
    /// Opens the one that `atomfix` has for this process, if any. The program is to find the descriptor free.
    pub(crate) fn open() -> Option<Self> {
        let given = i32::try_from(control::get(Word::Line)).ok().filter(|&descriptor| descriptor > 0)?;
        let descriptor = call::duplicate(given);
        call::close(given);
        Some(Self { descriptor: descriptor.ok()? })
    }

    /// Waits for a part. `None` when there is none.
    pub(crate) fn wait(&self) -> Option<Setup> {
        control::set(Word::Phase, Phase::Waiting as u64);
        call::write(self.descriptor, &[0]);
        let told = call::read(self.descriptor, &mut [0]).is_ok_and(|bytes| bytes > 0);
        if told { control::setup() } else { None }
    }

    /// A part is done: waits for the next one, and makes ready for it.
    pub(crate) fn next(&self, engine: &Engine, begun: &Begun) -> Option<Setup> {
        let setup = self.wait()?;
        control::set(Word::Notes, begun.notes);
        control::set(Word::FoundBytes, begun.found);
        engine.recorder.borrow_mut().keep(0);
        prefix::forget(engine);
        if !engine.restorer.begin_again() {
            control::broken("memory can no longer be protected");
        }
        Some(setup)
    }
}
