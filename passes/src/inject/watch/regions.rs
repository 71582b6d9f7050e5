//! Gives a unit its watched copies, and has the regions of precautions begin and end watched calls.
//!
//! A function with such a region jumps to a copy of itself while its lock wants to watch, so its other calls pay one test. One that
//! acquires in a loop may never return, so it has the hooks itself, behind a local flag. Both first tell a paused lock that a newcomer is there.

use std::collections::{BTreeMap, HashMap, HashSet};

use model::abi::{self, Hook};
use model::budget::METERED;
use model::evidence::Evidence;
use model::ids::{FunctionKey, LockId};
use model::pair::Mode;
use model::plan::{self, Key, Plan};
use model::watch::{self, BY_OBJECT, IN_REGIONS, KNOWN, LEAVES, LISTED, SHARED, STATIC};

use super::notes::{Copies, Noting, OWN, SUFFIX, is_local};
use super::records::{is_set, is_visited, known_byte, record_of};
use super::survey::{Tag, Watched};
use crate::PassError;
use crate::extract::resolve;
use crate::inject::copyable::can_be_copied;
use crate::inject::switches::{INLINE_COST, byte, is_on};
use crate::inject::table::address_of;
use crate::instrument::Declared;
use crate::llvm::{Builder, Function, Instruction, Module, Odds, Opcode, Value};

/// A watched lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Lock {
    id: LockId,
    record: usize,
    /// The flags of `watch::BEGIN`.
    evidence: u32,
}

/// Which races promote a lock. One on other data must not, if the lock stands for no known fault or cannot prevent it.
fn evidence(plan: &Plan, plan::Lock { id, by, evidence, .. }: &plan::Lock) -> u32 {
    let kind = match by {
        Key::Object => BY_OBJECT,
        Key::Type if evidence.iter().eq([&Evidence::Break]) => IN_REGIONS,
        _ => 0,
    };
    // A container, or a buffer of the C library, is accessed only by callees.
    let listed = if evidence.contains(&Evidence::StaticState) { LISTED | STATIC } else { LISTED };
    kind | if is_visited(plan, *id) { 0 } else { listed }
}

struct Unit<'a, 'm> {
    module: Module<'m>,
    plan: &'a Plan,
    /// By their address.
    locks: HashMap<Value<'m>, Lock>,
    copies: Copies<'a, 'm>,
}

/// Does that to a hardened unit, and removes its tags. Returns how many functions it has copied or changed.
pub(crate) fn add_watches(module: Module<'_>, plan: &Plan, watched: &Watched) -> Result<usize, PassError> {
    let mut local = HashMap::new();
    for function in watched.copied.iter().filter_map(|name| module.function(name)) {
        let Some(copy) = named_copy(function) else { continue };
        if !function.has("noinline") {
            copy.remove("noinline");
        }
        local.insert(function, copy);
    }
    let export = |function, name: &str| {
        if let Some(&copy) = local.get(&function) {
            module.export_hidden(function, &format!("{name}{OWN}"));
            module.export_hidden(copy, &format!("{name}{SUFFIX}"));
        }
    };
    for symbol in module.aliases().chain(module.functions().map(Value::from)).collect::<Vec<_>>() {
        let name = symbol.name();
        resolve(symbol).as_function().filter(|_| watched.exported.contains(&name)).into_iter().for_each(|function| export(function, &name));
    }
    for (name, target) in &watched.targets {
        module.function(name).into_iter().for_each(|function| export(function, &target.symbol()));
    }
    let lock = |own @ &plan::Lock { id, .. }| {
        let lock = Lock { id, record: record_of(plan, id)?, evidence: evidence(plan, own) };
        Some((address_of(module, id), lock))
    };
    let locks = plan.watched().filter(|_| !watched.regions.is_empty()).filter_map(lock).collect();
    let unit = Unit { module, plan, locks, copies: Copies { local, imported: &watched.imported, followed: &watched.followed } };
    for copy in watched.copied.iter().filter_map(|name| unit.copies.local.get(&module.function(name)?)) {
        let noting = Noting { module, builder: &Builder::new(module, *copy), copies: &unit.copies, flag: None };
        copy.instructions().collect::<Vec<_>>().into_iter().for_each(|one| noting.report(one, Tag::take(module, one)));
    }
    watched
        .regions
        .iter()
        .filter_map(|(name, &key)| Some((module.function(name)?, key)))
        .for_each(|(function, key)| unit.add(function, key));
    module.functions().flat_map(Function::instructions).for_each(|one| _ = Tag::take(module, one));
    let changed = watched.copied.len() + watched.regions.len();
    if changed > 0 { module.verify().map(|()| changed) } else { Ok(0) }
}

/// Whether it is the program's own store or call. A loop without one only starts a check again.
fn has_effect(one: Instruction<'_>) -> bool {
    let stores = one.opcode() == Opcode::LLVMStore && Value::from(one).operand(1).is_some_and(|address| !is_local(address));
    stores || one.is_writing_call() && !one.called().name().starts_with("__atomfix_")
}

/// Whether an acquire is in read mode.
fn is_shared(acquire: Instruction<'_>) -> bool {
    acquire.argument(1).and_then(Value::as_integer).is_some_and(|mode| mode & !i64::from(abi::MODE_RESUMES) == Mode::R as i64)
}

/// An acquire has a block of its own, behind a branch on the comparison of that load.
fn load_of_switch(acquire: Instruction<'_>) -> Option<Instruction<'_>> {
    let branch = acquire.block().predecessors().first()?.terminator()?;
    Value::from(branch).operand(0)?.operand(0)?.as_instruction()
}

fn named_copy(function: Function<'_>) -> Option<Function<'_>> {
    let copy = function.copy()?;
    Value::from(copy).rename(&format!("{}.local{SUFFIX}", function.name()));
    copy.strip_promises();
    Some(copy)
}

impl<'m> Unit<'_, 'm> {
    fn add(&self, function: Function<'m>, key: FunctionKey) {
        let (module, acquires) = (self.module, self.calls(function, [abi::LOCK_ACQUIRE, abi::SCOPE_OPEN]));
        let locks: BTreeMap<LockId, Lock> = acquires.iter().map(|&(_, lock)| (lock.id, lock)).collect();
        let written: HashSet<LockId> = acquires.iter().filter(|(call, _)| !is_shared(*call)).map(|(_, lock)| lock.id).collect();
        let looping: HashSet<_> = function.loops().into_iter().filter(|all| all.iter().copied().any(has_effect)).flatten().collect();
        let repeated: Vec<_> = acquires.into_iter().filter(|(call, _)| looping.contains(call)).collect();
        let may_copy = !locks.is_empty() && repeated.is_empty() && can_be_copied(function) && !function.has("alwaysinline");
        let copy = Some(function).filter(|_| may_copy).and_then(named_copy);
        let builder = Builder::new(module, function);
        let tests: Vec<_> = repeated.iter().filter_map(|&(call, lock)| Some((load_of_switch(call)?, lock))).collect();
        self.watch_regions(copy.unwrap_or(function), key);
        let Some(start) = function.blocks().next().and_then(|entry| entry.start()) else { return };
        for (before, lock) in locks.values().map(|&lock| (start, lock)).chain(tests).filter(|(_, lock)| is_visited(self.plan, lock.id)) {
            self.visit(&builder, before, lock, key, written.contains(&lock.id));
        }
        builder.before(start);
        let wanted = locks.values().filter(|_| copy.is_some()).map(|lock| is_set(module, &builder, byte(module, lock.record)));
        if let Some((copy, is_wanted)) = copy.zip(wanted.reduce(|any, more| builder.or(any, more))) {
            start.divert(is_wanted, copy).set_inline_cost(module, INLINE_COST);
        }
    }

    /// The calls of these hooks on watched locks, metered or not.
    fn calls(&self, function: Function<'m>, hooks: [Hook; 2]) -> Vec<(Instruction<'m>, Lock)> {
        let is_one =
            |name: String| METERED.iter().any(|(plain, metered)| hooks.contains(plain) && [plain.name, metered.name].contains(&&*name));
        let calls = function.instructions().filter(|one| one.is_call() && is_one(one.called().name()));
        calls.filter_map(|call| Some((call, *self.locks.get(&call.argument(0)?)?))).collect()
    }

    fn visit(&self, builder: &Builder<'m>, before: Instruction<'m>, lock: Lock, key: FunctionKey, writes: bool) {
        let (module, declared) = (self.module, Declared::new(self.module));
        builder.before(before);
        let is_off = builder.not(is_on(module, builder, lock.id));
        let last = before.previous().expect("the test was just built");
        let known = known_byte(module, builder, lock.record + KNOWN + usize::from(key.0.to_le_bytes()[0]));
        let is_new = builder.not(is_set(module, builder, known));
        let call = builder.call(declared.hook(&watch::VISIT), &[address_of(module, lock.id), known, declared.u32(writes.into())]);
        let (first, call) = (last.next().expect("more was built"), call.as_instruction().expect("a call is an instruction"));
        call.set_inline_cost(module, INLINE_COST);
        first.only_if(call, is_off, Odds::Unknown);
        call.only_if(call, is_new, Odds::Rarely);
    }

    fn watch_regions(&self, function: Function<'m>, key: FunctionKey) {
        let (module, builder, declared) = (self.module, &Builder::new(self.module, function), Declared::new(self.module));
        let all: Vec<_> = function.instructions().collect();
        let Some(start) = function.blocks().next().and_then(|entry| entry.start()) else { return };
        let (acquires, releases) =
            (self.calls(function, [abi::LOCK_ACQUIRE, abi::SCOPE_OPEN]), self.calls(function, [abi::LOCK_RELEASE, abi::SCOPE_CLOSE]));
        // Where the function is no copy, a test at each access would slow its inner loops.
        let is_copy = function.name().contains(SUFFIX);
        let loops = function.natural_loops().into_iter().filter(|all| !is_copy && !all.iter().any(|one| one.is_call()));
        let spared: HashSet<_> = loops.flatten().filter(|one| !one.is_atomic()).collect();
        builder.before(all[0]);
        let flag = builder.alloca(module.integer(32));
        builder.before(start);
        builder.store(declared.u32(0), flag);
        let noting = Noting { module, builder, copies: &self.copies, flag: Some(flag) };
        for one in all {
            match Tag::take(module, one) {
                _ if one.is_call() && one.called().name() == abi::LOCK_UNWIND.name => noting.step(one, LEAVES),
                Some(tag) if tag.is_outside_regions_of(key) => {}
                tag => noting.report(one, tag.filter(|_| !spared.contains(&one))),
            }
        }
        // A hook's result becomes the flag, and nothing happens unless the condition holds.
        let assign = |before: Instruction<'m>, condition: Value<'m>, hook: &Hook, arguments: &[Value<'m>]| {
            let call = builder.call(declared.hook(hook), arguments);
            builder.store(call, flag);
            let (call, store) = (call.as_instruction().expect("a call is an instruction"), before.previous().expect("it was just built"));
            call.only_if(store, condition, Odds::Rarely);
        };
        for (call, lock, address, frame) in
            acquires.into_iter().filter_map(|(call, lock)| Some((call, lock, call.argument(0)?, call.argument(3)?)))
        {
            builder.before(call);
            let is_wanted = is_set(module, builder, byte(module, lock.record));
            let evidence = lock.evidence | if is_shared(call) { SHARED } else { 0 };
            assign(call, is_wanted, &watch::BEGIN, &[address, declared.u64(key.0), declared.u32(evidence), frame]);
        }
        for (call, address, frame, next) in
            releases.into_iter().filter_map(|(call, _)| Some((call, call.argument(0)?, call.argument(2)?, call.next()?)))
        {
            noting.hook(call, &watch::CLOSE, &[address, frame]);
            builder.before(next);
            noting.is_watched().into_iter().for_each(|is_watched| assign(next, is_watched, &watch::END, &[address, frame]));
        }
        for hook in [watch::BEGIN, watch::CLOSE, watch::END].into_iter().filter_map(|hook| module.function(hook.name)) {
            hook.mark_last_parameter_uncaptured(module);
        }
    }
}
