//! What every mechanism reads and what it makes.

use super::evidence::code::Code;
use super::evidence::observed::Observed;
use super::evidence::suspect::Suspect;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// One guess at a bug, with all that is known.
pub(crate) struct Case<'a> {
    pub(crate) code: &'a Code<'a>,
    pub(crate) observed: &'a Observed,
    pub(crate) suspect: Suspect,
    /// See [`Suspect::variables`].
    pub(crate) variables: Vec<(Variable<'a>, Item<'a>)>,
}

/// A patch that has not been compiled.
pub(crate) struct Draft<'a> {
    pub(crate) title: String,
    /// Why it excludes the interleaving, and what a reviewer should look at.
    pub(crate) sentences: Vec<String>,
    pub(crate) edits: Edits<'a>,
    /// The statements that it puts under a mutex.
    pub(crate) runs: Vec<Run<'a>>,
}

impl<'a> Case<'a> {
    pub(crate) fn new(code: &'a Code<'a>, observed: &'a Observed, suspect: Suspect) -> Self {
        Self { variables: suspect.variables(code, observed), code, observed, suspect }
    }

    pub(crate) fn is_cpp(&self) -> bool {
        self.suspect.regions.iter().all(|region| self.code.is_cpp(region.head.0))
    }
}

impl<'a> Draft<'a> {
    pub(crate) fn new(title: String, why: String, edits: Edits<'a>) -> Self {
        Self { title, sentences: vec![why], edits, runs: Vec::new() }
    }
}

/// `a`, `a and b`, `a, b and c`; without repeats.
pub(crate) fn listed<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> String {
    let mut all: Vec<String> = Vec::new();
    for name in names.into_iter().map(|name| name.as_ref().to_owned()) {
        all.extend((!all.contains(&name)).then_some(name));
    }
    let last = all.pop().unwrap_or_default();
    if all.is_empty() { last } else { format!("{} and {last}", all.join(", ")) }
}

/// The function around an item, as `Class::method`.
pub(crate) fn function_of(item: Item<'_>) -> String {
    let name = item.function_name().map_or("a lambda", Item::text);
    item.class().map_or_else(|| name.to_owned(), |class| format!("{class}::{name}"))
}
