//! What the engine keeps for a server whose recorded clients it plays.

use alloc::vec::Vec;
use core::cell::{Cell, OnceCell, RefCell};

use model::event::Range;
use traffic::plan::Plan;
use traffic::recording::Recording;
use traffic::search::{Answers, Search};

use super::fiber::Fiber;
use super::habits::Habit;
use super::instance::Engine;
use super::lifetimes::Before;
use crate::engine::kernel::timers::Timers;
use crate::engine::peers::player::Player;
use crate::engine::undo::channels::Channels;
use crate::gate::model::Model;

#[derive(Default)]
pub(crate) struct Served {
    pub(crate) recording: Cell<Option<&'static Recording>>,
    /// That of the current execution, or of the last.
    pub(crate) plan: Cell<Plan>,
    /// Whether the running thread goes on until it waits, so that its accesses and locks need no steps.
    pub(crate) is_serial: Cell<bool>,
    /// The steps of the schedule that is replayed.
    pub(crate) replayed: Cell<u64>,
    pub(crate) player: RefCell<Player>,
    /// The inodes of the pipes and sockets that the process had before `main`.
    pub(crate) inherited: RefCell<Vec<u64>>,
    /// Those of the last execution.
    pub(crate) answers: Cell<Option<Answers>>,
    pub(crate) snapshot: OnceCell<Snapshot>,
    pub(crate) search: RefCell<Option<Search<'static>>>,
}

/// The engine's state when the server has started. Executions are forked from the process of that moment.
pub(crate) struct Snapshot {
    pub(crate) model: Model,
    pub(crate) fibers: Vec<Fiber>,
    pub(crate) lifetimes: Before,
    pub(crate) timers: Timers,
    pub(crate) entropy: u64,
    /// Memory that streams were given.
    pub(crate) given: Vec<Range>,
    pub(crate) player: Player,
    pub(crate) channels: Channels,
}

impl Engine {
    /// Whether it plays the clients of a server.
    #[inline]
    pub(crate) fn serves(&self) -> bool {
        self.served.recording.get().is_some()
    }

    /// Whether a signal or a cancellation can end a wait. A server's threads take them only at calls that may wait, and without a step.
    #[inline]
    pub(crate) fn may_interrupt(&self) -> bool {
        self.points.habits.has(Habit::Interrupts) || self.serves()
    }
}
