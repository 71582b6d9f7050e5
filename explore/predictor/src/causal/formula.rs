//! Formulas of integer difference logic, and the solver that the caller provides.

/// A formula in negation normal form. Integers and flags are numbered from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Formula {
    /// One integer is less than another.
    Less(usize, usize),
    /// One integer is not greater than another.
    AtMost(usize, usize),
    /// An integer has this value.
    Is(usize, usize),
    /// A flag has this value.
    Flag(usize, bool),
    /// A conjunction.
    All(Vec<Self>),
    /// A disjunction.
    Any(Vec<Self>),
}

pub(super) fn all(parts: impl IntoIterator<Item = Formula>) -> Formula {
    Formula::All(parts.into_iter().collect())
}

pub(super) fn any(parts: impl IntoIterator<Item = Formula>) -> Formula {
    Formula::Any(parts.into_iter().collect())
}

/// What a solver found.
#[derive(Clone, Debug)]
pub enum Answer {
    /// The values of all integers and all flags.
    Satisfiable(Vec<i64>, Vec<bool>),
    /// There is no solution.
    Unsatisfiable,
    /// It ran out of time.
    Unknown,
}

/// An incremental solver.
pub trait Solver {
    /// Why it cannot go on.
    type Error;
    /// Forgets all assertions, and declares so many integers and flags.
    fn reset(&mut self, integers: usize, flags: usize) -> Result<(), Self::Error>;
    /// Adds an assertion.
    fn assert(&mut self, formula: &Formula) -> Result<(), Self::Error>;
    /// Solves the assertions with this flag set.
    fn solve(&mut self, flag: usize) -> Result<Answer, Self::Error>;
}
