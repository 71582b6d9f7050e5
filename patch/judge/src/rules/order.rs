//! Order: a patch adds no relock and no cycle of mutexes, and locks no mutex outside its lifetime.
//!
//! The lock-order graph identifies mutexes by name, so the same member of two objects is one node. Indirect calls add no edges: the
//! `foreign` rule refuses new ones under a mutex, and existing ones are left to exploration.

use std::collections::BTreeSet;

use petgraph::algo::has_path_connecting;
use petgraph::graphmap::DiGraphMap;
use predictor::ordered::Gather;

use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::flow::pointer::{Name, Pointer, Root, Value};
use crate::flow::site::{Act, Hold, Site};
use crate::flow::successors_of;
use crate::mutexes::Under;
use crate::verdict::{Finding, Refusal, Rule, gravest};
use crate::version::Version;
use crate::walk::Reached;
use crate::walk::Search;

pub(super) fn check(compared: &Compared<'_>) -> Option<Finding> {
    gravest([relock(compared), cycle(compared).map(Finding::Suspicion), lifetime(compared)].into_iter().flatten())
}

/// The lock that waits there.
fn inner_lock(under: &Under) -> Option<&Hold> {
    if let Act::Acquire { hold, waits: true } = &under.reached.act { Some(hold) } else { None }
}

fn relock(compared: &Compared<'_>) -> Option<Finding> {
    let (before, after) = (&compared.before, &compared.after);
    let holder = |build: &Build<'_>, under: &Under| {
        let is_relock = inner_lock(under)?.mutex.is(&under.hold.mutex) && !build.version.is_recursive(&compared.guards, &under.hold);
        is_relock.then(|| build.version.code.functions[under.reached.stack[0].function].name())
    };
    let known = before.nested_by(|under| holder(before, under));
    let mut seen = BTreeSet::new();
    let new = after.nested.iter().filter(|under| holder(after, under).is_some_and(|holder| !known.excuse(&holder, under)));
    gravest(new.filter(|under| seen.insert(&under.reached.stack)).map(|under| {
        let message = format!("locks {} while the thread holds it", compared.told(under.mutex.as_ref()));
        // A mutex that the original takes twice is recursive in a way that is not seen.
        let is_usual = before.nested.iter().any(|old| old.mutex == under.mutex && old.is_always && holder(before, old).is_some());
        Refusal::new(Rule::Order, message).at(after.version.lines(&under.reached.stack)).proved_if(!is_usual && must_block(compared, under))
    }))
}

/// Whether a second lock blocks: the mutex is a plain one, and no argument, flag or choice of callee can skip either lock.
fn must_block(compared: &Compared<'_>, under: &Under) -> bool {
    let (version, stack) = (&compared.after.version, &under.reached.stack);
    let acts = || version.standing().flat_map(|function| &version.facts[function].sites).map(|site| &site.act);
    let is_plain = acts().all(|act| *act != Act::MakeRecursive)
        || acts().any(|act| matches!(act, Act::Initialize { mutex, is_recursive: false } if compared.guards.name(mutex) == under.mutex));
    let is_steered = |site: &Site| match &site.act {
        Act::Call { function, arguments, .. } if stack.contains(&site.stack[0]) => {
            let branches = version.code.functions[*function].outline.blocks.len() > 1;
            version.is_taken(*function) || (branches && arguments.iter().any(|own| matches!(own, Value::Number(_))))
        }
        _ => false,
    };
    under.is_always
        && is_plain
        && !(under.hold.is_shared && inner_lock(under).is_some_and(|inner| inner.is_shared))
        && !stack.iter().flat_map(|frame| version.own_sites(frame.function)).any(is_steered)
        && under.mutex.as_ref().is_none_or(|mutex| !version.is_optional(&compared.guards, mutex))
}

fn cycle(compared: &Compared<'_>) -> Option<Refusal> {
    let edge = |under: &Under| {
        let inner = inner_lock(under).filter(|inner| !inner.mutex.is(&under.hold.mutex))?;
        Some([under.mutex.clone()?, compared.guards.name(&inner.mutex)?])
    };
    let known = compared.before.nested_by(edge);
    let edges: Vec<([Name; 2], &Under)> = compared.after.nested.iter().filter_map(|under| Some((edge(under)?, under))).collect();
    let names: Vec<&Name> = edges.iter().flat_map(|(edge, _)| edge).gather::<BTreeSet<_>>().into_iter().collect();
    let nodes = |edge: &[Name; 2]| edge.each_ref().map(|name| names.partition_point(|&other| other < name));
    let graph: DiGraphMap<usize, ()> = edges.iter().map(|(edge, _)| <(usize, usize)>::from(nodes(edge))).collect();
    let closes = |edge: &[Name; 2]| has_path_connecting(&graph, nodes(edge)[1], nodes(edge)[0], None);
    let ([outer, inner], under) = edges.iter().find(|(edge, under)| !known.excuse(edge, under) && closes(edge))?;
    let [held, taken] = [outer, inner].map(|name| compared.told(Some(name)));
    let message = match outer == inner {
        true => format!("locks the {taken} of one object while it holds that of another, in no fixed order"),
        false => format!("locks {taken} while it holds {held}, and other code takes them in the opposite order"),
    };
    Some(Refusal::new(Rule::Order, message).at(compared.after.version.lines(&under.reached.stack)))
}

fn lifetime(compared: &Compared<'_>) -> Option<Finding> {
    let after = &compared.after.version;
    let fault = |function: FunctionId| {
        let (site, mutex, what) = out_of_lifetime(after, function)?;
        let message = format!("locks {} {what}", compared.told(compared.guards.name(&mutex).as_ref()));
        let is_old = compared.earlier(function).and_then(|earlier| out_of_lifetime(&compared.before.version, earlier)).is_some();
        // A global may have a static initializer too, and a lock may depend on whether its mutex exists.
        let is_certain = || {
            !matches!(mutex.root, Root::Global(_))
                && compared.guards.name(&mutex).is_none_or(|name| !after.is_optional(&compared.guards, &name))
        };
        (!is_old).then(|| Refusal::new(Rule::Order, message).at(after.lines(&site.stack)).proved_if(is_certain()))
    };
    gravest(after.standing().filter_map(fault))
}

/// A lock that can only come before a function initializes the mutex, or only after it destroys it.
fn out_of_lifetime<'v>(version: &'v Version<'_>, function: FunctionId) -> Option<(&'v Site, Pointer, &'static str)> {
    let sites = &version.facts[function].sites;
    let leads_to = |from: &Site, to: &Site| match from.place.0 == to.place.0 {
        true => from.place.1 < to.place.1,
        false => successors_of(version.code.functions[function].outline, from.place.0).contains(&to.place.0),
    };
    let precedes = |first: &Site, second: &Site| leads_to(first, second) && !leads_to(second, first);
    let is_lock = |site: &Site| matches!(site.act, Act::Acquire { .. });
    for bound in sites {
        let (mutex, is_start) = match &bound.act {
            Act::Initialize { mutex, .. } => (mutex, true),
            Act::Destroy(mutex) => (mutex, false),
            _ => continue,
        };
        // A function may end a mutex's life and begin another.
        let undoes = |site: &Site| match &site.act {
            Act::Destroy(other) if is_start => other.is(mutex) && precedes(site, bound),
            Act::Initialize { mutex: other, .. } if !is_start => other.is(mutex) && precedes(bound, site),
            _ => false,
        };
        let search = Search {
            notable: &mutex.names().gather(),
            is_wanted: &is_lock,
            enters: &|_, arguments| arguments.iter().any(|own| own.pointer().is_some_and(|own| own.root == mutex.root)),
        };
        let takes = |own: &Reached| matches!(&own.act, Act::Acquire { hold, .. } if hold.mutex.is(mutex));
        let locks = |site: &&Site| version.walk([*site].into_iter(), &search).iter().any(takes);
        let may_lock = sites.iter().filter(|site| is_lock(site) || matches!(site.act, Act::Call { .. }));
        let mut outside = may_lock.filter(|site| if is_start { precedes(site, bound) } else { precedes(bound, site) });
        if let Some(site) = outside.find(locks).filter(|_| !sites.iter().any(undoes)) {
            return Some((site, mutex.clone(), if is_start { "before it is initialized" } else { "after it is destroyed" }));
        }
    }
    None
}
