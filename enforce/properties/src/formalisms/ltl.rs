//! Future-time linear temporal logic. A trace is a violation as soon as no infinite continuation satisfies the formula.
//!
//! A tableau gives a generalized Büchi automaton. Its states without an accepting run are removed, and the rest is determinized.

use std::collections::BTreeSet;

use monitors::automaton::Automaton;
use monitors::monitor::{Event, Verdict};
use petgraph::algo::kosaraju_scc;
use petgraph::graphmap::DiGraphMap;

use super::finite::{Context, MOST_STATES, MOST_SUBFORMULAS, Numbered, reaching};
use crate::source::Error;
use crate::syntax::{Operator, Temporal};

type Id = usize;
/// A set of subformulas.
type Set = u128;

/// Whether a subformula stands under an even number of negations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sign {
    Positive,
    Negative,
}

/// A subformula in negation normal form.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Node {
    Event(Sign, Event),
    And(Vec<Id>),
    Or(Vec<Id>),
    Next(Id),
    Until(Id, Id),
    Releases(Id, Id),
}

/// One way to satisfy subformulas at an event.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Way {
    /// What must hold at the next event.
    next: Set,
    /// The `until`s that it puts off.
    postponed: Set,
}

/// A transition of the tableau.
struct Edge {
    event: Event,
    to: usize,
    postponed: Set,
}

struct Tableau<'a> {
    context: &'a Context<'a>,
    nodes: Numbered<Node>,
}

pub(super) fn compile(context: &Context<'_>, formula: &Temporal<'_>) -> Result<Automaton, Error> {
    let mut tableau = Tableau { context, nodes: Numbered::new([]) };
    let root = tableau.read(formula, Sign::Positive)?;
    let edges = tableau.edges(root)?;
    let live = live(&edges);
    let step = |states: &BTreeSet<usize>, event| {
        context.spend(states.iter().map(|&state| edges[state].len()).sum())?;
        Ok(states.iter().flat_map(|&state| &edges[state]).filter(|edge| edge.event == event && live[edge.to]).map(|edge| edge.to).collect())
    };
    context.automaton(
        live[0].then_some(0).into_iter().collect(),
        step,
        |states| if states.is_empty() { Verdict::Fail } else { Verdict::Open },
    )
}

/// The states that reach a cycle on which no `until` is put off for ever.
fn live(edges: &[Vec<Edge>]) -> Vec<bool> {
    let pairs = || edges.iter().enumerate().flat_map(|(from, edges)| edges.iter().map(move |edge| (from, edge.to)));
    let mut accepting = vec![false; edges.len()];
    for mut component in kosaraju_scc(&DiGraphMap::<usize, ()>::from_edges(pairs())) {
        component.sort_unstable();
        let inner = component.iter().flat_map(|&state| &edges[state]).filter(|edge| component.binary_search(&edge.to).is_ok());
        accepting[component[0]] = inner.fold(Set::MAX, |always, edge| always & edge.postponed) == 0;
    }
    reaching(accepting, pairs())
}

impl Tableau<'_> {
    fn read(&mut self, formula: &Temporal<'_>, sign: Sign) -> Result<Id, Error> {
        let opposite = if sign == Sign::Positive { Sign::Negative } else { Sign::Positive };
        let first = if matches!(formula.operator, Operator::Not | Operator::Implies) { opposite } else { sign };
        let signed = formula.operands.iter().zip([first].into_iter().chain(std::iter::repeat(sign)));
        let operands = signed.map(|(operand, sign)| self.read(operand, sign)).collect::<Result<Vec<_>, _>>()?;
        let node = match formula.operator {
            Operator::Event => Node::Event(sign, self.context.event(formula.word)?),
            Operator::Not => return Ok(operands[0]),
            Operator::And => Node::And(operands),
            Operator::Or | Operator::Implies => Node::Or(operands),
            Operator::Next => Node::Next(operands[0]),
            Operator::Always => Node::Releases(self.add(Node::Or(Vec::new()), sign)?, operands[0]),
            Operator::Eventually => Node::Until(self.add(Node::And(Vec::new()), sign)?, operands[0]),
            Operator::Until => Node::Until(operands[0], operands[1]),
            Operator::Releases => Node::Releases(operands[0], operands[1]),
            Operator::Unless => Node::Releases(operands[1], self.add(Node::Or(operands), sign)?),
            Operator::Previously | Operator::Historically | Operator::Once | Operator::Since => {
                return Err(formula.word.error(format!("`{}` is a past-time operator", formula.word.text), "use it in `ptltl`"));
            }
        };
        self.add(node, sign)
    }

    /// Adds a node, or under a negation its dual.
    fn add(&mut self, node: Node, sign: Sign) -> Result<Id, Error> {
        let id = self.nodes.number(match (sign, node) {
            (Sign::Negative, Node::And(all)) => Node::Or(all),
            (Sign::Negative, Node::Or(all)) => Node::And(all),
            (Sign::Negative, Node::Until(left, right)) => Node::Releases(left, right),
            (Sign::Negative, Node::Releases(left, right)) => Node::Until(left, right),
            (_, node) => node,
        });
        if id < MOST_SUBFORMULAS { Ok(id) } else { Err(self.context.at.too_many(MOST_SUBFORMULAS, "subformulas")) }
    }

    /// The transitions of each state. A state is a set of obligations; the first has only the root.
    fn edges(&self, root: Id) -> Result<Vec<Vec<Edge>>, Error> {
        let ways = self.context.events().map(|event| self.ways(event)).collect::<Result<Vec<_>, _>>()?;
        let (mut states, mut edges) = (Numbered::<Set>::new([1 << root]), Vec::new());
        while let Some(&state) = states.all.get(edges.len()) {
            let mut own = Vec::new();
            for (event, ways) in self.context.events().zip(&ways) {
                let obligations = ways.iter().enumerate().filter(|(id, _)| state >> id & 1 == 1).map(|(_, ways)| ways);
                own.extend(self.all(obligations)?.into_iter().map(|way| Edge {
                    event,
                    to: states.number(way.next),
                    postponed: way.postponed,
                }));
            }
            if states.all.len() > MOST_STATES {
                return Err(self.context.at.too_many(MOST_STATES, "automaton states"));
            }
            edges.push(own);
        }
        Ok(edges)
    }

    /// For each subformula, the ways to satisfy it at an event.
    fn ways(&self, event: Event) -> Result<Vec<Vec<Way>>, Error> {
        let mut ways: Vec<Vec<Way>> = Vec::new();
        for (id, node) in self.nodes.all.iter().enumerate() {
            let again = |postponed| vec![Way { next: 1 << id, postponed }];
            ways.push(match node {
                Node::Event(sign, own) => ((*own == event) == (*sign == Sign::Positive)).then(Way::default).into_iter().collect(),
                Node::And(all) => self.all(all.iter().map(|&one| &ways[one]))?,
                Node::Or(all) => self.weakest(all.iter().flat_map(|&one| ways[one].clone()))?,
                Node::Next(inner) => vec![Way { next: 1 << inner, postponed: 0 }],
                Node::Until(left, right) => self.weakest([ways[*right].clone(), self.all([&ways[*left], &again(1 << id)])?].concat())?,
                Node::Releases(left, right) => self.all([&ways[*right], &[ways[*left].clone(), again(0)].concat()])?,
            });
        }
        Ok(ways)
    }

    /// The ways to satisfy several subformulas at once.
    fn all<'w>(&self, each: impl IntoIterator<Item = &'w Vec<Way>>) -> Result<Vec<Way>, Error> {
        each.into_iter()
            .try_fold(vec![Way::default()], |so_far, ways| self.weakest(so_far.iter().flat_map(|a| ways.iter().map(|b| a.and(*b)))))
    }

    /// Without the ways that ask for more than another one.
    fn weakest(&self, ways: impl IntoIterator<Item = Way>) -> Result<Vec<Way>, Error> {
        let mut kept: Vec<Way> = Vec::new();
        for way in ways {
            self.context.spend(1 + kept.len())?;
            if kept.iter().all(|other| other.and(way) != way) {
                kept.retain(|other| other.and(way) != *other);
                kept.push(way);
            }
        }
        Ok(kept)
    }
}

impl Way {
    fn and(self, other: Self) -> Self {
        Self { next: self.next | other.next, postponed: self.postponed | other.postponed }
    }
}
