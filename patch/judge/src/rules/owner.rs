//! Owner: a patch must edit the code that owns the data, not a caller that merely uses its type or module.
//!
//! Fixing one caller leaves the bug for the others. Editing the test might only hide the failure, so removing an assertion is refused too.

use std::collections::BTreeSet;

use outline::{Operation, Role};
use predictor::ordered::Gather;

use crate::code::{Field, FunctionId};
use crate::compared::{Build, Compared};
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Frame, Hold, Site};
use crate::verdict::{Finding, Refusal, Rule, gravest};
use crate::version::Version;
use crate::walk::{Reached, Search};
use crate::witness::Side;

pub(super) fn check(compared: &Compared<'_>) -> Option<Finding> {
    let (before, after) = (&compared.before, &compared.after);
    let names: BTreeSet<Name> = compared.failing.iter().filter_map(|reached| reached.access()).flat_map(|(at, _)| at.names()).gather();
    let is_mere_caller = |(function, earlier)| !owns(compared, &names, earlier) && is_caller(compared, (function, earlier));
    // A repair of the owner may come with a new test, or need another call.
    let is_in_place_of_owner = compared.edited().all(is_mere_caller);
    gravest(compared.edited().filter_map(|(function, earlier)| {
        let line = after.changed_lines(function).chain(before.changed_lines(earlier)).next()?;
        let (name, is_client) = (after.version.code.functions[function].name(), is_client(&before.version, earlier));
        let refusal = |message: String| Refusal::new(Rule::Owner, message).at(vec![after.version.line(function, line)]);
        if is_client && assertions(&after.version, function) < assertions(&before.version, earlier) {
            let is_certain = is_in_place_of_owner || before.version.is_beside_main(earlier);
            return Some(refusal(format!("removes an assertion from {name}")).proved_if(is_certain));
        }
        if is_mere_caller((function, earlier)) {
            let called = compared.failing.iter().filter(|reached| reached.stack.iter().any(|frame| frame.function == earlier));
            let callee = called.chain(&compared.failing).map(|reached| reached.frame().function).find(|&callee| callee != earlier);
            let owner = callee.map_or_else(|| "the code that it calls".to_owned(), |callee| before.version.code.functions[callee].name());
            let message = format!("edits {name}, which is only a caller; other callers of {owner} still have the bug");
            return Some(refusal(message).proved_if(is_in_place_of_owner && is_test(compared, earlier)));
        }
        let mutex = (is_client || is_test(compared, earlier)).then(|| borrowed_mutex(compared, function))??;
        Some(Finding::Suspicion(refusal(format!(
            "locks {} in {name}, a client; other clients still have the bug",
            compared.told(Some(&mutex))
        ))))
    }))
}

/// Whether a function of the original is certainly no part of a library: it is no member, and stands beside `main` or beside a
/// client that ran, starts threads and has no caller, as the case of a test framework.
fn is_test(compared: &Compared<'_>, function: FunctionId) -> bool {
    let version = &compared.before.version;
    let file = |function: FunctionId| &version.code.functions[function].outline.file;
    let is_driver = |own: FunctionId| {
        file(own) == file(function)
            && version.callers[own].is_empty()
            && compared.witness.ran.contains(&*version.code.functions[own].symbol)
            && version.directs_threads(own)
            && is_client(version, own)
    };
    !is_member(version, function) && (version.is_beside_main(function) || version.project().any(is_driver))
}

/// A mutex of another file or of a class that a client takes now, though no client did before.
fn borrowed_mutex(compared: &Compared<'_>, client: FunctionId) -> Option<Name> {
    let file = &compared.after.version.code.functions[client].outline.file;
    let taken = |version: &Version<'_>, function: FunctionId| compared.guards.taken(&version.facts[function].sites);
    let is_beside = |version: &Version<'_>, own: FunctionId| version.code.functions[own].outline.file == *file && !is_member(version, own);
    let (before, after) = (&compared.before.version, &compared.after.version);
    taken(after, client).into_iter().find(|mutex| {
        after.standing().any(|own| !is_beside(after, own) && taken(after, own).contains(mutex))
            && !before.standing().any(|own| is_beside(before, own) && taken(before, own).contains(mutex))
    })
}

fn assertions(version: &Version<'_>, function: FunctionId) -> usize {
    version.own_sites(function).filter(|site| site.act == Act::Abort).map(|site| site.place).gather::<BTreeSet<_>>().len()
}

/// Whether a function is a test's own: it starts threads or is what they run, and is beside `main` or no member of what it works on.
fn is_client(version: &Version<'_>, function: FunctionId) -> bool {
    let own = &version.code.functions[function];
    let has_records = |site: &Site| matches!(&site.act, Act::Access { at, .. } if !at.is_private() && at.names().next().is_some());
    let is_library = !version.is_beside_main(function) && own.scope.is_empty() && version.own_sites(function).any(has_records);
    version.is_thread_code(function) && own.outline.role == Role::Plain && !is_library && !is_member(version, function)
}

/// Whether a function of the original owns some of the failure's data, whose `names` these are.
fn owns(compared: &Compared<'_>, names: &BTreeSet<Name>, function: FunctionId) -> bool {
    let version = &compared.before.version;
    let (code, own) = (&version.code, &version.code.functions[function]);
    let of = |side: &Side| code.function(&side.stack.last()?.0);
    // A method is its class's even if it leaves all fields to other methods.
    let classes: BTreeSet<&str> = version.project().flat_map(|own| fields(version, own)).map(|field| &*field.record).gather();
    let is_method = |other: FunctionId| classes.contains(&*code.functions[other].scope) || is_member(version, other);
    let is_neighbor = |other: FunctionId| code.functions[other].outline.file == own.outline.file && !is_method(other);
    let ends_life = |side: &Side| {
        let below = side.stack.iter().skip_while(|(symbol, _)| **symbol != *own.symbol);
        below.clone().next().is_some()
            && (side.frees
                || below.filter_map(|(symbol, _)| code.function(symbol)).any(|callee| code.functions[callee].outline.role != Role::Plain))
    };
    let is_party = compared.witness.failing().any(|side| of(side) == Some(function) && !side.frees);
    // Whoever makes or frees an object answers to the threads that it gave it to, but not for what the object's own members do.
    let mut sides = compared.witness.conflicts.iter().flat_map(|[one, other]| [(one, other), (other, one)]);
    let is_party = is_party || sides.any(|(side, other)| ends_life(side) && of(other).is_some_and(is_neighbor));
    let synchronizes = version.own_sites(function).any(|site| matches!(site.act, Act::Acquire { .. } | Act::Notify));
    let is_member = names.iter().filter_map(Name::record).any(|record| own.is_within(record));
    // A file owns the globals that its functions name, and the type whose functions it has, but for the test in it.
    let names_global = |frame: &Frame| {
        let mut sites = version.own_sites(frame.function).filter(|site| site.stack[0] == *frame);
        sites.any(|site| site.act.pointers().any(|at| matches!(at.root, Root::Global(_))))
    };
    let mut accessors = compared.failing.iter().map(Reached::frame).filter(|frame| is_neighbor(frame.function));
    let shares_file = accessors.any(|frame| names_global(frame) || !is_client(version, function));
    let pointers = version.facts[function].sites.iter().flat_map(|site| site.act.pointers());
    let globals = pointers.filter_map(|at| at.names().next()).filter(|name| name.record().is_none());
    let holds_it = !is_client(version, function)
        && globals.chain(fields(version, function).cloned().map(Name::Field)).any(|name| names.contains(&name));
    // In C, the functions of a type are those that know its members.
    let records: BTreeSet<Name> = compared.failing.iter().filter_map(|reached| Some(reached.access()?.0.leaf()?.name)).gather();
    let knows_type =
        &*own.symbol != "main" && fields(version, function).any(|field| records.iter().any(|name| name.record() == Some(&field.record)));
    is_party || synchronizes || is_member || knows_type || shares_file || holds_it || is_locked_by_file(version, names, function)
}

/// Whether the file of a function holds a mutex elsewhere around the failure's data, which lies behind a global. Then its type leaves
/// the locking to that file.
fn is_locked_by_file(version: &Version<'_>, names: &BTreeSet<Name>, function: FunctionId) -> bool {
    let file = |own: FunctionId| &version.code.functions[own].outline.file;
    let neighbors = version.project().filter(|&own| file(own) == file(function));
    let takes = |own: FunctionId, held: &Hold| {
        version.own_sites(own).any(|site| matches!(&site.act, Act::Acquire { hold, .. } if hold.mutex.is(&held.mutex)))
    };
    let locked =
        neighbors.flat_map(|own| version.facts[own].sites.iter().filter(move |site| site.held.iter().any(|held| takes(own, held))));
    let search = Search { is_wanted: &|site| matches!(site.act, Act::Access { .. }), enters: &|_, _| true, notable: names };
    let is_failing =
        |at: &Pointer| matches!(at.root, Root::Global(_)) && at.names().count() > 1 && at.names().all(|name| names.contains(&name));
    version.walk(locked, &search).iter().filter_map(Reached::access).any(|(at, _)| is_failing(at))
}

/// The fields that a function's own code steps to.
fn fields<'v>(version: &'v Version<'_>, function: FunctionId) -> impl Iterator<Item = &'v Field> {
    let operations = version.code.functions[function].outline.blocks.iter().flat_map(|block| &block.operations);
    operations.filter_map(
        move |(operation, _)| if let Operation::Step { field, .. } = operation { version.code.field_in(function, (*field)?) } else { None },
    )
}

/// Whether a function is a member of a class that has data.
fn is_member(version: &Version<'_>, function: FunctionId) -> bool {
    let own = &version.code.functions[function];
    fields(version, function).any(|field| own.is_within(&field.record))
}

/// Whether an edit of a function that owns nothing stands in for a repair: it changes the test, or locks around the failing accesses.
fn is_caller(compared: &Compared<'_>, (function, earlier): (FunctionId, FunctionId)) -> bool {
    let (before, after) = (&compared.before, &compared.after);
    if is_client(&before.version, earlier) {
        return !only_initializes(compared, (function, earlier));
    }
    let symbol = &*before.version.code.functions[earlier].symbol;
    let is_above = compared.witness.conflicts.iter().flatten().any(|side| side.stack.iter().any(|(own, _)| own == symbol));
    is_above && after.version.facts[function].locks() && !before.version.facts[earlier].locks()
}

/// A program that fills in a structure by hand must also initialize its new mutex, by a call or in the structure's initializer.
fn only_initializes(compared: &Compared<'_>, (function, earlier): (FunctionId, FunctionId)) -> bool {
    let is_setting_up = |build: &Build<'_>, function: FunctionId| {
        let own = &build.version.code.functions[function];
        let operations = || own.outline.blocks.iter().flat_map(|block| &block.operations);
        let is_managed = |line| build.version.own_sites(function).any(|site| site.stack[0].position[0] == line && site.act.manages_mutex());
        let is_filled = |line| {
            let mut own = operations().filter(|(_, position)| position[0] == line).map(|(operation, _)| operation);
            own.clone().any(|operation| matches!(operation, Operation::CopyBytes { .. }))
                && !own.any(|operation| matches!(operation, Operation::Call { .. }))
        };
        build.changed_lines(function).all(|line| is_managed(line) || is_filled(line))
    };
    let mutexes = |version: &Version<'_>| compared.guards.taken(version.facts.iter().flat_map(|facts| &facts.sites));
    is_setting_up(&compared.after, function)
        && is_setting_up(&compared.before, earlier)
        && !mutexes(&compared.after.version).is_subset(&mutexes(&compared.before.version))
}
