//! Shared data by the names that the source gives it, and all accesses to some of it.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::code::{Code, Field};
use crate::flow::pointer::{Pointer, Root, Value};
use crate::flow::site::{Act, Site};
use crate::version::Version;
use crate::walk::{Reached, Search};
use crate::witness::Spot;

/// A field or a global variable.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Name {
    Field(Field),
    Global(Rc<str>),
}

/// The innermost name on the way to some memory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Leaf {
    pub(crate) name: Name,
    /// Whether the memory is only pointed to from there, as a vector's elements are.
    pub(crate) is_behind: bool,
}

impl Name {
    pub(crate) fn told(&self, code: &Code<'_>) -> String {
        match self {
            Self::Field(field) => field.to_string(),
            Self::Global(symbol) => code.symbols.get(symbol).map_or(&**symbol, |symbol| symbol.readable).to_owned(),
        }
    }

    pub(crate) fn record(&self) -> Option<&str> {
        if let Self::Field(field) = self { Some(&field.record) } else { None }
    }
}

impl Pointer {
    /// Outermost first.
    pub(crate) fn names(&self) -> impl DoubleEndedIterator<Item = Name> {
        let global = if let Root::Global(symbol) = &self.root { Some(Name::Global(symbol.clone())) } else { None };
        global.into_iter().chain(self.fields().cloned().map(Name::Field))
    }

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
    fn entered(&self, search: &Search<'_>) -> Vec<Reached> {
        self.entries.iter().flat_map(|&entry| self.walk(self.facts[entry].sites.iter(), search)).collect()
    }

    /// The accesses at some spots, on each way from an entry. Of a library's call that touches an object and what lies behind it, only
    /// the former count, since a pointer that was copied under a mutex may be followed without it.
    pub(crate) fn accesses_at(&self, is_wanted: &dyn Fn(&Spot) -> bool) -> Vec<Reached> {
        let is_wanted = |site: &Site| is_access(site) && site.stack.last().is_some_and(|frame| is_wanted(&self.spot(frame)));
        let leading = self.leading_to(is_wanted);
        let mut found = self.entered(&Search { is_wanted: &is_wanted, enters: &|function, _| leading.contains(&function) });
        let leaf = |reached: &Reached| Some((*reached.frame(), reached.access()?.0.leaf()?));
        let leaves: BTreeSet<_> = found.iter().filter_map(leaf).collect();
        found.retain(|reached| {
            leaf(reached).is_some_and(|(frame, leaf)| !leaf.is_behind || !leaves.contains(&(frame, Leaf { is_behind: false, ..leaf })))
        });
        found
    }

    /// All accesses to some data, on each way from an entry, whether they ever ran or not.
    pub(crate) fn accesses_to(&self, leaves: &BTreeSet<Leaf>) -> BTreeMap<Leaf, Vec<Reached>> {
        let mut found = BTreeMap::<Leaf, Vec<Reached>>::new();
        for reached in self.searching(leaves, |search| self.entered(search)) {
            let leaf = reached.access().and_then(|(at, _)| at.leaf()).filter(|leaf| leaves.contains(leaf));
            leaf.into_iter().for_each(|leaf| found.entry(leaf).or_default().push(reached.clone()));
        }
        found
    }

    /// Calls `walk` with a search that finds the accesses to some data, and some that only their callers can name.
    pub(crate) fn searching<R>(&self, leaves: &BTreeSet<Leaf>, walk: impl FnOnce(&Search<'_>) -> R) -> R {
        let names: BTreeSet<&Name> = leaves.iter().map(|leaf| &leaf.name).collect();
        let is_named = |at: &Pointer| at.resolved(&self.code).names().next_back().is_some_and(|name| names.contains(&name));
        let passes = |arguments: &[Value]| arguments.iter().filter_map(Value::pointer).any(is_named);
        let leading = self.leading_to(|site| match &site.act {
            Act::Access { at, .. } | Act::Free(at) => is_named(at),
            Act::Call { arguments, .. } => passes(arguments),
            _ => false,
        });
        let is_wanted = |site: &Site| match &site.act {
            Act::Access { at, .. } | Act::Free(at) => {
                is_named(at) || (matches!(at.root, Root::Parameter(_)) && at.fields().next().is_none())
            }
            _ => false,
        };
        walk(&Search { is_wanted: &is_wanted, enters: &|function, arguments| leading.contains(&function) || passes(arguments) })
    }
}

/// The data that some accesses write.
pub(crate) fn written(accesses: &[Reached]) -> BTreeSet<Leaf> {
    accesses.iter().filter_map(Reached::access).filter(|(_, writes)| *writes).filter_map(|(at, _)| at.leaf()).collect()
}
