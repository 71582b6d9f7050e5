//! The form of a patch for C in which declarations must come before the statements of their block.

use super::declarations::Variable;
use super::edits::{Anchor, Edit, Edits};
use super::item::Item;
use super::run::Run;

/// The same edits with each declaration that would follow a statement split into a declaration and an assignment. `None` if there is none,
/// if one cannot be split, or if its file has such declarations already.
pub(crate) fn declarations_first<'a>(edits: &Edits<'a>) -> Option<Edits<'a>> {
    let (mut hoisted, mut rest, mut late) = (Edits::default(), Edits::default(), Vec::<Item<'a>>::new());
    for edit in &edits.0 {
        let next = match edit {
            Edit::Insert { lines, .. } if lines.is_empty() => None,
            Edit::Insert { at, .. } | Edit::Move { to: at, .. } => match at {
                Anchor::Before(run) => Some(run.first),
                Anchor::After(run) => run.last.following().first().copied(),
            },
            _ => None,
        };
        let following = next.filter(|next| next.is_statement()).into_iter().flat_map(|next| [vec![next], next.following()].concat());
        late.extend(following.take_while(|item| item.is("declaration")));
        match edit {
            Edit::Declare { before, declaration, name, value } => {
                hoisted.before(before.first.statement()?.parent()?.child()?.into(), &[format!("{declaration};")]);
                rest.before(*before, &[format!("{name} = {value};")]);
                late.extend([vec![before.first], before.first.following()].concat().into_iter().take_while(|item| item.is("declaration")));
                allows_only_first(before.first)?;
            }
            _ => rest.0.push(edit.clone()),
        }
    }
    late.sort_by_key(|item| (&item.file.path, item.start()));
    late.dedup();
    for &declaration in &late {
        allows_only_first(declaration)?;
        let first = late.iter().find(|other| other.parent() == declaration.parent())?;
        split(declaration, (*first).into(), &mut hoisted, &mut rest)?;
    }
    let is_other = !hoisted.0.is_empty();
    hoisted.extend(rest);
    is_other.then_some(hoisted)
}

fn allows_only_first(item: Item<'_>) -> Option<()> {
    let is_late = |item: &Item<'_>| {
        item.is("declaration") && item.is_statement() && item.previous().is_some_and(|own| own.kind().ends_with("_statement"))
    };
    (!Item::root(item.file).descendants().iter().any(is_late)).then_some(())
}

fn split<'a>(declaration: Item<'a>, top: Run<'a>, hoisted: &mut Edits<'a>, rest: &mut Edits<'a>) -> Option<()> {
    let variables = Variable::all_of(declaration);
    if variables.iter().all(|own| own.initializer().is_none() || own.has("static")) {
        hoisted.move_before(declaration, top);
        return Some(());
    }
    let mut assignments = Vec::new();
    for variable in variables {
        let (name, value) = (variable.name.text(), variable.initializer());
        if variable.has("volatile") || variable.is_array() || value.is_some_and(|value| value.is("initializer_list")) {
            return None;
        }
        hoisted.before(top, &[format!("{};", variable.declared_as(name))]);
        assignments.extend(value.map(|value| format!("{name} = {};", value.text())));
    }
    rest.replace(declaration, assignments.join(&format!("\n{}", declaration.file.indentation(declaration.start()))));
    Some(())
}
