//! What the analyses need to know about the program: its units of work and its atomic sets.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{SiteKey, fnv1a};
use model::program::{Place, Program};

/// Which two accesses of a thread are expected to be atomic.
#[derive(Clone, Debug, Default)]
pub enum Units {
    /// Those within one activation of a function, its callees included.
    #[default]
    Functions,
    /// Those with one of these frontiers.
    Pairs(BTreeSet<[SiteKey; 2]>),
}

/// The atomic set of what a site accesses.
#[derive(Clone, Copy, Debug)]
pub enum Membership {
    /// The fields of the object that begins so many bytes before.
    Field(u64),
    /// The globals that one source file uses, by a hash of its name.
    Global(u64),
}

/// What the analyses know about the program.
#[derive(Clone, Debug, Default)]
pub struct Code {
    /// Its units of work.
    pub units: Units,
    /// Memory that only other sites access is an atomic set by itself.
    pub sets: BTreeMap<SiteKey, Membership>,
}

impl Code {
    /// Derives the atomic sets from a program's types.
    #[must_use]
    pub fn of(program: &Program, units: Units) -> Self {
        let nodes = program.functions.iter().flat_map(|function| function.nodes.iter().map(move |node| (function, node)));
        let sets = nodes.filter_map(|(function, node)| match node.accesses().first()?.place {
            Place::Field { offset, .. } => Some((node.site?, Membership::Field(offset))),
            Place::Global { .. } | Place::GlobalElement { .. } => Some((node.site?, Membership::Global(fnv1a(function.module.as_bytes())))),
            Place::Pointer { .. } => None,
        });
        Self { units, sets: sets.collect() }
    }
}
