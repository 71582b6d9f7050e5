//! Moves a load below the check that makes its value valid.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// A local that is read from shared data before an `if` or a wait that does not need it.
struct Early<'a> {
    local: Variable<'a>,
    check: Item<'a>,
}

/// For a thread that read one variable before another thread wrote it, and then found a later write of that thread in its check. Other
/// functions that load the same variable before a check of the same other one are changed too.
pub(crate) fn load_after_check<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
    let read_at = |n: usize| Some(*observed.accesses[n].stack.last()?).filter(|_| !observed.accesses[n].writes);
    observed.failing.iter().find_map(|(stale, [load, store])| {
        let point = read_at(stale.accesses[0])?;
        let named = code.accessed(point)?;
        let early = Early::of(named)?;
        let later = observed
            .failing
            .iter()
            .filter(|(_, [write, read])| write.thread == store.thread && read.thread == load.thread && write.time > store.time);
        let mut flags = later.filter_map(|(fresh, _)| code.accessed(read_at(fresh.accesses[1])?));
        let flag = flags.find(|&flag| early.tests(flag.name()) && early.check.contains(flag))?;
        let twins = Variable::of(code.sources, named)?.uses(code.sources).into_iter().filter_map(Early::of);
        let (mut edits, mut functions) = (Edits::default(), Vec::new());
        for own in std::iter::once(early).chain(twins.filter(|twin| twin.tests(flag.name()) && may_edit(twin.check))) {
            functions.extend(own.sink(&mut edits).map(|()| function_of(own.check)));
        }
        let (name, flag) = (named.name(), flag.name());
        let why = format!("{name} was read before {flag} said that it is valid, so the check could pass with an old value.");
        (!functions.is_empty())
            .then(|| Draft::new(format!("Read {name} after the check of {flag} in {}", listed(functions)), why, edits).about([point]))
    })
}

impl<'a> Early<'a> {
    fn of(named: Item<'a>) -> Option<Self> {
        let [local] = Variable::all_of(named.statement()?)[..] else { return None };
        let is_load = |item: &Item<'a>| item.library_call().is_some_and(|name| name.contains("load")) || !item.is("call_expression");
        local.initializer().filter(|value| value.contains(named) && value.descendants().iter().all(is_load))?;
        let is_unrelated = |item: &Item<'a>| item.is("declaration") && !Run::from(*item).mentions(local.name.text());
        let check = local.declaration.following().into_iter().find(|item| !is_unrelated(item))?;
        Some(Self { local, check }).filter(|own| check.field("condition").is_some() && !own.tests(local.name.text()))
    }

    fn tests(&self, name: &str) -> bool {
        self.check.field("condition").is_some_and(|test| Run::from(test).mentions(name))
    }

    /// After the check, or into its branch if only that needs the value.
    fn sink(&self, edits: &mut Edits<'a>) -> Option<()> {
        let needs = |item: Item<'a>| Run::from(item).mentions(self.local.name.text());
        if !needs(self.check) {
            edits.move_after(self.local.declaration, self.check.into());
            return Some(());
        }
        let is_elsewhere = self.check.field("alternative").into_iter().chain(self.check.following()).any(needs);
        let first = self.check.field("consequence").filter(|_| !is_elsewhere)?.unbraced().into_iter().next()?;
        edits.delete(self.local.declaration);
        edits.precede(first.into(), &[self.local.declaration.text()]);
        Some(())
    }
}
