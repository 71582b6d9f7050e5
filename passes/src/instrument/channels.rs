//! Reports to the recorder the calls that synchronize threads through a file descriptor, and inline assembly that synchronizes.
//!
//! The hook's address argument is null. Its site argument carries the descriptor, or the address of the assembly's memory operand.

use model::external::{self, Attribute};
use model::notice::{self, Notice};

use super::access::behind;
use super::assembly::{self, Purpose};
use crate::PassError;
use crate::extract::{CallPoint, Target};
use crate::llvm::Builder;

pub(super) fn announce<'m>(call: &CallPoint<'m>, builder: &Builder<'m>) -> Result<(), PassError> {
    let (instruction, module) = (call.instruction, builder.module);
    let descriptor = || instruction.argument(0).filter(|first| first.ty().integer_bits().is_some());
    let (channel, notices): (_, &[Notice]) = match call.target {
        Target::External(callee) if external::has(&callee.name(), Attribute::Sends) => (descriptor(), &[Notice::Releases]),
        Target::External(callee) if external::has(&callee.name(), Attribute::Receives) => (descriptor(), &[Notice::Acquires]),
        Target::Assembly if assembly::purpose(instruction) == Purpose::Synchronizes => {
            (assembly::memory(instruction, module).first().map(|&(address, _)| address), &[Notice::Releases, Notice::Acquires])
        }
        _ => (None, &[]),
    };
    let Some(channel) = channel else { return Ok(()) };
    for &what in notices {
        builder.before(if what == Notice::Acquires { behind(instruction)? } else { instruction });
        builder.hook(&notice::HOOK, &[module.zero(module.pointer()), builder.u32(what as u32), builder.word(channel)]);
    }
    Ok(())
}
