//! Defines *outlines*, the summaries of bitcode that the judge reads: a unit's declarations, and each function's flow of pointers and
//! flags.
//!
//! The same atomfix build writes them (`passes`) and reads them (`judge`), so the format has no version. Unlike `model::program`, they keep
//! locals, stored values and branch conditions, which are needed to track objects like `std::unique_lock`. Other arithmetic is left out,
//! and its results count as unknown.
#![forbid(unsafe_code)]

use serde::{Deserialize, Serialize};

/// Before a list of units, asks the passes for their outlines. The answer is a `Vec<Result<Unit, PassError>>`.
pub const ORDER: &[u8] = b"outline";

/// A value within one function. The parameters come first.
pub type Register = u32;
/// An index into [`Function::blocks`].
pub type BlockId = u32;
/// An index into [`Unit::symbols`].
pub type SymbolId = u32;
/// An index into [`Unit::records`].
pub type RecordId = u32;

/// One unit.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Unit {
    /// The functions that it defines. A variable whose initial value holds addresses has one too, without lines, that stores them.
    pub functions: Vec<Function>,
    /// The functions and variables that it defines or uses.
    pub symbols: Vec<Symbol>,
    /// The members that its code steps to.
    pub fields: Vec<Field>,
    /// The records of its debug information.
    pub records: Vec<Record>,
}

/// A function or a global variable.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Symbol {
    /// Its linkage name; with `@` and the unit's name behind it if the name is local.
    pub name: String,
    /// As the source names it.
    pub readable: String,
    /// `None` if it is defined elsewhere.
    pub definition: Option<Definition>,
    /// Whether it is a function that is used otherwise than by calling it, or runs before `main`.
    pub is_taken: bool,
    /// Whether it is local, and only ever called or passed to a call.
    pub is_only_passed: bool,
    /// What it is a second name of.
    pub alias_of: Option<SymbolId>,
}

/// How a symbol is defined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definition {
    /// Who else can name it.
    pub linkage: Linkage,
    /// Whether its visibility is `hidden`.
    pub is_hidden: bool,
    /// In bytes; 0 where nothing is said.
    pub alignment: u32,
    /// Empty where nothing is said.
    pub section: String,
    /// What a variable holds; `None` for a function.
    pub variable: Option<Variable>,
}

/// The kinds of linkage that the source can tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Linkage {
    /// `static`, or in an anonymous namespace.
    Local,
    /// Inline, or an instance of a template.
    Inline,
    /// Another definition may replace it.
    Weak,
    /// The one definition.
    External,
}

/// A global variable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variable {
    /// Whether each thread has its own.
    pub is_thread_local: bool,
    /// Whether all its bytes start as zero.
    pub is_zeroed: bool,
    /// The record that it is, or is an array of.
    pub record: Option<RecordId>,
}

/// A member of a record.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Field {
    /// The record's name, with its scopes and without template arguments.
    pub record: String,
    /// Where the record is declared; empty without debug information.
    pub file: String,
    /// The offset in the record, in bytes.
    pub offset: u64,
    /// `None` without debug information.
    pub member: Option<String>,
}

/// A structure or class.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Record {
    /// As [`Field::record`]; empty if it has none.
    pub name: String,
    /// Where it is declared.
    pub file: String,
    /// Its size.
    pub bytes: u64,
    /// Its members and bases.
    pub members: Vec<Member>,
}

/// A part of a record.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Member {
    /// Empty for a base class or an anonymous member.
    pub name: String,
    /// Its bytes in the record.
    pub bytes: std::ops::Range<u64>,
    /// The alignment that the source asks for; 0 for none.
    pub alignment: u64,
    /// The record that it is, or is an array of.
    pub record: Option<RecordId>,
}

/// A function with a body.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Function {
    /// Its symbol.
    pub symbol: SymbolId,
    /// The class, namespace or function that it is declared in, with template arguments; empty for none.
    pub scope: String,
    /// Its name without scope and template arguments: `push_back`, `operator()`, `~Queue`.
    pub base: String,
    /// Its name with scope and template arguments, without parameters.
    pub instance: String,
    /// Whether it is a constructor or a destructor.
    pub role: Role,
    /// Where it is defined; empty without debug information.
    pub file: String,
    /// The lines of that file which its code comes from, sorted.
    pub lines: Vec<u32>,
    /// How many parameters it has.
    pub parameters: u32,
    /// The first is the entry.
    pub blocks: Vec<Block>,
}

/// What a function does for its object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// Nothing special.
    Plain,
    /// It makes the object.
    Constructor,
    /// It ends the object.
    Destructor,
}

/// A basic block.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Block {
    /// Each register with its value for each predecessor.
    pub phis: Vec<(Register, Vec<(BlockId, Operand)>)>,
    /// Each with its line and column.
    pub operations: Vec<(Operation, [u32; 2])>,
    /// Where control goes then.
    pub end: End,
    /// The line of that.
    pub line: u32,
}

/// An input of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operand {
    /// A parameter or a result.
    Register(Register),
    /// An address so many bytes into a symbol.
    Symbol(SymbolId, i64),
    /// An integer; 0 for a null pointer, and 1 for true.
    Number(i64),
    /// Anything else.
    Unknown,
}

/// An instruction. The first register is its result.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// The address of a local variable.
    Local(Register),
    /// A conversion.
    Copy(Register, Operand),
    /// One of two values, by a condition.
    Select(Register, Operand, [Operand; 2]),
    /// Whether two values are equal.
    Equal(Register, [Operand; 2]),
    /// Whether they differ.
    Differ(Register, [Operand; 2]),
    /// Whether the first is less than the second.
    Less(Register, [Operand; 2]),
    /// Whether it is not greater.
    AtMost(Register, [Operand; 2]),
    /// The bits that both have.
    And(Register, [Operand; 2]),
    /// An address within an object.
    Step {
        /// The result.
        to: Register,
        /// Where it steps from.
        from: Operand,
        /// The constant part of the distance.
        bytes: i64,
        /// Whether an index is computed.
        is_computed: bool,
        /// An index into [`Unit::fields`].
        field: Option<u32>,
    },
    /// A load, or with `stored` a store, or with both an update.
    Access {
        /// The value that is read.
        to: Option<Register>,
        /// The address.
        at: Operand,
        /// The value that is written.
        stored: Option<Operand>,
        /// Whether it is an atomic instruction.
        is_atomic: bool,
    },
    /// Memory is copied, or set if there is no source.
    CopyBytes {
        /// The target.
        to: Operand,
        /// The source.
        from: Option<Operand>,
        /// The length.
        bytes: Operand,
    },
    /// A call.
    Call {
        /// `None` if the result is not used.
        to: Option<Register>,
        /// The function.
        callee: Operand,
        /// Its arguments.
        arguments: Vec<Operand>,
        /// Where control goes if it throws.
        unwind: Option<BlockId>,
    },
}

/// The end of a block.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum End {
    /// To the block of the case that equals the value, or else to one of the others.
    Jump {
        /// The value.
        on: Operand,
        /// Values with their blocks.
        cases: Vec<(i64, BlockId)>,
        /// None after a call that does not return, or where an exception goes on.
        others: Vec<BlockId>,
    },
    /// Back to the caller.
    Return(Operand),
}

impl Operation {
    /// The register that it sets.
    #[must_use]
    pub fn result(&self) -> Option<Register> {
        match *self {
            Self::Local(to) | Self::Copy(to, _) | Self::Select(to, ..) | Self::Step { to, .. } => Some(to),
            Self::Equal(to, _) | Self::Differ(to, _) | Self::Less(to, _) | Self::AtMost(to, _) | Self::And(to, _) => Some(to),
            Self::Access { to, .. } | Self::Call { to, .. } => to,
            Self::CopyBytes { .. } => None,
        }
    }

    /// The values that it reads.
    #[must_use]
    pub fn inputs(&self) -> Vec<Operand> {
        match self {
            Self::Local(_) => Vec::new(),
            Self::Copy(_, from) | Self::Step { from, .. } => vec![*from],
            Self::Select(_, on, [yes, no]) => vec![*on, *yes, *no],
            Self::Equal(_, two) | Self::Differ(_, two) | Self::Less(_, two) | Self::AtMost(_, two) | Self::And(_, two) => two.to_vec(),
            Self::Access { at, stored, .. } => [*at].into_iter().chain(*stored).collect(),
            Self::CopyBytes { to, from, bytes } => [*to, *bytes].into_iter().chain(*from).collect(),
            Self::Call { callee, arguments, .. } => [*callee].into_iter().chain(arguments.iter().copied()).collect(),
        }
    }
}

/// `List::Node` for `List<int>::Node`, as [`Field::record`] has it.
#[must_use]
pub fn without_arguments(name: &str) -> String {
    let mut depth = 0_usize;
    let is_outside = |&letter: &char| {
        let before = depth;
        depth = (depth + usize::from(letter == '<')).saturating_sub(usize::from(letter == '>'));
        before == 0 && depth == 0
    };
    name.chars().filter(is_outside).collect()
}
