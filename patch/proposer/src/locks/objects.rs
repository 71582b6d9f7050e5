//! Initializes a new mutex in every object of a C struct.

use crate::draft::Case;
use crate::facts::Shape;
use crate::syntax::conditions::plain;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// The lines that initialize the mutex at a path.
pub(super) type Initialize<'i> = &'i dyn Fn(&str) -> Vec<String>;

/// `value` initializes the field `name` of a variable, if the mutex has such a form. `None` if objects lie in arrays or in other structs.
pub(super) fn initializations<'a>(
    case: &Case<'a>,
    class: Item<'a>,
    (name, value): (&str, Option<&str>),
    initialize: Initialize<'_>,
) -> Option<Edits<'a>> {
    let (sources, class_name, mut edits, mut count) = (case.code.sources, class.class_name()?, Edits::default(), 0);
    let alias = class.parent().filter(|parent| parent.is("type_definition")).and_then(|parent| parent.field("declarator"));
    let mut files: Vec<_> = [class_name].into_iter().chain(alias.map(Item::text)).flat_map(|word| sources.with_word(word)).collect();
    files.sort_by_key(|file| &file.path);
    files.dedup();
    for item in files.into_iter().flat_map(|file| Item::root(file).descendants()) {
        let is_object = |own: &Variable<'a>| own.has_class(sources, class_name) && !own.stars().contains(['*', '&']) && !own.has("extern");
        for object in Variable::all_of(item).into_iter().filter(is_object) {
            if object.of_type().shape != Shape::Class || !object.declaration.is("declaration") || case.is_cpp() {
                return None;
            }
            let field = format!(".{name} = {}", value?);
            match object.initializer() {
                Some(list) if list.is("initializer_list") => match list.children().pop() {
                    Some(last) => edits.insert(item.file, last.end(), format!(", {field}")),
                    None => edits.insert(item.file, list.start() + 1, field),
                },
                Some(_) => return None,
                None => edits.insert(item.file, object.declarator.end(), format!(" = {{{field}}}")),
            }
            count += 1;
        }
        let Some((statement, target)) = allocation(case, class_name, item) else { continue };
        let arguments = item.field("value").or(item.field("right"))?.bare().field("arguments")?.children();
        if statement.is_body() || !arguments.iter().all(|one| one.text() == "1" || one.is("sizeof_expression")) {
            return None;
        }
        // A test for null, and whatever overwrites the whole object, come first.
        let prepares = |next: &Item<'a>| match next.field("condition") {
            Some(test) => {
                next.is("if_statement")
                    && test.descendants().into_iter().any(|part| {
                        plain(part, true).0.text() == target && part.parent().is_some_and(|outer| !outer.is("field_expression"))
                    })
            }
            None => next.child().and_then(Item::library_call) == Some("memset") || next.text().starts_with('*'),
        };
        let uses = statement.following().into_iter().filter(|next| next.text().contains(target));
        edits.after(Run::from(uses.take_while(prepares).last().unwrap_or(statement)), &initialize(&format!("{target}->{name}")));
        count += 1;
    }
    (count > 0).then_some(edits)
}

/// If an item stores a new object of a class in a pointer: its statement, and the pointer.
fn allocation<'a>(case: &Case<'a>, class: &str, item: Item<'a>) -> Option<(Item<'a>, &'a str)> {
    let (statement, sources) = (item.parent()?, case.code.sources);
    let (pointer, target, value) = match item.kind() {
        "init_declarator" => {
            let own = Variable::all_of(statement).into_iter().find(|own| own.declarator == item)?;
            (Some(own), own.name, item.field("value")?)
        }
        "assignment_expression" => (None, item.field("left")?, item.field("right")?),
        _ => return None,
    };
    let has_size = value.bare().is("call_expression") && value.descendants().iter().any(|part| part.is("sizeof_expression"));
    let pointer = has_size.then(|| pointer.or_else(|| Variable::of(sources, target)))??;
    (pointer.has_class(sources, class) && pointer.stars().matches('*').count() <= 1 && pointer.arrow() == "->")
        .then(|| (statement, target.text()))
}
