//! A type to test, how it is chosen among those of a library, and its declarations.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use scenarios::calls::keep_without_object;
use scenarios::code::interpreter::includes;
use scenarios::declarations::{
    Answer, Client, Declared, Form, Function, Language, MODULE, MODULE_DEFINITION, Outlined, Question, Synchronized, Topic,
};
use scenarios::details::Details;
use scenarios::rules::names;

use super::compiler::{Compiler, flags_for, flags_of_libclang, language_of};
use crate::base::error::Failure;
use crate::build::declarations::ask;
use crate::coverage::Suspect;

/// The arguments that a template is tried with, if the project's code shows none.
const TEMPLATE_ARGUMENTS: [&str; 9] =
    ["<int>", "<int, int>", "<int, 2>", "<void(int)>", "<int, void(int)>", "<2>", "<int, int, int>", "<int, int, 2>", "<>"];
/// The namespaces that are private by convention.
const PRIVATE: [&str; 5] = ["detail", "details", "internal", "impl", "priv"];
/// An error lists so many types.
const TYPES_SHOWN: usize = 12;

/// The types to test, and what to link them with.
pub(super) struct Library {
    pub(super) targets: Vec<Target>,
    pub(super) compiler: Compiler,
    /// Those of the code that the build has compiled, best first.
    pub(super) suspects: Vec<Suspect>,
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
        self.ask_in_detail(source, topic).map(|(answer, _)| answer)
    }

    /// About the source file that is its home.
    pub(super) fn ask_of_home(&self, topic: Topic) -> Result<(Answer, Details), Failure> {
        self.ask_in_detail(includes(std::slice::from_ref(&self.home)), topic)
    }

    pub(super) fn ask_in_detail(&self, source: String, topic: Topic) -> Result<(Answer, Details), Failure> {
        let arguments = [flags_of_libclang()?, flags_for(self.language, &self.flags)].concat();
        ask(&Question { language: self.language, source, arguments, home: self.home.clone(), topic })
    }
}

/// A test or an example of the project. It is read once, when a type needs it, since that takes as long as a good part of its compilation.
#[derive(Clone, Debug)]
pub(super) struct Test(Arc<(Dialect, OnceLock<Option<Client>>)>);

impl Test {
    pub(super) fn new(dialect: Dialect) -> Self {
        Self(Arc::new((dialect, OnceLock::new())))
    }

    pub(super) fn client(&self) -> Option<&Client> {
        let (dialect, client) = &*self.0;
        client.get_or_init(|| Some(dialect.ask_of_home(Topic::Client).ok()?.0.client)).as_ref()
    }
}

/// A type with what libclang says of it.
pub(super) struct Read {
    pub(super) target: Target,
    pub(super) declared: Declared,
    pub(super) details: Details,
}

#[derive(Clone, Debug)]
pub(super) struct Target {
    /// With namespaces, and without template arguments. A module has the name of its header.
    pub(super) name: String,
    /// The first that compiles is tested.
    pub(super) spellings: Vec<String>,
    /// Absolute.
    pub(super) headers: Vec<String>,
    pub(super) dialect: Dialect,
    /// Whether the user named it. Otherwise it is tested only if it synchronizes.
    pub(super) is_named: bool,
    /// The project's tests and examples that may show how to make one.
    pub(super) tests: Vec<Test>,
}

impl Target {
    pub(super) fn of(outlined: &Outlined, headers: Vec<String>, dialect: Dialect) -> Self {
        let name = &outlined.name;
        let spellings =
            if outlined.is_template { TEMPLATE_ARGUMENTS.map(|arguments| format!("{name}{arguments}")).into() } else { vec![name.clone()] };
        Self { name: name.trim_start_matches("struct ").to_owned(), spellings, headers, dialect, is_named: false, tests: Vec::new() }
    }

    /// The functions of a header that need no object.
    pub(super) fn of_module(header: &str, dialect: Dialect) -> Self {
        let name = header.rsplit('/').next().unwrap_or(header).to_owned();
        Self { name, spellings: vec![MODULE.to_owned()], headers: vec![header.to_owned()], dialect, is_named: false, tests: Vec::new() }
    }

    /// Headers that do not compile alone are included as the unit of its dialect does.
    pub(super) fn read(&self) -> Result<Read, Failure> {
        let ask =
            |headers: &[String]| self.dialect.ask_in_detail(includes(headers) + MODULE_DEFINITION, Topic::Api(self.spellings.clone()));
        let (mut target, (mut answer, mut details)) = (self.clone(), ask(&self.headers)?);
        let is_in_header = answer.errors.iter().any(|error| error.line.is_none_or(|line| line as usize <= self.headers.len()));
        if (is_in_header || answer.api.is_none()) && language_of(self.dialect.home.as_ref()).is_some() {
            target.headers = as_included(&self.headers, &self.dialect.ask_of_home(Topic::Client)?.1.includes);
            (answer, details) = ask(&target.headers)?;
        }
        let mut declared = answer.api.ok_or_else(|| {
            let why = answer.errors.first().map_or("it is not a class or structure", |error| &error.message);
            let next = format!("name it with its template arguments, as in --class '{}<int>'", self.name);
            Failure::usage(format!("{}: it cannot be used: {why}", self.spellings[0]), next)
        })?;
        let headers = || self.headers.iter().map(Path::new);
        if declared.spelling == MODULE && self.name != MODULE {
            declared.functions.retain(|function| declaring(function).is_some_and(|file| headers().any(|own| own == file)));
            keep_without_object(&mut declared);
        } else if target.headers != self.headers {
            // The unit may include private headers too.
            let is_beside = |file: PathBuf| headers().any(|own| own.parent() == file.parent());
            declared.functions.retain(|function| function.form != Form::Free || declaring(function).is_some_and(is_beside));
        }
        Ok(Read { target, declared, details })
    }

    /// A type that the outline does not list may still be an alias.
    pub(super) fn of_alias(wish: &str, headers: Vec<String>, dialect: Dialect) -> Self {
        let name = wish.split('<').next().unwrap_or(wish).trim();
        let guesses = TEMPLATE_ARGUMENTS
            .iter()
            .filter(|_| name == wish && dialect.language == Language::Cxx)
            .map(|arguments| format!("{name}{arguments}"));
        let spellings = [wish.to_owned()].into_iter().chain(guesses).collect();
        Self { name: name.to_owned(), spellings, headers, dialect, is_named: true, tests: Vec::new() }
    }

    /// The same as the user wishes it, if the wish names this type.
    pub(super) fn named(&self, wish: &str) -> Option<Self> {
        let (name, arguments) = wish.split_at(wish.find('<').unwrap_or(wish.len()));
        let spellings = if arguments.is_empty() { self.spellings.clone() } else { vec![format!("{}{arguments}", self.name)] };
        names(name.trim().trim_start_matches("struct "), &self.name).then(|| Self { spellings, is_named: true, ..self.clone() })
    }
}

/// A unit's includes up to the last that brings in one of these headers, and then those of them that it lacks.
fn as_included(headers: &[String], includes: &[Vec<String>]) -> Vec<String> {
    let position = |header: &String| includes.iter().position(|files| files.contains(header));
    let direct = includes.iter().take(headers.iter().filter_map(position).max().map_or(0, |last| last + 1)).map(|files| &files[0]);
    direct
        .filter(|file| language_of(file.as_ref()).is_none())
        .chain(headers.iter().filter(|own| position(own).is_none()))
        .cloned()
        .collect()
}

/// The file that declares a function.
pub(super) fn declaring(function: &Function) -> Option<PathBuf> {
    Path::new(function.place.rsplit_once(':')?.0).canonicalize().ok()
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
