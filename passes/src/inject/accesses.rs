//! Inserts `scope_lock`, `scope_pin` or `scope_take` before each access that the plan lists for a lock keyed by object or by mutex. Such a
//! lock holds the object's address, or reserves the program's mutex, until the enclosing region (its *scope*) closes.
//!
//! These hooks have no frame argument. They go after the plan's other operations at that access, so a scope that opens there covers them.

use model::abi::{SCOPE_LOCK, SCOPE_PIN, SCOPE_TAKE};
use model::ids::{LockId, NodeId};
use model::pair::{Mode, Rw};
use model::plan::Key;

use super::table::address_of;
use crate::PassError;
use crate::extract::{Act, Body};
use crate::llvm::{Builder, Instruction, Value};

/// A listed access of one body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Access {
    // invariant: the body has this node.
    pub(super) node: NodeId,
    pub(super) lock: LockId,
    pub(super) by: Key,
    pub(super) rw: Rw,
}

/// Inserts the hook of one access. `named` is the address that its lock names, if it names one.
pub(super) fn guard<'m>(body: &Body<'m>, access: Access, named: Option<Value<'m>>, builder: &Builder<'m>) -> Result<(), PassError> {
    let Access { node, lock, by, rw } = access;
    let refuse = |fault: &str| body.refuse(format!("{lock} lists {node} as an access, but {fault}"));
    let (instruction, object) = match &body.points[node.index()].act {
        Act::Access(touch) => (touch.instruction, Some(touch.address)),
        Act::Call(call) => (call.instruction, object_of(call.instruction)),
        Act::Block | Act::Return(_) | Act::Stop(_) => return Err(refuse("it is neither a memory access nor a call")),
    };
    builder.before(instruction);
    let lock = address_of(builder.module, lock);
    if let (Key::Mutex, Some(mutex)) = (by, named) {
        builder.hook(&SCOPE_TAKE, &[lock, mutex]);
    } else if by == Key::Mutex {
        builder.hook(&SCOPE_PIN, &[lock]);
    } else {
        let object = named.or(object).ok_or_else(|| refuse("the call has no pointer argument"))?;
        let mode = if rw.writes() { Mode::X } else { Mode::R };
        builder.hook(&SCOPE_LOCK, &[lock, object, builder.u32(mode as u32)]);
    }
    Ok(())
}

/// The first pointer argument that is not the slot for the result.
fn object_of(call: Instruction<'_>) -> Option<Value<'_>> {
    let mut arguments = (0..).zip(call.arguments());
    arguments.find(|&(index, argument)| argument.ty().is_plain_pointer() && !call.is_result(index)).map(|(_, argument)| argument)
}
