//! Patches for a thread that waits on a condition variable for ever: a predicate for the wait, a notification, or a broadcast.

use model::event::EventKind;

use super::conditions::wait_of;
use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::{Code, Point};
use crate::evidence::effects::Effects;
use crate::evidence::observed::{Observed, Stack};
use crate::locks::written::{about, counterpart};
use crate::syntax::declarations::{Variable, with_word_replaced};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::words;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// The standard names that wake one waiter, each with the one that wakes all.
const WAKES: [[&str; 2]; 3] =
    [["notify_one", "notify_all"], ["pthread_cond_signal", "pthread_cond_broadcast"], ["cnd_signal", "cnd_broadcast"]];
/// The methods of the standard containers that add an element.
const INSERTIONS: [&str; 6] = ["push", "push_back", "push_front", "emplace", "emplace_back", "emplace_front"];

/// A wait that never returned.
struct Stuck<'o, 'a> {
    stack: &'o Stack,
    statement: Item<'a>,
    call: Item<'a>,
    /// The condition variable, as the call names it.
    condition: Item<'a>,
}

pub(crate) fn wake_up<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Vec<Draft<'a>> {
    let mut all: Vec<Stuck<'_, 'a>> = Vec::new();
    for stack in observed.ends.iter().filter(|end| end.does == EventKind::Waiting).map(|end| &end.stack) {
        let stuck = wait_of(code, stack).and_then(|statement| {
            let call = statement.child().filter(|call| call.is("call_expression"))?;
            Some(Stuck { stack, statement, call, condition: condition_of(call)? })
        });
        all.extend(stuck.filter(|own| all.iter().all(|other| other.stack != own.stack)));
    }
    let drafts = |stuck: &Stuck<'_, 'a>| {
        [stuck.predicate(code, observed), stuck.notify(code, observed, may_edit), stuck.wake_all(code, observed, may_edit)]
    };
    all.iter().flat_map(drafts).flatten().collect()
}

impl<'a> Stuck<'_, 'a> {
    /// The calls that notify its condition variable; for one in a wrapper, also the call of the wrapper, which comes first.
    fn notifications(&self, observed: &Observed) -> Vec<Vec<Point>> {
        let own = observed.notifications.iter().filter(|[_, wait]| wait == self.stack);
        own.map(|[stack, _]| stack[stack.len().saturating_sub(2)..].to_vec()).collect()
    }

    fn is_method(&self) -> bool {
        self.call.field("function").is_some_and(|called| called.is("field_expression"))
    }

    /// Makes a wait without a predicate test what its notifiers establish: a flag's value, or that a container is not empty.
    fn predicate(&self, code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
        let (arguments, mut terms, mut is_new) = (self.call.field("arguments")?, Vec::new(), false);
        // The test of the `if` or loop that controls nothing but the wait.
        let body =
            self.statement.parent().filter(|block| block.is("compound_statement") && block.children().len() == 1).unwrap_or(self.statement);
        let test = body.parent().and_then(|control| control.field("condition"));
        for token in self.notifications(observed).into_iter().flatten().filter_map(|point| code.token(point)) {
            let call = token.enclosing("call_expression");
            let Some(condition) = call.and_then(condition_of).filter(|own| own.bare().name() == self.condition.bare().name()) else {
                continue;
            };
            let earlier = token.function()?.descendants().into_iter().filter(|item| item.end() <= token.start());
            let Some((variable, term)) = earlier.filter_map(|item| established(code, item)).next_back() else { continue };
            is_new |= test.is_none_or(|test| !Run::from(test).mentions(variable.name()));
            // A lambda cannot return a `std::atomic`.
            let is_loaded =
                self.is_method() && !term.starts_with('!') && Variable::of(code.sources, variable).is_some_and(|own| own.is_atomic());
            let term = renamed(&term, condition, self.condition) + if is_loaded { ".load()" } else { "" };
            terms.extend((!terms.contains(&term)).then_some(term));
        }
        let (predicate, mut edits) = (terms.join(" || "), Edits::default());
        match (self.call.library_call(), arguments.children().len()) {
            _ if !is_new => return None,
            (Some("wait"), 1) if self.is_method() => {
                edits.insert(arguments.file, arguments.end() - 1, format!(", [&] {{ return {predicate}; }}"))
            }
            (Some(_), _) if self.is_method() => return None,
            _ => {
                let negated = |term: &String| term.strip_prefix('!').map_or_else(|| format!("!{term}"), str::to_owned);
                let (test, file) = (terms.iter().map(negated).collect::<Vec<_>>().join(" && "), self.statement.file);
                let indentation = format!("{}{}", file.indentation(self.statement.start()), file.indent_unit());
                edits.insert(file, self.statement.start(), format!("while ({test})\n{indentation}"));
            }
        }
        let why = format!("A notification that came before the wait was lost. The thread now waits only until {predicate}.");
        Some(Draft::new(format!("Give the wait in {} a predicate", function_of(self.statement)), why, edits))
    }

    /// Notifies after a store to what the waiter had tested, in a function that never does.
    fn notify(&self, code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
        let is_in_waiter = |point: &Point| code.token(*point).is_some_and(|token| token.definition() == self.statement.definition());
        let mut conflicts = observed
            .failing
            .iter()
            .map(|(conflict, moments)| (conflict.accesses.map(|n| &observed.accesses[n]), moments[1].time))
            .collect::<Vec<_>>();
        conflicts.retain(|([test, store], _)| {
            !test.writes
                && test.sync.is_none()
                && store.writes
                && test.stack.iter().any(is_in_waiter)
                && test.held.iter().any(|&n| observed.acquisitions[n].waits)
        });
        let ([_, store], _) = conflicts.into_iter().max_by_key(|(_, time)| *time)?;
        let point = *store.stack.last()?;
        let (token, name) = (code.token(point)?, self.condition.bare().name());
        let statement = token.statement().filter(|own| own.function().is_some_and(|function| !Run::from(function).mentions(name)))?;
        let (notifier, mut edits) = (function_of(statement), Edits::default());
        edits.after(statement.into(), &[&self.notification(code, token.accessed()?)?]);
        // Its other stores need one too, but not those by which an object is set up.
        let is_silent = |function: Item<'a>| {
            let sets_up =
                Run::body(function).is_some_and(|body| code.effects(body).has(Effects::INITIALIZES)) || function.field("type").is_none();
            Some(function) == statement.function() || !(sets_up || Run::from(function).mentions(name))
        };
        for other in Variable::of(code.sources, token.accessed()?).into_iter().flat_map(|own| own.uses(code.sources)) {
            let store = other.statement().filter(|own| *own != statement && own.is("expression_statement") && own.is_statement());
            if let Some(store) = store.filter(|_| other.is_assigned() && other.function().is_some_and(is_silent) && may_edit(other)) {
                edits.after(store.into(), &[&self.notification(code, other)?]);
            }
        }
        let why = format!("{notifier} changed what {} waits for, and did not wake it.", function_of(self.statement));
        Some(Draft::new(format!("Notify {name} in {notifier}"), why, edits).about([point]))
    }

    /// The statement that wakes its waiters, for the object whose field is `stored`.
    fn notification(&self, code: &Code<'a>, stored: Item<'a>) -> Option<String> {
        let (condition, called) = (renamed(self.condition.text(), self.condition, stored), self.call.field("function")?);
        Some(match self.call.library_call() {
            Some(_) if self.is_method() => format!("{condition}{}notify_all();", called.field("operator")?.text()),
            Some(name) => format!("{}_broadcast({condition});", name.rsplit_once('_')?.0),
            None => {
                let others = about(code, Variable::of(code.sources, self.condition.bare())?);
                let wakes = |effects| others.iter().find(|own| code.effects(**own).has(effects));
                let model = wakes(Effects::BROADCASTS).or_else(|| wakes(Effects::SIGNALS))?;
                renamed(model.text(), condition_of(model.child()?)?, stored)
            }
        })
    }

    fn wake_all(&self, code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
        let all_for = |point: Point| {
            let token = code.token(point)?;
            let call = token.enclosing("call_expression").filter(|_| code.effects_at(point).has(Effects::SIGNALS))?;
            Some((token, counterpart(code, call, &WAKES, |effects| effects.has(Effects::BROADCASTS))?))
        };
        // One waiter is woken by either.
        let waiters = observed.ends.iter().filter(|end| observed.notifications.iter().any(|[_, wait]| *wait == end.stack)).count();
        let (mut edits, mut functions) = (Edits::default(), Vec::new());
        let mut signals: Vec<(Item<'a>, String)> =
            self.notifications(observed).into_iter().filter_map(|frames| frames.into_iter().find_map(all_for)).collect();
        // Another signal of this condition variable can wake the wrong waiter too, whether the test ran it or not.
        let others = Variable::of(code.sources, self.condition.bare()).filter(|_| !signals.is_empty()).map(|own| about(code, own));
        for twin in others.into_iter().flatten().flat_map(|statement| code.points(statement.into())).filter_map(all_for) {
            signals.extend((signals.iter().all(|(token, _)| *token != twin.0) && may_edit(twin.0)).then_some(twin));
        }
        for (token, name) in signals {
            edits.replace(token, name);
            functions.push(function_of(token));
        }
        let why = "A notification woke one thread, while another that could go on kept waiting.".to_owned();
        (!functions.is_empty() && waiters + observed.woken.len() > 1)
            .then(|| Draft::new(format!("Wake all waiters in {}", listed(functions)), why, edits))
    }
}

/// The object of a method's call, or else the first argument.
fn condition_of(call: Item<'_>) -> Option<Item<'_>> {
    call.field("function")?.field("argument").or_else(|| call.field("arguments")?.child())
}

/// For the store of a truth value or an insertion into a container: the shared variable, and what holds afterwards.
fn established<'a>(code: &Code<'a>, item: Item<'a>) -> Option<(Item<'a>, String)> {
    let (variable, value) = match item.kind() {
        "assignment_expression" if item.field("operator")?.text() == "=" => (item.field("left")?, item.field("right")),
        "call_expression" => match (item.field("function")?.field("argument"), item.library_call()?) {
            (object, "store") => (object?, item.field("arguments")?.child()),
            (object, name) if INSERTIONS.contains(&name) => (object?, None),
            _ => return None,
        },
        _ => return None,
    };
    let term = match value.map(Item::text) {
        Some("true" | "1") => variable.text().to_owned(),
        Some("false" | "0") => format!("!{}", variable.text()),
        Some(_) => return None,
        None => format!("!{}.empty()", variable.text()),
    };
    Variable::of(code.sources, variable).filter(|own| own.is_global() || own.owner().is_some()).map(|_| (variable, term))
}

/// A text about the object of the field `from`, for that of the field `to`.
fn renamed(text: &str, from: Item<'_>, to: Item<'_>) -> String {
    let object = |field: Item<'_>| Some(words(field.bare().field("argument")?.text()).next()?.1.to_owned());
    object(from).zip(object(to)).map_or_else(|| text.to_owned(), |(old, new)| with_word_replaced(text, &old, &new))
}
