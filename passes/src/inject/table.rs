//! The module that defines a plan's locks: the table, their number, their names for statistics, and their switches and meters.

use std::collections::BTreeSet;

use model::abi::{LOCK_BYTES, LOCK_COUNT, LOCK_NAMES, LOCK_TABLE, SCOPE_OPEN};
use model::budget::{self, Need, Pending, Region};
use model::ids::LockId;
use model::plan::{Class, Key, Lock, Mechanism, Plan};

use super::meetings::{known_threads, regions};
use super::switches::has_switches;
use crate::PassError;
use crate::llvm::{Module, Value, with_new_module};

/// A file is marked for Intel CET only if all its objects are, even those without code.
const CET_MARKS: &str = "!llvm.module.flags = !{!0, !1}
!0 = !{i32 8, !\"cf-protection-return\", i32 1}
!1 = !{i32 8, !\"cf-protection-branch\", i32 1}";

/// Bitcode that defines `__atomfix_locks`, `__atomfix_lock_count` and `__atomfix_lock_names`. An empty plan has a table of
/// one slot and a count of zero, so that the runtime's references link. It also defines what lets precautions pause.
pub fn lock_table(plan: &Plan) -> Result<Vec<u8>, PassError> {
    table_with_scopes(plan, &plan.locks.iter().map(|lock| lock.id).collect())
}

/// The repairs of which a module opens scopes. One whose sections are all merged has none.
pub(crate) fn locks_with_scopes(module: Module<'_>, plan: &Plan) -> BTreeSet<LockId> {
    let opens = module.function(SCOPE_OPEN.name).into_iter().flat_map(|hook| Value::from(hook).users());
    let opened: Vec<_> = opens.filter_map(|call| call.operand(0)).collect();
    plan.locks.iter().map(|lock| lock.id).filter(|&lock| opened.contains(&address_of(module, lock))).collect()
}

/// As [`lock_table`], for a file in which only these repairs have scopes.
pub(crate) fn table_with_scopes(plan: &Plan, scoped: &BTreeSet<LockId>) -> Result<Vec<u8>, PassError> {
    let count = count(plan);
    with_new_module("atomfix-locks", |module| {
        let bytes = module.array(module.integer(8), u64::from(count.max(1)) * LOCK_BYTES as u64);
        let table = module.global(LOCK_TABLE, bytes);
        module.define(table, module.zero(bytes));
        module.align(table, u32::try_from(LOCK_BYTES).map_err(|_| PassError::Internal { what: "locks of 4 GiB".to_owned() })?);

        let number = module.integer(32);
        module.define(module.global(LOCK_COUNT, number), module.constant(number, count.into()));

        let name = |id| plan.lock(LockId(id)).map_or("", |lock| &lock.variable).replace('\0', "?");
        let mut names = Vec::from_iter((0..count).map(|id| module.private_text(&format!("atomfix.lock.{id}"), &name(id))));
        names.push(module.zero(module.pointer()));
        let array = module.constant_array(module.pointer(), &names);
        module.define(module.global(LOCK_NAMES, array.ty()), array);
        if has_switches(plan) {
            define_budget(module, plan, scoped, count as usize);
        }
        module.link_text(CET_MARKS)?;
        module.verify()?;
        Ok(module.bitcode())
    })
}

/// The length of the table.
pub(super) fn count(plan: &Plan) -> u32 {
    plan.locks.iter().map(|lock| lock.id.0 + 1).max().unwrap_or(0)
}

/// Whether a lock is a repair that keeps the program's mutex between critical sections.
pub(super) fn joins_sections(lock: &Lock) -> bool {
    lock.keeps_mutex() && is_injected_repair(lock)
}

fn is_injected_repair(lock: &Lock) -> bool {
    lock.enabled && !lock.operations.is_empty() && lock.class == Class::Repair && lock.mechanism == Mechanism::Lock
}

fn define_budget(module: Module<'_>, plan: &Plan, scoped: &BTreeSet<LockId>, count: usize) {
    const WORD: usize = size_of::<u64>();
    let meter = |number: usize| (budget::meters(count) + number * budget::LINE) / WORD;
    let (regions, known) = (regions(plan), Vec::from_iter(known_threads(plan)));
    let mut words = vec![0; budget::regions(count) / WORD];
    words[..3].copy_from_slice(&[1, millionths(plan.max_overhead), regions.len() as u64]);
    for Region { function, lock, label, node, writes } in regions {
        words.extend([function, u64::from(lock) | u64::from(label) << 32, u64::from(node) | u64::from(writes) << 32]);
    }
    words.resize(known.last().map_or(words.len(), |(_, place)| (place + budget::KNOWN) / WORD), 0);
    words[budget::live_bits(count) / WORD..budget::needs(count) / WORD].fill(u64::MAX);
    for lock in &plan.locks {
        let place = budget::needs(count) + lock.id.index();
        words[place / WORD] |= (need(lock, scoped) as u64) << (8 * (place % WORD));
    }
    for lock in plan.of_class(Class::Precaution) {
        words[meter(lock.id.index())] = (budget::PRECAUTION | if lock.uses.is_empty() { 0 } else { budget::LISTS_USES }).into();
    }
    known.into_iter().for_each(|(lock, place)| words[meter(lock.index())] |= (place as u64) << 32);
    for lock in plan.locks.iter().filter(|lock| is_injected_repair(lock)) {
        for what in [Pending::Entry].into_iter().chain(joins_sections(lock).then_some(Pending::Reservation)) {
            let place = what.place(lock.id.index(), count);
            words[place / WORD] |= 1 << (8 * (place % WORD));
        }
    }
    let word = module.integer(64);
    let array = module.constant_array(word, &words.into_iter().map(|value| module.constant(word, value)).collect::<Vec<_>>());
    let table = module.global(budget::TABLE, array.ty());
    module.define(table, array);
    module.align(table, u32::try_from(budget::LINE).expect("a cache line"));
    module.hide(table);
}

pub(super) fn need(lock: &Lock, scoped: &BTreeSet<LockId>) -> Need {
    let is_lock_free = lock.mechanism != Mechanism::Lock && lock.class == Class::Repair;
    let is_merged = joins_sections(lock) && !scoped.contains(&lock.id);
    match lock.by {
        _ if !lock.enabled || lock.operations.is_empty() || is_lock_free || is_merged => Need::Nothing,
        Key::Mutex => Need::Calls,
        Key::Type | Key::Object => Need::Waits,
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is not negative, and saturates to `UNLIMITED`")]
fn millionths(percent: Option<f64>) -> u64 {
    percent.filter(|&percent| percent >= 0.0).map_or(budget::DEFAULT, |percent| (percent * budget::PERCENT as f64).ceil() as u64)
}

/// The address of a lock in the table.
pub(super) fn address_of(module: Module<'_>, lock: LockId) -> Value<'_> {
    let table = module.global(LOCK_TABLE, module.array(module.integer(8), 0));
    module.constant_address(table, u64::from(lock.0) * LOCK_BYTES as u64)
}
