//! Finds the lines that a patch changes, the other functions that use the same data, and unpatched functions that resemble the patched
//! ones.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::{Arrange, Gather};
use similar::{Algorithm, DiffTag, capture_diff_slices};

use crate::borrowers;
use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::effects::{Effect, effects};
use crate::flow::pointer::Name;
use crate::flow::site::{Act, Site};
use crate::verdict::Line;
use crate::version::Version;

/// Two functions look alike if they have so many percent of their effects in common. Waits and notifications tell more than accesses.
const ALIKE: usize = 85;
const ALIKE_WITH_WAITS: usize = 70;
/// So many are named.
const MOST_ALIKE: usize = 3;

/// A line with code that a patch inserts or changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Changed {
    /// In the patched sources.
    pub line: Line,
    /// Whether its only new calls and accesses take, release or initialize a mutex. Arithmetic is not compared.
    pub is_guard: bool,
}

/// Functions by their linkage names. A local one has `@` and its unit behind that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Concerned {
    /// Those that a patch adds, changes or deletes, also through a macro or a type.
    pub changed: BTreeSet<String>,
    /// The others that use their data or mutexes, themselves or in a callee.
    pub users: BTreeSet<String>,
    /// Whether the test races only on global variables. Its threads then need not share an object.
    pub is_static: bool,
}

/// Sorted, and each line once.
pub(crate) fn changed(compared: &Compared<'_>) -> Vec<Changed> {
    let (before, after, mut found) = (&compared.before, &compared.after, BTreeMap::new());
    for &function in &after.edited {
        let earlier = compared.earlier(function);
        let [old, new] = [earlier.map(|own| effects(&before.version, own)).unwrap_or_default(), effects(&after.version, function)];
        let moves_guards = earlier.is_none() || !old.iter().map(|own| &own.0).eq(new.iter().map(|own| &own.0));
        let [(_, old), (guards, new)] =
            [old, new].map(|all| all.into_iter().partition::<Vec<_>, _>(|own| matches!(own.0, Effect::Guard(_))));
        let [was, is] = [&old, &new].map(|all| all.iter().map(|own| &own.0).collect::<Vec<_>>());
        let differences = capture_diff_slices(Algorithm::Myers, &was, &is).into_iter().filter(|own| own.tag() != DiffTag::Equal);
        let with_more: BTreeSet<u32> = differences.flat_map(|own| own.new_range()).map(|n| new[n].1).gather();
        for line in after.changed_lines(function).map(|line| after.version.line(function, line)) {
            let has_guard = guards.iter().any(|own| own.1 == line.line);
            let is_guard = (was == is && moves_guards) || (has_guard && !with_more.contains(&line.line));
            found.entry((line.file.clone(), line.line)).or_insert(Changed { line, is_guard }).is_guard &= is_guard;
        }
    }
    found.into_values().collect()
}

pub(crate) fn concerned(compared: &Compared<'_>) -> Concerned {
    let (builds, after) = ([&compared.before, &compared.after], &compared.after.version);
    let edited = || builds.into_iter().flat_map(|build| build.edited.iter().map(|&function| (&build.version, function)));
    let changed: BTreeSet<String> = edited().map(|(version, function)| version.code.functions[function].symbol.to_string()).gather();
    let names = |version: &Version<'_>, site: &Site| -> Vec<Name> {
        match &site.act {
            Act::Acquire { hold, .. } => compared.guards.name(&hold.mutex).into_iter().collect(),
            act => act.pointers().filter_map(|at| Some(at.resolved(&version.code).leaf()?.name)).collect(),
        }
    };
    let used: BTreeSet<Name> =
        edited().flat_map(|(version, function)| version.facts[function].sites.iter().flat_map(|site| names(version, site))).gather();
    let users = after.leading_to(|site| names(after, site).iter().any(|name| used.contains(name)));
    let users = users.into_iter().map(|function| after.code.functions[function].symbol.to_string());
    let racing = &compared.racing.leaves;
    let is_static = !racing.is_empty() && racing.iter().all(|leaf| matches!(leaf.name, Name::Global(_)));
    Concerned { users: users.filter(|own| !changed.contains(own)).gather(), changed, is_static }
}

/// The unpatched functions that synchronize as a patched one of their file or class did, and are more like what it was than what it is.
/// All [`borrowers`] that are left come first.
pub(crate) fn lookalikes(compared: &Compared<'_>) -> Vec<Line> {
    let (after, version, mut found) = (&compared.after, &compared.after.version, Vec::new());
    let plain = || version.project().filter(|&function| !version.is_special[function]);
    let sites = plain().flat_map(|function| &version.facts[function].sites);
    let written = sites.filter_map(|site| if let Act::Access { at, writes: true, .. } = &site.act { at.leaf() } else { None });
    let written: BTreeSet<_> = written.gather();
    let is_sync = |effect: &&Effect| matches!(effect, Effect::Guard(_) | Effect::Synchronization(_));
    for (function, earlier) in compared.edited() {
        let (own, was, is) = (&version.code.functions[function], shape(&compared.before, earlier), shape(after, function));
        for id in version.project().filter(|id| !after.edited.contains(id) && version.is_special[*id] == version.is_special[function]) {
            let other = &version.code.functions[id];
            let is_near = other.outline.file == own.outline.file || (!own.scope.is_empty() && other.scope == own.scope);
            let mut used = version.facts[id].sites.iter().flat_map(|site| site.act.pointers()).filter_map(|at| at.leaf());
            if !is_near || !used.any(|leaf| written.contains(&leaf)) || version.is_only_called_locked(id) {
                continue;
            }
            let shape = shape(after, id);
            let [one, two] = [&was, &shape].map(|all| all.iter().filter(is_sync).gather::<BTreeSet<_>>());
            let likeness = likeness(&was, &shape);
            let needed = if one.iter().any(|own| matches!(own, Effect::Synchronization(_))) { ALIKE_WITH_WAITS } else { ALIKE };
            if one == two && likeness >= needed && likeness > self::likeness(&is, &shape) {
                found.extend(other.outline.lines.first().map(|&line| (likeness, version.line(id, line))));
            }
        }
    }
    found.arrange_by_key(|(likeness, _)| std::cmp::Reverse(*likeness));
    let mut seen = BTreeSet::new();
    let borrowers = borrowers::left(compared);
    let most = borrowers.len() + MOST_ALIKE;
    let lines = borrowers.into_iter().chain(found.into_iter().map(|(_, line)| line));
    lines.filter(|line| seen.insert((line.file.clone(), line.line))).take(most).collect()
}

/// The effects of a function without the project's names.
fn shape(build: &Build<'_>, function: FunctionId) -> Vec<Effect> {
    let unnamed = |(effect, _)| match effect {
        Effect::Access { writes, is_atomic, .. } => Effect::Access { name: None, writes, is_atomic },
        Effect::Call(name) => Effect::Call(name.map(|_| String::new())),
        _ => effect,
    };
    effects(&build.version, function).into_iter().map(unnamed).collect()
}

/// In percent.
fn likeness(one: &[Effect], other: &[Effect]) -> usize {
    let common = capture_diff_slices(Algorithm::Myers, one, other).into_iter().filter(|own| own.tag() == DiffTag::Equal);
    200 * common.map(|own| own.new_range().len()).sum::<usize>() / (one.len() + other.len()).max(1)
}
