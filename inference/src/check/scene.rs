//! The lock-order edges of one function: which locks it may wait for while it holds which others.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{Label, LockId, NodeId};
use model::pair::Mode;
use model::plan::At;
use model::program::{Function, Program};
use predictor::ordered::Gather;

use super::calls::{AnyLock, Effects, Kind, ProgramHolds, acquires_at};
use super::held::Held;
use super::machine::{ByFunction, Hold, Operations, arriving};
use super::order::Wait;

/// For some locks, by function: how strongly a call of it may take the lock.
pub(super) type InCalls = BTreeMap<AnyLock, Taking>;

/// How strongly a call of each function may take a lock, by what is still held then.
pub(super) struct Taking {
    under_injected: Vec<Option<Mode>>,
    under_program: Vec<Option<Mode>>,
}

impl Taking {
    /// Of one lock.
    pub(super) fn of(effects: &Effects, lock: AnyLock) -> Self {
        let under = |held| effects.may_take(lock, held);
        Self { under_injected: under(Kind::Injected), under_program: under(Kind::Program) }
    }
}

/// One function, with all locks that it takes.
pub(super) struct Scene<'a> {
    index: usize,
    function: &'a Function,
    injected: BTreeMap<LockId, (&'a Operations, BTreeMap<NodeId, BTreeSet<Hold>>)>,
    program: ProgramHolds,
    effects: &'a Effects,
}

/// A lock that is taken at a node, how strongly, and by whom.
struct Taken {
    lock: AnyLock,
    mode: Mode,
    in_call: bool,
    /// Injected locks are given up before it is taken.
    alone: bool,
}

impl<'a> Scene<'a> {
    /// Follows every lock through the function.
    pub(super) fn of(program: &'a Program, index: usize, operations: &ByFunction<'a>, effects: &'a Effects) -> Self {
        let function = &program.functions[index];
        let own = operations.get(&function.key).into_iter().flatten();
        let injected = own.map(|&(lock, operations)| (lock, (operations, arriving(function, operations)))).gather();
        Self { index, function, injected, program: effects.program_holds(index, function), effects }
    }

    /// Everything that a node takes itself.
    fn own_at(&self, at: NodeId) -> Vec<Taken> {
        let mut taken = Vec::new();
        for (&lock, (operations, _)) in &self.injected {
            let modes = acquires_at(operations, at).into_iter();
            taken.extend(modes.map(|mode| Taken { lock: AnyLock::Injected(lock), mode, in_call: false, alone: false }));
        }
        let of_program = self.effects.takes(self.function.node(at)).filter(|(.., waits)| *waits);
        taken.extend(of_program.map(|(name, mode, _)| Taken { lock: AnyLock::Program(name), mode, in_call: true, alone: false }));
        taken
    }

    /// What of some locks a node takes, itself or in a call.
    fn taken_at(&self, at: NodeId, in_calls: &InCalls) -> Vec<Taken> {
        let mut taken: Vec<Taken> = self.own_at(at).into_iter().filter(|taken| in_calls.contains_key(&taken.lock)).collect();
        if self.effects.targets(self.index, at).is_empty() {
            return taken;
        }
        for (&lock, functions) in in_calls {
            let most = |held: Kind, modes: &[Option<Mode>]| {
                self.effects.goes_on_to(self.index, at, held).iter().filter_map(|&callee| modes[callee]).max()
            };
            let going_on = most(Kind::Injected, &functions.under_injected);
            let all = most(Kind::Program, &functions.under_program).filter(|mode| Some(*mode) != going_on);
            taken.extend(going_on.map(|mode| Taken { lock, mode, in_call: true, alone: false }));
            taken.extend(all.map(|mode| Taken { lock, mode, in_call: true, alone: true }));
        }
        taken
    }

    /// Which locks are held when the function itself takes which others.
    pub(super) fn pairs(&self) -> BTreeSet<(AnyLock, AnyLock)> {
        let mut found = BTreeSet::new();
        for at in (0..self.function.nodes.len()).map(NodeId::new) {
            for taken in self.own_at(at).iter().filter(|taken| self.is_wanting(at, taken)) {
                found.extend(self.held_when(at, taken).into_iter().map(|(held, _)| (held, taken.lock)));
            }
        }
        found
    }

    /// Which injected locks are held when which functions are called.
    pub(super) fn injected_at_calls(&self) -> Vec<(LockId, usize)> {
        let mut found = Vec::new();
        for (&lock, (operations, arriving)) in &self.injected {
            let held = arriving.iter().filter(|&(&at, holds)| operations.may_hold(at, holds));
            found.extend(held.flat_map(|(&at, _)| self.effects.goes_on_to(self.index, at, Kind::Injected)).map(|&callee| (lock, callee)));
        }
        found
    }

    /// Each function that is called, with the program's locks that may be held there.
    pub(super) fn program_at_calls(&self) -> impl Iterator<Item = (usize, &Held)> {
        let callees = |(at, held)| self.effects.targets(self.index, NodeId::new(at)).iter().map(move |&callee| (callee, held));
        self.program.iter().enumerate().flat_map(callees)
    }

    /// The holds of an injected lock at the moment when something else is taken at a node.
    fn hold_when(&self, lock: LockId, at: NodeId, hold: Hold, taken: &Taken) -> Hold {
        let (operations, _) = self.injected.get(&lock)?;
        let sooner = match &taken.lock {
            AnyLock::Injected(other) if !taken.in_call => lock < *other,
            _ => true,
        };
        if sooner { operations.after(At::Before(at), hold) } else { hold }
    }

    /// The locks, with modes, that may be held when something is taken at a node.
    fn held_when(&self, at: NodeId, taken: &Taken) -> BTreeSet<(AnyLock, Mode)> {
        let mut held: BTreeSet<(AnyLock, Mode)> = BTreeSet::new();
        for (&lock, (_, arriving)) in self.injected.iter().filter(|_| !taken.alone) {
            let holds = arriving.get(&at).into_iter().flatten().filter_map(|&hold| self.hold_when(lock, at, hold, taken));
            held.extend(holds.map(|(_, mode)| (AnyLock::Injected(lock), mode)));
        }
        held.extend(self.program[at.index()].iter().map(|(name, mode)| (AnyLock::Program(name), mode)));
        held.retain(|(lock, _)| *lock != taken.lock);
        held
    }

    /// Every wait between some locks that may arise here, each lock looked at by itself.
    pub(super) fn waits(&self, in_calls: &InCalls) -> BTreeSet<Wait> {
        let mut found = BTreeSet::new();
        let may_hold = |at: &NodeId| !self.injected.is_empty() || !self.program[at.index()].is_empty();
        for at in (0..self.function.nodes.len()).map(NodeId::new).filter(may_hold) {
            for taken in self.taken_at(at, in_calls).iter().filter(|taken| self.is_wanting(at, taken)) {
                let held = self.held_when(at, taken).into_iter().filter(|(held, _)| in_calls.contains_key(held));
                found.extend(held.map(|held| (held, (taken.lock, taken.mode))));
            }
        }
        found
    }

    /// Whether a lock may not be held strongly enough already when it is taken.
    fn is_wanting(&self, at: NodeId, taken: &Taken) -> bool {
        let AnyLock::Injected(lock) = taken.lock else { return true };
        if taken.alone {
            return true;
        }
        let Some((operations, arriving)) = self.injected.get(&lock) else { return true };
        let before = |hold: Hold| if taken.in_call { operations.after(At::Before(at), hold) } else { hold };
        arriving.get(&at).into_iter().flatten().any(|&hold| before(hold).is_none_or(|(_, mode)| mode < taken.mode))
    }

    /// Whether a wait can really arise here, both locks followed together.
    pub(super) fn can_wait(&self, wait: &Wait, in_calls: &InCalls) -> bool {
        let ((held, held_mode), (wanted, wanted_mode)) = wait;
        let AnyLock::Injected(wanted) = wanted else { return true };
        let Some((wanted_operations, _)) = self.injected.get(wanted) else { return true };
        let mut seen: BTreeSet<(NodeId, Hold, Hold)> = BTreeSet::new();
        let mut work = vec![(NodeId(0), None, None)];
        while let Some((at, side, hold)) = work.pop() {
            if !seen.insert((at, side, hold)) {
                continue;
            }
            for taken in self.taken_at(at, in_calls).iter().filter(|taken| taken.lock == wait.1.0 && taken.mode == *wanted_mode) {
                let before = if taken.in_call { wanted_operations.after(At::Before(at), hold) } else { hold };
                let bare = taken.alone || before.is_none_or(|(_, mode)| mode < taken.mode);
                if bare && self.side_mode(held, at, side, taken) == Some(*held_mode) {
                    return true;
                }
            }
            let running = wanted_operations.after(At::Before(at), hold);
            for &to in &self.function.node(at).successors {
                let next = wanted_operations.after(At::Edge(at, to), running);
                work.extend(self.side_after(held, at, to, side).into_iter().map(|side| (to, side, next)));
            }
        }
        false
    }

    /// The mode in which the other lock is held when something is taken.
    fn side_mode(&self, held: &AnyLock, at: NodeId, side: Hold, taken: &Taken) -> Option<Mode> {
        let hold = if let AnyLock::Injected(lock) = held { self.hold_when(*lock, at, side, taken).filter(|_| !taken.alone) } else { side };
        hold.map(|(_, mode)| mode)
    }

    /// The other lock's states after an edge. Those of the program have one label.
    fn side_after(&self, held: &AnyLock, at: NodeId, to: NodeId, side: Hold) -> Vec<Hold> {
        match held {
            AnyLock::Injected(lock) => {
                vec![self.injected.get(lock).and_then(|(own, _)| own.after(At::Edge(at, to), own.after(At::Before(at), side)))]
            }
            AnyLock::Program(name) => {
                let modes = self.effects.program_step(self.index, at, self.function.node(at), *name, side.map(|(_, mode)| mode));
                modes.into_iter().map(|mode| Some((Label(0), mode?))).collect()
            }
        }
    }
}
