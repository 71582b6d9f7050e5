//! From the declaration of an event to its pointcut, for the passes, and its trigger, for the runtime.

use model::weave::{Operation, Pointcut, Source, When};
use monitors::monitor::Event;
use monitors::specification::{Origin, Threads, Trigger, VALUES, Value};

use crate::code::Unit;
use crate::source::{Error, Position, Span, distinct, suggestion};
use crate::syntax::{self, Clause, Variable};

const MOST_PATTERNS: usize = 64;
/// Linux keeps no more of a thread's name.
const NAME_BYTES: usize = 15;

/// A pointcut, and where it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declaration {
    /// The places that it selects.
    pub pointcut: Pointcut,
    /// One for each pattern.
    pub positions: Vec<Position>,
}

/// The property that an event belongs to.
pub(crate) struct Scope<'a, 't> {
    pub(crate) index: usize,
    pub(crate) parameters: &'a [Variable<'t>],
    pub(crate) events: &'a [&'t str],
}

impl<'t> Scope<'_, 't> {
    fn parameter(&self, variable: Variable<'t>) -> Option<usize> {
        self.parameters.iter().position(|parameter| parameter.name.text == variable.name.text)
    }

    /// A variable without a type has that of its parameter.
    fn typed(&self, variable: Variable<'t>) -> Variable<'t> {
        self.parameter(variable).filter(|_| variable.ty.text.is_empty()).map_or(variable, |index| self.parameters[index])
    }

    fn event(&self, name: Span<'t>) -> Result<Event, Error> {
        name.among(self.events, "event").map(Event)
    }
}

pub(crate) fn compile<'t>(scope: &Scope<'_, 't>, event: &syntax::Event<'t>, code: &mut Unit) -> Result<(Declaration, Trigger), Error> {
    distinct(event.clauses.iter().map(|(keyword, _)| *keyword), "clauses", usize::MAX)?;
    let bound = bound(event)?;
    bound.iter().try_for_each(|&(_, variable)| refuse_unused(scope, event, variable))?;
    let variables: Vec<_> = bound.iter().map(|&(_, variable)| scope.typed(variable)).collect();
    let start = event.name.unwrap_or(event.patterns[0]).position();
    let mut trigger = Trigger {
        property: scope.index,
        event: event.name.map(|name| scope.event(name)).transpose()?,
        declared: format!("{}:{}", start.file.replace(char::is_control, "?"), start.line),
        values: bound.iter().map(|&(source, variable)| Value { parameter: scope.parameter(variable), origin: origin(source) }).collect(),
        thread_name: None,
        condition: None,
        blocked: None,
        action: event.action.map(|action| code.statements(&variables, action)),
    };
    let values = bound.iter().map(|&(source, _)| source).collect();
    let mut pointcut =
        Pointcut { when: event.when, operation: event.operation, patterns: patterns(&event.patterns)?, except: Vec::new(), values };
    for (_, clause) in &event.clauses {
        match clause {
            Clause::Except(except) => pointcut.except = patterns(except)?,
            Clause::Condition(expression) => trigger.condition = Some(code.condition(&variables, *expression)),
            Clause::ThreadName(name) => trigger.thread_name = Some(thread_name(*name)?),
            Clause::BlockedNamed(name) => trigger.blocked = Some(Threads::Named(thread_name(*name)?)),
            Clause::BlockedPerformer(name) => trigger.blocked = Some(Threads::Performer(scope.event(*name)?)),
            Clause::BlockedOthers => trigger.blocked = Some(Threads::Others),
            Clause::Args(_) | Clause::Target(_) | Clause::Returning(_) | Clause::Value(_) | Clause::Thread(_) => {}
        }
    }
    Ok((Declaration { pointcut, positions: event.patterns.iter().map(|pattern| pattern.position()).collect() }, trigger))
}

fn patterns(written: &[Span<'_>]) -> Result<Vec<String>, Error> {
    Ok(distinct(written.iter().copied(), "patterns", MOST_PATTERNS)?.into_iter().map(str::to_owned).collect())
}

/// The variables that an event binds.
fn bound<'t>(event: &syntax::Event<'t>) -> Result<Vec<(Source, Variable<'t>)>, Error> {
    let mut bound = Vec::new();
    for (keyword, clause) in &event.clauses {
        let only =
            |events: &str| keyword.error(format!("`{}` does not apply to this event", keyword.text), format!("use it with {events}"));
        match (clause, event.when, event.operation) {
            (Clause::Args(all), _, Operation::Call) => bound.extend((0..).map(Source::Argument).zip(all.iter().copied())),
            (Clause::Args(_), ..) => return Err(only("`call`; an access has `target` and `value`")),
            (Clause::Target(one), _, Operation::Call) => bound.push((Source::Argument(0), *one)),
            (Clause::Target(one), ..) => bound.push((Source::Target, *one)),
            (Clause::Returning(one), When::After, Operation::Call) => bound.push((Source::Result, *one)),
            (Clause::Returning(_), ..) => return Err(only("`after call`")),
            (Clause::Value(one), _, Operation::Write) | (Clause::Value(one), When::After, Operation::Read) => {
                bound.push((Source::Value, *one))
            }
            (Clause::Value(_), ..) => return Err(only("`write` or `after read`")),
            (Clause::Thread(one), ..) => bound.push((Source::Thread, *one)),
            _ => {}
        }
    }
    bound.retain(|(_, variable)| variable.name.text != "_");
    distinct(bound.iter().map(|(_, variable)| variable.name), "values of an event", VALUES)?;
    if let Some((_, again)) = bound.iter().filter(|(source, _)| *source == Source::Argument(0)).nth(1) {
        return Err(again.name.error("`target` and `args` both bind the first argument", "`args` counts `this`: write `args(_, ...)`"));
    }
    Ok(bound)
}

/// A misspelt parameter would silently make an event apply to all objects.
fn refuse_unused<'t>(scope: &Scope<'_, 't>, event: &syntax::Event<'t>, variable: Variable<'t>) -> Result<(), Error> {
    let name = variable.name;
    let conditions = event.clauses.iter().filter_map(|(_, clause)| if let Clause::Condition(code) = clause { Some(*code) } else { None });
    let mut words = conditions.chain(event.action).flat_map(|code| code.text.split(|c: char| !c.is_alphanumeric() && c != '_'));
    if scope.parameter(variable).is_some() || words.any(|word| word == name.text) {
        return Ok(());
    }
    let help = suggestion(name.text, scope.parameters.iter().map(|parameter| parameter.name.text));
    let message = format!("`{}` is not a parameter of the property, and the event's code does not use it", name.text);
    Err(name.error(message, help.unwrap_or_else(|| "add it to the property's parameters, or write `_`".to_owned())))
}

fn origin(source: Source) -> Origin {
    match source {
        Source::Argument(_) => Origin::Argument,
        Source::Thread => Origin::Thread,
        Source::Result | Source::Target | Source::Value => Origin::Other,
    }
}

fn thread_name(name: Span<'_>) -> Result<String, Error> {
    if name.text.len() > NAME_BYTES {
        return Err(name.error(format!("a thread's name has at most {NAME_BYTES} bytes"), "write the name given to `pthread_setname_np`"));
    }
    Ok(name.text.to_owned())
}
