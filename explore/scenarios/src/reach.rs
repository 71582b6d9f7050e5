//! What a function may do, by the call graph of the bitcode. An indirect call may reach every function of its type whose address is taken
//! in live code or data, as in Bacon and Sweeney's rapid type analysis (OOPSLA 1996).

use std::collections::{BTreeMap, BTreeSet};

use model::external::{Attribute, SyncOp, has, has_any};
use model::ids::PointerId;
use model::pointer::{Flow, Pointers};
use model::program::{Call, Callee, Function, Node, NodeKind, Place, Program};

use crate::declarations::Resolved;

/// What generated calls must not reach.
const HAZARDS: [(&str, Attribute); 3] =
    [("a process", Attribute::Process), ("the network", Attribute::Network), ("a removal of files", Attribute::RemovesFiles)];

/// What a function may do, itself or by its callees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// What it may touch that generated calls must not, and by which function.
    pub hazard: Option<(&'static str, String)>,
    /// Whether it may create a file.
    pub opens_files: bool,
    /// Whether it may wait for a lock.
    pub locks: bool,
    /// Whether it tries a lock and never waits for one, so that it may fail just because another call runs.
    pub only_tries: bool,
    /// Whether it may use a lock, a semaphore, a thread, or an atomic outside the reference counts of the C++ library.
    pub synchronizes: bool,
    /// Whether it may start a thread.
    pub starts_threads: bool,
    /// Whether it may initialize a lock, a condition, a semaphore or a barrier.
    pub initializes: bool,
    /// The linkage names of the functions that it reaches by direct calls.
    pub callees: BTreeSet<String>,
}

/// A program's calls.
pub struct CallGraph<'a> {
    by_name: BTreeMap<String, &'a Function>,
    taken: BTreeMap<&'a str, Vec<&'a Function>>,
    held: Held<'a>,
    is_confined: bool,
}

impl<'a> CallGraph<'a> {
    /// The functions whose name starts with `own` are live, and no indirect call of the library reaches them.
    #[must_use]
    pub fn of(program: &'a Program, own: &str) -> Self {
        let by_name: BTreeMap<_, _> = program.functions.iter().map(|function| (function.call_name(), function)).collect();
        let held = held(program);
        let (mut taken, dead) = (BTreeMap::<_, Vec<_>>::new(), dead(program, &by_name, &held, own));
        for function in
            program.taken.iter().filter(|name| !name.starts_with(own) && !dead.contains(name.as_str())).filter_map(|name| by_name.get(name))
        {
            taken.entry(function.signature.as_str()).or_default().push(*function);
        }
        Self { by_name, taken, held, is_confined: false }
    }

    /// For a program that the kernel confines. What a function does to files by way of another unit then does not count: mostly that is a
    /// logger, which every function may call on an error.
    #[must_use]
    pub fn confined(self) -> Self {
        Self { is_confined: true, ..self }
    }

    /// Whether a function with this linkage name has bitcode.
    #[must_use]
    pub fn defines(&self, symbol: &str) -> bool {
        self.by_name
            .range(symbol.to_owned()..)
            .take_while(|(name, _)| name.starts_with(symbol))
            .any(|(_, function)| function.name == symbol)
    }

    /// What the functions with these names may do. Other indirect calls than those of hooks, and threads, count only for containment, where no path may be missed.
    #[must_use]
    pub fn reach(&self, names: &[&str]) -> Reach {
        let mut reach = Reach::default();
        let mut tries = false;
        for function in self.closure(names, |_| &[], |function| self.hooks(function)) {
            reach.callees.insert(function.name.clone());
            reach.synchronizes |= synchronizes(function);
            for node in &function.nodes {
                let NodeKind::Call(call) = &node.kind else { continue };
                let sync = call.sync.as_ref().map(|(operation, _)| *operation);
                reach.locks |= matches!(sync, Some(SyncOp::Lock | SyncOp::ReadLock));
                reach.starts_threads |= sync == Some(SyncOp::Create);
                tries |= matches!(sync, Some(SyncOp::TryLock | SyncOp::TryReadLock));
                reach.initializes |= matches!(&call.callee, Callee::Direct(callee) if has(callee, Attribute::Initializes));
            }
        }
        reach.only_tries = tries && !reach.locks;
        let all = self.all(names);
        let homes = Vec::from_iter(names.iter().filter_map(|name| Some(&self.by_name.get(*name)?.module)));
        for (function, callee) in all.iter().flat_map(|function| callees(function).map(move |callee| (function, callee))) {
            let Callee::Direct(callee) = callee else { continue };
            let is_excused = || {
                self.is_confined && !homes.contains(&&function.module) && has_any(callee, &[Attribute::Confinable, Attribute::OpensFiles])
            };
            if !self.by_name.contains_key(callee) && !is_excused() {
                reach.opens_files |= has(callee, Attribute::OpensFiles);
                let hazard = HAZARDS.iter().find(|(_, attribute)| has(callee, *attribute));
                reach.hazard = reach.hazard.or_else(|| hazard.map(|(what, _)| (*what, callee.clone())));
            }
        }
        reach
    }

    /// What an operation may do. A virtual call is taken to reach the type's own method.
    #[must_use]
    pub fn of_operation(&self, own: &str, resolved: Option<&Resolved>) -> Reach {
        self.reach(&[own, resolved.and_then(|resolved| resolved.symbol.as_deref()).unwrap_or(own)])
    }

    /// Whether the function with this name may destroy a lock, a condition, a semaphore or a barrier.
    #[must_use]
    pub fn destroys(&self, name: &str) -> bool {
        let mut called = self.closure(&[name], |_| &[], |_| Vec::new()).into_iter().flat_map(callees);
        called.any(|callee| matches!(callee, Callee::Direct(callee) if has(callee, Attribute::Destroys)))
    }

    /// Whether the function with this name may wait with a timeout.
    pub(crate) fn waits_with_timeout(&self, name: &str) -> bool {
        self.calls(name)
            .any(|call| matches!(&call.callee, Callee::Direct(callee) if call.blocking.is_some() && has(callee, Attribute::Timed)))
    }

    /// Whether it may initialize a lock, a condition, a semaphore or a key of thread-local data.
    pub(crate) fn sets_up(&self, name: &str) -> bool {
        let is_set_up = |callee: &str| has_any(callee, &[Attribute::Initializes, Attribute::CreatesKey]);
        self.calls(name).any(|call| matches!(&call.callee, Callee::Direct(callee) if is_set_up(callee)))
    }

    /// Whether it may take a lock, and whether it may release one. `None` if an indirect call, as of a clean-up handler, may do either.
    pub(crate) fn locks_and_unlocks(&self, name: &str) -> Option<(bool, bool)> {
        use SyncOp::{Lock, ReadLock, TryLock, TryReadLock, Unlock};
        let calls = Vec::from_iter(self.calls(name));
        let operations = Vec::from_iter(calls.iter().filter_map(|call| Some(call.sync.as_ref()?.0)));
        let is_known = calls.iter().all(|call| matches!(call.callee, Callee::Direct(_)));
        is_known.then(|| ([Lock, ReadLock, TryLock, TryReadLock].iter().any(|own| operations.contains(own)), operations.contains(&Unlock)))
    }

    fn calls(&self, name: &str) -> impl Iterator<Item = &'a Call> {
        let nodes = self.closure(&[name], |_| &[], |function| self.hooks(function)).into_iter().flat_map(|function| &function.nodes);
        nodes.filter_map(|node| if let NodeKind::Call(call) = &node.kind { Some(call) } else { None })
    }

    /// As [`Reach::synchronizes`], but through any indirect call too.
    #[must_use]
    pub fn may_synchronize(&self, name: &str) -> bool {
        self.all(&[name]).into_iter().any(synchronizes)
    }

    fn all(&self, names: &[&str]) -> Vec<&'a Function> {
        self.closure(names, |signature| self.taken.get(signature).map_or(&[], Vec::as_slice), |function| self.routines(function))
    }

    /// What a function may call through a global that it names, as long as that has its initial value. Portable code often locks so.
    fn hooks(&self, function: &'a Function) -> Vec<&'a Function> {
        let is_vtable = |name: &str| name.starts_with("_ZTV");
        let held = symbols(&function.pointers).filter(|(_, name)| !is_vtable(name)).filter_map(|(_, name)| self.held.get(&Some(name)));
        let fits = |hook: &&Function| callees(function).any(|callee| matches!(callee, Callee::Indirect(own) if *own == hook.signature));
        held.flatten().filter_map(|name| self.by_name.get(*name).copied()).filter(fits).collect()
    }

    /// If a function starts a thread, the functions whose address it takes.
    fn routines(&self, function: &Function) -> Vec<&'a Function> {
        let starts = |node: &Node| matches!(&node.kind, NodeKind::Call(call) if matches!(call.sync, Some((SyncOp::Create, _))));
        let named = |flow: &Flow| if let Flow::Symbol { name, .. } = flow { self.by_name.get(name).copied() } else { None };
        if function.nodes.iter().any(starts) { function.pointers.flows.iter().filter_map(named).collect() } else { Vec::new() }
    }

    fn closure<'s>(
        &'s self,
        names: &[&str],
        targets: impl Fn(&str) -> &'s [&'a Function],
        started: impl Fn(&'a Function) -> Vec<&'a Function>,
    ) -> Vec<&'a Function> {
        let mut found: Vec<&Function> = names.iter().filter_map(|name| self.by_name.get(*name).copied()).collect();
        let (mut seen, mut next) = (found.iter().map(|function| function.key).collect::<BTreeSet<_>>(), 0);
        while let Some(function) = found.get(next).copied() {
            next += 1;
            found.extend(started(function).into_iter().filter(|function| seen.insert(function.key)));
            for callee in callees(function) {
                let called: Vec<&Function> = match callee {
                    Callee::Direct(name) => self.by_name.get(name).copied().into_iter().collect(),
                    Callee::OneOf(names) => names.iter().filter_map(|name| self.by_name.get(name).copied()).collect(),
                    Callee::Indirect(signature) => targets(signature).to_vec(),
                    Callee::Assembly => Vec::new(),
                };
                found.extend(called.into_iter().filter(|function| seen.insert(function.key)));
            }
        }
        found
    }
}

/// The symbols in the initial value of each global; under `None`, those whose global is not known.
type Held<'a> = BTreeMap<Option<&'a str>, Vec<&'a str>>;

fn held(program: &Program) -> Held<'_> {
    let mut held = Held::new();
    for data in &program.data {
        let mut origins: BTreeMap<_, _> = symbols(data).collect();
        let moves = data.flows.iter().filter_map(|flow| match flow {
            Flow::Copy { to, from } | Flow::Step { to, from, .. } => Some((*to, *from)),
            _ => None,
        });
        while moves.clone().filter(|(to, from)| origins.get(from).copied().is_some_and(|name| origins.insert(*to, name).is_none())).count()
            > 0
        {}
        for flow in &data.flows {
            let Flow::Store { at, value } = flow else { continue };
            held.entry(origins.get(at).copied()).or_default().extend(origins.get(value));
        }
    }
    held
}

fn symbols(pointers: &Pointers) -> impl Iterator<Item = (PointerId, &str)> {
    pointers.flows.iter().filter_map(|flow| if let Flow::Symbol { to, name } = flow { Some((*to, name.as_str())) } else { None })
}

/// The symbols that are named, but by nothing that these functions or a static constructor lead to: such as the virtual functions of a class
/// that is never constructed.
fn dead<'a>(program: &'a Program, by_name: &BTreeMap<String, &'a Function>, held: &Held<'a>, own: &str) -> BTreeSet<&'a str> {
    let all = program.functions.iter().map(|function| &function.pointers).chain(&program.data);
    let mut dead: BTreeSet<&str> = all.flat_map(symbols).map(|(_, name)| name).collect();
    // An alias takes its target's address, and is a function that calls it.
    let called = program.functions.iter().flat_map(callees);
    dead.extend(called.filter_map(|callee| if let Callee::Direct(name) = callee { Some(name.as_str()) } else { None }));
    let mut waiting: Vec<&str> =
        program.functions.iter().map(|function| function.name.as_str()).filter(|name| name.starts_with(own)).collect();
    waiting.extend(program.constructors.iter().map(String::as_str));
    waiting.extend(held.get(&None).into_iter().flatten());
    // What is taken in a way that no flow shows may be called too.
    waiting.extend(program.taken.iter().map(String::as_str).filter(|name| !dead.contains(name)));
    let mut live = BTreeSet::new();
    while let Some(name) = waiting.pop() {
        if !live.insert(name) {
            continue;
        }
        dead.remove(name);
        waiting.extend(held.get(&Some(name)).into_iter().flatten());
        let Some(function) = by_name.get(name).copied() else { continue };
        waiting.extend(symbols(&function.pointers).map(|(_, name)| name));
        for callee in callees(function) {
            match callee {
                Callee::Direct(name) => waiting.push(name),
                Callee::OneOf(names) => waiting.extend(names.iter().map(String::as_str)),
                Callee::Indirect(_) | Callee::Assembly => {}
            }
        }
    }
    dead
}

/// Whether its atomics are the reference counts of the C++ library.
#[must_use]
pub fn counts_references(function: &Function) -> bool {
    ["_Sp_counted", "__gnu_cxx"].iter().any(|part| function.name.contains(part))
}

/// The compiler's guard of a local static does not count.
fn synchronizes(function: &Function) -> bool {
    let is_guard = |place: &Place| matches!(place, Place::Global { name, .. } if name.starts_with("_ZGV"));
    function.nodes.iter().any(|node| matches!(&node.kind, NodeKind::Call(call) if call.sync.is_some()))
        || (function.nodes.iter().flat_map(Node::accesses).any(|access| access.atomic && !is_guard(&access.place))
            && !counts_references(function))
}

fn callees(function: &Function) -> impl Iterator<Item = &Callee> {
    function.nodes.iter().filter_map(|node| if let NodeKind::Call(call) = &node.kind { Some(&call.callee) } else { None })
}
