//! Inserts a plan's locks, instrumentation hooks, or both into a module. Sites are collected on the unchanged module first, so node numbers
//! and keys are the same with and without a plan.
//!
//! In a function, locks are inserted before hooks, so that the lock operations around an access also enclose its hooks. The function's
//! exits are instrumented last (see `llvm::Function::ways_out`).

use std::collections::{BTreeMap, BTreeSet};

use model::external::{self, Attribute};
use model::ids::{LockId, SiteKey};
use model::operation::is_standard_library;
use model::pass::Divided;
use model::plan::Plan;
use serde_bytes::ByteBuf;

use crate::extract::{self, Act, Body, Calls};
use crate::inject::{Atomics, Copies, Glances, PlannedBody, operations_of};
use crate::instrument::{
    Bare, Cancellation, OwnLocals, WaysOut, add_frame, bind_hooks_early, cover_jumps, cover_suspensions, cover_ways_out, enter,
    inline_hooks, instrument_nodes, look_once, private_addresses, quiet_functions, uncaptured_locals, unhook_locals, use_sized_hooks,
};
use crate::leaves::Leaves;
use crate::llvm::{Builder, Function, Instruction, Module, with_module};
use crate::weave::{Inserter, Weaver};
use crate::{Hooks, PassError, Skip, Transformed, inject};

/// What to do to a module.
#[derive(Clone, Copy, Debug)]
pub struct Transform<'a> {
    /// Locks to inject.
    pub plan: Option<&'a Plan>,
    /// Hooks to add.
    pub hooks: Option<Hooks>,
    /// Functions that the program defines, in whatever module: the hooks of the gate tell them from those of libraries.
    pub own: &'a BTreeSet<String>,
}

/// What only some of the builds of a whole program ask for besides.
#[derive(Default)]
pub(crate) struct Extras<'a> {
    /// Inserts the events of properties.
    pub(crate) weaver: Option<&'a Weaver>,
    /// That of the whole program. Without it, the module's own counts.
    pub(crate) cancellation: Option<Cancellation>,
    /// Whether calls on libraries' mutexes are reported to the lock runtime.
    pub(crate) announces_mutexes: bool,
    /// The sites of the calls that the gate may repeat.
    pub(crate) repeated: Option<&'a BTreeSet<SiteKey>>,
}

/// Transforms a module. With a plan, the program needs [`inject::lock_table`].
pub fn transform(bitcode: &[u8], what: &Transform<'_>) -> Result<Transformed, PassError> {
    with_module(bitcode, |module| {
        transform_module(module, what, Extras::default()).map(|done| Transformed { bitcode: module.bitcode(), ..done })
    })
}

/// The same for a unit of a program that atomfix builds, without hooks that inlining makes needless.
pub(crate) fn rewrite_unit(bitcode: &[u8], what: &Transform<'_>, extras: Extras<'_>) -> Result<Transformed, PassError> {
    with_module(bitcode, |module| {
        if what.hooks == Some(Hooks::Gate) {
            crate::rust::trim(module)?;
        }
        let done = transform_module(module, what, extras)?;
        if what.hooks == Some(Hooks::Gate) {
            finish_gated(module)?;
        }
        Ok(Transformed { bitcode: module.bitcode(), ..done })
    })
}

/// A unit of a file that ships, and the repairs of which it opens scopes.
pub(crate) fn harden_unit(
    bitcode: &[u8],
    plan: &Plan,
    cancellation: Cancellation,
    announces_mutexes: bool,
) -> Result<(Transformed, BTreeSet<LockId>), PassError> {
    with_module(bitcode, |module| {
        let what = Transform { plan: Some(plan), hooks: None, own: &BTreeSet::new() };
        let extras = Extras { cancellation: Some(cancellation), announces_mutexes, ..Extras::default() };
        let done = transform_module(module, &what, extras)?;
        let scoped = inject::locks_with_scopes(module, plan);
        Ok((Transformed { bitcode: module.bitcode(), ..done }, scoped))
    })
}

/// Gives such a unit its idle bodies, once the `scoped` repairs of all units are known.
pub(crate) fn finish_hardened(unit: Transformed, plan: &Plan, scoped: &BTreeSet<LockId>) -> Result<Transformed, PassError> {
    if !inject::has_switches(plan) {
        return Ok(unit);
    }
    let finished = with_module(&unit.bitcode, |module| {
        let operations = unit.operations + inject::add_idle_bodies(module, plan, scoped)? as u64;
        Ok((operations > 0).then(|| (module.bitcode(), operations)))
    })?;
    Ok(match finished {
        Some((bitcode, operations)) => Transformed { bitcode, operations, ..unit },
        None => unit,
    })
}

/// As [`rewrite_unit`] with only the gate's hooks, except that a Rust program is divided and its parts are left to [`finish_part`].
pub(crate) fn gate_in_parts(bitcode: &[u8], own: &BTreeSet<String>) -> Result<Divided, PassError> {
    with_module(bitcode, |module| {
        let is_rust = crate::rust::trim(module)?;
        let mut transformed = transform_module(module, &Transform { plan: None, hooks: Some(Hooks::Gate), own }, Extras::default())?;
        let parts: Vec<ByteBuf> = if is_rust { module.divide().into_iter().map(ByteBuf::from).collect() } else { Vec::new() };
        if parts.is_empty() {
            finish_gated(module)?;
            transformed.bitcode = module.bitcode();
        }
        Ok(Divided { transformed, parts })
    })
}

/// As [`rewrite_unit`] with the gate's hooks, where the gate can also repeat the calls at these sites.
pub(crate) fn gate_for_overlap(
    bitcode: &[u8],
    own: &BTreeSet<String>,
    plan: Option<&Plan>,
    repeated: &BTreeSet<SiteKey>,
) -> Result<Transformed, PassError> {
    with_module(bitcode, |module| {
        let what = Transform { plan, hooks: Some(Hooks::Gate), own };
        let done = transform_module(module, &what, Extras { repeated: Some(repeated), ..Extras::default() })?;
        module.wrap_marked_calls();
        finish_gated(module)?;
        Ok(Transformed { bitcode: module.bitcode(), ..done })
    })
}

pub(crate) fn finish_part(bitcode: &[u8]) -> Result<ByteBuf, PassError> {
    with_module(bitcode, |module| finish_gated(module).map(|()| module.bitcode().into()))
}

/// Makes the gate's hooks cheap.
fn finish_gated(module: Module<'_>) -> Result<(), PassError> {
    unhook_locals(module)?;
    use_sized_hooks(module);
    bind_hooks_early(module);
    module.verify()
}

/// Transforms a live module; the result's bitcode is left empty.
pub(crate) fn transform_module(module: Module<'_>, what: &Transform<'_>, extras: Extras<'_>) -> Result<Transformed, PassError> {
    let (hooks, Extras { weaver, cancellation, announces_mutexes, repeated }) = (what.hooks, extras);
    let cancellation = cancellation.unwrap_or_else(|| Cancellation::of(module.functions().map(Function::name)));
    let mut bodies = extract::bodies(module)?;
    let shipped = what.plan.filter(|_| hooks.is_none());
    let copies = shipped.map_or_else(|| Ok(Copies::default()), |plan| Copies::of(module, &bodies, plan))?;
    let mut joins = weaver.map(|weaver| weaver.select(module, &bodies)).unwrap_or_default().into_iter();
    let strengthened: Vec<usize> = bodies.iter().map(|body| what.plan.map_or(0, |plan| inject::strengthen(module, body, plan))).collect();
    let marked = bodies.iter_mut().map(|body| what.plan.map_or_else(|| Ok(Atomics::default()), |plan| Atomics::mark(body, plan)));
    let atomics = marked.collect::<Result<Vec<_>, _>>()?;
    let is_atomic: Vec<bool> = atomics.iter().zip(&strengthened).map(|(atomics, orders)| atomics.len() + orders > 0).collect();
    if matches!(hooks, Some(Hooks::Gate | Hooks::RecordInline)) {
        // What functions of the C library only read. Not before, since which locals are nodes depends on whether functions keep addresses.
        module.run_passes("inferattrs")?;
    }
    let mut planned = match what.plan {
        Some(plan) => {
            let locks = inject::beside_atomics(plan);
            let locks = locks.as_ref().unwrap_or(plan);
            operations_of(shipped.and_then(|_| inject::beside_copies(locks)).as_ref().unwrap_or(locks), &bodies)?
        }
        None => bodies.iter().map(|_| PlannedBody::default()).collect(),
    };
    planned.iter_mut().filter(|_| hooks.is_some()).for_each(|planned| planned.uses.clear());
    let repeated = repeated.filter(|sites| !sites.is_empty());
    let mut private = private_addresses(&bodies);
    if hooks != Some(Hooks::Gate) {
        private.extend(uncaptured_locals(&bodies));
    }
    for point in bodies.iter().flat_map(|body| &body.points) {
        if let (Act::Call(call), Some(site)) = (&point.act, point.site.filter(|site| repeated.is_some_and(|sites| sites.contains(site)))) {
            call.instruction.mark_call(site);
            // That thread gets the call's arguments.
            private.clear();
        }
    }
    let bare = Bare { quiet: quiet_functions(&bodies, &private), private, own: what.own, shows_results: repeated.is_some() };
    let mut done = Transformed { bitcode: Vec::new(), sites: 0, skipped: BTreeMap::new(), refused: Vec::new(), operations: 0 };
    done.operations += strengthened.iter().sum::<usize>() as u64;
    let leaves = Leaves::of(module);
    let mut locking = Vec::new();
    if hooks == Some(Hooks::Gate) {
        crate::rust::announce_tasks(module, &bodies)?;
    }
    for ((body, planned), atomics) in bodies.iter().zip(&planned).zip(atomics) {
        let waits = what.plan.map_or_else(Vec::new, |plan| inject::listed_calls(module, plan, body));
        let open = is_open(body, hooks);
        count(body, planned, open, &mut done);
        if hooks == Some(Hooks::Gate) && open && body.skipped.contains_key(&Skip::VectorMemory) {
            let why = "its vector memory accesses, such as gathers and scatters, are not instrumented";
            done.refused.push((body.function.name(), why.to_owned()));
        }
        let joins = joins.next().unwrap_or_default();
        done.operations += (waits.len() + joins.len() + atomics.len()) as u64;
        if planned.len() + waits.len() + joins.len() + atomics.len() > 0 {
            locking.push(body.function);
        }
        if planned.needs_frame() || !joins.is_empty() || hooks.is_some_and(|hooks| open && hooks != Hooks::Gate) {
            cancellation.prepare(module, body.function);
        }
        let events = Inserter::begin(module, body.function, &joins, hooks)?;
        let own_locals = OwnLocals::of(body.function);
        if open {
            let glances = if hooks.is_none() && events.is_none() && atomics.len() == 0 { Glances::Yes } else { Glances::No };
            change(module, (body, planned, &waits), hooks, glances, &bare)?;
        } else {
            inject::give_up_before(module, body.function, &waits);
        }
        events.into_iter().for_each(Inserter::finish);
        atomics.lower(module, body.function);
        if let Some(plan) = what.plan.filter(|plan| hooks.is_none() && planned.len() > 0 && inject::has_switches(plan)) {
            inject::add_switches(module, (body.key, body.function), planned, plan);
        }
        own_locals.into_iter().for_each(|locals| locals.keep_others_on_stack(module));
    }
    if announces_mutexes {
        done.operations += inject::announce_library_mutexes(module)?;
    }
    let copying = copies.apply(module);
    done.operations += copying.len() as u64;
    locking.extend(copying);
    leaves.realign(module);
    if what.hooks.is_some() {
        strip_promises(module);
    } else {
        inject::strip_promises_of_callers(module, locking);
    }
    if what.plan.is_some() {
        inject::keep_frames_local(module);
    }
    let changed = |(body, planned): (&Body<'_>, &PlannedBody)| is_open(body, hooks) && (hooks.is_some() || planned.len() > 0);
    bodies.iter().zip(&planned).filter(|pair| changed(*pair)).for_each(|(body, _)| keep_body(body.function));
    bodies.iter().zip(is_atomic).filter(|&(_, is_atomic)| is_atomic).for_each(|(body, _)| keep_body(body.function));
    if what.hooks == Some(Hooks::Gate) {
        look_once(module);
    }
    if what.hooks == Some(Hooks::RecordInline) {
        inline_hooks(module)?;
    }
    if let Some(plan) = what.plan.filter(|plan| hooks.is_none() && weaver.is_none() && inject::has_switches(plan)) {
        inject::merge_sections(module, &bodies.iter().map(|body| (body.key, body.function)).collect(), plan)?;
    }
    module.verify()?;
    Ok(done)
}

/// Whether anything is inserted into a body. The gate's hooks stand before instructions and change nothing else.
fn is_open(body: &Body<'_>, hooks: Option<Hooks>) -> bool {
    body.refused.is_none_or(|refusal| hooks == Some(Hooks::Gate) && refusal.calls == Calls::Allowed)
}

fn count(body: &Body<'_>, planned: &PlannedBody, open: bool, done: &mut Transformed) {
    for (reason, number) in &body.skipped {
        *done.skipped.entry(*reason).or_default() += number;
    }
    match body.refused.filter(|_| !open) {
        Some(refusal) => done.refused.push((body.function.name(), refusal.why.to_owned())),
        None => {
            done.sites += body.points.iter().filter(|point| point.site.is_some()).count() as u64;
            done.operations += planned.len() as u64;
        }
    }
}

/// Templates of C++ that a library has instances of (`std::string`) are there for inlining only: what was changed in them has to stay where they
/// are not inlined. In C such a body may call the function that it stands for.
fn keep_body(function: Function<'_>) {
    // Their caches are filled by whoever comes first, with what all others would write.
    const FACETS: &str = "NKSt5ctypeI";
    let name = function.name();
    if function.is_for_inlining() && name.starts_with("_Z") && !name.contains(FACETS) {
        function.keep_body();
    }
}

/// Changes one body. Whatever stands before calls is inserted before its ways out are covered: that may make other instructions of calls.
fn change<'m>(
    module: Module<'m>,
    (body, planned, waits): (&Body<'m>, &PlannedBody, &[Instruction<'m>]),
    hooks: Option<Hooks>,
    glances: Glances,
    bare: &Bare<'_, 'm>,
) -> Result<(), PassError> {
    if hooks == Some(Hooks::Gate) {
        crate::instrument::announce_orders(module, body, bare);
    }
    let hooks = hooks.filter(|_| !bare.quiet.contains(&body.function));
    let record = hooks == Some(Hooks::Record) || (hooks == Some(Hooks::RecordInline) && !is_standard_library(&body.function.name()));
    let locks = planned.needs_frame();
    let several = hooks == Some(Hooks::Gate) && external::has(&body.function.name(), Attribute::LocksSeveral);
    let ways = WaysOut { leave: record, unwind: locks, locks: several };
    if hooks.is_none() && planned.len() == 0 {
        inject::give_up_before(module, body.function, waits);
        return Ok(());
    }
    let builder = Builder::new(module, body.function);

    let operations = inject::anchored(module, body, planned)?;
    let frame = if record || locks || several { Some(add_frame(body.function, &builder)?) } else { None };
    if let Some(frame) = frame {
        enter(body, ways, frame, &builder)?;
    }
    inject::insert_orders(&operations, &builder);
    if let Some(frame) = frame {
        inject::apply(body, &operations, glances, frame, &builder);
    }
    inject::guard_accesses(body, &operations, planned, &builder)?;
    inject::restart_checks(body.function, planned, &builder);
    // After the restarts, for which any call is a side effect.
    inject::report_uses(body, &planned.uses, &builder)?;
    if let Some(hooks) = hooks {
        instrument_nodes(body, hooks, bare, frame, &builder)?;
    }
    inject::give_up_before(module, body.function, waits);
    if let Some(frame) = frame {
        // Instrumentation may have replaced calls, and its own frames end on every way out.
        let spared = if hooks.is_none() { inject::calls_outside_regions(body, planned) } else { Vec::new() };
        if locks {
            cover_jumps(body.function, frame, &builder);
        }
        cover_suspensions(body, ways, frame, &builder);
        module.sparing(spared, || cover_ways_out(body.function, ways, frame, &builder));
    }
    Ok(())
}

/// Promises that hooks break are taken back from every function and every call: which callees have hooks is not known here,
/// since they may be in other modules. LLVM infers those of library functions anew.
fn strip_promises(module: Module<'_>) {
    for function in module.functions().filter(|function| !function.is_intrinsic()) {
        function.strip_promises();
        function.calls().filter(|call| !call.calls_intrinsic()).for_each(Instruction::strip_promises);
    }
}
