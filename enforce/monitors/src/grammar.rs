//! Matches a trace against any context-free grammar, with a left-corner recognizer on a graph-structured stack.
//!
//! An Earley recognizer keeps state for every position of the trace. This one reuses an existing stack frame if it accepts the same
//! continuations. So for the usual grammars memory depends only on the nesting depth, with left, right or double recursion (`S -> S S`).

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::cmp::Ordering;

use serde::{Deserialize, Serialize};

use crate::monitor::{Event, Monitor, Overflow, Verdict};

const PARSES: Overflow = Overflow { most: 2000, of: "partial parses at once" };

/// A symbol of a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Symbol {
    /// An event.
    Terminal(Event),
    /// A nonterminal, by its number.
    Nonterminal(usize),
}

/// One production.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// The nonterminal that it defines.
    pub left: usize,
    /// What that may stand for.
    pub right: Vec<Symbol>,
}

/// A place in a rule: the rule's index, and how many symbols precede the place.
type Dot = (usize, usize);

/// A grammar, prepared. Its last rule derives the start symbol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grammar {
    rules: Vec<Rule>,
    nullable: Vec<bool>,
    /// For each nonterminal: the symbols that a derivation of it may begin with, each with the place behind it.
    corners: Vec<Vec<(Symbol, Dot)>>,
}

/// All parses of a trace.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Parses {
    // invariant: sorted, and no item stands at the end of its rule.
    items: Vec<Item>,
    accepts: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Item {
    dot: Dot,
    /// `None` in the last rule.
    frame: Option<Shared>,
}

/// A nonterminal that is being read, and what follows it.
struct Frame {
    goal: usize,
    then: Parses,
}

/// A frame that is compared by identity.
#[derive(Clone)]
struct Shared(Rc<Frame>);

impl Ord for Shared {
    fn cmp(&self, other: &Self) -> Ordering {
        Rc::as_ptr(&self.0).cmp(&Rc::as_ptr(&other.0))
    }
}

impl PartialOrd for Shared {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Shared {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Shared {}

impl Drop for Frame {
    /// Without recursion, since frames nest as deeply as the trace.
    fn drop(&mut self) {
        while let Some(item) = self.then.items.pop() {
            if let Some(mut below) = item.frame.and_then(|frame| Rc::into_inner(frame.0)) {
                self.then.items.append(&mut below.then.items);
            }
        }
    }
}

impl Grammar {
    /// Prepares rules over so many nonterminals, of which 0 is the start symbol. `None` if it derives no trace.
    #[must_use]
    pub fn new(mut rules: Vec<Rule>, nonterminals: usize) -> Option<Self> {
        // Without rules that never end, every item can be completed, and so `Fail` comes as early as possible.
        let productive = deriving(rules.iter(), nonterminals);
        rules.retain(|rule| rule.uses_only(&productive));
        let without_events = rules.iter().filter(|rule| rule.right.iter().all(|symbol| matches!(symbol, Symbol::Nonterminal(_))));
        let nullable = deriving(without_events, nonterminals);
        let corners = (0..nonterminals).map(|goal| corners(&rules, &nullable, goal)).collect();
        rules.push(Rule { left: nonterminals, right: [Symbol::Nonterminal(0)].into() });
        productive[0].then_some(Self { rules, nullable, corners })
    }

    fn next(&self, (rule, at): Dot) -> Option<Symbol> {
        self.rules[rule].right.get(at).copied()
    }

    /// The items that follow when the goal of a frame has begun with a symbol.
    fn begun(&self, frame: &Shared, symbol: Symbol) -> impl Iterator<Item = Item> {
        let corners = self.corners[frame.0.goal].iter().filter(move |(corner, _)| *corner == symbol);
        corners.map(|&(_, dot)| Item { dot, frame: Some(frame.clone()) })
    }

    /// The items, and all that follow from them without an event.
    fn closure(&self, mut todo: Vec<Item>) -> Parses {
        let (mut seen, mut accepts) = (BTreeSet::new(), false);
        while let Some(item) = todo.pop() {
            if !seen.insert(item.clone()) {
                continue;
            }
            match (self.next(item.dot), &item.frame) {
                (Some(Symbol::Nonterminal(next)), _) if self.nullable[next] => todo.push(item.advanced()),
                (Some(_), _) => {}
                (None, None) => accepts = true,
                (None, Some(frame)) => {
                    let read = self.rules[item.dot.0].left;
                    todo.extend(self.begun(frame, Symbol::Nonterminal(read)));
                    if read == frame.0.goal {
                        seen.extend(frame.0.then.items.iter().cloned());
                        accepts |= frame.0.then.accepts;
                    }
                }
            }
        }
        Parses { items: seen.into_iter().filter(|item| self.next(item.dot).is_some()).collect(), accepts }
    }

    /// A frame for a goal that is followed by `then`: one of `parses` if it has the same future.
    fn frame(&self, parses: &Parses, goal: usize, then: Parses) -> Shared {
        let end = self.rules.iter().position(|rule| rule.left == goal).map(|rule| (rule, self.rules[rule].right.len()));
        let completed = |frame: &Shared| end.map(|dot| self.closure([Item { dot, frame: Some(frame.clone()) }].into()));
        let mut known = parses.items.iter().filter_map(|item| item.frame.as_ref()).filter(|frame| frame.0.goal == goal);
        let same = known.find(|frame| frame.0.then == then || completed(frame).as_ref() == Some(&then));
        same.cloned().unwrap_or_else(|| Shared(Rc::new(Frame { goal, then })))
    }
}

impl Monitor for Grammar {
    type State = Parses;

    fn start(&self) -> Parses {
        self.closure([Item { dot: (self.rules.len() - 1, 0), frame: None }].into())
    }

    fn step(&self, parses: &Parses, event: Event) -> Result<Parses, Overflow> {
        let event = Symbol::Terminal(event);
        let (mut next, mut callers) = (Vec::new(), BTreeMap::<usize, Vec<Item>>::new());
        for item in &parses.items {
            match self.next(item.dot) {
                Some(Symbol::Nonterminal(goal)) if self.corners[goal].iter().any(|(corner, _)| *corner == event) => {
                    callers.entry(goal).or_default().push(item.advanced());
                }
                Some(symbol) if symbol == event => next.push(item.advanced()),
                _ => {}
            }
        }
        for (goal, callers) in callers {
            next.extend(self.begun(&self.frame(parses, goal, self.closure(callers)), event));
        }
        Some(self.closure(next)).filter(|next| next.items.len() <= PARSES.most).ok_or(PARSES)
    }

    fn verdict(&self, parses: &Parses) -> Verdict {
        match parses {
            Parses { accepts: true, .. } => Verdict::Match,
            Parses { items, .. } if items.is_empty() => Verdict::Fail,
            _ => Verdict::Open,
        }
    }
}

impl Item {
    fn advanced(&self) -> Self {
        Self { dot: (self.dot.0, self.dot.1 + 1), frame: self.frame.clone() }
    }
}

impl Rule {
    fn uses_only(&self, nonterminals: &[bool]) -> bool {
        !self.right.iter().any(|symbol| matches!(*symbol, Symbol::Nonterminal(used) if !nonterminals[used]))
    }
}

/// Which nonterminals derive some trace by these rules.
fn deriving<'r>(rules: impl Iterator<Item = &'r Rule> + Clone, nonterminals: usize) -> Vec<bool> {
    let mut derives = alloc::vec![false; nonterminals];
    while let Some(rule) = rules.clone().find(|rule| !derives[rule.left] && rule.uses_only(&derives)) {
        derives[rule.left] = true;
    }
    derives
}

fn corners(rules: &[Rule], nullable: &[bool], goal: usize) -> Vec<(Symbol, Dot)> {
    let (mut found, mut seen, mut todo) = (Vec::new(), BTreeSet::from([goal]), Vec::from([goal]));
    while let Some(left) = todo.pop() {
        for (index, rule) in rules.iter().enumerate().filter(|(_, rule)| rule.left == left) {
            for (behind, &symbol) in (1..).zip(&rule.right) {
                found.push((symbol, (index, behind)));
                let Symbol::Nonterminal(corner) = symbol else { break };
                todo.extend(seen.insert(corner).then_some(corner));
                if !nullable[corner] {
                    break;
                }
            }
        }
    }
    found
}
