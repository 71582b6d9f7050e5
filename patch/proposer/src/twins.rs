//! Proposes patches with and without *twins*, other places with the same defect. An edit of a twin is verified only if some test runs it.

use std::cell::RefCell;

use crate::draft::{Case, Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::syntax::item::{CLASSES, Item};

/// Whether a mechanism may rewrite some code. Its function is named in the commit message if not.
pub(crate) type MayEdit<'m, 'a> = &'m dyn Fn(Item<'a>) -> bool;

/// The patches of a mechanism with all twins, since another client may run them; and then with only those that the test ran.
pub(crate) fn both_forms<'a, D: IntoIterator<Item = Draft<'a>>>(
    &Case { code, observed, .. }: &Case<'a>,
    mechanism: impl Fn(&Code<'a>, &Observed, MayEdit<'_, 'a>) -> D,
) -> impl Iterator<Item = Draft<'a>> {
    let left = RefCell::new(Vec::new());
    let has_run = |item: Item<'a>| {
        let around = item.ancestors().take_while(|own| *own == item || own.function().is_some());
        let points = around.map(|own| code.points(own.into())).find(|points| !points.is_empty()).unwrap_or_default();
        let has_run = points.iter().any(|point| observed.reached.contains(point));
        left.borrow_mut()
            .extend((!has_run).then(|| {
                if CLASSES.contains(&item.kind()) { item.class_name().unwrap_or_default().to_owned() } else { function_of(item) }
            }));
        has_run
    };
    let (narrow, left) = (mechanism(code, observed, &has_run), listed(left.take()));
    let whole = (!left.is_empty()).then(|| mechanism(code, observed, &|_| true));
    whole.into_iter().flatten().chain(narrow.into_iter().map(move |mut draft| {
        draft.sentences.extend((!left.is_empty()).then(|| format!("Code that the test does not run may have the same fault, in {left}.")));
        draft
    }))
}
