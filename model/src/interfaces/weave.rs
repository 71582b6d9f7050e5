//! What is asked of the passes for `atomfix enforce`: where the events of properties happen, and which values they carry.
//!
//! At each such place the passes call [`EVENT`] with an array of 64-bit words: for every pointcut that matches there, its index and then
//! its values.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::interfaces::pass::{Hooks, PassError, Transformed};

/// `void (const u64 *words, u64 count, const char *place, u64 mark)`. `mark` is what [`MARK`] returned when the call began that is ending,
/// otherwise all ones.
pub const EVENT: &str = "__atomfix_monitor_event";
/// `u64 (void)`: how many monitored objects the calling thread has freed.
pub const MARK: &str = "__atomfix_monitor_mark";
/// What precedes a serialized [`Order`], and no `pass::Order`.
pub const TAG: &[u8] = b"weave";

/// On which side of an operation an event happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum When {
    /// Before it begins.
    Before,
    /// When it has ended, also by an exception.
    After,
}

/// What the patterns of a pointcut name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// Functions.
    Call,
    /// Fields and globals that are read.
    Read,
    /// Fields and globals that are written.
    Write,
}

/// Where a value of an event comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// An argument, from 0. `this` is the first.
    Argument(usize),
    /// What the call returned.
    Result,
    /// The object whose field is accessed.
    Target,
    /// What is read or written.
    Value,
    /// The calling thread. The runtime fills it in.
    Thread,
}

/// A set of places in a program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pointcut {
    /// On which side.
    pub when: When,
    /// Of what.
    pub operation: Operation,
    /// Names with wildcards, of which one must match.
    pub patterns: Vec<String>,
    /// Names with wildcards, of which none may match.
    pub except: Vec<String>,
    /// The values to pass.
    pub values: Vec<Source>,
}

/// The units of one program or library, and what to put into them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Order {
    /// Where events happen.
    pub pointcuts: Vec<Pointcut>,
    /// The locks to inject as well: a plan's text.
    pub plan: Option<String>,
    /// The hooks to add as well.
    pub hooks: Option<Hooks>,
    /// The bitcode to change.
    pub units: Vec<ByteBuf>,
    /// The C code of the properties, which gets hooks but no events.
    pub code: ByteBuf,
    /// Units of other libraries that get the same hooks.
    pub neighbors: Vec<ByteBuf>,
}

/// What came of an [`Order`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// For each unit. Events count as operations.
    pub units: Vec<Result<Transformed, PassError>>,
    /// The C code of the properties.
    pub code: Result<Transformed, PassError>,
    /// What the pointcuts matched.
    pub found: Found,
}

/// What pointcuts matched, and what else there is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Found {
    /// The matched names, by index of the pointcut and of its pattern.
    pub matches: BTreeMap<(usize, usize), BTreeSet<String>>,
    /// Why a pointcut cannot be applied to something that it matches.
    pub errors: BTreeSet<(usize, String)>,
    /// Why a pointcut may not bind what its author meant.
    pub warnings: BTreeSet<(usize, String)>,
    /// The names of all functions.
    pub functions: BTreeSet<String>,
    /// The names of all accessed fields and globals, if a pointcut names any.
    pub variables: BTreeSet<String>,
    /// The symbols of functions that are declared, and defined in no unit.
    pub imports: BTreeSet<String>,
}
