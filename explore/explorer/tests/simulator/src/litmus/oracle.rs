//! The outcomes that RC11 allows, from its axioms as the paper states them. It shares no code with the operational model.
//!
//! All choices of reads-from and modification order are enumerated, and relations are bit matrices. An update is a read and a write. A private
//! plain access stands before each operation, as in the compiled tests. Races are judged with C++20's release sequences, which only updates continue.

use std::collections::BTreeSet;
use std::{iter, vec};

use model::memory::Order;

use super::program::{Does, LOCATIONS, Litmus, Operation, Outcome, PLAIN};

/// What the consistent executions of a test show.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Allowed {
    /// Their outcomes.
    pub outcomes: BTreeSet<Outcome>,
    /// Whether one has a data race.
    pub races: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Private,
    Fence,
    /// With the write that it reads, by thread and place; `None` for the initial value.
    Read(Option<(usize, usize)>),
    Write,
    /// The write of an update.
    Updated,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    kind: Kind,
    location: Option<usize>,
    value: u64,
    order: Order,
}

/// The events of each thread.
type Graph = Vec<Vec<Event>>;

/// For each event, those that it is related to.
#[derive(Clone, PartialEq, Eq)]
struct Relation(Vec<u64>);

impl Relation {
    fn of(events: usize, holds: impl Fn(usize, usize) -> bool) -> Self {
        Self((0..events).map(|a| (0..events).filter(|&b| holds(a, b)).fold(0, |row, b| row | 1 << b)).collect())
    }

    fn has(&self, a: usize, b: usize) -> bool {
        self.0[a] >> b & 1 == 1
    }

    fn or(&self, other: &Self) -> Self {
        Self(iter::zip(&self.0, &other.0).map(|(a, b)| a | b).collect())
    }

    fn and(&self, other: &Self) -> Self {
        Self(iter::zip(&self.0, &other.0).map(|(a, b)| a & b).collect())
    }

    fn then(&self, other: &Self) -> Self {
        let image = |&row: &u64| {
            let rests = iter::successors(Some(row), |rest| Some(rest & rest.wrapping_sub(1))).take_while(|&rest| rest != 0);
            rests.fold(0, |all, rest| all | other.0[rest.trailing_zeros() as usize])
        };
        Self(self.0.iter().map(image).collect())
    }

    fn maybe(&self) -> Self {
        Self(self.0.iter().enumerate().map(|(a, row)| row | 1 << a).collect())
    }

    fn plus(&self) -> Self {
        let longer = self.or(&self.then(self));
        if longer == *self { longer } else { longer.plus() }
    }

    fn is_irreflexive(&self) -> bool {
        (0..self.0.len()).all(|a| !self.has(a, a))
    }

    fn is_empty(&self) -> bool {
        self.0.iter().all(|&row| row == 0)
    }
}

/// What RC11 allows of a test.
#[must_use]
pub fn allowed(test: &Litmus) -> Allowed {
    let (mut allowed, mut seen) = (Allowed::default(), BTreeSet::new());
    let mut todo = vec![(vec![0; test.threads.len()], vec![Vec::new(); test.threads.len()])];
    // A read is added after the write that it reads, which is the axiom that sb ∪ rf has no cycle.
    while let Some((places, graph)) = todo.pop() {
        let living = (0..places.len()).filter(|&thread| places[thread] < test.threads[thread].len());
        if living.clone().next().is_none() {
            judge(&graph, &mut allowed);
        }
        for thread in living {
            for events in extensions(&graph, thread, test.threads[thread][places[thread]]) {
                let mut next = (places.clone(), graph.clone());
                next.0[thread] += 1;
                next.1[thread].extend(events);
                todo.extend(seen.insert(next.clone()).then_some(next));
            }
        }
    }
    allowed
}

fn is_write(event: &Event) -> bool {
    matches!(event.kind, Kind::Write | Kind::Updated)
}

fn values(events: &[Event]) -> Vec<u64> {
    events.iter().filter(|event| matches!(event.kind, Kind::Read(_)) && event.location != Some(PLAIN)).map(|event| event.value).collect()
}

/// The events that an operation may add.
fn extensions(graph: &Graph, thread: usize, Operation { does, location, orders, is_guarded }: Operation) -> Vec<Vec<Event>> {
    let private = Event { kind: Kind::Private, location: None, value: 0, order: Order::Relaxed };
    let access = |kind, value, order| Event { kind, location: Some(location), value, order };
    match does {
        _ if is_guarded && values(&graph[thread]).last().is_none_or(|&value| value == 0) => vec![Vec::new()],
        Does::Fence => vec![vec![private, Event { kind: Kind::Fence, order: orders.order, ..private }]],
        Does::Store(value) => vec![vec![private, access(Kind::Write, value, orders.order)]],
        _ => {
            let placed =
                graph.iter().enumerate().flat_map(|(owner, own)| own.iter().enumerate().map(move |(at, event)| ((owner, at), event)));
            let writes = placed.filter(|(_, event)| is_write(event) && event.location == Some(location));
            let read = |(source, found)| {
                let order = if matches!(does, Does::Compare(expected, _) if expected != found) { orders.failure } else { orders.order };
                let written = does.writes(found).map(|value| access(Kind::Updated, value, order));
                [private, access(Kind::Read(source), found, order)].into_iter().chain(written).collect()
            };
            writes.map(|(place, event)| (Some(place), event.value)).chain([(None, 0)]).map(read).collect()
        }
    }
}

/// Tries each modification order of a whole graph.
fn judge(graph: &Graph, allowed: &mut Allowed) {
    let initial = (0..LOCATIONS.len()).map(|at| (None, Event { kind: Kind::Write, location: Some(at), value: 0, order: Order::Relaxed }));
    let own = graph.iter().enumerate().flat_map(|(thread, events)| events.iter().map(move |&event| (Some(thread), event)));
    let (threads, events): (Vec<Option<usize>>, Vec<Event>) = initial.chain(own).unzip();
    let n = events.len();
    assert!(n <= 64, "a row has 64 bits");
    let index = |(thread, at): (usize, usize)| LOCATIONS.len() + graph[..thread].iter().map(Vec::len).sum::<usize>() + at;
    let set = |holds: &dyn Fn(&Event) -> bool| Relation::of(n, |a, b| a == b && holds(&events[a]));
    let loc = Relation::of(n, |a, b| events[a].location.is_some() && events[a].location == events[b].location);
    let sb = Relation::of(n, |a, b| threads[b].is_some() && (threads[a].is_none() || (threads[a] == threads[b] && a < b)));
    let sb_elsewhere = Relation::of(n, |a, b| sb.has(a, b) && !loc.has(a, b));
    let rf = Relation::of(n, |a, b| matches!(events[b].kind, Kind::Read(source) if source.map(index).or(events[b].location) == Some(a)));
    let rf_inverse = Relation::of(n, |a, b| rf.has(b, a));
    let rmw = Relation::of(n, |a, b| events[b].kind == Kind::Updated && a + 1 == b);
    let is_atomic = |event: &Event| event.location.is_some_and(|location| location != PLAIN);
    let (writes, fences) = (set(&is_write), set(&|event| event.kind == Kind::Fence));
    let updates = set(&|event| is_write(event) && is_atomic(event)).then(&rf.then(&rmw).plus().maybe());
    let happens_before = |rs: &Relation| {
        let released = set(&|event| matches!(event.order, Order::Release | Order::AcqRel | Order::SeqCst)).then(&fences.then(&sb).maybe());
        let acquired = sb.then(&fences).maybe().then(&set(&|event| matches!(event.order, Order::Acquire | Order::AcqRel | Order::SeqCst)));
        sb.or(&released.then(rs).then(&rf).then(&set(&is_atomic)).then(&acquired)).plus()
    };
    let (hb, hb_cpp20) = (happens_before(&writes.then(&sb.and(&loc).maybe()).then(&updates)), happens_before(&updates));
    let sc = set(&|event| event.order == Order::SeqCst);
    let sc_fences = sc.and(&fences);
    let (from, to) = (sc.or(&sc_fences.then(&hb.maybe())), sc.or(&hb.maybe().then(&sc_fences)));
    let scb_fixed = sb.or(&sb_elsewhere.then(&hb).then(&sb_elsewhere)).or(&hb.and(&loc));
    let conflicts =
        |a: usize, b: usize| a != b && loc.has(a, b) && !is_atomic(&events[a]) && (is_write(&events[a]) || is_write(&events[b]));
    let races = !Relation::of(n, |a, b| conflicts(a, b) && !hb_cpp20.has(a, b) && !hb_cpp20.has(b, a)).is_empty();

    let mut orders = vec![Vec::new()];
    for write in (0..n).filter(|&at| is_write(&events[at])) {
        // Writes are listed by location, each behind those that its thread or the initialization made.
        let places = |order: &Vec<usize>| {
            let first = order.iter().rposition(|&other| loc.has(other, write) && sb.has(other, write)).map_or(order.len(), |at| at + 1);
            let last = order.iter().rposition(|&other| loc.has(other, write)).map_or(order.len(), |at| at + 1);
            (first..=last).map(|at| [&order[..at], &[write], &order[at..]].concat()).collect::<Vec<_>>()
        };
        orders = orders.iter().flat_map(places).collect();
    }
    for order in orders {
        let mut mo = Relation(vec![0; n]);
        order.iter().enumerate().for_each(|(at, &a)| mo.0[a] = order[at + 1..].iter().fold(0, |row, b| row | 1 << b) & loc.0[a]);
        let rb = rf_inverse.then(&mo);
        let eco = rf.or(&mo).or(&rb).plus();
        if !hb.then(&eco.maybe()).is_irreflexive() || !rmw.and(&rb.then(&mo)).is_empty() {
            continue;
        }
        let psc_base = from.then(&scb_fixed.or(&mo).or(&rb)).then(&to);
        let psc_fences = sc_fences.then(&hb.or(&hb.then(&eco).then(&hb))).then(&sc_fences);
        if psc_base.or(&psc_fences).plus().is_irreflexive() {
            let last = |location| order.iter().rfind(|&&at| events[at].location == Some(location)).map_or(0, |&at| events[at].value);
            allowed.outcomes.insert(graph.iter().map(|events| values(events)).chain([(0..PLAIN).map(last).collect()]).collect());
            allowed.races |= races;
        }
    }
}
