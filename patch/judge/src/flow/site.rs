//! The result of interpreting a function: what it does at each place, in terms of its parameters.

use std::collections::BTreeSet;
use std::rc::Rc;

use outline::BlockId;

use super::pointer::{Pointer, Value};
use crate::code::FunctionId;

/// A line and column of a function of the project.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Frame {
    pub(crate) function: FunctionId,
    pub(crate) position: [u32; 2],
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Hold {
    pub(crate) mutex: Pointer,
    /// Whether it is held as a reader.
    pub(crate) is_shared: bool,
    /// Whether its type is recursive. A POSIX mutex becomes so when it is initialized.
    pub(crate) is_recursive: bool,
}

/// Code that the project does not control.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Foreign {
    /// A call through a pointer, a virtual call, or a call of a `std::function`.
    Callback,
    /// A member of this type, which is a template argument.
    Method(Rc<str>),
    /// A virtual destructor, or that of a template argument.
    Destructor,
    /// The release of a `shared_ptr` to this type, which may be the last.
    Release(Option<Rc<str>>),
    /// Input or output on a stream that a caller may have supplied.
    Stream,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Act {
    Access {
        at: Pointer,
        writes: bool,
        is_atomic: bool,
    },
    Free(Pointer),
    /// `waits` is false for an attempt.
    Acquire {
        hold: Hold,
        waits: bool,
    },
    Initialize {
        mutex: Pointer,
        is_recursive: bool,
    },
    Destroy(Pointer),
    /// Sets the recursive type in attributes of a mutex.
    MakeRecursive,
    Notify,
    /// Waits in this function for a thread, a peer or the clock. A mutex that it releases meanwhile is not held at its site.
    Wait(Rc<str>),
    /// Input or output.
    Transfer,
    /// Starts a thread, with its function if that is an argument.
    Start(Option<FunctionId>),
    Join,
    /// Ends the process, as an assertion does.
    Abort,
    /// `through` is the address of the code, or the object that it is called on.
    Foreign {
        kind: Foreign,
        through: Option<Pointer>,
    },
    /// A function of the project that was not followed. `is_used` says whether its result is.
    Call {
        function: FunctionId,
        arguments: Vec<Value>,
        is_used: bool,
        is_invoked: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Site {
    /// Its block in the function that was interpreted, and its number there.
    pub(crate) place: (BlockId, usize),
    /// That function and the followed calls within the project, outermost first. Empty in a library.
    pub(crate) stack: Vec<Frame>,
    pub(crate) act: Act,
    pub(crate) held: Vec<Hold>,
    /// The mutexes of a caller that are unlocked meanwhile.
    pub(crate) released: Vec<Pointer>,
}

/// A way out of a function that changes which mutexes are held.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Imbalance {
    pub(crate) mutex: Pointer,
    /// Whether it is left locked; otherwise it is unlocked without having been locked.
    pub(crate) is_held: bool,
    pub(crate) line: u32,
}

/// An unlock, at the function's own operation that leads to it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Release {
    pub(crate) place: (BlockId, usize),
    pub(crate) frame: Frame,
    pub(crate) mutex: Pointer,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    pub(crate) sites: BTreeSet<Site>,
    pub(crate) imbalances: BTreeSet<Imbalance>,
    pub(crate) releases: BTreeSet<Release>,
    /// The project's functions that it calls, followed or not.
    pub(crate) callees: BTreeSet<FunctionId>,
    /// Those of them that get a local or new object as their first pointer.
    pub(crate) given_own_object: BTreeSet<FunctionId>,
    /// Each function whose address it passes to a call, with all pointers that the call gets.
    pub(crate) passed: BTreeSet<(FunctionId, Vec<Pointer>)>,
    /// The pointers that it passes to unknown functions, each with its own frame there.
    pub(crate) handed: BTreeSet<(Frame, Pointer)>,
    /// Whether some of its paths were dropped at a limit.
    pub(crate) is_cut: bool,
    /// What it returns.
    pub(crate) result: Option<Value>,
    /// Whether it takes, releases or waits with a mutex on its caller's behalf.
    pub(crate) is_wrapper: bool,
    /// Whether it or a followed callee has a loop.
    pub(crate) loops: bool,
    /// How many operations were interpreted.
    pub(crate) cost: usize,
}

impl Act {
    /// The memory that it accesses, the mutex that it takes, or the pointers that it passes.
    pub(crate) fn pointers(&self) -> impl Iterator<Item = &Pointer> {
        let (own, arguments) = match self {
            Self::Access { at, .. } | Self::Free(at) | Self::Acquire { hold: Hold { mutex: at, .. }, .. } => (Some(at), &[][..]),
            Self::Call { arguments, .. } => (None, &arguments[..]),
            _ => (None, &[][..]),
        };
        own.into_iter().chain(arguments.iter().filter_map(Value::pointer))
    }

    /// Whether it initializes or destroys a mutex.
    pub(crate) fn manages_mutex(&self) -> bool {
        matches!(self, Self::Initialize { .. } | Self::Destroy(_))
    }

    /// The same with each pointer replaced. `None` if one that it needs is null.
    pub(crate) fn mapped(&self, map: impl Fn(&Pointer) -> Option<Pointer>) -> Option<Self> {
        let mut act = self.clone();
        match &mut act {
            Self::Access { at, .. }
            | Self::Free(at)
            | Self::Destroy(at)
            | Self::Initialize { mutex: at, .. }
            | Self::Acquire { hold: Hold { mutex: at, .. }, .. }
            | Self::Foreign { through: Some(at), .. } => *at = map(at)?,
            Self::Call { arguments, .. } => {
                for argument in arguments {
                    *argument = argument.pointer().and_then(&map).map_or(Value::Unknown, Value::of);
                }
            }
            _ => {}
        }
        Some(act)
    }
}

impl Site {
    /// The hold that it begins, if it locks or tries to.
    pub(crate) fn acquires(&self) -> Option<&Hold> {
        if let Act::Acquire { hold, .. } = &self.act { Some(hold) } else { None }
    }
}

impl Hold {
    pub(crate) fn mapped(&self, map: impl Fn(&Pointer) -> Option<Pointer>) -> Option<Self> {
        Some(Self { mutex: map(&self.mutex)?, ..*self })
    }
}
