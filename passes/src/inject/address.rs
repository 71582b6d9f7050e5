//! Finds, at a listed access, the address that its lock names (`model::address`).
//!
//! The runtime reads a mutex, so a plan is not trusted: the code must show that the object is alive, and its type that a mutex lies there.
//! For a mutex behind a pointer, see `pointed`.

use std::collections::HashSet;

use model::address::Address;
use model::ids::NodeId;
use model::program::Place;
use model::repair::Key;

use super::pointed::{holder, spot};
use crate::extract::{Act, Body, LONGEST_CHAIN, Places, record_name, resolve};
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Type, Value};

/// How to compute an address.
#[derive(Clone, Copy)]
pub(super) struct Found<'m> {
    base: Value<'m>,
    /// How many bytes behind the base it lies, or the pointer that leads to it.
    offset: u32,
    /// How many bytes behind what that pointer points to, if there is one.
    behind: Option<u32>,
    /// Whether the base may be null.
    is_optional: bool,
}

impl<'m> Found<'m> {
    /// Computes it. Behind a null pointer it is null, which the runtime does not take.
    pub(super) fn build(self, module: Module<'m>, builder: &Builder<'m>) -> Value<'m> {
        let place = builder.behind(self.base, self.offset);
        if self.is_optional {
            return builder.select(builder.is_not_null(self.base), place, self.base);
        }
        let Some(offset) = self.behind else { return place };
        let pointer = builder.load(module.pointer(), place).into();
        builder.select(builder.is_not_null(pointer), builder.behind(pointer, offset), pointer)
    }
}

/// The address at one node, or why it cannot be had there.
pub(super) fn find<'m>(module: Module<'m>, body: &Body<'m>, node: NodeId, by: Key, address: &Address) -> Result<Found<'m>, String> {
    let (at, pointers) = match body.points.get(node.index()).map(|point| &point.act) {
        Some(Act::Access(touch)) => (touch.instruction, vec![touch.address]),
        Some(Act::Call(call)) => (call.instruction, call.instruction.arguments()),
        _ => return Err(format!("{node} is neither a memory access nor a call")),
    };
    let fits = |ty: Type<'m>, offset: u64| by != Key::Mutex || has_mutex(module, ty, offset);
    let around = || pointers.iter().flat_map(|&pointer| objects(pointer, at));
    let mut is_optional = false;
    let found = match address {
        Address::Global { global, offset } => {
            let places = Places::new(module, module.source_name());
            let named = module.globals().find(|&one| places.symbol(one) == *global && !one.is_thread_local());
            named.filter(|one| one.content_type().is_some_and(|ty| fits(ty, *offset))).map(|one| (one, *offset))
        }
        Address::Field { record, offset } => {
            let within = |Used { object, ty, field }| {
                let [(start, part)] = parts_named(module, ty, record)[..] else { return None };
                // What follows the used field may be a virtual base, which lies elsewhere in an object of a derived class.
                let is_fixed = ty.fields(module).nth(field + 1).is_none_or(|(next, _)| start < next);
                (is_fixed && fits(part, *offset)).then(|| (object, start + offset))
            };
            let only_parameter = || {
                let mut found = parameters_used_later(body.function, at).filter_map(within);
                found.next().filter(|first| by == Key::Mutex && found.all(|other| other == *first))
            };
            let passed = || passed_objects(at).filter(|_| by == Key::Mutex).find_map(within).inspect(|_| is_optional = true);
            around().find_map(within).or_else(only_parameter).or_else(passed)
        }
        Address::Element { array, offset } => {
            let places = Places::new(module, module.source_name());
            around().find_map(|Used { object, ty, .. }| match places.named(object)? {
                Place::GlobalElement { name, offset: start } if name == *array => {
                    offset.checked_sub(start).filter(|&offset| has_mutex(module, ty, offset)).map(|offset| (object, offset))
                }
                _ => None,
            })
        }
        Address::Behind { pointer, offset } if by == Key::Mutex => holder(module, at, pointer, *offset).and_then(|(base, offset)| {
            // The pointer must be that of the accessed object, and be at hand before the access.
            let is_of_holder = |&Used { ty, .. }: &Used<'m>| {
                matches!(&**pointer, Address::Field { record, .. } if !parts_named(module, ty, record).is_empty())
            };
            let is_earlier = |made| std::iter::successors(at.previous(), |one| one.previous()).any(|one| one == made);
            let is_own = match around().find(is_of_holder) {
                Some(Used { object, .. }) => spot(module, object).0 == base,
                None => base.as_instruction().is_none_or(is_earlier),
            };
            Some((base, u64::try_from(offset).ok()?)).filter(|_| is_own)
        }),
        _ => None,
    };
    let what = if by == Key::Mutex { "mutex" } else { "object" };
    let behind = if let Address::Behind { offset, .. } = address { Some(*offset) } else { None };
    found
        .and_then(|(base, offset)| {
            Some(Found { base, offset: offset.try_into().ok()?, behind: behind.map(u32::try_from).transpose().ok()?, is_optional })
        })
        .ok_or_else(|| format!("{node} reaches no {what} at {address}"))
}

/// The objects that a pointer comes from, with their types, nearest first: it is in one of their fields, or was just loaded from one.
fn objects<'m>(pointer: Value<'m>, user: Instruction<'m>) -> impl Iterator<Item = Used<'m>> {
    // A call may have freed the object since.
    let is_plain = |one: &Instruction<'m>| !one.is_call() || one.called().as_function().is_some_and(|callee| callee.is_intrinsic());
    let is_recent = move |load| std::iter::successors(user.previous(), |one| one.previous()).take_while(is_plain).any(|one| one == load);
    let source = move |value: Value<'m>| {
        let made = resolve(value).as_instruction()?;
        (made.opcode() == Opcode::LLVMGetElementPtr || (made.opcode() == Opcode::LLVMLoad && is_recent(made))).then_some(made)
    };
    std::iter::successors(source(pointer), move |made| source(made.operands().next()?)).take(LONGEST_CHAIN).filter_map(object_of_field)
}

/// `this` and the references whose fields a function goes on to use after an instruction, so that they are alive there.
fn parameters_used_later<'m>(function: Function<'m>, at: Instruction<'m>) -> impl Iterator<Item = Used<'m>> {
    let parameters = function.parameters().into_iter().enumerate();
    let references: Vec<_> = parameters.filter(|&(n, _)| function.parameter_has(n, "dereferenceable")).map(|(_, one)| one).collect();
    let mut later: Vec<Instruction<'m>> = std::iter::successors(at.next(), |one| one.next()).collect();
    let (mut work, mut seen) = (vec![at.block()], HashSet::new());
    while let Some(block) = work.pop().filter(|_| !references.is_empty()) {
        for next in block.terminator().into_iter().flat_map(Instruction::successors).filter(|&next| seen.insert(next)) {
            later.extend(next.instructions());
            work.push(next);
        }
    }
    later.into_iter().filter_map(object_of_field).filter(move |used| references.contains(&used.object))
}

/// The arguments of a call whose fields its callee uses, with their types. They are alive there, or null.
fn passed_objects(call: Instruction<'_>) -> impl Iterator<Item = Used<'_>> {
    let callee = call.is_call().then(|| resolve(call.called()).as_function()).flatten();
    callee.into_iter().flat_map(move |callee| {
        let parameters = callee.parameters();
        let argument = move |object| call.arguments().get(parameters.iter().position(|&one| one == object)?).copied();
        let mut seen = HashSet::new();
        let first_uses = callee.instructions().filter_map(object_of_field).filter(move |used| seen.insert(used.object));
        first_uses.filter_map(move |used| Some(Used { object: argument(used.object)?, ..used }))
    })
}

/// An object with its type, and the number of a field that is used.
#[derive(Clone, Copy)]
struct Used<'m> {
    object: Value<'m>,
    ty: Type<'m>,
    field: usize,
}

/// The object, if an instruction computes the address of a field.
fn object_of_field(made: Instruction<'_>) -> Option<Used<'_>> {
    let ty = made.walked_type()?;
    let [object, index, field, ..] = made.operands().collect::<Vec<_>>()[..] else { return None };
    let field = field.as_integer().and_then(|field| field.try_into().ok()).unwrap_or(0);
    (index.as_integer() == Some(0)).then_some(Used { object, ty, field })
}

/// A record, its base classes and its members, as far as they have this name: each with its offset.
fn parts_named<'m>(module: Module<'m>, ty: Type<'m>, record: &str) -> Vec<(u64, Type<'m>)> {
    match ty.record_name() {
        Some(name) if record_name(&name).as_deref() == Some(record) => vec![(0, ty)],
        // LLVM has only one member of a union.
        Some(name) if name.starts_with("union.") => Vec::new(),
        _ => {
            let within = |(start, field)| parts_named(module, field, record).into_iter().map(move |(offset, part)| (start + offset, part));
            ty.fields(module).flat_map(within).collect()
        }
    }
}

/// Whether one of glibc's mutexes begins at this offset of a type.
fn has_mutex<'m>(module: Module<'m>, ty: Type<'m>, offset: u64) -> bool {
    const NAMES: [&str; 3] = ["union.pthread_mutex_t", "union.mtx_t", "struct.__pthread_mutex_s"];
    let is_named = |name: String| NAMES.contains(&name.trim_end_matches(|last: char| last == '.' || last.is_ascii_digit()));
    let mut parts = std::iter::successors(Some((ty, offset)), |&(ty, offset)| ty.part_at(module, offset));
    parts.any(|(part, offset)| offset == 0 && part.record_name().is_some_and(is_named))
}
