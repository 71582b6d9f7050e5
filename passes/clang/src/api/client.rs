//! The declarations, assignments and calls that are written in a test or an example.
//!
//! What a macro adds is looked through, so a call in an assertion is a statement of the block around it.

use std::ops::Range;

use clang::source::File;
use clang::{Entity, EntityKind, EntityVisitResult, TranslationUnit};
use model::site::is_system_header;
use scenarios::declarations::{Client, Effect, Statement};

use super::library::{file, file_of, is_class, parameters, path, place, qualified};
use super::types::Subjects;

struct Reader<'u> {
    file: File<'u>,
    text: Vec<u8>,
    is_in_main: bool,
    client: Client,
}

pub(super) fn client(unit: &TranslationUnit<'_>, path: &str) -> Option<Client> {
    let mut reader = Reader { file: unit.get_file(path)?, text: std::fs::read(path).ok()?, is_in_main: false, client: Client::default() };
    reader.scope(unit.get_entity());
    reader.client.namespaces.sort();
    reader.client.namespaces.dedup();
    Some(reader.client)
}

/// As [`Details::includes`](scenarios::details::Details::includes).
pub(super) fn includes(unit: &TranslationUnit<'_>, home: &str) -> Vec<Vec<String>> {
    let (home, mut lists) = (unit.get_file(home), Vec::<Vec<String>>::new());
    for directive in unit.get_entity().get_children().into_iter().filter(|own| own.get_kind() == EntityKind::InclusionDirective) {
        let Some(included) = directive.get_file().and_then(path) else { continue };
        if file_of(directive) == home {
            // `#include_next` works only in a header that was found on the search path.
            lists.push(directive.get_name().filter(|_| is_system_header(&included)).into_iter().chain([included]).collect());
        } else if let Some(list) = lists.last_mut() {
            list.push(included);
        }
    }
    lists
}

fn is_function(entity: Entity<'_>) -> bool {
    use EntityKind::{Constructor, FunctionDecl, FunctionTemplate, Method};
    matches!(entity.get_kind(), FunctionDecl | FunctionTemplate | Method | Constructor)
}

/// The project's header that declares an entity. The caller has excluded the client itself.
fn header(entity: Entity<'_>) -> Option<String> {
    file(entity).filter(|path| !is_system_header(path))
}

impl<'u> Reader<'u> {
    fn is_here(&self, entity: Entity<'u>) -> bool {
        entity.get_location().is_some_and(|location| location.get_expansion_location().file == Some(self.file))
    }

    /// Whether it stands in the file, or in a macro's argument there.
    fn is_written(&self, entity: Entity<'u>) -> bool {
        let location = if entity.is_declaration() { entity.get_location() } else { entity.get_range().map(|range| range.get_start()) };
        location.is_some_and(|own| own.get_spelling_location() == own.get_file_location()) && self.is_here(entity)
    }

    fn offsets(entity: Entity<'u>) -> Option<Range<u32>> {
        let range = entity.get_range()?;
        Some(range.get_start().get_file_location().offset..range.get_end().get_file_location().offset)
    }

    fn text(&self, offsets: Range<u32>) -> Option<String> {
        String::from_utf8(self.text.get(offsets.start as usize..offsets.end as usize)?.to_vec()).ok()
    }

    fn scope(&mut self, scope: Entity<'u>) {
        use EntityKind::{
            CompoundStmt, EnumDecl, FieldDecl, LinkageSpec, MacroDefinition, Namespace, NamespaceAlias, TypeAliasDecl, TypedefDecl,
            UnexposedDecl, UsingDeclaration, UsingDirective, VarDecl,
        };
        for entity in scope.get_children() {
            match entity.get_kind() {
                _ if !self.is_here(entity) => {}
                Namespace | LinkageSpec | UnexposedDecl => {
                    self.client.namespaces.extend(Some(qualified(entity)).filter(|name| !name.is_empty()));
                    self.scope(entity);
                }
                UsingDirective => {
                    self.client.namespaces.extend(entity.get_children().pop().and_then(|own| own.get_reference()).map(qualified))
                }
                MacroDefinition if !entity.is_function_like_macro() => {
                    let text = Self::offsets(entity).and_then(|offsets| self.text(offsets));
                    let replacement = |(name, text): (String, String)| Some((name.clone(), text.strip_prefix(&name)?.to_owned()));
                    self.client.macros.extend(entity.get_name().zip(text).and_then(replacement));
                }
                _ if is_function(entity) => {
                    let Some(body) = entity.get_children().pop().filter(|body| body.get_kind() == CompoundStmt) else { continue };
                    self.is_in_main = qualified(entity) == "main";
                    parameters(entity).into_iter().for_each(|parameter| self.declare(parameter, &[parameter], Self::offsets(body)));
                    self.visit(body, &Self::offsets(body));
                    self.is_in_main = false;
                }
                // The members of a fixture are to its tests what globals are.
                _ if is_class(entity) => {
                    self.declare(entity, &[entity], None);
                    self.scope(entity);
                }
                EnumDecl => self.declare(entity, &[vec![entity], entity.get_children()].concat(), None),
                VarDecl | FieldDecl | TypedefDecl | TypeAliasDecl | UsingDeclaration | NamespaceAlias => {
                    self.declare(entity, &[entity], None)
                }
                _ => {}
            }
        }
    }

    fn visit(&mut self, entity: Entity<'u>, block: &Option<Range<u32>>) {
        use EntityKind::{BinaryOperator, CallExpr, CompoundStmt, DeclStmt, DoStmt, ForRangeStmt, ForStmt, IfStmt, LambdaExpr, WhileStmt};
        let (children, before) = (entity.get_children(), self.client.statements.len());
        let (kind, is_written) = (entity.get_kind(), self.is_written(entity));
        match kind {
            LambdaExpr => return,
            DeclStmt if children.iter().all(|declared| self.is_written(*declared)) => {
                return self.declare(entity, &children, block.clone());
            }
            BinaryOperator | CallExpr if is_written && self.assigns(&children) => return self.add(entity, Effect::Assigns, block.clone()),
            CallExpr if is_written && entity.get_reference().is_some_and(|callee| !self.is_here(callee) && header(callee).is_some()) => {
                return self.add(entity, Effect::Calls, block.clone());
            }
            _ => {}
        }
        for (number, child) in children.into_iter().enumerate() {
            match kind {
                CompoundStmt | ForStmt | ForRangeStmt | WhileStmt | DoStmt if is_written => self.visit(child, &Self::offsets(entity)),
                IfStmt if is_written && number > 0 => self.visit(child, &Self::offsets(child)),
                _ => self.visit(child, block),
            }
        }
        if kind == CallExpr && is_written && self.client.statements.len() == before {
            self.add(entity, Effect::Calls, block.clone());
        }
    }

    /// Whether `=` stands between the first of these operands and the last.
    fn assigns(&self, operands: &[Entity<'u>]) -> bool {
        let between = || self.text(Self::offsets(*operands.first()?)?.end..Self::offsets(*operands.last()?)?.start);
        between().is_some_and(|text| text.trim() == "=")
    }

    fn declare(&mut self, entity: Entity<'u>, declared: &[Entity<'u>], block: Option<Range<u32>>) {
        let named = |own: &Entity<'u>| {
            let is_variable = matches!(own.get_kind(), EntityKind::VarDecl | EntityKind::FieldDecl);
            Some((own.get_name()?, own.get_type().filter(|_| is_variable).map(|of| Subjects(&[]).describe(of))))
        };
        if declared.first().is_some_and(|first| self.is_written(*first)) {
            self.add(entity, Effect::Declares(declared.iter().filter_map(named).collect()), block);
        }
    }

    fn add(&mut self, entity: Entity<'u>, effect: Effect, block: Option<Range<u32>>) {
        let Some((at, text)) = Self::offsets(entity).and_then(|offsets| Some((offsets.start, self.text(offsets)?))) else { return };
        let (mut callee, mut needs_own_code, mut headers) = (None, entity.get_kind() == EntityKind::ParmDecl, Vec::new());
        let mut note = |part: Entity<'u>| {
            needs_own_code |= part.get_kind() == EntityKind::LambdaExpr;
            let Some(named) = part.get_reference().filter(|named| named.get_kind() != EntityKind::Namespace) else { return };
            if self.is_here(named) {
                needs_own_code |= is_function(named);
            } else if let Some(header) = header(named) {
                if callee.is_none() && part.get_kind() == EntityKind::CallExpr {
                    callee = named.get_name().map(|name| (name, header.clone()));
                }
                headers.extend((!headers.contains(&header)).then_some(header));
            }
        };
        note(entity);
        entity.visit_children(|part, _| {
            note(part);
            EntityVisitResult::Recurse
        });
        let (place, is_in_main) = (place(entity.get_location()), self.is_in_main);
        self.client.statements.push(Statement { text, place, at, block, is_in_main, effect, callee, needs_own_code, headers });
    }
}
