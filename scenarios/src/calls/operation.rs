//! One function with one way to write its arguments.

use serde::{Deserialize, Serialize};

use super::argument::{Argument, Domain};
use crate::declarations::{Resolved, Shape};
use crate::reach::Reach;
use crate::set_up::SetUp;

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
    /// Its name without scopes.
    #[must_use]
    pub fn short_name(&self) -> &str {
        self.name.rsplit("::").next().unwrap_or_default()
    }

    /// The statements of a test that it consists of, if so.
    #[must_use]
    pub fn set_up(&self) -> Option<&SetUp> {
        if let Callee::Copied(set_up) = &self.callee { Some(set_up) } else { None }
    }

    /// Whether it has an argument of this domain.
    #[must_use]
    pub fn takes(&self, domain: &Domain) -> bool {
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

    /// The types of the handles that it needs.
    pub fn needs(&self) -> impl Iterator<Item = &str> {
        self.arguments.iter().filter_map(|argument| if let Domain::Handle(of) = &argument.domain { Some(of.as_str()) } else { None })
    }

    /// The type of its result, if that can serve as a handle.
    #[must_use]
    pub fn gives(&self) -> Option<&str> {
        let resolved = self.resolved.as_ref().filter(|resolved| !resolved.is_reference && self.role == Role::Call)?;
        let record = resolved.result.target().unwrap_or(&resolved.result);
        let is_handle = matches!(record.shape, Shape::Record { .. })
            || matches!(&record.shape, Shape::Owner(inner) if matches!(inner.shape, Shape::Record { .. }));
        is_handle.then_some(&resolved.result.spelling)
    }
}
