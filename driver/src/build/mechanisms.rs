//! Checks that each lock of a plan can be implemented as proposed, for example as one atomic instruction. Inference proposes that from the
//! shape of the code alone; only the LLVM passes see types and data flow.

use capture::cache::Cache;
use inference::decide::Sought;
use model::hardening::{HARDENING_SCHEMA, Hardening, Mechanism};
use model::ids::LockId;
use model::pair::Rw;
use model::pass::Unlowered;
use model::repair::{Lock, LockedAccess};

use super::{units, variant};
use crate::base::error::Failure;
use crate::project::linked::Linked;

/// Makes an ordinary lock of each atomic one that some module cannot lower.
pub(crate) fn settle_mechanisms(linked: &Linked, plan: &mut Hardening, cache: &Cache) -> Result<(), Failure> {
    for lock in unlowered(linked, plan, cache, |lock| plan.mechanism(lock) != Mechanism::Lock)?.into_keys() {
        let terms = plan.terms.entry(lock).or_default();
        (terms.mechanism, terms.copied) = Default::default();
    }
    Ok(())
}

/// Whether each address can be computed at its node. The passes are shown a plan with one lock for each.
pub(crate) fn locate(linked: &Linked, sought: &[Sought], cache: &Cache) -> Result<Vec<bool>, Failure> {
    let mut plan = Hardening::default();
    plan.schema = HARDENING_SCHEMA;
    for (id, one) in (0..).map(LockId::new).zip(sought) {
        let accesses = vec![LockedAccess { function: one.function, node: one.node, rw: Rw::Write }];
        plan.locks.push(Lock { accesses, ..Lock::empty(id, one.by) });
        plan.terms.entry(id).or_default().address = Some(one.address.clone());
    }
    let failed = unlowered(linked, &plan, cache, |_| true)?;
    Ok(plan.locks.iter().map(|lock| !failed.contains_key(&lock.id)).collect())
}

/// Refuses a plan, read from the file `name`, with a lock that cannot have its mechanism.
pub(crate) fn refuse_unlowered(linked: &Linked, plan: &Hardening, cache: &Cache, name: &str) -> Result<(), Failure> {
    let is_lock_free = |lock| plan.mechanism(lock) != Mechanism::Lock;
    let Some((lock, why)) = unlowered(linked, plan, cache, |lock| is_lock_free(lock) || plan.address(lock).is_some())?.pop_first() else {
        return Ok(());
    };
    Err(if is_lock_free(lock) {
        let (word, wish) =
            if plan.mechanism(lock) == Mechanism::Atomic { ("atomic", "be an atomic instruction") } else { ("copies", "use copies") };
        let next = format!("remove its line 'mechanism = \"{word}\"' to make it an ordinary lock");
        Failure::usage(format!("{name}: {lock} cannot {wish}: {why}"), next)
    } else {
        Failure::usage(format!("{name}: {lock} cannot take its address: {why}"), "restore its `address`, or remove that access")
    })
}

fn unlowered(linked: &Linked, plan: &Hardening, cache: &Cache, is_meant: impl Fn(LockId) -> bool) -> Result<Unlowered, Failure> {
    let mut meant = plan.clone();
    meant.locks.retain(|lock| lock.enabled && is_meant(lock.id));
    if meant.locks.is_empty() {
        return Ok(Unlowered::new());
    }
    (meant.blocking, meant.endings) = Default::default();
    let planned = variant::planned_units(&linked.capture, &meant, cache)?;
    let mut found = units::unlowered(&planned, &meant)?;
    let modules = std::cell::LazyCell::new(|| units::extract(&planned, cache));
    for (lock, name) in meant.locks.iter().flat_map(|lock| meant.copied(lock.id).iter().map(|name| (lock.id, name))) {
        if modules.as_ref().map_err(Clone::clone)?.iter().all(|module| name.split_once('@').is_none_or(|(_, source)| source != module.name))
        {
            found.insert(lock, format!("{name} is not a static variable of this file"));
        }
    }
    Ok(found)
}
