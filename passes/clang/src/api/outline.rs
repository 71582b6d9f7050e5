//! The library's classes and structures that have public functions, and whether each synchronizes.

use std::collections::{BTreeSet, HashMap};

use clang::{Accessibility, Entity, EntityKind, TypeKind};
use proposer::facts::MUTEXES;
use scenarios::declarations::{Language, Outlined, Synchronized};
use scenarios::details::Details;

use super::library::{base, class_behind, definitions, file, is_class, parameters, pointee, primary, qualified, target};
use super::opaque;

/// Parts of a type are followed through so many levels.
const DEEPEST: u32 = 8;
/// Besides the mutexes.
const SYNCHRONIZERS: [&str; 7] = ["sem_t", "pthread_cond_t", "atomic", "atomic_flag", "condition_variable", "counting_semaphore", "thread"];

/// The library's classes, with what is known of each at each depth.
struct Parts<'a, 'u> {
    all: &'a [Entity<'u>],
    known: HashMap<(Entity<'u>, u32), Synchronized>,
}

pub(super) fn outline(declarations: &[Entity<'_>], language: Language) -> (Vec<Outlined>, Details) {
    let (all, mut classes) = (&Vec::from_iter(declarations.iter().copied().filter(|entity| is_class(*entity))), Vec::new());
    for class in all.iter().map(|class| primary(*class)) {
        classes.extend((!classes.contains(&class)).then_some(class));
    }
    let (mut details, mut takers, mut aliases) = (Details::default(), HashMap::<_, Vec<_>>::new(), HashMap::new());
    let mut given = Vec::new();
    for &entity in declarations {
        if entity.get_kind() == EntityKind::FunctionDecl {
            let taken: Vec<_> = parameters(entity).iter().filter_map(Entity::get_type).collect();
            let is_output = |of: &clang::Type<'_>| pointee(of.get_canonical_type()).and_then(pointee).is_some();
            let mut behind = taken.iter().copied().filter(|of| !is_output(of)).filter_map(class_behind);
            given.extend(entity.get_result_type().map(target).and_then(class_behind));
            if let Some(file) = behind.all(|class| !classes.contains(&class)).then(|| file(entity)).flatten() {
                details.modules.entry(file).or_default().insert(qualified(entity));
            }
            if let Some(class) = taken.first().and_then(|first| class_behind(*first)) {
                takers.entry(class).or_default().push(entity);
            }
        } else if let Some(of) = entity.get_typedef_underlying_type().filter(|of| of.get_canonical_type().get_kind() == TypeKind::Record) {
            aliases.entry(class_behind(of)).or_insert(entity);
        }
    }
    let (derived_from, mut parts) =
        (Vec::from_iter(classes.iter().flat_map(|class| bases(*class, all))), Parts { all, known: HashMap::new() });
    let mut outline = Vec::new();
    for class in classes {
        let own = definitions(class, all).into_iter().filter(|definition| has_methods(*definition));
        let (mut files, takers) = (own.filter_map(file).collect::<BTreeSet<_>>(), takers.remove(&class).unwrap_or_default());
        if files.is_empty() {
            files.extend(takers.iter().copied().filter_map(file));
        }
        if files.is_empty() {
            continue;
        }
        let name = match language {
            Language::C => aliases.get(&Some(class)).and_then(Entity::get_name).unwrap_or_else(|| format!("struct {}", qualified(class))),
            Language::Cxx => qualified(class),
        };
        let methods =
            class.get_definition().into_iter().flat_map(|own| own.get_children()).filter(|own| own.get_kind() == EntityKind::Method);
        let (inline, others): (Vec<_>, Vec<_>) = methods.chain(takers.iter().copied()).partition(Entity::is_inline_function);
        details.inline.extend((inline.len() > others.len()).then(|| name.clone()));
        details.members.insert(name.clone(), [vec![class], bases(class, all), takers].concat().into_iter().map(qualified).collect());
        let (is_template, is_base) = (class.get_kind() == EntityKind::ClassTemplate, derived_from.contains(&class));
        let is_hidden = given.contains(&class) && class.get_definition().is_some_and(|own| own.is_abstract_record());
        let synchronized = of_class(class, &mut parts, DEEPEST).max(if is_hidden { Synchronized::Perhaps } else { Synchronized::No });
        outline.push(Outlined { name, files: files.into_iter().collect(), is_template, is_base, synchronized });
    }
    for (name, takers) in opaque::handles(declarations) {
        let files = takers.iter().copied().filter_map(file).collect::<BTreeSet<_>>().into_iter().collect();
        details.members.insert(name.clone(), takers.into_iter().map(qualified).collect());
        outline.push(Outlined { name, files, is_template: false, is_base: false, synchronized: Synchronized::Perhaps });
    }
    (outline, details)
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

fn of_class<'u>(class: Entity<'u>, all: &mut Parts<'_, 'u>, depth: u32) -> Synchronized {
    let found = all.known.get(&(class, depth)).copied().unwrap_or_else(|| of_members(class, all, depth));
    all.known.insert((class, depth), found);
    found
}

fn of_members<'u>(class: Entity<'u>, all: &mut Parts<'_, 'u>, depth: u32) -> Synchronized {
    let definitions = definitions(class, all.all);
    if definitions.is_empty() {
        return Synchronized::Perhaps;
    }
    let Some(depth) = depth.checked_sub(1) else { return Synchronized::No };
    let members = definitions.iter().flat_map(Entity::get_children);
    let parts = members.filter_map(|member| match member.get_kind() {
        EntityKind::FieldDecl | EntityKind::VarDecl => Some(of_type(member.get_type()?, all, depth)),
        EntityKind::BaseSpecifier if base(member).is_some_and(|base| qualified(base).starts_with("std::")) => {
            Some(of_type(member.get_type()?, all, depth))
        }
        EntityKind::BaseSpecifier => Some(base(member).map_or(Synchronized::Perhaps, |base| of_class(base, all, depth))),
        // An interface with a factory hides its implementation.
        EntityKind::Method if member.is_static_method() && class.get_definition().is_some_and(|own| own.is_abstract_record()) => {
            Some(Synchronized::Perhaps)
        }
        _ => None,
    });
    parts.max().unwrap_or(Synchronized::No)
}

fn of_type<'u>(of: clang::Type<'u>, all: &mut Parts<'_, 'u>, depth: u32) -> Synchronized {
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
