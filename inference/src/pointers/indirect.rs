//! What points-to analysis says about calls and locks, written into the program, so that all phases and the checker read the same:
//! - an indirect call names the functions that it may reach, among those of its type whose address is taken;
//! - a call of a library function names those that it calls back, such as the comparison of `qsort`;
//! - a lock that is reached through a pointer is resolved to the lock that it points to. If it may be one of several named locks, as in a
//!   shared wrapper, the pointer stays a separate lock class, so that the named locks are not merged.
//!
//! Not here: which variables accesses mean (`variable`).

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionKey, NodeId, fnv1a};
use model::pointer::Pointers;
use model::program::{Call, Callee, Function, Node, NodeKind, Place, Program};
use model::site::Source;

use super::points_to::PointsTo;

/// Many calls with the same targets go through one *dispatcher*, if there are more targets than this. The call graph then has an edge for
/// each call and each target, and not for each call of each target. A dispatcher has no sites, so no lock can be placed in it.
pub(super) const MOST_TARGETS: usize = 64;

/// The program with calls and locks resolved.
pub(crate) fn resolved(mut program: Program, points_to: &PointsTo, most_targets: usize) -> Program {
    let mut taken = BTreeMap::<String, BTreeSet<String>>::new();
    for function in program.functions.iter().filter(|function| program.taken.contains(&function.call_name())) {
        taken.entry(function.signature.clone()).or_default().insert(function.call_name());
    }
    let (locks, mut dispatchers) = (locks(&program, points_to), Vec::new());
    let mut shared = |callee: Callee, count: usize| {
        if count <= most_targets {
            return callee;
        }
        let function = dispatcher(dispatchers.len(), callee);
        let callee = Callee::OneOf(vec![function.call_name()]);
        dispatchers.push(function);
        callee
    };
    let (mut callees, mut called_back) = (BTreeMap::new(), BTreeMap::new());
    for node in program.functions.iter_mut().flat_map(|function| &mut function.nodes) {
        let NodeKind::Call(call) = &mut node.kind else { continue };
        if let Callee::Indirect(signature) = &call.callee {
            let targets = node.site.and_then(|site| points_to.callees(site));
            let resolve = || match reached(&taken, signature, |name| targets.is_some_and(|targets| points_to.has(targets, name))) {
                names if names.is_empty() => shared(call.callee.clone(), taken.get(signature).map_or(0, BTreeSet::len)),
                names => shared(Callee::OneOf(names.clone()), names.len()),
            };
            call.callee = callees.entry((targets, signature.clone())).or_insert_with(resolve).clone();
        }
        if let Some(all) = node.site.map(|site| points_to.called_back(site)).filter(|all| !all.is_empty()) {
            let resolve = || {
                let names = Vec::from_iter(program.taken.iter().filter(|name| all.iter().any(|&own| points_to.has(own, name))).cloned());
                let count = names.len();
                if let Callee::OneOf(names) = shared(Callee::OneOf(names), count) { names } else { Vec::new() }
            };
            call.calls_back.clone_from(called_back.entry(all).or_insert_with(resolve));
        }
        if !locks_of(call).is_empty()
            && let Some((_, places)) = &mut call.sync
        {
            for place in places {
                if let Some(leader) = locks.get(place) {
                    place.clone_from(leader);
                }
            }
        }
    }
    program.functions.extend(dispatchers);
    program
}

/// Of the functions whose address is `taken`, by signature, those that a call with this one may reach.
fn reached(taken: &BTreeMap<String, BTreeSet<String>>, signature: &str, is_pointed_to: impl Fn(&str) -> bool) -> Vec<String> {
    // A call through a pointer without a prototype has a variadic type, and its target has not.
    let fixed = signature.replace(", ...)", ")").replace("(...)", "()");
    let fitting: BTreeSet<&String> = [signature, &fixed].into_iter().filter_map(|own| taken.get(own)).flatten().collect();
    let found = Vec::from_iter(fitting.iter().copied().filter(|name| is_pointed_to(name)).cloned());
    if found.is_empty() && fixed != signature { fitting.into_iter().cloned().collect() } else { found }
}

fn dispatcher(number: usize, callee: Callee) -> Function {
    let call = NodeKind::Call(Call { callee, accesses: Vec::new(), sync: None, blocking: None, calls_back: Vec::new() });
    let node =
        |kind, next: Option<u32>| Node { kind, site: None, source: Source::default(), successors: next.map(NodeId).into_iter().collect() };
    let name = format!("<call through a pointer {number}>");
    Function {
        key: FunctionKey(fnv1a(name.as_bytes())),
        name,
        local: false,
        module: String::new(),
        signature: String::new(),
        nodes: vec![node(NodeKind::Block, Some(1)), node(call, Some(2)), node(NodeKind::Return, None)],
        pointers: Pointers::default(),
        counted: Vec::new(),
        refused: Some("it stands for a call through a pointer".to_owned()),
    }
}

fn locks_of(call: &Call) -> &[Place] {
    match &call.sync {
        Some((SyncOp::Lock | SyncOp::TryLock | SyncOp::ReadLock | SyncOp::TryReadLock | SyncOp::Unlock, places)) => places,
        _ => &[],
    }
}

/// For the place of a lock, that of its class: the least, names before pointers. Pointers of which the analysis knows nothing are one class.
fn locks(program: &Program, points_to: &PointsTo) -> BTreeMap<Place, Place> {
    let used: BTreeSet<&Place> = program.functions.iter().flat_map(Function::calls).flat_map(|(_, call)| locks_of(call)).collect();
    let mut leaders: BTreeMap<Place, Place> = BTreeMap::new();
    let pointers = || used.iter().copied().filter(|place| matches!(place, Place::Pointer { .. }));
    let unknown = pointers().find(|&place| points_to.of_place(place).next().is_none());
    // By class of memory, which may have any number of other places.
    let mut in_class = BTreeMap::new();
    for pointer in pointers() {
        let mut same = Vec::from_iter(unknown.filter(|_| points_to.of_place(pointer).next().is_none()));
        for class in points_to.of_place(pointer) {
            let all = || Vec::from_iter(class.places.iter().filter(|place| used.contains(place)));
            same.extend(&*in_class.entry((class.object, class.offset)).or_insert_with(all));
        }
        let all: BTreeSet<Place> = same.into_iter().chain([pointer]).map(|place| leader(&leaders, place).clone()).collect();
        let is_named = |place: &&Place| !matches!(place, Place::Pointer { .. });
        let several = all.iter().filter(is_named).count() > 1;
        let all: BTreeSet<Place> = all.into_iter().filter(|place| !several || !is_named(&place)).collect();
        // Pointers sort behind names.
        if let Some(least) = all.first() {
            for other in all.iter().filter(|other| *other != least) {
                leaders.insert(other.clone(), least.clone());
            }
        }
    }
    let flat: Vec<Place> = leaders.keys().cloned().collect();
    flat.into_iter().map(|place| (place.clone(), leader(&leaders, &place).clone())).collect()
}

fn leader<'a>(leaders: &'a BTreeMap<Place, Place>, mut place: &'a Place) -> &'a Place {
    while let Some(next) = leaders.get(place) {
        place = next;
    }
    place
}
