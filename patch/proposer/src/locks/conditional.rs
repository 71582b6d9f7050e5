//! Finds the conditions that must surround a new lock statement because the mutex does not always exist: null checks of the pointers that
//! lead to it, and the flags and `#if`s around all existing statements that lock it.
//!
//! A test program usually runs only the case in which they hold, so they are read from the source.

use super::idiom;
use super::mutex::Mutex;
use super::setup::initializations;
use super::written::statements;
use crate::evidence::code::Code;
use crate::syntax::conditions::{Fact, known, spelling, tested};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// What must stand around a new lock statement and its unlocks.
#[derive(Default)]
pub(crate) struct Conditions<'a> {
    /// Expressions that must be true, in the order of their evaluation.
    pub(crate) tests: Vec<String>,
    directive: Option<&'a str>,
}

impl<'a> Conditions<'a> {
    /// For a lock of `path` before some statements. `None` if these change what is tested, so that an unlock could not repeat the test.
    pub(crate) fn of(code: &Code<'a>, mutex: &Mutex<'a>, path: &str, run: Run<'a>) -> Option<Self> {
        let (mut tests, locks) = (untested_pointers(code, path, run), mutex.acquisitions(code));
        for flag in mutex.variable.map_or_else(Vec::new, |variable| flags(code, variable, path, run)) {
            tests.extend((!tests.contains(&flag)).then_some(flag));
        }
        let is_tested = |target: Item<'a>| tests.iter().any(|test| test.trim_start_matches('!') == spelling(target.text()));
        let mut assigned =
            run.descendants().into_iter().filter(|item| item.is("assignment_expression")).filter_map(|item| item.field("left"));
        if assigned.any(is_tested) {
            return None;
        }
        let is_needed = |line: &&str| !directives(run.first).contains(line) && locks.iter().all(|&lock| directives(lock).contains(line));
        let declared = mutex.variable.map_or_else(Vec::new, |variable| directives(variable.declaration));
        Some(Self { tests, directive: declared.into_iter().find(is_needed) })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.tests.is_empty() && self.directive.is_none()
    }

    /// A lock or an unlock under them.
    pub(crate) fn around(&self, statement: &str) -> String {
        let tested = if self.tests.is_empty() { statement.to_owned() } else { format!("if ({}) {statement}", self.tests.join(" && ")) };
        self.directive.map_or_else(|| tested.clone(), |line| format!("{line}\n{tested}\n#endif"))
    }
}

/// The expressions that a path goes through, and the path: `a`, `a->b` and `a->b.m`.
fn prefixes(path: &str) -> Vec<String> {
    let path = spelling(path.trim_start_matches('*'));
    let ends = (1..path.len()).filter(|&at| path.get(at..).is_some_and(|rest| rest.starts_with(['.', '[']) || rest.starts_with("->")));
    ends.chain([path.len()]).map(|end| path[..end].to_owned()).collect()
}

/// The pointers on a path that the function tests, but neither has tested nor has used without a test when it comes to some statements.
pub(crate) fn untested_pointers(code: &Code<'_>, path: &str, run: Run<'_>) -> Vec<String> {
    let (macros, Some(function)) = (&code.sources.macros, run.first.function()) else { return Vec::new() };
    let tests = tested(macros, function);
    let is_doubtful = |pointer: &String| {
        let is_it = |item: Item<'_>| spelling(item.text()) == *pointer;
        let is_set = |at: Item<'_>| known(macros, at).into_iter().any(|(own, truth)| truth && is_it(own));
        let is_use = |item: &Item<'_>| {
            let is_reached = || item.statement().and_then(Item::parent).is_some_and(|block| block.contains(run.first));
            item.is("field_expression")
                && item.field("operator").is_some_and(|operator| operator.text() == "->")
                && item.field("argument").is_some_and(is_it)
                && item.end() <= run.first.end()
                && is_reached()
                && !is_set(*item)
        };
        tests.iter().copied().any(is_it) && !is_set(run.first) && !function.descendants().iter().any(is_use)
    };
    prefixes(path).into_iter().filter(is_doubtful).collect()
}

/// The tests that hold at every lock of a mutex, but not yet at some statements, and that are about the mutex: they skip nothing but the
/// lock, or skip its initialization too, or test a pointer to it.
fn flags<'a>(code: &Code<'a>, mutex: Variable<'a>, path: &str, run: Run<'a>) -> Vec<String> {
    let object = |path: &str| prefixes(path).into_iter().rev().take(2).next_back().unwrap_or_default();
    // The facts at a statement that names the mutex, in the names of `path`.
    let at = |statement: Item<'a>| {
        let theirs = object(idiom::operand(statement));
        let renamed = |(test, truth): Fact<'a>| {
            let (text, root) = (spelling(test.text()), prefixes(test.text()).swap_remove(0));
            let is_local = Variable::in_scope(statement).iter().any(|local| local.name.text() == root);
            let own = match prefixes(&text).contains(&theirs) {
                true => object(path) + &text[theirs.len()..],
                false => Some(text).filter(|_| !is_local)?,
            };
            let is_name = matches!(test.kind(), "identifier" | "field_expression" | "qualified_identifier" | "call_expression");
            is_name.then(|| (if truth { own } else { format!("!{own}") }, test))
        };
        known(&code.sources.macros, statement).into_iter().filter_map(renamed).collect::<Vec<_>>()
    };
    let locks = statements(code, mutex);
    let Some(&first) = locks.first() else { return Vec::new() };
    let hold_at = |all: &[Item<'a>], flag: &str| !all.is_empty() && all.iter().all(|&one| at(one).iter().any(|(own, _)| own == flag));
    let is_about_mutex = |(flag, test): &(String, Item<'a>)| {
        let branch = test.ancestors().find_map(|item| item.field("consequence"));
        branch.is_some_and(|branch| branch == first || branch.children() == [first])
            || (*flag != object(path) && hold_at(&initializations(code, Some(mutex)), flag))
            || (prefixes(path).contains(flag) && !spelling(&run.file().plain[run.bytes()]).contains(flag))
    };
    let is_known = |flag: &str| {
        let (name, truth) = flag.strip_prefix('!').map_or((flag, true), |name| (name, false));
        known(&code.sources.macros, run.first).into_iter().any(|(own, value)| value == truth && spelling(own.text()) == name)
    };
    at(first).into_iter().filter(is_about_mutex).map(|(flag, _)| flag).filter(|flag| hold_at(&locks, flag) && !is_known(flag)).collect()
}

/// The first lines of the `#if`s around an item that have one branch and are no include guard.
fn directives(item: Item<'_>) -> Vec<&str> {
    let groups = item.file.conditionals.iter().filter(|group| group.contains(&item.start())).map(|group| &item.file.text[group.clone()]);
    let is_plain = |text: &&str| {
        let is_guard = text.starts_with("#ifndef") && text.lines().nth(1).is_some_and(|line| line.starts_with("#define"));
        !is_guard && !text.contains("#el")
    };
    groups.filter(is_plain).filter_map(|text| Some(text.lines().next()?.trim())).collect()
}
