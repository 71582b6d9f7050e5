//! What a project's settings say about pairs.

use wildmatch::WildMatch;

/// The rules, and how to read names.
#[derive(Clone, Debug)]
pub struct Rules {
    /// In any order: `Ignore` wins over the others.
    pub list: Vec<Rule>,
    /// Turns the linkage names in a text into those of the source.
    pub readable: fn(&str) -> String,
}

/// One rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rule {
    /// These pairs get no lock.
    Ignore(Selector),
    /// These pairs get a lock at any cost, even if passing runs interleave them.
    Require(Selector),
    /// Nearby accesses to two of these variables are a required pair.
    Correlate(Vec<String>),
}

/// Pairs that match all of the given patterns, in which `*` and `?` are wildcards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selector {
    /// The end of the path of a file in which the pair has an end or an access.
    pub file: Option<String>,
    /// Such a function.
    pub function: Option<String>,
    /// The struct or class of a field that it accesses.
    pub record: Option<String>,
    /// A variable that it accesses, or what that is a part of.
    pub variable: Option<String>,
}

impl Default for Rules {
    fn default() -> Self {
        Self { list: Vec::new(), readable: str::to_owned }
    }
}

/// Whether a pattern matches a name, or what follows one of its separators.
pub(super) fn matches_end(pattern: &str, name: &str, separator: &str) -> bool {
    let pattern = WildMatch::new(pattern);
    pattern.matches(name) || name.match_indices(separator).any(|(at, _)| pattern.matches(&name[at + separator.len()..]))
}

/// Whether a pattern matches something of which this variable is a field or an element.
pub(super) fn matches_owner(pattern: &str, variable: &str) -> bool {
    let owners = variable.match_indices(['.', '[', '+']).map(|(at, _)| variable[..at].trim_end_matches("::"));
    owners.into_iter().any(|owner| matches_end(pattern, owner, "::"))
}

pub(super) fn matches_variable(pattern: &str, variable: &str) -> bool {
    matches_end(pattern, variable, "::") || matches_owner(pattern, variable)
}

#[cfg(test)]
mod tests;
