//! Makes a cancellation wait for the callback that is running.
//!
//! A new mutex is held from the test of the subscription to the end of the callback, and by whatever cancels. It is recursive, so that a
//! callback may cancel itself, and the object's other methods do not take it, so that a callback may call them.

use crate::draft::{Case, Draft, function_of};
use crate::evidence::code::{Code, Point, awaits_condition};
use crate::evidence::observed::{Access, Observed};
use crate::locks::idiom::{self, Operation};
use crate::locks::mutex::Mutex;
use crate::locks::new::{Origin, member};
use crate::locks::section;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::run::Run;

/// A callback that ran on after a cancellation had returned.
struct Late<'a> {
    /// The field that the dispatcher reads and the cancellation writes.
    subscription: Variable<'a>,
    /// From that read, or the lock before it, to the call.
    dispatch: Run<'a>,
    /// The body of the function that cancels.
    cancel: Run<'a>,
    points: [Point; 2],
}

pub(crate) fn wait_for_callback<'a>(case: &Case<'a>) -> Option<Result<Draft<'a>, String>> {
    let (code, late) = (case.code, Late::of(case.code, case.observed)?);
    let mut own = case.at(late.points);
    own.variables.retain(|(variable, _)| *variable == late.subscription);
    member(&own, late.subscription.owner()?, Origin::Recursive, |mutex: &Mutex<'a>| {
        let (runs, mut edits) = (vec![late.dispatch, late.cancel], Edits::default());
        for &run in &runs {
            let why = || format!("{}: a new mutex cannot be named or held there", function_of(run.first));
            section::hold(code, mutex, run, &runs, &mut edits).ok_or_else(why)?;
        }
        let [dispatcher, canceller] = [late.dispatch, late.cancel].map(|run| function_of(run.first));
        let why = format!(
            "A callback could still run after {canceller} had returned. That now waits for it, on a mutex that {dispatcher} holds over the \
             call. The mutex is recursive, so a callback may cancel itself; {canceller} must not be called under a lock that callbacks take."
        );
        let title = format!("Wait for a running callback in {canceller}");
        Ok(Draft { runs, is_around_callback: true, ..Draft::new(title, why, edits) })
    })
}

impl<'a> Late<'a> {
    fn of(code: &Code<'a>, observed: &Observed) -> Option<Self> {
        // The callback races with what the cancelling thread does afterwards, or is where the execution fails.
        let racing = observed.failing_races().map(|(own, _)| &own.stack);
        let stacks = racing.chain(observed.ends.iter().map(|end| &end.stack));
        let calls: Vec<Point> =
            stacks.flat_map(|stack| &stack[..stack.len().saturating_sub(1)]).copied().filter(|&at| code.is_callback(at)).collect();
        let conflicts = observed.failing.iter().map(|(conflict, _)| conflict.accesses.map(|n| &observed.accesses[n]));
        let mut cancelled = conflicts.filter(|[read, write]| !read.writes && write.writes && read.sync.is_none());
        cancelled.find_map(|[read, write]| calls.iter().find_map(|&call| Self::between(code, read, write, call)))
    }

    fn between(code: &Code<'a>, read: &Access, write: &Access, call: Point) -> Option<Self> {
        let points = [*read.stack.last().filter(|at| at.0 == call.0)?, *write.stack.last().filter(|at| at.0 != call.0)?];
        let (test, store, call) = (code.token(points[0])?, code.token(points[1])?, code.token(call)?);
        let subscription = Variable::of(code.sources, store.accessed()?).filter(|own| !own.is_global() && own.owner().is_some())?;
        let is_same =
            [Some(test.expression()), code.accessed(points[0])].into_iter().flatten().any(|own| own.name() == subscription.name.text());
        let dispatch = Run::around(test.file, &(test.start()..call.end())).filter(|_| is_same && test.start() <= call.start())?;
        // The new mutex comes before the one that the test holds.
        let earlier = dispatch.first.preceding().find_map(|item| Some((item, idiom::operation(code, item)?)));
        let lock = earlier.filter(|(_, does)| *does != Operation::Unlock);
        let dispatch = lock.map_or(dispatch, |(first, _)| Run { first, ..dispatch });
        let waits = code.may(dispatch, awaits_condition);
        Some(Self { subscription, dispatch, cancel: Run::body(store.function()?)?, points }).filter(|_| !waits)
    }
}
