//! Patches that end the sharing: a local for a value that is read twice, and the reentrant functions of the C library.

use model::program::Callee;

use crate::draft::{Case, Draft, function_of, listed};
use crate::evidence::code::{Code, Point};
use crate::evidence::observed::Observed;
use crate::syntax::declarations::unused_name;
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

pub(crate) fn thread_keyword(code: &Code<'_>, f: usize) -> &'static str {
    match (code.is_cpp11(f), code.is_cpp(f)) {
        (true, _) => "thread_local",
        (false, true) => "__thread",
        (false, false) => "_Thread_local",
    }
}

fn entry(function: &str) -> Option<&'static [&'static str; 4]> {
    REENTRANT.iter().find(|[name, ..]| *name == function)
}
