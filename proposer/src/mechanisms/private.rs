//! Patches that end the sharing: a local for a value that is read twice, a copy in place of a reference, a buffer for each thread, and
//! initialization that runs once.

use model::program::Callee;

use crate::draft::{Case, Draft, function_of, listed};
use crate::evidence::code::{Code, Point};
use crate::evidence::effects::Effects;
use crate::evidence::observed::Observed;
use crate::syntax::declarations::{Variable, unused_name};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Functions of the C library with static state: the type, name and extent of what their `_r` forms take instead.
const REENTRANT: [[&str; 4]; 5] = [
    ["gmtime", "struct tm ", "calendar", ""],
    ["localtime", "struct tm ", "calendar", ""],
    ["ctime", "char ", "time_text", "[26]"],
    ["asctime", "char ", "time_text", "[26]"],
    ["strtok", "char *", "saved", ""],
];

/// Reads a variable once, if its regions only read it.
pub(crate) fn local<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let [(variable, _)] = case.variables[..] else { return None };
    let (name, mut edits, mut runs) = (variable.name.text(), Edits::default(), Vec::<Run<'a>>::new());
    for region in case.suspect.regions.iter().filter(|region| region.head != region.tail) {
        let mut ends = case.observed.accesses.iter().filter(|access| region.depth(&access.stack).is_some());
        let run = region.run(case.code).filter(|run| !run.is_bare() && run.loops() == 0 && ends.all(|access| !access.writes))?;
        let read = case.code.accessed(region.head).filter(|read| read.name() == name)?;
        let copy = unused_name(&[run.file()], &format!("seen_{}", name.trim_matches('_')));
        let uses: Vec<Item<'a>> =
            run.descendants().into_iter().filter(|item| item.kind() == read.kind() && item.text() == read.text()).collect();
        if uses.len() < 2 || variable.is_array() || runs.iter().any(|other| other.overlaps(run)) {
            continue;
        }
        let declared = match case.is_cpp11() {
            true if variable.of_type().is(&["atomic"]) => format!("const auto {copy} = {}.load();", read.text()),
            true => format!("const auto {copy} = {};", read.text()),
            false => format!("{} {}{copy} = {};", variable.type_text(), "*".repeat(variable.stars().matches('*').count()), read.text()),
        };
        edits.before(run, &[&declared]);
        for one in uses {
            let load = one.parent().filter(|field| field.name() == "load").and_then(Item::parent);
            edits.replace(load.unwrap_or(one), &*copy);
        }
        runs.push(run);
    }
    // A copy of a plain variable is still a data race.
    let is_synchronized = variable.has("volatile") || variable.is_atomic();
    let title = format!("Read {name} once in {}", listed(runs.iter().map(|run| function_of(run.first))));
    let why = "The test and the use now see one value, whatever another thread stores between them.".to_owned();
    (is_synchronized && !runs.is_empty()).then(|| Draft::new(title, why, edits))
}

/// Returns a copy from a getter that locks but returns a reference, which its caller then reads without the lock.
pub(crate) fn copy<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let (code, observed) = (case.code, case.observed);
    let racing = case.suspect.conflicts(observed).into_iter().filter(|conflict| !conflict.is_locked).flat_map(|conflict| conflict.accesses);
    let readers = racing.map(|n| &observed.accesses[n]).filter(|access| !access.writes && access.held.is_empty());
    let calls = readers.filter_map(|access| access.stack.last()).flat_map(|&(f, _)| code.nodes(f));
    let mut getters = calls.filter_map(|call| code.nodes(code.callee(call)?).find_map(|point| code.token(point)?.definition()));
    let returns_data = |getter: Item<'a>| {
        let returned = Run::body(getter).filter(|body| code.effects(body.first).has(Effects::ACQUIRES)).map(|body| body.last);
        returned.is_some_and(|last| case.variables.iter().any(|(variable, _)| Run::from(last).mentions(variable.name.text())))
    };
    let is_reference = |item: Item<'a>| {
        item.field("declarator").is_some_and(|own| own.is("reference_declarator"))
            && item.children().iter().any(|part| part.text() == "const")
    };
    let getter = getters.find(|&getter| is_reference(getter) && returns_data(getter))?;
    let (name, mut edits) = (getter.function_name()?.text(), Edits::default());
    let prototypes =
        code.sources.with_word(name).into_iter().flat_map(|file| Item::uses(file, name)).filter(|token| token.function().is_none());
    let prototypes =
        prototypes.filter_map(|token| token.ancestors().find(|item| matches!(item.kind(), "declaration" | "field_declaration")));
    for declaration in prototypes
        .filter(|item| is_reference(*item) && item.field("type").map(Item::text) == getter.field("type").map(Item::text))
        .chain([getter])
    {
        edits.delete(declaration.children().into_iter().find(|part| part.text() == "const")?);
        let (written, signature) = (declaration.field("type")?, declaration.signature()?);
        edits.splice(declaration.file, written.end()..signature.start(), " ");
    }
    let why = "The copy is made under the lock, so the caller no longer reads what another thread changes.".to_owned();
    Some(Draft::new(format!("Return a copy from {}", function_of(getter)), why, edits))
}

/// Gives each thread its own static buffer, if no thread was seen to read what another wrote there.
pub(crate) fn thread_local<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let conflicts = case.suspect.conflicts(case.observed);
    let is_scratch = conflicts.iter().flat_map(|conflict| conflict.accesses).all(|n| !case.observed.inherits.contains(&n));
    let is_buffer =
        |own: &Variable<'a>| own.has("static") && own.is_array() && own.owner().is_none() && Variable::all_of(own.declaration).len() == 1;
    let (buffer, _) = case.variables.iter().find(|(variable, _)| is_buffer(variable)).filter(|_| is_scratch && !conflicts.is_empty())?;
    let (name, mut edits) = (buffer.name.text(), Edits::default());
    let keyword = buffer.declaration.children().into_iter().find(|part| part.text() == "static")?;
    edits.replace(keyword, format!("static {}", thread_keyword(case.code, case.suspect.regions.first()?.head.0)));
    let why = format!("Every thread writes {name} before it reads it, so each can have its own.");
    Some(Draft::new(format!("Make {name} thread-local"), why, edits))
}

/// Replaces functions of the C library that keep their result in a static buffer, wherever they ran: several share one buffer.
pub(crate) fn reentrant<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let is_static =
        |point: &Point| matches!(code.call(*point).map(|call| &call.callee), Some(Callee::Direct(name)) if entry(name).is_some());
    let points: Vec<Point> = observed.ran.iter().flat_map(|&f| code.nodes(f)).filter(is_static).collect();
    let (mut edits, mut replaced, mut done) = (Edits::default(), Vec::new(), Vec::new());
    for function in points.iter().filter_map(|&point| code.token(point)?.function()) {
        // A result that is returned must outlive the call.
        let returns_pointer = function.field("declarator").is_some_and(|own| own.is("pointer_declarator"));
        let Some(body) = Run::body(function).filter(|_| !done.contains(&function)) else { continue };
        done.push(function);
        let mut declared = Vec::new();
        for call in body.descendants().into_iter().filter(|item| item.is("call_expression")) {
            let Some((called, [name, type_text, local, extent])) =
                call.field("function").and_then(|own| Some((own, entry(call.library_call()?)?)))
            else {
                continue;
            };
            let local = unused_name(&[body.file()], local);
            let is_kept = returns_pointer && *name != "strtok";
            let storage = if is_kept { format!("static {} ", thread_keyword(code, points[0].0)) } else { String::new() };
            // A call that goes on with a string must share its state with the one that began it.
            if *name == "strtok"
                && !declared.contains(&local)
                && ["NULL", "0", "nullptr"].contains(&call.field("arguments")?.child()?.text())
            {
                return None;
            }
            if !declared.contains(&local) {
                let first = body.statements().into_iter().find(|statement| statement.contains(call))?;
                edits.before(first.into(), &[&format!("{storage}{type_text}{local}{extent};")]);
            }
            edits.replace(called, format!("{name}_r"));
            edits.insert(call.file, call.end() - 1, format!(", {}{local}", if extent.is_empty() { "&" } else { "" }));
            replaced.push(format!("{name}_r"));
            declared.push(local);
        }
    }
    replaced.sort();
    let why = "The result is now the thread's own, not in a buffer of the C library that all threads share.".to_owned();
    (!replaced.is_empty()).then(|| Draft::new(format!("Use {}", listed(&replaced)), why, edits).about(points))
}

fn thread_keyword(code: &Code<'_>, f: usize) -> &'static str {
    match (code.is_cpp11(f), code.is_cpp(f)) {
        (true, _) => "thread_local",
        (false, true) => "__thread",
        (false, false) => "_Thread_local",
    }
}

fn entry(function: &str) -> Option<&'static [&'static str; 4]> {
    REENTRANT.iter().find(|[name, ..]| *name == function)
}

/// Runs the lazy initialization of a global in `std::call_once`, if nothing else changes the global.
pub(crate) fn once<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let (code, observed) = (case.code, case.observed);
    let (variable, _) = case.variables.iter().find(|(variable, _)| variable.is_global() && case.is_cpp11())?;
    let name = variable.name.text();
    let is_unset = |test: &str| {
        [format!("!{name}"), format!("{name}==nullptr"), format!("{name}==NULL"), format!("{name}.empty()")]
            .contains(&test.replace(' ', ""))
    };
    let is_lazy = |item: &Item<'a>| {
        item.is("if_statement")
            && item.field("alternative").is_none()
            && item.field("condition").is_some_and(|test| is_unset(test.bare().text()))
    };
    let lazy = case.suspect.regions.iter().find_map(|region| code.token(region.head)?.ancestors().find(is_lazy))?;
    let (body, file) = (lazy.field("consequence")?, lazy.file);
    let changes = |token: Item<'a>| {
        let after = token.file.plain[token.end()..].trim_start();
        (after.starts_with('=') && !after.starts_with("=="))
            || [".reset", ".clear", ".swap", ".release"].iter().any(|call| after.starts_with(call))
    };
    let mut uses = code.sources.with_word(name).into_iter().flat_map(|file| Item::uses(file, name));
    let mut writes =
        case.suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses).filter(|&n| observed.accesses[n].writes);
    let is_inside = |n: usize| observed.accesses[n].stack.iter().any(|&point| code.token(point).is_some_and(|token| lazy.contains(token)));
    if uses.any(|token| token != variable.name && !lazy.contains(token) && changes(token))
        || !writes.all(is_inside)
        || Run::from(lazy).is_bare()
        || !Run::from(body).exits().is_empty()
    {
        return None;
    }
    let (flag, mut edits) = (unused_name(&[file], "once"), Edits::default());
    let text = if body.is("compound_statement") { body.text().to_owned() } else { format!("{{ {} }}", body.text()) };
    edits.include(file, "mutex");
    edits.before(lazy.into(), &[&format!("static std::once_flag {flag};")]);
    edits.replace(lazy, format!("std::call_once({flag}, [&] {text});"));
    let why = "One thread now initializes it, and the others wait until that is done.".to_owned();
    Some(Draft::new(format!("Initialize {name} once"), why, edits))
}
