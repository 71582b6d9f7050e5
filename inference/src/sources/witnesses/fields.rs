//! Claims fields without a mutex: one that a library's own thread relies on while a caller updates it, and one in which a function that
//! threads run on one object parks a value. Where the tests ran both sides, the profile decides.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::FunctionId;
use predictor::ordered::set_of;

use super::cluster::guess;
use super::object::of_record;
use super::siblings::is_shared_object;
use crate::base::sets::Set;
use crate::claim::{Claim, Data};
use crate::held::holds::{Holds, callees};
use crate::held::paths::Root;
use crate::observed::code::{Point, Site};
use crate::observed::operands::source_name;
use crate::uses::row::Uses;

/// One for each record, with a lock for each object. No use of the `fields` has a lock yet.
pub(super) fn claims(holds @ Holds { context, .. }: &Holds<'_>, fields: &[&Uses<'_>], is_program: bool) -> Vec<Claim<'static>> {
    let (code, ran, starts) = (&context.code, |point: &Point| context.execution.at(*point).ran, thread_starts(holds));
    let [inside, workers] = [true, false].map(|enters_loops| {
        let calls = |function| code.points(function).filter(move |at| enters_loops || code.loop_around(function, at.1, at.1).is_none());
        Set::closure(starts.iter().copied(), |function| calls(function).flat_map(|call| callees(context, call)))
    });
    let directs = |(function, _): Point| code.directs_threads(function);
    // Code that callers run too may be given other objects.
    let is_threads = |&at: &Point| inside.contains(at.0) && context.is_within(at, |own| starts.contains(&own.0));
    let mut records = BTreeMap::<&str, (&Uses<'_>, BTreeSet<FunctionId>)>::new();
    for (&uses, record) in fields.iter().filter_map(|uses| Some((uses, uses.record()?))) {
        // A lone load of a number is no evidence.
        let relies = |&at: &Point| code.call(at).is_some() || holds.paths[at.0.index()].loads_pointer(at.1);
        let own = Vec::from_iter(uses.points().filter(relies).chain(uses.updates()).filter(is_threads));
        let is_callers = |&at: &Point| !inside.contains(at.0) && is_shared_object(holds, uses, at) && !context.is_within(at, directs);
        let updates = Vec::from_iter(uses.updates().filter(|_| !own.is_empty()).filter(is_callers));
        let tested = [&own, &updates].iter().filter(|side| side.iter().any(ran)).count();
        let is_untested = updates.iter().any(|&at| context.execution.may_have_rivals(at)) && tested < 2 && (tested > 0 || !is_program);
        let is_shared = |site: &Site| context.totals.sites.get(site).is_some_and(|seen| seen.shared > 0 && seen.concurrent);
        let parks = |site: &Site| uses.writes().filter(|at| at.0 == site.point.0 && !ran(at)).count() > 1;
        let parking = uses.sites().filter(is_shared).filter(parks).map(|site| site.point);
        for (function, _) in own.into_iter().chain(updates).filter(|_| is_untested).chain(parking) {
            records.entry(record).or_insert((uses, BTreeSet::new())).1.insert(function);
        }
    }
    let claim = |(record, (first, functions)): (&str, (&Uses<'_>, BTreeSet<FunctionId>))| {
        let is_changed = |uses: &&Uses<'_>| uses.writes().any(|at| functions.contains(&at.0) && !inside.contains(at.0));
        let rows = Vec::from_iter(fields.iter().copied().filter(|uses| uses.record() == Some(record)).filter(is_changed));
        let nodes = rows.iter().flat_map(|uses| uses.dependents(holds)).filter(|&at| functions.contains(&at.0) && code.may_return(at));
        let (users, uses) = (nodes.map(|at| (at, true)).collect(), set_of(rows.iter().flat_map(|uses| uses.sites()).map(Site::using)));
        let title = Some(format!("{}, which has no mutex", source_name(code, first.place)));
        let object = Some(of_record(holds, record, functions, None));
        guess(holds, Data { title, object, uses: Some(uses), ..Data::default() }, &users, &workers)
    };
    records.into_iter().map(claim).collect()
}

/// The functions that are handed to a call which leads to a new thread, and those in which libstdc++ begins one.
fn thread_starts(Holds { context, paths, .. }: &Holds<'_>) -> Vec<FunctionId> {
    let code = &context.code;
    let creations = code.calls.functions().flat_map(|own| code.points(own)).filter(|&call| code.sync(call) == Some(SyncOp::Create));
    let given = |(function, node): Point| paths[function.index()].used(node).map(move |own| paths[function.index()].path(own).root);
    let roots = set_of(context.with_known_callers(creations, |_| true).into_iter().flat_map(given));
    let runs_thread = |own: FunctionId| code.is_library(own) && code.program.function(own).name.ends_with("6_M_runEv");
    code.calls
        .functions()
        .filter(|&own| roots.contains(&Root::Symbol(code.program.function(own).call_name())) || runs_thread(own))
        .collect()
}
