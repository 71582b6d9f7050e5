//! Derives the function names that pointcuts match, such as `std::vector::push_back`: demangled, without implicit namespaces and ABI tags.

use crate::llvm::demangle;

/// Scopes and tags that nobody writes.
const IMPLICIT: [&str; 4] = ["(anonymous namespace)::", "__cxx11::", "__1::", "_V2::"];

/// One function's names.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Names {
    /// `std::vector::push_back`.
    pub(super) plain: String,
    /// `std::vector<int, std::allocator<int>>::push_back`.
    pub(super) instance: String,
    /// `(int const&)`, with what follows it; empty in C.
    pub(super) parameters: String,
}

impl Names {
    pub(super) fn of(symbol: &str) -> Self {
        let readable = written(&symbol.starts_with("_Z").then(|| demangle(symbol)).flatten().unwrap_or_else(|| symbol.to_owned()));
        let (name, parameters) = readable.split_at(start_of_parameters(&readable).unwrap_or(readable.len()));
        let (scope, operator) = name.split_at(start_of_operator(name).unwrap_or(name.len()));
        // The names of function templates begin with the type that they return.
        let scope = &scope[outside(scope, "<(", ">)").filter(|&(_, c)| c == ' ').last().map_or(0, |(at, _)| at + 1)..];
        let own_arguments =
            operator.char_indices().skip("operator".len() + 1).find(|&(at, c)| c == '<' && !operator[at + 1..].starts_with('<'));
        let bare = &operator[..own_arguments.filter(|_| operator.ends_with('>')).map_or(operator.len(), |(at, _)| at)];
        Self { plain: plain(scope) + bare, instance: [scope, operator].concat(), parameters: parameters.to_owned() }
    }
}

/// A name without template arguments and implicit scopes.
pub(crate) fn plain(name: &str) -> String {
    outside(&written(name), "<", ">").map(|(_, c)| c).collect()
}

fn written(name: &str) -> String {
    let name = IMPLICIT.iter().fold(name.trim_start_matches('\u{1}').to_owned(), |name, implicit| name.replace(implicit, ""));
    let mut parts = name.split("[abi:");
    parts.next().into_iter().chain(parts.filter_map(|tagged| Some(tagged.split_once(']')?.1))).collect()
}

/// The characters that are neither brackets nor between them.
fn outside(text: &str, open: &str, close: &str) -> impl Iterator<Item = (usize, char)> {
    let mut depth = 0usize;
    text.char_indices().filter(move |&(_, c)| {
        depth = (depth + usize::from(open.contains(c))).saturating_sub(close.contains(c).into());
        depth == 0 && !close.contains(c)
    })
}

fn start_of_parameters(signature: &str) -> Option<usize> {
    let mut depth = 0;
    signature.rmatch_indices(['(', ')']).find_map(|(at, bracket)| {
        depth += if bracket == ")" { 1 } else { -1 };
        (depth == 0).then_some(at)
    })
}

fn start_of_operator(name: &str) -> Option<usize> {
    let is_letter = |c: char| c.is_alphanumeric() || c == '_';
    let is_operator = |at: &usize| {
        !name[..*at].ends_with(is_letter) && name[*at..].strip_prefix("operator").is_some_and(|rest| !rest.starts_with(is_letter))
    };
    outside(name, "<(", ">)").map(|(at, _)| at).find(is_operator)
}

#[cfg(test)]
mod tests;
