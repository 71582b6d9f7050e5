//! Matches pointcuts against the bodies, calls and accesses of a module. Nothing is changed here.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use model::ids::SiteKey;
use model::pair::Rw;
use model::weave::{Found, Operation, Pointcut, Source, When};
use wildmatch::WildMatch;

use super::fields::{self, Field};
use super::names::Names;
use super::survey::{Offset, Survey, is_of_accesses};
use crate::extract::{Act, Body, Calls, Touch, resolve};
use crate::llvm::{Function, Instruction, Module, Opcode, Type, Value, source_of};

/// A place with events.
pub(crate) struct Join<'m> {
    /// A call or an access; `None` for the whole function.
    pub(super) at: Option<Instruction<'m>>,
    pub(super) site: SiteKey,
    /// For messages.
    pub(super) place: String,
    pub(super) events: Vec<Event<'m>>,
}

/// A pointcut at one place.
pub(super) struct Event<'m> {
    pub(super) pointcut: usize,
    pub(super) when: When,
    pub(super) values: Vec<Operand<'m>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Operand<'m> {
    /// A value plus an offset.
    Known(Value<'m>, u64),
    /// What the function returns.
    Result,
    /// The runtime fills it in.
    Blank,
}

/// A pattern; `Class+::method` has one alternative for each class, with the offset of `Class` in it.
struct Pattern {
    text: String,
    alternatives: Vec<(WildMatch, Offset)>,
}

struct Selector {
    pointcut: Pointcut,
    patterns: Vec<Pattern>,
    except: Vec<Pattern>,
}

/// The pointcuts of one program, and what they have matched in its units so far.
pub(crate) struct Weaver {
    selectors: Vec<Selector>,
    survey: Survey,
    found: Mutex<Found>,
}

impl Pattern {
    fn new(text: &str, survey: &Survey) -> Self {
        let alternatives = match text.split_once("+::") {
            Some((class, method)) => {
                survey.family(class).into_iter().map(|(class, offset)| (WildMatch::new(&format!("{class}::{method}")), offset)).collect()
            }
            None => vec![(WildMatch::new(text), Some(0))],
        };
        Self { text: text.to_owned(), alternatives }
    }

    fn matches(&self, name: &str) -> bool {
        self.alternatives.iter().any(|(pattern, _)| pattern.matches(name))
    }

    fn matches_function(&self, symbol: &str, names: &Names) -> bool {
        self.offset_in_function(symbol, names).is_some()
    }

    /// The offset of the alternative that matches. Template arguments, parameters and lambdas take part only if the pattern mentions them.
    fn offset_in_function(&self, symbol: &str, names: &Names) -> Option<Offset> {
        let find = |name: &str| self.alternatives.iter().find(|(pattern, _)| pattern.matches(name)).map(|&(_, offset)| offset);
        if self.text.starts_with("_Z") {
            return find(symbol);
        }
        let (is_thunk, is_nested) = (symbol.starts_with("_ZT"), symbol.starts_with("_ZZ"));
        if is_thunk || (is_nested && !self.text.contains(")::")) {
            return None;
        }
        let spelled = |name: &str| find(name).or_else(|| self.text.contains('(').then(|| find(&[name, &names.parameters].concat()))?);
        spelled(&names.plain).or_else(|| self.text.contains('<').then(|| spelled(&names.instance))?)
    }
}

impl Weaver {
    pub(crate) fn new(pointcuts: Vec<Pointcut>, survey: Survey) -> Self {
        let read = |texts: &[String]| texts.iter().map(|text| Pattern::new(text, &survey)).collect();
        let selector = |pointcut: Pointcut| Selector { patterns: read(&pointcut.patterns), except: read(&pointcut.except), pointcut };
        Self { selectors: pointcuts.into_iter().map(selector).collect(), survey, found: Mutex::default() }
    }

    pub(crate) fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The places with events in each body.
    pub(crate) fn select<'m>(&self, module: Module<'m>, bodies: &[Body<'m>]) -> Vec<Vec<Join<'m>>> {
        let functions = module.functions().filter(|function| !function.is_intrinsic());
        let matched: HashMap<_, _> = functions.map(|function| (function, self.pointcuts_of(function))).collect();
        let has_accesses = self.selectors.iter().any(|selector| is_of_accesses(&selector.pointcut));
        let at_point = |act: &Act<'m>| match act {
            Act::Call(call) => {
                let callee = resolve(call.instruction.called()).as_function().filter(|&callee| !self.is_own(callee))?;
                Some((call.instruction, self.call_events(matched.get(&callee)?, callee, &call.instruction.arguments())))
            }
            Act::Access(touch) if has_accesses => {
                Some((touch.instruction, self.access_events(touch, &fields::of(module, &self.survey.layouts, touch))))
            }
            Act::Access(_) | Act::Block | Act::Return(_) | Act::Stop(_) => None,
        };
        let in_body = |body: &Body<'m>| {
            let own = matched.get(&body.function).filter(|pointcuts| !pointcuts.is_empty() && !only_delegates(body.function));
            let own = own.map(|pointcuts| self.call_events(pointcuts, body.function, &body.function.parameters()));
            let first = body.points.iter().find_map(|point| point.site);
            let inner = body.points.iter().filter_map(|point| at_point(&point.act).map(|(at, events)| (Some(at), point.site, events)));
            own.map(|events| (None, first, events))
                .into_iter()
                .chain(inner)
                .filter_map(|(at, site, events)| self.join(body, at, site, events))
                .collect()
        };
        bodies.iter().map(|body| if self.is_own(body.function) { in_body(body) } else { Vec::new() }).collect()
    }

    fn is_own(&self, function: Function<'_>) -> bool {
        Value::from(function).is_local() || self.survey.defined.contains(&function.name())
    }

    fn join<'m>(&self, body: &Body<'m>, at: Option<Instruction<'m>>, site: Option<SiteKey>, events: Vec<Event<'m>>) -> Option<Join<'m>> {
        let (pointcut, function) = (events.first()?.pointcut, body.function);
        let has_tail_call =
            || function.instructions().any(|one| at.is_none_or(|at| at == one) && one.opcode() == Opcode::LLVMCall && one.is_musttail());
        let needs_end = events.iter().any(|event| event.when == When::After);
        let refusal = body.refused.filter(|refusal| refusal.calls == Calls::Harmful || (needs_end && has_tail_call()));
        let has_no_end = needs_end && at.is_none() && function.is_coroutine();
        if let Some(why) = refusal.map(|refusal| refusal.why).or(has_no_end.then_some("it is a coroutine")) {
            self.found().errors.insert((pointcut, format!("`{}` cannot have this event: {why}", Names::of(&function.name()).plain)));
            return None;
        }
        let place = at.map_or_else(|| function.position(), |at| source_of(Some(at), function).0.swap_remove(0));
        Some(Join { at, site: site.unwrap_or(SiteKey(body.key.0)), place: place.to_string().replace(char::is_control, "?"), events })
    }

    /// Whether a pointcut selects something, which is recorded under a name.
    fn selects(&self, pointcut: usize, name: &str, matches: impl Fn(&Pattern) -> bool) -> bool {
        let Selector { patterns, except, .. } = &self.selectors[pointcut];
        let matching: Vec<usize> = (0..patterns.len()).filter(|&index| matches(&patterns[index]) && !except.iter().any(&matches)).collect();
        for &pattern in &matching {
            self.found().matches.entry((pointcut, pattern)).or_default().insert(name.to_owned());
        }
        !matching.is_empty()
    }

    fn pointcuts_of(&self, function: Function<'_>) -> Vec<usize> {
        let symbol = function.name();
        let names = Names::of(&symbol);
        self.found().functions.insert(names.plain.clone());
        self.found().imports.extend((!self.is_own(function)).then(|| symbol.clone()));
        let calls = (0..self.selectors.len()).filter(|&index| self.selectors[index].pointcut.operation == Operation::Call);
        let selected: Vec<_> =
            calls.filter(|&index| self.selects(index, &names.plain, |pattern| pattern.matches_function(&symbol, &names))).collect();
        if let Some(&first) = selected.first().filter(|_| !self.is_own(function) && !function.is_only_called()) {
            self.found()
                .warnings
                .insert((first, format!("`{}` is in a library, so calls through a pointer to it trigger no event", names.plain)));
        }
        selected
    }

    fn call_events<'m>(&self, pointcuts: &[usize], callee: Function<'m>, arguments: &[Value<'m>]) -> Vec<Event<'m>> {
        // A record is returned through a hidden first argument, whose address is the result.
        let hidden = usize::from(callee.parameter_has(0, "sret"));
        let event = |&pointcut: &usize| {
            let name = Names::of(&callee.name()).plain;
            self.event(pointcut, |source| match source {
                Source::Argument(index) => {
                    let argument = arguments.get(hidden + index).ok_or_else(|| format!("`{name}` has no argument {}", index + 1))?;
                    if (hidden..hidden + index).any(|earlier| may_be_split(callee, earlier)) {
                        let why = "it follows a structure that may be passed in two parts; bind it in a function without one";
                        return Err(format!("argument {} of `{name}` cannot be bound: {why}", index + 1));
                    } else if may_be_split(callee, hidden + index) {
                        let warning = format!("argument {} of `{name}` is a structure, of which the first 8 bytes are bound", index + 1);
                        self.found().warnings.insert((pointcut, warning));
                    }
                    let is_this = index == 0 && callee.parameter_has(hidden, "dereferenceable");
                    let offset = if is_this { self.base_offset(pointcut, callee)? } else { 0 };
                    word(argument.ty(), Operand::Known(*argument, offset), &format!("argument {} of `{name}`", index + 1))
                }
                Source::Result if hidden == 1 => Ok(Operand::Known(arguments[0], 0)),
                Source::Result => word(callee.result_type(), Operand::Result, &format!("the result of `{name}`")),
                Source::Thread | Source::Target | Source::Value => Ok(Operand::Blank),
            })
        };
        pointcuts.iter().filter_map(event).collect()
    }

    /// `this` in a match of `Class+::method` is the `Class` in the object, so that all its methods bind one value.
    fn base_offset(&self, pointcut: usize, callee: Function<'_>) -> Result<u64, String> {
        let symbol = callee.name();
        let names = Names::of(&symbol);
        let mut patterns = self.selectors[pointcut].patterns.iter();
        let Some((pattern, offset)) = patterns.find_map(|pattern| Some((pattern, pattern.offset_in_function(&symbol, &names)?))) else {
            return Ok(0);
        };
        offset.ok_or_else(|| {
            let base = pattern.text.split("+::").next().unwrap_or_default();
            format!("`this` of `{}` cannot be bound: `{base}` is a virtual base of its class, or has no single offset in it", names.plain)
        })
    }

    fn access_events<'m>(&self, touch: &Touch<'m>, fields: &[Field<'m>]) -> Vec<Event<'m>> {
        self.found().variables.extend(fields.iter().map(|field| field.name.clone()));
        let access = Value::from(touch.instruction);
        let value = match touch.instruction.opcode() {
            Opcode::LLVMLoad => Some(access),
            Opcode::LLVMStore => access.operand(0),
            _ => None,
        };
        let event = |(index, Selector { pointcut, except, .. }): (usize, &Selector)| {
            let applies = matches!(
                (pointcut.operation, touch.rw),
                (Operation::Read, Rw::Read | Rw::Update) | (Operation::Write, Rw::Write | Rw::Update)
            );
            if !applies || fields.iter().any(|field| except.iter().any(|pattern| pattern.matches(&field.name))) {
                return None;
            }
            let selected: Vec<_> =
                fields.iter().filter(|field| self.selects(index, &field.name, |pattern| pattern.matches(&field.name))).collect();
            let Field { name, object } = selected.first()?;
            self.event(index, |source| match (source, value) {
                (Source::Target, _) => Ok(Operand::Known(object.0, object.1)),
                (Source::Value, Some(value)) => word(value.ty(), Operand::Known(value, 0), &format!("`{name}`")),
                (Source::Value, None) => Err(format!("an atomic update of `{name}` has no single value")),
                _ => Ok(Operand::Blank),
            })
        };
        self.selectors.iter().enumerate().filter_map(event).collect()
    }

    fn event<'m>(&self, pointcut: usize, operand: impl Fn(Source) -> Result<Operand<'m>, String>) -> Option<Event<'m>> {
        let Pointcut { when, values, .. } = &self.selectors[pointcut].pointcut;
        let values = values.iter().copied().map(operand).collect::<Result<_, _>>();
        Some(Event { pointcut, when: *when, values: values.map_err(|why| self.found().errors.insert((pointcut, why))).ok()? })
    }
}

/// Whether a parameter and the next may be the halves of a structure that is passed by value. Only parts of structures may be undefined.
fn may_be_split(function: Function<'_>, first: usize) -> bool {
    first + 1 < function.parameters().len() && [first, first + 1].iter().all(|&part| !function.parameter_has(part, "noundef"))
}

fn word<'m>(ty: Type<'m>, operand: Operand<'m>, what: &str) -> Result<Operand<'m>, String> {
    let fits = ty.is_plain_pointer() || ty.integer_bits().is_some_and(|bits| bits <= 64);
    if fits { Ok(operand) } else { Err(format!("{what} is neither a pointer nor an integer of up to 64 bits")) }
}

/// Whether it is a variant of a constructor or destructor that calls another variant on the same object, which has the events.
fn only_delegates(function: Function<'_>) -> bool {
    let (symbol, this) = (function.name(), function.parameters().first().copied());
    let mut calls = function.instructions().filter(|one| one.is_call() && (one.argument(0) == this || function.has("optnone")));
    calls.any(|call| resolve(call.called()) != function.into() && Names::of(&call.called().name()) == Names::of(&symbol))
}
