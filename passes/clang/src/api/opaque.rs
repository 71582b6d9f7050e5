//! Handles that are integers or `void *`. Only their alias tells them from other values.

use std::collections::HashSet;

use clang::{Entity, EntityKind, TypeKind};
use scenarios::declarations::{OPAQUE, Shape, Type};

use super::library::{parameters, pointee, qualified};

/// The alias that a type is written with, if that can hold any address.
pub(super) fn alias(of: clang::Type<'_>) -> Option<Entity<'_>> {
    let canonical = of.get_canonical_type();
    let is_address = canonical.is_integer() && canonical.get_sizeof() == Ok(size_of::<usize>());
    let is_untyped = pointee(canonical).unwrap_or(canonical).get_kind() == TypeKind::Void;
    of.get_declaration().filter(|alias| (is_address || is_untyped) && alias.get_typedef_underlying_type().is_some())
}

/// 1 for the handle itself, 2 for a pointer to it. An alias of `void` needs a pointer more.
fn depth<'u>(of: clang::Type<'u>, handle: Entity<'u>) -> Option<usize> {
    match of.get_declaration() {
        Some(own) if own.get_canonical_entity() == handle.get_canonical_entity() => {
            Some((of.get_canonical_type().get_kind() != TypeKind::Void).into())
        }
        Some(own) => depth(own.get_typedef_underlying_type()?, handle),
        None => Some(depth(pointee(of).filter(|_| of.get_kind() == TypeKind::Pointer)?, handle)? + 1),
    }
}

/// A type that is written with a handle, as a pointer to the type under test.
pub(super) fn describe<'u>(of: clang::Type<'u>, handle: Entity<'u>) -> Option<Type> {
    let pointer = |target: Type, _| Type {
        spelling: of.get_canonical_type().get_display_name(),
        shape: Shape::Pointer { target: target.into(), is_const: false },
    };
    Some((0..depth(of, handle)?).fold(Type { spelling: OPAQUE.to_owned(), shape: Shape::Subject }, pointer))
}

/// The aliases that a function makes and several take first, each with the latter. One that others derive from is a general type.
pub(super) fn handles<'u>(declarations: &[Entity<'u>]) -> Vec<(String, Vec<Entity<'u>>)> {
    let general: HashSet<_> = declarations.iter().filter_map(|own| alias(own.get_typedef_underlying_type()?)).collect();
    let functions = declarations.iter().filter(|own| own.get_kind() == EntityKind::FunctionDecl);
    let functions = Vec::from_iter(functions.map(|own| (*own, Vec::from_iter(parameters(*own).iter().filter_map(Entity::get_type)))));
    let with_takers = |handle: Entity<'u>| {
        let has_depth = |of: Option<&clang::Type<'u>>, wanted| of.and_then(|of| depth(*of, handle)) == Some(wanted);
        let (takers, others): (Vec<_>, Vec<_>) = functions.iter().partition(|(_, taken)| has_depth(taken.first(), 1));
        let is_made = others
            .iter()
            .any(|(own, taken)| has_depth(own.get_result_type().as_ref(), 1) || has_depth(taken.first(), 2) || has_depth(taken.last(), 2));
        (is_made && takers.len() > 1).then(|| (qualified(handle), takers.iter().map(|(own, _)| *own).collect()))
    };
    let aliases = declarations.iter().copied().filter(|own| own.get_type().and_then(alias) == Some(*own) && !general.contains(own));
    aliases.filter_map(with_takers).collect()
}
