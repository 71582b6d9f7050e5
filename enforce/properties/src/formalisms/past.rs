//! Past-time linear temporal logic. A state has one bit for each temporal operator, and the value of the whole formula.

use monitors::automaton::Automaton;
use monitors::monitor::{Event, Verdict};

use super::finite::{Context, MOST_SUBFORMULAS, Numbered};
use crate::source::Error;
use crate::syntax::{Operator, Temporal};

type Id = usize;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Node {
    Event(Event),
    Not(Id),
    And(Vec<Id>),
    Or(Vec<Id>),
    Previously(Id),
    Once(Id),
    Historically(Id),
    Since(Id, Id),
}

pub(super) fn compile(context: &Context<'_>, formula: &Temporal<'_>) -> Result<Automaton, Error> {
    let mut nodes = Numbered::new([]);
    read(context, formula, &mut nodes)?;
    if nodes.all.len() > MOST_SUBFORMULAS {
        return Err(context.at.too_many(MOST_SUBFORMULAS, "subformulas"));
    }
    let verdict = |&(_, holds): &(u128, bool)| if holds { Verdict::Match } else { Verdict::Open };
    context.automaton((0, true), |&(memory, _), event| Ok(step(&nodes.all, memory, event)), verdict)
}

fn read(context: &Context<'_>, formula: &Temporal<'_>, nodes: &mut Numbered<Node>) -> Result<Id, Error> {
    let mut operands = formula.operands.iter().map(|operand| read(context, operand, nodes)).collect::<Result<Vec<_>, _>>()?;
    if matches!(formula.operator, Operator::And | Operator::Or) {
        operands.sort_unstable();
        operands.dedup();
    }
    let node = match formula.operator {
        Operator::Event => Node::Event(context.event(formula.word)?),
        Operator::Not => Node::Not(operands[0]),
        Operator::And => Node::And(operands),
        Operator::Or => Node::Or(operands),
        Operator::Implies => Node::Or(vec![nodes.number(Node::Not(operands[0])), operands[1]]),
        Operator::Previously => Node::Previously(operands[0]),
        Operator::Once => Node::Once(operands[0]),
        Operator::Historically => Node::Historically(operands[0]),
        Operator::Since => Node::Since(operands[0], operands[1]),
        Operator::Next | Operator::Always | Operator::Eventually | Operator::Until | Operator::Unless | Operator::Releases => {
            let help = "use it in `ltl`; a `ptltl` formula is checked at every event and needs no `always`";
            return Err(formula.word.error(format!("`{}` is a future-time operator", formula.word.text), help));
        }
    };
    Ok(nodes.number(node))
}

/// The new memory, and whether the last node holds. Before the first event all bits are 0.
fn step(nodes: &[Node], before: u128, event: Event) -> (u128, bool) {
    let (mut holds, mut memory) = (Vec::<bool>::with_capacity(nodes.len()), 0);
    for (id, node) in nodes.iter().enumerate() {
        let remembered = before >> id & 1 == 1;
        let now = match node {
            Node::Event(own) => *own == event,
            Node::Not(inner) => !holds[*inner],
            Node::And(all) => all.iter().all(|&one| holds[one]),
            Node::Or(all) => all.iter().any(|&one| holds[one]),
            Node::Previously(_) => remembered,
            Node::Once(inner) => remembered || holds[*inner],
            Node::Historically(inner) => !remembered && holds[*inner],
            Node::Since(left, right) => holds[*right] || (remembered && holds[*left]),
        };
        let remember = match node {
            Node::Previously(inner) => holds[*inner],
            Node::Once(_) | Node::Since(..) => now,
            Node::Historically(_) => !now,
            Node::Event(_) | Node::Not(_) | Node::And(_) | Node::Or(_) => false,
        };
        memory |= u128::from(remember) << id;
        holds.push(now);
    }
    (memory, holds.last() == Some(&true))
}
