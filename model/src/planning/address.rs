//! The address that selects a per-object or per-mutex lock, where it is not the accessed address: the object's start, or the mutex.

use alloc::boxed::Box;
use alloc::string::String;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::code::program::Place;

/// With `by = "mutex"`, a mutex of the program. With `by = "object"`, the start of the record whose fields are accessed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(untagged, deny_unknown_fields, expecting = "a table with `global`, `record`, `array` or `pointer`, and `offset`")]
pub enum Address {
    /// In a global variable.
    Global {
        /// Its linkage name; with `@` and the module's path behind it when the name is local.
        global: String,
        /// In bytes.
        offset: u64,
    },
    /// In the object through which the access goes, or in its only part of this type, such as a base class.
    Field {
        /// The name of the type.
        record: String,
        /// In bytes.
        offset: u64,
    },
    /// In the element of a global array through which the access goes.
    Element {
        /// The global, named as above.
        array: String,
        /// In bytes from the start of the global, with every computed index taken as 0.
        offset: u64,
    },
    /// In what a pointer points to.
    Behind {
        /// In bytes.
        offset: u64,
        /// The global or field that holds the pointer.
        pointer: Box<Self>,
    },
}

impl Address {
    /// The address of a place, if it is a global or a field.
    #[must_use]
    pub fn of(place: &Place) -> Option<Self> {
        match place {
            Place::Global { name, offset } => Some(Self::Global { global: name.clone(), offset: *offset }),
            Place::Field { record, offset } => Some(Self::Field { record: record.clone(), offset: *offset }),
            Place::GlobalElement { .. } | Place::Pointer { .. } => None,
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Global { global, offset } => write!(f, "offset {offset} of {global}"),
            Self::Field { record, offset } => write!(f, "offset {offset} of a {record}"),
            Self::Element { array, offset } => write!(f, "offset {offset} of an element of {array}"),
            Self::Behind { offset, pointer } => write!(f, "offset {offset} behind the pointer at {pointer}"),
        }
    }
}
