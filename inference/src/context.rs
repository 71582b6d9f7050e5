//! The shared input of the phases that `decide` runs: a program, its profile, and facts derived from them.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use model::constraint::Constraint;
use model::ids::{FunctionId, VariableId};
use model::observation::{Observations, Outcome};
use model::program::Program;
use predictor::ordered::{Gather, set_of};

use crate::base::sets::Set;
use crate::calls::Calls;
use crate::locate::{MutexCalls, NOWHERE, Target};
use crate::observed::code::{Code, Point, climb};
use crate::observed::execution::Execution;
use crate::observed::loops::{Seen, Walks, classify};
use crate::observed::operands::Operands;
use crate::observed::shared::{Shared, WeakOrder};
use crate::observed::spans::Spans;
use crate::observed::totals::Totals;
use crate::options::Options;
use crate::pointers::analyzed::Analyzed;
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
    pub(crate) spans: Spans,
    pub(crate) walks: Walks,
    /// A variable for each of the options' constraints.
    pub(crate) constrained: Vec<VariableId>,
    pub(crate) order: WeakOrder,
    /// By function.
    known_callers: Vec<OnceLock<Vec<Point>>>,
    /// Those that the code allows, and those that ran.
    all_calls: OnceLock<Calls>,
}

impl<'a> Context<'a> {
    /// For experiments, which find out whether an order that the runs saw was chance.
    pub(crate) fn of(Analyzed { program, points_to }: &'a Analyzed, observations: &Observations, options: &'a Options) -> Self {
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
        let mut spans = Spans::of(&code, &execution, &shared);
        let walks = classify(&Seen { code: &code, totals: &totals, execution: &execution, shared: &shared }, &mut spans);
        let (known_callers, all_calls) = (vec![OnceLock::new(); program.functions.len()], OnceLock::new());
        Self { options, target, code, totals, execution, operands, shared, spans, walks, constrained, order, known_callers, all_calls }
    }

    /// The calls of a function that ran, and those in the user's code that name it.
    pub(crate) fn known_callers(&self, function: FunctionId) -> impl Iterator<Item = Point> {
        let (code, ran) = (&self.code, self.execution.callers(function));
        let all = || {
            let listed = set_of(ran.iter().copied());
            let is_named = |call: Point| code.callee(call).is_some_and(|name| code.calls.is_defined(name));
            let direct =
                code.callers(function).iter().filter(|&&call| !code.is_library(call.0) && is_named(call) && !listed.contains(&call));
            ran.iter().chain(direct).copied().collect()
        };
        self.known_callers[function.index()].get_or_init(all).iter().copied()
    }

    /// These nodes and the known calls that lead to them. It goes on to the calls of a function only from a node that `passes`.
    pub(crate) fn with_known_callers(&self, points: impl IntoIterator<Item = Point>, passes: impl Fn(Point) -> bool) -> BTreeSet<Point> {
        climb(points, |function| self.known_callers(function), passes)
    }

    /// Whether a node is among some, or may lead to them: by calls that the code allows, or that ran.
    pub(crate) fn leads_to(&self, points: BTreeSet<Point>) -> impl Fn(Point) -> bool {
        let Self { code, execution, .. } = self;
        let callees = |at: Point| Vec::from_iter(execution.at(at).callees.keys().chain(code.calls.callees_at(at.0, at.1)).copied());
        let all = || code.calls.with(|function| code.points(function).map(|at| (at.1, callees(at))).collect());
        let above = self.all_calls.get_or_init(all).may_reach(points.iter().map(|point| point.0));
        move |at| points.contains(&at) || above.any(&callees(at))
    }

    /// Whether a node is covered, or else a call on each chain of known calls that leads to it.
    pub(crate) fn is_within(&self, point: Point, is_covered: impl Fn(Point) -> bool) -> bool {
        let mut is_within = true;
        Set::closure((!is_covered(point)).then_some(point.0), |function| {
            is_within &= self.known_callers(function).next().is_some();
            Vec::from_iter(self.known_callers(function).filter(|&call| is_within && !is_covered(call)).map(|call| call.0))
        });
        is_within
    }
}
