//! Says where logged collisions lie, and states one that promoted precautions leave open as a recording would, like a reported race.

use model::collision::Collision;
use model::ids::{FunctionId, NodeId};
use model::observation::{Observations, Observed};
use model::operation::entry_of;
use model::program::Program;

use super::reported;
use crate::decide::{Target, with_locks};
use crate::locks::promote::Located;
use crate::observed::code::Code;
use crate::options::Options;

/// A collision in a program.
#[derive(Clone, Debug)]
pub struct Examined {
    pub collision: Collision,
    /// That of its access: `file:line (function)`.
    pub place: String,
    /// The function that held the lock, as a rule names it.
    pub region: String,
    /// Likewise its data, if that is a global or a field.
    pub variable: Option<String>,
    pub is_ignored: bool,
    /// Its race, if it needs a repair of its own.
    pub open: Option<Observed>,
}

/// Those of the target's collisions whose functions the program has.
#[must_use]
pub fn examine(program: &Program, observations: &Observations, options: &Options, target: Target<'_>) -> Vec<Examined> {
    with_locks(program, observations, (options, target), &|_| (), |_, context, selection, _| {
        let (code, readable) = (&context.code, options.rules.readable);
        let examined = |one: &Located| Examined {
            collision: one.collision,
            place: one.accesses.first().map(|&access| readable(&code.text(access))).unwrap_or_default(),
            region: readable(&code.program.function(one.region).name),
            variable: one.variable.clone(),
            is_ignored: one.is_ignored,
            open: one.is_open.then(|| stated(code, one)),
        };
        selection.collisions.iter().map(examined).collect()
    })
}

/// An access without a mutex counts as racing with itself, which brings in all users of its data. One with a mutex races with the writers.
fn stated(code: &Code<'_>, one: &Located) -> Observed {
    let others = if one.is_locked && !one.writers.is_empty() { &one.writers } else { &one.accesses };
    let mut observed = reported::add(
        code,
        Observed::default(),
        [&one.accesses, others].map(|own| vec![Vec::from_iter(own.iter().copied())]).each_ref().map(|own| (own, true)),
    );
    let entry = |function| entry_of(code.program.function(function).key);
    for &point @ (function, node) in one.leading.union(others) {
        let Some(site) = code.node(point).site else { continue };
        let leads = |callee: &&FunctionId| one.leading.range((**callee, NodeId(0))..).next().is_some_and(|inner| inner.0 == **callee);
        observed.calls.extend(code.calls.callees_at(function, node).iter().filter(leads).map(|&callee| ((site, entry(callee)), 1)));
    }
    reported::ran(code, &mut observed, one.leading.union(others).copied());
    observed
}
