//! Realigns the stack in functions that called nothing outside their module before hooks or locks were inserted.
//!
//! Such a function works on any stack, so hand-written assembly may call it without aligning the stack, as x264's does.
//! The runtimes need the alignment of the ABI.

use std::collections::{HashMap, HashSet};

use crate::extract::resolve;
use crate::graph::closure;
use crate::llvm::{Function, Module, Value};

/// The functions of a module that assembly may call on a misaligned stack.
pub(crate) struct Leaves<'m>(Vec<Function<'m>>);

impl<'m> Leaves<'m> {
    /// Finds them in a module that is not changed yet. C++ functions are left out: they are many, and assembly seldom names them.
    pub(crate) fn of(module: Module<'m>) -> Self {
        let calling = calling_out(module);
        let exposed = |function: &Function<'m>| !Value::from(*function).is_local() || !function.is_only_called();
        let leaves = module.functions().filter(|function| function.is_defined() && !calling.contains(function));
        Self(leaves.filter(exposed).filter(|function| !function.name().starts_with("_Z")).collect())
    }

    /// Has those that now call a runtime align their stack.
    pub(crate) fn realign(self, module: Module<'m>) {
        if self.0.is_empty() {
            return;
        }
        let calling = calling_out(module);
        self.0.into_iter().filter(|leaf| calling.contains(leaf)).for_each(|leaf| leaf.realign_stack(module));
    }
}

/// The functions from which calls lead to unknown code. Inline assembly counts as such: it may need the frame pointer's register.
fn calling_out<'m>(module: Module<'m>) -> HashSet<Function<'m>> {
    let mut callers: HashMap<Function<'m>, Vec<Function<'m>>> = HashMap::new();
    let mut pending = Vec::new();
    for caller in module.functions() {
        for call in caller.calls() {
            match resolve(call.called()).as_function() {
                Some(callee) if callee.is_intrinsic() => {}
                Some(callee) if callee.is_defined() => callers.entry(callee).or_default().push(caller),
                _ => pending.push(caller),
            }
        }
    }
    closure(pending, &callers)
}
