//! Puts each hook of a lock behind a test of the lock's switch (`model::budget`), so that a lock that is paused or off calls nothing.
//!
//! A switch may change while its lock is held. So each stack frame has a local per lock that says whether it holds the lock, and under
//! which *label*: the number by which the plan matches a release to an acquire. LLVM mostly folds these locals away.
//!
//! | hook | is called if |
//! |---|---|
//! | acquire, `scope_open` | the lock is on. If not, a hold that the frame has is released: the plan would release it by the new label |
//! | release, `scope_close`, degrade | the frame's hold has that label |
//! | `scope_lock`, `scope_pin`, `scope_take` | the lock is on |
//! | glance | the lock is on, or the frame has a hold |
//! | touch | the lock wants its uses reported |
//! | unwind | the frame has any hold; always in a caller of `setjmp`, since a jump may bring back older values of the locals |
//!
//! A precaution with a known fault that is not on first calls `arrive`, unless it knows the thread.
//!
//! The scopes of a repair that joins critical sections open and close without a test, so that `merge` can follow them. The runtime tests the switch.

use std::collections::{BTreeMap, HashMap};

use model::abi::{self, Hook};
use model::budget::{ARRIVE, METERED, Pending, SWITCHES, TABLE, TOUCH, wants_uses};
use model::ids::{FunctionKey, LockId};
use model::plan::{Class, PLAN_SCHEMA, Plan};

use super::apply::PlannedBody;
use super::meetings::{expects_newcomers, known_byte, known_threads, place_of};
use super::table::{address_of, count, joins_sections};
use crate::instrument::Declared;
use crate::llvm::{Builder, Function, Instruction, Module, Odds, Opcode, Ordering, Value};

/// What a hook counts for the inliner: it makes up for its test, so that a function is inlined about where the original was.
pub(super) const INLINE_COST: i32 = -15;

/// Whether a plan's hardened build has switches. Plans of earlier schemas apply as they always did.
pub(crate) fn has_switches(plan: &Plan) -> bool {
    plan.schema >= PLAN_SCHEMA || plan.of_class(Class::Precaution).next().is_some()
}

/// One lock in one function.
#[derive(Clone, Copy)]
struct Switched<'a, 'm> {
    id: LockId,
    class: Class,
    plan: &'a Plan,
    /// A local: the label of the frame's hold plus one, or 0.
    held: Value<'m>,
    /// Where the table has the threads that it knows in this function.
    known: Option<usize>,
    builder: &'a Builder<'m>,
}

/// Adds the tests to a function. Comes after all hooks are in it.
pub(crate) fn add_switches<'m>(module: Module<'m>, (key, function): (FunctionKey, Function<'m>), planned: &PlannedBody, plan: &Plan) {
    let calls: Vec<Instruction<'m>> = function.instructions().filter(|one| one.opcode() == Opcode::LLVMCall).collect();
    let builder = &Builder::new(module, function);
    let (Some(first), Some(start)) = (function.instructions().next(), function.start()) else {
        return;
    };
    let (mut locks, known) = (BTreeMap::new(), BTreeMap::from_iter(known_threads(plan)));
    for id in planned.locks() {
        builder.before(first);
        let held = builder.alloca(module.integer(64));
        builder.before(start);
        builder.store(builder.u64(0), held);
        let known = known.get(&id).filter(|_| plan.lock(id).is_some_and(expects_newcomers)).map(|&place| place_of(key, place));
        locks.insert(id, Switched { id, class: plan.class(id), plan, held, known, builder });
    }
    let by_address: HashMap<Value<'m>, _> = locks.values().map(|lock| (address_of(module, lock.id), *lock)).collect();
    let hook_of = |call: Instruction<'m>| {
        Some(call.called().name()).and_then(|name| abi::HOOKS.iter().chain([&TOUCH]).find(|hook| hook.name == name))
    };
    let mut hooks: Vec<_> = calls.into_iter().filter_map(|call| Some((call, *hook_of(call)?))).collect();
    // A glance finds its other half in its own block, so it comes before that is split.
    hooks.sort_by_key(|&(_, hook)| hook != abi::LOCK_GLANCE);
    let may_jump_back = function.calls_returning_twice();
    for (call, hook) in hooks.into_iter().filter(|&(_, hook)| !may_jump_back || hook != abi::LOCK_UNWIND) {
        builder.before(call);
        call.set_inline_cost(module, INLINE_COST);
        if hook == abi::LOCK_UNWIND {
            let any = locks.values().map(|lock| lock.is_held()).reduce(|any, held| builder.or(any, held));
            any.into_iter().for_each(|any| call.only_if(call, any, Odds::Unknown));
        } else if let Some(lock) = call.argument(0).and_then(|address| by_address.get(&address)) {
            lock.guard(call, hook);
        }
    }
}

/// Builds the test of a lock's switch.
pub(super) fn is_on<'m>(module: Module<'m>, builder: &Builder<'m>, lock: LockId) -> Value<'m> {
    builder.equals(load(builder, byte(module, SWITCHES + lock.index())), module.zero(module.integer(8)))
}

/// Notes before an instruction that a repair has done something. Only the first time writes, so the line stays shared.
pub(super) fn clear<'m>(builder: &Builder<'m>, before: Instruction<'m>, plan: &Plan, what: (LockId, Pending)) {
    let (module, place) = (builder.module, what.1.place(what.0.index(), count(plan) as usize));
    builder.before(before);
    let is_pending = builder.is_not_null(load(builder, byte(module, place)));
    builder.store(module.zero(module.integer(8)), byte(module, place));
    let store = before.previous().expect("it was just built");
    store.set_ordering(Ordering::LLVMAtomicOrderingUnordered);
    store.only_if(store, is_pending, Odds::Rarely);
    builder.before(before);
}

fn load<'m>(builder: &Builder<'m>, address: Value<'m>) -> Value<'m> {
    let load = builder.load(builder.module.integer(8), address);
    load.set_ordering(Ordering::LLVMAtomicOrderingUnordered);
    load.into()
}

pub(super) fn byte(module: Module<'_>, place: usize) -> Value<'_> {
    let table = module.global(TABLE, module.array(module.integer(8), 0));
    module.hide(table);
    module.constant_address(table, place as u64)
}

impl<'m> Switched<'_, 'm> {
    fn guard(self, call: Instruction<'m>, hook: Hook) {
        if self.class == Class::Repair && [abi::LOCK_ACQUIRE, abi::LOCK_GLANCE, abi::SCOPE_OPEN].contains(&hook) {
            clear(self.builder, call, self.plan, (self.id, Pending::Entry));
        }
        let joins = self.plan.locks.iter().any(|lock| lock.id == self.id && joins_sections(lock));
        match hook {
            abi::SCOPE_OPEN if joins => _ = self.note(call, self.mark(call, 2)),
            abi::SCOPE_CLOSE if joins => {}
            abi::LOCK_ACQUIRE => self.acquire(call, abi::LOCK_RELEASE),
            abi::SCOPE_OPEN => self.acquire(call, abi::SCOPE_CLOSE),
            abi::LOCK_RELEASE | abi::SCOPE_CLOSE => {
                let is_mine = self.builder.equals(self.held(), self.mark(call, 1));
                call.only_if(self.note(call, self.builder.u64(0)), is_mine, self.odds());
            }
            abi::LOCK_DEGRADE | abi::LOCK_DEGRADE_TO_UPDATE => {
                call.only_if(call, self.builder.equals(self.held(), self.mark(call, 1)), self.odds());
            }
            abi::SCOPE_LOCK | abi::SCOPE_PIN | abi::SCOPE_TAKE => call.only_if(call, self.is_on(), self.odds()),
            abi::LOCK_GLANCE => self.glance(call),
            TOUCH => {
                let wanted = load(self.builder, byte(self.builder.module, wants_uses(self.id.index(), count(self.plan) as usize)));
                call.only_if(call, self.builder.is_not_null(wanted), Odds::Rarely);
            }
            _ => return,
        }
        call.redirect(Declared::new(self.builder.module).hook(&self.variant(hook)));
    }

    /// Before an acquire: tells the lock of a thread that it does not know, unless it is on.
    fn arrive(self, acquire: Instruction<'m>, place: usize) {
        let (builder, module) = (self.builder, self.builder.module);
        let is_off = builder.not(self.is_on());
        let last = acquire.previous().expect("the test was just built");
        let known = known_byte(builder, place);
        let is_new = builder.equals(load(builder, known), module.zero(module.integer(8)));
        let call = builder.hook(&ARRIVE, &[address_of(module, self.id), known]).as_instruction().expect("a call is an instruction");
        call.set_inline_cost(module, INLINE_COST);
        last.next().expect("more was built").only_if(call, is_off, Odds::Unknown);
        call.only_if(call, is_new, Odds::Rarely);
        builder.before(acquire);
    }

    fn acquire(self, call: Instruction<'m>, release: Hook) {
        let builder = self.builder;
        let (Some(lock), Some(frame)) = (call.argument(0), call.argument(3)) else { return };
        self.known.into_iter().for_each(|place| self.arrive(call, place));
        let (is_on, no) = (self.is_on(), builder.module.zero(builder.module.integer(1)));
        let is_left = builder.select(is_on, no, self.is_held());
        let label = builder.resize(builder.add(self.held(), builder.u64(u64::MAX)), builder.module.integer(32));
        if let Some(release) = builder.hook(&release, &[lock, label, frame]).as_instruction() {
            release.set_inline_cost(builder.module, INLINE_COST);
            release.only_if(self.note(release, builder.u64(0)), is_left, Odds::Rarely);
        }
        call.only_if(self.note(call, self.mark(call, 2)), is_on, self.odds());
    }

    /// The check behind the load runs from a fence to the condition of the block's branch (`Builder::read_at_a_glance`).
    fn glance(self, call: Instruction<'m>) {
        let fence = std::iter::successors(call.next(), |one| one.next()).find(|one| one.opcode() == Opcode::LLVMFence);
        let (Some(fence), Some(failed)) = (fence, call.block().terminator().and_then(Instruction::previous)) else { return };
        let is_needed = self.builder.or(self.is_on(), self.is_held());
        call.only_if(call, is_needed, self.odds());
        fence.only_if(failed, is_needed, self.odds());
    }

    fn is_on(self) -> Value<'m> {
        is_on(self.builder.module, self.builder, self.id)
    }

    fn held(self) -> Value<'m> {
        self.builder.load(self.builder.module.integer(64), self.held).into()
    }

    fn is_held(self) -> Value<'m> {
        self.builder.is_not_null(self.held())
    }

    /// What the local holds for the label in this argument of a call.
    fn mark(self, call: Instruction<'m>, argument: u8) -> Value<'m> {
        let label = call.argument(argument).and_then(Value::as_integer).expect("a hook's label is a constant");
        self.builder.u64((label.cast_unsigned() & u64::from(u32::MAX)) + 1)
    }

    /// Sets the local behind a call, and returns the store.
    fn note(self, call: Instruction<'m>, mark: Value<'m>) -> Instruction<'m> {
        let behind = || call.next().expect("a call does not end its block");
        self.builder.before(behind());
        self.builder.store(mark, self.held);
        behind()
    }

    /// Where a precaution's test is hot, the precaution is paused.
    fn odds(self) -> Odds {
        if self.class == Class::Precaution { Odds::Rarely } else { Odds::Unknown }
    }

    fn variant(self, hook: Hook) -> Hook {
        METERED.iter().find(|(plain, _)| *plain == hook && self.class == Class::Precaution).map_or(hook, |&(_, metered)| metered)
    }
}
