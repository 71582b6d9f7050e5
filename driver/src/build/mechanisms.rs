//! Which of a plan's locks can be atomic instructions. Inference proposes them by their shape; only the passes see the data flow.

use capture::cache::Cache;
use model::hardening::{Hardening, Mechanism};
use model::pass::Unlowered;

use super::{units, variant};
use crate::base::error::Failure;
use crate::project::linked::Linked;

/// Makes an ordinary lock of each atomic one that some module cannot lower.
pub(crate) fn settle_mechanisms(linked: &Linked, plan: &mut Hardening, cache: &Cache) -> Result<(), Failure> {
    for lock in unlowered(linked, plan, cache)?.into_keys() {
        plan.terms.entry(lock).or_default().mechanism = Mechanism::Lock;
    }
    Ok(())
}

/// Refuses a plan, read from the file `name`, with an atomic lock that cannot be lowered.
pub(crate) fn refuse_unlowered(linked: &Linked, plan: &Hardening, cache: &Cache, name: &str) -> Result<(), Failure> {
    unlowered(linked, plan, cache)?.pop_first().map_or(Ok(()), |(lock, why)| {
        let next = "remove its line 'mechanism = \"atomic\"' to make it an ordinary lock";
        Err(Failure::usage(format!("{name}: {lock} cannot be an atomic instruction: {why}"), next))
    })
}

fn unlowered(linked: &Linked, plan: &Hardening, cache: &Cache) -> Result<Unlowered, Failure> {
    let mut atomic = plan.clone();
    atomic.locks.retain(|lock| lock.enabled && plan.mechanism(lock.id) == Mechanism::Atomic);
    if atomic.locks.is_empty() {
        return Ok(Unlowered::new());
    }
    (atomic.blocking, atomic.endings) = Default::default();
    units::unlowered(&variant::planned_units(&linked.capture, &atomic, cache)?, &atomic)
}
