//! Parses a translation unit, and visits what it has outside the system's headers.

use clang::{Clang, Entity, EntityKind, EntityVisitResult, Index};
use proposer::facts::{Shape, UnitFacts};

use crate::describe::Describer;

/// Why a unit has no facts.
#[derive(Debug, thiserror::Error)]
pub enum ClangError {
    /// The library is missing or unusable.
    #[error("libclang cannot be loaded: {0}")]
    Load(String),
    /// The library gave no syntax tree.
    #[error("{file}: libclang cannot parse it: {why}")]
    Parse {
        /// The main file.
        file: String,
        /// libclang's error.
        why: clang::SourceError,
    },
}

/// What libclang says of itself.
pub fn version() -> Result<String, ClangError> {
    Clang::new().map(|_loaded| clang::get_version()).map_err(ClangError::Load)
}

/// `arguments` are those of `clang -cc1`, with `-xc++` for C++. Paths are relative to the current folder.
pub fn facts(source: &str, arguments: &[String]) -> Result<UnitFacts, ClangError> {
    // libclang takes a driver's arguments. The driver must add no folders or exceptions of its own.
    let language = if arguments.iter().any(|argument| argument == "-xc++") { "-xc++" } else { "-xc" };
    let own = arguments.iter().filter(|argument| !["-cc1", "-xc++"].contains(&argument.as_str()));
    let all: Vec<&str> =
        [language, "-w", "-nostdinc", "-fno-exceptions"].into_iter().chain(own.flat_map(|argument| ["-Xclang", argument])).collect();
    let clang = Clang::new().map_err(ClangError::Load)?;
    let index = Index::new(&clang, false, false);
    let unit = index.parser(source).arguments(&all).parse().map_err(|why| ClangError::Parse { file: source.to_owned(), why })?;
    let (describer, mut facts) = (Describer::default(), UnitFacts::new());
    unit.get_entity().visit_children(|entity, parent| {
        if entity.is_declaration() && describer.location(entity).is_none() {
            return EntityVisitResult::Continue;
        }
        note(&describer, entity, parent, &mut facts);
        EntityVisitResult::Recurse
    });
    Ok(facts)
}

fn note<'u>(describer: &Describer<'u>, entity: Entity<'u>, parent: Entity<'u>, facts: &mut UnitFacts) -> Option<()> {
    use EntityKind::{CallExpr, CompoundStmt, DeclRefExpr, FieldDecl, MemberRef, MemberRefExpr, ParmDecl, VarDecl, VariableRef};
    let at = describer.location(entity)?;
    let file = facts.entry(at.path).or_default();
    if entity.is_expression() && parent.get_kind() == CompoundStmt {
        let value = entity.get_type().map(|own| describer.of_type(own)).filter(|own| own.shape == Shape::Class);
        file.temporaries.extend(value.map(|value| (at.offset, value)));
    }
    match entity.get_kind() {
        VarDecl | FieldDecl | ParmDecl => _ = file.variables.insert(at.offset, describer.of_type(entity.get_type()?)),
        CallExpr => {
            // A call in a macro's argument belongs to the statement of the macro, as in debug information.
            let start = entity.get_location()?.get_expansion_location().offset as usize;
            file.calls.entry(start).or_default().push(describer.function(entity.get_reference()?)?);
        }
        DeclRefExpr | MemberRefExpr | MemberRef | VariableRef => {
            let is_written_here = entity.get_location().is_some_and(|own| own.get_spelling_location() == own.get_file_location());
            let declared = entity.get_reference().filter(|_| is_written_here)?.get_canonical_entity();
            file.references.entry(at.offset).or_insert(describer.location(declared)?);
        }
        _ => {}
    }
    Some(())
}
