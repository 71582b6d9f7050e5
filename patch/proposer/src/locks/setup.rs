//! How a mutex is initialized: whether it is recursive, and which calls must come before its sections.

use std::collections::BTreeSet;

use super::idiom;
use super::mutex::Mutex;
use super::written::{about, simple_statement, variable_in};
use crate::draft::{Case, function_of};
use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::words;
use crate::syntax::run::Run;

/// The constants of POSIX and C that make a mutex recursive.
const RECURSIVE: [&str; 4] =
    ["PTHREAD_MUTEX_RECURSIVE", "PTHREAD_MUTEX_RECURSIVE_NP", "PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP", "mtx_recursive"];

pub(crate) struct Setup<'a> {
    code: &'a Code<'a>,
    /// The mutex, also if a function such as `lock()` hides it.
    pub(crate) variable: Option<Variable<'a>>,
    /// The statements that initialize it.
    statements: Vec<Item<'a>>,
}

impl<'a> Setup<'a> {
    pub(crate) fn of(case: &Case<'a>, mutex: &Mutex<'a>) -> Self {
        let code = case.code;
        let variable = mutex.variable.or_else(|| {
            let taken = case.observed.acquisitions.iter().filter(|taken| Some(taken.mutex) == mutex.observed);
            taken.filter_map(|taken| simple_statement(code.token(*taken.stack.last()?)?)).find_map(|lock| variable_in(code, lock))
        });
        Self { code, variable, statements: initializations(code, variable) }
    }

    /// Whether a thread that holds it may take it again.
    pub(crate) fn is_recursive(&self) -> bool {
        let says_so =
            |item: Item<'a>| words(item.text()).any(|(_, word)| RECURSIVE.contains(&word) || item.file.macros.leads_to(word, &RECURSIVE));
        let has_type = |own: Variable<'a>| matches!(own.of_type().mutex.as_deref(), Some("recursive_mutex" | "recursive_timed_mutex"));
        let has_attribute = |statement: &Item<'a>| {
            let attribute = statement.child().and_then(|call| call.field("arguments")?.children().get(1).copied());
            let sets = |other: Item<'a>| {
                other.is("expression_statement")
                    && attribute.is_some_and(|own| own.bare().text() == idiom::operand(other))
                    && says_so(other)
            };
            attribute.is_some_and(says_so) || statement.function().into_iter().flat_map(Item::descendants).any(sets)
        };
        self.variable.is_some_and(|own| has_type(own) || own.initializer().is_some_and(says_so))
            || (!self.statements.is_empty() && self.statements.iter().all(has_attribute))
    }

    /// Makes a section begin after each call of its function that may initialize the mutex, which it names as `mutex`. A later call moves
    /// up if it is a plain one on the way; the result says which did.
    pub(crate) fn precede(&self, mutex: &str, run: &mut Run<'a>, edits: &mut Edits<'a>) -> Result<Vec<Item<'a>>, String> {
        let mut moved = Vec::new();
        for call in self.calls(mutex, *run) {
            if call == run.first && call != run.last {
                run.first = call.following()[0];
                continue;
            }
            let start = run.first.ancestors().find(|item| item.parent() == call.parent() && *item != call && item.is_statement());
            let is_ready = |start: &Item<'a>| {
                let is_late = |local: &Variable<'a>| local.name.start() > start.start() && Run::from(call).mentions(local.name.text());
                call.child().is_some_and(|value| value.is("call_expression")) && !Variable::in_scope(call).iter().any(is_late)
            };
            let why = || format!("{} would lock the mutex before `{}` initializes it", function_of(call), call.text());
            edits.move_before(call, start.filter(is_ready).ok_or_else(why)?.into());
            run.last = call.previous().filter(|_| call == run.last).unwrap_or(run.last);
            moved.push(call);
        }
        Ok(moved)
    }

    /// The statements in or after a run that may initialize the mutex.
    fn calls(&self, mutex: &str, run: Run<'a>) -> Vec<Item<'a>> {
        let (code, Some(function)) = (self.code, run.first.function().filter(|_| !self.statements.is_empty())) else { return Vec::new() };
        // A function may be passed by name, as to `pthread_once`.
        let named = self.statements.iter().filter_map(|own| own.function_name()).flat_map(|name| Item::all_uses(code.sources, name.text()));
        let direct: Vec<Item<'a>> = named.filter_map(simple_statement).chain(self.statements.iter().copied()).collect();
        let functions: BTreeSet<usize> = direct.iter().flat_map(|&own| code.points(own.into())).map(|(f, _)| f).collect();
        let is_same_object = |item: Item<'a>| {
            let object = idiom::operand(item);
            let rest = mutex.strip_prefix(object).filter(|rest| rest.is_empty() || rest.starts_with(['.', '-']));
            self.variable.is_some_and(Variable::is_global) || if object.is_empty() { !mutex.contains(['.', '>']) } else { rest.is_some() }
        };
        let initializes = |item: &Item<'a>| {
            (matches!(item.kind(), "expression_statement" | "declaration" | "return_statement")
                || item.parent().and_then(|parent| parent.field("condition")) == Some(*item))
                && item.start() >= run.first.start()
                && is_same_object(*item)
                && (direct.contains(item) || !code.reached(&code.points((*item).into())).is_disjoint(&functions))
        };
        function.descendants().into_iter().filter(initializes).collect()
    }
}

/// The statements that initialize a mutex.
pub(crate) fn initializations<'a>(code: &Code<'a>, variable: Option<Variable<'a>>) -> Vec<Item<'a>> {
    variable.into_iter().flat_map(|own| about(code, own)).filter(|&item| code.effects(item).has(Effects::INITIALIZES)).collect()
}
