//! Lists the accesses, calls and synchronization in a function's body, without entering callees, so that two functions or two versions of
//! one can be compared.
//!
//! Not included: arithmetic, which the judge's summaries of bitcode omit, and exception handlers.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{self, Attribute, SyncOp};
use outline::{BlockId, End, Operand, Operation, Register, Role};

use crate::code::FunctionId;
use crate::flow::pointer::Name;
use crate::flow::site::Act;
use crate::flow::successors_of;
use crate::registers::Registers;
use crate::version::Version;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Effect {
    /// A call that only takes, releases, initializes or destroys a mutex.
    Guard(String),
    /// Another synchronization in a library, such as a wait.
    Synchronization(String),
    Library(String),
    /// A call of the project's code; `None` through a pointer.
    Call(Option<String>),
    Access {
        name: Option<Name>,
        writes: bool,
        is_atomic: bool,
    },
}

/// The effects of a function with their lines. What only finds a guard's mutex, or decides whether to take it, is left out.
pub(crate) fn effects(version: &Version<'_>, function: FunctionId) -> Vec<(Effect, u32)> {
    let (code, outline) = (&version.code, version.code.functions[function].outline);
    let registers = Registers::of(code, &code.functions[function]);
    let access = |at: Operand, writes, is_atomic| {
        let name = registers.field(at).map(Name::Field).or_else(|| Some(Name::Global(registers.global(at)?.0.clone())));
        (!matches!(registers.definition(at), Some(Operation::Local(_)))).then_some(Effect::Access { name, writes, is_atomic })
    };
    let effect = |operation: &Operation| match *operation {
        Operation::Access { at, stored, is_atomic, .. } => access(at, stored.is_some(), is_atomic),
        Operation::CopyBytes { to, from, .. } => access(to, true, false).or_else(|| access(from?, false, false)),
        Operation::Call { callee, .. } => {
            Some(code.callee(function, callee).map_or(Effect::Call(None), |own| call(version, function, own)))
        }
        _ => None,
    };
    // For each register that is used, whether only guards use it. Uses come after definitions, so the blocks are read backward.
    let mut for_guards = BTreeMap::<Register, bool>::new();
    let note = |for_guards: &mut BTreeMap<Register, bool>, input: Operand, is_guard: bool| {
        if let Operand::Register(register) = input {
            *for_guards.entry(register).or_insert(true) &= is_guard;
        }
    };
    registers.handed_on().for_each(|value| note(&mut for_guards, value, false));
    // For each block that has nothing but guards, the first one behind it that has more.
    let (mut skipped, mut found) = (BTreeMap::<BlockId, BlockId>::new(), Vec::new());
    for id in successors_of(outline, 0).into_iter().rev() {
        let (block, mut next) = (&outline.blocks[id as usize], BTreeSet::new());
        if let End::Jump { on, cases, others } = &block.end {
            next.extend(cases.iter().map(|case| &case.1).chain(others).map(|to| *skipped.get(to).unwrap_or(to)));
            note(&mut for_guards, *on, next.len() == 1 && next.iter().all(|&to| outline.blocks[to as usize].phis.is_empty()));
        }
        let mut has_more = !block.phis.is_empty();
        for (operation, [line, _]) in block.operations.iter().rev() {
            let effect = effect(operation);
            let is_guard = matches!(effect, Some(Effect::Guard(_)));
            let serves =
                operation.result().is_some_and(|to| for_guards.get(&to) == Some(&true)) && only_reads(version, function, operation);
            operation.inputs().into_iter().for_each(|input| note(&mut for_guards, input, is_guard || serves));
            has_more |= !is_guard && !serves;
            found.extend(effect.filter(|_| is_guard || !serves).map(|effect| (effect, *line)));
        }
        skipped.extend(next.first().filter(|_| next.len() == 1 && !has_more).map(|&to| (id, to)));
    }
    found.reverse();
    found
}

fn only_reads(version: &Version<'_>, function: FunctionId, operation: &Operation) -> bool {
    match *operation {
        Operation::Access { stored, .. } => stored.is_none(),
        Operation::Call { callee, .. } => {
            let callee = version.code.callee(function, callee).and_then(|symbol| version.code.function(symbol));
            callee.is_some_and(|own| version.facts[own].sites.iter().all(|site| matches!(site.act, Act::Access { writes: false, .. })))
        }
        _ => true,
    }
}

fn call(version: &Version<'_>, caller: FunctionId, symbol: &str) -> Effect {
    let code = &version.code;
    let Some(id) = code.function(symbol) else {
        let name = external::plain(symbol);
        let is_of_mutex = external::has_any(name, &[Attribute::Mutex, Attribute::OtherLock, Attribute::LockAttributes]);
        return match external::lookup(name).and_then(|known| known.sync).map(|sync| sync.0) {
            _ if is_of_mutex => Effect::Guard(name.to_owned()),
            Some(SyncOp::Lock | SyncOp::Unlock) => Effect::Guard(name.to_owned()),
            Some(_) => Effect::Synchronization(name.to_owned()),
            None => Effect::Library(name.to_owned()),
        };
    };
    let (callee, sites) = (&code.functions[id], &version.facts[id].sites);
    let locks = |id: FunctionId| version.facts[id].is_followed_wrapper() && !version.facts[id].imbalances.is_empty();
    // A guard object may adopt its mutex, or take it later.
    let is_its_end = |id: &FunctionId| code.functions[*id].outline.role == Role::Destructor && code.functions[*id].scope == callee.scope;
    let makes_guard =
        callee.outline.role == Role::Constructor && code.called(caller).filter_map(|own| code.function(own)).filter(is_its_end).any(locks);
    let manages = !sites.is_empty() && sites.iter().all(|site| site.act.manages_mutex());
    match () {
        () if locks(id) || makes_guard || manages => Effect::Guard(callee.name()),
        () if callee.is_project => Effect::Call(Some(callee.name())),
        () if sites.iter().any(|site| matches!(site.act, Act::Wait(_) | Act::Notify)) => Effect::Synchronization(callee.name()),
        () => Effect::Library(callee.name()),
    }
}
