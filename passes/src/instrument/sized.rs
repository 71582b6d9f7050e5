//! Replaces the gate's general hook on plain reads and writes of at most a word by a size-specific one, with fewer checks and arguments.

use model::abi;
use model::pair::Rw;

use crate::llvm::{Builder, Instruction, Module, Signature, Value};

/// Replaces such calls of the general hook: handles of them are dead afterwards.
pub(crate) fn use_sized_hooks(module: Module<'_>) {
    let Some(general) = module.function(abi::GATE_ACCESS.name).map(Value::from) else { return };
    for function in module.definitions() {
        let builder = Builder::new(module, function);
        let calls: Vec<Instruction<'_>> = function.instructions().filter(|call| call.is_call() && call.called() == general).collect();
        for call in calls {
            let [address, size, kind, site] = call.arguments()[..] else { continue };
            let Some(hook) = size.as_integer().zip(kind.as_integer()).and_then(sized) else { continue };
            builder.before(call);
            let new = builder.call(Signature::declare(module, &hook, module.void(), &[address.ty(), site.ty()]), &[address, site]);
            new.as_instruction().into_iter().for_each(|new| new.set_inline_cost(module, 0));
            call.erase();
        }
    }
}

/// The name of the hook, which takes the address and the site.
fn sized((size, kind): (i64, i64)) -> Option<String> {
    let (_, verb) = [(Rw::Read, "load"), (Rw::Write, "store")].into_iter().find(|(rw, _)| *rw as i64 == kind)?;
    [1, 2, 4, 8].contains(&size).then(|| format!("__atomfix_gate_{verb}{size}"))
}
