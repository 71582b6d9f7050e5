//! Recognizes failures that no test has rejected, and that are only a different result: the output or files differ from those of plain
//! runs, or a server's responses differ from those to requests sent one at a time.

use explorer::expectations::{ENV_SAME_FILES, ENV_SAME_OUTPUT};
use explorer::runner::surroundings::Surroundings;
use model::report::FailureKind;
use traffic::dialog::ENV_SAME_ANSWERS;

/// The same surroundings without the comparison, if they have one.
pub(crate) fn without_comparison(surroundings: &Surroundings) -> Option<Surroundings> {
    let mut surroundings = surroundings.clone();
    let removed = surroundings
        .variables
        .extract_if(.., |(name, _)| [ENV_SAME_OUTPUT, ENV_SAME_FILES, ENV_SAME_ANSWERS].iter().any(|own| name == own))
        .count();
    (removed > 0).then_some(surroundings)
}

/// Whether a failure in these surroundings is such a difference.
pub(crate) fn is_difference(kind: FailureKind, surroundings: &Surroundings) -> bool {
    kind == FailureKind::OutputMismatch && without_comparison(surroundings).is_some()
}
