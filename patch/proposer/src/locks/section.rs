//! Makes a range of statements one critical section. It removes their locks and unlocks of that mutex, so existing sections merge or grow.

use super::conditional::Conditions;
use super::idiom::{self, Idiom, Operation};
use super::mutex::Mutex;
use super::split;
use crate::evidence::code::{Code, locks, pauses};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{has_word, words};
use crate::syntax::run::Run;

/// With more ways out of a section than this, a wrapper that locks is shorter than an unlock before each.
const MOST_EXITS: usize = 3;

/// The statements that then hold the mutex, which may be more; `None` if these cannot be made a section. `all` are those of the whole patch.
pub(crate) fn hold<'a>(code: &Code<'a>, mutex: &Mutex<'a>, run: Run<'a>, all: &[Run<'a>], edits: &mut Edits<'a>) -> Option<Run<'a>> {
    let idiom = mutex.at(code, run)?;
    let inner: Vec<(Item<'a>, Operation)> =
        run.descendants().into_iter().filter_map(|item| Some((item, idiom.operation(code, item)?))).collect();
    let jumps_in_macro = words(&run.file().plain[run.bytes()]).any(|(_, word)| code.sources.macros.jumps(word));
    if idiom.unlock.is_some() && inner.is_empty() && (jumps_in_macro || run.exits().len() > MOST_EXITS) {
        let body = Run::body(run.first.function()?)?;
        let Idiom { lock, unlock, mutex: path } = mutex.at(code, body)?;
        let conditions = Conditions::of(code, mutex, &path, body)?;
        let idiom = Idiom { lock: conditions.around(&lock), unlock: unlock.map(|unlock| conditions.around(&unlock)), mutex: path };
        return split::wrap(code, &idiom, run.first.function()?, "", edits).map(|()| body);
    }
    if inner.iter().any(|(item, _)| item.is_body()) {
        return None;
    }
    inner.iter().for_each(|&(item, _)| edits.delete(item));
    make_mutable(mutex, &idiom, run, edits);

    let acquisitions = inner.iter().filter(|(_, operation)| *operation != Operation::Unlock);
    let own = acquisitions.min_by_key(|(item, _)| (idiom::is_shared(code, *item), !idiom::is_movable(*item)));
    let (starts_held, ends_held) = (idiom.is_held_before(code, run.first), idiom.is_held_after(code, run.last));
    let conditions = if starts_held { Conditions::default() } else { Conditions::of(code, mutex, &idiom.mutex, run)? };
    // A guard cannot stand under a test, and a section that is there would have to keep its own.
    if !conditions.tests.is_empty() && (idiom.unlock.is_none() || !inner.is_empty()) {
        return None;
    }
    if !starts_held && own.map_or(idiom.unlock.is_none(), |(_, operation)| *operation == Operation::Guard) {
        let lock = own.map_or_else(|| with_free_name(&idiom, run, all), |(item, _)| item.text().to_owned());
        return guard(code, &idiom, run, all, (&lock, &conditions), edits);
    }
    let release = inner.iter().find(|(_, operation)| *operation == Operation::Unlock).map(|&(item, _)| item);
    let unlock = release
        .map(|item| item.text().to_owned())
        .or(idiom.unlock.clone())
        .or_else(|| Some(format!("{}.unlock();", idiom::guard_named(code, own?.0)?.name.text())))?;
    // A guard releases the mutex when its block is left.
    let guard = release.and_then(|release| idiom::guard_named(code, release)).map(|guard| guard.declaration);
    if jumps_in_macro && guard.is_none() {
        return None;
    }
    let lock = (!starts_held).then(|| conditions.around(own.map_or(&*idiom.lock, |(item, _)| item.text())));
    let unlock = conditions.around(&unlock);
    let is_released = run.ends_in_jump() || (run.rest().is_none() && guard.is_some_and(|guard| guard.parent() == run.first.parent()));
    let (before, after) = (Vec::from_iter(lock.as_deref()), Vec::from_iter((!ends_held && !is_released).then_some(&*unlock)));
    // A lone jump gets its braces with its unlock.
    if run.is_bare() && run.first == run.last && run.ends_in_jump() {
        let value = run.first.child().filter(|_| run.first.is("return_statement"));
        let kept = value.zip(split::result_of(run.first.function()?)).map(|(value, (declaration, name))| {
            edits.replace(value, name);
            format!("{declaration} = {};", value.text())
        });
        edits.braced(run, &before.into_iter().chain(kept.as_deref()).chain([&*unlock]).collect::<Vec<_>>(), &[]);
        return Some(run);
    }
    if run.is_bare() {
        edits.braced(run, &before, &after);
    } else {
        edits.before(run, &before);
        edits.after(run, &after);
    }
    let exits = run.exits().into_iter().filter(|&exit| !idiom.is_held_before(code, exit));
    exits.filter(|exit| guard.is_none() || !exit.is("return_statement")).try_for_each(|exit| release_before(code, exit, &unlock, edits))?;
    Some(run)
}

/// A guard lasts to the end of its block if nothing there locks, waits, loops or calls back.
fn guard<'a>(
    code: &Code<'a>,
    idiom: &Idiom,
    run: Run<'a>,
    all: &[Run<'a>],
    (lock, conditions): (&str, &Conditions<'a>),
    edits: &mut Edits<'a>,
) -> Option<Run<'a>> {
    let blocks: Vec<Item<'a>> = run.statements().into_iter().filter(|item| idiom.is_guarded_block(code, *item)).collect();
    blocks.iter().for_each(|&block| edits.unwrap(block));
    let is_quiet = |rest: Run<'a>| {
        let has_label = rest.descendants().iter().any(|item| item.is("labeled_statement"));
        blocks.is_empty()
            && !all.iter().any(|other| other.overlaps(rest))
            && !has_label
            && rest.loops() == 0
            && !code.calls_foreign(rest)
            && !code.may(rest, |call| locks(call) || pauses(call))
    };
    let is_in_block = !run.is_bare() && run.first.parent()?.is("compound_statement");
    let declared: Vec<Variable<'a>> = run.statements().into_iter().flat_map(Variable::all_of).collect();
    let is_needed = |item: &Item<'a>| declared.iter().any(|local| Run::from(*item).mentions(local.name.text()));
    let last_use = run.rest().and_then(|rest| rest.statements().into_iter().rfind(is_needed));
    match last_use {
        _ if is_in_block && (idiom.is_held_after(code, run.last) || run.rest().is_none_or(is_quiet)) => {}
        None => {
            edits.braced(run, &[&conditions.around(lock)], &[]);
            return Some(run);
        }
        Some(_) if let Some(movable) = idiom::as_movable(lock) => {
            edits.before(run, &[&conditions.around(&movable)]);
            edits.after(run, &[&conditions.around(&format!("{}.unlock();", idiom::guard_name(lock)?))]);
            return Some(run);
        }
        Some(_) => {}
    }
    edits.before(run, &[&conditions.around(lock)]);
    Some(Run { last: run.rest().map_or(run.last, |rest| rest.last), ..run })
}

/// The idiom's guard in its simplest form, under a name that neither the function nor an earlier guard of the patch uses.
pub(crate) fn with_free_name<'a>(idiom: &Idiom, run: Run<'a>, all: &[Run<'a>]) -> String {
    let Some(name) = idiom::guard_name(&idiom.lock) else { return idiom.lock.clone() };
    let (locals, scope) = (Variable::in_scope(run.first), run.first.parent().map_or(run, Run::from));
    let is_free =
        |name: &String| !has_word(&idiom.mutex, name) && !scope.mentions(name) && locals.iter().all(|local| local.name.text() != name);
    let is_around =
        |other: &&Run<'a>| other.first.start() < run.first.start() && other.first.parent().is_some_and(|block| block.contains(run.first));
    let names = [name.to_owned(), "guard".to_owned()].into_iter().chain((2_u32..).map(|number| format!("{name}{number}")));
    let free = names.filter(is_free).nth(all.iter().filter(is_around).count()).unwrap_or_default();
    let (head, arguments) = idiom.lock.split_at(name.as_ptr().addr() - idiom.lock.as_ptr().addr());
    let simplest = if run.file().plain.contains("std::lock_guard") { "std::lock_guard" } else { "std::unique_lock" };
    format!("{}{free}{}", head.replace("std::unique_lock", simplest), &arguments[name.len()..])
}

/// Unlocks before a jump, but after its value is computed.
pub(crate) fn release_before<'a>(code: &Code<'a>, exit: Item<'a>, unlock: &str, edits: &mut Edits<'a>) -> Option<()> {
    let Some(value) = exit.child().filter(|_| exit.is("return_statement") && !code.points(exit.into()).is_empty()) else {
        edits.precede(exit.into(), &[unlock]);
        return Some(());
    };
    let (declaration, name) = split::result_of(exit.function()?)?;
    edits.replace(value, &*name);
    // C allows no declaration right after a label.
    if exit.is_statement() {
        edits.declare(exit.into(), declaration, &name, value.text());
        edits.before(exit.into(), &[unlock]);
    } else {
        edits.braced(exit.into(), &[&format!("{declaration} = {};", value.text()), unlock], &[]);
    }
    Some(())
}

/// A const method can only lock a mutable member.
pub(crate) fn make_mutable<'a>(mutex: &Mutex<'a>, idiom: &Idiom, run: Run<'a>, edits: &mut Edits<'a>) {
    let is_const = run.first.is_const();
    let is_own = !idiom.mutex.trim_start_matches("this->").contains(['.', '>']);
    if let Some(field) =
        mutex.variable.filter(|field| is_const && is_own && !field.is_global() && field.owner().is_some() && !field.has("mutable"))
    {
        edits.insert(field.name.file, field.declaration.start(), "mutable ");
    }
}
