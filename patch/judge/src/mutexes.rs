//! Names for mutexes that are the same in both builds, and what runs under each.
//!
//! A mutex is named by its field in the record that holds the guarded data. The inner field of a project's mutex wrapper class is skipped,
//! since it would give all mutexes the same name.

use std::collections::BTreeSet;

use predictor::ordered::Gather;

use crate::code::{Field, FunctionId};
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Hold, Site};
use crate::version::Version;
use crate::walk::{Reached, Search};

/// The fields that a function locks before it uses another field of the same record.
#[derive(Default)]
pub(crate) struct Guards(BTreeSet<Field>);

impl Guards {
    pub(crate) fn of(versions: &[&Version<'_>]) -> Self {
        let mut guards = BTreeSet::new();
        for (version, function) in versions.iter().flat_map(|version| version.standing().map(move |function| (version, function))) {
            for site in version.own_sites(function).filter(|site| !site.held.is_empty()) {
                let Act::Access { at, .. } = &site.act else { continue };
                let is_beside = |own: &&Field| at.fields().any(|other| other.record == own.record && other != *own);
                guards.extend(
                    site.held
                        .iter()
                        .flat_map(|hold| hold.mutex.hops.iter().rev().flat_map(|hop| hop.fields.iter().rev()).find(is_beside))
                        .cloned(),
                );
            }
        }
        Self(guards)
    }

    /// `None` for a mutex that is neither a field nor a global.
    pub(crate) fn name(&self, mutex: &Pointer) -> Option<Name> {
        let mut names = mutex.names().rev();
        let guard = names.find(|name| matches!(name, Name::Field(field) if self.0.contains(field)));
        // A function's own view of a field starts in the last object that it loads a pointer to.
        let last_object = mutex.hops.iter().rev().find_map(|hop| hop.fields.first()).filter(|_| !is_process_wide(mutex));
        guard.or_else(|| last_object.cloned().map(Name::Field)).or_else(|| mutex.names().next())
    }

    /// The names of the mutexes that some sites take.
    pub(crate) fn taken<'s>(&self, sites: impl IntoIterator<Item = &'s Site>) -> BTreeSet<Name> {
        sites.into_iter().filter_map(|site| self.name(&site.acquires()?.mutex)).gather()
    }
}

/// Whether there is one such mutex in the process.
pub(crate) fn is_process_wide(mutex: &Pointer) -> bool {
    matches!((&mutex.root, &mutex.hops[..]), (Root::Global(_), [hop]) if !hop.is_computed)
}

pub(crate) fn may_block(site: &Site) -> bool {
    matches!(site.act, Act::Acquire { .. } | Act::Wait(_) | Act::Join | Act::Foreign { .. })
}

/// Something that runs under a mutex.
pub(crate) struct Under {
    pub(crate) hold: Hold,
    pub(crate) mutex: Option<Name>,
    pub(crate) reached: Reached,
    /// Whether the holder has that mutex on every path there. It has not after a callee that leaves it locked only on an error.
    pub(crate) is_always: bool,
}

impl Under {
    /// Whether this, in the original, is at least as certain to run under its mutex as `patched` is. What ran under a mutex only on some
    /// path is newly under it, if it now is on all.
    pub(crate) fn excuses(&self, patched: &Self) -> bool {
        self.mutex == patched.mutex && (self.is_always || !patched.is_always)
    }
}

impl Version<'_> {
    /// The sites that run under a mutex which one function holds, at any depth below it.
    pub(crate) fn under(&self, guards: &Guards, holder: FunctionId, search: &Search<'_>) -> Vec<Under> {
        let holds: BTreeSet<&Hold> = self.facts[holder].sites.iter().flat_map(|site| &site.held).gather();
        let under = |hold: &Hold| {
            let start = self.facts[holder].sites.iter().filter(|site| site.held.contains(hold));
            let mutex = guards.name(&hold.mutex);
            let held_at: BTreeSet<_> = start.clone().map(|site| (site.place, &site.stack)).gather();
            let twins = self.facts[holder].sites.iter().filter(|site| held_at.contains(&(site.place, &site.stack)));
            let is_bare = |site: &&Site| site.held.iter().all(|other| guards.name(&other.mutex) != mutex);
            let bare: BTreeSet<_> = twins.filter(is_bare).map(|site| &site.stack[..]).gather();
            let under = |reached: Reached| {
                let is_always = (1..=reached.stack.len()).all(|depth| !bare.contains(&reached.stack[..depth]));
                Under { hold: hold.clone(), mutex: mutex.clone(), reached, is_always }
            };
            self.walk(start, search).into_iter().filter(|reached| reached.held.contains(hold)).map(under).collect::<Vec<_>>()
        };
        holds.into_iter().flat_map(under).collect()
    }

    /// The locks, waits and foreign code that run under any mutex.
    pub(crate) fn nested(&self, guards: &Guards) -> Vec<Under> {
        let leading = self.leading_to(may_block);
        let search = Search { is_wanted: &may_block, enters: &|function, _| leading.contains(&function), notable: &BTreeSet::new() };
        self.standing().flat_map(|holder| self.under(guards, holder, &search)).collect()
    }

    /// Whether a pointer leads to a field or a global that is locked or initialized as a mutex somewhere.
    pub(crate) fn is_mutex(&self, at: &Pointer) -> bool {
        // The address of a global is also that of its first member.
        let leaf = if at.hops[0].bytes == 0 { at.leaf() } else { at.resolved(&self.code).leaf() };
        let is_it = |site: &Site| match &site.act {
            Act::Acquire { hold: Hold { mutex, .. }, .. } | Act::Initialize { mutex, .. } => mutex.leaf() == leaf,
            _ => false,
        };
        leaf.is_some() && self.project().flat_map(|function| &self.facts[function].sites).any(is_it)
    }

    /// Whether some function takes a mutex only under a condition, as a library does that can also run without threads.
    pub(crate) fn is_optional(&self, guards: &Guards, mutex: &Name) -> bool {
        self.standing().any(|function| {
            let accesses = self.own_sites(function).filter(|site| matches!(site.act, Act::Access { writes: true, .. }));
            let (held, bare): (Vec<&Site>, Vec<&Site>) =
                accesses.partition(|site| site.held.iter().any(|hold| guards.name(&hold.mutex).as_ref() == Some(mutex)));
            held.iter().any(|one| bare.iter().any(|other| one.place == other.place))
        })
    }

    /// Whether a thread may take a mutex that it holds.
    pub(crate) fn is_recursive(&self, guards: &Guards, hold: &Hold) -> bool {
        let sites = || self.standing().flat_map(|function| &self.facts[function].sites);
        let name = guards.name(&hold.mutex);
        let initializes = |site: &Site| matches!(&site.act, Act::Initialize { mutex, is_recursive: true } if guards.name(mutex) == name || mutex.leaf() == hold.mutex.leaf());
        // The initializer of an ordinary mutex is all zeros.
        let is_preset = |global: &str| self.code.variable(global).is_some_and(|variable| !variable.is_zeroed);
        hold.is_recursive
            || matches!(&name, Some(Name::Global(global)) if hold.mutex.fields().next().is_none() && is_preset(global))
            || (sites().any(initializes) && sites().any(|site| site.act == Act::MakeRecursive))
    }
}
