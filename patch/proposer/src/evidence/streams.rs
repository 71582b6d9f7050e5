//! Guesses from the source which calls of stdio use a stream that a caller has supplied. Such a stream may run the caller's code.
//!
//! This only orders the candidates. A stream that it misses is left to the judge.

use model::external::handed;
use model::program::Callee;

use super::code::{Code, Point};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;

/// A stream is followed back through so many variables.
const MOST_COPIES: u32 = 4;

impl<'a> Code<'a> {
    pub(super) fn uses_supplied_stream(&self, point: Point) -> bool {
        let Some(Callee::Direct(name)) = self.call(point).map(|call| &call.callee) else { return false };
        let Some(number) = handed::stream(name.strip_suffix("_unlocked").unwrap_or(name)) else { return false };
        let stream = || {
            let call = self.token(point)?.enclosing("call_expression")?;
            call.field("arguments")?.children().get(usize::from(number)).copied()
        };
        *self.supplied.borrow_mut().entry(point).or_insert_with(|| stream().is_some_and(|stream| self.is_supplied(stream, MOST_COPIES)))
    }

    /// Whether an expression may be a copy of a parameter of a function that is not `static`.
    fn is_supplied(&self, expression: Item<'a>, copies: u32) -> bool {
        let Some(variable) = Variable::of(self.sources, expression.bare()).filter(|_| copies > 0) else { return false };
        if variable.declaration.is("parameter_declaration") {
            return passed(variable.declaration).is_none_or(|values| values.into_iter().any(|value| self.is_supplied(value, copies - 1)));
        }
        let assigned = variable.uses(self.sources).into_iter().filter(|named| named.is_assigned());
        let mut values = assigned.filter_map(|named| named.parent()?.field("right")).chain(variable.initializer());
        values.any(|value| self.is_supplied(value, copies - 1))
    }
}

/// What the calls of a `static` function pass for a parameter. `None` for any other function.
fn passed(parameter: Item<'_>) -> Option<Vec<Item<'_>>> {
    let function = parameter.definition().filter(|function| function.has_specifier("static"))?;
    let number = parameter.parent()?.children().iter().position(|other| *other == parameter)?;
    let names = Item::uses(function.file, function.function_name()?.text());
    Some(names.into_iter().filter_map(|name| name.parent()?.field("arguments")?.children().get(number).copied()).collect())
}
