//! The library's classes and structures that have public functions, and whether each synchronizes.

use std::collections::BTreeSet;

use clang::{Accessibility, Entity, EntityKind, TypeKind};
use proposer::facts::MUTEXES;
use scenarios::declarations::{Language, Outlined, Synchronized};

use super::library::{base, class_behind, definitions, file, is_class, parameters, pointee, primary, qualified};

/// Parts of a type are followed through so many levels.
const DEEPEST: u32 = 5;
/// Besides the mutexes.
const SYNCHRONIZERS: [&str; 7] = ["sem_t", "pthread_cond_t", "atomic", "atomic_flag", "condition_variable", "counting_semaphore", "thread"];

pub(super) fn outline(all: &[Entity<'_>], language: Language) -> Vec<Outlined> {
    let mut classes: Vec<Entity<'_>> = Vec::new();
    for class in all.iter().filter(|entity| is_class(**entity)).map(|class| primary(*class)) {
        classes.extend((!classes.contains(&class)).then_some(class));
    }
    let bases: Vec<_> = classes.iter().flat_map(|class| bases(*class, all)).collect();
    let functions = all.iter().filter(|entity| entity.get_kind() == EntityKind::FunctionDecl);
    let takers: Vec<_> =
        functions.filter_map(|function| Some((class_behind(parameters(*function).first()?.get_type()?)?, file(*function)?))).collect();
    let outlined = |class: Entity<'_>| {
        let own = definitions(class, all).into_iter().filter(|definition| has_methods(*definition));
        let mut files: BTreeSet<String> = own.filter_map(file).collect();
        if files.is_empty() {
            files.extend(takers.iter().filter(|(taken, _)| *taken == class).map(|(_, file)| file.clone()));
        }
        let is_alias = |alias: &&Entity<'_>| {
            let aliased =
                alias.get_typedef_underlying_type().map(|of| of.get_canonical_type()).filter(|of| of.get_kind() == TypeKind::Record);
            language == Language::C && aliased.and_then(class_behind) == Some(class)
        };
        let tagged = || if language == Language::C { format!("struct {}", qualified(class)) } else { qualified(class) };
        let name = all.iter().find(is_alias).and_then(Entity::get_name).unwrap_or_else(tagged);
        let (is_template, is_base) = (class.get_kind() == EntityKind::ClassTemplate, bases.contains(&class));
        (!files.is_empty()).then(|| Outlined {
            name,
            files: files.into_iter().collect(),
            is_template,
            is_base,
            synchronized: of_class(class, all, DEEPEST),
        })
    };
    classes.into_iter().filter_map(outlined).collect()
}

fn bases<'u>(class: Entity<'u>, all: &[Entity<'u>]) -> Vec<Entity<'u>> {
    let members = definitions(class, all).into_iter().flat_map(|definition| definition.get_children());
    members.filter(|member| member.get_kind() == EntityKind::BaseSpecifier).filter_map(base).collect()
}

fn has_methods(definition: Entity<'_>) -> bool {
    let is_callable =
        |member: &Entity<'_>| matches!(member.get_kind(), EntityKind::Method | EntityKind::FunctionTemplate | EntityKind::BaseSpecifier);
    definition.get_children().iter().any(|member| is_callable(member) && member.get_accessibility() == Some(Accessibility::Public))
}

fn of_class<'u>(class: Entity<'u>, all: &[Entity<'u>], depth: u32) -> Synchronized {
    let definitions = definitions(class, all);
    if definitions.is_empty() {
        return Synchronized::Perhaps;
    }
    let Some(depth) = depth.checked_sub(1) else { return Synchronized::No };
    let members = definitions.iter().flat_map(Entity::get_children);
    let parts = members.filter_map(|member| match member.get_kind() {
        EntityKind::FieldDecl | EntityKind::VarDecl => Some(of_type(member.get_type()?, all, depth)),
        EntityKind::BaseSpecifier => Some(base(member).map_or(Synchronized::Perhaps, |base| of_class(base, all, depth))),
        // An interface with a factory hides its implementation.
        EntityKind::Method if member.is_static_method() && class.get_definition().is_some_and(|own| own.is_abstract_record()) => {
            Some(Synchronized::Perhaps)
        }
        _ => None,
    });
    parts.max().unwrap_or(Synchronized::No)
}

fn of_type<'u>(of: clang::Type<'u>, all: &[Entity<'u>], depth: u32) -> Synchronized {
    if let Some(inner) = pointee(of).or_else(|| of.get_element_type()) {
        return of_type(inner, all, depth);
    }
    let (canonical, aliases) = (
        of.get_canonical_type(),
        std::iter::successors(of.get_declaration(), |alias| alias.get_typedef_underlying_type()?.get_declaration()),
    );
    let mut names = aliases.take(8).chain(canonical.get_declaration()).filter_map(|declared| declared.get_name());
    if names.any(|name| MUTEXES.contains(&&*name) || SYNCHRONIZERS.contains(&&*name)) || canonical.get_display_name().contains("_Atomic(") {
        return Synchronized::Yes;
    }
    let arguments = canonical.get_template_argument_types().into_iter().flatten().flatten();
    let inside = arguments.map(|argument| of_type(argument, all, depth.saturating_sub(1))).max().unwrap_or(Synchronized::No);
    inside.max(match class_behind(canonical) {
        Some(class) if qualified(class).starts_with("std::") => Synchronized::No,
        Some(class) => of_class(class, all, depth),
        // The builtins for atomics work on plain variables, which are then mostly volatile.
        None if canonical.is_volatile_qualified() || canonical.get_display_name().contains("type-parameter-") => Synchronized::Perhaps,
        None => Synchronized::No,
    })
}
