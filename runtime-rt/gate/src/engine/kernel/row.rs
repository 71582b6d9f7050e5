//! The columns of the table of system calls. A bare `usize` in a column is the index of an argument.

use explorer::protocol::page::Note;
use model::cause::Cause;

use super::call::Call;
use crate::sys::ipc::Kind;
use crate::sys::time::Fraction;

/// What a call does.
#[derive(Clone, Copy)]
pub(crate) struct Row {
    pub(crate) order: Order,
    pub(crate) waits: Waits,
    pub(crate) effect: Effect,
    pub(crate) undo: Undo,
    pub(crate) caveat: Caveat,
    /// Whether a cancelled thread ends in it, whether it waits or not.
    pub(crate) is_cancellable: bool,
    /// The arguments that name a process or a thread.
    pub(crate) ids: &'static [usize],
    /// The reason that is shown if it makes the search fork.
    pub(crate) reason: &'static str,
}

/// How it is ordered with what other threads do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    /// It is a scheduling point, in conflict with all others of its kind.
    Step,
    /// It takes away, replaces or protects the memory that its first two arguments name: a write to all of that.
    Pages,
    /// No other thread sees or changes it; or it is answered without the kernel, may return elsewhere, or is the engine's to send.
    Unseen,
}

/// What it may wait for.
#[derive(Clone, Copy)]
pub(crate) enum Waits {
    Never,
    /// That its descriptor is readable: how much it reads under `MSG_WAITALL`, and its flags.
    Input(Pieces, Option<usize>),
    /// That its descriptor is writable: how much it writes, and its flags.
    Room(Pieces, Option<usize>),
    /// This event of a POSIX message queue.
    Message(i16),
    /// One of several descriptors.
    Any(Among, Limit, Mask),
    /// A child, as `wait4` names it.
    Child,
    /// A child, as `waitid` does.
    ChildById,
    /// A lock of `flock`.
    FileLock,
    /// A lock of `fcntl`.
    RecordLock,
    /// A named pipe's other end. Its flags follow its path.
    OtherEnd(usize),
    /// Pipes: its flags.
    Splice(usize),
    /// A queue of System V: its flags, and its error where it would wait.
    Queue(usize, i32),
    /// Semaphores of System V: its time limit.
    Semaphores(Option<usize>),
    Connection,
}

/// Whether a call is over when only a part was transferred.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pieces {
    /// It goes on until all is.
    All,
    /// The same, with several buffers.
    AllBuffers,
    /// It is.
    Any,
}

/// How a call names several descriptors.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Among {
    List,
    Sets,
    Epoll,
}

/// The time limit of a call.
#[derive(Clone, Copy)]
pub(crate) enum Limit {
    /// Negative: none.
    Milliseconds(usize),
    /// Null: none.
    Pointer(usize, Fraction),
}

/// The signal mask that a call waits with.
#[derive(Clone, Copy)]
pub(crate) enum Mask {
    /// The thread's.
    Same,
    At(usize),
    /// The argument points to its address.
    Behind(usize),
}

/// What it does to descriptors and other objects of the kernel. The first argument names the one that it works on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    None,
    /// It hands nothing over.
    Uses,
    Sends,
    Receives,
    /// `epoll_ctl`, whose third argument is a descriptor too.
    Registers,
    /// It orders threads by a lock of a file, or by a semaphore or queue of System V.
    Synchronizes,
    OpensFile,
    MakesCounter,
    MakesSet,
    /// It stores both ends of a pipe or a socket pair.
    MakesPair(usize),
    /// It makes a copy: the least number that this may have.
    Copies(Option<usize>),
    /// It makes its second argument a copy.
    Replaces,
    Closes,
    /// Its first argument is a key of System V.
    MakesIpc(Kind),
    /// It has a command, which may remove the object.
    ControlsIpc(Kind, usize),
}

/// How the restore driver gets along with it.
#[derive(Clone, Copy)]
pub(crate) enum Undo {
    /// It does not, and the search begins anew by forking.
    Impossible,
    /// The model makes the call.
    Modeled,
    /// The call leaves no trace in the kernel.
    Traceless(Output),
    /// Closing descriptors undoes it.
    ByClosing(Output),
    /// The same, if the execution has made the descriptors that it works on.
    IfOwn(Output),
    /// The same, if it also names no socket address.
    IfOwnPeer(Output),
    /// The same, if it opens a file only for reading.
    IfReading,
}

type Bytes = usize;

/// The memory that the kernel writes.
#[derive(Clone, Copy)]
pub(crate) enum Output {
    Nothing,
    /// An object of so many bytes.
    Object(usize, Bytes),
    /// A buffer, and its length.
    Buffer(usize, usize),
    /// An array whose length follows it, and the bytes of an element.
    Array(usize, Bytes),
    /// The three sets of `select`.
    Sets,
}

/// What it may do that no step tells of.
#[derive(Clone, Copy)]
pub(crate) enum Caveat {
    None,
    /// It is not modeled.
    Noted(Note),
    /// It makes an IPC object, or can change the top folder of an overlay without adding a file to it.
    NeedsKeeper,
    /// It looks at a path.
    Names(usize),
    /// It opens a file: its flags.
    Opens(Option<usize>),
    /// It reads the file of its descriptor.
    Reads,
    /// It writes that file.
    Writes,
    /// It lists that folder.
    Lists,
    /// It reads a file, writes one or cuts it in another way: the descriptors from which, and to which.
    Moves(Option<usize>, Option<usize>),
    /// It cuts a file by its path.
    Cuts,
    Maps,
    /// It maps what may be there already.
    MapsAgain,
    /// It may make a mapping writable.
    Protects,
    /// It does to memory what no access shows.
    Reaches,
    /// The same, if its first argument names this process.
    ReachesProcess,
    /// It leaves memory to the kernel, which looks at it later.
    Lends,
    /// It asks for what the kernel keeps for a thread: which one, if not the caller.
    Gets(Option<usize>),
    /// It sets that.
    Sets(Option<usize>),
    /// It changes the rights or namespaces of its thread.
    Rights,
}

/// A call of which nothing is known.
pub(super) const STEP: Row = Row {
    order: Order::Step,
    waits: Waits::Never,
    effect: Effect::None,
    undo: Undo::Impossible,
    caveat: Caveat::None,
    is_cancellable: false,
    ids: &[],
    reason: "the program makes system calls that a memory snapshot cannot roll back",
};

/// Defines a method for each column that sets it.
macro_rules! columns {
    ($($column:ident: $type:ty),*) => {$(
        pub(super) const fn $column(self, $column: $type) -> Self {
            Self { $column, ..self }
        }
    )*};
}

impl Row {
    columns!(order: Order, waits: Waits, effect: Effect, undo: Undo, caveat: Caveat, ids: &'static [usize], reason: &'static str);

    /// Whether the fiber makes the call, at a scheduling point.
    pub(crate) fn is_seen(&self) -> bool {
        self.order != Order::Unseen
    }

    /// Whether it writes to what may be a socket or a pipe.
    pub(crate) fn is_sending(&self) -> bool {
        matches!(self.waits, Waits::Room(..))
    }

    pub(crate) fn is_epoll_wait(&self) -> bool {
        matches!(self.waits, Waits::Any(Among::Epoll, ..))
    }

    /// Why injected locks are given up before it waits.
    pub(crate) fn cause(&self) -> Cause {
        match self.waits {
            Waits::Any(..) | Waits::Child | Waits::ChildById => Cause::Poll,
            Waits::FileLock | Waits::RecordLock | Waits::Semaphores(_) => Cause::Meet,
            _ => Cause::Stream,
        }
    }
}

impl Output {
    /// The addresses and lengths. Null stands for none.
    pub(crate) fn of(self, call: &Call) -> [(usize, usize); 3] {
        let count = |at: usize| usize::try_from(call.int(at)).unwrap_or(0);
        let (at, length) = match self {
            Self::Nothing => return [(0, 0); 3],
            Self::Sets => return [1, 2, 3].map(|at| (call.arguments[at], count(0).div_ceil(64) * 8)),
            Self::Object(at, bytes) => (at, bytes),
            Self::Buffer(at, length) => (at, call.arguments[length]),
            Self::Array(at, bytes) => (at, count(at + 1) * bytes),
        };
        [(call.arguments[at], length), (0, 0), (0, 0)]
    }
}
