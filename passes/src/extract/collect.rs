//! Lists the nodes of each function (such as its accesses and calls) in program order, with handles to their instructions. Extraction,
//! instrumentation and injection all use this numbering. The module is not changed.
//!
//! Node 0 stands for the entry block. The nodes that have a site are also numbered separately, with a coroutine's steps last.

use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(crate) use model::external::Length;
use model::external::formatted::Format;
use model::external::handed::Object;
use model::external::mutexes;
use model::external::{self, External, Range, format, formatted};
use model::ids::{FunctionKey, NodeId, SiteKey};
use model::pair::Rw;

use super::coroutine::{SUSPEND, Step};
use super::key::Hasher;
use super::prepare::{Refusal, prepare};
use super::privacy::Privacy;
use super::vector::{self, Lanes};
use crate::llvm::{Block, Function, Instruction, Module, Opcode, Value};
use crate::{PassError, Skip};

/// A defined function with its nodes.
pub(crate) struct Body<'m> {
    pub(crate) function: Function<'m>,
    pub(crate) key: FunctionKey,
    /// Why it is left alone, if it is.
    pub(crate) refused: Option<Refusal>,
    /// Indexed by `NodeId`.
    pub(crate) points: Vec<Point<'m>>,
    /// Instructions that are no sites, by reason.
    pub(crate) skipped: BTreeMap<Skip, u64>,
}

impl Body<'_> {
    /// The error for a plan that wants locks in it.
    pub(crate) fn refuse(&self, why: String) -> PassError {
        PassError::Refused { function: self.function.name(), key: self.key, why }
    }
}

/// A node.
pub(crate) struct Point<'m> {
    pub(crate) block: Block<'m>,
    pub(crate) act: Act<'m>,
    pub(crate) site: Option<SiteKey>,
    pub(crate) successors: Vec<NodeId>,
}

/// What a node does.
pub(crate) enum Act<'m> {
    Block,
    Access(Touch<'m>),
    Call(CallPoint<'m>),
    Return(Instruction<'m>),
    Stop(Instruction<'m>),
}

impl<'m> Act<'m> {
    /// The addresses of its access, or of its call's ranges.
    pub(crate) fn addresses(&self) -> Vec<Value<'m>> {
        match self {
            Self::Access(touch) => vec![touch.address],
            Self::Call(call) => call.ranges.iter().map(|range| range.address).collect(),
            Self::Block | Self::Return(_) | Self::Stop(_) => Vec::new(),
        }
    }
}

/// One access by one instruction.
#[derive(Clone, Copy)]
pub(crate) struct Touch<'m> {
    pub(crate) instruction: Instruction<'m>,
    pub(crate) address: Value<'m>,
    pub(crate) size: u32,
    pub(crate) rw: Rw,
    pub(crate) atomic: bool,
    /// Whether it is atomic in the source, with the memory orders that its instruction has.
    pub(crate) is_ordered: bool,
    /// What a compare-and-swap must find to write.
    pub(crate) expected: Option<Value<'m>>,
    /// The parts of it that a mask may leave out.
    pub(crate) lanes: Option<Lanes<'m>>,
}

/// A call or memory intrinsic.
pub(crate) struct CallPoint<'m> {
    pub(crate) instruction: Instruction<'m>,
    pub(crate) target: Target<'m>,
    /// What the table knows of an external callee.
    pub(crate) external: Option<&'static External>,
    /// The format that tells of the arguments behind it, of such a callee.
    pub(crate) format: Option<Format>,
    /// Ranges that it touches on the caller's behalf and that may be shared.
    pub(crate) ranges: Vec<RangePoint<'m>>,
}

/// Whom a call calls.
#[derive(Clone, Copy)]
pub(crate) enum Target<'m> {
    /// A function with a body in this module.
    Defined(Function<'m>),
    /// A function without.
    External(Value<'m>),
    Indirect,
    Assembly,
    /// A memory intrinsic, named without its types, or a suspension.
    Intrinsic(&'static str),
}

/// A range of memory that a call touches.
#[derive(Clone, Copy)]
pub(crate) struct RangePoint<'m> {
    /// Which argument of the call points to it.
    pub(crate) argument: u8,
    pub(crate) address: Value<'m>,
    pub(crate) rw: Rw,
    pub(crate) atomic: bool,
    pub(crate) length: Length,
    /// The argument that says how long it is at most, where the length is known only afterwards.
    pub(crate) limit: Option<u8>,
}

impl RangePoint<'_> {
    /// How many bytes it has at most, where constants tell.
    pub(crate) fn most(&self, call: Instruction<'_>) -> Option<u32> {
        let constant = |index| call.argument(index).and_then(Value::as_integer).and_then(|bytes| u32::try_from(bytes).ok());
        match self.length {
            Length::Bytes(bytes) | Length::StringWithin(bytes) => Some(bytes),
            Length::Argument(index) | Length::Printed(index) => constant(index),
            Length::Product(a, b) => constant(a)?.checked_mul(constant(b)?),
            Length::Result => self.limit.and_then(constant),
            Length::Wide(index) => constant(index)?.checked_mul(WIDE),
            Length::String
            | Length::StringAt(_)
            | Length::Joined(_)
            | Length::JoinedUpTo(..)
            | Length::StringUpTo(_)
            | Length::Number
            | Length::Block => None,
        }
    }
}

/// Bytes of a wide character.
pub(crate) const WIDE: u32 = 4;

/// Prepares a module and collects the nodes of all its bodies.
pub(crate) fn bodies(module: Module<'_>) -> Result<Vec<Body<'_>>, PassError> {
    let prepared = prepare(module)?;
    let mut hasher = Hasher::new(module.source_name());
    let mut privacy = Privacy::new(module);
    let body = |(function, refused)| {
        let mut body = Body { function, key: hasher.key(function), refused, points: Vec::new(), skipped: BTreeMap::new() };
        collect(&mut body, &mut privacy);
        body
    };
    Ok(prepared.into_iter().map(body).collect())
}

fn collect<'m>(body: &mut Body<'m>, privacy: &mut Privacy<'m>) {
    let mut first: HashMap<Block<'m>, NodeId> = HashMap::new();
    let (mut sites, mut steps) = (Vec::new(), Vec::new());
    privacy.enter(body.function);
    for block in body.function.blocks() {
        first.insert(block, NodeId::new(body.points.len()));
        push(body, block, Act::Block);
        for instruction in block.instructions() {
            let act = match act(instruction, privacy) {
                Ok(Some(act)) => act,
                Ok(None) => continue,
                Err(skip) => {
                    *body.skipped.entry(skip).or_default() += 1;
                    continue;
                }
            };
            match &act {
                Act::Call(call) if Step::of(call.instruction).is_some() => steps.push(body.points.len()),
                Act::Access(_) | Act::Call(_) => sites.push(body.points.len()),
                Act::Block | Act::Return(_) | Act::Stop(_) => {}
            }
            push(body, block, act);
        }
    }
    for (ordinal, index) in (0..).zip(sites.into_iter().chain(steps)) {
        body.points[index].site = Some(SiteKey::of(body.key, ordinal));
    }
    connect(body, &first);
}

fn push<'m>(body: &mut Body<'m>, block: Block<'m>, act: Act<'m>) {
    body.points.push(Point { block, act, site: None, successors: Vec::new() });
}

/// Within a block to the next node; from its last node to the blocks behind its terminator.
fn connect<'m>(body: &mut Body<'m>, first: &HashMap<Block<'m>, NodeId>) {
    for index in 0..body.points.len() {
        let block = body.points[index].block;
        let successors = match body.points.get(index + 1) {
            Some(next) if next.block == block => vec![NodeId::new(index + 1)],
            _ => {
                let (targets, mut seen) = (block.terminator().map(Instruction::successors).unwrap_or_default(), BTreeSet::new());
                targets.iter().map(|target| first[target]).filter(|&node| seen.insert(node)).collect()
            }
        };
        body.points[index].successors = successors;
    }
}

/// What an instruction is as a node: nothing, or nothing for a reason.
fn act<'m>(instruction: Instruction<'m>, privacy: &mut Privacy<'m>) -> Result<Option<Act<'m>>, Skip> {
    let value: Value<'m> = instruction.into();
    let (address, accessed, rw) = match instruction.opcode() {
        Opcode::LLVMLoad => (value.operand(0), Some(value), Rw::Read),
        Opcode::LLVMStore => (value.operand(1), value.operand(0), Rw::Write),
        Opcode::LLVMAtomicRMW | Opcode::LLVMAtomicCmpXchg => (value.operand(0), value.operand(1), Rw::Update),
        Opcode::LLVMCall | Opcode::LLVMInvoke | Opcode::LLVMCallBr => return call(instruction, privacy),
        Opcode::LLVMRet => return Ok(Some(Act::Return(instruction))),
        Opcode::LLVMResume | Opcode::LLVMUnreachable | Opcode::LLVMCleanupRet => return Ok(Some(Act::Stop(instruction))),
        _ => return Ok(None),
    };
    let (Some(address), Some(accessed)) = (address, accessed) else { return Ok(None) };
    if let Some(reason) = privacy.of(address) {
        return Err(reason);
    }
    let size = u32::try_from(privacy.module().store_size(accessed.ty())).map_err(|_| Skip::Unaddressable)?;
    let expected = Some(accessed).filter(|_| instruction.opcode() == Opcode::LLVMAtomicCmpXchg);
    let atomic = instruction.is_atomic();
    Ok(Some(Act::Access(Touch { instruction, address, size, rw, atomic, is_ordered: atomic, expected, lanes: None })))
}

fn call<'m>(instruction: Instruction<'m>, privacy: &mut Privacy<'m>) -> Result<Option<Act<'m>>, Skip> {
    let called = resolve(instruction.called());
    let step = Step::of(instruction);
    let (target, external) = match called.as_function() {
        _ if let Some(wrapper) = step.and_then(Step::wrapper) => (Target::Defined(wrapper), None),
        _ if step == Some(Step::Suspend) => (Target::Intrinsic(SUSPEND), None),
        Some(function) if function.is_intrinsic() && draws_numbers(&function.name()) => (Target::Assembly, None),
        Some(function) if function.is_intrinsic() => {
            let name = function.name();
            if let Some((address, size, rw, lanes)) = vector::touched(instruction, &name, privacy.module()) {
                let (atomic, lanes) = (false, Some(lanes));
                let touch = Touch { instruction, address, size, rw, atomic, is_ordered: atomic, expected: None, lanes };
                return privacy.of(address).map_or(Ok(Some(Act::Access(touch))), Err);
            }
            let (name, function) = memory_intrinsic(&name).ok_or_else(|| vector::skipped(instruction, &name))?;
            (Target::Intrinsic(name), external::lookup(function))
        }
        Some(function) if function.is_defined() => (Target::Defined(function), mutexes::find(&function.name()).map(|row| &row.external)),
        Some(function) => (Target::External(called), external::lookup(&function.name())),
        None if called.assembly().is_some() => (Target::Assembly, None),
        None if is_symbol(called) => (Target::External(called), external::lookup(&called.name())),
        None => (Target::Indirect, None),
    };
    // Only the outermost function of a library's mutex counts.
    let external = external.filter(|known| known.sync.is_none() || mutexes::find(&instruction.function().name()).is_none());
    let format = external.and_then(|_| formatted::format(&called.name())).filter(|format| format.object == Object::Formatted);
    let mut reason = None;
    let mut ranges = Vec::new();
    for range in external.map(|external| touched(instruction, external, format)).into_iter().flatten() {
        let Some(address) = instruction.argument(range.argument) else { continue };
        match privacy.of(address) {
            None if fits(instruction, &range) => {
                // `read` and its like have the size of the buffer behind its address.
                let limit = (range.length == Length::Result).then_some(range.argument + 1);
                let Range { argument, rw, atomic, length } = range;
                ranges.push(RangePoint { argument, address, rw, atomic, length, limit });
            }
            None => {}
            Some(skip) => reason = Some(skip),
        }
    }
    if let (Target::Intrinsic(_), true, Some(reason)) = (target, ranges.is_empty(), reason) {
        return Err(reason);
    }
    Ok(Some(Act::Call(CallPoint { instruction, target, external, format, ranges })))
}

/// The ranges that a call of this function touches: what is read, then what is written.
pub(crate) fn touched(call: Instruction<'_>, external: &External, format: Option<Format>) -> Vec<Range> {
    let Some(format) = format else { return external.ranges.to_vec() };
    let first = format.argument + 1;
    let text = call.argument(format.argument).and_then(constant_text);
    let told = text.map(|text| format::arguments(&text, format.rw, first)).unwrap_or_default();
    let of_format = told.into_iter().filter_map(|told| {
        let (rw, length) = told.memory?;
        Some(Range { argument: first.saturating_add(told.index), rw, length, atomic: false })
    });
    let mut ranges: Vec<Range> = external.ranges.iter().copied().chain(of_format).collect();
    ranges.sort_by_key(|range| range.rw.writes());
    ranges
}

/// The bytes that this points to, where they never change.
pub(crate) fn constant_text(text: Value<'_>) -> Option<Vec<u8>> {
    text.initializer().filter(|_| text.is_constant_global()).map(|text| text.raw_data())
}

/// Whether an intrinsic of this name is an instruction for random numbers: it counts as assembly.
fn draws_numbers(name: &str) -> bool {
    name.starts_with("llvm.x86.rdrand") || name.starts_with("llvm.x86.rdseed")
}

/// Whether a call's arguments are such as the table says: programs may have functions of their own of these names.
fn fits(instruction: Instruction<'_>, range: &Range) -> bool {
    let integer = |index| instruction.argument(index).is_some_and(|argument| argument.ty().integer_bits().is_some());
    let pointer = |index| instruction.argument(index).is_some_and(|argument| argument.ty().is_plain_pointer());
    match range.length {
        Length::Bytes(_) | Length::String | Length::StringWithin(_) | Length::Number => true,
        Length::Block => pointer(range.argument),
        Length::Argument(index) | Length::StringUpTo(index) | Length::Wide(index) => integer(index),
        Length::Product(a, b) => integer(a) && integer(b),
        Length::JoinedUpTo(index, most) => integer(most) && pointer(index),
        Length::StringAt(index) | Length::Joined(index) => pointer(index),
        Length::Result => Value::from(instruction).ty().integer_bits().is_some(),
        Length::Printed(index) => integer(index) && Value::from(instruction).ty().integer_bits().is_some(),
    }
}

fn is_symbol(value: Value<'_>) -> bool {
    use crate::llvm::ValueKind::{LLVMGlobalAliasValueKind, LLVMGlobalIFuncValueKind};
    matches!(value.kind(), LLVMGlobalAliasValueKind | LLVMGlobalIFuncValueKind)
}

/// Through aliases that nothing replaces at link time.
pub(crate) fn resolve(mut value: Value<'_>) -> Value<'_> {
    while let Some(aliasee) = value.aliasee()
        && !value.is_weak()
    {
        value = aliasee;
    }
    value
}

/// The name, without types, of an intrinsic that copies or sets memory, and the function of libc that it stands for.
pub(crate) fn memory_intrinsic(name: &str) -> Option<(&'static str, &'static str)> {
    const KNOWN: [(&str, &str); 3] = [("llvm.memcpy.", "llvm.memcpy"), ("llvm.memmove.", "llvm.memmove"), ("llvm.memset.", "llvm.memset")];
    KNOWN
        .iter()
        .find(|(prefix, _)| name.starts_with(prefix) && !name.contains(".element."))
        .map(|&(_, known)| (known, known.trim_start_matches("llvm.")))
}
