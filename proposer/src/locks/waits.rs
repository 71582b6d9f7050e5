//! The calls that waited in some execution. Whoever ends such a wait may need the mutex, so no new section may have one.

use model::program::Callee;

use super::mutex::Mutex;
use crate::draft::Case;
use crate::evidence::code::Point;
use crate::evidence::observed::Wait;
use crate::syntax::run::Run;

/// A call in some statements that led to a wait without the mutex held.
pub(super) fn waited<'a>(case: &Case<'a>, mutex: &Mutex<'a>, run: Run<'a>) -> Option<Point> {
    let (code, observed, idiom) = (case.code, case.observed, mutex.at(case.code, run));
    let own = || observed.acquisitions.iter().filter(|taken| Some(taken.mutex) == mutex.observed);
    let is_new = |wait: &&Wait| {
        // `condition_variable_any` releases the mutex and waits under another, so the wait takes the mutex again.
        let is_released = wait.is_condition && own().any(|taken| taken.stack == wait.stack);
        // The thread that initializes a local static ends this wait by itself.
        let call = wait.stack.last().and_then(|&point| code.call(point));
        let is_guard = call.is_some_and(|call| matches!(&call.callee, Callee::Direct(name) if name == "__cxa_guard_acquire"));
        !is_released && !is_guard && wait.held.iter().all(|&n| Some(observed.acquisitions[n].mutex) != mutex.observed)
    };
    let is_operation = |point: Point| {
        code.token(point).zip(idiom.as_ref()).is_some_and(|(token, idiom)| token.ancestors().any(|item| idiom.operation(item).is_some()))
    };
    let points = code.points(run);
    observed
        .waits
        .iter()
        .filter(is_new)
        .flat_map(|wait| &wait.stack)
        .copied()
        .find(|&point| points.contains(&point) && !is_operation(point))
}
