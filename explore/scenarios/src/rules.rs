//! The API's own rules: the table `[api]` of `atomfix.toml`. A key names a type, a function or `Type::method`, and may have
//! wildcards and alternatives.

use serde::Deserialize;
use wildmatch::WildMatch;

/// What a word says of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mark {
    /// It is called only while no other thread uses the object.
    NotConcurrent,
    /// It need not appear to take effect at one instant.
    NotAtomic,
    /// It does not run beside itself.
    OneThread,
    /// It is never called. Of a type: it is not tested.
    Skip,
    /// It may reach a process, the network or a removal of files.
    Allow,
}

/// All that one line says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// The word.
    #[serde(rename = "is")]
    pub mark: Option<Mark>,
    /// All functions with one name here are called by one thread.
    pub thread: Option<String>,
    /// The values of its numeric parameters.
    pub values: Vec<i64>,
    /// Of a type: an expression that gives a pointer to a new object.
    pub factory: Option<String>,
}

/// The rules with their keys.
#[derive(Clone, Debug, Default)]
pub struct Rules(pub Vec<(String, Rule)>);

impl Rules {
    /// The rules for a qualified name. A key may leave out namespaces.
    pub fn of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Rule> {
        self.0.iter().filter(move |(key, _)| names(key, name)).map(|(_, rule)| rule)
    }

    /// Whether a name has this mark.
    #[must_use]
    pub fn marks(&self, name: &str, mark: Mark) -> bool {
        self.of(name).any(|rule| rule.mark == Some(mark))
    }
}

/// Whether a key names a qualified name.
#[must_use]
pub fn names(key: &str, name: &str) -> bool {
    let mut patterns = key.split('|').map(|part| WildMatch::new(part.trim()));
    patterns.any(|pattern| pattern.matches(name) || name.match_indices("::").any(|(at, _)| pattern.matches(&name[at + 2..])))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_may_leave_out_whole_scopes_only() {
        let keys = ["ns::Queue::pop", "Queue::pop", "pop", "Queue::p*", "push | pop", "ueue::pop", "Queue", "Queue::po"];
        assert_eq!(keys.map(|key| names(key, "ns::Queue::pop")), [true, true, true, true, true, false, false, false]);
    }
}
