//! A *witness* records two calls that failed when run concurrently. It identifies the code in them that must not interleave.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, SiteKey};
use model::program::Function;
use serde::{Deserialize, Serialize};

/// The uses of some data, two of which went wrong together.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    pub parties: Vec<Party>,
    /// The accesses that conflicted, and the calls between them and their parties.
    pub data: Vec<SiteKey>,
    /// Whether it needs one lock for the whole process: neither a mutex of the program nor a lock for each object will do.
    pub needs_lock: bool,
    /// Whether its lock need not span the callbacks that its parties make without a mutex.
    pub ends_at_callbacks: bool,
    /// Whether it covers only an initialization, and not the later uses of the data.
    pub is_first_use: bool,
    /// Whether it comes from a load or a race report. It then names all its parties and their nodes itself.
    pub is_of_load: bool,
    /// Whether it is a guess that threads make its calls at the same time. It then gets a guard, and no repair.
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
    /// Whether it only uses the same data, and was not seen beside another thread.
    pub is_sibling: bool,
    pub iterations: Iterations,
}

/// Whether one hold spans the iterations of a party's loops.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Iterations {
    /// Unless the loop may be polling.
    #[default]
    ByCode,
    /// Not those of a thread's own loops: the outermost ones, and those around all nodes of the party.
    Apart,
    /// Those of all other loops.
    Inner,
    Together,
}

/// The name of the source file that has a function. Another build may have it in another folder.
#[must_use]
pub fn file_name(function: &Function) -> &str {
    function.module.rsplit('/').next().unwrap_or_default()
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// An entry of `witnesses.toml`. [`Witness`] explains the fields that it shares.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct StoredWitness {
    /// The two functions, as the rules of `[api]` name them.
    pub functions: [String; 2],
    /// What went wrong, for people.
    pub failure: String,
    /// The test's call, if nothing shows that its own program overlaps it. That program then needs no repair.
    pub test: Option<SiteKey>,
    /// The name of that program's file, which outlasts an edit of the test.
    pub test_program: Option<String>,
    pub needs_lock: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_at_callbacks: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_first_use: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_precaution: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_of_load: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scratch: Vec<String>,
    pub data: BTreeSet<SiteKey>,
    #[serde(rename = "party")]
    pub parties: BTreeSet<StoredParty>,
    /// The source positions of its sites in headers, by which they are found in other instances of the same code.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub positions: BTreeMap<String, BTreeSet<SiteKey>>,
    /// Its sites at fault, by the name of their source file. They may lie in several libraries.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, BTreeSet<SiteKey>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct StoredParty {
    pub sites: BTreeSet<SiteKey>,
    pub callers: Vec<SiteKey>,
    pub lock: Vec<SiteKey>,
    pub writes: bool,
    pub at_fault: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_sibling: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub iterations: Iterations,
}

impl StoredWitness {
    /// The sites of its parties at fault.
    pub fn faults(&self) -> impl Iterator<Item = SiteKey> {
        self.parties.iter().filter(|party| party.at_fault).flat_map(|party| &party.sites).copied()
    }

    /// Those that a program with these source files has, unless its code has changed.
    pub fn faults_in(&self, files: &BTreeSet<&str>) -> impl Iterator<Item = SiteKey> {
        self.faults().filter(|site| self.files.iter().all(|(file, sites)| !sites.contains(site) || files.contains(file.as_str())))
    }
}
