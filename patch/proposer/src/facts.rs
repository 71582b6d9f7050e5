//! What the compiler knows of a project's source: what each name refers to, the types of variables, and what each call calls.
//!
//! `passes/clang` reads it from libclang. Offsets are in bytes of the file on disk, and code from a macro stands at the macro's name.
//! Templates are seen once, as they are written, so a name that depends on a template parameter refers to nothing.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The facts of one translation unit, by the canonical path of each file that is no system header.
pub type UnitFacts = BTreeMap<String, FileFacts>;

/// The facts of one file. Each table is by offset.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct FileFacts {
    /// For each use of a name that the project declares, the name in its first declaration.
    pub references: BTreeMap<usize, Location>,
    /// The variables, fields and parameters, at their names.
    pub variables: BTreeMap<usize, Type>,
    /// The calls of functions and constructors.
    pub calls: BTreeMap<usize, Vec<Function>>,
    /// The statements that are an expression of class type.
    pub temporaries: BTreeMap<usize, Type>,
}

/// A byte of a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    /// Canonical.
    pub path: String,
    /// From the start of the file.
    pub offset: usize,
}

/// A type, seen through aliases and references.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Type {
    /// What it is. The fields below are about what a pointer points to, and about the elements of an array.
    pub shape: Shape,
    /// What it points to, if it is a plain pointer.
    pub pointee: Shape,
    /// Its name without scopes and template arguments, if a system header declares it: `mutex`, `pthread_mutex_t`.
    pub library_name: Option<String>,
    /// The name in the definition of its class, if that is the project's.
    pub class: Option<Location>,
    /// The destructor of that class.
    pub destructor: Option<Function>,
    /// The library's name of the mutex that it is, or that its class has as a field.
    pub mutex: Option<String>,
}

/// The kinds of type that patches treat differently.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shape {
    /// An integer or `bool`.
    Integer,
    /// `_Atomic` or `std::atomic`.
    Atomic,
    /// A plain pointer.
    Pointer,
    /// `std::unique_ptr` or `std::shared_ptr`.
    SmartPointer,
    /// An array.
    Array,
    /// Any other class, struct or union.
    Class,
    /// Anything else, and a template parameter.
    #[default]
    Other,
}

/// A function that is called.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Function {
    /// One of a system header.
    Library {
        /// The class of a method.
        class: Option<String>,
        /// Without scopes.
        name: String,
    },
    /// One of the project that this unit defines.
    Defined {
        /// The file of the definition.
        path: String,
        /// Its extent there.
        bytes: Range<usize>,
    },
    /// One that another unit defines, by its linkage names.
    Declared(Vec<String>),
}

/// The mutexes of POSIX, C and C++.
pub const MUTEXES: [&str; 10] = [
    "pthread_mutex_t",
    "pthread_rwlock_t",
    "pthread_spinlock_t",
    "mtx_t",
    "mutex",
    "timed_mutex",
    "recursive_mutex",
    "recursive_timed_mutex",
    "shared_mutex",
    "shared_timed_mutex",
];

/// The guards of C++.
pub(crate) const GUARDS: [&str; 4] = ["lock_guard", "unique_lock", "scoped_lock", "shared_lock"];

impl Type {
    /// Whether it is, or points to, one of these types of a library.
    pub(crate) fn is(&self, names: &[&str]) -> bool {
        self.library_name.as_deref().is_some_and(|name| names.contains(&name))
    }
}
