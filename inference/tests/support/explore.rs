//! A brute-force oracle: every interleaving of a few threads, each running one function of a small program with a plan's operations.
//!
//! Locks behave as the design says: modes by their table of compatibility, holds per frame with label and mode; releases and degrades act on
//! a matching label only. A reader passes waiting writers. A call of one of the plan's endings gives all up, and `exit` ends all threads. The oracle knows nothing of constraints or regions: it sees memory accesses happen,
//! and whether a remote one falls between the two ends of a pair.
//!
//! The operations of a keyed lock open and close scopes, which exclude nothing. Within one, a listed access locks its place, or reserves the
//! mutexes that its thread holds, until the outermost scope closes. An execution ends where the runtime would revoke a guarded lock.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{SyncOp, ends_the_process};
use model::ids::{Label, NodeId};
use model::pair::{Atomicity, Mode, Rw};
use model::plan::{Action, At, Class, Key, Lock, Plan, Tier};
use model::program::{Callee, NodeKind, Place, Program};

/// What can go wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trouble {
    /// No thread can go on, and not all have ended.
    Deadlock,
    /// A remote access fell into a pair.
    Interleaved,
    /// A thread ended with an injected lock held.
    Leaked,
    /// No thread can go on, but the runtime may revoke what they wait for: no pair of it is certified. A cycle of repairs and
    /// a precaution loses the precaution.
    Revoked,
}

/// A pair to watch: function, head, tail, the places of its variable.
#[derive(Clone, Debug)]
pub(crate) struct Watched {
    pub(crate) function: usize,
    pub(crate) head: NodeId,
    pub(crate) tail: NodeId,
    pub(crate) atomicity: Atomicity,
    pub(crate) place: Place,
    /// Where its region ends early.
    pub(crate) ends_at: Vec<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Frame {
    function: usize,
    node: NodeId,
    /// Operations before the node that are already done; when all are, the node itself is next.
    done: usize,
    holds: BTreeMap<usize, (Label, Mode)>,
    /// Pairs whose head has run in this frame: whether a remote access has come since.
    open: BTreeMap<usize, bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Thread {
    frames: Vec<Frame>,
    /// What it has locked or reserved within the scopes of each keyed lock.
    taken: BTreeMap<(usize, Place), Mode>,
}

impl Thread {
    /// The strongest of its holds or scopes of a lock.
    fn mode(&self, lock: usize) -> Option<Mode> {
        self.frames.iter().filter_map(|frame| frame.holds.get(&lock)).map(|&(_, mode)| mode).max()
    }

    fn drop_unscoped(&mut self) {
        self.taken = std::mem::take(&mut self.taken).into_iter().filter(|((lock, _), _)| self.mode(*lock).is_some()).collect();
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    threads: Vec<Thread>,
    /// Owner of each of the program's locks.
    owners: BTreeMap<Place, usize>,
}

/// Explores everything; `None` when there are more than `limit` states.
pub(crate) fn explore(program: &Program, plan: &Plan, watched: &[Watched], starts: &[usize], limit: usize) -> Option<BTreeSet<Trouble>> {
    search(&World { program, plan, watched, locks: &[] }, starts, limit)
}

/// The same for a plan whose locks have keys and tiers.
pub(crate) fn explore_repair(
    program: &Program,
    repair: &Plan,
    watched: &[Watched],
    starts: &[usize],
    limit: usize,
) -> Option<BTreeSet<Trouble>> {
    search(&World { program, plan: repair, watched, locks: &repair.locks }, starts, limit)
}

fn search(world: &World<'_>, starts: &[usize], limit: usize) -> Option<BTreeSet<Trouble>> {
    let frame = |&function: &usize| Frame { function, node: NodeId(0), done: 0, holds: BTreeMap::new(), open: BTreeMap::new() };
    let threads = starts.iter().map(|start| Thread { frames: vec![frame(start)], taken: BTreeMap::new() }).collect();
    let mut seen = BTreeSet::new();
    let mut work = vec![State { threads, owners: BTreeMap::new() }];
    let mut troubles = BTreeSet::new();
    while let Some(state) = work.pop() {
        if !seen.insert(state.clone()) {
            continue;
        }
        if seen.len() > limit {
            return None;
        }
        let mut stuck = true;
        for thread in 0..state.threads.len() {
            for next in world.steps(&state, thread, &mut troubles) {
                stuck = false;
                work.push(next);
            }
        }
        if stuck && state.threads.iter().any(|thread| !thread.frames.is_empty()) {
            let awaited: Vec<usize> = (0..state.threads.len()).flat_map(|thread| world.awaited(&state, thread)).collect();
            let has_precaution = awaited.iter().any(|&lock| world.is_guarded(lock) && world.locks[lock].class == Class::Precaution);
            let gives_way = |&lock: &usize| world.is_guarded(lock) || (has_precaution && world.locks[lock].class == Class::Repair);
            let is_revocable = !awaited.is_empty() && awaited.iter().all(gives_way);
            troubles.insert(if is_revocable { Trouble::Revoked } else { Trouble::Deadlock });
        }
    }
    Some(troubles)
}

/// What ended at a node. A call that is both ends of a pair has opened it anew when it began.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Access,
    Call,
}

struct World<'a> {
    program: &'a Program,
    plan: &'a Plan,
    watched: &'a [Watched],
    /// Empty if all are by type and certified.
    locks: &'a [Lock],
}

impl World<'_> {
    fn key(&self, lock: usize) -> Key {
        self.locks.get(lock).map_or(Key::Type, |lock| lock.by)
    }

    fn is_guarded(&self, lock: usize) -> bool {
        self.locks.get(lock).is_some_and(|lock| lock.pairs.iter().all(|pair| pair.tier == Tier::Guarded))
    }

    /// What a thread's next node locks or reserves through keyed locks.
    fn claims(&self, state: &State, t: usize) -> Vec<((usize, Place), Mode)> {
        let (thread, mut claims) = (&state.threads[t], Vec::new());
        let frame = thread.frames.last().expect("a frame");
        let function = &self.program.functions[frame.function];
        for (l, lock) in self.locks.iter().enumerate() {
            let is_listed = lock.accesses.iter().any(|access| (access.function, access.node) == (function.key, frame.node));
            let Some((scope, access)) = thread.mode(l).zip(function.node(frame.node).accesses().first()).filter(|_| is_listed) else {
                continue;
            };
            match lock.by {
                Key::Type => {}
                Key::Object => {
                    claims.push(((l, access.place.clone()), if scope == Mode::R && !access.rw.writes() { Mode::R } else { Mode::X }))
                }
                Key::Mutex => {
                    claims.extend(state.owners.iter().filter(|(_, owner)| **owner == t).map(|(mutex, _)| ((l, mutex.clone()), Mode::X)))
                }
            }
        }
        claims
    }

    /// The keyed locks through which other threads keep a thread's next node from running.
    fn blockers(&self, state: &State, t: usize) -> Vec<usize> {
        let frame = state.threads[t].frames.last().expect("a frame");
        let mut wanted: Vec<(Place, Mode)> = self.claims(state, t).into_iter().map(|((_, place), mode)| (place, mode)).collect();
        if let NodeKind::Call(call) = &self.program.functions[frame.function].node(frame.node).kind
            && let Some((SyncOp::Lock, mutexes)) = &call.sync
            && !state.owners.contains_key(&mutexes[0])
        {
            wanted.push((mutexes[0].clone(), Mode::X));
        }
        let others = state.threads.iter().enumerate().filter(|(other, _)| *other != t).flat_map(|(_, thread)| &thread.taken);
        let excludes = |place: &Place, held: Mode| wanted.iter().any(|(wanted, mode)| wanted == place && !mode.compatible(held));
        others.filter(|((_, place), held)| excludes(place, **held)).map(|((lock, _), _)| *lock).collect()
    }

    /// The injected locks that a thread which cannot go on waits for.
    fn awaited(&self, state: &State, t: usize) -> Vec<usize> {
        let Some(frame) = state.threads[t].frames.last() else { return Vec::new() };
        let before = self.operations(frame.function, At::Before(frame.node));
        before.get(frame.done).map_or_else(|| self.blockers(state, t), |&(lock, _)| vec![lock])
    }

    fn operations(&self, function: usize, at: At) -> Vec<(usize, Action)> {
        let key = self.program.functions[function].key;
        let mut found = Vec::new();
        for (l, lock) in self.plan.locks.iter().enumerate() {
            found.extend(lock.operations.iter().filter(|o| o.function == key && o.at == at).map(|o| (l, o.action)));
        }
        // Releases, then degrades, then acquires by lock.
        found.sort_by_key(|&(lock, action)| (matches!(action, Action::Acquire(..)), !matches!(action, Action::Release(_)), lock));
        found
    }

    fn steps(&self, state: &State, t: usize, troubles: &mut BTreeSet<Trouble>) -> Vec<State> {
        let Some(frame) = state.threads[t].frames.last() else { return Vec::new() };
        let before = self.operations(frame.function, At::Before(frame.node));
        if let Some(&(lock, action)) = before.get(frame.done) {
            let mut next = state.clone();
            if !apply(&mut next, t, lock, self.key(lock), action) {
                return Vec::new();
            }
            next.threads[t].frames.last_mut().expect("a frame").done += 1;
            return vec![next];
        }
        self.run(state, t, troubles)
    }

    /// Runs the node itself.
    fn run(&self, state: &State, t: usize, troubles: &mut BTreeSet<Trouble>) -> Vec<State> {
        let frame = state.threads[t].frames.last().expect("a frame");
        let (function, at) = (frame.function, frame.node);
        let node = self.program.functions[function].node(at);
        if !self.blockers(state, t).is_empty() {
            return Vec::new();
        }
        let mut next = state.clone();
        for (claim, mode) in self.claims(state, t) {
            next.threads[t].taken.entry(claim).and_modify(|held| *held = mode.max(*held)).or_insert(mode);
        }
        next.threads[t].frames.last_mut().expect("a frame").open.retain(|&pair, _| !self.watched[pair].ends_at.contains(&at));
        match &node.kind {
            NodeKind::Access(access) => self.touch(&mut next, t, &access.place, access.rw, troubles),
            NodeKind::Call(call) => {
                if let Some((op, places)) = &call.sync {
                    match (op, state.owners.get(&places[0])) {
                        (SyncOp::Lock, Some(_)) => return Vec::new(),
                        (SyncOp::Lock, None) => {
                            next.owners.insert(places[0].clone(), t);
                        }
                        (SyncOp::Unlock, Some(&owner)) if owner == t => {
                            next.owners.remove(&places[0]);
                        }
                        _ => {}
                    }
                }
                if matches!(&call.callee, Callee::Direct(name) if self.plan.endings.contains(name)) {
                    next.threads[t].frames.iter_mut().for_each(|frame| frame.holds.clear());
                    next.threads[t].drop_unscoped();
                }
                if matches!(&call.callee, Callee::Direct(name) if ends_the_process(name)) {
                    next.threads.iter_mut().for_each(|thread| thread.frames.clear());
                    return vec![next];
                }
                if let Callee::Direct(name) = &call.callee
                    && let Some(callee) = self.program.functions.iter().position(|function| function.name == *name)
                {
                    self.mark_head(&mut next, t, function, at);
                    next.threads[t].frames.push(Frame {
                        function: callee,
                        node: NodeId(0),
                        done: 0,
                        holds: BTreeMap::new(),
                        open: BTreeMap::new(),
                    });
                    return vec![next];
                }
            }
            NodeKind::Return | NodeKind::Stop => {
                let ended = next.threads[t].frames.pop().expect("a frame");
                next.threads[t].drop_unscoped();
                if !ended.holds.is_empty() {
                    troubles.insert(Trouble::Leaked);
                }
                let Some(caller) = next.threads[t].frames.last() else { return vec![next] };
                let (function, at) = (caller.function, caller.node);
                self.close(&mut next, t, function, at, End::Call, troubles);
                return self.leave(&next, t);
            }
            NodeKind::Block => {}
        }
        self.leave(&next, t)
    }

    /// An access of thread `t`: it dirties the open pairs of the others, and opens and closes its own.
    fn touch(&self, state: &mut State, t: usize, place: &Place, rw: Rw, troubles: &mut BTreeSet<Trouble>) {
        for (other, thread) in state.threads.iter_mut().enumerate() {
            for frame in thread.frames.iter_mut().filter(|_| other != t) {
                for (&pair, dirty) in &mut frame.open {
                    let watched = &self.watched[pair];
                    *dirty |= watched.place == *place && (rw.writes() || watched.atomicity == Atomicity::Exclusive);
                }
            }
        }
        // An access between the two ends means that they are not consecutive: the caller's pairs survive only if it is in one of their ends.
        let frame = state.threads[t].frames.last().expect("a frame");
        let (function, at) = (frame.function, frame.node);
        self.close(state, t, function, at, End::Access, troubles);
        let frame = state.threads[t].frames.last_mut().expect("a frame");
        frame.open.retain(|&pair, _| self.watched[pair].place != *place);
        self.mark_head(state, t, function, at);
    }

    fn mark_head(&self, state: &mut State, t: usize, function: usize, at: NodeId) {
        let frame = state.threads[t].frames.last_mut().expect("a frame");
        for (p, pair) in self.watched.iter().enumerate() {
            if pair.function == function && pair.head == at {
                frame.open.insert(p, false);
            }
        }
    }

    /// The node `at` has run: pairs that end there are judged.
    fn close(&self, state: &mut State, t: usize, function: usize, at: NodeId, end: End, troubles: &mut BTreeSet<Trouble>) {
        let frame = state.threads[t].frames.last_mut().expect("a frame");
        for (p, pair) in self.watched.iter().enumerate() {
            if pair.function == function
                && pair.tail == at
                && (pair.head != at || end == End::Access)
                && frame.open.remove(&p) == Some(true)
            {
                troubles.insert(Trouble::Interleaved);
            }
        }
    }

    fn leave(&self, state: &State, t: usize) -> Vec<State> {
        let frame = state.threads[t].frames.last().expect("a frame");
        let (function, at) = (frame.function, frame.node);
        let successors = &self.program.functions[function].node(at).successors;
        let mut all = Vec::new();
        for &to in successors {
            let mut next = state.clone();
            for (lock, action) in self.operations(function, At::Edge(at, to)) {
                assert!(apply(&mut next, t, lock, self.key(lock), action), "edges do not acquire");
            }
            let frame = next.threads[t].frames.last_mut().expect("a frame");
            (frame.node, frame.done) = (to, 0);
            all.push(next);
        }
        all
    }
}

/// Performs an operation; `false` if the thread has to wait.
fn apply(state: &mut State, t: usize, lock: usize, key: Key, action: Action) -> bool {
    let others: Vec<Mode> = state
        .threads
        .iter()
        .enumerate()
        .filter(|(other, _)| *other != t && key == Key::Type)
        .flat_map(|(_, thread)| thread.frames.iter().filter_map(|frame| frame.holds.get(&lock)).map(|&(_, mode)| mode))
        .collect();
    let own = state.threads[t].mode(lock);
    let frame = state.threads[t].frames.last_mut().expect("a frame");
    let held = frame.holds.get(&lock).copied();
    match action {
        Action::Acquire(mode, label) => {
            let wanted = mode.max(own.unwrap_or(Mode::R));
            if own.is_none_or(|own| own < mode) && others.iter().any(|other| !wanted.compatible(*other)) {
                return false;
            }
            frame.holds.insert(lock, (label, held.map_or(mode, |(_, held)| held.max(mode))));
        }
        Action::Release(label) => {
            if held.is_some_and(|(of, _)| of == label) {
                frame.holds.remove(&lock);
            }
        }
        Action::Degrade(label) => {
            if held.is_some_and(|(of, _)| of == label) {
                frame.holds.insert(lock, (label, Mode::R));
            }
        }
        Action::DegradeToUpdate(label) => {
            if let Some((_, mode)) = held.filter(|(of, _)| *of == label) {
                frame.holds.insert(lock, (label, mode.min(Mode::U)));
            }
        }
    }
    state.threads[t].drop_unscoped();
    true
}
