//! Finds the variables that a plan copies in one module, and changes the functions that use them.

use std::collections::HashSet;

use model::plan::{Class, Key, Lock, Mechanism, Plan};

use super::proof::prove;
use crate::PassError;
use crate::extract::{Body, Places};
use crate::llvm::{Function, Module, Value};

/// Of one variable. A file reserves address space for a few hundred copies of it.
const MOST_BYTES: u64 = 4096;

/// The variables to copy, each with the functions that use it. All are proven to carry no value between calls.
#[derive(Default)]
pub(crate) struct Copies<'m>(Vec<(Value<'m>, Vec<Function<'m>>)>);

impl<'m> Copies<'m> {
    /// Comes before anything is inserted.
    pub(crate) fn of(module: Module<'m>, bodies: &[Body<'m>], plan: &Plan) -> Result<Self, PassError> {
        let mut all = Self::default();
        for lock in copying(plan) {
            let own = variables(module, bodies, lock).map_err(|why| PassError::Internal { what: format!("{}: {why}", lock.id) })?;
            all.0.extend(own.0);
        }
        Ok(all)
    }

    /// Comes after all hooks. Returns the changed functions, each once.
    pub(crate) fn apply(self, module: Module<'m>) -> Vec<Function<'m>> {
        if !self.0.is_empty() {
            module.copy_for_calls(&Vec::from_iter(self.0.iter().map(|(variable, _)| *variable)));
        }
        let mut seen = HashSet::new();
        self.0.into_iter().flat_map(|(_, functions)| functions).filter(|&function| seen.insert(function)).collect()
    }
}

fn copying(plan: &Plan) -> impl Iterator<Item = &Lock> {
    plan.locks.iter().filter(|lock| lock.enabled && lock.mechanism == Mechanism::Copies)
}

/// The locks to inject beside a plan's copies, if it has any.
pub(crate) fn beside_copies(plan: &Plan) -> Option<Plan> {
    copying(plan).next()?;
    let mut others = plan.clone();
    others.locks.retain(|lock| lock.mechanism != Mechanism::Copies);
    Some(others)
}

/// Those of a lock's variables that this module defines, or why they cannot be copied.
pub(in crate::inject) fn variables<'m>(module: Module<'m>, bodies: &[Body<'m>], lock: &Lock) -> Result<Copies<'m>, String> {
    let (names, source) = (lock.copies(), module.source_name());
    if names.is_empty() || lock.by != Key::Type || lock.class != Class::Repair {
        return Err("that needs a repair with one global lock, which lists its variables as `copied`".to_owned());
    }
    let (places, mut found) = (Places::new(module, source.clone()), Vec::new());
    for name in names.iter().filter(|name| name.split_once('@').is_none_or(|(_, own)| own == source)) {
        let (variable, ty) = module
            .globals()
            .find(|&global| places.symbol(global) == *name)
            .and_then(|variable| Some((variable, variable.copyable_bytes().and(variable.content_type())?)))
            .ok_or_else(|| format!("{name} is not a static variable, or is referenced from data"))?;
        if variable.copyable_bytes() > Some(MOST_BYTES) {
            return Err(format!("{name} takes more than {MOST_BYTES} bytes"));
        }
        found.push((variable, prove(module, bodies, variable, module.store_size(ty)).map_err(|why| format!("{name} {why}"))?));
    }
    Ok(Copies(found))
}
