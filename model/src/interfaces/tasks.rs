//! The events that an instrumented async program reports to the gate: where its runtime spawns, polls and queues tasks, and where they
//! wait.
//!
//! One hook takes a [`Notice`] and two words. It is no access and has no site, so it does not change the numbering of accesses.

use super::abi::{Archive, Hook, Type};

/// `task(notice, first, second)`. Only [`Notice::Select`] has a result.
pub const GATE_TASK: Hook =
    Hook { name: "__atomfix_gate_task", result: Type::U32, arguments: &[Type::U32, Type::U64, Type::U64], archives: &[Archive::Gate] };

/// The oldest and the newest minor version of tokio 1 whose tasks are explored. Before 1.44, `select!` did not yield when the budget
/// was spent, but took a branch that needs none.
pub const TOKIO_VERSIONS: [u32; 2] = [44, 55];
/// Where a `VecDeque` has its length. The passes check that before the gate relies on it.
pub const QUEUE_LENGTH_OFFSET: u8 = 24;

macro_rules! notices {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        /// What is about to happen. The two words are named in order; one that is not named is 0.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u32)]
        pub enum Notice {
            $($(#[$doc])* $name,)*
        }

        impl Notice {
            /// The notice that `as u32` gives this number.
            #[must_use]
            pub fn from_abi(number: u32) -> Option<Self> {
                [$(Self::$name),*].get(number as usize).copied()
            }
        }
    };
}

notices! {
    /// Code of the workspace calls other code: the site.
    Call,
    /// An `async` body of the workspace is polled.
    Body,
    /// Such a body suspends: the site of its `.await`.
    Suspend,
    /// A task was allocated: its address.
    Spawn,
    /// A task has completed or was cancelled: an address within it.
    End,
    /// The runtime polls a task: an address within it, and its `Context`.
    Poll,
    /// `block_on` polls its future: that future, and its `Context`.
    PollRoot,
    /// `block_on` returns.
    EndRoot,
    /// A set of futures is polled, which gives each a waker of its own: the set's `Context`.
    PollSet,
    /// A future is polled to see whether it is ready now.
    Probe,
    /// The last of the four polls above that is under way has returned.
    Leave,
    /// A task polls several futures, as in `join!`.
    Join,
    /// The thread's cooperative budget is set: its address.
    Budget,
    /// A resource asks whether there is budget left: the `Context`.
    Resource,
    /// Other code asks that.
    Observe,
    /// `select!` has drawn the branch to try first: the number of branches, and that one. The result takes its place.
    Select,
    /// `yield_now` suspends its task.
    Yield,
    /// A `current_thread` runtime takes the first task of its queue: the `VecDeque`.
    Pop,
    /// A `LocalSet` does.
    PopLocal,
    /// Either has done so: the `VecDeque`.
    Popped,
    /// Something became ready that is not in that queue: a task that has yielded, or the future of `block_on`.
    Wake,
    /// The runtime turns to those.
    Turn,
    /// A `JoinHandle` is polled: its address.
    Await,
    /// Permits are asked for: the semaphore, and whether it is that of a `Mutex` or `RwLock`.
    Request,
    /// That request was polled: the semaphore, and 0 if it has its permits.
    Acquire,
    /// Permits are given back: the semaphore.
    Release,
    /// A `select!` or a `timeout` polls one of its futures: its own address, and the key of its function.
    Branch,
    /// That poll has returned: the site of its call, and whether the future is a timer.
    Polled,
    /// The future was ready, so its `select!` ends unless the next notice follows.
    Ready,
    /// A `select!` turns to its next branch.
    NextBranch,
    /// A poll of a `select!` returns.
    Selected,
    /// The `timeout` whose future was just polled has elapsed.
    Elapsed,
}
