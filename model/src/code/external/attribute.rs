//! The yes-or-no columns of the table of library calls.

/// A fact about a library function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attribute {
    /// Returns soon. Implies `NoThread`, and `Stateless` unless it is `Random`.
    Quick,
    /// Starts no thread.
    NoThread,
    /// Its result depends only on instrumented memory and on what the gate models.
    Stateless,
    /// Draws or seeds random numbers.
    Random,
    /// Reads from a stream's buffer.
    ReadsAhead,
    /// Runs a library's event loop.
    EventLoop,
    /// Accesses nothing that its arguments point to, or the gate models that access.
    IgnoresPointees,
    /// Computes on its ranges alone: it keeps no pointer, calls nothing back and orders no threads. A range of a given length is written whole.
    SelfContained,

    /// Works on a mutex of POSIX or C11.
    Mutex,
    /// Works on a reader-writer lock or a spin lock of POSIX.
    OtherLock,
    /// Works on the attributes of a lock.
    LockAttributes,
    /// Initializes a lock, a condition variable, a semaphore or a barrier.
    Initializes,
    /// Destroys one.
    Destroys,
    /// Synchronizes with a time limit.
    Timed,
    /// Wakes all waiters.
    Broadcasts,
    /// Its second argument is null, or points to attributes that may make the mutex recursive.
    KindInAttributes,
    /// Its second argument has a bit that makes the mutex recursive.
    KindInFlags,
    /// Stores its second argument in a mutex's attributes, as the kind.
    SetsKind,
    /// Takes a `std::unique_lock`, whose first member points to the mutex.
    TakesUniqueLock,
    /// Takes several locks by trying and backing off, as `std::lock` does. A livelock in it is not the program's fault.
    LocksSeveral,
    /// Runs an initializer once, or waits for the thread that does.
    Once,
    /// Begins the initialization of a local static, or waits for it.
    AcquiresGuard,
    /// Completes that initialization.
    ReleasesGuard,
    /// Gives it up, after an exception.
    AbortsGuard,
    /// Creates a key of thread-specific data.
    CreatesKey,

    /// Takes or releases a mutex that the lock runtime may have reserved. A reservation is void unless the runtime sees all such calls.
    SeesReservations,
    /// A hardened executable interposes it for its libraries, or it would miss a reservation, a jump, a sandbox or a common wait.
    Interposed,
    /// The streams of C++ wait in it.
    UnderStreams,

    /// Gives up the processor.
    Yields,
    /// May block in the kernel. Only for a function whose effects are not described.
    MayBlock,
    /// May wait for a peer, but commonly returns at once.
    OftenReady,
    /// Writes to the descriptor in its first argument, and so happens before the reader.
    Sends,
    /// Reads from that descriptor.
    Receives,

    /// Returns a new block of the heap.
    Allocates,
    /// Frees as many bytes as its second argument says.
    FreesSized,
    /// Maps memory.
    Maps,
    /// Prepares to share memory with other processes.
    SharesMemory,
    /// Copies the process.
    Forks,

    /// Ends the process.
    EndsProcess,
    /// Ends it because a check of the program has failed.
    Aborts,
    /// Throws a new exception.
    Throws,
    /// Returns 0 at first, and another value after each jump to it.
    SetsJump,
    /// Installs a signal handler.
    SetsHandler,
    /// Only keeps the address of an object that is to be destroyed later.
    DefersDestructor,

    /// Starts, replaces or controls a process.
    Process,
    /// May use the network.
    Network,
    /// May create a file.
    OpensFiles,
    /// Removes, renames or truncates files.
    RemovesFiles,
    /// Any version of Landlock keeps its effect inside the working folder, or refuses it.
    Confinable,
}
