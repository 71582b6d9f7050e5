//! The gate's hooks for the memory model.
//!
//! | what | hook |
//! |---|---|
//! | atomic instruction of at most 8 bytes | `atomic` in place of `access`; the instruction gets the address that it returns |
//! | fence; `mfence` and locked assembly; an empty `asm` that clobbers memory, which on x86 acquires and releases | `fence` |
//! | call of the interface of `std::atomic` | `caller` |
//! | wider atomic, assembly that synchronizes, `membarrier`, call that may leave the program and is handed nothing | `unfollowed` |
//!
//! A fence has a hook even in a function that has no other.

use model::abi;
use model::external::handed::{Handed, handed};
use model::ids::SiteKey;
use model::memory::{Author, Kind, Operation, Order, Orders, Unfollowed};

use super::access::Bare;
use super::assembly::{self, Purpose};
use crate::extract::memory_orders::{author, author_of_access, fences};
use crate::extract::{Act, Body, CallPoint, Target, Touch};
use crate::llvm::{Builder, Instruction, Module, Opcode, Value};

const WIDEST: u32 = 8;
const SYS_MEMBARRIER: i64 = 324;

/// Adds the hook of an access in a function of this name, if the model follows it. Returns whether it does.
pub(super) fn atomic<'m>(touch: &Touch<'m>, site: SiteKey, function: &str, builder: &Builder<'m>) -> bool {
    let Some((operation, orders)) = touch.instruction.memory_orders().filter(|_| touch.is_ordered && touch.size <= WIDEST) else {
        return false;
    };
    let kind = Kind { operation, orders, author: author_of_access(author(function), touch.address), bytes: touch.size };
    builder.before(touch.instruction);
    let expected = touch.expected.map_or_else(|| builder.u64(0), |expected| builder.word(expected));
    let address = builder.hook(&abi::GATE_ATOMIC, &[touch.address, builder.u32(kind.to_abi()), expected, builder.u64(site.0)]);
    touch.instruction.set_operand(u32::from(operation == Operation::Store), address);
    true
}

/// Adds the other hooks of a body. Comes before those of its nodes.
pub(crate) fn announce_orders<'m>(module: Module<'m>, body: &Body<'m>, bare: &Bare<'_, 'm>) {
    let (builder, own) = (Builder::new(module, body.function), author(&body.function.name()));
    let hook = |at: Instruction<'m>, hook: &abi::Hook, arguments: &[Value<'m>], site: SiteKey| {
        builder.before(at);
        builder.hook(hook, &[arguments, &[builder.u64(site.0)]].concat());
    };
    let fence = |at, order, author, site| {
        let kind = Kind { operation: Operation::Fence, orders: Orders::single(order), author, bytes: 0 };
        hook(at, &abi::GATE_FENCE, &[builder.u32(kind.to_abi())], site);
    };
    let unfollowed = |at, what: Unfollowed, callee: Option<Value<'m>>, site| {
        hook(at, &abi::GATE_UNFOLLOWED, &[builder.u32(what as u32), callee.unwrap_or_else(|| module.zero(module.pointer()))], site);
    };
    fences(body).into_iter().for_each(|one| fence(one.instruction, one.orders.order, own, one.site));
    let calls = body.function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMCall);
    for call in calls
        .filter(|call| ["llvm.x86.sse2.mfence", "llvm.x86.sse2.lfence", "llvm.x86.sse.sfence"].contains(&&*call.called().name()))
        .collect::<Vec<_>>()
    {
        fence(call, Order::SeqCst, Author::Library, SiteKey(body.key.0));
    }
    for (act, site) in body.points.iter().filter_map(|point| Some((&point.act, point.site?))) {
        match act {
            Act::Access(touch) if touch.is_ordered && touch.size > WIDEST && !bare.private.contains(&touch.address) => {
                unfollowed(touch.instruction, Unfollowed::Wide, None, site);
            }
            Act::Call(call @ CallPoint { instruction, target, .. }) => match *target {
                Target::Defined(callee) if own != Author::Caller && author(&callee.name()) == Author::Caller => {
                    hook(*instruction, &abi::GATE_CALLER, &[builder.u32(own as u32)], site);
                }
                Target::Defined(callee) if callee.has("naked") => unfollowed(*instruction, Unfollowed::Assembly, None, site),
                Target::Assembly => {
                    assembly_fence(*instruction).into_iter().for_each(|order| fence(*instruction, order, Author::Library, site));
                    if matches!(assembly::purpose(*instruction), Purpose::Synchronizes | Purpose::Touches) {
                        unfollowed(*instruction, Unfollowed::Assembly, None, site);
                    }
                }
                _ => leaves(call, bare, module).into_iter().for_each(|(what, callee)| unfollowed(*instruction, what, callee, site)),
            },
            _ => {}
        }
    }
}

/// How a call may lead to code that the model cannot follow. One that is handed a pointer is known by that hook.
fn leaves<'m>(call: &CallPoint<'m>, bare: &Bare<'_, 'm>, module: Module<'m>) -> Option<(Unfollowed, Option<Value<'m>>)> {
    let is_handed_nothing = || super::handed::pointers(call, bare.own, module).is_empty();
    match call.target {
        Target::Indirect => is_handed_nothing().then(|| (Unfollowed::Indirect, Some(call.instruction.called()))),
        Target::External(_) if call.ranges.iter().any(|range| range.atomic) => Some((Unfollowed::Wide, None)),
        Target::External(callee) => {
            let name = callee.name();
            if name == "syscall" && call.instruction.argument(0).and_then(Value::as_integer) == Some(SYS_MEMBARRIER) {
                return Some((Unfollowed::Barrier, None));
            }
            let is_unknown =
                !bare.own.contains(&name) && handed(&name, callee.as_function().is_some_and(|f| f.is_of_c())) == Handed::Anything;
            (is_unknown && is_handed_nothing())
                .then(|| (Unfollowed::Named, Some(module.private_text(&format!("__atomfix_name_of_{name}"), &name))))
        }
        _ => None,
    }
}

/// The fence that assembly amounts to.
fn assembly_fence(call: Instruction<'_>) -> Option<Order> {
    let text = call.called().assembly()?.to_ascii_lowercase();
    let is_fence = |word: &str| ["mfence", "lfence", "sfence", "lock", "cpuid"].contains(&word) || word.starts_with("xchg");
    if text.split(|letter: char| !letter.is_ascii_alphanumeric()).any(is_fence) {
        return Some(Order::SeqCst);
    }
    (text.trim().is_empty() && call.called().assembly_constraints()?.contains("~{memory}")).then_some(Order::AcqRel)
}
