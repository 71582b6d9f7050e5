//! Balance: a patch must not change which mutexes a function holds when it returns. Also reports where the analysis cannot tell.

use std::collections::BTreeSet;

use outline::Operation;
use predictor::ordered::{Arrange, Gather};

use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::effects::{Effect, effects};
use crate::flow::site::{Act, Frame, Imbalance, Site};
use crate::registers::Registers;
use crate::verdict::{Finding, Refusal, Rule, gravest};

/// A function that other callers rely on returns with a mutex that it did not keep before, or releases one of theirs.
pub(super) fn check(compared: &Compared<'_>) -> Option<Finding> {
    let after = &compared.after.version;
    let is_relied_on = |&own: &FunctionId| {
        let is_edited = |function: &FunctionId| compared.after.edited.contains(function);
        let has_old_caller = is_edited(&own) && !after.callers[own].iter().all(is_edited);
        has_old_caller || after.entries.contains(&own) || !after.code.is_local(own) || !after.facts[own].is_followed_wrapper()
    };
    let functions = after.project().filter(is_relied_on).filter(|&function| compared.earlier(function).is_some());
    let mut new: Vec<_> = functions.flat_map(|function| new_imbalances(compared, function).map(move |own| (function, own))).collect();
    // Its callers inherit the fault, and have larger facts.
    new.arrange_by_key(|(function, own)| (after.facts[*function].cost, !own.is_held));
    let mut seen = BTreeSet::new();
    new.retain(|(_, own)| seen.insert(compared.guards.name(&own.mutex)));
    gravest(new.into_iter().map(|(function, fault)| {
        let mutex = compared.told(compared.guards.name(&fault.mutex).as_ref());
        let message = if fault.is_held {
            format!("leaves {mutex} locked on a path")
        } else {
            format!("unlocks {mutex} on a path that does not hold it")
        };
        Refusal::new(Rule::Order, message).at(vec![after.line(function, fault.line)]).proved_if(is_certain(compared, function, fault))
    }))
}

fn new_imbalances<'c>(compared: &'c Compared<'_>, function: FunctionId) -> impl Iterator<Item = &'c Imbalance> {
    let key = |own: &Imbalance| (compared.guards.name(&own.mutex), own.is_held);
    let known: BTreeSet<_> =
        compared.earlier(function).iter().flat_map(|&own| &compared.before.version.facts[own].imbalances).map(key).gather();
    compared.after.version.facts[function].imbalances.iter().filter(move |own| !known.contains(&key(own)))
}

/// Whether nothing makes up for an imbalance: no other path, no guard object and no caller.
fn is_certain(compared: &Compared<'_>, function: FunctionId, fault: &Imbalance) -> bool {
    let (after, mutex) = (&compared.after.version, compared.guards.name(&fault.mutex));
    let (facts, own) = (&after.facts[function], &after.code.functions[function]);
    // A lock and its unlock under conditions that the analysis cannot match give both kinds.
    let is_opposite = |other: &Imbalance| other.is_held != fault.is_held && compared.guards.name(&other.mutex) == mutex;
    let registers = Registers::of(&after.code, own);
    let is_by_guard = |site: &Site| match &own.outline.blocks[site.place.0 as usize].operations[site.place.1].0 {
        Operation::Call { callee, arguments, .. } => {
            let callee = registers.symbol(*callee).and_then(|symbol| after.code.function(symbol));
            callee.is_some_and(|callee| !after.code.functions[callee].is_project)
                && arguments.first().is_some_and(|&object| matches!(registers.definition(object), Some(Operation::Local(_))))
        }
        _ => false,
    };
    let takes = |site: &&Site| site.acquires().is_some_and(|hold| compared.guards.name(&hold.mutex) == mutex);
    let mut locks = facts.sites.iter().filter(takes).peekable();
    let is_guarded = fault.is_held && locks.peek().is_some() && locks.all(is_by_guard);
    // A caller that the patch leaves alone makes up for nothing, unless another of its callees has changed to match.
    let has_counterpart = compared.after.edited.iter().flat_map(|&own| new_imbalances(compared, own)).any(is_opposite);
    let makes_up = |&caller: &FunctionId| {
        let mut new = new_imbalances(compared, caller);
        (has_counterpart || compared.after.edited.contains(&caller))
            && if facts.is_followed_wrapper() { new.next().is_none() } else { new.any(|other| other.is_held != fault.is_held) }
    };
    let callers = &after.callers[function];
    let is_handed_over = !callers.is_empty() && callers.iter().all(makes_up);
    // On the path that skips an optional lock, the analysis may lose the test that skips its unlock.
    let is_skipped = !fault.is_held && mutex.as_ref().is_some_and(|own| compared.before.version.is_optional(&compared.guards, own));
    !is_guarded && !is_skipped && !is_handed_over && !facts.imbalances.iter().any(is_opposite) && is_seen_whole(compared, function, fault)
}

/// Whether an imbalance arises in edited code, and no callee that is edited, or left unfollowed in either build, can account for it.
fn is_seen_whole(compared: &Compared<'_>, function: FunctionId, fault: &Imbalance) -> bool {
    let (before, after, mutex) = (&compared.before.version, &compared.after.version, compared.guards.name(&fault.mutex));
    let may_be_it = |other: &Imbalance| mutex.is_none() || compared.guards.name(&other.mutex).is_none_or(|own| Some(own) == mutex);
    let accounts_for_it = |&callee: &FunctionId| {
        let is_followed = after.facts[callee].is_followed_wrapper();
        let mut own = after.facts[callee].imbalances.iter().filter(|own| may_be_it(own));
        let old = compared.earlier(callee).map(|own| &before.facts[own]).filter(|old| old.is_followed_wrapper() != is_followed);
        old.is_some_and(|old| old.imbalances.iter().any(may_be_it))
            || ((!is_followed || compared.after.edited.contains(&callee)) && own.any(|own| own.is_held != fault.is_held))
    };
    compared.after.edited.iter().flat_map(|&own| new_imbalances(compared, own)).any(may_be_it)
        && !after.facts[function].callees.iter().any(accounts_for_it)
}

/// A lock or unlock of the patch whose effect is not known.
pub(super) fn unresolved(compared: &Compared<'_>) -> Option<Finding> {
    let (before, after) = (&compared.before, &compared.after);
    gravest(after.edited.iter().filter_map(|&function| {
        let (earlier, version) = (compared.earlier(function), &after.version);
        let name = version.code.functions[function].name();
        let line = after.changed_lines(function).next().or(version.code.functions[function].outline.lines.first().copied())?;
        let refusal = |message: String, line| Refusal::new(Rule::NotJudged, message).at(vec![version.line(function, line)]);
        if let Some(line) = opaque_lock(after, function).or_else(|| opaque_lock(before, earlier?).map(|_| line)) {
            return Some(Finding::Unresolved(refusal(
                format!("changes how {name} locks through a pointer whose target is not known"),
                line,
            )));
        }
        let is_new_guard = |(effect, line): &(Effect, u32)| {
            matches!(effect, Effect::Guard(_)) && after.is_changed(&version.code.functions[function], *line)
        };
        let (_, line) = version.facts[function].is_cut.then(|| effects(version, function))?.into_iter().find(is_new_guard)?;
        let refusal = refusal(format!("changes the locking in {name}, which has too many locksets to analyze"), line);
        Some(if earlier.is_some_and(|own| before.version.facts[own].is_cut) {
            Finding::Suspicion(refusal)
        } else {
            Finding::Unresolved(refusal)
        })
    }))
}

/// A changed line that hands a mutex to an unknown function, or calls one of several that lock or unlock.
fn opaque_lock(build: &Build<'_>, function: FunctionId) -> Option<u32> {
    let (version, facts) = (&build.version, &build.version.facts[function]);
    let is_changed = |frame: &&Frame| build.is_changed(&version.code.functions[function], frame.position[0]);
    let handed = facts.handed.iter().filter(|(frame, at)| is_changed(&frame) && version.is_mutex(at)).map(|(frame, _)| frame);
    let locks = |callee: FunctionId| {
        version.is_taken(callee) && version.facts[callee].is_thin_wrapper() && !version.facts[callee].imbalances.is_empty()
    };
    let chosen = facts.sites.iter().filter(|site| matches!(site.act, Act::Call { function, .. } if locks(function)));
    handed.chain(chosen.map(|site| &site.stack[0]).filter(is_changed)).map(|frame| frame.position[0]).next()
}
