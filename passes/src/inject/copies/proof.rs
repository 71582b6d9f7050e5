//! Proves that a static variable carries no value into or out of a call: on every path, each byte that a function reads was written by the
//! same call, with no wait, synchronization or callback since, and the address does not escape.
//!
//! It is a forward data-flow analysis of what is surely written. It knows constant offsets and terminated strings, but not what a loop
//! has filled.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::effects::{Effect, Pointers};
use crate::extract::Body;
use crate::llvm::{Block, Function, Module, Value};

/// What a call has surely written since other code could last use the variable.
#[derive(Clone, Default, PartialEq)]
struct Written {
    bytes: BTreeSet<u64>,
    /// The offsets at which a string begins that is written up to its terminating zero.
    strings: BTreeSet<u64>,
}

/// The functions that use a variable of so many bytes. The error says what is wrong with the variable.
pub(super) fn prove<'m>(module: Module<'m>, bodies: &[Body<'m>], variable: Value<'m>, bytes: u64) -> Result<Vec<Function<'m>>, String> {
    let pointers = Pointers::to(module, variable, bytes)?;
    let using: HashSet<Function<'m>> = pointers.users.iter().map(|user| user.function()).collect();
    let users = bodies.iter().filter(|body| using.contains(&body.function));
    let proven = |body: &Body<'m>| {
        let function = body.function;
        if body.refused.is_some() || function.is_coroutine() || function.calls_returning_twice() {
            Err("is used by a coroutine, or by a function that cannot be changed")
        } else {
            reads_own_writes(function, &pointers, bytes)
        }
    };
    users.map(|body| proven(body).map(|()| body.function).map_err(|why| format!("{why} (in {})", body.function.name()))).collect()
}

fn reads_own_writes<'m>(function: Function<'m>, pointers: &Pointers<'m>, bytes: u64) -> Result<(), &'static str> {
    let mut work = Vec::from_iter(function.blocks().next());
    let mut before: HashMap<Block<'m>, Written> = work.iter().map(|&entry| (entry, Written::default())).collect();
    while let Some(block) = work.pop() {
        let mut written = before[&block].clone();
        for instruction in block.instructions() {
            if !pointers.effects(instruction)?.into_iter().all(|effect| written.allows(effect, bytes)) {
                return Err("may be read before this call has written it, or after a wait or a callback");
            }
        }
        for next in block.terminator().into_iter().flat_map(|end| end.successors()) {
            let joined = before.get(&next).map_or_else(|| written.clone(), |known| known.common(&written));
            if before.get(&next) != Some(&joined) {
                before.insert(next, joined);
                work.push(next);
            }
        }
    }
    Ok(())
}

impl Written {
    /// Applies an effect. False if it may read a byte that is not written.
    fn allows(&mut self, effect: Effect, bytes: u64) -> bool {
        match effect {
            Effect::Read(mut range) => return range.all(|byte| self.bytes.contains(&byte)),
            Effect::ReadString(at) => return self.strings.contains(&at) || self.allows(Effect::Read(at..bytes), bytes),
            Effect::Write(range) => self.bytes.extend(range),
            Effect::WriteString(at) => _ = (self.bytes.insert(at), self.strings.insert(at)),
            Effect::Unterminate => self.strings.clear(),
            Effect::Yield => *self = Self::default(),
        }
        true
    }

    fn common(&self, other: &Self) -> Self {
        Self { bytes: &self.bytes & &other.bytes, strings: &self.strings & &other.strings }
    }
}
