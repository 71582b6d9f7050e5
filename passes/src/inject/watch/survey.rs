//! Tags the accesses and calls of a unit with their nodes, and chooses the functions of all units that get a watched copy.
//!
//! Those are the functions that a watched region calls directly, those first that the least code leads to. So the small accessors of a
//! container come before a large function for errors. The plan names those behind pointers. A watched call takes any other to synchronize.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use model::ids::{FunctionKey, NodeId};
use model::plan::Plan;
use model::watch::LISTED;
use outline::Linkage;

use crate::extract::{Act, Body, Touch, resolve};
use crate::inject::apply::PlannedBody;
use crate::inject::copyable::has_movable_code;
use crate::inject::reach::holds_during;
use crate::instrument::is_exempt_from_sanitizers;
use crate::llvm::{Instruction, Module, Opcode, Value};

/// The nodes that one region may have copied. It bounds the growth of the file.
const MOST_NODES: usize = 8192;

/// A flag of a tag, beside `LISTED`: the function holds no watched lock there.
const OUTSIDE: u32 = 1 << 30;
/// A race at this access is no evidence.
const HARMLESS: u32 = 1 << 31;

/// The node that an instruction was.
#[derive(Clone, Copy)]
pub(super) struct Tag {
    pub(super) function: FunctionKey,
    pub(super) node: NodeId,
    flags: u32,
}

impl Tag {
    /// For a call that has lost its own, as it became an invoke. A collision must never be reported at it.
    pub(super) const UNPLACED: Self = Self { function: FunctionKey(0), node: NodeId(0), flags: 0 };

    /// Removes an instruction's tag.
    pub(super) fn take<'m>(module: Module<'m>, one: Instruction<'m>) -> Option<Self> {
        let [function, rest] = one.take_tag(module)?;
        Some(Self {
            function: FunctionKey(function),
            node: NodeId(u32::try_from(rest >> 32).ok()?),
            flags: u32::try_from(rest & 0xffff_ffff).ok()?,
        })
    }

    pub(super) fn is_outside_regions_of(self, function: FunctionKey) -> bool {
        self.function == function && self.flags & OUTSIDE != 0
    }

    /// The flags of its note, if it gets one.
    pub(super) fn evidence(self) -> Option<u32> {
        (self.flags & HARMLESS == 0).then_some(self.flags & LISTED)
    }
}

/// A function that can be copied.
struct Callee {
    name: String,
    nodes: usize,
    calls: BTreeSet<String>,
}

/// A function that a watched call may come to through a pointer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Followed {
    key: FunctionKey,
    pub(super) parameters: usize,
}

impl Followed {
    /// Its name in all units. Its own may be local.
    pub(super) fn symbol(self) -> String {
        format!("{}", self.key)
    }
}

/// The calls of one unit, by symbols.
#[derive(Default)]
pub(crate) struct Survey {
    /// With the linkage of the symbol, which may be an alias.
    callees: BTreeMap<String, (Linkage, Callee)>,
    /// The functions with watched regions, and what those call.
    regions: BTreeMap<String, (FunctionKey, BTreeSet<String>)>,
    /// Those that the plan follows through pointers.
    followed: BTreeMap<String, Followed>,
}

/// What to do in one unit.
#[derive(Default)]
pub(crate) struct Watched {
    /// The functions with watched regions.
    pub(super) regions: BTreeMap<String, FunctionKey>,
    /// The functions that get a watched copy.
    pub(super) copied: BTreeSet<String>,
    /// Their external symbols.
    pub(super) exported: BTreeSet<String>,
    /// Those of any unit that this one calls.
    pub(super) imported: BTreeSet<String>,
    /// Its own functions that are followed through pointers, and those of all units.
    pub(super) targets: BTreeMap<String, Followed>,
    pub(super) followed: BTreeSet<Followed>,
}

impl Survey {
    /// Tags a unit's nodes. Comes before anything is inserted.
    pub(crate) fn of<'m>(module: Module<'m>, bodies: &[Body<'m>], planned: &[PlannedBody], plan: &Plan) -> Self {
        let mut survey = Self::default();
        let watched: BTreeSet<_> = plan.watched().map(|lock| lock.id).collect();
        if watched.is_empty() {
            return survey;
        }
        let ends = plan.watched().flat_map(|lock| &lock.pairs).flat_map(|pair| [(pair.function, pair.head), (pair.function, pair.tail)]);
        let listed: HashSet<_> = plan.watched().flat_map(|lock| &lock.accesses).map(|one| (one.function, one.node)).chain(ends).collect();
        let followed = plan.followed();
        let mut symbols: HashMap<Value<'m>, Vec<Value<'m>>> = HashMap::new();
        module.aliases().for_each(|alias| symbols.entry(resolve(alias)).or_default().push(alias));
        for (body, planned) in bodies.iter().zip(planned).filter(|(body, _)| body.refused.is_none()) {
            let has_region = !planned.locks().is_disjoint(&watched) && planned.needs_frame();
            let held = if has_region { holds_during(body, planned) } else { Vec::new() };
            let is_inside = |index: usize| has_region && held[index].iter().any(|(lock, _)| watched.contains(lock));
            let (mut peeks, is_exempt) = (repeated_tests(module, body), is_exempt_from_sanitizers(body.function));
            peeks.extend(lone_load(body.points.iter().enumerate().filter(|&(index, _)| is_inside(index)).map(|(_, point)| &point.act)));
            let (mut calls, mut within) = (BTreeSet::new(), BTreeSet::new());
            for (index, point) in body.points.iter().enumerate() {
                let (node, is_inside) = (NodeId::new(index), is_inside(index));
                let one = match &point.act {
                    Act::Access(touch) => touch.instruction,
                    Act::Call(call) => call.instruction,
                    Act::Block | Act::Return(_) | Act::Stop(_) => continue,
                };
                let flags =
                    [(listed.contains(&(body.key, node)), LISTED), (!is_inside, OUTSIDE), (is_exempt || peeks.contains(&one), HARMLESS)];
                let flags: u32 = flags.into_iter().filter(|&(is_set, _)| is_set).map(|(_, flag)| flag).sum();
                one.set_tag(module, [body.key.0, u64::from(node.0) << 32 | u64::from(flags)]);
                if one.is_call() && one.called().as_instruction().is_none() {
                    calls.insert(one.called().name());
                    within.extend(is_inside.then(|| one.called().name()));
                }
            }
            let (function, name) = (body.function, body.function.name());
            if has_region && !function.is_coroutine() && !function.calls_returning_twice() {
                survey.regions.insert(name.clone(), (body.key, within));
            }
            // In C, a body that is only for inlining may call the function that it stands for.
            if has_movable_code(function) && (!function.is_for_inlining() || function.has("alwaysinline") || name.starts_with("_Z")) {
                if followed.contains(&body.key) && !function.is_for_inlining() {
                    survey.followed.insert(name.clone(), Followed { key: body.key, parameters: function.parameters().len() });
                }
                for symbol in symbols.remove(&function.into()).into_iter().flatten().chain([function.into()]) {
                    let callee = Callee { name: name.clone(), nodes: body.points.len(), calls: calls.clone() };
                    survey.callees.insert(symbol.name(), (symbol.linkage(), callee));
                }
            }
        }
        survey.callees.retain(|_, (linkage, _)| *linkage != Linkage::Weak);
        survey.followed.retain(|name, _| survey.callees.contains_key(name));
        survey
    }
}

/// The load, if that is all that these nodes do.
fn lone_load<'a, 'm: 'a>(acts: impl Iterator<Item = &'a Act<'m>>) -> Option<Instruction<'m>> {
    let mut acts = acts.filter(|act| matches!(act, Act::Access(_) | Act::Call(_)));
    match (acts.next()?, acts.next()) {
        (Act::Access(touch), None) if !touch.rw.writes() => Some(touch.instruction),
        _ => None,
    }
}

/// The loads that are only compared, and that the function repeats later for another comparison, as in double-checked locking.
fn repeated_tests<'m>(module: Module<'m>, body: &Body<'m>) -> HashSet<Instruction<'m>> {
    fn tests(user: Value<'_>) -> bool {
        match user.as_instruction().map(Instruction::opcode) {
            Some(Opcode::LLVMICmp | Opcode::LLVMBr) => true,
            Some(Opcode::LLVMTrunc | Opcode::LLVMZExt | Opcode::LLVMSExt | Opcode::LLVMAnd) => user.users().all(tests),
            _ => false,
        }
    }
    let place =
        |address: Value<'m>| address.step(module).filter(|step| !step.computed).map_or((address, 0), |step| (step.base, step.constant));
    let (mut tested, mut peeks) = (HashSet::new(), HashSet::new());
    for point in body.points.iter().rev() {
        if let Act::Access(Touch { instruction, address, .. }) = point.act
            && instruction.opcode() == Opcode::LLVMLoad
            && Value::from(instruction).users().all(tests)
            && !tested.insert(place(address))
        {
            peeks.insert(instruction);
        }
    }
    peeks
}

/// What each of these units has to do.
pub(crate) fn choose<'s>(surveys: &[&'s Survey]) -> Vec<Watched> {
    let mut external: HashMap<&str, usize> = HashMap::new();
    for (unit, survey) in surveys.iter().enumerate() {
        external.extend(survey.callees.iter().filter(|(_, (linkage, _))| *linkage == Linkage::External).map(|(name, _)| (&**name, unit)));
    }
    let mut all: Vec<Watched> = surveys.iter().map(|_| Watched::default()).collect();
    let followed: BTreeSet<Followed> = surveys.iter().flat_map(|survey| survey.followed.values()).copied().collect();
    for (first, survey) in surveys.iter().enumerate() {
        (all[first].targets, all[first].followed) = (survey.followed.clone(), followed.clone());
        all[first].regions = survey.regions.iter().map(|(name, (key, _))| (name.clone(), *key)).collect();
        let regions = survey.regions.values().map(|(_, calls)| Vec::from_iter(calls));
        for calls in regions.chain(survey.followed.keys().map(|name| vec![name])) {
            // The nodes on the way to a call and in its callee, the caller's unit, the symbol, and the callee's unit.
            let found = |before: usize, caller: usize, symbol: &'s String| {
                let unit = surveys[caller].callees.contains_key(symbol).then_some(caller).or(external.get(&**symbol).copied())?;
                Some((before + surveys[unit].callees[symbol].1.nodes, caller, symbol, unit))
            };
            let mut work = BTreeSet::from_iter(calls.into_iter().filter_map(|symbol| found(0, first, symbol)));
            let (mut seen, mut left) = (HashSet::new(), MOST_NODES);
            while let Some((way, caller, symbol, unit)) = work.pop_first() {
                let (linkage, callee) = &surveys[unit].callees[symbol];
                if !seen.contains(&(unit, &callee.name)) {
                    let Some(rest) = left.checked_sub(callee.nodes) else { continue };
                    left = rest;
                    seen.insert((unit, &callee.name));
                    all[unit].copied.insert(callee.name.clone());
                    work.extend(callee.calls.iter().filter_map(|symbol| found(way, unit, symbol)));
                }
                if *linkage == Linkage::External {
                    all[unit].exported.insert(symbol.clone());
                    all[caller].imported.insert(symbol.clone());
                }
            }
        }
    }
    all
}
