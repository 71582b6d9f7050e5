//! Z3 as a child process.

use std::io;
use std::time::Duration;

use easy_smt::{Context, ContextBuilder, Response, SExpr};
use predictor::causal::{Answer, Formula, Solver};

/// A context never frees its expressions, so it is replaced after so many formulas.
const FORMULAS_OF_A_PROCESS: u32 = 256;

pub(super) struct Z3 {
    context: Context,
    /// All that are declared, which later formulas use again.
    integers: Vec<SExpr>,
    flags: Vec<SExpr>,
    /// How many integers and flags the current formula has.
    used: (usize, usize),
    formulas: u32,
    /// The time limit of the next query.
    pub(super) timeout: Duration,
}

impl Z3 {
    pub(super) fn start(timeout: Duration) -> io::Result<Self> {
        let mut context = ContextBuilder::new().with_z3_defaults().build()?;
        context.set_logic("QF_IDL")?;
        context.push()?;
        Ok(Self { context, integers: Vec::new(), flags: Vec::new(), used: (0, 0), formulas: 0, timeout })
    }

    fn expression(&self, formula: &Formula) -> SExpr {
        let Self { context, integers, flags, .. } = self;
        match formula {
            Formula::Less(a, b) => context.lt(integers[*a], integers[*b]),
            Formula::AtMost(a, b) => context.lte(integers[*a], integers[*b]),
            Formula::Is(integer, value) => context.eq(integers[*integer], context.numeral(*value)),
            Formula::Flag(flag, true) => flags[*flag],
            Formula::Flag(flag, false) => context.not(flags[*flag]),
            Formula::All(parts) if parts.is_empty() => context.true_(),
            Formula::Any(parts) if parts.is_empty() => context.false_(),
            Formula::All(parts) => context.and_many(parts.iter().map(|part| self.expression(part))),
            Formula::Any(parts) => context.or_many(parts.iter().map(|part| self.expression(part))),
        }
    }
}

impl Solver for Z3 {
    type Error = io::Error;

    fn reset(&mut self, integers: usize, flags: usize) -> io::Result<()> {
        if self.formulas == FORMULAS_OF_A_PROCESS {
            *self = Self::start(self.timeout)?;
        }
        self.context.pop()?;
        let (int, bool) = (self.context.int_sort(), self.context.bool_sort());
        for (declared, count, prefix, sort) in [(&mut self.integers, integers, 'i', int), (&mut self.flags, flags, 'f', bool)] {
            for n in declared.len()..count {
                declared.push(self.context.declare_const(format!("{prefix}{n}"), sort)?);
            }
        }
        (self.used, self.formulas) = ((integers, flags), self.formulas + 1);
        self.context.push()
    }

    fn assert(&mut self, formula: &Formula) -> io::Result<()> {
        self.context.assert(self.expression(formula))
    }

    fn solve(&mut self, flag: usize) -> io::Result<Answer> {
        // Z3 applies the limit to other commands too, which would then fail.
        let limit = |context: &mut Context, milliseconds: u32| context.set_option(":timeout", context.numeral(milliseconds));
        limit(&mut self.context, u32::try_from(self.timeout.as_millis()).unwrap_or(u32::MAX).max(1))?;
        let response = self.context.check_assuming([self.flags[flag]])?;
        limit(&mut self.context, u32::MAX)?;
        match response {
            Response::Unsat => return Ok(Answer::Unsatisfiable),
            Response::Unknown => return Ok(Answer::Unknown),
            Response::Sat => {}
        }
        let (integers, flags) = (self.integers[..self.used.0].to_vec(), self.flags[..self.used.1].to_vec());
        let (integers, flags) = (self.context.get_value(integers)?, self.context.get_value(flags)?);
        let integers: Option<Vec<i64>> = integers.into_iter().map(|(_, value)| self.context.get_i64(value)).collect();
        let flags = flags.into_iter().map(|(_, value)| value == self.context.true_()).collect();
        Ok(Answer::Satisfiable(integers.ok_or_else(|| io::Error::other("its solution has a value that is not an integer"))?, flags))
    }
}
