//! What one call of the test did: its accesses, each with the mutexes that it held and its place in the code under test.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::event::Range;
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::overlap::CallId;

use super::spans::Spans;

/// A call's own frames are taken to lie within so many bytes.
const FRAMES: u64 = 1 << 20;

/// The index of a record in its trace.
pub(crate) type Time = usize;

/// A site in one activation of a function under test.
#[derive(Debug)]
pub(crate) struct Place {
    pub(crate) site: SiteKey,
    /// When the activation began.
    pub(crate) activation: Time,
    pub(crate) caller: Option<Arc<Self>>,
}

/// One critical section.
#[derive(Clone, Debug)]
pub(crate) struct Hold {
    pub(crate) mutex: u64,
    pub(crate) is_shared: bool,
    pub(crate) since: Time,
    /// Where the mutex was taken, if that was in a traced call.
    pub(crate) place: Option<Arc<Place>>,
}

#[derive(Clone, Debug)]
pub struct Access {
    pub(crate) range: Range,
    pub(super) time: Time,
    pub(crate) reads: bool,
    pub(crate) writes: bool,
    /// The value, if it is the store of a scalar.
    pub(super) stored: Option<u64>,
    pub(crate) is_atomic: bool,
    /// Whether a callback of the test makes it.
    pub(crate) is_in_test: bool,
    /// Its own site, which may lie in the standard library.
    pub(crate) site: SiteKey,
    pub(crate) place: Arc<Place>,
    /// The outermost first.
    pub(crate) held: Arc<[Hold]>,
}

/// A pointer that the call was given.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Argument {
    pub(crate) operand: u32,
    /// Its length is 0 if that is not known.
    pub(crate) memory: Range,
    /// Whether it points to a structure that is passed or returned by value.
    pub(crate) is_value: bool,
}

/// The memory of the accesses that are alike for conflicts and races.
#[derive(Debug)]
pub(super) struct Class {
    pub(super) sample: Access,
    pub(super) memory: Spans,
}

#[derive(Debug)]
pub struct Call {
    pub id: CallId,
    pub thread: ThreadId,
    pub function: FunctionId,
    pub(crate) began: Time,
    pub(super) stack: u64,
    /// The sites of the calls within which the test made it, the outermost first. Of a turn, those of the test's calls that it works for.
    pub(super) within: Vec<SiteKey>,
    pub did: Deeds,
    pub(super) classes: Vec<Class>,
    /// The blocks that it allocated or freed.
    pub(super) transient: Spans,
    /// Whether this is what it would do on another object (`moved`).
    pub(super) is_moved: bool,
}

/// What is collected while a call runs.
#[derive(Debug, Default)]
pub struct Deeds {
    pub(crate) arguments: Vec<Argument>,
    pub accesses: Vec<Access>,
    /// The mutexes that were held just after each acquisition.
    pub(crate) acquisitions: Vec<Arc<[Hold]>>,
    /// Whether it called through a pointer.
    pub(super) calls_back: bool,
    /// When it did so with no mutex held.
    pub(super) callbacks: Vec<Time>,
    /// The activations that led to those calls.
    pub(super) calling_back: BTreeSet<Time>,
    pub(super) allocated: Vec<Range>,
    pub(super) freed: Vec<Range>,
    /// The synchronization objects that it initialized or destroyed.
    pub(super) managed: Vec<u64>,
    /// Whether it returns a pointer to writable memory, or is a constructor.
    pub(super) gives_object: bool,
    pub(super) is_constructor: bool,
    /// Whether it allocated blocks, and freed exactly those.
    pub(super) has_only_temporaries: bool,
    /// Whether it may have woken another thread.
    pub(super) wakes: bool,
    /// Whether it began or ended with a mutex held.
    pub(super) is_under_lock: bool,
    /// Whether it may tell by design that another thread is busy: it may only try a lock, or another thread runs before it returns.
    pub(crate) sees_threads: bool,
}

impl Place {
    /// It and the calls that led to it.
    pub(super) fn outward(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |place| place.caller.as_deref())
    }

    /// The same, the outermost first.
    pub(crate) fn stack(&self) -> Vec<&Self> {
        let mut stack: Vec<&Self> = self.outward().collect();
        stack.reverse();
        stack
    }
}

impl Hold {
    pub(super) fn excludes(&self, other: &Self) -> bool {
        self.mutex == other.mutex && !(self.is_shared && other.is_shared)
    }
}

impl Call {
    /// The mutexes that it took.
    pub(super) fn mutexes(&self) -> impl Iterator<Item = u64> {
        self.did.acquisitions.iter().filter_map(|held| Some(held.last()?.mutex))
    }

    pub(super) fn touches(&self, range: Range) -> bool {
        self.classes.iter().any(|class| class.memory.overlaps(range))
    }

    pub(super) fn writes(&self, range: Range) -> bool {
        self.classes.iter().any(|class| class.sample.writes && class.memory.overlaps(range))
    }

    /// Whether it writes or frees some of this memory.
    pub(super) fn changes(&self, range: Range) -> bool {
        self.writes(range) || self.transient.overlaps(range)
    }

    /// Its first pointer argument, which is `this` in C++.
    pub(super) fn subject(&self) -> Option<&Argument> {
        self.did.arguments.iter().find(|argument| !argument.is_value)
    }

    pub(super) fn frees_subject(&self) -> bool {
        self.subject().is_some_and(|subject| self.did.freed.iter().any(|block| block.overlaps(subject.memory)))
    }

    /// Whether it used the stack that the other call's frames lie in, as through a pointer to a variable that is gone.
    pub fn uses_frames_of(&self, other: &Self) -> bool {
        self.did.accesses.iter().any(|access| is_in_frames(other.stack, access.range.address) && access.held.is_empty())
    }
}

pub(super) fn is_in_frames(stack: u64, address: u64) -> bool {
    (stack.saturating_sub(FRAMES)..stack).contains(&address)
}

/// Whether an address lies in the frames of a call's callers.
pub(super) fn is_on_stack(stack: u64, address: u64) -> bool {
    is_in_frames(stack + FRAMES, address)
}

pub(super) fn classes(accesses: &[Access]) -> Vec<Class> {
    let mut found: BTreeMap<_, Vec<&Access>> = BTreeMap::new();
    for access in accesses {
        let locks: Vec<(u64, bool)> = access.held.iter().map(|hold| (hold.mutex, hold.is_shared)).collect();
        found.entry((access.writes, access.is_atomic, access.is_in_test, locks)).or_default().push(access);
    }
    found.into_values().map(|alike| Class { sample: alike[0].clone(), memory: alike.iter().map(|access| access.range).collect() }).collect()
}
