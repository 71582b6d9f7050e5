//! Breaks a cycle of mutexes: two are taken together or in the other order, or one is released before the call that takes the other.

use model::event::EventKind;

use crate::draft::{Draft, function_of};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::locks::idiom::{self, Operation};
use crate::locks::mutex::holding_frame;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// In one function: the statement that took a mutex, and the one in which its thread waits for another.
#[derive(Clone, Copy, PartialEq)]
struct Nested<'a> {
    outer: Item<'a>,
    inner: Item<'a>,
}

/// The patches for the threads that hold a mutex and wait for one.
pub(crate) fn break_cycle<'a>(code: &Code<'a>, observed: &Observed) -> Vec<Draft<'a>> {
    let blocked = observed.ends.iter().filter(|end| matches!(end.does, EventKind::Lock | EventKind::ReadLock));
    let nested =
        blocked.flat_map(|end| end.held.iter().map(move |&n| (end, &observed.acquisitions[n].stack))).filter_map(|(end, taken)| {
            let depth = holding_frame(taken, &end.stack);
            let outer = code.token(*taken.get(depth)?)?.statement()?;
            let inner = code.token(*end.stack.get(depth)?)?.ancestors().find(|item| item.parent() == outer.parent())?;
            (outer.start() < inner.start()).then_some(Nested { outer, inner })
        });
    let mut nested: Vec<Nested<'a>> = nested.collect();
    // Code that was added later is likelier to break the order.
    nested.sort_by_key(|one| std::cmp::Reverse(one.outer.start()));
    let is_symmetric = |one: &Nested<'a>| nested.iter().filter(|other| *other == one).count() > 1;
    let reordered = nested.iter().flat_map(|one| if is_symmetric(one) { one.together(code) } else { Vec::from_iter(one.swapped(code)) });
    reordered.chain(nested.iter().filter_map(|one| one.released(code))).collect()
}

impl<'a> Nested<'a> {
    fn operation(self, code: &Code<'a>) -> Option<Operation> {
        idiom::operation(code, self.inner).filter(|&own| own != Operation::Unlock && idiom::operation(code, self.outer) == Some(own))
    }

    fn swapped(self, code: &Code<'a>) -> Option<Draft<'a>> {
        let (passed, mut edits) = (Run { first: self.outer, last: self.inner.previous()? }, Edits::default());
        self.operation(code).filter(|&own| own == Operation::Guard || passed.exits().is_empty())?;
        edits.move_before(self.inner, passed);
        let (first, second) = (idiom::name(self.inner), idiom::name(self.outer));
        let why = format!("One thread held {second} and waited for {first}, and another the reverse. Both now take {first} first.");
        Some(Draft::new(format!("Take {first} before {second} in {}", function_of(self.outer)), why, edits))
    }

    /// For threads that run the same statements on two objects in opposite roles.
    fn together(self, code: &Code<'a>) -> Vec<Draft<'a>> {
        let (Self { outer, inner }, unit) = (self, self.outer.file.indent_unit());
        let (one, other) = (idiom::operand(outer), idiom::operand(inner));
        let adopting = |guard: Item<'a>| {
            let text = guard.text().trim_end_matches(';');
            format!("{}, std::adopt_lock{};", &text[..text.len() - 1], &text[text.len() - 1..])
        };
        let address = |lock: Item<'a>| Some(lock.child()?.field("arguments")?.child()?.text());
        let forms = match (self.operation(code).filter(|_| inner.previous() == Some(outer)), address(outer).zip(address(inner))) {
            (Some(Operation::Guard), _) => vec![
                vec![format!("std::scoped_lock {}({one}, {other});", idiom::guard_name(outer.text()).unwrap_or("lock"))],
                vec![format!("std::lock({one}, {other});"), adopting(outer), adopting(inner)],
            ],
            (Some(_), Some((low, high))) => {
                let [outer, inner] = [outer, inner].map(|lock| format!("{unit}{}", lock.text()));
                vec![vec![
                    format!("if ({low} < {high}) {{"),
                    outer.clone(),
                    inner.clone(),
                    "} else {".to_owned(),
                    inner,
                    outer,
                    "}".to_owned(),
                ]]
            }
            (Some(_), None) => vec![vec![format!("std::lock({one}, {other});")]],
            (None, _) => Vec::new(),
        };
        let draft = |lines: Vec<String>| {
            let mut edits = Edits::default();
            edits.before(outer.into(), &lines);
            [outer, inner].into_iter().for_each(|lock| edits.delete(lock));
            let why = "Two threads took the same two mutexes in opposite orders. The order no longer depends on the arguments.".to_owned();
            Draft::new(format!("Take {one} and {other} without deadlock in {}", function_of(outer)), why, edits)
        };
        forms.into_iter().map(draft).collect()
    }

    /// For a call that is the last statement of its section, but not the only one.
    fn released(self, code: &Code<'a>) -> Option<Draft<'a>> {
        let (Self { outer, inner }, mut edits) = (self, Edits::default());
        let before = inner.previous().filter(|before| *before != outer && idiom::operation(code, inner).is_none())?;
        let is_unlock =
            |item: &Item<'a>| idiom::operation(code, *item) == Some(Operation::Unlock) && idiom::operand(*item) == idiom::operand(outer);
        match (idiom::operation(code, outer)?, inner.following().first()) {
            (Operation::Lock, Some(unlock)) if is_unlock(unlock) && Run::from(inner).exits().is_empty() => {
                edits.move_before(*unlock, inner.into())
            }
            (Operation::Guard, None) if let Some(movable) = idiom::as_movable(outer.text()) => {
                edits.replace(outer, movable);
                edits.before(inner.into(), &[&format!("{}.unlock();", idiom::guard_name(outer.text())?)]);
            }
            (Operation::Guard, None) => edits.braced(Run { first: outer, last: before }, &[], &[]),
            _ => return None,
        }
        let name = idiom::name(outer);
        let why = format!(
            "The last call under {name} takes a mutex whose holder waits for {name}. It now runs after the unlock: check that it reads \
             nothing that {name} protects."
        );
        Some(Draft::new(format!("Release {name} before the last call in {}", function_of(outer)), why, edits))
    }
}
