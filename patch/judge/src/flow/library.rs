//! Models the effects of templates from system headers on the project code that calls them. It recognizes the C++ library's by name.
//!
//! An indirect call in a library counts only if it can run code supplied by the project's users: invoking a function object, or destroying
//! what a smart pointer owns. Internal indirect calls, as in allocators, are ignored. For streams, see `streams`.

use predictor::ordered::Gather;

use super::pointer::Pointer;
use super::run::Run;
use super::site::{Act, Facts, Foreign, Site};
use crate::code::{Function, first_template_argument};

/// Members of containers that destroy no element, only what they have moved from.
const INSERTING: [&str; 12] = [
    "push_back",
    "push_front",
    "push",
    "emplace_back",
    "emplace_front",
    "emplace",
    "emplace_hint",
    "try_emplace",
    "insert",
    "reserve",
    "shrink_to_fit",
    "operator[]",
];

impl Run<'_, '_> {
    /// The functions of libraries that the project's innermost call has led through, innermost first.
    pub(super) fn library_frames(&self) -> impl Iterator<Item = &Function<'_>> {
        self.frames.iter().rev().map(|frame| &self.code.functions[frame.function]).take_while(|function| !function.is_project)
    }

    /// What a call through a pointer runs, if it may be a client's code.
    pub(super) fn called_indirectly(&self) -> Option<Foreign> {
        let Some(function) = self.library_frames().next() else { return Some(Foreign::Callback) };
        match (&*function.scope, &*function.outline.base) {
            ("std::default_delete", _) | ("std", "_Destroy" | "destroy_at") => Some(Foreign::Destructor),
            ("std::_Sp_counted_base", "_M_release" | "_M_release_last_use") => Some(Foreign::Release(None)),
            (_, "operator()" | "__invoke_impl") => Some(Foreign::Callback),
            _ => None,
        }
    }

    /// An act as the library's functions around it qualify it; `None` if they make it void.
    pub(super) fn in_library_frames(&self, mut act: Act) -> Option<Act> {
        let destroys = match &mut act {
            Act::Foreign { kind: Foreign::Release(owned @ None), .. } => {
                let holder = self.library_frames().find(|function| matches!(&*function.scope, "std::__shared_ptr" | "std::shared_ptr"));
                *owned = holder.and_then(|holder| first_template_argument(&holder.outline.scope)).map(Into::into);
                true
            }
            Act::Foreign { kind, .. } => matches!(kind, Foreign::Destructor | Foreign::Release(_)),
            Act::Call { function, .. } => self.code.functions[*function].outline.role == outline::Role::Destructor,
            _ => false,
        };
        let inserts = || self.library_frames().any(|function| INSERTING.contains(&&*function.outline.base));
        (!destroys || !inserts()).then_some(act)
    }
}

/// Whether a function copies a `shared_ptr`. The original outlives the copy, so the copy's release destroys nothing.
pub(super) fn copies_shared_pointer(function: &Function<'_>) -> bool {
    function.scope == "std::__shared_count" && function.outline.role == outline::Role::Constructor && function.symbol.contains("RKS")
}

/// Whether a function is a member of one of the recursive mutexes.
pub(super) fn is_of_recursive_mutex(function: &Function<'_>) -> bool {
    matches!(&*function.scope, "std::recursive_mutex" | "std::recursive_timed_mutex")
}

/// Whether a function takes all its arguments without a fixed order.
pub(super) fn locks_all(function: &Function<'_>) -> bool {
    (&*function.scope, &*function.outline.base) == ("std", "lock")
}

/// The facts of a library's function as its callers need them: without places, and with one access for each object that it is given.
pub(super) fn condensed(facts: Facts) -> Facts {
    let object = |at: &Pointer| {
        let mut object = at.clone();
        if at.fields().next().is_none() && at.hops.len() > 1 {
            object.hops.truncate(2);
            object.hops[1] = super::pointer::Hop { is_computed: true, ..Default::default() };
        }
        Some(object)
    };
    let condensed = |site: Site| {
        let act = match &site.act {
            Act::Access { at, .. } | Act::Free(at)
                if matches!(at.root, super::pointer::Root::Unknown(_)) && at.fields().next().is_none() =>
            {
                None
            }
            Act::Access { .. } | Act::Free(_) | Act::Call { .. } => site.act.mapped(object),
            _ => Some(site.act.clone()),
        };
        Some(Site { place: (0, 0), stack: Vec::new(), act: act?, ..site })
    };
    Facts { sites: facts.sites.into_iter().filter_map(condensed).gather(), ..facts }
}
