//! The layout of the memory that the `atomfix` process and the target share, a file that both have open.
//!
//! | offset | bytes | content |
//! |---|---|---|
//! | 0 | 8 × 64 | the words below, 64-bit, native order |
//! | 1024 | 16 × 64 | holds of injected locks that ended early, by place and cause: see `EarlyEnd` |
//! | 4096 | up to 16 MiB | the setup, text; ends with a zero byte |
//! | 16 MiB | up to 48 MiB | what was found, text; `Word::FoundBytes` long |
//!
//! The target writes the words, unless noted otherwise; each can be read alone at any time. A target that runs several work units waits
//! after each until its results have been read and the next setup has arrived. It also waits before the first if there is no setup yet.

use model::cause::Cause;
use model::ids::{Label, LockId, ThreadId};

/// Bytes of the whole.
pub const BYTES: usize = 512 << 20;
/// Where the setup begins.
pub const SETUP: usize = 4096;
/// Where what was found begins.
pub const FOUND: usize = 224 << 20;

/// Where a further word lies, which `atomfix` writes: the descriptor of the socket to the sandbox's keeper; 0 without a sandbox.
pub const KEEPER: usize = 36 * 8;

/// Where entries of holds that ended early begin.
pub const EARLY: usize = 1024;
/// How many such entries there are.
pub const EARLY_ENTRIES: usize = 64;
/// Bytes of one: a key, 0 if the entry is free, and how often.
pub const EARLY_BYTES: usize = 16;

/// Holds that ended early at one place for one reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EarlyEnd {
    /// The lock's number in its table.
    pub lock: LockId,
    /// Where it was acquired.
    pub label: Label,
    /// Why it ended.
    pub why: Cause,
    /// How often, over all executions.
    pub count: u64,
}

impl EarlyEnd {
    /// The key of an entry: bit 63, the lock's number in 23 bits, the label in 32, the reason in 8.
    #[must_use]
    pub const fn key(self) -> u64 {
        1 << 63 | (self.lock.0 as u64 & 0x7f_ffff) << 40 | (self.label.0 as u64) << 8 | self.why as u64
    }

    /// What an entry says. `None`: it is free, or of another version.
    #[must_use]
    pub(crate) fn from_entry(key: u64, count: u64) -> Option<Self> {
        let why = Cause::from_number(key & 0xff)?;
        let lock = u32::try_from(key >> 40 & 0x7f_ffff).ok()?;
        let label = u32::try_from(key >> 8 & 0xffff_ffff).ok()?;
        (key >> 63 == 1).then_some(Self { lock: LockId(lock), label: Label(label), why, count })
    }
}

/// A word of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Word {
    /// A `Phase`.
    Phase = 0,
    /// Executions begun, all kinds.
    Executions = 1,
    /// Steps performed, over all executions: stands still when the target hangs.
    Steps = 2,
    /// Process id of the forked child that runs the current execution; 0 when there is none.
    Child = 3,
    /// Bytes of text that were found.
    FoundBytes = 4,
    /// 1: fork, 2: restore, 3: exec, 4: none, under a debugger.
    Driver = 5,
    /// As in `Counts`.
    Schedules = 6,
    /// As in `Counts`.
    Failed = 7,
    /// As in `Counts`.
    Cut = 8,
    /// As in `Counts`.
    Abandoned = 9,
    /// As in `Counts`.
    Diverged = 10,
    /// How often the exploration began anew because more memory was found shared.
    Restarts = 11,
    /// Wall time of the exploration, in nanoseconds.
    Nanoseconds = 12,
    /// Bits: see `Note`.
    Notes = 13,
    /// Injected locks that were revoked, over all executions.
    Revocations = 14,
    /// Most threads of one execution.
    Threads = 15,
    /// Written by `atomfix`: the number of the execution whose child it killed because nothing moved.
    Killed = 16,
    /// Written by `atomfix`: not 0 when the exploration is to stop.
    Stop = 19,
    /// Written by `atomfix`: 1 when what it last ended was asleep in the kernel, 0 when it was running.
    Asleep = 20,
    /// 1 while the engine waits for what comes from outside the program, 0 otherwise.
    AwaitsOutside = 21,
    /// Written by `atomfix`: the descriptor of the file that the engine's memory lies in; 0 when there is none.
    Arena = 32,
    /// The address of what a fresh process is to do, in the engine's memory; 0 in the first process.
    Job = 33,
    /// What the program was seen to do that needs more scheduling points: bits.
    Habits = 34,
    /// Bytes of the engine's memory in use.
    EngineBytes = 18,
    /// About how many schedules there are in all; 0 when that cannot be told.
    Estimated = 22,
    /// The chance that the next schedule is of a class not yet seen, plus 1, as the bits of a float; 0 when that cannot be told.
    Unseen = 23,
    /// How many remarks were made since the driver was chosen.
    Remarks = 24,
    /// Written by `atomfix`: the descriptor of a socket by which the target says that a part is done, a byte, and is told that there is another
    /// one, a byte; 0 when it is to end.
    Line = 35,
}

/// What is said of a part: `atomfix` puts it back to zero before the target does another.
pub const OF_A_PART: [Word; 17] = [
    Word::Executions,
    Word::Steps,
    Word::Schedules,
    Word::Failed,
    Word::Cut,
    Word::Abandoned,
    Word::Diverged,
    Word::Restarts,
    Word::Nanoseconds,
    Word::Revocations,
    Word::Threads,
    Word::Killed,
    Word::Stop,
    Word::Habits,
    Word::Estimated,
    Word::Unseen,
    Word::Remarks,
];

impl Word {
    /// Its offset.
    #[must_use]
    pub const fn offset(self) -> usize {
        self as usize * 8
    }
}

/// How far the target has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Phase {
    /// The engine has not begun: before `main`, or the program is not one with a gate.
    Before = 0,
    /// It explores.
    Exploring = 1,
    /// It has ended in good order.
    Ended = 2,
    /// It has found itself to be wrong.
    Broken = 3,
    /// It waits for a part, the first one or another. `atomfix` sets `Exploring` then.
    Waiting = 4,
}

impl Phase {
    /// The phase with this number.
    #[must_use]
    pub fn from_number(number: u64) -> Option<Self> {
        [Self::Before, Self::Exploring, Self::Ended, Self::Broken, Self::Waiting].into_iter().find(|&phase| phase as u64 == number)
    }
}

/// Something that keeps a result from saying all. Each is a bit of `Word::Notes`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Note {
    /// The program forks or starts programs; what they do is not explored.
    Forks = 0,
    /// A thread was created before `main` and runs outside of control.
    EarlyThread = 1,
    /// Signals may come from outside.
    Signals = 2,
    /// A thread asks to be cancelled at any instruction.
    Cancels = 3,
    /// Waits may time out, but not for ever in one place.
    BoundedTimeouts = 4,
    /// Injected locks were revoked.
    Revocations = 5,
    /// Threads were created beyond the most that one execution may have.
    TooManyThreads = 6,
    /// A lock with a priority protocol is treated as an ordinary one.
    PlainLocks = 7,
    /// Addresses are randomized, which could not be switched off: results may differ from run to run.
    RandomAddresses = 8,
    /// Threads waited for what comes from outside the program.
    Outside = 9,
    /// Threads were made by a system call of the program's own.
    RawThreads = 10,
    /// Locks or semaphores may be shared with other processes.
    SharedObjects = 11,
    /// Operations on futexes that are not modelled.
    OtherFutexes = 12,
    /// A thread that draws random numbers until one suits went on only when nobody else could.
    Luck = 13,
    /// The process ended in the middle of a step.
    SuddenEnd = 14,
    /// Signals are read from a descriptor.
    SignalDescriptors = 15,
    /// Signals are queued with values.
    QueuedSignals = 16,
    /// A library without hooks has threads meet over memory of its own.
    UnseenAtomics = 17,
    /// A thread that looks at a clock until it is late enough went on only when nobody else could.
    LateTime = 18,
    /// A thread could have come between the accesses that a step of another one stands for.
    Pieces = 19,
    /// A function without hooks is handed memory that threads share.
    Handed = 20,
    /// Inline assembly uses memory that no operand names.
    Assembly = 21,
    /// The process was sent a signal that several threads could take.
    SignalsForSeveral = 22,
    /// The program sets timers that send it signals.
    Alarms = 23,
    /// Several threads draw random numbers from one generator.
    Draws = 24,
    /// Memory is seen at one address and changed at another, or by calls for the file that it is.
    MemoryTwice = 25,
    /// What the kernel keeps of each thread is that of another one.
    OfOthers = 26,
    /// The kernel works for the program beside its threads.
    Helpers = 27,
    /// Executions were left out in which threads go round within a function of the library that takes several locks.
    SeveralLocks = 28,
    /// The program looks at itself by files in `/proc`.
    OwnFiles = 29,
    /// A thread whose wait had ended by itself was kept from having it do so again.
    HeldTimeouts = 30,
    /// An allocation failed for which the program alone might have found memory.
    HeapFull = 31,
    /// An exit handler wrote shared memory while other threads were alive.
    WrittenAtExit = 32,
}

/// All notes, with what they say to people.
pub const NOTES: &[(Note, &str)] = &[
    (Note::Forks, "the program starts other processes; they are not explored"),
    (Note::EarlyThread, "a thread was created before main; it is not controlled"),
    (Note::Signals, "the program handles signals; only those sent by its own threads are explored"),
    (Note::Cancels, "asynchronous cancellation is explored only at cancellation points"),
    (Note::BoundedTimeouts, "timed waits: each times out up to three times, and then only once per change by another thread"),
    (Note::HeldTimeouts, "timed waits: a repeated wait ends only after other threads change something or block"),
    (Note::HeapFull, "memory: an allocation failed, because each explored thread is limited to 4 GiB"),
    (Note::SeveralLocks, "std::lock and std::scoped_lock: executions that back off forever are skipped"),
    (Note::Luck, "random numbers: a loop that retries on a random value continues only after other threads change something or block"),
    (Note::Draws, "random numbers: threads share a generator; the order of their draws is not explored"),
    (Note::LateTime, "clocks: a loop that polls a clock continues only after other threads change something or block"),
    (Note::Pieces, "copies: a bulk access to shared memory counts as one step; interleavings inside it are not explored"),
    (Note::Handed, "libraries: an uninstrumented call counts as one step; its internal state and nested pointers are not tracked"),
    (Note::Assembly, "inline assembly: accesses without a memory operand are not explored"),
    (
        Note::SignalsForSeveral,
        "the program sends itself signals that may interrupt one of several threads; some receivers may not be explored",
    ),
    (
        Note::Alarms,
        "the program sets timers that send signals; no thread is stalled to let an alarm fire earlier, and other timers never fire",
    ),
    (
        Note::MemoryTwice,
        "the program has aliased memory (mapped twice, or also accessed through a file or by the kernel); accesses through aliases are not explored",
    ),
    (Note::OwnFiles, "the program reads its own state from `/proc`; changes to that state are not tracked"),
    (Note::OfOthers, "per-thread kernel state (affinity, priority, credentials) is not modeled: all threads share it"),
    (Note::Helpers, "asynchronous I/O (`io_uring`, `aio`): completion times are not explored"),
    (Note::SignalDescriptors, "the program uses signalfd; signals from its own threads are not delivered there"),
    (Note::QueuedSignals, "the program queues signals; only one of each kind is delivered, without its value"),
    (Note::SuddenEnd, "a thread ended the process in the middle of a step; interleavings just before that are not explored"),
    (Note::Revocations, "injected locks were revoked to avoid a deadlock"),
    (Note::TooManyThreads, "an execution exceeded the thread limit and was stopped"),
    (Note::PlainLocks, "locks with a priority protocol are treated as ordinary ones: priorities are not modelled"),
    (Note::SharedObjects, "locks or semaphores may be shared with other processes, whose operations are not explored"),
    (Note::OtherFutexes, "futex requeue and priority-inheritance operations are not modeled"),
    (Note::UnseenAtomics, "a library that is not instrumented synchronizes with futexes or atomics; its atomic accesses are not explored"),
    (Note::Outside, "the program waits for external events; their timing is not explored"),
    (Note::RawThreads, "the program creates threads with raw system calls; they are not controlled"),
    (
        Note::WrittenAtExit,
        "a static destructor or exit handler changes shared memory while threads are alive; its interleavings with them are not explored",
    ),
    (Note::RandomAddresses, "address randomization could not be switched off: executions may differ"),
];

/// Notes of what is out of sight, what threads do there, within a step, or when time, luck and the world outside suit them; and of what is not as
/// the program asks for: with any of them, what is covered is not all that may happen.
pub(crate) const OUT_OF_SIGHT: &[Note] = &[
    Note::EarlyThread,
    Note::RawThreads,
    Note::UnseenAtomics,
    Note::HeapFull,
    Note::WrittenAtExit,
    Note::HeldTimeouts,
    Note::LateTime,
    Note::Luck,
    Note::Draws,
    Note::Pieces,
    Note::Handed,
    Note::Assembly,
    Note::Outside,
    Note::Cancels,
    Note::OtherFutexes,
    Note::QueuedSignals,
    Note::SignalDescriptors,
    Note::SuddenEnd,
    Note::SignalsForSeveral,
    Note::Alarms,
    Note::MemoryTwice,
    Note::OwnFiles,
    Note::OfOthers,
    Note::Helpers,
];

impl Note {
    /// Its bit.
    #[must_use]
    pub const fn bit(self) -> u64 {
        1 << self as u8
    }
}

/// A further bit of `Word::Notes`: a test's schedule has a block event. Whether that leaves the search incomplete depends on the strategy.
pub const BLOCK_EVENTS: u64 = 1 << 63;
/// A further bit: all streams are flushed while other threads are alive.
pub const FLUSHES_ALL: u64 = 1 << 50;
/// A further bit: a thread writes the memory of the environment, and another one has the C library read it.
pub const EDITED_ENVIRONMENT: u64 = 1 << 49;
/// A further bit: one System V semaphore call has operations that may wait and others that must not.
pub const MIXED_SEMAPHORES: u64 = 1 << 48;
/// A further bit: several threads read the clock.
pub const CLOCK_READS: u64 = 1 << 62;
/// A further bit: the C library's `malloc` would return an address that the engine's does not.
pub const ADDRESS_REUSE: u64 = 1 << 61;
/// A further bit: a read and a write that count as one step are pending beside a conflicting write.
pub const UNSPLIT_UPDATES: u64 = 1 << 60;
/// A further bit: the choices of an async runtime were steps.
pub const SAMPLED_TASKS: u64 = 1 << 55;
/// A further bit: async code ran outside any runtime whose tasks can be explored.
pub const OTHER_TASKS: u64 = 1 << 56;
/// A further bit: the program has drawn random numbers from the kernel.
pub const RANDOM_NUMBERS: u64 = 1 << 57;

/// A further bit: timers were held back, since a failure needed too long a stall.
pub const LIMITED_STALLS: u64 = 1 << 39;

/// The further bits that always leave a search incomplete, with what they say to people.
pub(crate) const HIDDEN: &[(u64, &str)] = &[
    (
        RANDOM_NUMBERS,
        "random numbers: the program gets some from the kernel, as for the keys of a hash table; only a few seeds are explored",
    ),
    (LIMITED_STALLS, "timers: a schedule failed after a stall beyond `--max-stall`, so such stalls are not explored"),
    (SAMPLED_TASKS, "tasks: their order, their yields and the branches of `select!` are explored, but not all that tokio may do"),
    (FLUSHES_ALL, "streams: `fflush(NULL)` flushes those of other threads; its order with their writes is not explored"),
    (EDITED_ENVIRONMENT, "environment: a thread writes its memory directly; the order with `getenv` and similar calls is not explored"),
    (MIXED_SEMAPHORES, "System V semaphores: a call that mixes waiting and `IPC_NOWAIT` operations always waits"),
    (
        CLOCK_READS,
        "clocks: several threads read the time, which stands still while they run; the order of their time stamps is not explored",
    ),
    (ADDRESS_REUSE, "memory: a thread frees another thread's block and then allocates; getting the same address again is not explored"),
    (
        UNSPLIT_UPDATES,
        "updates: a library call or an instruction that reads and then writes shared memory counts as one step; lost updates inside it are not explored",
    ),
];

/// A bit of `Setup::habits`: a sleep or a timeout ends only when its time has come, and each step takes a microsecond.
pub(crate) const TIMELY: u64 = 1 << 5;
/// The habits of an idle machine: [`TIMELY`], where a step takes 100 ns and time passes gradually for a thread that polls a clock.
pub const IDLE: u64 = TIMELY | 1 << 6;
/// The habits of a busy machine: [`IDLE`], but threads may be stalled, for less than 10 ms in all.
pub const BUSY: u64 = IDLE | 1 << 15;
/// The habits of a machine that is [`IDLE`] while the initial thread has a timer, and otherwise stalls threads for any time. They are a
/// part of the bits of [`BUSY`].
pub(crate) const STALLING: u64 = TIMELY | 1 << 15;
/// A bit of `Setup::habits`: a long timed wait that has missed its signal, and keeps all other threads blocked, is a lost wake-up.
pub const LATE_WAKE_UPS: u64 = 1 << 11;
/// A bit of `Setup::habits`: a new thread takes the number of one that was joined, or was detached and has ended. Only for samplers.
pub const REUSES_THREADS: u64 = 1 << 12;
/// A bit of `Setup::habits`: the choices of an async runtime are steps.
pub const TASKS: u64 = 1 << 13;
/// A bit of `Setup::habits` that is not reported back: data races do not end the search, and keep only the beginning of their schedule.
pub const LISTS_RACES: u64 = 1 << 16;
/// Likewise: each sleep or timeout that ends is reported as a `Remark::Timer`.
pub const LISTS_TIMERS: u64 = 1 << 17;
/// Likewise: a request to stop abandons the execution that is under way. Only for samplers.
pub const STOPS_AT_ONCE: u64 = 1 << 18;
/// Likewise: a data race gets neither a schedule nor the memory orders that would exclude it.
pub const ONLY_NAMES_RACES: u64 = 1 << 19;
/// Likewise: each distinct `warning::Warning` is reported as a remark, and in a trace the initialization of a mutex is a write.
pub const WARNS: u64 = 1 << 20;
/// Likewise: the process sleeps for a second before it exits, as with ThreadSanitizer, so that the other threads run on.
pub const LINGERS: u64 = 1 << 21;
/// Likewise: what a task does at each of its choices is reported as a `Remark::Task`.
pub const LISTS_TASKS: u64 = 1 << 24;
/// Likewise: a failure shows up to a megabyte of the program's output, and not only its last lines.
pub const SHOWS_OUTPUT: u64 = 1 << 25;

/// Likewise: `Setup::replay` is not followed, but schedules near it are sampled.
pub const NEARBY: u64 = 1 << 41;
/// A bit of `Setup::habits` that only older schedules have: the program is told a made-up process ID, the same in every run.
pub const FIXED_PROCESS_ID: u64 = 1 << 27;

/// A bit of `Setup::habits`: a plain access is a step only at a site that has raced, and threads are paused at random. Only for samplers.
pub const COARSE: u64 = 1 << 28;
/// A bit of `Setup::habits`: a signal that a thread sends the process goes to the initial thread where it would on Linux. POSIX allows any.
pub const LINUX_SIGNALS: u64 = 1 << 29;
/// A bit of `Setup::habits`: the program reads the time stamps of the files that it has changed in virtual time.
pub const VIRTUAL_FILE_TIMES: u64 = 1 << 30;
/// The bits of `Setup::habits` that make a run start over when it learns them, and that hold for every run of the program.
pub const LEARNED: u64 = 0b1000_1111 | 1 << 14 | 0b11 << 22 | 1 << 26;

/// Bits of `Setup::habits` that are not reported back: at the first deadlock, this thread's wait on a condition ends spuriously.
#[must_use]
pub const fn waking(thread: ThreadId) -> u64 {
    (thread.0 as u64 + 1) << 32
}

/// The reverse of [`waking`].
#[must_use]
pub fn woken(habits: u64) -> Option<ThreadId> {
    u32::try_from(habits >> 32 & 0x1ff).ok()?.checked_sub(1).map(ThreadId)
}

/// An execution with more steps is not recorded, so its failure has an empty schedule.
pub const MOST_RECORDED: u64 = 2_000_000;

/// A bit of `Setup::habits`: atomic operations follow the C11 memory model, and a choice of store is a pick of their step.
pub const C11: u64 = 1 << 8;
/// With it: also choices that another interleaving covers are offered, since a bound on preemptions may exclude that one.
pub const EVERY_STORE: u64 = 1 << 9;
/// A bit of `Setup::habits` that is not reported back: the search ends if one of its first executions sets [`WEAK_ORDERS`].
pub const UNTIL_WEAK: u64 = 1 << 10;

/// A further bit of `Word::Notes`: the user's code has used an order weaker than `seq_cst` beside other threads.
pub const WEAK_ORDERS: u64 = 1 << 40;
/// A further bit: the search has ended for [`UNTIL_WEAK`].
pub const ENDED_AT_WEAK: u64 = 1 << 41;
/// A further bit, under [`C11`]: something was named that the model cannot follow, so the search is incomplete.
pub const UNFOLLOWED: u64 = 1 << 42;
/// A further bit: an execution was given up because it took no step within the time limit.
pub const HUNG: u64 = 1 << 43;
/// A further bit: the search has ended because its executions are long, as `Request::UntilLong` asks.
pub const ENDED_AT_LONG: u64 = 1 << 44;
/// A further bit: a thread has slept or waited with a timeout while another one lived.
pub const TIMERS: u64 = 1 << 45;
/// A further bit: the program read one instant twice, on the machine whose steps take no time.
pub const STILL_CLOCK: u64 = 1 << 46;
// Bit 47 stays unused: in older results it says that the program has asked for the ID of its process or of a thread.
/// Among the notes: a sleep or a timeout has ended while a signal may have been due that is never delivered.
pub const LACKS_SIGNAL: u64 = 1 << 51;
/// Among the notes, under [`WARNS`]: before it started another, the initial thread has nested locks in a cycle, going by their addresses.
pub const LOCK_CYCLE: u64 = 1 << 52;
/// Among the notes: the program has asked for the status of a file, which has its time stamps.
pub const READS_FILE_TIMES: u64 = 1 << 53;
/// Among the notes: the initial thread was waiting for a timer when an execution had come far, or to its step limit.
pub const AWAITS_TIMER: u64 = 1 << 54;
/// Among the notes: the last thread has waited with a timeout after it started a child process. That may be no step.
pub const TIMEOUT_BESIDE_CHILD: u64 = 1 << 58;
/// Among the notes: the output of an execution has said that the test skips itself.
pub const SKIPS: u64 = 1 << 38;

/// A note: a server outside of the program has answered it.
pub const REAL_PEER: u64 = 1 << 37;
/// Among the notes: the process has exited while another thread could run, or waited for a timer.
pub const LEAVES_THREADS: u64 = 1 << 59;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_of_early_ends_read_back() {
        for why in Cause::ALL {
            let end = EarlyEnd { lock: LockId(0x12_3456), label: Label(0xfedc_ba98), why, count: 7 };
            assert_eq!(EarlyEnd::from_entry(end.key(), 7), Some(end));
        }
        assert_eq!(EarlyEnd::from_entry(0, 7), None);
    }
}
