//! libclang's locations, types and functions as the plain data of `proposer::facts`.

use std::cell::RefCell;
use std::collections::HashMap;

use clang::source::{File, SourceLocation};
use clang::{Entity, EntityKind, TypeKind};
use model::site::is_system_header;
use proposer::facts::{Function, Location, MUTEXES, Shape, Type};

/// A class is searched for a mutex through so many levels of fields and bases.
const DEEPEST: u32 = 2;

#[derive(Default)]
pub(crate) struct Describer<'u> {
    /// The canonical path of each file; `None` for a system header.
    paths: RefCell<HashMap<File<'u>, Option<String>>>,
    types: RefCell<HashMap<Entity<'u>, Type>>,
}

impl<'u> Describer<'u> {
    /// `None` outside the project.
    pub(crate) fn location(&self, entity: Entity<'u>) -> Option<Location> {
        self.at(entity.get_location()?)
    }

    fn at(&self, location: SourceLocation<'u>) -> Option<Location> {
        let location = location.get_file_location();
        let (file, mut paths) = (location.file?, self.paths.borrow_mut());
        let canonical = || file.get_path().canonicalize().ok()?.into_os_string().into_string().ok().filter(|path| !is_system_header(path));
        Some(Location { path: paths.entry(file).or_insert_with(canonical).clone()?, offset: location.offset as usize })
    }

    pub(crate) fn function(&self, function: Entity<'u>) -> Option<Function> {
        use EntityKind::{
            ClassTemplate, ClassTemplatePartialSpecialization, Constructor, Destructor, FunctionDecl, FunctionTemplate, Method,
        };
        if !matches!(function.get_kind(), FunctionDecl | Method | Constructor | Destructor) {
            return None;
        }
        if self.location(function.get_canonical_entity()).is_none() {
            let class = function.get_semantic_parent().filter(|_| function.get_kind() != FunctionDecl).and_then(|class| class.get_name());
            return Some(Function::Library { class, name: function.get_name()? });
        }
        if let Some(definition) = function.get_template().unwrap_or(function).get_definition() {
            let extent = definition.get_range()?;
            let (start, end) = (self.at(extent.get_start())?, self.at(extent.get_end())?);
            return Some(Function::Defined { path: start.path, bytes: start.offset..end.offset });
        }
        // A member of a template has no linkage name.
        let mut scopes = std::iter::successors(Some(function), Entity::get_semantic_parent);
        if scopes.any(|scope| matches!(scope.get_kind(), ClassTemplate | ClassTemplatePartialSpecialization | FunctionTemplate)) {
            return None;
        }
        let variants = function.get_mangled_names().filter(|_| function.get_kind() != FunctionDecl);
        Some(Function::Declared(variants.unwrap_or_else(|| function.get_mangled_name().into_iter().collect())))
    }

    pub(crate) fn of_type(&self, written: clang::Type<'u>) -> Type {
        self.within(written, DEEPEST)
    }

    fn within(&self, written: clang::Type<'u>, depth: u32) -> Type {
        let canonical = written.get_canonical_type();
        let behind = |part: fn(&clang::Type<'u>) -> Option<clang::Type<'u>>| {
            part(&written).or_else(|| part(&canonical)).map(|inner| self.within(inner, depth)).unwrap_or_default()
        };
        let (shape, mut described) = match canonical.get_kind() {
            TypeKind::LValueReference | TypeKind::RValueReference => return behind(clang::Type::get_pointee_type),
            TypeKind::Pointer => (Shape::Pointer, behind(clang::Type::get_pointee_type)),
            TypeKind::ConstantArray | TypeKind::IncompleteArray | TypeKind::VariableArray | TypeKind::DependentSizedArray => {
                (Shape::Array, behind(clang::Type::get_element_type))
            }
            _ => {
                let own = self.value(written, depth);
                match own.library_name.as_deref() {
                    Some("unique_ptr" | "shared_ptr") => (Shape::SmartPointer, behind(|own| *own.get_template_argument_types()?.first()?)),
                    Some("atomic" | "atomic_flag") => (Shape::Atomic, own),
                    _ if canonical.get_display_name().split(['(', '<']).next().is_some_and(|head| head.ends_with("_Atomic")) => {
                        (Shape::Atomic, own)
                    }
                    _ if canonical.is_integer() => (Shape::Integer, own),
                    _ => (own.shape, own),
                }
            }
        };
        (described.shape, described.pointee) = (shape, if shape == Shape::Pointer { described.shape } else { Shape::Other });
        described
    }

    /// Of a type that is no pointer, reference or array.
    fn value(&self, written: clang::Type<'u>, depth: u32) -> Type {
        let mut described = Type::default();
        let declared = written.get_canonical_type().get_declaration().or_else(|| written.get_declaration());
        let class = declared.filter(|own| is_class(*own));
        if let Some(class) = class.filter(|class| self.location(*class).is_some()) {
            return self.class(class, depth);
        }
        let aliases = std::iter::successors(written.get_declaration(), |alias| alias.get_typedef_underlying_type()?.get_declaration());
        let library = aliases.chain(class).filter(|own| self.location(*own).is_none()).filter_map(|own| own.get_name());
        let names: Vec<String> = library.collect();
        // The mutexes of C are aliases of unnamed types and of integers.
        described.mutex = names.iter().find(|name| MUTEXES.contains(&name.as_str())).cloned();
        described.library_name = described.mutex.clone().or_else(|| names.last().cloned());
        described.shape = if class.is_some() { Shape::Class } else { Shape::Other };
        described
    }

    fn class(&self, class: Entity<'u>, depth: u32) -> Type {
        let class = class.get_template().unwrap_or(class);
        let class = class.get_definition().unwrap_or(class);
        if let Some(known) = self.types.borrow().get(&class).filter(|_| depth == DEEPEST) {
            return known.clone();
        }
        let (mut described, members) = (Type::default(), class.get_children());
        (described.shape, described.class) = (Shape::Class, self.location(class));
        described.destructor = members.iter().find(|own| own.get_kind() == EntityKind::Destructor).and_then(|own| self.function(*own));
        let mut parts = members.iter().filter(|own| matches!(own.get_kind(), EntityKind::FieldDecl | EntityKind::BaseSpecifier));
        described.mutex = parts.find_map(|part| self.within(part.get_type()?, depth.checked_sub(1)?).mutex);
        if depth == DEEPEST {
            self.types.borrow_mut().insert(class, described.clone());
        }
        described
    }
}

fn is_class(entity: Entity<'_>) -> bool {
    matches!(entity.get_kind(), EntityKind::ClassDecl | EntityKind::StructDecl | EntityKind::UnionDecl | EntityKind::ClassTemplate)
}
