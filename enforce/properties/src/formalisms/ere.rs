//! Regular expressions with intersection and complement, by Brzozowski's derivatives.
//!
//! Terms are numbered, and unions and intersections are sets, which keeps the number of derivatives finite.

use std::collections::{BTreeMap, BTreeSet};

use monitors::automaton::Automaton;
use monitors::monitor::{Event, Verdict};

use super::finite::{Context, Numbered, reaching};
use crate::source::Error;
use crate::syntax::Regex;

type Id = usize;

const NOTHING: Id = 0;
const EVERYTHING: Id = 1;
const EPSILON: Id = 2;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Term {
    Event(Event),
    Sequence(Vec<Id>),
    Or(BTreeSet<Id>),
    And(BTreeSet<Id>),
    Not(Id),
    Star(Id),
}

struct Terms<'a> {
    context: &'a Context<'a>,
    terms: Numbered<Term>,
    nullable: Vec<bool>,
    derivatives: BTreeMap<(Id, Event), Id>,
}

pub(super) fn compile(context: &Context<'_>, regex: &Regex<'_>) -> Result<Automaton, Error> {
    let constants = Numbered::new([Term::Or(BTreeSet::new()), Term::And(BTreeSet::new()), Term::Sequence(Vec::new())]);
    let mut terms = Terms { context, terms: constants, nullable: vec![false, true, true], derivatives: BTreeMap::new() };
    let start = terms.read(regex)?;
    let mut automaton = context.automaton(
        (start, terms.nullable[start]),
        |&(term, _), event| terms.derivative(term, event).map(|next| (next, terms.nullable[next])),
        |&(_, nullable)| if nullable { Verdict::Match } else { Verdict::Open },
    )?;
    let edges = automaton.next.iter().enumerate().flat_map(|(from, row)| row.iter().map(move |&to| (from, to.into())));
    let live = reaching(automaton.verdicts.iter().map(|&verdict| verdict == Verdict::Match).collect(), edges);
    automaton.verdicts.iter_mut().zip(live).filter(|(_, live)| !live).for_each(|(verdict, _)| *verdict = Verdict::Fail);
    Ok(automaton)
}

impl Terms<'_> {
    fn read(&mut self, regex: &Regex<'_>) -> Result<Id, Error> {
        let term = match regex {
            Regex::Event(name) => Term::Event(self.context.event(*name)?),
            Regex::Any => Term::Or(self.context.events().map(|event| self.add(Term::Event(event))).collect::<Result<_, _>>()?),
            Regex::Sequence(all) => Term::Sequence(all.iter().map(|one| self.read(one)).collect::<Result<_, _>>()?),
            Regex::Or(all) => Term::Or(all.iter().map(|one| self.read(one)).collect::<Result<_, _>>()?),
            Regex::And(all) => Term::And(all.iter().map(|one| self.read(one)).collect::<Result<_, _>>()?),
            Regex::Not(inner) => Term::Not(self.read(inner)?),
            Regex::Star(inner) => Term::Star(self.read(inner)?),
            Regex::Plus(inner) => {
                let once = self.read(inner)?;
                Term::Sequence(vec![once, self.add(Term::Star(once))?])
            }
        };
        self.add(term)
    }

    /// The number of a term's normal form.
    fn add(&mut self, term: Term) -> Result<Id, Error> {
        let flat = |&id: &Id| match (&term, &self.terms.all[id]) {
            (Term::Or(_), Term::Or(inner)) | (Term::And(_), Term::And(inner)) => inner.iter().copied().collect(),
            (Term::Sequence(_), Term::Sequence(inner)) => inner.clone(),
            _ => vec![id],
        };
        let parts: Vec<Id> = match &term {
            Term::Or(all) | Term::And(all) => all.iter().flat_map(flat).collect(),
            Term::Sequence(all) => all.iter().flat_map(flat).collect(),
            Term::Event(_) | Term::Not(_) | Term::Star(_) => Vec::new(),
        };
        self.context.spend(1 + parts.len())?;
        let (nullable, term) = match term {
            _ if parts.len() == 1 => return Ok(parts[0]),
            Term::Sequence(_) | Term::And(_) if parts.contains(&NOTHING) => return Ok(NOTHING),
            Term::Or(_) if parts.contains(&EVERYTHING) => return Ok(EVERYTHING),
            Term::Not(NOTHING) => return Ok(EVERYTHING),
            Term::Sequence(_) => (parts.iter().all(|&id| self.nullable[id]), Term::Sequence(parts)),
            Term::And(_) => (parts.iter().all(|&id| self.nullable[id]), Term::And(parts.into_iter().collect())),
            Term::Or(_) => (parts.iter().any(|&id| self.nullable[id]), Term::Or(parts.into_iter().collect())),
            Term::Not(inner) => (!self.nullable[inner], term),
            Term::Event(_) => (false, term),
            Term::Star(_) => (true, term),
        };
        let id = self.terms.number(term);
        self.nullable.resize(self.terms.all.len(), nullable);
        Ok(id)
    }

    /// What is left of a term after an event.
    fn derivative(&mut self, id: Id, event: Event) -> Result<Id, Error> {
        self.context.spend(1)?;
        if let Some(&known) = self.derivatives.get(&(id, event)) {
            return Ok(known);
        }
        let term = match self.terms.all[id].clone() {
            Term::Event(own) => return Ok(if own == event { EPSILON } else { NOTHING }),
            Term::Or(all) => Term::Or(all.into_iter().map(|one| self.derivative(one, event)).collect::<Result<_, _>>()?),
            Term::And(all) => Term::And(all.into_iter().map(|one| self.derivative(one, event)).collect::<Result<_, _>>()?),
            Term::Not(inner) => Term::Not(self.derivative(inner, event)?),
            Term::Star(inner) => Term::Or(self.followed(inner, event, &[id])?),
            Term::Sequence(all) => {
                let mut ways = BTreeSet::new();
                for (at, &first) in all.iter().enumerate() {
                    ways.extend(self.followed(first, event, &all[at + 1..])?);
                    if !self.nullable[first] {
                        break;
                    }
                }
                Term::Or(ways)
            }
        };
        let derivative = self.add(term)?;
        self.derivatives.insert((id, event), derivative);
        Ok(derivative)
    }

    /// Each alternative of the derivative of `first`, followed by `rest`.
    fn followed(&mut self, first: Id, event: Event, rest: &[Id]) -> Result<BTreeSet<Id>, Error> {
        let derivative = self.derivative(first, event)?;
        let ways = if let Term::Or(ways) = &self.terms.all[derivative] { ways.clone() } else { [derivative].into() };
        ways.into_iter().map(|way| self.add(Term::Sequence([&[way], rest].concat()))).collect()
    }
}
