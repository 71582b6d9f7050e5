//! Fills a table that C code allocates on first use before other threads can see it. No mutex is added, so the layout of a struct stays.

use crate::draft::{Case, Draft};
use crate::evidence::code::Code;
use crate::facts::Shape;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::is_word;
use crate::syntax::run::Run;

pub(crate) fn fill_first<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let mut pointers = case.variables.iter().filter(|(own, _)| own.of_type().shape == Shape::Pointer && !case.is_cpp());
    pointers.find_map(|&(pointer, _)| of_pointer(case, pointer))
}

fn of_pointer<'a>(case: &Case<'a>, pointer: Variable<'a>) -> Option<Draft<'a>> {
    let (code, mut edits, uses) = (case.code, Edits::default(), pointer.uses(case.code.sources));
    let racing = Vec::from_iter(case.observed.races().filter_map(|(own, _)| code.token(*own.stack.last()?)?.function()));
    let mut functions = Vec::new();
    for &named in &uses {
        let Some(block) = if_null(named).filter(|block| uses.iter().any(|&own| block.contains(own) && is_set(own))) else { continue };
        // A twin that cannot be rewritten would keep the bug.
        publish(code, pointer, named, block, &mut edits)?;
        functions.extend(named.function());
    }
    functions.iter().find(|own| racing.contains(own))?;
    // No other thread may use a table while it is freed.
    let frees =
        |named: Item<'a>| named.statement().is_some_and(|own| code.points(own.into()).into_iter().any(|at| code.may_end_object(at)));
    for named in uses {
        if !edits.touches(named) && named.function().is_some_and(|own| functions.contains(&own) || (racing.contains(&own) && !frees(named)))
        {
            (!is_set(named)).then(|| edits.replace(named, format!("__atomic_load_n(&{}, __ATOMIC_ACQUIRE)", named.text())))?;
        }
    }
    let why = "Each thread that finds no table now fills one of its own. The first to finish publishes it, and the others free theirs.";
    Some(Draft::new(format!("Fill {} before it is published", pointer.name.text()), why.to_owned(), edits))
}

/// Makes the block that runs if `named` is null work on a local.
fn publish<'a>(code: &Code<'a>, pointer: Variable<'a>, named: Item<'a>, block: Item<'a>, edits: &mut Edits<'a>) -> Option<()> {
    let within = Vec::from_iter(pointer.uses(code.sources).into_iter().filter(|&own| block.contains(own)));
    let statement = |own: &Item<'a>| own.ancestors().find(|item| item.is_statement() && item.parent() == Some(block));
    let run = Run { first: statement(within.first()?)?, last: statement(within.last()?)? };
    let has_no_table = |exit: Item<'a>| within.iter().filter_map(|&own| if_null(own)).any(|failed| failed.contains(exit));
    if within.iter().any(|own| own.text() != named.text()) || !run.exits().into_iter().all(has_no_table) {
        return None;
    }
    let [allocator] = allocators(code, block, named.text(), true)?[..] else { return None };
    let macros = &code.sources.macros;
    let free = if macros.body(allocator).is_some() { macros.with_body("free")? } else { "free" };
    let local = pointer.name_of_copy(named.function()?);
    let declares = block.child()?.start() == within[0].start() && is_set(within[0]);
    if declares {
        edits.replace(within[0], pointer.declared_as(&local));
    } else {
        edits.before(block.child()?.into(), &[format!("{} = NULL;", pointer.declared_as(&local))]);
    }
    within.iter().skip(declares.into()).for_each(|&own| edits.replace(own, &*local));
    let swap = format!("if (!__sync_bool_compare_and_swap(&{}, NULL, {local}))", named.text());
    edits.after(run, &[swap, format!("{}{free}({local});", block.file.indent_unit())]);
    Some(())
}

/// The functions by which a block allocates `table`. `None` if it does more than fill that, and so must not run twice; or if it keeps a
/// pointer to it.
fn allocators<'a>(code: &Code<'a>, block: Item<'a>, table: &str, may_call: bool) -> Option<Vec<&'a str>> {
    let is_table = |item: Item<'a>| item.bare().text() == table;
    let is_local = |item: Item<'a>| item.is("identifier") && Variable::of(code.sources, item).is_some_and(|own| !own.is_global());
    let mut found = Vec::new();
    for item in block.descendants() {
        let (parent, is_whole) = (item.parent()?, outermost(item) == item);
        let is_kept = || !(item.is("subscript_expression") || parent.is("argument_list") || if_null(item).is_some());
        let does_more = if item.is_assigned() { !is_table(item) && !is_local(item) } else { is_table(item) && is_kept() };
        let is_macro = item.is("identifier") && parent.is("expression_statement");
        if (is_whole && does_more) || is_macro || item.has_error() {
            return None;
        }
        if !item.is("call_expression") || is_null_test(item) {
            continue;
        }
        let name = item.field("function")?.text();
        if matches!(code.sources.macros.body(name).unwrap_or(name).trim(), "malloc" | "calloc") {
            outermost(item).parent()?.field("left").filter(|&left| is_table(left) && !left.is("subscript_expression"))?;
            found.push(name);
        } else {
            let callee = code.called(item).filter(|_| may_call)?;
            let n = item.field("arguments")?.children().into_iter().position(is_table)?;
            let parameter = Variable::all_of(*callee.signature()?.field("parameters")?.children().get(n)?).pop()?;
            found.extend(allocators(code, callee.field("body")?, parameter.name.text(), false)?);
        }
    }
    Some(found)
}

/// An expression with all that [`Item::bare`] takes away.
fn outermost(item: Item<'_>) -> Item<'_> {
    item.ancestors().take_while(|outer| outer.bare() == item.bare()).last().unwrap_or(item)
}

/// Whether a pointer is assigned to, or its address is taken.
fn is_set(named: Item<'_>) -> bool {
    let outer = named.ancestors().skip(1).find(|item| !item.is("parenthesized_expression"));
    outer.is_some_and(|outer| outer.text().starts_with('&') || (named.is_assigned() && !outer.is("subscript_expression")))
}

/// The branch of an `if` whose whole condition is that a pointer is null.
fn if_null(pointer: Item<'_>) -> Option<Item<'_>> {
    let test = pointer.ancestors().skip(1).find(|item| !matches!(item.kind(), "parenthesized_expression" | "argument_list"))?;
    outermost(test).parent().filter(|outer| outer.is("if_statement") && is_null_test(test))?.field("consequence")
}

/// `!p`, `p == NULL`, or a macro for the latter.
fn is_null_test(test: Item<'_>) -> bool {
    let is_null = |text: &str| matches!(text, "0" | "NULL");
    match test.field("operator").map(Item::text) {
        Some(operator) => operator == "!" || (operator == "==" && test.children().iter().any(|side| is_null(side.bare().text()))),
        None => test.field("function").and_then(|called| test.file.macros.body(called.text())).is_some_and(|body| {
            let plain = body.replace(['(', ')', ' '], "").replace("void*", "");
            plain.split_once("==").is_some_and(|(left, right)| left.chars().all(is_word) && is_null(right))
        }),
    }
}
