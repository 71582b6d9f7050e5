//! Computes the address to lock at an access, where it is not the accessed one: for example, the object's mutex (`model::address`).
//!
//! The runtime reads the mutex, so the plan is not trusted: the code must show that the object is alive, and the object's type must have a
//! mutex at that offset. LLVM's pointers are untyped, so for a mutex behind one the code must show that it is about to be used (`pointed`).

use std::collections::HashSet;

use model::address::Address;
use model::ids::NodeId;
use model::plan::Key;
use model::program::Place;

use super::pointed::{holder, is_used, spot};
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
    fn at(base: Value<'m>, offset: u64) -> Option<Self> {
        Some(Self { base, offset: offset.try_into().ok()?, behind: None, is_optional: false })
    }

    /// Computes it. Behind a null pointer it is null, which the runtime does not take.
    pub(super) fn build(self, module: Module<'m>, builder: &Builder<'m>) -> Value<'m> {
        let behind = |base, offset| builder.select(builder.is_not_null(base), builder.behind(base, offset), base);
        let place = if self.is_optional { behind(self.base, self.offset) } else { builder.behind(self.base, self.offset) };
        self.behind.map_or(place, |offset| behind(builder.load(module.pointer(), place).into(), offset))
    }
}

/// What must lie at an address.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Object,
    Mutex,
}

/// An access or a call.
struct User<'m> {
    module: Module<'m>,
    function: Function<'m>,
    at: Instruction<'m>,
    pointers: Vec<Value<'m>>,
}

/// The address at one node, or why it cannot be had there.
pub(super) fn find<'m>(module: Module<'m>, body: &Body<'m>, node: NodeId, by: Key, address: &Address) -> Result<Found<'m>, String> {
    let (at, pointers) = match body.points.get(node.index()).map(|point| &point.act) {
        Some(Act::Access(touch)) => (touch.instruction, vec![touch.address]),
        Some(Act::Call(call)) => (call.instruction, call.instruction.arguments()),
        _ => return Err(format!("{node} is neither a memory access nor a call")),
    };
    let (content, what) = if by == Key::Mutex { (Content::Mutex, "mutex") } else { (Content::Object, "object") };
    let user = User { module, function: body.function, at, pointers };
    user.reach(address, content).ok_or_else(|| format!("{node} reaches no {what} at {address}"))
}

impl<'m> User<'m> {
    fn objects(&self) -> impl Iterator<Item = Used<'m>> {
        self.pointers.iter().flat_map(|&pointer| objects(pointer, self.at))
    }

    fn reach(&self, address: &Address, content: Content) -> Option<Found<'m>> {
        let (module, places) = (self.module, Places::new(self.module, self.module.source_name()));
        match address {
            Address::Global { global, offset } => {
                let named = module.globals().find(|&one| places.symbol(one) == *global && !one.is_thread_local());
                Found::at(named.filter(|one| one.content_type().is_some_and(|ty| has(module, ty, *offset, content)))?, *offset)
            }
            Address::Field { record, offset } => self.field(record, *offset, content),
            Address::Element { array, offset: 0 } if content == Content::Object => {
                let is_slot = |&one: &Value<'m>| matches!(places.named(one), Some(Place::GlobalElement { name, .. }) if name == *array);
                // The outermost record, or else the element itself.
                Found::at(self.pointers.iter().copied().take(1).chain(self.objects().map(|used| used.object)).filter(is_slot).last()?, 0)
            }
            Address::Element { array, offset } if content == Content::Mutex => {
                self.objects().find_map(|Used { object, ty, .. }| match places.named(object)? {
                    Place::GlobalElement { name, offset: start } if name == *array => {
                        Found::at(object, offset.checked_sub(start).filter(|&offset| has(module, ty, offset, Content::Mutex))?)
                    }
                    _ => None,
                })
            }
            Address::Behind { pointer, offset } if content == Content::Mutex => {
                Some(Found { behind: Some((*offset).try_into().ok()?), ..self.proven_pointer(pointer, *offset)? })
            }
            _ => None,
        }
    }

    fn field(&self, record: &str, offset: u64, content: Content) -> Option<Found<'m>> {
        let module = self.module;
        let within = |Used { object, ty, field }| {
            let [(start, part)] = parts_named(module, ty, record)[..] else { return None };
            // What follows the used field may be a virtual base, which lies elsewhere in an object of a derived class.
            let is_fixed = ty.fields(module).nth(field + 1).is_none_or(|(next, _)| start < next);
            Found::at(object, start + offset).filter(|_| is_fixed && has(module, part, offset, content))
        };
        let only_parameter = || {
            let mut found = parameters_used_later(self.function, self.at).filter_map(within);
            found.next().filter(|first| found.all(|other| (other.base, other.offset) == (first.base, first.offset)))
        };
        // A callee may use its argument on some paths only, and be given anything on the others.
        let is_alive = |used: &Used<'m>| content == Content::Object || is_used(self.at, used.object, Some(used.ty));
        let passed =
            || Some(Found { is_optional: true, ..passed_objects(self.at).find_map(|used| within(used).filter(|_| is_alive(&used)))? });
        // The runtime does not read an object, so it need not be alive. An access to a field that shows no object may be to any.
        let given = || {
            let parameters =
                Some(self.function.parameters()).filter(|_| self.at.tbaa_field().is_none() || self.objects().next().is_some())?;
            let of_parameter = |used: Used<'m>| within(used).filter(|_| parameters.contains(&used.object));
            let mut found = Vec::from_iter(self.function.instructions().filter_map(object_of_field).filter_map(of_parameter));
            if found.is_empty() {
                found.extend(self.function.instructions().flat_map(passed_objects).filter_map(of_parameter));
            }
            found.first().copied().filter(|first| found.iter().all(|other| (other.base, other.offset) == (first.base, first.offset)))
        };
        let others = || if content == Content::Object { passed().or_else(given) } else { only_parameter().or_else(passed) };
        self.objects().find_map(within).or_else(others)
    }

    /// Where a pointer lies that the function shows to lead to a mutex. It must be that of the accessed object, and be at hand before the access.
    fn proven_pointer(&self, pointer: &Address, offset: u64) -> Option<Found<'m>> {
        let (base, offset) = holder(self.module, self.at, pointer, offset)?;
        let is_of_holder = |&Used { ty, .. }: &Used<'m>| matches!(pointer, Address::Field { record, .. } if !parts_named(self.module, ty, record).is_empty());
        let is_earlier = |made| std::iter::successors(self.at.previous(), |one| one.previous()).any(|one| one == made);
        let is_own = match self.objects().find(is_of_holder) {
            Some(Used { object, .. }) => spot(self.module, object).0 == base,
            None => base.as_instruction().is_none_or(is_earlier),
        };
        Found::at(base, offset.try_into().ok()?).filter(|_| is_own)
    }
}

/// The objects that a pointer comes from, with their types, nearest first: it is in one of their fields, or was just loaded from one.
fn objects<'m>(pointer: Value<'m>, user: Instruction<'m>) -> impl Iterator<Item = Used<'m>> {
    // A call may have freed the object since, and so may another thread that an atomic has told of it.
    let is_plain = |one: Instruction<'m>| !one.is_atomic() && (!one.is_call() || one.calls_intrinsic());
    let is_recent =
        move |load| std::iter::successors(user.previous(), |one| one.previous()).find(|&one| one == load || !is_plain(one)) == Some(load);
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

/// The arguments of a call whose fields its callee uses, or a function that it passes them on to, with their types.
fn passed_objects(call: Instruction<'_>) -> impl Iterator<Item = Used<'_>> {
    let arguments = if call.is_call() { call.arguments() } else { Vec::new() };
    let pointers = arguments.into_iter().filter(|argument| argument.ty().is_plain_pointer());
    pointers.filter_map(move |object| Some(Used { object, ..first_use(call, object, &mut HashSet::new())? }))
}

fn first_use<'m>(call: Instruction<'m>, argument: Value<'m>, seen: &mut HashSet<Value<'m>>) -> Option<Used<'m>> {
    let callee = resolve(call.called()).as_function()?;
    let position = call.arguments().iter().position(|&one| one == argument)?;
    let parameter = callee.parameters().get(position).copied().filter(|&parameter| seen.insert(parameter))?;
    let own = callee.instructions().filter_map(object_of_field).find(|used| used.object == parameter);
    own.or_else(|| callee.calls().find_map(|inner| first_use(inner, parameter, seen)))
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

/// Whether something begins at this offset of a type. A mutex is one of glibc's.
fn has<'m>(module: Module<'m>, ty: Type<'m>, offset: u64, content: Content) -> bool {
    const NAMES: [&str; 3] = ["union.pthread_mutex_t", "union.mtx_t", "struct.__pthread_mutex_s"];
    let is_named = |name: String| NAMES.contains(&name.trim_end_matches(|last: char| last == '.' || last.is_ascii_digit()));
    let mut parts = std::iter::successors(Some((ty, offset)), |&(ty, offset)| ty.part_at(module, offset));
    match content {
        Content::Object => true,
        Content::Mutex => parts.any(|(part, offset)| offset == 0 && part.record_name().is_some_and(is_named)),
    }
}
