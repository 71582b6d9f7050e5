//! Structs that group some fields of `Engine` by the folder that mostly uses them.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::expectations::Followed;
use explorer::protocol::warning::{Kind, Warning};
use explorer::races::{Race, Races};
use model::ids::{SiteKey, ThreadId};

use super::fault::{Caught, Fault, Refuges};
use super::fiber::{Fiber, Lender};
use super::habits::Habits;
use super::instance::Engine;
use super::lifetimes::Lifetimes;
use super::prefix::Prefix;
use super::sampling::Sampling;
use crate::engine::kernel::call::Call;
use crate::engine::kernel::named::Names;
use crate::engine::kernel::services::Services;
use crate::engine::kernel::supplies::Supplies;
use crate::engine::process::expected::Expected;
use crate::engine::process::outsiders::Outsiders;
use crate::engine::process::own_variables::OwnVariables;
use crate::engine::process::printed::Printed;
use crate::engine::process::streams::Streams;
use crate::engine::record::channels::Channels;
use crate::engine::record::follower::Follower;
use crate::engine::record::guide::Guide;
use crate::engine::record::lock_order::LockOrder;
use crate::engine::record::pieces::Pieces;
use crate::engine::record::race_stacks::RaceStacks;
use crate::engine::record::unconfirmed::Unconfirmed;
use crate::engine::undo::leftovers::Leftovers;
use crate::engine::undo::sandboxed::Sandboxed;
use crate::gate::ask::Request;

/// Makes the request of a thread, and returns its result.
type Around = fn(&Engine, ThreadId, Request) -> i32;

/// What is known of code without instrumentation, and its state.
#[derive(Default)]
pub(crate) struct Libraries {
    /// The sizes of the program's global variables.
    pub(crate) own_variables: OwnVariables,
    /// What is known of functions outside the program.
    pub(crate) outsiders: Outsiders,
    /// The streams that all threads may use.
    pub(crate) streams: Streams,
    /// What the execution has printed, as far as it is kept in memory.
    pub(crate) printed: Printed,
    /// What it must print.
    pub(crate) expected: RefCell<Expected>,
}

/// Which accesses are scheduling points, and what each is checked for.
#[derive(Default)]
pub(crate) struct Points {
    /// The features in use that need extra scheduling points.
    pub(crate) habits: Habits,
    /// Bulk accesses that count as one step.
    pub(crate) pieces: Pieces,
    /// What the execution has freed.
    pub(crate) lifetimes: Lifetimes,
    /// Whether the request that is being made comes with a mask that unblocks signals.
    pub(crate) has_unmasked: Cell<bool>,
    /// Whether steps without a choice are told to the strategy too.
    pub(crate) tells_all: Cell<bool>,
    /// Whether anything wants to be told of each access of this execution.
    pub(crate) wants_each: Cell<bool>,
    /// The same for each call.
    pub(crate) wants_calls: Cell<bool>,
    /// See `points::fast_forward`.
    pub(crate) is_fast_forward: Cell<bool>,
    /// What makes each request in the fibers' place (`overlap::workers`).
    pub(crate) around_requests: Cell<Option<Around>>,
    pub(crate) sampling: Sampling,
}

/// The kernel objects of an execution.
#[derive(Default)]
pub(crate) struct Syscalls {
    /// The descriptors that calls have left full or empty.
    pub(crate) supplies: Supplies,
    /// The requests to real servers.
    pub(crate) services: Services,
    /// The path of the user's program.
    pub(crate) own_path: RefCell<Option<Vec<u8>>>,
    /// Real times, each with the virtual time from then on (`syscalls::file_times`).
    pub(crate) instants: RefCell<Vec<(u64, u64)>>,
    /// The IPC objects that would outlive the execution.
    pub(crate) leftovers: Leftovers,
    /// What each execution gets anew from the sandbox.
    pub(crate) sandboxed: Sandboxed,
    /// Whether any execution has asked for its process or thread ID.
    pub(crate) has_read_process_id: Cell<bool>,
    /// The descriptors that were found not to be fed from outside alone, each with the number of calls made by then.
    pub(crate) inside: RefCell<BTreeMap<i32, u64>>,
    /// Semaphores with a name.
    pub(crate) names: RefCell<Names>,
    /// Where the execution's random numbers have got to.
    pub(crate) entropy: Cell<u64>,
    /// Whether it has drawn any.
    pub(crate) has_drawn: Cell<bool>,
}

/// Faults, and instructions that cannot be controlled.
#[derive(Default)]
pub(crate) struct Traps {
    /// What the fiber that runs next dies of.
    pub(crate) fault: Cell<Fault>,
    /// The last fault of this execution that the program may still be handling.
    pub(crate) caught: Cell<Option<Caught>>,
    /// Spare stacks for fibers that overflow their own.
    pub(crate) refuges: RefCell<Refuges>,
    /// Assembly that was named in the result.
    pub(crate) assembly: RefCell<BTreeSet<SiteKey>>,
}

/// What each execution runs on.
#[derive(Default)]
pub(crate) struct Execution {
    /// The fibers, by `ThreadId`.
    #[expect(clippy::vec_box, reason = "a fiber leaves its stack pointer in its own memory, which must not move")]
    pub(crate) fibers: RefCell<Vec<Box<Fiber>>>,
    /// Those of earlier executions, whose memory is used again. None is ever freed.
    #[expect(clippy::vec_box, reason = "as above")]
    pub(crate) spare: RefCell<Vec<Box<Fiber>>>,
    /// Parked threads.
    pub(crate) lenders: RefCell<Vec<Lender>>,
    /// By parked thread, if threads are used again: what it kept above its free stack before this execution first borrowed it.
    pub(crate) pristine: RefCell<Vec<Vec<u8>>>,
    /// Where executions begin, if not at `main`.
    pub(crate) prefix: RefCell<Option<Prefix>>,
    /// The child of a forking runner in which they go on.
    pub(crate) followed: Cell<Option<Followed>>,
    /// The call by which the current one has replaced the program.
    pub(crate) exec: Cell<Option<Call>>,
    /// Who goes on after it without control, and so decides its verdict.
    pub(crate) successor: Cell<Option<Successor>>,
}

/// Code that runs after the last step of an execution.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Successor {
    /// The runner that has forked the followed child.
    Parent,
    /// The program that `exec` has started.
    Program,
}

/// The search for data races.
#[derive(Default)]
pub(crate) struct RaceDetection {
    /// Happens-before, if data races are looked for.
    pub(crate) clocks: RefCell<Option<Races>>,
    /// Whether they are, and there is another thread that was not joined. Asked at each access.
    pub(crate) is_on: Cell<bool>,
    /// Whether accesses that do not race are no steps (`points::coarse`).
    pub(crate) is_coarse: Cell<bool>,
    /// The sites that have raced in any execution.
    pub(crate) sites: RefCell<BTreeSet<SiteKey>>,
    /// The data races of the current execution.
    pub(crate) found: RefCell<Vec<Race>>,
    /// Those of them that are on a descriptor.
    pub(crate) on_descriptors: RefCell<Vec<Race>>,
    /// The races of all executions that prebuilt code may order.
    pub(crate) unconfirmed: Unconfirmed,
    /// The virtual table pointer that is about to be stored.
    pub(crate) table: Cell<u64>,
    /// Where the execution's descriptors lead.
    pub(crate) channels: RefCell<Channels>,
    /// By thread of the execution: the warning if it leaks.
    pub(crate) creations: RefCell<BTreeMap<ThreadId, Warning>>,
    /// That of the initial thread, until it starts another.
    pub(crate) lock_order: RefCell<LockOrder>,
    /// The warnings that were given.
    pub(crate) warned: RefCell<BTreeSet<(Kind, SiteKey, Vec<SiteKey>)>>,
    /// The stacks of races, if those were asked for.
    pub(crate) stacks: RefCell<Option<RaceStacks>>,
}

/// How the search is steered and traced.
#[derive(Default)]
pub(crate) struct Search {
    /// Whether a schedule is replayed. One that was stored without tasks or a seed is followed without them.
    pub(crate) is_replay: Cell<bool>,
    /// The habits of the setup, with those that are not reported back.
    pub(crate) asked: Cell<u64>,
    /// The thread of `page::waking`, until it has been woken.
    pub(crate) to_wake: Cell<Option<ThreadId>>,
    /// What guides the search, if anything.
    pub(crate) guide: Guide,
    /// Where the trace of the last execution goes, if anywhere.
    pub(crate) trace_file: Cell<Option<i32>>,
    /// The state of a traced run.
    pub(crate) follower: RefCell<Option<Follower>>,
    /// Whether the search ends once executions prove to be long.
    pub(crate) stops_if_long: Cell<bool>,
    /// After how many steps a debugger is told to stop.
    pub(crate) stop_at: Cell<Option<u64>>,
}
