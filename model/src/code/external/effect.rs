//! The terms in which the tables describe a function: memory touched, synchronization, blocking and pointers.

/// A synchronization operation by a library call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SyncOp {
    /// Takes a mutex, spin lock, or the write side of a reader-writer lock.
    Lock,
    /// Tries to; may fail.
    TryLock,
    /// Takes the read side of a reader-writer lock.
    ReadLock,
    /// Tries to; may fail.
    TryReadLock,
    /// Releases any of these.
    Unlock,
    /// Condition wait: gives up the mutex and takes it again.
    Wait,
    /// Wakes one waiter or all.
    Signal,
    /// Creates a thread.
    Create,
    /// Waits for a thread's end.
    Join,
    /// Barrier, semaphore, latch: waits for peers.
    Meet,
    /// Makes or destroys an object.
    Manage,
}

/// How a call may block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Blocking {
    /// Waits for another thread or a peer: condition, join, barrier, semaphore, futex, sleep, poll, accept, connect.
    /// A region over it is refused.
    Peer,
    /// Input or output on a descriptor: harmless on a file; on a pipe, socket or terminal the runtime gives up its holds.
    Descriptor,
}

/// The length of a range of memory that a call touches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// This many bytes.
    Bytes(u32),
    /// The value of this argument.
    Argument(u8),
    /// The product of these two arguments.
    Product(u8, u8),
    /// Up to and with the terminating zero of the string itself.
    String,
    /// As many as the string at this argument has, with its zero: what `strcpy` writes.
    StringAt(u8),
    /// The same, behind the string that is there, which counts too: what `strcat` does.
    Joined(u8),
    /// The same, of no more than the value of the second of these arguments.
    JoinedUpTo(u8, u8),
    /// Up to and with the terminating zero, but no more than the value of this argument.
    StringUpTo(u8),
    /// The same, but no more than so many bytes.
    StringWithin(u32),
    /// What the text of a number may go on with, and one more.
    Number,
    /// So many wide characters as this argument says.
    Wide(u8),
    /// The call's result, when positive: what `read` stored.
    Result,
    /// What `snprintf` stored: its result and the zero, at most this argument, and nothing when the result is negative.
    Printed(u8),
    /// All of the heap block that begins there: what the call gives back.
    Block,
}

/// One range that a call reads or writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Range {
    /// Which argument points to it.
    pub argument: u8,
    /// Whether it is written.
    pub rw: crate::base::pair::Rw,
    /// How long it is.
    pub length: Length,
    /// Whether it is accessed as an atomic object is.
    pub atomic: bool,
}

/// One effect of a call on pointers. Numbers are those of arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PointerEffect {
    /// It returns an argument, or what lies in the same object.
    Returns(usize),
    /// It copies what one argument points to, to where the other one does.
    Copies {
        /// The target.
        to: usize,
        /// The source.
        from: usize,
    },
    /// It calls an argument with others, before it returns.
    Calls {
        /// The function.
        function: usize,
        /// What it is given.
        with: &'static [usize],
    },
    /// It has an argument called with others some time: by another thread, at the end, at a signal.
    Registers {
        /// The function.
        function: usize,
        /// What it is given.
        with: &'static [usize],
    },
    /// It calls what this global holds, before it returns.
    CallsStored(&'static str),
    /// It calls a method of the object that a smart pointer, its argument, points to: any slot of the virtual table.
    CallsMethodOf(usize),
    /// It stores the second argument for `Recalls` of the same first one.
    Keeps,
    /// It returns what was stored.
    Recalls,
}

/// What we know of one external function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct External {
    /// Its linkage name.
    pub name: &'static str,
    /// Memory it touches on behalf of its caller, in this order. A call may be given a copy of what it only reads but for the last range: what it returns or
    /// stores may point into that one alone.
    pub ranges: &'static [Range],
    /// A synchronization operation, and which arguments point to its objects.
    pub sync: Option<(SyncOp, &'static [u8])>,
    /// Whether it may block.
    pub blocking: Option<Blocking>,
}
