//! The critical sections, atomic operations and shared writes of the project's code.

use std::collections::{BTreeMap, BTreeSet};

use outline::Role;
use predictor::ordered::Gather;

use super::findings::{Point, PointKind, Runs, State};
use super::touches::Survey;
use crate::code::FunctionId;
use crate::flow::pointer::{Name, Root};
use crate::flow::site::{Act, Site};

impl Survey<'_> {
    /// By file, sorted. Those of which the runs cannot tell are left out.
    #[must_use]
    pub fn points(&self, runs: Runs<'_>) -> BTreeMap<String, Vec<Point>> {
        let guarded = self.touches.iter().flatten().filter(|touch| !touch.held.is_empty()).map(|touch| &touch.data).gather();
        let mut files = BTreeMap::<&str, BTreeMap<[u32; 2], Point>>::new();
        for function in self.functions().filter(|&function| !self.is_wrapper(function)) {
            let sections =
                self.acquisitions(function).filter_map(|(site, _)| Some((site, (PointKind::Section, self.state(runs, site.stack[0])?))));
            let accesses = self.version.own_sites(function).filter_map(|site| Some((site, self.access(runs, &guarded, site)?)));
            for (site, (kind, state)) in sections.chain(accesses).filter(|(site, _)| site.stack[0].position[0] > 0) {
                let (file, [line, column]) = (&self.version.code.functions[function].outline.file, site.stack[0].position);
                let point = files.entry(file).or_default().entry([line, column]).or_insert(Point { line, column, kind, state });
                (point.kind, point.state) = (point.kind.min(kind), point.state.max(state));
            }
        }
        files.into_iter().map(|(file, points)| (file.to_owned(), points.into_values().collect())).gather()
    }

    /// Whether a library's function is one of `std::atomic`, and not one that counts references, say.
    pub(super) fn is_of_atomic(&self, function: FunctionId) -> bool {
        self.version.code.functions[function].name().split("::").any(|part| part.trim_start_matches('_').starts_with("atomic"))
    }

    /// A write is shared if it is under a mutex, to a global or to data that is `guarded` elsewhere, or if a run has shown it.
    fn access(&self, runs: Runs<'_>, guarded: &BTreeSet<&Name>, site: &Site) -> Option<(PointKind, State)> {
        let Act::Access { at, writes, is_atomic } = &site.act else { return None };
        let (function, data) = (site.stack[0].function, self.data(at));
        let (state, library) = (self.state(runs, site.stack[0])?, self.callee(function, site.place));
        let may_lack_hook = self.given_locals.contains(&function)
            && !matches!(at.root, Root::Global(_))
            && site.held.is_empty()
            && (!is_atomic || (at.hops.len() == 1 && self.version.code.is_local(function)));
        if (state == State::Never && may_lack_hook) || !(self.may_be_shared(at) || (at.is_private() && state == State::Concurrent)) {
            return None;
        }
        if *is_atomic {
            return library.is_none_or(|callee| self.is_of_atomic(callee)).then_some((PointKind::Atomic, state));
        }
        let is_new = self.version.code.functions[function].outline.role == Role::Constructor && at.root == Root::Parameter(0);
        let is_named =
            data.as_ref().is_some_and(|data| guarded.contains(data) || matches!(at.root, Root::Global(_)) || !site.held.is_empty());
        let is_shared = state == State::Concurrent || (is_named && !is_new) || site.held.iter().any(|hold| hold.mutex.root == at.root);
        let is_users = library.is_none_or(|callee| data.is_some() && !self.version.facts[callee].is_wrapper);
        (*writes && is_shared && is_users).then_some((PointKind::Write, state))
    }
}
