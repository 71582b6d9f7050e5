//! The shared input of the phases that `decide` runs: a program, its profile, and facts derived from them.

use std::collections::BTreeSet;

use model::constraint::Constraint;
use model::ids::VariableId;
use model::observation::{Observations, Outcome};
use model::program::{Call, Program};
use predictor::ordered::Gather;

use crate::locate::{MutexCalls, NOWHERE, Target};
use crate::observed::code::{Code, Point};
use crate::observed::execution::Execution;
use crate::observed::foreign::foreign_waits;
use crate::observed::operands::Operands;
use crate::observed::shared::{Shared, WeakOrder};
use crate::observed::totals::Totals;
use crate::options::Options;
use crate::pointers::points_to::PointsTo;
use crate::rules::Rule;

/// A program and its profile.
pub(crate) struct Context<'a> {
    pub(crate) options: &'a Options,
    pub(crate) target: Target<'a>,
    pub(crate) code: Code<'a>,
    pub(crate) totals: Totals,
    pub(crate) execution: Execution,
    pub(crate) operands: Operands<'a>,
    pub(crate) shared: Shared,
    /// The executed calls that run a callback, themselves or further down.
    pub(crate) callbacks: BTreeSet<Point>,
    /// The calls of libraries that wait or work where the lock runtime does not see it, and the calls that lead to them.
    pub(crate) foreign_waits: BTreeSet<Point>,
    /// A variable for each of the options' constraints.
    pub(crate) constrained: Vec<VariableId>,
    pub(crate) order: WeakOrder,
}

impl<'a> Context<'a> {
    /// For experiments, which find out whether an order that the runs saw was chance.
    pub(crate) fn of(program: &'a Program, points_to: &PointsTo, observations: &Observations, options: &'a Options) -> Self {
        Self::new((program, points_to), observations, options, Target::new(NOWHERE, MutexCalls::Seen), WeakOrder::Doubted)
    }

    /// For a plan. It trusts the orders that the runs saw, unless the program has failed or the user asks for locks.
    pub(crate) fn for_plan(
        analyzed: (&'a Program, &PointsTo),
        observations: &Observations,
        options: &'a Options,
        target: Target<'a>,
    ) -> Self {
        let has_failed = !options.constraints.is_empty()
            || !options.implicated.is_empty()
            || observations.runs.values().any(|run| run.outcome == Outcome::Failed);
        let is_asked = options.rules.list.iter().any(|rule| !matches!(rule, Rule::Ignore(_)));
        Self::new(analyzed, observations, options, target, if has_failed || is_asked { WeakOrder::Doubted } else { WeakOrder::Trusted })
    }

    fn new(
        (program, points_to): (&'a Program, &PointsTo),
        observations: &Observations,
        options: &'a Options,
        target: Target<'a>,
        order: WeakOrder,
    ) -> Self {
        let code = Code::of(program);
        let totals = Totals::of(&code, observations);
        let mut execution = Execution::of(&code, observations, &totals);
        let excluded = options.constraints.iter().filter(|one| !one.is_order()).flat_map(Constraint::sites);
        let mut concurrent = excluded.filter_map(|site| code.point(site));
        execution.is_overlapped = !target.witnesses.is_empty() || concurrent.any(|point| !execution.at(point).threaded);
        let operands = Operands::of(&code, &totals, points_to);
        let mut shared = Shared::of(&code, &totals, &execution, &operands, order);
        let points = |constraint: &Constraint| constraint.sites().into_iter().filter_map(|site| code.point(site)).gather();
        let constrained = options.constraints.iter().map(|constraint| shared.add_exclusion(&code, points(constraint))).collect();
        let ran = code.all_points().filter(|&point| execution.at(point).ran);
        let callbacks = execution.with_callers(ran.filter(|&point| code.is_callback(point)));
        let foreign_waits = foreign_waits(&code, &execution, &shared);
        Self { options, target, code, totals, execution, operands, shared, callbacks, foreign_waits, constrained, order }
    }

    /// The executed calls of the user's code that are of some kind, or lead to one that is, also through the C++ library.
    pub(crate) fn executed_calls(&self, is_meant: impl Fn(&Call) -> bool) -> BTreeSet<Point> {
        let code = &self.code;
        let is_meant = |point: Point| code.call(point).is_some_and(&is_meant);
        let library = code.calls.without(|f, node| !code.is_library(f) || code.callee((f, node)).is_none());
        let library = library.reaching(|f| code.is_library(f) && code.points(f).any(is_meant));
        let leads =
            |&point: &Point| is_meant(point) || code.calls.from_node(point.0, point.1).iter().any(|&callee| library.contains(callee));
        let ran = code.all_points().filter(|&point| self.execution.at(point).ran);
        self.execution.with_callers(ran.filter(leads))
    }
}
