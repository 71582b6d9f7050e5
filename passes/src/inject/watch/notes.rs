//! Makes code report its plain accesses, and every step that could order them with another thread's.
//!
//! A missing note only loses evidence, but a missing step could make a correct program look racy. So whatever is not known counts as
//! synchronization. Calls go to the callee's watched copy where there is one.

use std::collections::{BTreeSet, HashMap};

use model::abi::SCOPE_LOCK;
use model::budget::METERED;
use model::external::kept::{Kept, kept};
use model::external::{self, Attribute, Length, PointerEffect};
use model::watch::{self, ACQUIRES, ALLOCATES, FREES, LOCKS, STATIC, STRING, SYNCHRONIZES, WRITES};
use outline::Linkage;

use super::records::is_set;
use super::survey::{Followed, Tag};
use crate::extract::{memory_intrinsic, resolve};
use crate::inject::switches::{INLINE_COST, byte};
use crate::instrument::{Declared, changed_stream};
use crate::llvm::{Builder, Function, Instruction, Module, Odds, Opcode, Signature, Value, ValueKind};

/// What ends the name of a watched copy.
pub(in crate::inject) const SUFFIX: &str = ".watched";
/// What ends a second name of the copy's original. If its symbol has another address, something has been put in its place.
pub(super) const OWN: &str = ".own";

/// The watched copies that a unit can call.
pub(super) struct Copies<'a, 'm> {
    pub(super) local: HashMap<Function<'m>, Function<'m>>,
    pub(super) imported: &'a BTreeSet<String>,
    pub(super) followed: &'a BTreeSet<Followed>,
}

/// Inserts hooks into one function.
pub(super) struct Noting<'a, 'm> {
    pub(super) module: Module<'m>,
    pub(super) builder: &'a Builder<'m>,
    pub(super) copies: &'a Copies<'a, 'm>,
    /// A local that says whether the call is watched. Without one it always is.
    pub(super) flag: Option<Value<'m>>,
}

impl<'m> Noting<'_, 'm> {
    /// Reports what an instruction of the program does. Without a tag it gets no note.
    pub(super) fn report(&self, one: Instruction<'m>, tag: Option<Tag>) {
        let value = Value::from(one);
        match one.opcode() {
            _ if one.is_call() => self.call(one, tag),
            // Hardened code's own tests have no tag.
            Opcode::LLVMLoad | Opcode::LLVMStore if one.is_atomic() && !one.is_ordering() && tag.is_none() => {}
            Opcode::LLVMLoad if one.is_atomic() || one.is_volatile() => self.step_at(one, ACQUIRES, value.operand(0)),
            Opcode::LLVMStore if one.is_atomic() || one.is_volatile() => self.step_at(one, SYNCHRONIZES, value.operand(1)),
            _ if one.is_atomic() || one.opcode() == Opcode::LLVMFence => self.step_at(one, SYNCHRONIZES, value.operand(0)),
            Opcode::LLVMLoad => self.access(one, tag, value.operand(0).zip(Some(value)), 0),
            Opcode::LLVMStore => self.access(one, tag, value.operand(1).zip(value.operand(0)), WRITES),
            _ => {}
        }
    }

    fn access(&self, one: Instruction<'m>, tag: Option<Tag>, what: Option<(Value<'m>, Value<'m>)>, flags: u32) {
        // A destructor stores the pointer to a virtual table again, which changes nothing.
        if let Some((address, value)) = what.filter(|_| !one.is_vtable_pointer()) {
            self.note(one, tag, (address, self.declared().u64(self.module.store_size(value.ty()))), flags);
        }
    }

    fn note(&self, before: Instruction<'m>, tag: Option<Tag>, (address, length): (Value<'m>, Value<'m>), flags: u32) {
        let Some((tag, evidence)) = tag.and_then(|tag| Some((tag, tag.evidence()?))).filter(|_| address.ty().is_plain_pointer()) else {
            return;
        };
        let objects = address.underlying_objects();
        if objects.iter().all(|object| object.is_constant_global() || is_local(*object)) {
            return;
        }
        let is_static = objects.iter().all(|object| object.kind() == ValueKind::LLVMGlobalVariableValueKind);
        let (declared, flags) = (self.declared(), flags | evidence | if is_static { STATIC } else { 0 });
        self.builder.before(before);
        let arguments = [address, self.builder.word(length), declared.u64(tag.function.0), declared.u32(tag.node.0), declared.u32(flags)];
        let call = self.hook(before, &watch::NOTE, &arguments);
        self.builder.before(call);
        call.only_if(call, is_set(self.module, self.builder, byte(self.module, watch::NOTING)), Odds::Unknown);
    }

    fn call(&self, call: Instruction<'m>, tag: Option<Tag>) {
        let (symbol, callee) = (call.called(), resolve(call.called()).as_function());
        let name = if symbol.as_instruction().is_some() { String::new() } else { symbol.name() };
        if let (true, Some(lock), Some(object)) = (locks_an_object(&name), call.argument(0), call.argument(1)) {
            self.builder.before(call);
            self.hook(call, &watch::STEP, &[self.declared().u32(LOCKS), object, self.builder.word(lock)]);
        }
        if name.starts_with("__atomfix_") && external::lookup(&name).is_none() && !name.starts_with("__atomfix_test_") {
            return;
        }
        if callee.is_some_and(Function::is_intrinsic) {
            return memory_intrinsic(&name).into_iter().for_each(|(_, function)| self.library_call(call, function, tag));
        }
        if call.opcode() == Opcode::LLVMCallBr || call.is_musttail() {
            return self.step(call, SYNCHRONIZES);
        }
        if self.copies.imported.contains(&name) && symbol.linkage() == Linkage::External {
            self.call_copy_of(call, &name);
            return self.step(call, SYNCHRONIZES);
        }
        if symbol.as_instruction().is_some() || symbol.kind() == ValueKind::LLVMArgumentValueKind {
            let targets = self.copies.followed.iter().filter(|target| target.parameters == call.arguments().len());
            targets.for_each(|target| self.call_copy_of(call, &target.symbol()));
            return self.step(call, SYNCHRONIZES);
        }
        match callee.and_then(|callee| self.copies.local.get(&callee)).filter(|_| symbol.linkage() != Linkage::External) {
            Some(&copy) => {
                self.builder.before(call);
                match self.is_watched() {
                    Some(is_watched) => self.call_instead(call, is_watched, copy.into()),
                    None => {
                        call.redirect(Signature::of(copy));
                        call.strip_promises();
                    }
                }
            }
            None if callee.is_some_and(|callee| !callee.is_defined()) => self.library_call(call, &name, tag),
            None => self.step(call, SYNCHRONIZES),
        }
    }

    /// Has a call go to an exported copy if its callee turns out to be the original of that.
    fn call_copy_of(&self, call: Instruction<'m>, name: &str) {
        let [own, copy] = [OWN, SUFFIX].map(|suffix| self.module.import_hidden(&format!("{name}{suffix}"), call.called_type()));
        self.builder.before(call);
        let is_own = self.builder.equals(call.called(), own);
        self.call_instead(call, self.is_watched().map_or(is_own, |is_watched| self.builder.and(is_watched, is_own)), copy);
    }

    fn call_instead(&self, call: Instruction<'m>, condition: Value<'m>, copy: Value<'m>) {
        let other = call.call_instead(condition, copy);
        other.strip_promises();
        if self.flag.is_some() {
            other.forbid_inlining(self.module);
            other.set_inline_cost(self.module, INLINE_COST);
        }
    }

    fn library_call(&self, call: Instruction<'m>, name: &str, tag: Option<Tag>) {
        let (ranges, declared) = (external::lookup(name).map_or(&[][..], |known| known.ranges), self.declared());
        let pointer = |index| call.argument(index).filter(|argument| argument.ty().is_plain_pointer());
        let integer = |index| call.argument(index).filter(|argument| argument.ty().integer_bits().is_some());
        if let Some(string) = pointer(0).filter(|_| external::changes_a_string(name)) {
            self.step(call, ALLOCATES);
            self.builder.before(call);
            let text = self.builder.load(self.module.pointer(), string).into();
            self.hook(call, &watch::STEP, &[declared.u32(FREES), text, declared.u64(u64::MAX)]);
            return self.note(call, tag, (string, declared.u64(16)), WRITES);
        }
        // Nobody knows whether a call that may synchronize makes its accesses before or after that.
        let step = if call.is_writing_call() { SYNCHRONIZES } else { ACQUIRES };
        let may_order = !orders_nothing(name) && !external::serves_a_container(name);
        // Its notes lie between two steps, so they can only show the races of other accesses.
        let tag = tag.or(may_order.then_some(Tag::UNPLACED));
        if may_order {
            let objects = external::lookup(name).and_then(|known| known.sync).map_or(&[][..], |(_, objects)| objects);
            self.step_at(call, step, objects.last().copied().and_then(pointer));
        } else if Value::from(call).ty().is_plain_pointer() && call.is_writing_call() || !ranges.is_empty() && !is_self_contained(name) {
            self.step(call, ALLOCATES);
        }
        for (range, address) in ranges
            .iter()
            .filter(|range| !range.atomic && (range.rw.writes() || !may_order))
            .filter_map(|range| Some((range, pointer(range.argument)?)))
        {
            let (length, flags) = match range.length {
                Length::Block => {
                    let length = integer(1).filter(|_| external::has(name, Attribute::FreesSized)).unwrap_or(declared.u64(u64::MAX));
                    self.builder.before(call);
                    self.hook(call, &watch::STEP, &[declared.u32(FREES), address, self.builder.word(length)]);
                    continue;
                }
                Length::Bytes(bytes) => (Some(declared.u64(bytes.into())), 0),
                Length::Argument(index) if range.rw.writes() || call.called().as_function().is_some_and(Function::is_intrinsic) => {
                    (integer(index), 0)
                }
                // A comparison or a search may end at the first byte.
                Length::Argument(_) | Length::String | Length::Number if !range.rw.writes() => (Some(declared.u64(1)), 0),
                Length::String | Length::StringAt(_) | Length::Joined(_) => (Some(declared.u64(u64::MAX)), STRING),
                Length::Printed(index) => (integer(index), STRING),
                _ => continue,
            };
            if let Some(length) = length {
                self.note(call, tag, (address, length), flags | if range.rw.writes() { WRITES } else { 0 });
            }
        }
        // The standard streams may be shared.
        let is_declared = |object: Value<'m>| object.kind() == ValueKind::LLVMGlobalVariableValueKind && object.is_declaration();
        let is_standard = |stream: &Value<'m>| stream.underlying_objects().into_iter().any(is_declared);
        let stream = changed_stream(name, call).filter(|stream| may_order && !is_standard(stream));
        for (stream, flags) in stream.into_iter().flat_map(|stream| [(stream, 0), (stream, WRITES)]) {
            self.note(call, tag, (stream, declared.u64(1)), flags);
        }
        if may_order && (!ranges.is_empty() || stream.is_some()) {
            self.step(call, step);
        }
        self.static_state(call, name, tag);
    }

    /// After a call that writes the C library's own data. The position of `strtok` is hidden, so its code stands for that.
    fn static_state(&self, call: Instruction<'m>, name: &str, tag: Option<Tag>) {
        let address = kept(name).filter(|(_, rw)| rw.writes()).find_map(|(state, _)| match state {
            Kept::Tokens => Some(call.called()),
            _ => state.has_static_result().then(|| call.into()),
        });
        if let Some((address, next)) = address.zip(call.next()) {
            self.note(next, tag, (address, self.declared().u64(1)), WRITES | STATIC);
        }
    }

    /// Reports a step that comes before an instruction.
    pub(super) fn step(&self, before: Instruction<'m>, what: u32) {
        self.step_at(before, what, None);
    }

    /// The same for an instruction that uses the mutex or atomic variable at an address. It may acquire what another thread releases only
    /// after the step, so a second one follows it.
    fn step_at(&self, one: Instruction<'m>, what: u32, address: Option<Value<'m>>) {
        let (declared, address) = (self.declared(), address.filter(|address| address.ty().is_plain_pointer()));
        let place = address.unwrap_or(self.module.zero(self.module.pointer()));
        self.hook(one, &watch::STEP, &[declared.u32(what), place, declared.u64(0)]);
        if let Some(next) = address.and(one.next()) {
            self.hook(next, &watch::STEP, &[declared.u32(ACQUIRES), place, declared.u64(0)]);
        }
    }

    /// Calls a hook before an instruction, if the call is watched. The result is zero otherwise.
    pub(super) fn hook(&self, before: Instruction<'m>, hook: &model::abi::Hook, arguments: &[Value<'m>]) -> Instruction<'m> {
        self.builder.before(before);
        let is_watched = self.is_watched();
        let call = self.builder.call(self.declared().hook(hook), arguments).as_instruction().expect("a call is an instruction");
        is_watched.into_iter().for_each(|is_watched| call.only_if(call, is_watched, Odds::Rarely));
        call
    }

    pub(super) fn is_watched(&self) -> Option<Value<'m>> {
        self.flag.map(|flag| self.builder.is_not_null(self.builder.load(self.module.integer(32), flag).into()))
    }

    fn declared(&self) -> Declared<'m> {
        Declared::new(self.module)
    }
}

fn locks_an_object(hook: &str) -> bool {
    METERED.iter().any(|(plain, metered)| *plain == SCOPE_LOCK && metered.name == hook)
}

fn is_self_contained(name: &str) -> bool {
    external::has(name, Attribute::SelfContained)
}

/// Whether the table of library calls shows that a function neither synchronizes nor calls back.
fn orders_nothing(name: &str) -> bool {
    let calls_back = |effect: &PointerEffect| !matches!(effect, PointerEffect::Returns(_) | PointerEffect::Copies { .. });
    let known = external::lookup(name);
    let is_plain =
        known.is_none_or(|known| known.sync.is_none() && known.blocking.is_none() && known.ranges.iter().all(|range| !range.atomic));
    let is_described = known.is_some_and(|known| !known.ranges.is_empty())
        || external::has_any(name, &[Attribute::Quick, Attribute::Stateless, Attribute::Allocates]);
    let reaches_out = external::has_any(name, &[Attribute::Process, Attribute::EndsProcess, Attribute::Sends, Attribute::Receives]);
    is_plain && is_described && !reaches_out && !external::pointer_effects(name).unwrap_or_default().iter().any(calls_back)
}

pub(super) fn is_local(object: Value<'_>) -> bool {
    object.as_instruction().is_some_and(|one| one.opcode() == Opcode::LLVMAlloca)
}

/// After inlining, many notes turn out to be of locals. Without them those can live in registers.
pub(in crate::inject) fn drop_notes_of_locals(module: Module<'_>) {
    let notes = module.function(watch::NOTE.name).into_iter().flat_map(|hook| Value::from(hook).users()).filter_map(Value::as_instruction);
    let of_locals = notes.filter(|note| note.argument(0).is_some_and(|address| address.underlying_objects().into_iter().all(is_local)));
    of_locals.collect::<Vec<_>>().into_iter().for_each(Instruction::erase);
}
