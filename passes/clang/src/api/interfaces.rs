//! Finds the abstract classes in parameter types, and the pure virtual methods that a mock of each must define. libclang lists no methods
//! for an instantiated template.

use clang::{Entity, EntityKind, TypeKind};
use scenarios::declarations::Shape;
use scenarios::details::PureMethod;

use super::library::{base, target};
use super::types::{Subjects, without_reference};

/// The abstract class that a type is, refers to, points to or owns.
pub(super) fn interface(of: clang::Type<'_>) -> Option<(String, Vec<PureMethod>)> {
    let of = target(without_reference(of));
    let class = of.get_declaration()?.get_definition().filter(Entity::is_abstract_record)?;
    let all = methods(class);
    let overridden: Vec<_> = all.iter().filter_map(Entity::get_overridden_methods).flatten().collect();
    let pure = all.into_iter().filter(|method| method.is_pure_virtual_method() && !overridden.contains(method));
    Some((Subjects(&[]).describe(of).spelling, pure.map(described).collect::<Option<_>>()?))
}

fn methods(class: Entity<'_>) -> Vec<Entity<'_>> {
    let of_member = |member| match Entity::get_kind(&member) {
        EntityKind::Method => vec![member],
        EntityKind::BaseSpecifier => {
            let plain = base(member).filter(|base| base.get_kind() != EntityKind::ClassTemplate);
            plain.and_then(|base| base.get_definition()).map(methods).unwrap_or_default()
        }
        _ => Vec::new(),
    };
    class.get_children().into_iter().flat_map(of_member).collect()
}

fn described(method: Entity<'_>) -> Option<PureMethod> {
    let of = method.get_type()?.get_canonical_type();
    let parameters: Vec<_> = of.get_argument_types()?.iter().map(clang::Type::get_display_name).collect();
    let (result, qualifier) = (of.get_result_type()?, if method.is_const_method() { " const" } else { "" });
    let is_number =
        matches!(Subjects(&[]).describe(result).shape, Shape::Bool | Shape::Byte | Shape::Integer | Shape::Real | Shape::Enum(_));
    Some(PureMethod {
        declarator: format!("{}({}){qualifier}", method.get_name()?, parameters.join(", ")),
        result: result.get_display_name(),
        has_plain_result: result.get_kind() == TypeKind::Void || (is_number && without_reference(result) == result),
    })
}
