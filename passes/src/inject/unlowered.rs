//! Finds the locks whose mechanism cannot be applied in a unit: an atomic instruction, copies of variables, or computing the lock's address.

use std::collections::BTreeMap;

use model::pass::Unlowered;
use model::plan::{Lock, Mechanism, Plan};

use super::address::find;
use super::atomics::Atomics;
use super::copies;
use crate::PassError;
use crate::extract;
use crate::llvm::with_module;

/// Those locks, each with the reason.
pub(crate) fn unlowered(bitcode: &[u8], plan: &Plan) -> Result<Unlowered, PassError> {
    with_module(bitcode, |module| {
        let bodies = extract::bodies(module)?;
        let by_key: BTreeMap<_, _> = bodies.iter().map(|body| (body.key, body)).collect();
        let fault = |lock: &Lock| {
            if lock.mechanism == Mechanism::Copies {
                return Some((lock.id, copies::variables(module, &bodies, lock).err()?));
            }
            let (body, why) = match lock.address.as_ref() {
                _ if lock.mechanism == Mechanism::Atomic => {
                    bodies.iter().find_map(|body| Some((body, Atomics::default().add(body, lock).err()?.to_owned())))?
                }
                address => lock.accesses.iter().find_map(|access| {
                    let body = *by_key.get(&access.function)?;
                    Some((body, find(module, body, access.node, lock.by, address?).err()?))
                })?,
            };
            Some((lock.id, format!("in {}, {why}", body.function.name())))
        };
        Ok(plan.locks.iter().filter(|lock| lock.enabled).filter_map(fault).collect())
    })
}
