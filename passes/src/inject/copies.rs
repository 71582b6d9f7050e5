//! The mechanism `copies`: once two threads have run the lock's functions concurrently, each uses its own copy of some static variables.

use model::hardening::{Class, Hardening, Mechanism};
use model::repair::{Key, Lock, Repair};

use crate::PassError;
use crate::extract::{Body, Places};
use crate::llvm::{Function, Module, Value};

/// Thread-local memory is taken from each thread's stack, which may be small.
const MOST_BYTES: u64 = 4096;

fn copying(plan: &Hardening) -> impl Iterator<Item = &Lock> {
    plan.locks.iter().filter(|lock| lock.enabled && plan.mechanism(lock.id) == Mechanism::Copies)
}

/// The locks to inject beside these, if a plan has any.
pub(crate) fn beside_copies(locks: &Repair, plan: &Hardening) -> Option<Repair> {
    copying(plan).next()?;
    let mut others = locks.clone();
    others.locks.retain(|lock| plan.mechanism(lock.id) != Mechanism::Copies);
    Some(others)
}

/// Those of a lock's variables that this module defines, or why they cannot be copied.
pub(super) fn variables<'m>(module: Module<'m>, plan: &Hardening, lock: &Lock) -> Result<Vec<Value<'m>>, String> {
    let (names, source) = (plan.copied(lock.id), module.source_name());
    if names.is_empty() || lock.by != Key::Type || plan.class(lock.id) != Class::Repair {
        return Err("that needs a repair with one global lock, which lists its variables as `copied`".to_owned());
    }
    let (places, mut room, mut found) = (Places::new(module, source.clone()), MOST_BYTES, Vec::new());
    for name in names.iter().filter(|name| name.split_once('@').is_none_or(|(_, own)| own == source)) {
        let variable = module.globals().find(|&global| places.symbol(global) == *name);
        let bytes = variable
            .and_then(Value::copyable_bytes)
            .ok_or_else(|| format!("{name} is not a static variable, or is referenced from data"))?;
        room = room.checked_sub(bytes).ok_or_else(|| format!("its variables have more than {MOST_BYTES} bytes"))?;
        found.extend(variable);
    }
    Ok(found)
}

/// Comes after all hooks. Adds the changed functions to `changed`, and returns the number of changes.
pub(crate) fn add_copies<'m>(
    module: Module<'m>,
    bodies: &[Body<'m>],
    plan: &Hardening,
    changed: &mut Vec<Function<'m>>,
) -> Result<u64, PassError> {
    let mut changes = 0;
    for lock in copying(plan) {
        for variable in variables(module, plan, lock).map_err(|why| PassError::Internal { what: format!("{}: {why}", lock.id) })? {
            variable.copy_for_threads(lock.id);
            changes += 1;
        }
        for body in bodies.iter().filter(|body| lock.operations.iter().any(|operation| operation.function == body.key)) {
            body.function.detect_overlap(lock.id);
            changed.push(body.function);
            changes += 1;
        }
    }
    Ok(changes)
}
