//! Finds the source text that a patch's locking depends on. Where an `#if` varies that text, the other build needs its own verdict.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use predictor::ordered::Gather;

use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::effects::{Effect, effects};
use crate::flow::site::Act;
use crate::mutexes::may_block;
use crate::version::{is_in, reached};

/// Empty if no edited function synchronizes or gets another call.
#[derive(Clone, Debug, Default)]
pub struct Locking {
    /// The edited functions, their callers, what they call under a mutex, and what makes a mutex recursive.
    pub bodies: Vec<Body>,
    /// The mutexes that the edited functions take. All names are without scopes.
    pub mutexes: BTreeSet<String>,
    /// All functions of the project that may lock, wait or run foreign code.
    pub blocking: BTreeSet<String>,
}

/// A function in the patched sources.
#[derive(Clone, Debug)]
pub struct Body {
    /// Its name.
    pub name: String,
    /// As the compiler names it.
    pub file: String,
    /// From its first line with code to its last.
    pub lines: RangeInclusive<u32>,
    /// Whether the patch edits it.
    pub is_edited: bool,
}

pub(crate) fn locking(compared: &Compared<'_>) -> Locking {
    let (version, code) = (&compared.after.version, &compared.after.version.code);
    let matters =
        |&id: &FunctionId| may_relock(&compared.after, id) || compared.earlier(id).is_some_and(|id| may_relock(&compared.before, id));
    let edited: BTreeSet<FunctionId> = compared.after.edited.iter().copied().filter(matters).gather();
    if edited.is_empty() {
        return Locking::default();
    }
    let sites = || edited.iter().flat_map(|&id| &version.facts[id].sites);
    let mutexes =
        compared.guards.taken(sites()).into_iter().filter_map(|name| Some(name.told(code).rsplit("::").next()?.to_owned())).gather();
    // A callee that does nothing in this build has no site to say what is held over it.
    let may_be_under = |&callee: &FunctionId| {
        let mut own = sites().filter(|site| is_in(site, callee)).peekable();
        own.peek().is_none() || own.any(|site| !site.held.is_empty() || may_block(site))
    };
    let called = edited.iter().flat_map(|&id| &version.facts[id].callees).copied().filter(may_be_under).collect();
    let mut functions = reached(called, |id| &version.facts[id].callees);
    functions.extend(reached(edited.iter().copied().collect(), |id| &version.callers[id]));
    functions.extend(version.project().filter(|&id| version.own_sites(id).any(|site| site.act == Act::MakeRecursive)));
    let body = |id: FunctionId| {
        let own = code.functions[id].outline;
        let lines = *own.lines.first()?..=*own.lines.last()?;
        Some(Body { name: own.base.clone(), file: own.file.clone(), lines, is_edited: edited.contains(&id) })
    };
    let blocking = version.leading_to(may_block).into_iter().map(|id| code.functions[id].outline.base.clone()).gather();
    Locking { bodies: functions.into_iter().filter_map(body).collect(), mutexes, blocking }
}

/// Whether the edits of a function may change what runs under a mutex.
fn may_relock(build: &Build<'_>, id: FunctionId) -> bool {
    let matters = |(effect, line): (Effect, u32)| match effect {
        Effect::Guard(_) | Effect::Synchronization(_) => true,
        Effect::Call(_) => build.is_changed(&build.version.code.functions[id], line),
        Effect::Library(_) | Effect::Access { .. } => false,
    };
    build.changed_lines(id).next().is_some() && effects(&build.version, id).into_iter().any(matters)
}
