//! Walks down the call graph from some sites, and expresses each site that it reaches in terms of the starting function's values.
//!
//! A function is visited once for each context that a rule can distinguish: the mutexes held, the argument names that the search asks
//! about, and the innermost caller that constructs or destroys an object, or starts or joins threads.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use predictor::ordered::Gather;

use crate::code::FunctionId;
use crate::flow::find;
use crate::flow::pointer::{Name, Pointer, Root, Value};
use crate::flow::site::{Act, Foreign, Frame, Hold, Site};
use crate::version::Version;

/// With the same mutexes and arguments, a function is entered below so many such callers.
const MOST_SPECIAL: usize = 4;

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
    /// Arguments that differ in these names are told apart.
    pub(crate) notable: &'s BTreeSet<Name>,
}

/// What tells an argument from others.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Argument {
    names: Vec<Name>,
    is_private: bool,
    /// Whether it is the object of a mutex that is held.
    is_locked: bool,
}

impl Version<'_> {
    /// The wanted ones of some sites, and those that their calls lead to.
    pub(crate) fn walk<'f>(&self, start: impl Iterator<Item = &'f Site>, search: &Search<'_>) -> Vec<Reached> {
        let (mut found, mut entered) = (Vec::new(), BTreeMap::<_, BTreeSet<Option<FunctionId>>>::new());
        let is_relevant = |site: &&Site| matches!(site.act, Act::Call { .. }) || (search.is_wanted)(site);
        let mut open: VecDeque<Reached> = start.filter(is_relevant).map(Reached::of).collect();
        while let Some(reached) = open.pop_front() {
            let Act::Call { function, arguments, .. } = &reached.act else {
                found.push(reached);
                continue;
            };
            if !(search.enters)(*function, arguments) || reached.stack.iter().any(|frame| frame.function == *function) {
                continue;
            }
            let mutexes: BTreeSet<_> =
                reached.held.iter().map(|hold| (hold.mutex.names().rev().take(2).collect::<Vec<_>>(), hold.is_shared)).gather();
            let told: Vec<_> =
                arguments.iter().map(|own| own.pointer().and_then(|own| self.argument(own, &reached.held, search))).collect();
            let special = reached.stack.iter().map(|frame| frame.function).rfind(|&caller| self.is_special[caller]);
            let specials = entered.entry((*function, mutexes, told)).or_default();
            if (special.is_none() || specials.len() < MOST_SPECIAL) && specials.insert(special) {
                let sites = self.facts[*function].sites.iter().filter(is_relevant);
                open.extend(sites.filter_map(|site| self.below(&reached, arguments, site)));
            }
        }
        found
    }

    fn argument(&self, pointer: &Pointer, held: &[Hold], search: &Search<'_>) -> Option<Argument> {
        let is_notable =
            |name: &Name| search.notable.contains(name) || matches!(name, Name::Global(symbol) if self.code.function(symbol).is_some());
        let names: Vec<Name> = pointer.resolved(&self.code).names().filter(is_notable).gather::<BTreeSet<_>>().into_iter().collect();
        let is_locked = held.iter().any(|hold| hold.mutex.root == pointer.root && hold.mutex.hops.len() >= pointer.hops.len());
        let is_private = pointer.is_private() && !search.notable.is_empty();
        (is_locked || is_private || !names.is_empty()).then_some(Argument { names, is_private, is_locked })
    }

    /// A site of the function that `call` calls.
    pub(crate) fn below(&self, call: &Reached, arguments: &[Value], site: &Site) -> Option<Reached> {
        let seen = |at: &Pointer| at.seen_by_caller(arguments, |at| Value::of(at.loaded(&self.code)));
        let resolved = |at: &Pointer| Some(seen(at)?.resolved(&self.code));
        let act = if matches!(site.act, Act::Call { .. }) { site.act.mapped(seen) } else { site.act.mapped(resolved) };
        let (act, mut held) = (self.known_callee(act?)?, call.held.clone());
        for mutex in site.released.iter().filter_map(resolved) {
            find(held.iter().map(|hold| &hold.mutex), &mutex).map(|n| held.remove(n));
        }
        held.extend(site.held.iter().filter_map(|hold| hold.mapped(resolved)));
        Some(Reached { act, held, stack: [&call.stack[..], &site.stack].concat() })
    }

    /// A call through a parameter is an ordinary call once a caller has passed a function for it. Its arguments are not known.
    fn known_callee(&self, act: Act) -> Option<Act> {
        match &act {
            Act::Foreign { kind: Foreign::Callback, through: Some(Pointer { root: Root::Global(symbol), hops }) } if hops.len() == 1 => {
                Some(Act::Call { function: self.code.function(symbol)?, arguments: Vec::new(), is_used: true, is_invoked: true })
            }
            _ => Some(act),
        }
    }
}

impl Reached {
    pub(crate) fn of(site: &Site) -> Self {
        Self { act: site.act.clone(), held: site.held.clone(), stack: site.stack.clone() }
    }

    /// The innermost frame.
    pub(crate) fn frame(&self) -> &Frame {
        self.stack.last().expect("a site of the project has a frame")
    }
}
