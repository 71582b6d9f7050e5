//! Further results from libclang. They are kept out of [`Answer`](crate::declarations::Answer), since new fields would break its released
//! API.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::declarations::{Function, Type};

/// Only the fields of the question's topic are filled.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Details {
    /// Of an outline: for each type, the classes whose methods it has, and the free functions that take it first.
    pub members: BTreeMap<String, BTreeSet<String>>,
    /// Of an outline: the types whose functions are mostly inline.
    pub inline: BTreeSet<String>,
    /// Of an outline: for each header, the free functions that take no structure.
    pub modules: BTreeMap<String, BTreeSet<String>>,
    /// Of an API: the pure virtual methods of the abstract classes that it is or that its functions take.
    pub interfaces: BTreeMap<String, Vec<PureMethod>>,
    /// Of an API: for the spelling of each class or pointer that a method returns, the name of the class and its methods.
    pub returned: BTreeMap<String, (String, Vec<Function>)>,
    /// Of an API: the other free functions without parameters that return no pointer.
    pub procedures: Vec<String>,
    /// Of an API: the comment of each function.
    pub comments: Vec<(String, String)>,
    /// Of a client: what it includes, in order. Each list has the name to include, and then the files that come with it.
    pub includes: Vec<Vec<String>>,
    /// Of a client: its free functions.
    pub bodies: Vec<Body>,
}

/// A method that a mock must define.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PureMethod {
    /// Its name, parameters and qualifiers.
    pub declarator: String,
    /// The spelling of its result.
    pub result: String,
    /// Whether that is nothing or a number.
    pub has_plain_result: bool,
}

/// The definition of a function.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Body {
    pub name: String,
    /// Whether it has neither parameters nor a result.
    pub is_procedure: bool,
    /// In bytes, with its braces.
    pub offsets: Range<usize>,
    /// The statements of its outermost block.
    pub parts: Vec<Part>,
}

/// A statement.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Part {
    /// In bytes. Only a declaration includes its semicolon.
    pub offsets: Range<usize>,
    /// The variable that it declares.
    pub variable: Option<String>,
    /// The type of that variable or of the expression, unless it is a reference.
    pub value: Option<Type>,
    /// Whether it calls a function.
    pub has_call: bool,
    /// The name and the linkage name of each function of the project that it calls. One in a loop comes twice.
    pub callees: Vec<(String, String)>,
}
