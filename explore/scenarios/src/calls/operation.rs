//! One function with one way to write its arguments.

use serde::{Deserialize, Serialize};

use super::argument::{Argument, Domain, RECEIVERS};
use crate::declarations::{Resolved, Shape};
use crate::reach::Reach;
use crate::set_up::SetUp;

/// The function of `support.h` that says whether the callback `g` has run, or runs within seconds.
pub(super) const AWAIT: &str = "api_g_runs";
/// The spelling of a block of memory, as an allocator gives it.
pub(super) const BLOCK: &str = "void *";

/// Begins the name of a factory that first starts its library. `support.h` has the macro.
const AFTER: &str = "API_AFTER(";

/// The number of an operation in its [`Api`](super::Api).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OperationId(pub usize);

/// What an operation is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It gives an object, which its caller must destroy.
    Make,
    /// It gives an object that something else owns.
    Lend,
    /// It turns zeroed memory into an object, if it initializes anything.
    Initialize,
    /// It is called on an object.
    Call,
    /// `delete`.
    Delete,
}

/// How an operation is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Callee {
    /// `object->name(arguments)`.
    Method(String),
    /// `name(arguments)`; this includes `new Type`.
    Function(String),
    /// An expression as it is.
    Expression(String),
    /// Statements of a test.
    Copied(SetUp),
}

/// One function with one way to write its arguments.
#[derive(Clone, Debug)]
pub struct Operation {
    /// As rules and reports name it: `ns::Type::method`, or the function's name.
    pub name: String,
    /// Its declaration, as `FILE:LINE`.
    pub place: String,
    /// What it is for.
    pub role: Role,
    /// How it is written.
    pub callee: Callee,
    /// Its arguments. A free function has the object among them.
    pub arguments: Vec<Argument>,
    /// What the compiler made of it.
    pub resolved: Option<Resolved>,
    /// What it may do.
    pub reach: Reach,
}

impl Operation {
    /// One without arguments, of which nothing is known yet.
    pub(crate) fn new(name: &str, place: &str, role: Role, callee: Callee) -> Self {
        let (name, place) = (name.to_owned(), place.to_owned());
        Self { name, place, role, callee, arguments: Vec::new(), resolved: None, reach: Reach::default() }
    }

    /// Its name without scopes.
    #[must_use]
    pub fn short_name(&self) -> &str {
        self.name.rsplit("::").next().unwrap_or_default()
    }

    /// The statements of a test that it consists of, if so.
    #[must_use]
    pub(crate) fn set_up(&self) -> Option<&SetUp> {
        if let Callee::Copied(set_up) = &self.callee { Some(set_up) } else { None }
    }

    /// Whether it has an argument of this domain.
    #[must_use]
    pub(crate) fn takes(&self, domain: &Domain) -> bool {
        self.arguments.iter().any(|argument| argument.domain == *domain)
    }

    /// Whether other threads may use the handle that is this argument meanwhile: the call takes a lock, and cannot change the handle.
    pub(crate) fn shares(&self, argument: &Argument) -> bool {
        self.reach.locks && argument.is_shared()
    }

    /// Whether it returns a reference that it has found under a lock. No caller can read that sooner than at once, so threads do.
    pub(crate) fn lends_result(&self) -> bool {
        self.reach.locks && self.resolved.as_ref().is_some_and(|resolved| resolved.is_reference)
    }

    /// If it is a function that makes an object: the same, after a call of `start`.
    pub(crate) fn after(&self, start: &str) -> Option<Self> {
        let (Callee::Function(name), Role::Make | Role::Initialize) = (&self.callee, self.role) else { return None };
        Some(Self { callee: Callee::Function(format!("{AFTER}{start}, {name})")), ..self.clone() })
    }

    /// The two functions of such an operation.
    pub(crate) fn after_start(&self) -> Option<(&str, &str)> {
        let Callee::Function(name) = &self.callee else { return None };
        name.strip_prefix(AFTER)?.strip_suffix(')')?.split_once(", ")
    }

    /// Whether it only says if the callback `g` runs.
    #[must_use]
    pub fn awaits_callback(&self) -> bool {
        self.name == AWAIT
    }

    /// Whether it is a method of a handle, which is its first argument.
    pub(crate) fn is_of_handle(&self) -> bool {
        self.arguments.first().is_some_and(|first| RECEIVERS.contains(&&*first.code))
    }

    /// The position of the argument through which it gives a pointer to a structure, with the type of that.
    pub(crate) fn stores_handle(&self) -> Option<(usize, &str)> {
        self.resolved.as_ref().filter(|resolved| resolved.result.target().is_none())?;
        self.arguments.iter().enumerate().find_map(|(at, argument)| {
            let given = argument.output.as_ref()?.target()?;
            matches!(given.target()?.shape, Shape::Record { .. }).then_some((at, &*given.spelling))
        })
    }

    /// The types of the handles that it needs.
    pub(crate) fn needs(&self) -> impl Iterator<Item = &str> {
        self.arguments.iter().filter_map(|argument| if let Domain::Handle(of) = &argument.domain { Some(of.as_str()) } else { None })
    }

    /// The type of its result or output, if that can serve as a handle.
    #[must_use]
    pub(crate) fn gives(&self) -> Option<&str> {
        let resolved = self.resolved.as_ref().filter(|resolved| !resolved.is_reference && self.role == Role::Call)?;
        let record = resolved.result.target().unwrap_or(&resolved.result);
        let is_handle = matches!(record.shape, Shape::Record { .. })
            || matches!(&record.shape, Shape::Owner(inner) if matches!(inner.shape, Shape::Record { .. }));
        let is_block = resolved.result.spelling == BLOCK && !self.takes(&Domain::Item) && !self.takes(&Domain::Name);
        self.stores_handle().map(|(_, of)| of).or((is_handle || is_block).then_some(&resolved.result.spelling))
    }
}
