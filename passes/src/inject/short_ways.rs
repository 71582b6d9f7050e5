//! Puts the runtime's short way before each hook that has one, so that a thread with a bias calls nothing (`runtime-rt/lock`, `inline`).
//!
//! The ways come with the runtime, as LLVM IR, and are found by the hook's name. Nothing here knows what they do. Each takes a *memo*: a
//! local of the function for that lock, whose first word is zeroed before every call. The hook stays, behind a test of the way's result.
//!
//! A hook that follows a call in its region gets no way, since that would find the memo empty. Any choice of ways is sound.
//! This comes last, so other passes see only calls of hooks. The compiler inlines the ways, and keeps the memos in registers.

use std::collections::{BTreeMap, HashMap, HashSet};

use model::abi::{self, Hook, LOCK_BYTES, LOCK_TABLE};
use model::budget::{METERED, TABLE};
use model::ids::LockId;
use model::plan::{Class, Plan};

use crate::PassError;
use crate::llvm::{Builder, Function, Instruction, Module, Odds, Opcode, Signature, Value, with_module};

const HOOKS: [(Hook, Role); 6] = [
    (abi::LOCK_ACQUIRE, Role::Begins),
    (abi::SCOPE_OPEN, Role::Begins),
    (abi::SCOPE_LOCK, Role::Accesses),
    (abi::SCOPE_TAKE, Role::Accesses),
    (abi::LOCK_RELEASE, Role::Ends),
    (abi::SCOPE_CLOSE, Role::Ends),
];

/// Makes a number of a frame's address. After `ptrtoint` the frame would count as captured, which forbids all later tail calls.
const FRAME: &str = "__atomfix_short_frame";
const FRAME_TEXT: &str = r#"
define i64 @__atomfix_short_frame(ptr %frame) {
  %name = call i64 asm "", "=r,0"(ptr captures(none) %frame) nounwind willreturn memory(none)
  ret i64 %name
}"#;

/// Without optimization a way is slower than its hook. Sanitizers would take the runtime's accesses for the program's.
const UNFIT: [&str; 5] = ["optnone", "sanitize_address", "sanitize_hwaddress", "sanitize_memory", "sanitize_thread"];

/// What a hook does to a region.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Begins,
    Accesses,
    Ends,
}

/// The ways of a hook, in the order in which they are tried.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Way {
    /// For an access that follows another in its scope.
    Again,
    Short,
}

/// A call of a hook that has a short way.
#[derive(Clone, Copy)]
struct Site<'m> {
    call: Instruction<'m>,
    hook: Hook,
    role: Role,
    lock: LockId,
}

impl Way {
    const ALL: [Self; 2] = [Self::Again, Self::Short];

    /// What its name has in the place of the hook's `__atomfix_`.
    fn prefix(self) -> &'static str {
        match self {
            Self::Again => "__atomfix_again_",
            Self::Short => "__atomfix_short_",
        }
    }
}

/// Does that to bitcode that calls the hooks itself, unless it names a budget: without a plan, all locks count as repairs.
pub fn with_short_ways(bitcode: &[u8], ways: &str) -> Result<Vec<u8>, PassError> {
    with_module(bitcode, |module| {
        if module.globals().all(|global| global.name() != TABLE) {
            add_short_ways(module, &Plan::default(), ways)?;
        }
        Ok(module.bitcode())
    })
}

/// `ways` are those of the runtime that the module will be linked with. If it has none, the hooks stay as they are.
pub(crate) fn add_short_ways(module: Module<'_>, plan: &Plan, ways: &str) -> Result<(), PassError> {
    // Another thread may free a coroutine's locals while it suspends.
    let is_fit = |function: &Function<'_>| !function.is_coroutine() && !UNFIT.iter().any(|attribute| function.has(attribute));
    let is_fit = |function: &Function<'_>| is_fit(function) && !function.name().contains(super::watch::SUFFIX);
    let sites_of = |function| (function, Vec::from_iter(Function::instructions(function).filter_map(|one| site(module, one))));
    let found: Vec<_> = module.functions().filter(is_fit).map(sites_of).filter(|(_, sites)| !sites.is_empty()).collect();
    if found.is_empty() || ways.is_empty() || !module.is_optimized() {
        return Ok(());
    }
    module.hide(module.global(LOCK_TABLE, module.array(module.integer(8), 0)));
    module.link_text(&format!("{ways}{FRAME_TEXT}"))?;
    for way in module.functions().filter(|function| Way::ALL.iter().any(|way| function.name().starts_with(way.prefix()))) {
        Value::from(way).internalize();
        way.add(module, "alwaysinline");
    }
    found.iter().try_for_each(|(function, sites)| lower(module, *function, sites, plan))?;
    module.verify()
}

/// Not the release of a hold whose lock has paused, whose label is computed.
fn site<'m>(module: Module<'m>, call: Instruction<'m>) -> Option<Site<'m>> {
    let name = (call.opcode() == Opcode::LLVMCall).then(|| call.called().name())?;
    let plain = METERED.iter().find(|(_, metered)| metered.name == name).map_or(name.as_str(), |(plain, _)| plain.name);
    let (hook, role) = HOOKS.into_iter().find(|(hook, _)| hook.name == plain)?;
    let address = call.argument(0)?;
    let (table, offset) = address.step(module).filter(|step| !step.computed).map_or((address, 0), |step| (step.base, step.constant));
    let is_constant = call.arguments().iter().all(|argument| argument.ty().is_plain_pointer() || argument.as_integer().is_some());
    let offset = usize::try_from(offset).ok().filter(|_| is_constant && table.name() == LOCK_TABLE)?;
    Some(Site { call, hook, role, lock: LockId::new(offset / LOCK_BYTES) })
}

fn lower<'m>(module: Module<'m>, function: Function<'m>, sites: &[Site<'m>], plan: &Plan) -> Result<(), PassError> {
    let lacks = |what: &str| PassError::Internal { what: format!("the runtime's short ways lack {what}") };
    let named = |name: &str| module.function(name).ok_or_else(|| lacks(name));
    let (builder, chosen, frame) = (Builder::new(module, function), choose(sites), Signature::of(named(FRAME)?));
    let calls: Vec<_> = function.instructions().filter(|&one| calls_out(one)).collect();
    let looping: HashSet<_> = function.loops().into_iter().flatten().collect();
    let mut memos = BTreeMap::new();
    let all = sites.iter().flat_map(|site| Way::ALL.map(|way| (site, way)));
    for (&Site { call, hook, role, lock }, way) in all.filter(|&(site, way)| chosen.contains(&(site.call, way))) {
        let short = named(&hook.name.replace("__atomfix_", way.prefix()))?;
        let words = short.first_parameter_bytes().ok_or_else(|| lacks("the size of a memo"))?.div_ceil(module.store_size(module.pointer()));
        function.instructions().take(1).for_each(|first| builder.before(first));
        let memo = *memos.entry(lock).or_insert_with(|| builder.alloca(module.array(module.pointer(), words)));
        // The first access stands for the few instructions of those that follow it once.
        let is_metered = plan.class(lock) == Class::Precaution && (way == Way::Short || looping.contains(&call));
        let mut arguments = vec![memo, module.constant(module.integer(1), is_metered.into())];
        builder.before(call);
        arguments.extend(call.arguments().into_iter().zip(&short.parameters()[2..]).map(|(given, wanted)| match role {
            _ if given.ty() == wanted.ty() => given,
            Role::Accesses => builder.word(given),
            Role::Begins | Role::Ends => builder.call(frame, &[given]),
        }));
        call.only_if(call, builder.not(builder.call(Signature::of(short), &arguments)), Odds::Rarely);
        call.add(module, "cold");
    }
    for before in calls.into_iter().chain(function.instructions().find(|one| one.opcode() != Opcode::LLVMAlloca)) {
        builder.before(before);
        memos.values().for_each(|&memo| builder.store(module.zero(module.pointer()), memo));
    }
    Ok(())
}

/// A call that only reads cannot switch threads, and leaves no more behind than a signal handler.
fn calls_out(one: Instruction<'_>) -> bool {
    one.is_writing_call() && !one.calls_intrinsic()
}

/// Follows each region from its beginning up to its calls, and returns the ways that its hooks may find open.
fn choose<'m>(sites: &[Site<'m>]) -> HashSet<(Instruction<'m>, Way)> {
    let by_call: HashMap<_, _> = sites.iter().map(|site| (site.call, site)).collect();
    let accessing: HashSet<_> =
        sites.iter().filter(|site| site.role == Role::Accesses).map(|site| (site.lock, site.call.block())).collect();
    let beginnings = sites.iter().filter(|site| site.role == Role::Begins);
    let mut chosen: HashSet<_> = beginnings.clone().map(|site| (site.call, Way::Short)).collect();
    let (mut work, mut seen) =
        (Vec::from_iter(beginnings.filter_map(|site| Some((site.lock, site.call.next()?, Way::Short)))), HashSet::new());
    while let Some((lock, one, mut way)) = work.pop() {
        match by_call.get(&one) {
            _ if !seen.insert((lock, one, way)) => continue,
            Some(site) if site.lock == lock && site.role == Role::Accesses => {
                _ = chosen.insert((one, std::mem::replace(&mut way, Way::Again)))
            }
            Some(site) if site.lock == lock => {
                chosen.insert((one, Way::Short));
                continue;
            }
            None if calls_out(one) => continue,
            _ => {}
        }
        // A branch to an access is the test of its switch, which is on.
        let (taken, others): (Vec<_>, Vec<_>) = one.successors().into_iter().partition(|&block| accessing.contains(&(lock, block)));
        let blocks = if way == Way::Short && !taken.is_empty() { taken } else { [taken, others].concat() };
        work.extend(blocks.into_iter().filter_map(|block| block.start()).chain(one.next()).map(|next| (lock, next, way)));
    }
    chosen
}
