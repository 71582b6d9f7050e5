//! One operation of a trace, with what the analyses know about it.

use model::event::{EventKind, KindCode};
use model::locking::{LockKind, Locking};
use model::pair::Rw;
use model::trace::{Kind, Operation};

use super::locks::Lockset;

/// The place of an event in the observed order.
pub type EventId = usize;

/// The kinds of operations that the analyses tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Access(Rw),
    Free,
    Lock {
        shared: bool,
    },
    Unlock,
    /// Releases a mutex and waits on a condition.
    Wait,
    /// Is blocked until another thread wakes it.
    Waiting,
    Create,
    Join,
    Exit,
    ExitProcess,
    BarrierArrive,
    /// Any other operation on a synchronization object, or a system call.
    Other,
    /// Touches nothing that is shared.
    Local,
}

impl Action {
    /// For prediction. An injected lock is released by a record of its own, and a semaphore need not exclude anything.
    pub(super) fn of(kind: KindCode) -> Self {
        match (kind.locking(), kind.kind()) {
            (Some(Locking::Acquire { lock: LockKind::Mutex | LockKind::Injected, shared, .. }), _) => Self::Lock { shared },
            (Some(Locking::Release(LockKind::Mutex)), _) => Self::Unlock,
            (Some(Locking::Wait), _) => Self::Wait,
            (_, EventKind::Waiting) => Self::Waiting,
            (_, EventKind::Create { .. }) => Self::Create,
            (_, EventKind::Join { .. }) => Self::Join,
            (_, EventKind::Exit) => Self::Exit,
            (_, EventKind::ExitProcess) => Self::ExitProcess,
            (_, EventKind::BarrierArrive) => Self::BarrierArrive,
            (_, EventKind::Start | EventKind::Fail | EventKind::Yield | EventKind::Sleep) => Self::Local,
            (_, EventKind::BarrierLeave | EventKind::FutexReturn) => Self::Local,
            _ => kind.access().map_or(Self::Other, Self::Access),
        }
    }

    /// For the critical sections that the program's source shows.
    pub(super) fn in_program(kind: KindCode) -> Self {
        match kind.locking() {
            Some(Locking::Acquire { lock: LockKind::Injected, .. }) => Self::Other,
            Some(Locking::Acquire { lock: LockKind::Semaphore, shared, .. }) => Self::Lock { shared },
            Some(Locking::Release(LockKind::Semaphore)) => Self::Unlock,
            _ => Self::of(kind),
        }
    }
}

/// An operation or a call.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    /// Of a call, only the thread and the site count.
    pub operation: Operation,
    /// Whether it is a call, was performed or was pending.
    pub kind: Kind,
    /// The step of the schedule that it is part of, if the trace is a full one.
    pub step: u32,
    /// The activation that contains it, counted from 1 as they begin; 0 for none.
    pub activation: usize,
    pub(crate) action: Action,
    /// How often its thread has waited for another before. No unit of work spans a wait.
    pub(crate) epoch: u32,
    pub(super) clock: usize,
    /// The locks that its thread holds after it.
    pub(super) lockset: Lockset,
}

impl Event {
    /// The kind of its operation, to match on; `None` for a call.
    #[must_use]
    pub fn does(&self) -> Option<EventKind> {
        (self.kind != Kind::Call).then(|| self.operation.kind.kind())
    }

    pub(crate) fn thread(&self) -> usize {
        self.operation.thread.index()
    }

    /// Its addresses; none if it has no memory or object.
    pub(crate) fn bytes(&self) -> std::ops::Range<u64> {
        self.operation.range.map_or(0..0, |range| range.address..range.address + u64::from(range.length))
    }

    pub(crate) fn is_access(&self) -> bool {
        matches!(self.action, Action::Access(_) | Action::Free)
    }

    pub(crate) fn reads(&self) -> bool {
        matches!(self.action, Action::Access(Rw::Read | Rw::Update))
    }

    pub(crate) fn writes(&self) -> bool {
        matches!(self.action, Action::Access(Rw::Write | Rw::Update) | Action::Free)
    }

    /// Whether two accesses to the same memory are a data race if nothing orders them.
    pub(crate) fn may_race_with(&self, other: &Self) -> bool {
        let is_atomic = |event: &Self| event.operation.kind.word().starts_with("atomic");
        (self.writes() || other.writes()) && !(is_atomic(self) && is_atomic(other))
    }
}
