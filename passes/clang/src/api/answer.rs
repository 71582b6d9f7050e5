//! Answers one query of `atomfix api` about C or C++ source, using libclang.

use std::collections::BTreeMap;

use clang::{Clang, Entity, EntityKind, Index, TranslationUnit};
use scenarios::declarations::{Answer, Question, Resolved, Topic};
use scenarios::details::Details;

use super::library::{declarations, errors, parse};
use super::types::{Subjects, without_reference};
use super::{bodies, client, members, outline};
use crate::unit::ClangError;

/// Paths are relative to the current folder.
pub fn answer(question: &Question) -> Result<(Answer, Details), ClangError> {
    let clang = Clang::new().map_err(ClangError::Load)?;
    let index = Index::new(&clang, false, false);
    if let Topic::Api(spellings) = &question.topic {
        return members::api(&index, question, spellings);
    }
    let unit = parse(&index, question, "")?;
    let mut answer = Answer { errors: errors(&unit), ..Answer::default() };
    let mut details = Details::default();
    match question.topic {
        Topic::Outline => (answer.outline, details) = outline::outline(&declarations(&unit, &question.home), question.language),
        Topic::Client => {
            answer.client = client::client(&unit, &question.home).unwrap_or_default();
            (details.includes, details.bodies) = (client::includes(&unit, &question.home), bodies::bodies(&unit, &question.home));
        }
        _ => answer.calls = calls(&unit),
    }
    Ok((answer, details))
}

fn calls(unit: &TranslationUnit<'_>) -> BTreeMap<u32, Resolved> {
    let own = unit.get_entity().get_children().into_iter().filter_map(|entity| {
        let location = entity.get_location()?.get_expansion_location();
        (location.file? == unit.get_file(unit.get_entity().get_name()?)?).then_some((location.line, entity))
    });
    own.filter_map(|(line, entity)| Some((line, last_call(entity)?))).collect()
}

fn last_call(function: Entity<'_>) -> Option<Resolved> {
    // `extern "C"`, the function, its body and the temporaries of a statement each have what matters as their last child.
    let call = std::iter::successors(Some(function), |entity| entity.get_children().pop())
        .find(|entity| matches!(entity.get_kind(), EntityKind::CallExpr | EntityKind::NewExpr))?;
    let callee = call.get_reference().filter(|_| call.get_kind() == EntityKind::CallExpr)?;
    let result = callee.get_result_type()?.get_canonical_type();
    Some(Resolved {
        symbol: callee.get_mangled_name(),
        is_virtual: callee.is_virtual_method(),
        result: Subjects(&[]).describe(call.get_type()?),
        is_reference: without_reference(result) != result,
    })
}
