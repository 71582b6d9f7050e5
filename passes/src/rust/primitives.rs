//! Replaces the standard library's operations on a `Mutex`, `RwLock`, `Condvar` or parker by calls of `runtime-rt/rust/src/primitives.c`.
//!
//! Their fast paths are inlined everywhere. So the atomic instruction that begins one is replaced by the call and a result that means
//! success, which makes the slow path dead code. If an atomic instruction from the primitive's source file remains, the library's
//! implementation is not the expected one.

use std::collections::HashSet;

use model::memory::Operation::{self, Compare, Load, Update};
use model::rust::PRIMITIVE;

use super::sources::{Item, is_in};
use crate::llvm::{Builder, Function, Instruction, Module, Signature, Value, inlining_chain};

/// What is lowered whole or not at all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Primitive {
    Mutex,
    RwLock,
    Condvar,
    Parker,
    /// The count of all threads' panics, which each lock reads. It only saves a look at the thread's own count.
    PanicCount,
}

impl Primitive {
    pub(super) const ALL: [Self; 5] = [Self::Mutex, Self::RwLock, Self::Condvar, Self::Parker, Self::PanicCount];

    fn file(self) -> &'static str {
        match self {
            Self::Mutex => "std/src/sys/sync/mutex/futex.rs",
            Self::RwLock => "std/src/sys/sync/rwlock/futex.rs",
            Self::Condvar => "std/src/sys/sync/condvar/futex.rs",
            Self::Parker => "std/src/sys/sync/thread_parking/futex.rs",
            Self::PanicCount => "std/src/panicking.rs",
        }
    }

    /// What becomes of an operation in each function of its file: the function of ours that is called, and the result.
    fn rules(self) -> &'static [(&'static str, Operation, Option<&'static str>, Found)] {
        use Found::{Number, Operand, Success};
        match self {
            Self::Mutex => &[
                ("lock", Compare, Some("lock"), Success),
                ("try_lock", Compare, Some("try_lock"), Success),
                ("unlock", Update, Some("unlock"), Number(1)),
            ],
            Self::RwLock => &[
                ("read", Load, None, Number(0)),
                ("read", Compare, Some("read"), Success),
                ("try_read", Load, None, Number(0)),
                ("try_read", Compare, Some("try_read"), Success),
                ("write", Compare, Some("write"), Success),
                ("try_write", Load, None, Number(0)),
                ("try_write", Compare, Some("try_write"), Success),
                ("read_unlock", Update, Some("rw_unlock"), Operand),
                ("write_unlock", Update, Some("rw_unlock"), Operand),
            ],
            Self::Parker => &[
                ("park", Update, Some("park"), Number(1)),
                ("park_timeout", Update, Some("park_timeout"), Number(1)),
                ("unpark", Update, Some("unpark"), Number(0)),
            ],
            Self::PanicCount => &[("count_is_zero", Load, None, Number(1))],
            Self::Condvar => &[],
        }
    }
}

/// What a replaced instruction seems to have found in memory.
#[derive(Clone, Copy)]
enum Found {
    Number(u64),
    /// What it subtracts, so that nothing remains.
    Operand,
    /// Zero, and so it swaps. If the call returns false: all bits set, and it does not.
    Success,
}

/// A `Condvar`'s functions are not inlined into the user's crates, so their calls are redirected. `Barrier` keeps its own to itself.
const CONDVAR: [(Item, &str); 4] = [
    (Item("std/src/sys/sync/condvar/futex.rs", "wait"), "wait"),
    (Item("std/src/sys/sync/condvar/futex.rs", "wait_timeout"), "wait_timeout"),
    (Item("std/src/sync/poison/condvar.rs", "notify_one"), "notify_one"),
    (Item("std/src/sync/poison/condvar.rs", "notify_all"), "notify_all"),
];

fn ours<'m>(module: Module<'m>, name: &str) -> Option<Function<'m>> {
    module.function(&format!("{PRIMITIVE}{name}"))
}

fn atomics(function: Function<'_>) -> impl Iterator<Item = (Instruction<'_>, Operation)> {
    let with_operation = function.instructions().filter_map(|instruction| Some((instruction, instruction.memory_orders()?.0)));
    with_operation.filter(|(_, operation)| *operation != Operation::Fence)
}

pub(super) fn lower(module: Module<'_>, primitives: &[Primitive], is_own: &dyn Fn(Function<'_>) -> bool) {
    if primitives.contains(&Primitive::Condvar) {
        let callers = module.functions().filter(|function| is_own(*function)).collect();
        for (item, to) in CONDVAR.into_iter().filter_map(|(item, name)| Some((item, ours(module, name)?))) {
            item.functions(module).into_iter().for_each(|from| redirect(from, to, &callers));
        }
    }
    for function in module.definitions() {
        for (instruction, operation) in atomics(function).collect::<Vec<_>>() {
            let chain = inlining_chain(instruction);
            let rules = primitives.iter().filter_map(|primitive| {
                let within = chain.iter().find(|position| is_in(position, primitive.file()))?;
                primitive.rules().iter().find(|rule| rule.1 == operation && Item(primitive.file(), rule.0).is(within))
            });
            for &(_, _, name, found) in rules {
                if replace(module, function, instruction, name, found).is_some() {
                    break;
                }
            }
        }
    }
}

/// Leaves the instruction alone if the call cannot be made.
fn replace<'m>(module: Module<'m>, function: Function<'m>, atomic: Instruction<'m>, name: Option<&str>, found: Found) -> Option<()> {
    let (value, builder) = (Value::from(atomic), Builder::new(module, function));
    builder.before(atomic);
    let mut success = module.constant(module.integer(1), 1);
    if let Some(name) = name {
        let callee = ours(module, name)?;
        // A time limit is the `Duration` that the enclosing function takes last.
        let (wanted, given) = (callee.parameters(), function.parameters());
        let limit = &given[given.len().checked_sub(wanted.len() - 1)?..];
        let fits = function.position().function == name && limit.iter().zip(&wanted[1..]).all(|(given, wanted)| given.ty() == wanted.ty());
        let arguments = [&[value.operand(0)?], Some(limit).filter(|limit| limit.is_empty() || fits)?].concat();
        let result = builder.call(Signature::of(callee), &arguments);
        success = if result.ty() == success.ty() { result } else { success };
    }
    atomic.give_way_to(match found {
        Found::Number(number) => module.constant(value.ty(), number),
        Found::Operand => value.operand(1)?,
        Found::Success => {
            let word = value.operand(1)?.ty();
            builder.swap_result(atomic, builder.select(success, module.zero(word), module.constant(word, u32::MAX.into())), success)
        }
    });
    Some(())
}

/// Has these functions use another one in place of `from`, if both have the same type.
pub(super) fn redirect<'m>(from: Function<'m>, to: Function<'m>, callers: &HashSet<Function<'m>>) {
    let users: Vec<Instruction<'m>> = Value::from(from).users().filter_map(Value::as_instruction).collect();
    for user in users.into_iter().filter(|user| from.function_type() == to.function_type() && callers.contains(&user.function())) {
        let places: Vec<_> = (0..).zip(user.operands()).filter(|(_, operand)| *operand == from.into()).collect();
        places.into_iter().for_each(|(index, _)| user.set_operand(index, to.into()));
    }
}

/// Those of the lowered primitives of which nothing is left.
pub(super) fn wholly_lowered(module: Module<'_>, lowered: &[Primitive], is_own: &dyn Fn(Function<'_>) -> bool) -> Vec<Primitive> {
    let mut whole = lowered.to_vec();
    for function in module.definitions() {
        let is_own_function = is_own(function);
        for (instruction, _) in atomics(function) {
            // Where the optimizer has lost the origin of an access to 32 bits, it may be any primitive's.
            let (chain, is_word) = (inlining_chain(instruction), |value: Value<'_>| value.ty().integer_bits() == Some(32));
            let is_lost = !is_own_function
                && instruction.operands().chain([instruction.into()]).any(is_word)
                && !chain.first().is_some_and(|position| is_in(position, "core/src/sync/atomic.rs"));
            let is_left = |primitive: Primitive| is_lost || chain.iter().any(|position| is_in(position, primitive.file()));
            whole.retain(|&primitive| match primitive {
                Primitive::PanicCount => true,
                Primitive::Condvar if !is_own_function => !works_on_users_condvar(function, is_own),
                _ => !is_left(primitive),
            });
        }
    }
    let has_mutex = whole.contains(&Primitive::Mutex);
    whole.retain(|primitive| has_mutex || *primitive != Primitive::Condvar);
    whole
}

/// Whether a precompiled function is one of `Condvar`'s, and is still used by the user's crates or through a pointer.
fn works_on_users_condvar(function: Function<'_>, is_own: &dyn Fn(Function<'_>) -> bool) -> bool {
    let is_users = |user: Value<'_>| user.as_instruction().is_none_or(|user| is_own(user.function()));
    function.position().file.contains("/condvar") && Value::from(function).users().any(is_users)
}
