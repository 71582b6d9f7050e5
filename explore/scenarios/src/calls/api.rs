//! The operations of a type that compile, and the functions that are left out.

use std::ops::Index;

use serde::{Deserialize, Serialize};

use super::operation::{Callee, Operation, OperationId, Role};
use crate::declarations::{Language, MODULE, OPAQUE};
use crate::rules::{Mark, Rules};

/// A function that no scenario calls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    /// Its name.
    pub name: String,
    /// Why, as a lower-case fragment.
    pub why: String,
}

/// A type under test.
#[derive(Clone, Debug)]
pub struct Api {
    /// With its namespaces, and without template arguments.
    pub name: String,
    /// As tests write it.
    pub spelling: String,
    /// The language of its tests.
    pub language: Language,
    /// The headers that declare it.
    pub headers: Vec<String>,
    /// The operations of its interpreter.
    pub operations: Vec<Operation>,
    /// The project's rules.
    pub rules: Rules,
}

impl Index<OperationId> for Api {
    type Output = Operation;

    fn index(&self, id: OperationId) -> &Operation {
        &self.operations[id.0]
    }
}

impl Api {
    /// The operations with their numbers.
    pub fn numbered(&self) -> impl Iterator<Item = (OperationId, &Operation)> {
        self.operations.iter().enumerate().map(|(number, operation)| (OperationId(number), operation))
    }

    /// Whether it is a module without an object.
    #[must_use]
    pub fn is_module(&self) -> bool {
        self.spelling == MODULE
    }

    /// What reports call it.
    #[must_use]
    pub fn title(&self) -> &str {
        if self.is_module() || self.spelling == OPAQUE { &self.name } else { &self.spelling }
    }

    /// Whether a rule gives an operation this mark.
    #[must_use]
    pub fn is(&self, id: OperationId, mark: Mark) -> bool {
        self.rules.marks(&self[id].name, mark)
    }

    /// Whether a maker gives zeroed memory, which is only a guess at how C makes an object.
    #[must_use]
    pub fn is_guess(&self, maker: OperationId) -> bool {
        self.language == Language::C
            && !self.is_module()
            && matches!((self[maker].role, &self[maker].callee), (Role::Lend, Callee::Expression(_)))
            && self.rules.of(&self.name).all(|rule| rule.factory.is_none())
    }

    /// Why an operation must never run, if so.
    #[must_use]
    pub(crate) fn hazard(&self, id: OperationId) -> Option<String> {
        let (what, by) = self[id].reach.hazard.as_ref().filter(|_| !self.is(id, Mark::Allow))?;
        Some(format!("it may reach {what} ({by})"))
    }

    /// The name of the one thread that a rule binds an operation to.
    #[must_use]
    pub(crate) fn thread(&self, id: OperationId) -> Option<&str> {
        let name = &self[id].name;
        self.rules.of(name).find_map(|rule| rule.thread.as_deref()).or(self.is(id, Mark::OneThread).then_some(name))
    }

    /// Whether an operation is the function of another, or calls it.
    #[must_use]
    pub(crate) fn involves(&self, id: OperationId, other: OperationId) -> bool {
        let symbol = self[other].resolved.as_ref().and_then(|resolved| resolved.symbol.as_ref());
        self[id].name == self[other].name || symbol.is_some_and(|symbol| self[id].reach.callees.contains(symbol))
    }

    /// Whether some operation takes this one's result.
    #[must_use]
    pub(crate) fn is_kept(&self, operation: &Operation) -> bool {
        operation.gives().is_some_and(|of| self.operations.iter().any(|other| other.needs().any(|needed| needed == of)))
    }

    /// Whether any of its calls uses a lock, a thread or an atomic.
    #[must_use]
    pub fn synchronizes(&self) -> bool {
        self.operations.iter().any(|operation| operation.role == Role::Call && operation.reach.synchronizes)
    }
}
