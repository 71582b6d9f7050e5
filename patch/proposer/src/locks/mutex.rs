//! The program's mutexes that could protect a bug's data, and how to name one in another function.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::idiom::{self, Idiom};
use super::methods::{called_name, is_static};
use super::owners::enclosing_fields;
use super::written::{exclusive, simple_statement, statements, variable_in, written};
use crate::draft::Case;
use crate::evidence::code::{Code, Point};
use crate::facts::MUTEXES;
use crate::syntax::declarations::{Variable, class_named, derives};
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{has_word, words};
use crate::syntax::run::Run;

/// So many of the mutexes that conflicting accesses hold are tried.
const MOST_HELD: usize = 2;

#[derive(Clone)]
pub(crate) struct Mutex<'a> {
    pub(crate) idiom: Idiom,
    /// How readers take it, if any did.
    pub(crate) reader: Option<Idiom>,
    pub(crate) home: Home<'a>,
    /// `None` for a new one, and for one that a macro hides.
    pub(crate) variable: Option<Variable<'a>>,
    /// See `Acquisition::mutex`.
    pub(crate) observed: Option<usize>,
    /// Whether it belongs to an object that the data's own object is part of.
    pub(crate) is_of_owner: bool,
}

/// What it takes to name a mutex.
#[derive(Clone, Copy)]
pub(crate) enum Home<'a> {
    Global,
    /// An object of this class.
    Field(Item<'a>),
    /// A local of this type.
    Local(&'a str),
}

impl<'a> Mutex<'a> {
    /// Those that the conflicting accesses hold, the commonest first.
    pub(crate) fn held(case: &Case<'a>) -> Vec<Self> {
        let mut found: BTreeMap<usize, Vec<(usize, usize)>> = BTreeMap::new();
        let accesses: BTreeSet<usize> = case.suspect.conflicts(case.observed).into_iter().flat_map(|conflict| conflict.accesses).collect();
        for access in accesses.into_iter().map(|n| &case.observed.accesses[n]) {
            for &n in &access.held {
                let acquisition = &case.observed.acquisitions[n];
                found.entry(acquisition.mutex).or_default().push((n, holding_frame(&acquisition.stack, &access.stack)));
            }
        }
        let mut found: Vec<Vec<(usize, usize)>> = found.into_values().collect();
        found.sort_by_key(|uses| Reverse(uses.len()));
        found.into_iter().filter_map(|uses| Self::of_acquisitions(case, uses)).take(MOST_HELD).collect()
    }

    /// From acquisitions, each with the frame that holds it. A plain exclusive guard is the idiom of choice.
    pub(crate) fn of_acquisitions(case: &Case<'a>, mut uses: Vec<(usize, usize)>) -> Option<Self> {
        uses.sort_unstable();
        uses.dedup();
        let acquisitions = &case.observed.acquisitions;
        let idioms =
            uses.iter().filter_map(|&(n, depth)| Some((acquisitions[n].is_shared, Idiom::observed(case.code, &acquisitions[n], depth)?)));
        let (is_shared, (idiom, statement)) =
            idioms.min_by_key(|(is_shared, (idiom, lock))| (*is_shared, idiom.unlock.is_some(), idiom::is_movable(*lock)))?;
        let (variable, mutex) = (variable_in(case.code, statement), acquisitions[uses.first()?.0].mutex);
        let reader = case.observed.accesses.iter().find_map(|access| {
            let taken = access.held.iter().map(|&n| &acquisitions[n]).find(|taken| taken.is_shared && taken.mutex == mutex)?;
            Some(Idiom::observed(case.code, taken, holding_frame(&taken.stack, &access.stack))?.0)
        });
        let idiom = is_shared.then(|| exclusive(case.code, &idiom, statement)).flatten().unwrap_or(idiom);
        let home = variable.map(home).or_else(|| receiver(case.code, statement).map(Home::Field)).unwrap_or(Home::Global);
        Some(Self { idiom, reader, home, variable, observed: Some(mutex), is_of_owner: false })
    }

    /// One that a patch adds.
    pub(crate) fn new(idiom: Idiom, home: Home<'a>) -> Self {
        Self { idiom, reader: None, home, variable: None, observed: None, is_of_owner: false }
    }

    /// The same mutex as its readers take it.
    pub(crate) fn for_reading(&self) -> Option<Self> {
        Some(Self { idiom: self.reader.clone()?, ..self.clone() })
    }

    /// Those that are declared in the class of the data, or in the file of a global.
    pub(crate) fn declared(case: &Case<'a>) -> Vec<Self> {
        let scope = |(variable, _): &(Variable<'a>, _)| variable.owner().unwrap_or(Item::root(variable.name.file));
        let mut scopes: Vec<Item<'a>> = case.variables.iter().map(scope).collect();
        if case.variables.iter().all(|(variable, _)| !variable.is_global()) {
            let methods = case.suspect.regions.iter().filter_map(|region| case.code.token(region.head)?.class());
            scopes.extend(methods.filter_map(|class| class_named(case.code.sources, class)));
        }
        Self::of_scopes(case, scopes)
    }

    /// Those of the objects that the data is part of.
    pub(crate) fn of_owners(case: &Case<'a>) -> Vec<Self> {
        let all = Self::of_scopes(case, enclosing_fields(case).into_iter().filter_map(Variable::owner).collect());
        all.into_iter().map(|mutex| Self { is_of_owner: true, ..mutex }).collect()
    }

    fn of_scopes(case: &Case<'a>, scopes: Vec<Item<'a>>) -> Vec<Self> {
        let mut found: Vec<Self> = Vec::new();
        for variable in scopes.into_iter().flat_map(Variable::members).filter(|variable| !variable.is_array()) {
            // An object with a mutex and data of its own is no mutex, unless the source locks it as a whole.
            let is_mutex =
                variable.of_type().mutex.is_some() && (variable.of_type().is(&MUTEXES) || !statements(case.code, variable).is_empty());
            if !is_mutex || found.iter().any(|other| other.variable == Some(variable)) {
                continue;
            }
            let is_its = |n: &usize| {
                let tokens = case.observed.acquisitions[*n].stack.iter().filter_map(|&point| case.code.token(point));
                tokens
                    .filter_map(|token| simple_statement(token).or_else(|| idiom::statement_at(token)))
                    .any(|statement| variable_in(case.code, statement) == Some(variable))
            };
            let observed = (0..case.observed.acquisitions.len()).find(is_its).map(|n| case.observed.acquisitions[n].mutex);
            let guard =
                statements(case.code, variable).into_iter().find(|item| item.is("declaration") && !idiom::is_shared(case.code, *item));
            let copied = guard.map(|guard| Idiom { lock: guard.text().to_owned(), unlock: None, mutex: idiom::operand(guard).to_owned() });
            let seen = || {
                let mut uses = case.observed.accesses.iter().flat_map(|access| access.held.iter().map(move |&n| (n, access)));
                let (n, access) = uses.find(|&(n, _)| Some(case.observed.acquisitions[n].mutex) == observed)?;
                Some(Self::of_acquisitions(case, vec![(n, holding_frame(&case.observed.acquisitions[n].stack, &access.stack))])?.idiom)
            };
            let idiom = copied.or_else(seen).or_else(|| written(case.code, variable));
            let standard = || Idiom::standard(variable.of_type().library_name.as_deref()?, variable.name.text());
            let idiom = idiom.or_else(|| standard().filter(|_| variable.arrow() == "."));
            found.extend(idiom.map(|idiom| Self { variable: Some(variable), observed, ..Self::new(idiom, home(variable)) }));
        }
        found
    }

    /// Whether nothing takes it.
    pub(crate) fn is_idle(&self, code: &Code<'a>) -> bool {
        self.observed.is_none() && self.variable.is_some_and(|variable| statements(code, variable).is_empty())
    }

    /// How many of its critical sections name a variable of the bug.
    pub(crate) fn sections_with_data(&self, case: &Case<'a>) -> usize {
        let has_data = |lock: &Item<'a>| {
            idiom::until_unlock(case.code, lock.following())
                .any(|item| case.variables.iter().any(|(variable, _)| Run::from(item).mentions(variable.name.text())))
        };
        self.acquisitions(case.code).into_iter().filter(has_data).count()
    }

    pub(crate) fn is_field(&self) -> bool {
        matches!(self.home, Home::Field(_))
    }

    pub(crate) fn name(&self) -> &str {
        match self.variable.filter(|_| !matches!(self.home, Home::Local(_))) {
            Some(variable) => variable.name.text(),
            None if self.idiom.mutex.is_empty() || self.variable.is_some() => self.idiom.lock.trim_end_matches(';'),
            None => &self.idiom.mutex,
        }
    }

    /// The statements that take it anywhere in the project.
    pub(crate) fn acquisitions(&self, code: &Code<'a>) -> Vec<Item<'a>> {
        self.variable.map_or_else(Vec::new, |variable| statements(code, variable))
    }

    /// How to take it before some statements, if it can be named there.
    pub(crate) fn at(&self, code: &Code<'a>, run: Run<'a>) -> Option<Idiom> {
        let locals = Variable::in_scope(run.first);
        let local = |fits: &dyn Fn(Variable<'a>) -> bool| {
            locals.iter().copied().filter(|local| fits(*local)).min_by_key(|local| !run.mentions(local.name.text()))
        };
        let root = words(&self.idiom.mutex).next().and_then(|(_, root)| Variable::named(code.sources, root, run.first));
        let class = match self.home {
            Home::Global => {
                let is_hidden = |own: Variable<'_>| own.has("static") && own.name.file != run.file() && !own.name.file.is_header();
                let is_elsewhere = |own: Variable<'_>| own.declaration.function().is_some() && !locals.contains(&own);
                return Some(self.idiom.clone()).filter(|_| !self.variable.is_some_and(|own| is_hidden(own) || is_elsewhere(own)));
            }
            Home::Local(type_text) => return Some(self.idiom.naming(local(&|local| local.type_text() == type_text)?.name.text())),
            Home::Field(_) if root.is_some_and(|root| root.is_global() && !root.is_array()) => return Some(self.idiom.clone()),
            Home::Field(class) => class,
        };
        let (name, class_name) = (self.name(), class.class_name().unwrap_or_default());
        let lambdas = run.first.ancestors().filter_map(|item| item.field("captures"));
        let has_this =
            lambdas.map(Item::text).all(|own| has_word(own, "this") || ["[&]", "[=", "[&,"].iter().any(|part| own.starts_with(part)));
        let is_inside = has_this && run.first.class().is_some_and(|own| derives(code.sources, own, class_name));
        let own_class = run.first.class().and_then(|own| class_named(code.sources, own));
        let is_friend = |part: &Item<'a>| part.is("friend_declaration") && run.first.class().is_some_and(|own| has_word(part.text(), own));
        let has_access = own_class.is_some_and(|own| class.contains(own))
            || class.field("body").is_some_and(|body| body.children().iter().any(is_friend));
        if !is_inside && !has_access && self.variable.is_some_and(|own| !own.is_public()) {
            return None;
        }
        let declared: Vec<Variable<'a>> = run.descendants().into_iter().flat_map(Variable::all_of).collect();
        let prefix = |point: Point| {
            let field = code.accessed(point)?;
            let prefix = &field.text()[..field.field("field").map_or(0, |name| name.start() - field.start())];
            let is_ready = !prefix.contains('(') && words(prefix).all(|(_, word)| declared.iter().all(|local| local.name.text() != word));
            (is_ready && Variable::of(code.sources, field)?.owner() == Some(class)).then(|| prefix.to_owned())
        };
        let prefix = code.points(run).into_iter().find_map(prefix).or_else(|| {
            let inherited = if run.first.class() == Some(class_name) { "" } else { "this->" };
            let is_object = |variable: Variable<'a>| variable.has_class(code.sources, class_name);
            let member = || own_class.into_iter().flat_map(Variable::members).find(|own| run.mentions(own.name.text()) && is_object(*own));
            let object = || local(&is_object).or_else(member).map(|object| format!("{}{}", object.name.text(), object.arrow()));
            (is_inside && !is_static(code.sources, run.first)).then(|| inherited.to_owned()).or_else(object)
        });
        if self.variable.is_none() && matches!(&*self.idiom.mutex, "" | "this") {
            // The method may be that of a distant base.
            return prefix.map(|prefix| self.idiom.called_on(&prefix)).or_else(|| run.first.class().map(|_| self.idiom.clone()));
        }
        let star = if self.idiom.mutex.starts_with('*') { "*" } else { "" };
        prefix
            .map(|prefix| self.idiom.naming(&format!("{star}{prefix}{name}")))
            .or_else(|| root.filter(|_| self.variable.is_some()).map(|_| self.idiom.clone()))
    }
}

/// The innermost frame of an acquisition that is still there at an access.
pub(crate) fn holding_frame(acquisition: &[Point], access: &[Point]) -> usize {
    let common = acquisition.iter().zip(access).take_while(|(one, other)| one == other).count();
    let is_same_function = acquisition.get(common).zip(access.get(common)).is_some_and(|(one, other)| one.0 == other.0);
    if is_same_function { common } else { common.saturating_sub(1) }
}

/// The class of a statement that calls a method of its own object, such as `lock();`.
fn receiver<'a>(code: &Code<'a>, statement: Item<'a>) -> Option<Item<'a>> {
    let (call, class) = (statement.child().filter(|_| matches!(idiom::operand(statement), "" | "this"))?, statement.class()?);
    let name = called_name(call).filter(|name| name.start() == call.start() || call.text().starts_with("this->"))?;
    let method = code.called_by_name(call, name.text())?;
    class_named(code.sources, class).filter(|_| method.class().is_some() && !is_static(code.sources, method))
}

fn home(variable: Variable<'_>) -> Home<'_> {
    match variable.owner() {
        _ if variable.is_global() => Home::Global,
        Some(class) => Home::Field(class),
        None => Home::Local(variable.type_text()),
    }
}
