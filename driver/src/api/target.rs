//! A type to test, and how it is chosen among those of a library.

use std::sync::Arc;

use scenarios::declarations::{Answer, Client, Language, Outlined, Question, Synchronized, Topic};
use scenarios::rules::names;

use super::compiler::{Compiler, flags_for, flags_of_libclang};
use crate::base::error::Failure;
use crate::build::declarations::ask;

/// The arguments that a template is tried with, if the project's code shows none.
const TEMPLATE_ARGUMENTS: [&str; 9] =
    ["<int>", "<int, int>", "<int, 2>", "<void(int)>", "<int, void(int)>", "<2>", "<int, int, int>", "<int, int, 2>", "<>"];
/// The namespaces that are private by convention.
const PRIVATE: [&str; 5] = ["detail", "details", "internal", "impl", "priv"];
/// So many types are tested unless the user names them. Each takes seconds to build.
pub(super) const MOST_TYPES: usize = 16;
/// An error lists so many types.
const TYPES_SHOWN: usize = 12;

/// The types to test, and what to link them with.
pub(super) struct Library {
    pub(super) targets: Vec<Target>,
    pub(super) compiler: Compiler,
}

/// How source is parsed and compiled.
#[derive(Clone, Debug)]
pub(super) struct Dialect {
    pub(super) language: Language,
    pub(super) flags: Vec<String>,
    /// As [`Question::home`].
    pub(super) home: String,
}

impl Dialect {
    pub(super) fn ask(&self, source: String, topic: Topic) -> Result<Answer, Failure> {
        let arguments = [flags_of_libclang()?, flags_for(self.language, &self.flags)].concat();
        ask(&Question { language: self.language, source, arguments, home: self.home.clone(), topic })
    }
}

#[derive(Clone, Debug)]
pub(super) struct Target {
    /// With namespaces, and without template arguments.
    pub(super) name: String,
    /// The first that compiles is tested.
    pub(super) spellings: Vec<String>,
    /// Absolute.
    pub(super) headers: Vec<String>,
    pub(super) dialect: Dialect,
    /// Whether the user named it. Otherwise it is tested only if it synchronizes.
    pub(super) is_named: bool,
    /// The project's tests and examples that may show how to make one.
    pub(super) clients: Vec<Arc<Client>>,
}

impl Target {
    pub(super) fn of(outlined: &Outlined, headers: Vec<String>, dialect: Dialect) -> Self {
        let name = &outlined.name;
        let spellings =
            if outlined.is_template { TEMPLATE_ARGUMENTS.map(|arguments| format!("{name}{arguments}")).into() } else { vec![name.clone()] };
        Self { name: name.trim_start_matches("struct ").to_owned(), spellings, headers, dialect, is_named: false, clients: Vec::new() }
    }

    /// A type that the outline does not list may still be an alias.
    pub(super) fn of_alias(wish: &str, headers: Vec<String>, dialect: Dialect) -> Self {
        let name = wish.split('<').next().unwrap_or(wish).trim();
        let guesses = TEMPLATE_ARGUMENTS
            .iter()
            .filter(|_| name == wish && dialect.language == Language::Cxx)
            .map(|arguments| format!("{name}{arguments}"));
        let spellings = [wish.to_owned()].into_iter().chain(guesses).collect();
        Self { name: name.to_owned(), spellings, headers, dialect, is_named: true, clients: Vec::new() }
    }

    /// The same as the user wishes it, if the wish names this type.
    pub(super) fn named(&self, wish: &str) -> Option<Self> {
        let (name, arguments) = wish.split_at(wish.find('<').unwrap_or(wish.len()));
        let spellings = if arguments.is_empty() { self.spellings.clone() } else { vec![format!("{}{arguments}", self.name)] };
        names(name.trim().trim_start_matches("struct "), &self.name).then(|| Self { spellings, is_named: true, ..self.clone() })
    }
}

/// Whether a type is worth testing though the user did not name it.
pub(super) fn is_likely(outlined: &Outlined) -> bool {
    let is_private = outlined.name.rsplit("::").skip(1).any(|scope| PRIVATE.contains(&scope.trim_matches('_')));
    outlined.synchronized != Synchronized::No && !is_private
}

/// What to tell a user who must choose among these types.
pub(super) fn choices(targets: &[Target]) -> String {
    let names: Vec<&str> = targets.iter().take(TYPES_SHOWN).map(|target| target.name.as_str()).collect();
    let more = if targets.len() > names.len() { ", ..." } else { "" };
    if names.is_empty() {
        return "name the header that declares a class, or a structure that functions take by pointer".to_owned();
    }
    format!("name one with --class: {}{more}", names.join(", "))
}
