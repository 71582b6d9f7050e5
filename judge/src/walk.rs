//! Follows calls from some sites downward, and gives each site below in the terms of the first function.

use std::collections::{BTreeMap, BTreeSet};

use crate::code::FunctionId;
use crate::flow::pointer::{Pointer, Value};
use crate::flow::site::{Act, Frame, Hold, Site};
use crate::version::Version;

/// Under one set of mutexes, a function is entered with so many different arguments.
const MOST_CONTEXTS: usize = 8;

/// A site below.
#[derive(Clone)]
pub(crate) struct Reached {
    pub(crate) act: Act,
    pub(crate) held: Vec<Hold>,
    /// Outermost first.
    pub(crate) stack: Vec<Frame>,
}

/// Which sites to return, and which calls to follow.
pub(crate) struct Search<'s> {
    /// Asked of a site as its own function has it.
    pub(crate) is_wanted: &'s dyn Fn(&Site) -> bool,
    pub(crate) enters: &'s dyn Fn(FunctionId, &[Value]) -> bool,
}

impl Version<'_> {
    /// The wanted ones of some sites, and those that their calls lead to.
    pub(crate) fn walk<'f>(&self, start: impl Iterator<Item = &'f Site>, search: &Search<'_>) -> Vec<Reached> {
        let (mut found, mut entered) = (Vec::new(), BTreeMap::<_, BTreeSet<Vec<Value>>>::new());
        let is_relevant = |site: &&Site| matches!(site.act, Act::Call { .. }) || (search.is_wanted)(site);
        let own = |site: &Site| Reached { act: site.act.clone(), held: site.held.clone(), stack: site.stack.clone() };
        let mut open: std::collections::VecDeque<Reached> = start.filter(is_relevant).map(own).collect();
        while let Some(reached) = open.pop_front() {
            let Act::Call { function, arguments, .. } = &reached.act else {
                found.push(reached);
                continue;
            };
            if !(search.enters)(*function, arguments) || reached.stack.iter().any(|frame| frame.function == *function) {
                continue;
            }
            let mutexes: BTreeSet<_> =
                reached.held.iter().map(|hold| (hold.mutex.fields().next_back().cloned(), hold.is_shared, global(hold))).collect();
            let contexts = entered.entry((*function, mutexes)).or_default();
            if contexts.len() >= MOST_CONTEXTS || !contexts.insert(arguments.clone()) {
                continue;
            }
            let seen = |at: &Pointer| at.seen_by_caller(arguments, |at| Value::of(at.loaded(&self.code)));
            let resolved = |at: &Pointer| Some(seen(at)?.resolved(&self.code));
            for site in self.facts[*function].sites.iter().filter(is_relevant) {
                let act = if matches!(site.act, Act::Call { .. }) { site.act.mapped(seen) } else { site.act.mapped(resolved) };
                let held = || reached.held.iter().cloned().chain(site.held.iter().filter_map(|hold| hold.mapped(resolved))).collect();
                open.extend(act.map(|act| Reached { act, held: held(), stack: [&reached.stack[..], &site.stack].concat() }));
            }
        }
        found
    }
}

fn global(hold: &Hold) -> Option<std::rc::Rc<str>> {
    if let crate::flow::pointer::Root::Global(name) = &hold.mutex.root { Some(name.clone()) } else { None }
}

impl Reached {
    /// The innermost frame.
    pub(crate) fn frame(&self) -> &Frame {
        self.stack.last().expect("a site of the project has a frame")
    }
}
