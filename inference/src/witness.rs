//! A *witness* records two calls that failed when run concurrently. It identifies the code in them that must not interleave.

use model::ids::{FunctionId, SiteKey};

/// The uses of some data, two of which went wrong together.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    pub parties: Vec<Party>,
    /// The accesses that conflicted, and the calls between them and their parties.
    pub data: Vec<SiteKey>,
    /// Whether no mutex of the program will do.
    pub needs_lock: bool,
    /// Whether its lock need not span the callbacks that its parties make without a mutex.
    pub ends_at_callbacks: bool,
    /// Whether it covers only an initialization, and not the later uses of the data.
    pub is_first_use: bool,
    /// Whether its lock may pause.
    pub is_precaution: bool,
    /// Its data, if those are only static variables that carry nothing from one call to the next.
    pub scratch: Vec<String>,
    /// The functions that a rule keeps from overlapping its calls. To use its data does not make them parties.
    pub excluded: Vec<FunctionId>,
}

/// One use, in the innermost function that has all of it.
#[derive(Clone, Debug, Default)]
pub struct Party {
    /// The accesses and calls of that function which take part.
    pub sites: Vec<SiteKey>,
    /// The calls that led to the function, the innermost first.
    pub callers: Vec<SiteKey>,
    /// The stack of the call that took the mutex which it held at its first access, if it held one.
    pub lock: Vec<SiteKey>,
    pub writes: bool,
    /// False if one critical section contains it, which excludes the other parties that are not at fault.
    pub is_at_fault: bool,
}
