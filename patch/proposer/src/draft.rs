//! The input and output of every patch mechanism: a suspected bug (`Case`) and an uncompiled patch (`Draft`).

use std::collections::BTreeSet;

use crate::evidence::code::{Code, Point};
use crate::evidence::observed::Observed;
use crate::evidence::suspect::Suspect;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// The commit message names so many places that stay unlocked.
pub(crate) const MOST_NAMED: usize = 6;

/// One guess at a bug, with all that is known.
pub(crate) struct Case<'a> {
    pub(crate) code: &'a Code<'a>,
    pub(crate) observed: &'a Observed,
    pub(crate) suspect: Suspect,
    /// See [`Suspect::variables`].
    pub(crate) variables: Vec<(Variable<'a>, Item<'a>)>,
    /// Conflicting accesses that get no lock.
    pub(crate) spared: BTreeSet<usize>,
}

/// A patch that has not been compiled.
#[derive(Clone, Default)]
pub(crate) struct Draft<'a> {
    pub(crate) title: String,
    /// Why it excludes the interleaving, and what a reviewer should look at.
    pub(crate) sentences: Vec<String>,
    pub(crate) edits: Edits<'a>,
    /// The statements that it puts under a mutex.
    pub(crate) runs: Vec<Run<'a>>,
    /// Without a [`Case`]: the accesses, or the calls that lead to them, by which to explain the bug.
    pub(crate) about: Vec<Point>,
    pub(crate) siblings: Siblings<'a>,
    /// Whether it takes the mutex of an object that the data is part of.
    pub(crate) is_in_owner: bool,
    /// Whether the statements that it repairs call foreign code, so that a longer section is no choice.
    pub(crate) is_around_callback: bool,
}

/// Other functions that use the data of a patch without its mutex.
#[derive(Clone, Default)]
pub(crate) struct Siblings<'a> {
    /// Those that can safely take it, and the edits that make them.
    pub(crate) mended: Vec<Item<'a>>,
    pub(crate) edits: Edits<'a>,
    /// The names of the others.
    pub(crate) left: Vec<String>,
}

impl<'a> Case<'a> {
    pub(crate) fn new(code: &'a Code<'a>, observed: &'a Observed, suspect: Suspect) -> Self {
        Self { variables: suspect.variables(code, observed), code, observed, suspect, spared: BTreeSet::new() }
    }

    /// Another guess, at single accesses.
    pub(crate) fn at(&self, points: impl IntoIterator<Item = Point>) -> Self {
        Self::new(self.code, self.observed, Suspect::at(points))
    }

    /// The same without a lock around atomic updates whose result is not used, if the regions alone conflict in the failure. Such an
    /// update often counts work in a hot path.
    pub(crate) fn leaner(&self) -> Option<Self> {
        let Self { code, observed, suspect, .. } = self;
        let is_lone_update = |&n: &usize| {
            let access = &observed.accesses[n];
            let is_update = |item: Item<'a>| {
                let called = item.library_call().is_some_and(|name| name.contains("fetch"));
                called || item.is("update_expression") || item.field("operator").is_some_and(|own| matches!(own.text(), "+=" | "-="))
            };
            let statement = || code.token(*access.stack.last()?)?.ancestors().find(|item| item.is_statement() || item.is_body());
            let is_alone = || statement().filter(|own| own.is("expression_statement")).and_then(Item::child).is_some_and(is_update);
            access.is_atomic && access.writes && !suspect.is_end(observed, n) && is_alone()
        };
        let accesses = suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses);
        let spared: BTreeSet<usize> = accesses.filter(is_lone_update).collect();
        let is_enough = observed.failing.iter().any(|(conflict, _)| conflict.accesses.iter().all(|&n| suspect.is_end(observed, n)));
        (is_enough && !spared.is_empty()).then(|| Self { spared, ..Self::new(code, observed, suspect.clone()) })
    }

    /// Whether the threads and atomics of C++ can be used.
    pub(crate) fn is_cpp11(&self) -> bool {
        self.suspect.regions.iter().all(|region| self.code.is_cpp11(region.head.0))
    }

    pub(crate) fn is_cpp(&self) -> bool {
        self.suspect.regions.iter().all(|region| self.code.is_cpp(region.head.0))
    }
}

impl<'a> Draft<'a> {
    pub(crate) fn new(title: String, why: String, edits: Edits<'a>) -> Self {
        Self { title, sentences: vec![why], edits, ..Self::default() }
    }

    pub(crate) fn about(self, points: impl IntoIterator<Item = Point>) -> Self {
        Self { about: points.into_iter().collect(), ..self }
    }

    /// With its siblings mended, if any can be; and without, in case that does not compile or is too long.
    pub(crate) fn variants(mut self) -> Vec<Self> {
        let Siblings { mended, edits, left } = std::mem::take(&mut self.siblings);
        // Without sections of its own, a patch is all of these already.
        let mended: Vec<String> = mended.into_iter().filter(|_| !self.runs.is_empty()).map(function_of).collect();
        let told = |names: &[String]| {
            let more = names.len().checked_sub(MOST_NAMED).filter(|&more| more > 0).map(|more| format!("{more} more"));
            let all = listed(names.iter().take(MOST_NAMED).cloned().chain(more));
            (!names.is_empty()).then(|| format!("These use the same data without the mutex, but the test shows no race in them: {all}."))
        };
        let mut whole = self.clone();
        whole.edits.extend(edits);
        whole.sentences.push(format!("The same lock is added to uses of the data in {}, where the test shows no race.", listed(&mended)));
        whole.sentences.extend(told(&left));
        let is_larger = !mended.is_empty();
        self.sentences.extend(told(&[mended, left].concat()));
        is_larger.then_some(whole).into_iter().chain([self]).collect()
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
