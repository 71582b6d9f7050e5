//! Finds lock-order cycles among injected and program locks together, and derives the lock order.
//!
//! A coarse graph comes first, with a vertex for each lock and function and no modes. Only locks in the same strongly connected component
//! can deadlock. Within one, an edge is (lock held, its mode, lock waited for, its mode). Edges that can wait for no other edge are removed
//! repeatedly, which leaves the cycles. An edge on a cycle is refuted if tracking both locks *together* shows that the second is always
//! held already where it is acquired.

use std::collections::{BTreeMap, BTreeSet};

use model::certificate::Unordered;
use model::ids::LockId;
use model::pair::Mode;
use model::program::Program;
use predictor::ordered::Gather;
use rayon::prelude::*;

use super::calls::{AnyLock, Effects};
use super::components::components;
use super::held::Held;
use super::machine::ByFunction;
use super::scene::{InCalls, Scene, Taking};

/// A thread may hold the first and wait for the second.
pub(super) type Wait = ((AnyLock, Mode), (AnyLock, Mode));

/// What was found about the order of locks.
#[derive(Clone, Debug, Default)]
pub(super) struct Order {
    /// Waits that form circles in which injected locks have part, with the functions in which each arises.
    pub circles: BTreeMap<Wait, BTreeSet<usize>>,
    /// The locks in components that were too large to look for those.
    pub unexamined: BTreeSet<AnyLock>,
    /// The locks that are held while others are taken, or taken while others are held, in order.
    pub rungs: Vec<(BTreeSet<AnyLock>, Option<Unordered>)>,
}

/// A closer look at a component takes a step for each of its locks and each edge that leaves one. Beyond so many it is spared.
const MOST_STEPS: usize = 1_000_000;

/// Looks at the whole program. A very large component is taken to be a circle, unless one of its locks `is_claimed` to be on none.
pub(super) fn order(program: &Program, operations: &ByFunction<'_>, effects: &Effects, is_claimed: &dyn Fn(LockId) -> bool) -> Order {
    let rough = Rough::of(program, operations, effects);
    let (mut found, of_locks) = (Order::default(), &rough.edges[2 * program.functions.len()..]);
    for locks in rough.groups {
        if locks.len() == 1 || locks.iter().all(|lock| matches!(lock, AnyLock::Program(_))) {
            let why = (locks.len() > 1).then_some(Unordered::Program);
            found.rungs.push((locks, why));
            continue;
        }
        let edges: usize = effects.locks().zip(of_locks).filter(|(lock, _)| locks.contains(lock)).map(|(_, edges)| edges.len()).sum();
        if locks.len() * edges > MOST_STEPS && !locks.iter().any(|lock| matches!(lock, AnyLock::Injected(id) if is_claimed(*id))) {
            found.unexamined.extend(&locks);
            found.rungs.push((locks, Some(Unordered::Circle)));
            continue;
        }
        let (waits, circles) = examine(program, operations, effects, &locks);
        found.rungs.extend(rungs(&locks, &waits, &circles));
        found.circles.extend(circles);
    }
    found
}

/// The order without modes.
struct Rough {
    /// Locks that may be on common circles, first ones first; only locks that have to do with others.
    groups: Vec<BTreeSet<AnyLock>>,
    /// The successors of each function, twice, and then of each lock.
    edges: Vec<Vec<usize>>,
}

/// Each lock with each other one that may be taken while it is held.
pub(super) fn nested(program: &Program, operations: &ByFunction<'_>, effects: &Effects) -> Vec<(AnyLock, AnyLock)> {
    let (Rough { edges, .. }, locks) = (Rough::of(program, operations, effects), effects.locks().collect::<Vec<_>>());
    // By vertex: the start of the last search that came there.
    let (functions, mut seen, mut found) = (edges.len() - locks.len(), vec![usize::MAX; edges.len()], Vec::new());
    for (start, &held) in (functions..).zip(&locks) {
        let mut work = edges[start].clone();
        seen[start] = start;
        while let Some(vertex) = work.pop() {
            match (core::mem::replace(&mut seen[vertex], start) != start, vertex.checked_sub(functions)) {
                (false, _) => {}
                (true, Some(lock)) => found.push((held, locks[lock])),
                (true, None) => work.extend(&edges[vertex]),
            }
        }
    }
    found
}

impl Rough {
    fn of(program: &Program, operations: &ByFunction<'_>, effects: &Effects) -> Self {
        // Each function twice: called with program locks held, and with injected ones still held.
        let count = program.functions.len();
        let functions = 2 * count;
        let locks: Vec<AnyLock> = effects.locks().collect();
        let number = |lock: &AnyLock| locks.binary_search(lock).ok().map(|place| functions + place);
        // By function: the program's locks that may be held when it is called.
        let (mut edges, mut under) = (vec![Vec::new(); functions + locks.len()], vec![Held::default(); count]);
        for (place, &lock) in locks.iter().enumerate() {
            for &f in effects.takers(lock).into_iter().flatten().map(|(f, _)| f) {
                edges[f].push(functions + place);
                edges[count + f].push(functions + place);
            }
        }
        for f in 0..count {
            edges[f].extend(effects.called_by(f));
            edges[count + f].extend(effects.goes_on_to_from(f).map(|callee| count + callee));
            let scene = Scene::of(program, f, operations, effects);
            for (held, wanted) in scene.pairs() {
                let (Some(held), Some(wanted)) = (number(&held), number(&wanted)) else { continue };
                edges[held].push(wanted);
            }
            for (held, callee) in scene.injected_at_calls() {
                number(&AnyLock::Injected(held)).into_iter().for_each(|held| edges[held].push(count + callee));
            }
            scene.program_at_calls().for_each(|(callee, held)| _ = under[callee].unite(held));
        }
        for (callee, held) in under.iter().enumerate() {
            held.iter().filter_map(|(name, _)| number(&AnyLock::Program(name))).for_each(|held| edges[held].push(callee));
        }
        for to in &mut edges {
            to.sort_unstable();
            to.dedup();
        }
        let of = components(&edges);
        // The locks that are held over anything, and what is taken under them.
        let mut reached = vec![false; edges.len()];
        let mut work: Vec<usize> = (functions..edges.len()).filter(|&lock| !edges[lock].is_empty()).collect();
        while let Some(vertex) = work.pop() {
            if !core::mem::replace(&mut reached[vertex], true) {
                work.extend(&edges[vertex]);
            }
        }
        let mut groups: BTreeMap<std::cmp::Reverse<usize>, BTreeSet<AnyLock>> = BTreeMap::new();
        for (place, &lock) in locks.iter().enumerate().filter(|(place, _)| reached[functions + place]) {
            groups.entry(std::cmp::Reverse(of[functions + place])).or_default().insert(lock);
        }
        Self { groups: groups.into_values().collect(), edges }
    }
}

type Waits = BTreeMap<Wait, BTreeSet<usize>>;

/// All waits between some locks that are not refuted, and those of them that form circles.
fn examine(program: &Program, operations: &ByFunction<'_>, effects: &Effects, locks: &BTreeSet<AnyLock>) -> (Waits, Waits) {
    let in_calls: InCalls = locks.par_iter().map(|&lock| (lock, Taking::of(effects, lock))).collect();
    let mut scenes: BTreeMap<usize, Scene<'_>> = BTreeMap::new();
    let mut all = Waits::new();
    let waiting = |f: usize| {
        let scene = Scene::of(program, f, operations, effects);
        Some((f, scene.waits(&in_calls), scene)).filter(|(_, waits, _)| !waits.is_empty())
    };
    for (f, waits, scene) in (0..program.functions.len()).into_par_iter().filter_map(waiting).collect::<Vec<_>>() {
        scenes.insert(f, scene);
        for wait in waits {
            all.entry(wait).or_default().insert(f);
        }
    }
    let mut confirmed: BTreeSet<(Wait, usize)> = BTreeSet::new();
    loop {
        let mut circles = all.clone();
        strike_out(&mut circles);
        let suspects: Vec<(Wait, usize)> = circles
            .iter()
            .filter(|(wait, _)| matches!(wait.1.0, AnyLock::Injected(_)))
            .flat_map(|(wait, places)| places.iter().map(|&f| (*wait, f)))
            .filter(|suspect| !confirmed.contains(suspect))
            .collect();
        let mut refuted = false;
        for (wait, f) in suspects {
            if scenes[&f].can_wait(&wait, &in_calls) {
                confirmed.insert((wait, f));
            } else {
                refuted = true;
                if let Some(places) = all.get_mut(&wait) {
                    places.remove(&f);
                }
            }
        }
        all.retain(|_, places| !places.is_empty());
        if !refuted {
            // What lies between two circles is not on one.
            let of = on_circles(&circles);
            let ours: BTreeSet<usize> = of.iter().filter(|(wait, _)| !is_the_programs(wait)).map(|(_, &component)| component).gather();
            circles.retain(|wait, _| of.get(wait).is_some_and(|component| ours.contains(component)));
            return (all, circles);
        }
    }
}

/// The waits that lie on circles, each with the number of its component. The graph has two vertices for a lock in a mode: held, and wanted.
fn on_circles(waits: &Waits) -> BTreeMap<Wait, usize> {
    let ends = Vec::from_iter(waits.keys().flat_map(|&(held, wanted)| [held, wanted]).gather::<BTreeSet<_>>());
    let number = |end: &(AnyLock, Mode)| ends.partition_point(|other| other < end);
    let vertices = |(held, wanted): &Wait| [number(held), ends.len() + number(wanted)];
    let blocking = |&(lock, mode): &(AnyLock, Mode)| {
        let held = [Mode::R, Mode::U, Mode::X].into_iter().filter(|other| !other.compatible(mode));
        held.filter_map(|other| ends.binary_search(&(lock, other)).ok()).collect()
    };
    let mut edges: Vec<Vec<usize>> = ends.iter().map(|_| Vec::new()).chain(ends.iter().map(blocking)).collect();
    waits.keys().map(vertices).for_each(|[held, wanted]| edges[held].push(wanted));
    let of = components(&edges);
    waits.keys().map(|wait| (wait, vertices(wait))).filter(|(_, [a, b])| of[*a] == of[*b]).map(|(wait, [a, _])| (*wait, of[a])).gather()
}

fn is_the_programs(((held, _), (wanted, _)): &Wait) -> bool {
    matches!((held, wanted), (AnyLock::Program(_), AnyLock::Program(_)))
}

/// Takes away, again and again, every wait that cannot be followed by another.
fn strike_out(waits: &mut Waits) {
    loop {
        let held: BTreeSet<(AnyLock, Mode)> = waits.keys().map(|(held, _)| *held).gather();
        let wanted: BTreeSet<(AnyLock, Mode)> = waits.keys().map(|(_, wanted)| *wanted).gather();
        let clash = |(lock, mode): &(AnyLock, Mode), others: &BTreeSet<(AnyLock, Mode)>| {
            [Mode::R, Mode::U, Mode::X].into_iter().any(|other| !mode.compatible(other) && others.contains(&(*lock, other)))
        };
        let before = waits.len();
        waits.retain(|(holds, wants), _| clash(wants, &held) && clash(holds, &wanted));
        if waits.len() == before {
            return;
        }
    }
}

/// The order of some locks as their waits show it.
fn rungs(locks: &BTreeSet<AnyLock>, waits: &Waits, circles: &Waits) -> Vec<(BTreeSet<AnyLock>, Option<Unordered>)> {
    let list: Vec<AnyLock> = locks.iter().copied().collect();
    let mut edges: Vec<BTreeSet<usize>> = vec![BTreeSet::new(); list.len()];
    for ((held, _), (wanted, _)) in waits.keys() {
        if let (Ok(from), Ok(to)) = (list.binary_search(held), list.binary_search(wanted)) {
            edges[from].insert(to);
        }
    }
    let edges: Vec<Vec<usize>> = edges.into_iter().map(|to| to.into_iter().collect()).collect();
    let of = components(&edges);
    let mut groups: BTreeMap<std::cmp::Reverse<usize>, BTreeSet<AnyLock>> = BTreeMap::new();
    for (place, &lock) in list.iter().enumerate() {
        groups.entry(std::cmp::Reverse(of[place])).or_default().insert(lock);
    }
    let why = |group: &BTreeSet<AnyLock>| {
        let wrong = circles.keys().any(|((held, _), _)| group.contains(held));
        match (group.len(), wrong) {
            (1, _) => None,
            (_, true) => Some(Unordered::Circle),
            _ if group.iter().all(|lock| matches!(lock, AnyLock::Program(_))) => Some(Unordered::Program),
            _ => Some(Unordered::Readers),
        }
    };
    groups.into_values().map(|group| (group.clone(), why(&group))).collect()
}
