//! Finds where to insert an event in the source just before a compiled operation. That may be inside a statement: a lost update needs an
//! event within `n++`.

use tree_sitter::Node;

use super::outline::{self, Point};
use super::place::{Place, Shape, Update, function_body, is_constexpr, is_test, word};
use proposer::syntax::tree::{Syntax, ancestors, children, descendants};

/// A parsed file.
pub struct Source {
    pub(super) text: String,
    pub(super) syntax: Syntax,
}

/// What the program does at a source position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// It writes memory without reading it.
    Store,
    /// It calls a function.
    Call,
    /// It loads, or updates atomically.
    Other,
}

impl Source {
    /// Parses C or C++.
    #[must_use]
    pub fn of(text: String) -> Self {
        Self { syntax: Syntax::of(&text), text }
    }

    /// Its content.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its points. `sleeps` names functions that only sleep, besides the well-known ones.
    #[must_use]
    pub fn points(&self, sleeps: &[String]) -> Vec<Point> {
        outline::points(&self.text, self.syntax.root(), sleeps)
    }

    fn node_at(&self, line: u32, column: u32) -> Option<Node<'_>> {
        let at = self.syntax.offset(line, column)?;
        let node = self.syntax.root().descendant_for_byte_range(at, at + 1)?;
        (!is_constexpr(&self.text, function_body(node)?)).then_some(node)
    }

    /// The start of the function around a position.
    #[must_use]
    pub fn function_at(&self, line: u32, column: u32) -> Option<Place> {
        Some(Place::of(&self.text, function_body(self.node_at(line, column)?)?, Shape::BlockStart))
    }

    /// Whether the function around a position is a test that a framework runs.
    #[must_use]
    pub fn is_in_test(&self, line: u32, column: u32) -> bool {
        self.node_at(line, column).and_then(function_body).is_some_and(|body| is_test(&self.text, body))
    }

    /// The place that a thread passes once before each execution of an operation.
    #[must_use]
    pub fn place_before(&self, line: u32, column: u32, operation: Operation) -> Option<Place> {
        let token = self.node_at(line, column)?;
        // A range loop's own operations run at no place of the source.
        let mut outer = ancestors(token).take_while(|node| !matches!(node.kind(), "compound_statement" | "for_range_loop"));
        self.before_store(token, operation).or_else(|| {
            outer.find_map(|node| {
                if is_evaluated_apart(node) { Some(Place::of(&self.text, node, Shape::Operand)) } else { Place::before(&self.text, node) }
            })
        })
    }

    /// The place between computing a value and storing it. `token` is the operator, or the name of the callee.
    fn before_store(&self, token: Node<'_>, operation: Operation) -> Option<Place> {
        let parent = token.parent().filter(|parent| !parent.has_error() && operation != Operation::Other)?;
        let place = match (parent.kind(), token.kind()) {
            ("assignment_expression", "=") => self.after(parent.child_by_field_name("right")?),
            ("assignment_expression" | "update_expression", _) if !token.is_named() && operation == Operation::Store => {
                self.update(parent, token)
            }
            _ => {
                let call = ancestors(parent).take(2).find(|node| node.kind() == "call_expression")?;
                let arguments = call.child_by_field_name("arguments").filter(|list| token.end_byte() <= list.start_byte())?;
                let stores = self.text[token.byte_range()].contains("store");
                self.after(children(arguments).into_iter().rfind(|argument| stores && argument.kind() == "binary_expression")?)
            }
        };
        place.map(|place| Place { word: format!("store_{}", word(&self.text, parent)), ..place })
    }

    /// Only for values that can be copied to a variable without a change of meaning, unlike `NULL` or `{}`.
    fn after(&self, value: Node<'_>) -> Option<Place> {
        let is_computed = matches!(value.kind(), "binary_expression" | "call_expression" | "field_expression" | "conditional_expression");
        is_computed.then(|| Place::of(&self.text, value, Shape::Value))
    }

    fn update(&self, update: Node<'_>, operator: Node<'_>) -> Option<Place> {
        let variable = update.child_by_field_name("left").or(update.child_by_field_name("argument"))?;
        if descendants(variable).any(|node| matches!(node.kind(), "call_expression" | "update_expression" | "assignment_expression")) {
            return None;
        }
        let (outer, operator_text) = (update.parent()?, operator.kind());
        let is_unused = outer.kind() == "expression_statement" || outer.child_by_field_name("update") == Some(update);
        let around = match (operator_text, operator.start_byte() > variable.start_byte()) {
            _ if is_unused => ["", ""],
            ("++", true) => ["((", ") - 1)"],
            ("--", true) => ["((", ") + 1)"],
            _ => ["(", ")"],
        };
        let shape = Shape::Update(Update {
            variable: self.text[variable.byte_range()].to_owned(),
            operator: operator_text[..operator_text.len() - 1].to_owned(),
            operand: update.child_by_field_name("right").map(|right| right.start_byte()),
            around,
        });
        Some(Place::of(&self.text, update, shape))
    }
}

/// Whether the right operand of a binary expression loads a value after the left one has made a call.
fn loads_after_call(binary: Node<'_>, right: Node<'_>) -> bool {
    matches!(right.kind(), "identifier" | "field_expression" | "subscript_expression")
        && binary.child_by_field_name("left").is_some_and(|left| left.kind() == "call_expression")
}

/// Whether an expression needs a place of its own: in a loop's head, after `&&` or `||`, or after a call.
fn is_evaluated_apart(node: Node<'_>) -> bool {
    let Some(parent) = node.parent().filter(|_| node.is_named() && node.kind() != "declaration") else { return false };
    let is = |field| parent.child_by_field_name(field) == Some(node);
    match parent.kind() {
        "binary_expression" if is("right") && loads_after_call(parent, node) => true,
        "binary_expression" => is("right") && parent.child_by_field_name("operator").is_some_and(|sign| matches!(sign.kind(), "&&" | "||")),
        "for_statement" => is("condition") || is("update"),
        "condition_clause" | "parenthesized_expression" => {
            parent.parent().is_some_and(|statement| matches!(statement.kind(), "while_statement" | "do_statement"))
        }
        _ => false,
    }
}
