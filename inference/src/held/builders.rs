//! Finds functions that construct or destroy an object, and so need no lock to access it.
//!
//! The exemption covers only their own object. A constructor that adds it to a registry needs the registry's lock like any other function.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::FunctionId;
use model::program::Place;
use predictor::ordered::Gather;

use super::paths::{Paths, Root, lock_pointer};
use crate::context::Context;
use crate::observed::code::Point;

/// Each with the records of the object that it builds or destroys.
pub(crate) type Builders<'a> = BTreeMap<FunctionId, BTreeSet<&'a str>>;

/// Constructors and destructors of C++, and functions that initialize or destroy a mutex of an object. Those that start threads are left
/// out: what they call afterwards is no longer alone.
pub(crate) fn builders<'a>(context: &Context<'a>, paths: &[Paths<'a>]) -> Builders<'a> {
    let is_special = |function: FunctionId| {
        let name = (context.options.rules.readable)(&context.code.program.function(function).name);
        let name = without_arguments(&name);
        let mut path = name.rsplit("::");
        path.next().zip(path.next()).is_some_and(|(member, class)| member.trim_start_matches('~') == class)
    };
    let records = |function: FunctionId| {
        let paths = &paths[function.index()];
        let mutexes = managed_mutexes(context, function).filter_map(|point| lock_pointer(context, point)).map(|mutex| paths.path(mutex));
        let mut objects = Vec::from_iter(mutexes.map(|mutex| (mutex.root, mutex.offsets.len())));
        objects.extend(is_special(function).then_some((Root::Parameter(0), 1)));
        objects.first().filter(|_| !starts_threads(context, function))?;
        let own = context.code.program.function(function).pointers.behind.iter().filter_map(|(place, pointer)| {
            let (Place::Field { record, .. }, path) = (place, paths.path(*pointer)) else { return None };
            objects.iter().any(|(root, loads)| *root == path.root && path.offsets.len() <= *loads).then_some(record.as_str())
        });
        Some((function, own.gather()))
    };
    context.code.functions().filter_map(records).gather()
}

/// A name without the arguments of its templates, and without ABI tags.
fn without_arguments(name: &str) -> String {
    let mut depth = 0_usize;
    let is_outside = |letter: &char| {
        depth += usize::from(matches!(letter, '<' | '['));
        let is_outside = depth == 0;
        depth = depth.saturating_sub(usize::from(matches!(letter, '>' | ']')));
        is_outside
    };
    name.chars().filter(is_outside).collect()
}

/// Where a function initializes or destroys a mutex of an object.
fn managed_mutexes(context: &Context<'_>, function: FunctionId) -> impl Iterator<Item = Point> {
    context.code.points(function).filter(|&point| {
        let sync = context.code.call(point).and_then(|call| call.sync.as_ref());
        sync.is_some_and(|(operation, places)| *operation == SyncOp::Manage && places.iter().any(|place| !place.is_single_instance()))
    })
}

pub(crate) fn starts_threads(context: &Context<'_>, function: FunctionId) -> bool {
    context.code.points(function).any(|point| context.code.sync(point) == Some(SyncOp::Create))
}
