//! Identifies shared data by its names in the source, and finds all accesses to given data.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::Gather;

use crate::code::FunctionId;
use crate::flow::pointer::{Name, Pointer, Root, Value};
use crate::flow::site::{Act, Frame, Site};
use crate::version::Version;
use crate::walk::{Reached, Search};
use crate::witness::Spot;

/// The innermost name on the way to some memory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Leaf {
    pub(crate) name: Name,
    /// Whether the memory is only pointed to from there, as a vector's elements are.
    pub(crate) is_behind: bool,
}

/// Some shared data.
#[derive(Clone, Default)]
pub(crate) struct Data {
    pub(crate) leaves: BTreeSet<Leaf>,
    /// All names on the ways there. They tell one list or vector from the many others of its type.
    pub(crate) names: BTreeSet<Name>,
}

impl Pointer {
    pub(crate) fn leaf(&self) -> Option<Leaf> {
        let is_behind = self.hops.len() > 1 && self.hops.last().is_some_and(|hop| hop.fields.is_empty());
        Some(Leaf { name: self.names().next_back()?, is_behind })
    }
}

impl Reached {
    /// Its memory, if it is an access, and whether it writes.
    pub(crate) fn access(&self) -> Option<(&Pointer, bool)> {
        match &self.act {
            Act::Access { at, writes, .. } => Some((at, *writes)),
            Act::Free(at) => Some((at, true)),
            _ => None,
        }
    }
}

fn is_access(site: &Site) -> bool {
    matches!(site.act, Act::Access { .. } | Act::Free(_))
}

impl Version<'_> {
    pub(crate) fn frame(&self, (symbol, position): &Spot) -> Option<Frame> {
        Some(Frame { function: self.code.function(symbol)?, position: *position })
    }

    /// The accesses at the ends of some call stacks, each in the terms of the outermost function that leads there by direct calls. Of a
    /// library's call that touches an object and what lies behind it, only the former count: a pointer that was copied under a mutex may
    /// be followed without it.
    pub(crate) fn accesses_at(&self, stacks: impl Iterator<Item = Vec<Frame>>) -> Vec<Reached> {
        let stacks: BTreeSet<_> = stacks.gather();
        let mut found: Vec<Reached> =
            stacks.iter().flat_map(|stack| (0..stack.len()).find_map(|n| self.along(&stack[n..]))).flatten().collect();
        let leaf = |reached: &Reached| Some((*reached.frame(), reached.access()?.0.leaf()?));
        let leaves: BTreeSet<_> = found.iter().filter_map(leaf).gather();
        let is_kept = |(frame, leaf): (Frame, Leaf)| !leaf.is_behind || !leaves.contains(&(frame, Leaf { is_behind: false, ..leaf }));
        found.retain(|reached| leaf(reached).is_some_and(is_kept));
        found
    }

    /// `None` if the calls of a stack are not all direct.
    fn along(&self, stack: &[Frame]) -> Option<Vec<Reached>> {
        let on_it =
            |function: FunctionId| self.facts[function].sites.iter().filter(|site| site.stack.iter().all(|frame| stack.contains(frame)));
        let mut open: Vec<Reached> = on_it(stack[0].function).map(Reached::of).collect();
        let mut found = Vec::new();
        while let Some(reached) = open.pop() {
            match (&reached.act, stack.strip_prefix(&reached.stack[..])) {
                (Act::Call { function, arguments, .. }, Some([next, ..])) if next.function == *function => {
                    open.extend(on_it(*function).filter_map(|site| self.below(&reached, arguments, site)));
                }
                (Act::Access { .. } | Act::Free(_), Some([])) => found.push(reached),
                _ => {}
            }
        }
        (!found.is_empty()).then_some(found)
    }

    /// All accesses to some data, on each way from an entry, whether they ever ran or not.
    pub(crate) fn accesses_to(&self, data: &Data) -> BTreeMap<Leaf, Vec<Reached>> {
        self.accesses_from(&self.entries, data)
    }

    /// Those on the ways from some functions.
    pub(crate) fn accesses_from(&self, entries: &BTreeSet<FunctionId>, data: &Data) -> BTreeMap<Leaf, Vec<Reached>> {
        let mut found = BTreeMap::<Leaf, Vec<Reached>>::new();
        for reached in self.searching(data, |search| self.walk(entries.iter().flat_map(|&entry| &self.facts[entry].sites), search)) {
            if let Some(leaf) = reached.access().and_then(|(at, _)| at.leaf()).filter(|leaf| data.leaves.contains(leaf)) {
                found.entry(leaf).or_default().push(reached);
            }
        }
        found
    }

    /// Calls `walk` with a search that finds the accesses to some data, and some that only their callers can name.
    pub(crate) fn searching<R>(&self, data: &Data, walk: impl FnOnce(&Search<'_>) -> R) -> R {
        let names: BTreeSet<&Name> = data.leaves.iter().map(|leaf| &leaf.name).gather();
        let is_named = |at: &Pointer| {
            let last =
                if matches!(at.root, Root::Global(_)) { at.resolved(&self.code).names().next_back() } else { at.names().next_back() };
            last.is_some_and(|name| names.contains(&name))
        };
        let passes = |arguments: &[Value]| arguments.iter().filter_map(Value::pointer).any(is_named);
        let leading = self.leading_to(|site| site.act.pointers().any(is_named));
        let may_be = |at: &Pointer| is_named(at) || (matches!(at.root, Root::Parameter(_)) && at.fields().next().is_none());
        let is_wanted = |site: &Site| is_access(site) && site.act.pointers().any(may_be);
        let enters = |function, arguments: &[Value]| leading.contains(&function) || passes(arguments);
        walk(&Search { is_wanted: &is_wanted, enters: &enters, notable: &data.names })
    }
}

impl Data {
    /// What some accesses write.
    pub(crate) fn written<'r>(accesses: impl IntoIterator<Item = &'r Reached>) -> Self {
        let mut data = Self::default();
        for (at, _) in accesses.into_iter().filter_map(Reached::access).filter(|(_, writes)| *writes) {
            data.leaves.extend(at.leaf());
            data.names.extend(at.names());
        }
        data
    }
}
