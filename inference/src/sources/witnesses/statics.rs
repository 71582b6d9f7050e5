//! Claims the functions that keep state in a global, for which it has no mutex at all. No witness shows that, as when no
//! test runs the branch, or all calls store the same value. So the lock is a precaution, which the first data race promotes.
//!
//! A function counts if it updates the global, or sets it and goes on using it, also through callees. One that only sets it or only reads
//! it is left alone, since that is how a library is configured, unless another passes a value in that global, or it searches a
//! container that another updates.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use model::operation::is_standard_library;
use model::pointer::Called;
use model::program::NodeKind;
use predictor::ordered::{Gather, set_of};

use super::cluster::guess;
use super::parameters::passers;
use super::{fields, libc};
use crate::base::sets::Set;
use crate::claim::{Claim, Data};
use crate::held::holds::{Holds, callees};
use crate::observed::code::Point;
use crate::observed::operands::source_name;
use crate::uses::row::Uses;
use crate::uses::table::Table;
use crate::uses::users::Users;

/// `is_locked` says whether a node has an injected lock already, and not one for each object.
pub(crate) fn claims(holds: &Holds<'_>, table: &Table<'_>, is_locked: &dyn Fn(Point) -> bool) -> Vec<Claim<'static>> {
    let (context, code, is_open) = (holds.context, &holds.context.code, holds.context.execution.is_open());
    if is_open && !code.functions().any(|function| context.execution.is_called_from_outside(function)) {
        return Vec::new();
    }
    // A profiled program has all its callers in itself. There only code counts that never ran, and that several threads reach unlocked.
    let first = set_of(context.totals.pairs.iter().filter(|(_, own)| own.threads > 1 && !is_open).map(|(pair, _)| pair.frontier.function));
    let first = first.into_iter().filter(|&function| !context.is_within((function, NodeId(0)), |own| holds.is_locked(own)));
    let crowded = Set::closure(first, |own| code.points(own).filter(|&at| !holds.is_locked(at)).flat_map(|at| callees(context, at)));
    let ran = |point| context.execution.at(point).ran;
    let has_lock = |point: Point| is_locked(point) || holds.context.is_within(point, |own| holds.is_locked(own));
    // What the profiled threads have shared is left to the pairs, unless a caller's lock kept them apart. Other callers may have none.
    let is_profiled = |uses: &Uses<'_>| {
        uses.sites().map(|site| context.shared.conflicts(site)).any(|known| known.unlocked_reader || known.unlocked_writer)
    };
    let mut unguarded = Vec::from_iter(table.rows.iter().filter(|uses| !uses.is_generic && !is_profiled(uses)));
    unguarded.retain(|own| is_open || own.record().is_some() || own.writes().any(|at| crowded.contains(at.0) && !ran(at)));
    unguarded.retain(|own| !table.of_place(own.place).iter().flat_map(Uses::points).any(has_lock));
    let in_objects = Vec::from_iter(unguarded.extract_if(.., |uses| uses.record().is_some()));
    let setting = holds.context.with_known_callers(unguarded.iter().flat_map(|uses| uses.writes()), |_| true);
    // Globals that one function uses share a lock.
    let mut groups = Vec::<(&Uses<'_>, Users)>::new();
    for uses in unguarded {
        let mut writers = writers(holds, uses);
        writers.by_function.retain(|&function, _| is_open || crowded.contains(function));
        writers.by_function.retain(|_, points| !points.keys().all(|&point| holds.context.is_within(point, is_locked)));
        let decided = Vec::from_iter(writers.by_function.keys().flat_map(|&function| decided(holds, function, uses)));
        writers.extend(decided.into_iter().filter(|point| setting.contains(point)).map(|point| (point, true)));
        let mut users = if writers.by_function.is_empty() { Users::default() } else { searchers(holds, uses) };
        users.by_function.extend(writers.by_function);
        let meets = |(_, others): &mut (_, Users)| users.by_function.keys().any(|function| others.by_function.contains_key(function));
        let joined = Vec::from_iter(groups.extract_if(.., meets));
        let first = joined.first().map_or(uses, |(first, _)| first);
        joined.into_iter().for_each(|(_, others)| users.absorb(others));
        groups.extend((!users.by_function.is_empty()).then_some((first, users)));
    }
    let own = groups.into_iter().map(|(uses, users)| (format!("{}, which has no mutex", source_name(code, uses.place)), users));
    // A program may have a library's code, from a header or an archive. The rest of it has never been tested.
    let is_program = code.program.functions.iter().any(|function| function.name == "main");
    let is_tested = |users: &Users| !is_program || users.by_function.keys().any(|&function| ran((function, NodeId(0))));
    let is_unrun = |users: &Users| users.iter().any(|(at, _)| crowded.contains(at.0)) && !users.iter().any(|(at, _)| ran(at));
    let statics = own.chain(libc::users(holds, is_locked)).filter(|(_, users)| if is_open { is_tested(users) } else { is_unrun(users) });
    let claim = |(title, users)| guess(holds, Data { title: Some(title), ..Data::default() }, &users, &Set::default());
    statics.map(claim).chain(fields::claims(holds, &in_objects, is_program)).collect()
}

/// The functions that have a callee read a container which other callees update. No lookup survives an insertion.
fn searchers(holds: &Holds<'_>, uses: &Uses<'_>) -> Users {
    let code = &holds.context.code;
    let is_call = |point: &Point| code.call(*point).is_some();
    let is_container = uses.updates().any(|point| is_call(&point));
    let functions = uses.points().filter(|point| is_container && is_call(point)).map(|point| point.0);
    let own = |function| {
        let writes = uses.writes().any(|write| write.0 == function);
        reached(holds, function, uses).into_iter().filter(|&point| code.may_return(point)).map(|point| (point, writes)).gather()
    };
    let functions =
        functions.gather::<BTreeSet<FunctionId>>().into_iter().filter(|&function| code.is_open(function) && !code.is_library(function));
    Users { by_function: functions.map(|function| (function, own(function))).gather() }
}

/// The functions that rely on what they write to some data, each with its nodes that lead to that data.
fn writers(holds: &Holds<'_>, uses: &Uses<'_>) -> Users {
    let (code, mut found) = (&holds.context.code, passers(holds, uses));
    let is_passed = found.by_function.keys().any(|&function| uses.writes().all(|write| write.0 != function));
    let leading = |points: BTreeSet<Point>| holds.context.with_known_callers(points, |_| true);
    let writes: BTreeSet<Point> = uses.writes().gather();
    let all = leading(uses.points().gather());
    let reading = leading(uses.points().filter(|point| !writes.contains(point)).chain(uses.updates()).gather());
    for function in writes.iter().map(|point| point.0).gather::<BTreeSet<FunctionId>>() {
        let (flow, own) =
            (code.flow(function), |points: &BTreeSet<Point>| Vec::from_iter(points.iter().copied().filter(|at| at.0 == function)));
        let next = |node: NodeId| flow.successors(node).iter().copied();
        let after = Set::closure(own(&writes).into_iter().flat_map(|point| next(point.1)), next);
        let later = Vec::from_iter(reached(holds, function, uses).into_iter().filter(|point| after.contains(point.1)));
        let is_read = own(&reading).iter().any(|point| after.contains(point.1)) || later.iter().any(|point| !writes.contains(point));
        let counts = is_read || is_passed || uses.updates().any(|point| point.0 == function);
        if counts && code.is_open(function) && !code.is_library(function) {
            found.extend(own(&all).into_iter().chain(later).filter(|&point| code.may_return(point)).map(|point| (point, true)));
        }
    }
    found
}

/// The nodes that a function runs only for some values of a global, as after `if (users++ == 0)`. Another caller relies on their effect
/// as soon as it sees the new value.
fn decided(holds: &Holds<'_>, function: FunctionId, uses: &Uses<'_>) -> Vec<Point> {
    let code = &holds.context.code;
    let next = |node| Vec::from_iter(code.flow(function).successors(node).iter().copied().filter(|&to| code.may_return((function, to))));
    let is_block = |&node: &NodeId| code.node((function, node)).kind == NodeKind::Block;
    let last = |node| std::iter::successors(Some(node), |&node| <[NodeId; 1]>::try_from(next(node)).ok().map(|[to]| to).filter(is_block));
    let tests = uses
        .points()
        .filter(|point| point.0 == function)
        .filter_map(|point| last(point.1).take(code.program.function(function).nodes.len()).last());
    let only_some = |test| {
        let ways = Vec::from_iter(next(test).into_iter().map(|to| Set::closure([to], next)));
        Vec::from_iter(ways.iter().flat_map(Set::iter).filter(|&node| !ways.iter().all(|way| way.contains(node))))
    };
    tests.flat_map(only_some).map(|node| (function, node)).collect()
}

/// The nodes of a function that use the address of a global, or a pointer that was loaded from it.
fn reached(holds: &Holds<'_>, function: FunctionId, uses: &Uses<'_>) -> Vec<Point> {
    let paths = &holds.paths[function.index()];
    // An iterator or an element leads into its container.
    let leads_in = |callee: &Called, argument| argument == 0 && matches!(callee, Called::Named(name) if is_standard_library(name));
    paths
        .users(paths.pointers_to(uses.place).flat_map(|own| paths.with_object(own)), &leads_in)
        .into_iter()
        .map(|at| (function, at))
        .collect()
}
