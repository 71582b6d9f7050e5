//! A property file as it is written: no name is resolved yet.

use std::time::Duration;

use model::weave::{Operation, When};
use monitors::monitor::Verdict;

use crate::source::Span;

pub(crate) enum Item<'t> {
    Code(Span<'t>),
    Property(Property<'t>),
}

pub(crate) struct Property<'t> {
    pub(crate) name: Span<'t>,
    pub(crate) parameters: Vec<Variable<'t>>,
    /// Each with the place where it starts.
    pub(crate) members: Vec<(Span<'t>, Member<'t>)>,
}

pub(crate) enum Member<'t> {
    Event(Event<'t>),
    Formula(Formula<'t>),
    Keep(Span<'t>),
    Timeout(Duration),
    OnDeadlock(Span<'t>),
    OnViolation(Span<'t>),
}

/// A name, and the C type before it, which may be empty.
#[derive(Clone, Copy)]
pub(crate) struct Variable<'t> {
    pub(crate) ty: Span<'t>,
    pub(crate) name: Span<'t>,
}

pub(crate) struct Event<'t> {
    /// `None` for `retire`.
    pub(crate) name: Option<Span<'t>>,
    pub(crate) creates: bool,
    pub(crate) when: When,
    pub(crate) operation: Operation,
    pub(crate) patterns: Vec<Span<'t>>,
    /// Each with its keyword.
    pub(crate) clauses: Vec<(Span<'t>, Clause<'t>)>,
    pub(crate) action: Option<Span<'t>>,
}

pub(crate) enum Clause<'t> {
    Except(Vec<Span<'t>>),
    Args(Vec<Variable<'t>>),
    Target(Variable<'t>),
    Returning(Variable<'t>),
    Value(Variable<'t>),
    Thread(Variable<'t>),
    Condition(Span<'t>),
    ThreadName(Span<'t>),
    BlockedNamed(Span<'t>),
    BlockedPerformer(Span<'t>),
    BlockedOthers,
}

pub(crate) enum Formula<'t> {
    Fsm(Vec<FsmState<'t>>, Vec<Group<'t>>),
    Ere(Regex<'t>),
    Ltl(Temporal<'t>),
    PastLtl(Temporal<'t>),
    Cfg(Vec<Production<'t>>),
    Srs(Vec<Rewrite<'t>>),
}

pub(crate) struct FsmState<'t> {
    pub(crate) name: Span<'t>,
    /// An event or `default`, and a state.
    pub(crate) transitions: Vec<(Span<'t>, Span<'t>)>,
}

pub(crate) struct Group<'t> {
    pub(crate) name: Span<'t>,
    pub(crate) states: Vec<Span<'t>>,
}

pub(crate) enum Regex<'t> {
    Event(Span<'t>),
    Any,
    Sequence(Vec<Self>),
    Or(Vec<Self>),
    And(Vec<Self>),
    Not(Box<Self>),
    Star(Box<Self>),
    Plus(Box<Self>),
}

/// A formula of either temporal logic.
pub(crate) struct Temporal<'t> {
    /// The event or operator.
    pub(crate) word: Span<'t>,
    pub(crate) operator: Operator,
    pub(crate) operands: Vec<Self>,
}

/// `And` and `Or` take any number of operands: `true` and `false` are those with none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operator {
    Event,
    Not,
    And,
    Or,
    Implies,
    Next,
    Always,
    Eventually,
    Until,
    Unless,
    Releases,
    Previously,
    Historically,
    Once,
    Since,
}

pub(crate) struct Production<'t> {
    pub(crate) left: Span<'t>,
    pub(crate) alternatives: Vec<Vec<Span<'t>>>,
}

pub(crate) struct Rewrite<'t> {
    pub(crate) at_start: bool,
    pub(crate) left: Vec<Span<'t>>,
    pub(crate) at_end: bool,
    pub(crate) right: Vec<Span<'t>>,
    /// `#fail` or `#succeed`, in the place of a right side.
    pub(crate) verdict: Option<Verdict>,
}
