//! The functions of one type.
//!
//! libclang does not list the members of an instantiated template. So their names come from the template, and a second parse looks each up
//! in a call with a dependent argument, which leaves all its overloads in the syntax tree. Constructors, and members that `using` brings in, come
//! from `using` in a derived class.

use std::collections::{BTreeSet, HashSet};

use clang::{Accessibility, Availability, Entity, EntityKind, EntityVisitResult, Index, TranslationUnit, TypeKind};
use scenarios::declarations::{Answer, Declared, Form, Function, Language, MODULE, OPAQUE, Parameter, Question, Shape, Type};
use scenarios::details::Details;

use super::interfaces::interface;
use super::library::{base, declarations, definitions, errors, is_class, parameters, parse, place, primary, qualified, target};
use super::opaque;
use super::types::{Subjects, without_reference};
use crate::unit::ClangError;

/// The operators that are calls like any other.
const OPERATORS: [&str; 8] =
    ["operator()", "operator[]", "operator<<", "operator>>", "operator+=", "operator-=", "operator++", "operator--"];

pub(super) fn api(index: &Index<'_>, question: &Question, spellings: &[String]) -> Result<(Answer, Details), ClangError> {
    let alias = |(number, spelling): (usize, &String)| {
        let instantiation =
            if spelling.contains('<') { format!("char atomfix_size_{number}[sizeof(atomfix_type_{number})];") } else { String::new() };
        format!("typedef {spelling} atomfix_type_{number}; {instantiation}\n")
    };
    let first = parse(index, question, &spellings.iter().enumerate().map(alias).collect::<String>())?;
    let (errors, lines) = (errors(&first), question.source.lines().count());
    let is_usable = |number: &usize| errors.iter().all(|error| error.line.is_none_or(|line| line as usize != lines + 1 + number));
    if let Some(handle) = named(&first, "atomfix_type_0").and_then(|own| opaque::alias(own.get_typedef_underlying_type()?)) {
        let describe = |of| opaque::describe(of, handle).unwrap_or_else(|| Subjects(&[]).describe(of));
        let subject = Type { spelling: OPAQUE.to_owned(), shape: Shape::Record { fields: Vec::new(), is_complete: false } };
        let all = declarations(&first, &question.home);
        let (api, details) = described((OPAQUE.to_owned(), subject), all.iter().copied().filter(is_free), &all, &describe);
        return Ok((Answer { errors, api: Some(api), ..Answer::default() }, details));
    }
    let Some((number, class)) =
        (0..spellings.len()).filter(is_usable).find_map(|number| Some((number, aliased(&first, number)?.get_declaration()?)))
    else {
        return Ok((Answer { errors, ..Answer::default() }, Details::default()));
    };
    let spelling = &spellings[number];
    let api = if question.language == Language::C || spelling == MODULE {
        declared(&first, question, (number, spelling))
    } else {
        let all = declarations(&first, &question.home);
        let names = |is_fit: fn(Entity<'_>) -> bool| -> BTreeSet<String> {
            members(class, &all).into_iter().filter(|member| is_fit(*member)).filter_map(|member| member.get_name()).collect()
        };
        let inherited = names(|member| member.get_kind() == EntityKind::UsingDeclaration && is_public(member) && is_call(member));
        let usings: String = inherited.iter().map(|name| format!("using atomfix_type_{number}::{name}; ")).collect();
        let calls: String = names(is_method).iter().map(|name| format!("object.{name}(dependent);\n")).collect();
        let more = format!(
            "{}template <class D> void atomfix_members(atomfix_type_{number} &object, D dependent) {{\n{calls}}}\n\
             struct atomfix_derived : atomfix_type_{number} {{ using atomfix_type_{number}::atomfix_type_{number}; {usings}}};\n",
            alias((number, spelling))
        );
        declared(&parse(index, question, &more)?, question, (number, spelling))
    };
    let (api, details) = api.unzip();
    Ok((Answer { errors, api, ..Answer::default() }, details.unwrap_or_default()))
}

fn named<'u>(unit: &'u TranslationUnit<'_>, name: &str) -> Option<Entity<'u>> {
    unit.get_entity().get_children().into_iter().rfind(|entity| entity.get_name().is_some_and(|own| own == name))
}

/// A handle's alias may include the pointer.
fn aliased<'u>(unit: &'u TranslationUnit<'_>, number: usize) -> Option<clang::Type<'u>> {
    let of = named(unit, &format!("atomfix_type_{number}"))?.get_typedef_underlying_type()?.get_canonical_type();
    Some(of.get_pointee_type().unwrap_or(of)).filter(|of| of.get_kind() == TypeKind::Record)
}

/// A class and its bases.
fn lineage<'u>(class: Entity<'u>, all: &[Entity<'u>]) -> Vec<Entity<'u>> {
    let (mut found, mut next) = (vec![primary(class)], 0);
    while let Some(class) = found.get(next).copied() {
        next += 1;
        let members = definitions(class, all).into_iter().flat_map(|definition| definition.get_children());
        for base in members.filter(|member| member.get_kind() == EntityKind::BaseSpecifier && is_public(*member)).filter_map(base) {
            found.extend((!found.contains(&base) && !qualified(base).starts_with("std::")).then_some(base));
        }
    }
    found
}

fn members<'u>(class: Entity<'u>, all: &[Entity<'u>]) -> Vec<Entity<'u>> {
    lineage(class, all).into_iter().flat_map(|class| definitions(class, all)).flat_map(|definition| definition.get_children()).collect()
}

fn kind(function: Entity<'_>) -> EntityKind {
    function.get_template_kind().filter(|_| function.get_kind() == EntityKind::FunctionTemplate).unwrap_or(function.get_kind())
}

fn is_call(function: Entity<'_>) -> bool {
    let is_identifier = |name: &str| name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    function.get_name().is_some_and(|name| is_identifier(&name) || OPERATORS.contains(&&*name))
}

fn is_public(member: Entity<'_>) -> bool {
    member.get_accessibility().is_none_or(|access| access == Accessibility::Public)
        && member.get_availability() != Availability::Unavailable
}

fn is_method(member: Entity<'_>) -> bool {
    kind(member) == EntityKind::Method && is_public(member) && is_call(member)
}

/// The functions that the source of an entity refers to.
fn referenced(entity: Option<Entity<'_>>) -> Vec<Entity<'_>> {
    let mut found = Vec::new();
    entity.inspect(|entity| {
        entity.visit_children(|child, _| {
            let targets = child.get_reference().into_iter().chain([child]);
            found.extend(targets.flat_map(|target| target.get_overloaded_declarations().unwrap_or_else(|| vec![target])));
            EntityVisitResult::Recurse
        });
    });
    found
}

fn declared(unit: &TranslationUnit<'_>, question: &Question, (number, spelling): (usize, &String)) -> Option<(Declared, Details)> {
    let (of, all) = (aliased(unit, number)?, declarations(unit, &question.home));
    let class = of.get_declaration()?;
    let lineage = lineage(class, &all);
    let subjects = Subjects(&lineage);
    let methods = ["atomfix_members", "atomfix_derived"]
        .into_iter()
        .flat_map(|name| referenced(named(unit, name)))
        .filter(|member| is_method(*member));
    let is_constructor = |member: &Entity<'_>| kind(*member) == EntityKind::Constructor;
    let mut constructors: Vec<_> = referenced(named(unit, "atomfix_derived")).into_iter().filter(is_constructor).collect();
    let members = members(class, &all);
    if constructors.is_empty() {
        // Nothing derives from a final class.
        constructors.extend(definitions(class, &all).iter().flat_map(Entity::get_children).filter(is_constructor));
    }
    // A parameter of a private type keeps clients from calling a public constructor.
    let is_key = |parameter: Entity<'_>| {
        let of = parameter.get_type().map(|of| of.get_pointee_type().unwrap_or(of));
        of.and_then(|of| of.get_declaration()).is_some_and(|own| is_class(own) && !is_public(own))
    };
    constructors.retain(|constructor| !parameters(*constructor).into_iter().any(is_key));
    let friends = members.iter().filter(|member| member.get_kind() == EntityKind::FriendDecl).flat_map(Entity::get_children);
    let free = all.iter().copied().chain(friends).filter(is_free);
    let is_pointer =
        named(unit, &format!("atomfix_type_{number}"))?.get_typedef_underlying_type()?.get_canonical_type().get_kind() == TypeKind::Pointer;
    let subject = Subjects(&[]).describe(of);
    let spelling = if is_pointer { subject.spelling.clone() } else { spelling.clone() };
    let entities = constructors.into_iter().chain(methods).chain(free);
    let (api, mut details) = described((spelling, subject), entities, &all, &|of| subjects.describe(of));
    details.interfaces.extend(interface(of));
    Some((api, details))
}

fn is_free(function: &Entity<'_>) -> bool {
    kind(*function) == EntityKind::FunctionDecl && is_call(*function)
}

type Describe<'d, 'u> = &'d dyn Fn(clang::Type<'u>) -> Type;

/// The API among some functions.
fn described<'u>(
    (spelling, subject): (String, Type),
    entities: impl Iterator<Item = Entity<'u>>,
    all: &[Entity<'u>],
    describe: Describe<'_, 'u>,
) -> (Declared, Details) {
    let (mut seen, mut functions, mut suppliers, mut details) = (HashSet::new(), Vec::new(), Vec::new(), Details::default());
    for entity in entities.map(|function| function.get_canonical_entity()) {
        match (is_public(entity) && seen.insert(entity)).then(|| function(entity, describe)).flatten() {
            Some(function) if spelling == MODULE || is_relevant(&function) => {
                details.interfaces.extend(parameters(entity).iter().filter_map(Entity::get_type).filter_map(interface));
                details.comments.extend(entity.get_name().zip(entity.get_comment()));
                details.returned.extend(returned(entity, all, describe).map(|class| (function.result.spelling.clone(), class)));
                functions.push(function);
            }
            other => suppliers.extend(other),
        }
    }
    let procedures = suppliers.iter().filter(|own| own.parameters.is_empty() && own.result.target().is_none());
    details.procedures = procedures.map(|own| own.name.clone()).collect();
    let taken: Vec<_> = functions.iter().flat_map(|function| &function.parameters).filter_map(|parameter| parameter.of.target()).collect();
    suppliers
        .retain(|supplier| supplier.given().filter_map(Type::target).any(|given| taken.iter().any(|of| of.spelling == given.spelling)));
    (Declared { spelling, subject, functions, suppliers }, details)
}

/// The class of the library that a function returns, with its methods. One with `->` is a guard, which must not outlive its call.
fn returned<'u>(entity: Entity<'u>, all: &[Entity<'u>], describe: Describe<'_, 'u>) -> Option<(String, Vec<Function>)> {
    let result = entity.get_result_type().filter(|result| without_reference(*result) == result.get_canonical_type())?;
    let class = target(result).get_declaration().filter(|class| is_class(*class) && !qualified(*class).starts_with("std::"))?;
    let members = members(class, all);
    let is_guard = members.iter().any(|member| member.get_name().is_some_and(|name| name == "operator->"));
    let methods = members.into_iter().filter(|member| is_method(*member) && !member.is_static_method());
    (!is_guard).then(|| (qualified(class), methods.filter_map(|method| function(method, describe)).collect()))
}

fn is_relevant(function: &Function) -> bool {
    let mentions = |of: &Type| {
        let is_owner = matches!(&of.shape, Shape::Owner(inner) if inner.shape == Shape::Subject);
        is_owner || std::iter::successors(Some(of), |of| of.target()).any(|of| of.shape == Shape::Subject)
    };
    function.form != Form::Free || mentions(&function.result) || function.parameters.iter().any(|parameter| mentions(&parameter.of))
}

fn function<'u>(entity: Entity<'u>, describe: Describe<'_, 'u>) -> Option<Function> {
    let form = match kind(entity) {
        EntityKind::Constructor => Form::Constructor,
        EntityKind::Method if entity.is_static_method() => Form::Static,
        EntityKind::Method => Form::Method,
        _ => Form::Free,
    };
    let parameter = |parameter: Entity<'u>| {
        let of = parameter.get_type()?.get_canonical_type();
        let has_default = parameter.get_range().is_some_and(|range| range.tokenize().iter().any(|token| token.get_spelling() == "="));
        let is_output = of.get_kind() == TypeKind::LValueReference && !without_reference(of).is_const_qualified();
        Some(Parameter { of: describe(parameter.get_type()?), is_output, has_default })
    };
    let is_friend = entity.get_lexical_parent().is_some_and(is_class);
    let name = entity.get_name()?;
    Some(Function {
        name: if form == Form::Free && !is_friend && !name.starts_with("operator") { qualified(entity) } else { name },
        place: place(entity.get_location()),
        form,
        is_template: entity.get_kind() == EntityKind::FunctionTemplate,
        parameters: parameters(entity).into_iter().map(parameter).collect::<Option<_>>()?,
        result: entity.get_result_type().map(describe).unwrap_or_default(),
    })
}
