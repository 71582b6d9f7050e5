//! Checks that each lock of a plan can be implemented as proposed, for example as one atomic instruction. Inference proposes that from the
//! shape of the code and from runs. A mechanism that is no lock needs two proofs: that of the LLVM passes, which see types and data flow, and
//! that of the checker.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use capture::cache::Cache;
use inference::decide::{Sought, without_addresses};
use model::certificate::Certificate;
use model::ids::LockId;
use model::pair::Rw;
use model::pass::Unlowered;
use model::plan::{Lock, LockedAccess, Mechanism, PLAN_SCHEMA, Plan};
use model::program::Program;

use super::extracted::extracted;
use super::witnessed::users;
use super::{units, variant};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::project::Project;
use crate::project::linked::Linked;

/// Makes an ordinary lock of each one whose mechanism `is_meant` and has no proof. Returns those, with the reasons.
pub(crate) fn settle_mechanisms(
    (linked, program): (&Linked, &Program),
    plan: &mut Plan,
    cache: &Cache,
    is_meant: impl Fn(Mechanism) -> bool,
) -> Result<Unlowered, Failure> {
    let failed = unproven((linked, program), plan, cache, |lock| is_meant(plan.mechanism(lock)))?;
    for &lock in failed.keys() {
        let lock = &mut plan.locks[lock.index()];
        (lock.mechanism, lock.copied) = Default::default();
    }
    Ok(failed)
}

/// The same for the copies of a plan that was read from `name`, with a warning for each. Release 0.6.0 stored copies without a proof.
pub(crate) fn settle_copies(
    (linked, program): (&Linked, &Program),
    plan: &mut Plan,
    cache: &Cache,
    (name, observer): (&str, Observer<'_>),
) -> Result<(), Failure> {
    for lock in plan.locks.iter().filter(|lock| lock.enabled) {
        if let Some(variable) = lock.copies().iter().find(|variable| users(program, variable).next().is_none()) {
            let what = format!("{name}: {} cannot use copies: {variable} is not a static variable of this file", lock.id);
            return Err(Failure::usage(what, "remove its line 'mechanism = \"copies\"' to make it an ordinary lock"));
        }
    }
    for (lock, why) in settle_mechanisms((linked, program), plan, cache, |mechanism| mechanism == Mechanism::Copies)? {
        observer(Event::Warning(&format!("{name}: {lock} is a lock, since copies are not proven safe: {}", readable(&why))));
    }
    Ok(())
}

/// What the passes have said of the addresses in one file. They read a whole unit for an answer, and inference repeats its questions.
#[derive(Default)]
pub(crate) struct Addresses(Mutex<BTreeMap<Sought, bool>>);

impl Addresses {
    /// Whether each address can be computed at its node. The passes are shown a plan with one lock for each new question.
    pub(crate) fn locate(&self, linked: &Linked, sought: &[Sought], cache: &Cache) -> Result<Vec<bool>, Failure> {
        let (mut known, mut plan) =
            (self.0.lock().unwrap_or_else(PoisonError::into_inner), Plan { schema: PLAN_SCHEMA, ..Plan::default() });
        let new = Vec::from_iter((0..).map(LockId::new).zip(sought.iter().filter(|one| !known.contains_key(one))));
        for &(id, one) in &new {
            let accesses = vec![LockedAccess { function: one.function, node: one.node, rw: Rw::Write }];
            plan.locks.push(Lock { accesses, address: Some(one.address.clone()), ..Lock::empty(id, one.by) });
        }
        let failed = unlowered(linked, &plan, cache)?;
        known.extend(new.into_iter().map(|(id, one)| (one.clone(), !failed.contains_key(&id))));
        Ok(sought.iter().map(|one| known[one]).collect())
    }
}

/// Makes an injected lock of each one whose address the passes refuse, in a plan that was read from `name`, with a warning for each.
/// Earlier releases took mutexes that were not proven alive. Returns the new certificate if the plan has changed.
pub(crate) fn settle_addresses(
    (project, linked): (&Project, &Linked),
    plan: &mut Plan,
    (name, observer): (&str, Observer<'_>),
) -> Result<Option<Certificate>, Failure> {
    let failed = unlowered(linked, &only(plan, |lock| plan.locks[lock.index()].address.is_some()), &project.cache())?;
    if failed.is_empty() {
        return Ok(None);
    }
    let mut program = extracted(project, std::slice::from_ref(linked), observer)?;
    let _ = program.mark_blocking(&plan.blocking);
    let (settled, certificate) = without_addresses(&program, plan, &Vec::from_iter(failed.keys().copied()));
    if let Some((lock, why)) = failed.iter().find(|(lock, _)| !certificate.checked || settled.locks[lock.index()].address.is_some()) {
        let next = "restore its `address`, remove that access, or make a new plan with 'atomfix infer'";
        return Err(Failure::usage(format!("{name}: {lock} cannot take its address: {why}"), next));
    }
    let next = if linked.capture.record.hardened.is_some() { "; the file itself still takes it, so harden it again" } else { "" };
    for (lock, why) in failed {
        let why = readable(&why);
        observer(Event::Warning(&format!("{name}: {lock} is an injected lock, since its address is not proven safe: {why}{next}")));
    }
    *plan = settled;
    Ok(Some(certificate))
}

/// Refuses a plan, read from the file `name`, with a lock that cannot be an atomic instruction.
pub(crate) fn refuse_unlowered(file: (&Linked, &Program), plan: &Plan, cache: &Cache, name: &str) -> Result<(), Failure> {
    let Some((lock, why)) = unproven(file, plan, cache, |lock| plan.mechanism(lock) == Mechanism::Atomic)?.pop_first() else {
        return Ok(());
    };
    let next = "remove its line 'mechanism = \"atomic\"' to make it an ordinary lock";
    Err(Failure::usage(format!("{name}: {lock} cannot be an atomic instruction: {why}"), next))
}

/// The locks that the checker or the passes refuse. The passes give the more exact reason.
fn unproven(
    (linked, program): (&Linked, &Program),
    plan: &Plan,
    cache: &Cache,
    is_meant: impl Fn(LockId) -> bool,
) -> Result<Unlowered, Failure> {
    let meant = only(plan, is_meant);
    Ok(inference::check::unproven(program, &meant).into_iter().chain(unlowered(linked, &meant, cache)?).collect())
}

/// A plan with only some of its locks.
fn only(plan: &Plan, is_meant: impl Fn(LockId) -> bool) -> Plan {
    let mut meant = plan.clone();
    meant.locks.retain(|lock| lock.enabled && is_meant(lock.id));
    (meant.blocking, meant.endings) = Default::default();
    meant
}

fn unlowered(linked: &Linked, plan: &Plan, cache: &Cache) -> Result<Unlowered, Failure> {
    if plan.locks.is_empty() {
        return Ok(Unlowered::new());
    }
    units::unlowered(&variant::planned_units(&linked.capture, plan, cache)?, plan, cache)
}
