//! What libclang is asked about a header, and its answers. Types are those of the instantiated template.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The spelling of a type that stands for a module without an object. All free functions are its calls.
pub const MODULE: &str = "struct atomfix_module";

/// The definition of [`MODULE`].
pub const MODULE_DEFINITION: &str = "struct atomfix_module { char unused; };\n";

/// The spelling of a type that stands for what an integer or a `void *` is a handle of. Calls cast pointers to it.
pub const OPAQUE: &str = "struct atomfix_opaque";

/// The language in which a header is read, and tests are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Language {
    /// C.
    C,
    /// C++.
    Cxx,
}

impl Language {
    /// The extension of its source files.
    #[must_use]
    pub fn extension(self) -> &'static str {
        if self == Self::C { "c" } else { "cpp" }
    }
}

/// A source file to parse, and what is asked about it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Question {
    /// Its language.
    pub language: Language,
    /// Its text.
    pub source: String,
    /// The arguments of the compiler's driver.
    pub arguments: Vec<String>,
    /// Files whose path starts with this belong to the library, even among the system's headers.
    pub home: String,
    /// What is asked.
    pub topic: Topic,
}

/// What is asked.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Topic {
    /// The library's classes and structures.
    Outline,
    /// The API of the first of these spellings that names a usable type.
    Api(Vec<String>),
    /// For each function of the source itself, the call that is its last statement.
    Calls,
    /// The statements of the file [`Question::home`], which is a test or an example.
    Client,
}

/// The answer. Only the errors and the topic's field are filled.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Answer {
    /// What does not compile.
    pub errors: Vec<CompileError>,
    /// For [`Topic::Outline`].
    pub outline: Vec<Outlined>,
    /// For [`Topic::Api`].
    pub api: Option<Declared>,
    /// For [`Topic::Calls`], by line.
    pub calls: BTreeMap<u32, Resolved>,
    /// For [`Topic::Client`].
    pub client: Client,
}

/// A test or an example of the project, without its control flow.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Client {
    /// The namespaces that it lies in or uses.
    pub namespaces: Vec<String>,
    /// Its macros without parameters, with their replacements.
    pub macros: BTreeMap<String, String>,
    /// In the order of the source. One within an assertion or a condition stands for itself.
    pub statements: Vec<Statement>,
}

/// A declaration, an assignment or a call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Statement {
    /// As it is written.
    pub text: String,
    /// `FILE:LINE`.
    pub place: String,
    /// Its offset in the file.
    pub at: u32,
    /// The offsets of its block; `None` outside of functions.
    pub block: Option<Range<u32>>,
    /// Whether it lies in `main`.
    pub is_in_main: bool,
    /// What it does.
    pub effect: Effect,
    /// The first function of a header that it calls, with that header.
    pub callee: Option<(String, String)>,
    /// Whether it has a lambda, names a function of its own file, or is a parameter.
    pub needs_own_code: bool,
    /// The project's headers that declare what it names.
    pub headers: Vec<String>,
}

/// What a statement does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Effect {
    /// It declares these names. Variables have their type, without a reference.
    Declares(Vec<(String, Option<Type>)>),
    /// It assigns to its first name, or to a part of that.
    Assigns,
    /// It is a call.
    Calls,
}

/// An error of the compiler.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CompileError {
    /// The line of the source that led to it.
    pub line: Option<u32>,
    /// Where it is, as `FILE:LINE`.
    pub place: String,
    /// The compiler's words.
    pub message: String,
}

/// Whether a type has a mutex, a semaphore or an atomic in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Synchronized {
    /// All its parts are known, and none is one.
    No,
    /// A part is incomplete, or depends on a template's argument.
    Perhaps,
    /// It has.
    Yes,
}

/// A class or structure of the library.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Outlined {
    /// With its namespaces, and without template arguments. In C, its alias if it has one.
    pub name: String,
    /// The files that declare its public functions.
    pub files: Vec<String>,
    /// Whether it is a template.
    pub is_template: bool,
    /// Whether another class of the library derives from it.
    pub is_base: bool,
    /// Whether it synchronizes.
    pub synchronized: Synchronized,
}

/// The API of one type.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Declared {
    /// The type as tests write it.
    pub spelling: String,
    /// The type itself.
    pub subject: Type,
    /// Its public members, and the free functions that take or return it.
    pub functions: Vec<Function>,
    /// The other free functions that give a pointer which one of those takes.
    pub suppliers: Vec<Function>,
}

/// How a function is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Form {
    /// With `new`.
    Constructor,
    /// On an object.
    Method,
    /// On the type.
    Static,
    /// By its name alone.
    Free,
}

/// A function or a function template.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Function {
    /// A free function's name has its namespaces, unless it is an operator or a friend.
    pub name: String,
    /// `FILE:LINE`.
    pub place: String,
    /// How it is called.
    pub form: Form,
    /// Whether it is a template.
    pub is_template: bool,
    /// Its parameters.
    pub parameters: Vec<Parameter>,
    /// Its result.
    pub result: Type,
}

impl Function {
    /// Its result, and the pointers that it may store through its parameters.
    pub fn given(&self) -> impl Iterator<Item = &Type> {
        let outputs = self.parameters.iter().filter_map(|parameter| parameter.of.target()).filter(|of| of.target().is_some());
        [&self.result].into_iter().chain(outputs)
    }
}

/// A parameter.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Parameter {
    /// Its type, without a reference.
    pub of: Type,
    /// Whether it is an lvalue reference that is not `const`.
    pub is_output: bool,
    /// Whether it has a default argument.
    pub has_default: bool,
}

/// The function that a call resolves to.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Resolved {
    /// Its linkage name.
    pub symbol: Option<String>,
    /// Whether it is virtual. Then it may have no definition.
    pub is_virtual: bool,
    /// Its result, without a reference.
    pub result: Type,
    /// Whether it returns a reference.
    pub is_reference: bool,
}

/// A type.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Type {
    /// Canonical, and without `const`.
    pub spelling: String,
    /// What tests need to know to make and to print a value of it.
    pub shape: Shape,
}

/// The kinds of types that tests tell apart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shape {
    /// `void`.
    #[default]
    Void,
    /// `bool`.
    Bool,
    /// `char`, signed or not.
    Byte,
    /// Any other integer.
    Integer,
    /// A floating-point number.
    Real,
    /// An enumeration, with its values.
    Enum(Vec<i64>),
    /// `std::string`, `std::string_view` or a path.
    Text,
    /// `std::chrono::duration`.
    Duration,
    /// A pointer to data.
    Pointer {
        /// What it points to.
        target: Box<Type>,
        /// Whether that is `const`.
        is_const: bool,
    },
    /// A pointer to a function.
    FunctionPointer {
        /// The spelling of its result.
        result: String,
        /// Those of its parameters.
        parameters: Vec<String>,
    },
    /// `std::function`, with the spelling of its result.
    Callable(String),
    /// `std::unique_ptr` or `std::shared_ptr`.
    Owner(Box<Type>),
    /// `std::optional`.
    Optional(Box<Type>),
    /// A standard container, with its element.
    Sequence(Box<Type>),
    /// `std::pair`.
    Pair(Box<[Type; 2]>),
    /// A class or structure.
    Record {
        /// Its public fields.
        fields: Vec<(String, Type)>,
        /// Whether its definition is visible.
        is_complete: bool,
    },
    /// A class that can be incremented and dereferenced.
    Iterator,
    /// The type under test, or a base of it.
    Subject,
    /// It depends on the arguments of a function template.
    Dependent,
    /// A parameter pack.
    Pack,
    /// Anything else.
    Other,
}

impl Type {
    /// The target of a pointer.
    #[must_use]
    pub fn target(&self) -> Option<&Self> {
        if let Shape::Pointer { target, .. } = &self.shape { Some(target) } else { None }
    }

    /// Whether it is a number, a pointer to bytes, or a structure of those. Zero is an ordinary value of it.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        match &self.shape {
            Shape::Record { fields, .. } => !fields.is_empty() && fields.iter().all(|(_, field)| field.is_plain()),
            Shape::Pointer { target, .. } => matches!(target.shape, Shape::Void | Shape::Byte),
            shape => matches!(shape, Shape::Bool | Shape::Byte | Shape::Integer | Shape::Real | Shape::Enum(_)),
        }
    }

    /// A pointer that is shown by the text behind it.
    pub(crate) fn contents() -> Self {
        Self { spelling: "const void *".to_owned(), shape: Shape::Text }
    }

    /// The same, but a pointer to characters is shown by their text.
    #[must_use]
    pub fn by_contents(self) -> Self {
        if self.target().is_some_and(|target| target.spelling == "char") { Self::contents() } else { self }
    }

    /// Whether it is a pointer to the type under test.
    #[must_use]
    pub fn points_to_subject(&self) -> bool {
        self.target().is_some_and(|target| target.shape == Shape::Subject)
    }
}
