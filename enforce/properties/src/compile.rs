//! Checks and compiles whole property files.

use monitors::binding::PARAMETERS;
use monitors::monitor::{Event, Monitor};
use monitors::specification::{Mode, Property, Specification, Trigger};

use crate::code::Unit;
use crate::events::{self, Declaration, Scope};
use crate::source::{Error, File, Indexed, Span, distinct, unique};
use crate::syntax::{self, Formula, Item, Member, Variable};
use crate::{formalisms, parser};

const MOST_PROPERTIES: usize = 64;
const MOST_EVENTS: usize = 64;
const MOST_DECLARATIONS: usize = 256;

/// All that a monitored build needs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Compiled {
    /// For the runtime.
    pub specification: Specification,
    /// For the passes: one for each trigger.
    pub declarations: Vec<Declaration>,
    /// For clang: conditions, actions and handlers.
    pub code: String,
}

/// The members of a property, by kind.
#[derive(Default)]
struct Members<'a, 't> {
    events: Vec<&'a syntax::Event<'t>>,
    formula: Option<(Span<'t>, &'a Formula<'t>)>,
    keep: Option<Span<'t>>,
    timeout: Option<std::time::Duration>,
    on_deadlock: Option<Span<'t>>,
    on_violation: Option<Span<'t>>,
}

/// Compiles the properties of some files, which apply together.
pub fn compile(files: &[File], mode: Mode) -> Result<Compiled, Error> {
    let files: Vec<_> = files.iter().map(Indexed::of).collect();
    let (mut compiled, mut code, mut properties) = (Compiled::default(), Unit::default(), Vec::new());
    for file in &files {
        for item in parser::parse(file)? {
            match item {
                Item::Code(declarations) => code.declare(declarations),
                Item::Property(property) => properties.push(property),
            }
        }
    }
    distinct(properties.iter().map(|property| property.name), "properties", MOST_PROPERTIES)?;
    compiled.specification.mode = mode;
    properties.iter().try_for_each(|property| add(&mut compiled, property, &mut code))?;
    Ok(Compiled { code: code.finish(), ..compiled })
}

fn add(compiled: &mut Compiled, written: &syntax::Property<'_>, code: &mut Unit) -> Result<(), Error> {
    let syntax::Property { name, parameters, .. } = written;
    let (members, specification) = (members(written)?, &mut compiled.specification);
    let parameter_names = distinct(parameters.iter().map(|parameter| parameter.name), "parameters", PARAMETERS)?;
    let events = unique(members.events.iter().filter_map(|event| event.name), "events", MOST_EVENTS)?;
    if events.is_empty() {
        return Err(name.error(format!("`{}` has no event", name.text), "declare one: event NAME before call \"FUNCTION\";"));
    }
    let Some((at, formula)) = members.formula else {
        return Err(name.error(format!("`{}` has no formula", name.text), "add one of `fsm`, `ere`, `ltl`, `ptltl`, `cfg` and `srs`"));
    };
    let scope = Scope { index: specification.properties.len(), parameters, events: &events };
    let (declarations, triggers): (Vec<_>, Vec<_>) =
        members.events.iter().map(|event| events::compile(&scope, event, code)).collect::<Result<_, _>>()?;
    let marked =
        |event: &Event| members.events.iter().zip(&triggers).any(|(written, trigger)| written.creates && trigger.event == Some(*event));
    let any_marked = members.events.iter().any(|event| event.creates);
    let (machine, keep) = formalisms::compile(at, formula, &events, members.keep)?;
    let property = Property {
        name: name.text.to_owned(),
        parameters: parameter_names.into_iter().map(str::to_owned).collect(),
        events: events.iter().copied().map(str::to_owned).collect(),
        creation: (0..events.len()).map(Event).filter(|event| !any_marked || marked(event)).collect(),
        is_uniform: is_uniform(parameters, &triggers)?,
        machine,
        keep,
        timeout: members.timeout,
        on_deadlock: members.on_deadlock.map(|handler| code.statements(parameters, handler)),
        on_violation: members.on_violation.map(|handler| code.statements(parameters, handler)),
    };
    if specification.mode == Mode::Enforce {
        refuse_impossible(at, &property)?;
    }
    specification.properties.push(property);
    specification.triggers.extend(triggers);
    compiled.declarations.extend(declarations);
    Ok(())
}

fn members<'a, 't>(property: &'a syntax::Property<'t>) -> Result<Members<'a, 't>, Error> {
    let mut found = Members::default();
    for (at, member) in &property.members {
        let repeated = match member {
            Member::Event(_) if found.events.len() == MOST_DECLARATIONS => return Err(at.too_many(MOST_DECLARATIONS, "declarations")),
            Member::Event(event) => {
                found.events.push(event);
                None
            }
            Member::Formula(formula) => found.formula.replace((*at, formula)).map(|_| "formula"),
            Member::Keep(category) => found.keep.replace(*category).map(|_| "`keep`"),
            Member::Timeout(time) => found.timeout.replace(*time).map(|_| "`timeout`"),
            Member::OnDeadlock(handler) => found.on_deadlock.replace(*handler).map(|_| "deadlock handler"),
            Member::OnViolation(handler) => found.on_violation.replace(*handler).map(|_| "violation handler"),
        };
        if let Some(what) = repeated {
            return Err(at.error(format!("`{}` already has a {what}", property.name.text), "remove one, or write a second property"));
        }
    }
    Ok(found)
}

/// Whether every event binds every parameter. It is an error if none binds one.
fn is_uniform(parameters: &[Variable<'_>], triggers: &[Trigger]) -> Result<bool, Error> {
    let events = || triggers.iter().filter(|trigger| trigger.event.is_some());
    parameters.iter().enumerate().try_fold(true, |uniform, (index, Variable { name, .. })| {
        let binds = |trigger: &Trigger| trigger.values.iter().any(|value| value.parameter == Some(index));
        if !events().any(binds) {
            return Err(name.error(format!("no event binds the parameter `{}`", name.text), "bind it with `args`, `target` or `returning`"));
        }
        Ok(uniform && events().all(binds))
    })
}

/// Refuses a property that would hold its very first event for ever.
fn refuse_impossible(at: Span<'_>, Property { name, machine, keep, creation, events, .. }: &Property) -> Result<(), Error> {
    let mut may_start = false;
    for &event in creation {
        let endless = |overflow| at.error(format!("`{}` as the first event {overflow}", events[event.0]), "check that the rules terminate");
        may_start |= keep.contains(&machine.verdict(&machine.step(&machine.start(), event).map_err(endless)?));
    }
    if may_start {
        return Ok(());
    }
    let waiting: Vec<String> = creation.iter().map(|event| format!("`{}`", events[event.0])).collect();
    let message = format!("`{name}` allows no first event: {} would wait for ever", waiting.join(", "));
    Err(at.error(message, "look for a cycle in the formula; the category to keep must hold after every event"))
}
