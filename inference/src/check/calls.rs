//! The checker's call summaries: the possible callees, whether a call waits for a peer, which locks it takes, and which of the program's
//! locks it leaves held or releases. Callees are analyzed first, and mutually recursive functions are iterated to a fixpoint.
//!
//! The functions that may take a given lock are found on demand, by walking from those that take it directly to their callers.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::external::{Blocking, SyncOp};
use model::ids::{FunctionKey, LockId, NodeId};
use model::pair::Mode;
use model::plan::{Action, At};
use model::program::{Call, Callee, Function, Node, NodeKind, Place, Program};
use predictor::ordered::{Arrange, Gather};

use super::components::components;
use super::held::{Held, Name, keep_common};
use super::machine::AllOperations;
use super::ways_out::WaysOut;

/// A lock of either kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AnyLock {
    /// Of the plan.
    Injected(LockId),
    /// Of the program.
    Program(Name),
}

/// Whose a lock is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The plan's.
    Injected,
    /// The program's.
    Program,
}

/// What one function may do when called.
#[derive(Clone, Debug, Default)]
pub(super) struct Effect {
    /// Wait for another thread or a peer, and then return.
    pub waits: bool,
    /// Return with these held.
    pub leaves: Held,
    /// Release these of the caller's.
    pub releases: BTreeSet<Name>,
}

/// All functions' effects.
#[derive(Clone, Debug)]
pub(super) struct Effects {
    /// By index of the function.
    pub of: Vec<Effect>,
    targets: Vec<BTreeMap<NodeId, Vec<usize>>>,
    callers: Vec<Vec<usize>>,
    /// Those whose calls go on with what is held of injected locks.
    callers_going_on: Vec<Vec<usize>>,
    names: Vec<Place>,
    /// The functions that take a lock themselves, at most how strongly.
    takers: BTreeMap<AnyLock, BTreeMap<usize, Mode>>,
    ways_out: WaysOut,
    /// Calls before which the thread gives up its injected locks, since they do not come back; by function.
    ending: Vec<BTreeSet<NodeId>>,
}

/// By node: the program's locks that may be held when control arrives there.
pub(super) type ProgramHolds = Vec<Held>;

impl Effects {
    /// Computes them. Before calls of `endings` the thread gives up its injected locks.
    pub(super) fn of(program: &Program, operations: &AllOperations, endings: &[String]) -> Self {
        let targets = resolve(program);
        let called: Vec<Vec<usize>> = targets.iter().map(|of| distinct(of.values().flatten().copied())).collect();
        let (mut callers, mut callers_going_on) = (vec![Vec::new(); called.len()], vec![Vec::new(); called.len()]);
        let is_ending = |call: &Call| matches!(&call.callee, Callee::Direct(name) if endings.contains(name));
        let of_function = |function: &Function| function.calls().filter(|(_, call)| is_ending(call)).map(|(at, _)| at).gather();
        let ending: Vec<BTreeSet<NodeId>> = program.functions.iter().map(of_function).collect();
        for (caller, of_nodes) in targets.iter().enumerate() {
            let going_on = of_nodes.iter().filter(|(at, _)| !ending[caller].contains(at)).flat_map(|(_, callees)| callees.iter().copied());
            distinct(going_on).into_iter().for_each(|callee| callers_going_on[callee].push(caller));
            called[caller].iter().for_each(|&callee| callers[callee].push(caller));
        }
        let of = vec![Effect::default(); called.len()];
        let component = components(&called);
        let mut order: Vec<usize> = (0..called.len()).collect();
        order.arrange_by_key(|&f| component[f]);
        let (ways_out, names, takers) = (WaysOut::new(program), names(program), BTreeMap::new());
        let mut effects = Self { of, targets, callers, callers_going_on, names, takers, ways_out, ending };
        effects.takers = effects.own_takers(program, operations);
        let mut is_stale = vec![true; called.len()];
        for group in order.chunk_by(|&a, &b| component[a] == component[b]) {
            while group.iter().any(|&f| is_stale[f]) {
                for &f in group {
                    if std::mem::take(&mut is_stale[f]) && effects.update(f, &program.functions[f]) {
                        effects.callers[f].iter().for_each(|&caller| is_stale[caller] = true);
                    }
                }
            }
        }
        effects
    }

    /// The same for other operations. What calls do to the program's locks does not depend on them.
    pub(super) fn with(&self, program: &Program, operations: &AllOperations) -> Self {
        Self { takers: self.own_takers(program, operations), ..self.clone() }
    }

    fn own_takers(&self, program: &Program, operations: &AllOperations) -> BTreeMap<AnyLock, BTreeMap<usize, Mode>> {
        let by_key: BTreeMap<FunctionKey, usize> = program.functions.iter().enumerate().map(|(f, function)| (function.key, f)).gather();
        let mut takers: BTreeMap<AnyLock, BTreeMap<usize, Mode>> = BTreeMap::new();
        for ((lock, key), of_function) in operations {
            let Some(&function) = by_key.get(key) else { continue };
            for action in of_function.iter().flat_map(|(_, actions)| actions) {
                if let Action::Acquire(mode, _) = action {
                    raise(takers.entry(AnyLock::Injected(*lock)).or_default(), function, *mode);
                }
            }
        }
        for (f, function) in program.functions.iter().enumerate() {
            for (name, mode, _) in function.nodes.iter().flat_map(|node| self.takes(node)).filter(|(.., waits)| *waits) {
                raise(takers.entry(AnyLock::Program(name)).or_default(), f, mode);
            }
        }
        takers
    }

    /// All locks that anything takes and may wait for, sorted.
    pub(super) fn locks(&self) -> impl Iterator<Item = AnyLock> + '_ {
        self.takers.keys().copied()
    }

    /// The functions that a function calls.
    pub(super) fn called_by(&self, function: usize) -> impl Iterator<Item = usize> + '_ {
        self.targets[function].values().flatten().copied()
    }

    /// The functions that a node may call with a lock of this kind still held.
    pub(super) fn goes_on_to(&self, function: usize, at: NodeId, held: Kind) -> &[usize] {
        if held == Kind::Injected && self.gives_up(function, at) { &[] } else { self.targets(function, at) }
    }

    /// The functions that a function calls with injected locks still held.
    pub(super) fn goes_on_to_from(&self, function: usize) -> impl Iterator<Item = usize> + '_ {
        self.targets[function].iter().filter(move |(at, _)| !self.gives_up(function, **at)).flat_map(|(_, callees)| callees.iter().copied())
    }

    /// Whether the thread gives up its injected locks before this node, which calls what does not come back.
    pub(super) fn gives_up(&self, function: usize, at: NodeId) -> bool {
        self.ending[function].contains(&at)
    }

    /// Whether control may come back from a function.
    pub(super) fn comes_back(&self, function: usize) -> bool {
        self.ways_out.leads_out(function, NodeId(0))
    }

    /// The functions that take a lock themselves, at most how strongly.
    pub(super) fn takers(&self, lock: AnyLock) -> Option<&BTreeMap<usize, Mode>> {
        self.takers.get(&lock)
    }

    /// Whether calls of some functions may come to one of `wanted`.
    pub(super) fn may_come_to(&self, functions: &[usize], wanted: &BTreeSet<usize>) -> bool {
        let (mut seen, mut work) = (BTreeSet::new(), if wanted.is_empty() { Vec::new() } else { functions.to_vec() });
        while let Some(function) = work.pop_if(|function| !wanted.contains(function)) {
            work.extend(seen.insert(function).then(|| self.called_by(function)).into_iter().flatten());
        }
        !work.is_empty()
    }

    /// For each function: how strongly, at most, a call of it may take a lock, if at all, with what is held of the one kind still held.
    pub(super) fn may_take(&self, lock: AnyLock, held: Kind) -> Vec<Option<Mode>> {
        let callers = if held == Kind::Injected { &self.callers_going_on } else { &self.callers };
        let mut found = vec![None; self.of.len()];
        let Some(takers) = self.takers.get(&lock) else { return found };
        // The strongest first, so that no function is visited twice.
        for wanted in [Mode::X, Mode::U, Mode::R] {
            let mut work: Vec<usize> = takers.iter().filter(|(_, mode)| **mode == wanted).map(|(&f, _)| f).collect();
            while let Some(function) = work.pop() {
                if found[function].is_none() {
                    found[function] = Some(wanted);
                    work.extend(&callers[function]);
                }
            }
        }
        found
    }

    /// The functions of the program that a node may call.
    pub(super) fn targets(&self, function: usize, node: NodeId) -> &[usize] {
        self.targets[function].get(&node).map_or(&[], Vec::as_slice)
    }

    /// Whether a node may wait for another thread or a peer.
    pub(super) fn may_wait(&self, function: usize, at: NodeId, node: &Node) -> bool {
        let NodeKind::Call(call) = &node.kind else { return false };
        call.blocking == Some(Blocking::Peer)
            || matches!(call.sync, Some((SyncOp::Wait | SyncOp::Join | SyncOp::Meet, _)))
            || self.targets(function, at).iter().any(|&callee| self.of[callee].waits)
    }

    /// Looks at a function once more, with what is known of its callees. Whether its callers have more to know.
    fn update(&mut self, f: usize, function: &Function) -> bool {
        let has_ways = self.ways_out.look(f, function, &self.targets[f]);
        let nodes = || function.nodes.iter().enumerate().map(|(n, node)| (NodeId::new(n), node));
        let waits = !self.of[f].waits && nodes().any(|(at, node)| self.may_wait(f, at, node) && self.ways_out.leads_out(f, at));
        let mut releases = Vec::new();
        let holds = self.follow(f, function, &mut |name| releases.push(name));
        let effect = &mut self.of[f];
        effect.waits |= waits;
        let leaves = nodes().filter(|(_, node)| node.kind == NodeKind::Return).filter(|(at, _)| effect.leaves.unite(&holds[at.index()]));
        let changes = leaves.count() + releases.into_iter().filter(|&name| effect.releases.insert(name)).count();
        has_ways || waits || changes > 0
    }

    /// The program's locks that may be held at each node.
    pub(super) fn program_holds(&self, f: usize, function: &Function) -> ProgramHolds {
        self.follow(f, function, &mut |_| ())
    }

    /// `of_caller` is told of each release of a lock that is not held on all paths.
    fn follow(&self, f: usize, function: &Function, of_caller: &mut dyn FnMut(Name)) -> ProgramHolds {
        // What is held on some path, and on all. The latter is `None` until a path has come there.
        let (mut some, mut all) = (vec![Held::default(); function.nodes.len()], vec![None::<Held>; function.nodes.len()]);
        let mut work = BTreeSet::from_iter((!function.nodes.is_empty()).then_some(NodeId(0)));
        while let Some(at) = work.pop_first() {
            let (node, mut may, mut must) = (function.node(at), some[at.index()].clone(), all[at.index()].get_or_insert_default().clone());
            self.step(f, at, node, &mut may, &mut |_| ());
            self.step(f, at, node, &mut must, of_caller);
            for &to in &node.successors {
                let is_first = all[to.index()].is_none();
                let has_fewer = keep_common(all[to.index()].get_or_insert_with(|| must.clone()), &must);
                work.extend((some[to.index()].unite(&may) || is_first || has_fewer).then_some(to));
            }
        }
        some
    }

    /// The locks of the program that a node takes, how, and whether it waits for them: for none with another one of these held.
    pub(super) fn takes<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = (Name, Mode, bool)> + 'a {
        objects(node).filter_map(|(op, object)| {
            let (mode, waits) = match op {
                SyncOp::Lock => (Mode::X, true),
                SyncOp::ReadLock => (Mode::R, true),
                SyncOp::TryLock => (Mode::X, false),
                SyncOp::TryReadLock => (Mode::R, false),
                _ => return None,
            };
            Some((self.number(object), mode, waits))
        })
    }

    fn drops<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = Name> + 'a {
        objects(node).filter(|(op, _)| *op == SyncOp::Unlock).map(|(_, object)| self.number(object))
    }

    fn number(&self, object: &Place) -> Name {
        Name(self.names.binary_search(object).expect("the places of all lock operations are listed"))
    }

    /// The locks of the program that may lie at an address: the one of that name, or else any. A mutex that is locked through a pointer
    /// may have no name, or that of another which the same code locks.
    pub(super) fn names_at(&self, address: &Address) -> Vec<Name> {
        let named = self.names.iter().find(|place| Address::of(place).as_ref() == Some(address));
        self.names.iter().filter(|place| named.is_none_or(|named| named == *place)).map(|place| self.number(place)).collect()
    }

    /// What people call a lock of the program.
    pub(super) fn text(&self, name: Name) -> String {
        format!("lock {}", self.names[name.0])
    }

    /// Whether, and how, one of the program's locks may be held after a node, given how it is held before.
    pub(super) fn program_step(&self, f: usize, at: NodeId, node: &Node, name: Name, before: Option<Mode>) -> BTreeSet<Option<Mode>> {
        let mut held = Held::from_iter(before.map(|mode| (name, mode)));
        self.step(f, at, node, &mut held, &mut |_| ());
        let modes: BTreeSet<Option<Mode>> = held.iter().filter(|(of, _)| *of == name).map(|(_, mode)| Some(mode)).gather();
        // A call may return with the lock held, and may not; an own operation decides.
        let maybe = !self.takes(node).any(|(of, _, waits)| of == name && waits) && before.is_none();
        if modes.is_empty() || maybe { modes.into_iter().chain([None]).gather() } else { modes }
    }

    /// What a node does to the program's locks. `unheld` is told of each that it releases and that is not among them.
    fn step(&self, f: usize, at: NodeId, node: &Node, held: &mut Held, unheld: &mut dyn FnMut(Name)) {
        let NodeKind::Call(call) = &node.kind else { return };
        let callees = self.targets(f, at);
        let mut release =
            |name: Name, held: &mut Held| _ = (!(held.remove((name, Mode::R)) | held.remove((name, Mode::X)))).then(|| unheld(name));
        // What is called back may be called never: it releases nothing for sure.
        if call.calls_back.is_empty()
            && let Some((&first, rest)) = callees.split_first()
        {
            let by_all = |name: &&Name| rest.iter().all(|&callee| self.of[callee].releases.contains(*name));
            self.of[first].releases.iter().filter(by_all).for_each(|&name| release(name, held));
        }
        callees.iter().for_each(|&callee| _ = held.unite(&self.of[callee].leaves));
        // The operation of a call is what all in all it does, whatever its body seems to do on the way.
        held.extend(self.takes(node).map(|(name, mode, _)| (name, mode)));
        self.drops(node).for_each(|name| release(name, held));
    }
}

fn raise<K: Ord>(modes: &mut BTreeMap<K, Mode>, key: K, mode: Mode) {
    let known = modes.entry(key).or_insert(mode);
    *known = (*known).max(mode);
}

fn distinct(functions: impl Iterator<Item = usize>) -> Vec<usize> {
    functions.collect::<BTreeSet<_>>().into_iter().collect()
}

/// The places of all locks of the program, sorted.
fn names(program: &Program) -> Vec<Place> {
    let objects = program.functions.iter().flat_map(|function| &function.nodes).flat_map(objects).map(|(_, object)| object.clone());
    objects.gather::<BTreeSet<_>>().into_iter().collect()
}

/// What a node does to each object of its operation.
fn objects(node: &Node) -> impl Iterator<Item = (SyncOp, &Place)> {
    let sync = if let NodeKind::Call(call) = &node.kind { call.sync.as_ref() } else { None };
    sync.into_iter().flat_map(|(op, objects)| objects.iter().map(|object| (*op, object)))
}

fn resolve(program: &Program) -> Vec<BTreeMap<NodeId, Vec<usize>>> {
    let mut names: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    let mut types: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (f, function) in program.functions.iter().enumerate() {
        names.entry(function.call_name()).or_default().push(f);
        if program.taken.contains(&function.call_name()) {
            types.entry(&function.signature).or_default().push(f);
        }
    }
    let reached = |callee: &Callee| match callee {
        Callee::Direct(name) => names.get(name).cloned().unwrap_or_default(),
        Callee::Indirect(signature) => types.get(signature.as_str()).cloned().unwrap_or_default(),
        Callee::OneOf(all) => all.iter().filter_map(|name| names.get(name)).flatten().copied().collect(),
        Callee::Assembly => Vec::new(),
    };
    let called_back = |call: &Call| call.calls_back.iter().filter_map(|name| names.get(name)).flatten().copied().collect::<Vec<usize>>();
    let all = |call: &Call| [reached(&call.callee), called_back(call)].concat();
    program.functions.iter().map(|function| function.calls().map(|(at, call)| (at, all(call))).gather()).collect()
}

/// The modes in which a node's own operations take a lock.
pub(super) fn acquires_at(operations: &super::machine::Operations, node: NodeId) -> Vec<Mode> {
    let actions = operations.at(At::Before(node)).iter();
    actions.filter_map(|action| if let Action::Acquire(mode, _) = action { Some(*mode) } else { None }).collect()
}
