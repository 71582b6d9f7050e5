//! Parses generated source, and finds the declarations of the library in it.

use std::collections::HashMap;

use clang::diagnostic::Severity;
use clang::source::{File, SourceLocation};
use clang::{Entity, EntityKind, Index, TranslationUnit, Unsaved};
use model::site::is_system_header;
use scenarios::declarations::{CompileError, Language, Question, Topic};

use crate::unit::ClangError;

/// The name of the generated source, which exists only in memory.
const SOURCE: &str = "atomfix-api-source";

/// Parses the question's source with more text behind it.
pub(super) fn parse<'i>(index: &'i Index<'_>, question: &Question, more: &str) -> Result<TranslationUnit<'i>, ClangError> {
    let language = if question.language == Language::C { "-xc" } else { "-xc++" };
    let own = [language, "-w", "-ferror-limit=0", "-ftemplate-backtrace-limit=0", "-fno-spell-checking", "-fparse-all-comments"];
    let arguments: Vec<&str> = question.arguments.iter().map(String::as_str).chain(own).collect();
    let mut parser = index.parser(SOURCE);
    parser.arguments(&arguments).unsaved(&[Unsaved::new(SOURCE, format!("{}{more}", question.source))]);
    parser.skip_function_bodies(matches!(question.topic, Topic::Outline)).keep_going(matches!(question.topic, Topic::Outline));
    parser.detailed_preprocessing_record(matches!(question.topic, Topic::Client));
    parser.parse().map_err(|why| ClangError::Parse { file: question.home.clone(), why })
}

pub(super) fn errors(unit: &TranslationUnit<'_>) -> Vec<CompileError> {
    let own_line = |location: SourceLocation<'_>| {
        let location = location.get_expansion_location();
        location.file.filter(|file| file.get_path().ends_with(SOURCE)).map(|_| location.line)
    };
    let errors =
        unit.get_diagnostics().into_iter().filter(|diagnostic| matches!(diagnostic.get_severity(), Severity::Error | Severity::Fatal));
    let described = errors.map(|error| {
        let notes = error.get_children();
        let line = [&error].into_iter().chain(&notes).filter_map(|diagnostic| own_line(diagnostic.get_location())).max();
        CompileError { line, place: place(Some(error.get_location())), message: error.get_text() }
    });
    described.collect()
}

/// `FILE:LINE`; empty outside of files.
pub(super) fn place(location: Option<SourceLocation<'_>>) -> String {
    let location = location.map(|location| location.get_expansion_location());
    let place = location.and_then(|location| {
        Some(format!("{}:{}", location.file.map(|file| file.get_path()).filter(|path| !path.ends_with(SOURCE))?.display(), location.line))
    });
    place.unwrap_or_default()
}

pub(super) fn file(entity: Entity<'_>) -> Option<String> {
    path(file_of(entity)?)
}

pub(super) fn file_of(entity: Entity<'_>) -> Option<File<'_>> {
    entity.get_location()?.get_expansion_location().file
}

pub(super) fn path(file: File<'_>) -> Option<String> {
    file.get_path().canonicalize().ok()?.into_os_string().into_string().ok()
}

/// The library's declarations in all namespaces.
pub(super) fn declarations<'u>(unit: &'u TranslationUnit<'_>, home: &str) -> Vec<Entity<'u>> {
    let (mut found, mut scopes, mut files) = (Vec::new(), vec![unit.get_entity()], HashMap::new());
    let mut is_own =
        |file| *files.entry(file).or_insert_with(|| path(file).is_some_and(|path| path.starts_with(home) || !is_system_header(&path)));
    while let Some(scope) = scopes.pop() {
        for entity in scope.get_children() {
            match entity.get_kind() {
                EntityKind::Namespace if entity.get_name().is_none_or(|name| name == "std") => {}
                EntityKind::Namespace | EntityKind::LinkageSpec | EntityKind::UnexposedDecl => scopes.push(entity),
                _ => found.extend(file_of(entity).is_some_and(&mut is_own).then_some(entity)),
            }
        }
    }
    found
}

/// With its namespaces and classes.
pub(super) fn qualified(entity: Entity<'_>) -> String {
    let scopes = std::iter::successors(Some(entity), Entity::get_semantic_parent);
    let named = scopes.filter(|scope| scope.get_semantic_parent().is_some() && !scope.is_inline_namespace());
    let mut names: Vec<String> = named.filter_map(|scope| scope.get_name()).collect();
    names.reverse();
    names.join("::")
}

pub(super) fn is_class(entity: Entity<'_>) -> bool {
    use EntityKind::{ClassDecl, ClassTemplate, ClassTemplatePartialSpecialization, StructDecl};
    matches!(entity.get_kind(), ClassDecl | StructDecl | ClassTemplate | ClassTemplatePartialSpecialization)
}

/// The template that a class comes from, or the class.
pub(super) fn primary(class: Entity<'_>) -> Entity<'_> {
    std::iter::successors(Some(class), |class| class.get_template().filter(|from| from != class))
        .take(4)
        .last()
        .unwrap_or(class)
        .get_canonical_entity()
}

/// The class or template that a base specifier names.
pub(super) fn base(specifier: Entity<'_>) -> Option<Entity<'_>> {
    let named = || specifier.get_children().into_iter().find(|child| child.get_kind() == EntityKind::TemplateRef)?.get_reference();
    specifier.get_type()?.get_canonical_type().get_declaration().filter(|class| is_class(*class)).or_else(named).map(primary)
}

/// The definitions that a class may have: its own, or those of its template and of all partial specializations.
pub(super) fn definitions<'u>(class: Entity<'u>, all: &[Entity<'u>]) -> Vec<Entity<'u>> {
    let class = primary(class);
    let special = all
        .iter()
        .copied()
        .filter(|other| is_class(*other) && other.is_definition() && other.get_template().is_some() && primary(*other) == class);
    class.get_definition().into_iter().chain(special).collect()
}

pub(super) fn parameters(function: Entity<'_>) -> Vec<Entity<'_>> {
    function
        .get_arguments()
        .unwrap_or_else(|| function.get_children().into_iter().filter(|child| child.get_kind() == EntityKind::ParmDecl).collect())
}

/// libclang gives an undeduced `auto` as its own target.
pub(super) fn pointee(of: clang::Type<'_>) -> Option<clang::Type<'_>> {
    of.get_pointee_type().filter(|target| *target != of)
}

/// The type that a pointer or a smart pointer leads to, or else the type itself.
pub(super) fn target(of: clang::Type<'_>) -> clang::Type<'_> {
    let of = of.get_canonical_type();
    let is_smart = of.get_declaration().is_some_and(|class| matches!(&*qualified(class), "std::shared_ptr" | "std::unique_ptr"));
    pointee(of).or_else(|| *of.get_template_argument_types().filter(|_| is_smart)?.first()?).unwrap_or(of).get_canonical_type()
}

/// The class behind any references, pointers and arrays.
pub(super) fn class_behind(of: clang::Type<'_>) -> Option<Entity<'_>> {
    let innermost = std::iter::successors(Some(of.get_canonical_type()), |of| pointee(*of).or_else(|| of.get_element_type())).last()?;
    innermost.get_declaration().filter(|class| is_class(*class)).map(primary)
}
