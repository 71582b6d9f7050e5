//! Finds the source files of the test's framework: the code that runs its cases, and is not under test though it is not the test's own.
//!
//! A runner may itself use the library, as for its log. So what the test calls is no part of the framework, unless it leads back to the
//! runner's folders.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use model::ids::{FunctionId, SiteKey};

use super::code::Code;
use super::footprint::Call;
use super::spans::Spans;
use super::trace::Run;

type Files<'c> = BTreeSet<&'c str>;

/// The code that has `main`, or from within which the test calls unrelated code or makes most of its calls.
pub(super) fn framework<'c>(code: &'c Code, run: &Run) -> Files<'c> {
    let mut known: BTreeMap<&str, Files<'c>> = BTreeMap::new();
    let mut behind = |function: FunctionId| known.entry(code.file(function)).or_insert_with(|| code.files_behind(function)).clone();
    let is_tested = |function: &FunctionId| code.role(*function).is_tested();
    let calls = Vec::from_iter(run.calls.iter().filter(|call| !call.classes.is_empty() && !call.id.is_turn()));
    let main = code.program.functions.iter().position(|function| function.name == "main").map(FunctionId::new);
    if let Some(main) = main.filter(is_tested) {
        // No trace shows the way from `main` to a case, which may lead through other folders. So they count only if nothing else is tested.
        let all = behind(main);
        let reaches_all = calls.iter().all(|call| call.did.is_constructor || all.contains(code.file(call.function)));
        let used = Vec::from_iter(functions(&calls).into_iter().filter(|_| reaches_all).map(&mut behind));
        return &all - &apart(code, &[main], &used);
    }
    let mut nested: BTreeMap<FunctionId, BTreeMap<SiteKey, Vec<&Call>>> = BTreeMap::new();
    for &call in &calls {
        let mut outer = call.within.iter().filter_map(|site| Some((*site, *run.entries.get(site)?)));
        if let Some((site, function)) = outer.find(|(_, function)| is_tested(function)) {
            nested.entry(function).or_default().entry(site).or_default().push(call);
        }
    }
    let mut found = Files::new();
    for (&outer, sites) in &nested {
        let (all, inner) = (behind(outer), Vec::from_iter(sites.values().flatten().copied()));
        let is_unrelated = functions(&inner).into_iter().any(|own| !code.are_of_one_library([outer, own]) && all.is_disjoint(&behind(own)));
        let own =
            Vec::from_iter(sites.iter().filter(|_| !is_unrelated).flat_map(|(&site, inner)| independent(code, run, (site, outer), inner)));
        let outside = Vec::from_iter(calls.iter().copied().filter(|call| call.within.is_empty() && call.function != outer));
        if !is_unrelated && count_sites(&own) <= count_sites(&outside) {
            continue;
        }
        let used = Vec::from_iter(functions(if is_unrelated { &inner } else { &own }).into_iter().map(&mut behind));
        let runners = Vec::from_iter(sites.keys().filter_map(|site| run.calling_back.get(site)).flatten().copied().chain([outer]));
        let mut library = apart(code, &runners, &used);
        // The runner may lie in the library's own folder.
        if library.is_empty() && !is_unrelated {
            library.extend(used.into_iter().flatten());
        }
        found.extend(&all - &library);
        found.insert(code.file(outer));
    }
    found
}

fn functions(calls: &[&Call]) -> BTreeSet<FunctionId> {
    calls.iter().map(|call| call.function).collect()
}

fn count_sites(calls: &[&Call]) -> usize {
    BTreeSet::from_iter(calls.iter().map(|call| call.id.site)).len()
}

/// The union of those sets of files that have none in the folders of the runner's functions.
fn apart<'c>(code: &Code, runners: &[FunctionId], sets: &[Files<'c>]) -> Files<'c> {
    let folders = BTreeSet::from_iter(runners.iter().map(|&function| Path::new(code.file(function)).parent()));
    sets.iter().filter(|files| files.iter().all(|file| !folders.contains(&Path::new(*file).parent()))).flatten().copied().collect()
}

/// Those of the calls within an outer one that do not rely on it. They enter another file, and work on no object that it uses.
fn independent<'r>(code: &Code, run: &Run, (site, outer): (SiteKey, FunctionId), inner: &[&'r Call]) -> Vec<&'r Call> {
    let used: Spans = run.accesses_at(site).filter(|access| !access.is_in_test).map(|access| access.range).collect();
    let relies = |call: &Call| {
        let mut objects = call.did.arguments.iter().map(|argument| argument.memory);
        call.did.is_under_lock || objects.any(|object| used.overlaps(object) && call.touches(object))
    };
    inner.iter().copied().filter(|call| code.file(call.function) != code.file(outer) && !relies(call)).collect()
}
