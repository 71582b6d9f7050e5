//! Module-wide escape analysis. Accesses to provably thread-private memory need no hooks. That covers locals that are passed only to known
//! functions which do not capture them, and the targets of parameters to which all callers pass such memory.
//!
//! The access keeps its node, since node numbers must depend on one body only; its site is just never reported.
//!
//! There are two fixpoints. *Escape* propagates from pointers that reach unknown code, through the parameters that they are passed to.
//! *Privacy of parameters* starts with all parameters of local functions that are only called directly, and shrinks. It is sound by
//! induction on call depth: the outermost caller passes one of its own locals.

use std::collections::{HashMap, HashSet};

use crate::extract::{Act, Body, Target};
use crate::graph::closure;
use crate::llvm::{Function, Opcode, Value, ValueKind};

/// The addresses of accesses and ranges of these bodies that point into such memory.
pub(crate) fn private_addresses<'m>(bodies: &[Body<'m>]) -> HashSet<Value<'m>> {
    let mut private = kept(bodies);
    private.extend(private_parameters(bodies, &private));
    let addresses = bodies.iter().flat_map(|body| &body.points).flat_map(|point| point.act.addresses());
    addresses.filter(|address| address.underlying_objects().iter().all(|object| is_private(*object, &private))).collect()
}

/// What counts as private: the objects found here, and what is no object at all.
fn is_private<'m>(object: Value<'m>, private: &HashSet<Value<'m>>) -> bool {
    use ValueKind::{LLVMConstantPointerNullValueKind, LLVMPoisonValueKind, LLVMUndefValueValueKind};
    private.contains(&object)
        || (object.is_thread_local() && !object.is_handed_on())
        || matches!(object.kind(), LLVMConstantPointerNullValueKind | LLVMPoisonValueKind | LLVMUndefValueValueKind)
}

/// Locals and copied parameters that no other thread can come to know.
fn kept<'m>(bodies: &[Body<'m>]) -> HashSet<Value<'m>> {
    let mut objects: HashSet<Value<'m>> = HashSet::new();
    let mut holders: HashMap<Value<'m>, Vec<Value<'m>>> = HashMap::new();
    let mut escaping: Vec<Value<'m>> = Vec::new();
    let mut known: HashSet<Value<'m>> = HashSet::new();
    for body in bodies {
        let parameters = body.function.parameters().into_iter().filter(|parameter| parameter.ty().is_plain_pointer());
        let locals = body.function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMAlloca).map(Value::from);
        let on_heap = body.function.is_coroutine();
        for pointer in parameters.chain(locals) {
            known.insert(pointer);
            if on_heap {
                escaping.push(pointer);
            }
            if pointer.kind() == ValueKind::LLVMInstructionValueKind || pointer.is_copied_parameter() {
                objects.insert(pointer);
            }
            match pointer.handed_to() {
                Some(parameters) => parameters.into_iter().for_each(|parameter| holders.entry(parameter).or_default().push(pointer)),
                None => escaping.push(pointer),
            }
        }
    }
    // A pointer handed to a parameter that was not looked at (of another type) is not followed.
    escaping.extend(holders.iter().filter(|(parameter, _)| !known.contains(parameter)).flat_map(|(_, pointers)| pointers));
    &objects - &closure(escaping, &holders)
}

/// Parameters of local functions to which every caller hands private memory.
fn private_parameters<'m>(bodies: &[Body<'m>], kept: &HashSet<Value<'m>>) -> HashSet<Value<'m>> {
    let mut private = kept.clone();
    let mut candidates: HashMap<Function<'m>, Vec<Value<'m>>> = HashMap::new();
    for body in bodies.iter().filter(|body| Value::from(body.function).is_local() && body.function.is_only_called()) {
        let parameters = body.function.parameters();
        private.extend(parameters.iter().filter(|parameter| parameter.ty().is_plain_pointer()));
        candidates.insert(body.function, parameters);
    }
    // Each parameter with the objects that one call hands it; `None` where a call hands it nothing.
    let mut handed: Vec<(Value<'m>, Option<Vec<Value<'m>>>)> = Vec::new();
    for point in bodies.iter().flat_map(|body| &body.points) {
        let Act::Call(call) = &point.act else { continue };
        let Target::Defined(callee) = call.target else { continue };
        for (index, parameter) in candidates.get(&callee).into_iter().flatten().enumerate() {
            if private.contains(parameter) {
                let argument = u8::try_from(index).ok().and_then(|index| call.instruction.argument(index));
                handed.push((*parameter, argument.map(Value::underlying_objects)));
            }
        }
    }
    let mut changed = true;
    while changed {
        changed = false;
        for (parameter, objects) in &handed {
            let holds = objects.as_ref().is_some_and(|objects| objects.iter().all(|object| is_private(*object, &private)));
            if !holds && private.remove(parameter) {
                changed = true;
            }
        }
    }
    private
}
