//! The requests and replies between `atomfix` and the passes, which run in a separate process so that only it loads LLVM.
//!
//! Sizes are those of whole programs; a unit is the bitcode of one compiler call.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use serde_bytes::{ByteBuf, Bytes};

use crate::base::ids::{FunctionKey, LockId, NodeId};
use crate::code::program::Module;

/// Before an [`Order`] to transform, asks instead which of the plan's atomic locks cannot be made atomic instructions. The answer is a
/// `Vec<Result<Unlowered, PassError>>`, unit by unit.
pub const MECHANISMS: &[u8] = b"mechanisms";

/// Before whether to announce libraries' mutexes, a plan's text, some units that it changes and the [`Facts`] of the others, asks for these
/// units as they ship. The answer is a `Vec<Result<Shipped, PassError>>`, the facts of all units, and the table of locks.
pub const HARDENED: &[u8] = b"hardened";

/// Before a list of units, asks for their [`Symbols`]. The answer is a `Vec<Result<Symbols, PassError>>`, unit by unit.
pub const SYMBOLS: &[u8] = b"symbols";

/// Before a list of units, asks to mark them for ThreadSanitizer. The answer has each one's bitcode, and whether it has fences or assembly.
pub const SANITIZED: &[u8] = b"sanitized";
/// Before all units of a program, asks for them with the gate's hooks. The answer is a `Vec<Result<Divided, PassError>>`, unit by unit.
pub const PARTS: &[u8] = b"parts";
/// Before a list of [`Divided::parts`], asks for them ready to be compiled. The answer is a `Vec<Result<ByteBuf, PassError>>`.
pub const FINISHED: &[u8] = b"finished";

/// Before the path of a newer libLLVM and a list of its modules, asks for them as our bitcode. The answer is a `Vec<Result<ByteBuf, PassError>>`.
pub const NEWER: &[u8] = b"newer";
/// Before [`Crates`], asks for them as one module. The answer is a `Result<ByteBuf, PassError>`. Behind the module of a program that is
/// not optimized follow its parts, which are compiled in its place.
pub const RUST: &[u8] = b"rust";

/// A unit with the gate's hooks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Divided {
    /// Its bitcode is empty if there are parts.
    pub transformed: Transformed,
    /// Of a Rust program, a module for each crate, which has yet to be [`FINISHED`].
    pub parts: Vec<ByteBuf>,
}

/// The bitcode that rustc hands to a linker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crates {
    /// The modules of the user's crates and their dependencies, not optimized.
    pub own: Vec<ByteBuf>,
    /// Those of the standard library, which come optimized, and ours.
    pub precompiled: Vec<ByteBuf>,
    /// Whether they make a shared library, whose Rust symbols others may use.
    pub is_shared: bool,
    /// Whether they are optimized. Only such a program is fit to be shipped, and keeps the code that prints backtraces.
    pub is_optimized: bool,
}

/// The functions and aliases of a unit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Symbols {
    /// Those that it defines.
    pub defined: Vec<String>,
    /// Those that it leaves to others.
    pub declared: Vec<String>,
}

/// Locks that cannot be made atomic instructions, each with a reason.
pub type Unlowered = BTreeMap<LockId, String>;

/// Which hooks to add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Hooks {
    /// Those of `runtime-rt/record`.
    Record,
    /// The same by operation (`operation`), with the short way through each in its place: to be compiled with `runtime-rt/record` only.
    RecordInline,
    /// Those of `runtime-rt/gate`.
    Gate,
}

/// Why an instruction that touches memory or calls is no site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Skip {
    /// A local whose address stays in the function.
    Stack,
    /// A thread-local variable whose address its thread keeps to itself.
    ThreadLocal,
    /// Memory that never changes.
    Constant,
    /// A slot of a virtual table.
    VirtualTable,
    /// Relative to a segment register, or of a size that is not known.
    Unaddressable,
    /// An intrinsic that is none of the memory ones.
    Intrinsic,
    /// A vector or target intrinsic that touches memory, of which no lanes are known.
    VectorMemory,
}

/// A transformed unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transformed {
    /// The bitcode.
    #[serde(with = "serde_bytes")]
    pub bitcode: Vec<u8>,
    /// Sites in functions that were not left alone.
    pub sites: u64,
    /// Instructions that are no sites, by reason.
    pub skipped: BTreeMap<Skip, u64>,
    /// Functions into which nothing was inserted, or not all that belongs there, and why.
    pub refused: Vec<(String, String)>,
    /// Operations of the plan that were inserted.
    pub operations: u64,
}

/// What the hardening of a unit must know of the other units of its file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Facts {
    /// Whether one sets the type of cancellation.
    pub sets_cancel_type: bool,
    /// The repairs of which one opens scopes.
    pub scoped: BTreeSet<LockId>,
}

impl Facts {
    /// Those of more units.
    #[must_use]
    pub fn and(self, other: &Self) -> Self {
        Self { sets_cancel_type: self.sets_cancel_type || other.sets_cancel_type, scoped: &self.scoped | &other.scoped }
    }
}

/// A hardened unit, and its own facts.
pub type Shipped = (Transformed, Facts);

/// What the passes are to do with units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Work {
    /// To say what is in them.
    Extract,
    /// To change them.
    Transform {
        /// The locks to inject: a plan's text, as files hold it.
        plan: Option<String>,
        /// The hooks to add.
        hooks: Option<Hooks>,
    },
}

/// Work, and the units to do it with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order<'a> {
    /// What to do.
    pub work: Work,
    /// With which bitcode.
    #[serde(borrow)]
    pub units: Vec<&'a Bytes>,
}

/// What came of an order, unit by unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// What is in them.
    Extracted(Vec<Result<Module, PassError>>),
    /// What became of them; and the bitcode that defines the locks of the plan, if there is one.
    Transformed(Vec<Result<Transformed, PassError>>, Option<Result<ByteBuf, PassError>>),
}

/// Why a pass gave no result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PassError {
    /// The bytes are not bitcode that LLVM 22 reads.
    #[error("the bitcode cannot be read: {message}")]
    Unreadable {
        /// LLVM's words.
        message: String,
    },
    /// The plan names a node that the function does not have.
    #[error("the plan names {node} of {function} ({key}), which has {nodes} nodes")]
    UnknownNode {
        /// The function's linkage name.
        function: String,
        /// Its key.
        key: FunctionKey,
        /// The node.
        node: NodeId,
        /// How many it has.
        nodes: usize,
    },
    /// The plan names an edge that the function does not have.
    #[error("the plan names a control-flow edge from {from} to {to} that {function} ({key}) does not have")]
    UnknownEdge {
        /// The function's linkage name.
        function: String,
        /// Its key.
        key: FunctionKey,
        /// Where the edge begins.
        from: NodeId,
        /// Where it ends.
        to: NodeId,
    },
    /// The plan wants code on an edge that cannot be split.
    #[error("no code can be placed on the edge from {from} to {to} of {function} ({key})")]
    Unplaceable {
        /// The function's linkage name.
        function: String,
        /// Its key.
        key: FunctionKey,
        /// Where the edge begins.
        from: NodeId,
        /// Where it ends.
        to: NodeId,
    },
    /// The plan wants locks in a function in which none may be placed.
    #[error("the plan places locks in {function} ({key}), which cannot be instrumented: {why}")]
    Refused {
        /// The function's linkage name.
        function: String,
        /// Its key.
        key: FunctionKey,
        /// What is odd about it.
        why: String,
    },
    /// The result is not valid bitcode: a bug in atomfix.
    #[error("atomfix generated invalid code for {function} (this is a bug in atomfix): {message}")]
    Invalid {
        /// The function's linkage name.
        function: String,
        /// LLVM's words.
        message: String,
    },
    /// Something that cannot happen did: a bug in atomfix.
    #[error("{what} (this is a bug in atomfix)")]
    Internal {
        /// What happened.
        what: String,
    },
}
