//! Converts libclang's types to descriptions from which generated tests can construct and print values.

use clang::{Accessibility, Entity, EntityKind, TypeKind};
use scenarios::declarations::{Shape, Type};

use super::library::{definitions, is_class, primary, qualified};

/// Fields and elements are followed through so many levels.
const DEEPEST: u32 = 6;
const SEQUENCES: [&str; 11] =
    ["vector", "deque", "list", "forward_list", "array", "set", "multiset", "unordered_set", "map", "multimap", "unordered_map"];

/// The type under test and its bases, known by name: a friend of a template has the class as yet another entity.
#[derive(Clone, Copy)]
pub(super) struct Subjects<'a, 'u>(pub(super) &'a [Entity<'u>]);

pub(super) fn without_reference(of: clang::Type<'_>) -> clang::Type<'_> {
    let of = of.get_canonical_type();
    let is_reference = matches!(of.get_kind(), TypeKind::LValueReference | TypeKind::RValueReference);
    of.get_pointee_type().filter(|_| is_reference).unwrap_or(of)
}

impl<'u> Subjects<'_, 'u> {
    pub(super) fn describe(self, of: clang::Type<'u>) -> Type {
        self.within(without_reference(of), DEEPEST)
    }

    fn within(self, of: clang::Type<'u>, depth: u32) -> Type {
        let of = of.get_canonical_type();
        let written = of.get_display_name();
        let spelling = match of.get_kind() {
            TypeKind::Pointer => ["restrict", "__", "volatile", "const"]
                .iter()
                .fold(&*written, |rest, word| rest.trim_end_matches(word).trim_end())
                .to_owned(),
            TypeKind::ConstantArray | TypeKind::IncompleteArray => {
                format!("{} *", of.get_element_type().map(|element| element.get_display_name()).unwrap_or_default())
            }
            _ => written.trim_start_matches("const ").trim_start_matches("volatile ").to_owned(),
        };
        let spelling = spelling.replace("std::basic_string<char>", "std::string");
        let shape = depth.checked_sub(1).and_then(|depth| self.shape(of, &written, depth)).unwrap_or(Shape::Other);
        Type { spelling, shape }
    }

    fn shape(self, of: clang::Type<'u>, written: &str, depth: u32) -> Option<Shape> {
        use TypeKind::{
            Bool, CharS, CharU, ConstantArray, Double, Enum, Float, IncompleteArray, LongDouble, Pointer, Record, SChar, UChar, Void,
        };
        let class = of.get_declaration().filter(|class| is_class(*class));
        Some(match of.get_kind() {
            _ if written.ends_with("...") => Shape::Pack,
            _ if class.is_some_and(|class| self.0.iter().any(|subject| qualified(*subject) == qualified(class))) => Shape::Subject,
            // libclang has no other sign of a dependent type.
            _ if written.contains("type-parameter-") => Shape::Dependent,
            Void => Shape::Void,
            Bool => Shape::Bool,
            CharS | CharU | SChar | UChar => Shape::Byte,
            _ if of.is_integer() => Shape::Integer,
            Float | Double | LongDouble => Shape::Real,
            Enum => {
                Shape::Enum(of.get_declaration()?.get_children().iter().filter_map(|one| Some(one.get_enum_constant_value()?.0)).collect())
            }
            Pointer | ConstantArray | IncompleteArray | TypeKind::FunctionPrototype => {
                let target = of.get_pointee_type().or_else(|| of.get_element_type()).unwrap_or(of);
                match target.get_result_type() {
                    Some(result) => Shape::FunctionPointer {
                        result: result.get_display_name(),
                        parameters: target.get_argument_types().unwrap_or_default().iter().map(clang::Type::get_display_name).collect(),
                    },
                    // Of a structure behind a pointer, only the fields matter, and whether each is plain.
                    None => Shape::Pointer {
                        target: self.within(target, depth.min(3)).into(),
                        is_const: target.is_const_qualified() || of.get_kind() != Pointer && of.is_const_qualified(),
                    },
                }
            }
            Record => self.record(of, class?, depth)?,
            _ => return None,
        })
    }

    fn record(self, of: clang::Type<'u>, class: Entity<'u>, depth: u32) -> Option<Shape> {
        let argument = |at: usize| *of.get_template_argument_types()?.get(at)?;
        let part = |at: usize| Some(self.within(argument(at)?, depth));
        let pair = || {
            let [first, second] = [part(0)?, part(1)?];
            Some(Type {
                spelling: format!("std::pair<{}, {}>", first.spelling, second.spelling),
                shape: Shape::Pair([first, second].into()),
            })
        };
        let has = |name: &str| {
            definitions(class, &[]).iter().flat_map(Entity::get_children).any(|member| member.get_name().is_some_and(|own| own == name))
        };
        let name = qualified(class);
        Some(match name.strip_prefix("std::") {
            Some("basic_string" | "basic_string_view") if part(0)?.shape == Shape::Byte => Shape::Text,
            Some("filesystem::path") => Shape::Text,
            Some("chrono::duration") => Shape::Duration,
            Some("function" | "move_only_function") => Shape::Callable(argument(0)?.get_result_type()?.get_display_name()),
            Some("unique_ptr" | "shared_ptr") => Shape::Owner(part(0)?.into()),
            Some("optional") => Shape::Optional(part(0)?.into()),
            Some("pair") => pair()?.shape,
            Some(name) if SEQUENCES.contains(&name) => Shape::Sequence(if name.ends_with("map") { pair()? } else { part(0)? }.into()),
            _ if has("operator++") && has("operator*") => Shape::Iterator,
            Some(_) => Shape::Record { fields: Vec::new(), is_complete: true },
            None => {
                let is_shown = |field: &Entity<'_>| {
                    let is_array = field.get_type().is_some_and(|of| of.get_canonical_type().get_element_type().is_some());
                    field.get_kind() == EntityKind::FieldDecl
                        && !is_array
                        && field.get_accessibility().is_none_or(|access| access == Accessibility::Public)
                };
                let fields = of.get_fields().unwrap_or_default().into_iter().filter(is_shown);
                let fields = fields.filter_map(|field| {
                    Some((field.get_name().filter(|name| !name.contains(' '))?, self.within(field.get_type()?, depth)))
                });
                Shape::Record { fields: fields.collect(), is_complete: primary(class).get_definition().is_some() }
            }
        })
    }
}
