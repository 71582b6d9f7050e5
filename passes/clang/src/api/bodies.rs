//! The statements of a file's free functions, for a scenario that a person has written.

use std::ops::Range;

use clang::{Entity, EntityKind, TranslationUnit, TypeKind};
use scenarios::details::{Body, Part};

use super::library::{file_of, parameters, qualified};
use super::types::{Subjects, without_reference};

pub(super) fn bodies(unit: &TranslationUnit<'_>, home: &str) -> Vec<Body> {
    let (home, mut waiting, mut found) = (unit.get_file(home), unit.get_entity().get_children(), Vec::new());
    while let Some(entity) = waiting.pop() {
        match entity.get_kind() {
            _ if file_of(entity) != home => {}
            EntityKind::Namespace | EntityKind::LinkageSpec | EntityKind::UnexposedDecl => waiting.extend(entity.get_children()),
            EntityKind::FunctionDecl => found.extend(body(entity)),
            _ => {}
        }
    }
    found
}

fn body(function: Entity<'_>) -> Option<Body> {
    let block = function.get_children().pop().filter(|block| block.get_kind() == EntityKind::CompoundStmt)?;
    Some(Body {
        name: qualified(function),
        is_procedure: parameters(function).is_empty() && function.get_result_type()?.get_kind() == TypeKind::Void,
        offsets: offsets(block)?,
        parts: block.get_children().into_iter().filter_map(part).collect(),
    })
}

fn offsets(entity: Entity<'_>) -> Option<Range<usize>> {
    let range = entity.get_range()?;
    Some(range.get_start().get_expansion_location().offset as usize..range.get_end().get_expansion_location().offset as usize)
}

fn part(statement: Entity<'_>) -> Option<Part> {
    let variable = statement.get_children().pop().filter(|own| own.get_kind() == EntityKind::VarDecl);
    // Temporaries wrap a call.
    let mut inner = std::iter::successors(Some(statement), |own| own.get_children().pop());
    let call = inner.find(|own| own.get_kind() != EntityKind::UnexposedExpr).filter(|own| own.get_kind() == EntityKind::CallExpr);
    let of = call.and_then(|call| call.get_reference()?.get_result_type()).or_else(|| variable.unwrap_or(statement).get_type());
    let calls = calls(statement);
    let own = calls.iter().filter_map(Entity::get_reference).filter(|callee| !callee.is_in_system_header());
    Some(Part {
        offsets: offsets(statement)?,
        variable: variable.and_then(|variable| variable.get_name()),
        value: of.filter(|of| without_reference(*of) == of.get_canonical_type()).map(|of| Subjects(&[]).describe(of)),
        has_call: !calls.is_empty(),
        callees: own.map(|callee| (qualified(callee), callee.get_mangled_name().unwrap_or_default())).collect(),
    })
}

/// Outer calls first. A default constructor is none, since it may leave its object without a value.
fn calls(entity: Entity<'_>) -> Vec<Entity<'_>> {
    use EntityKind::{CallExpr, DoStmt, ForRangeStmt, ForStmt, LambdaExpr, WhileStmt};
    let inner = || entity.get_children().into_iter().flat_map(calls).collect::<Vec<_>>();
    match entity.get_kind() {
        LambdaExpr => Vec::new(),
        CallExpr if entity.get_reference().is_none_or(|callee| !callee.is_default_constructor()) => [vec![entity], inner()].concat(),
        DoStmt | ForRangeStmt | ForStmt | WhileStmt => inner().repeat(2),
        _ => inner(),
    }
}
