//! A source position at which a test event can be inserted, with the nearby identifiers that give the event its name.

use std::ops::Range;

use tree_sitter::Node;

use proposer::syntax::preprocessed::is_word;
use proposer::syntax::tree::{ancestors, descendants, is_body};

/// Longer names are cut, to stay within the limit of the schedule language.
const LONGEST_WORD: usize = 40;

/// A place in one file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub(super) start: usize,
    pub(super) end: usize,
    pub(super) shape: Shape,
    /// Its line, from 1.
    pub line: usize,
    /// A short name of the function around it.
    pub function: String,
    /// What the code there calls or changes.
    pub word: String,
}

/// How code is added at a place. Of two shapes on the same text, the earlier one encloses the later.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Shape {
    BlockStart,
    BlockEnd,
    /// Before a statement of a block.
    Statement,
    /// Before a statement that needs braces for it.
    BareStatement,
    /// Before an expression is evaluated.
    Operand,
    /// After an expression is evaluated.
    Value,
    /// Between the load and the store of `x += y` or `x++`.
    Update(Update),
}

/// An update that is spelled out as `x = x + y`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Update {
    pub(super) variable: String,
    pub(super) operator: String,
    /// Where `y` starts; `None` for an increment or decrement.
    pub(super) operand: Option<usize>,
    /// The text before and after the assignment that gives it the value of the original expression.
    pub(super) around: [&'static str; 2],
}

impl Place {
    pub(super) fn of(text: &str, node: Node<'_>, shape: Shape) -> Self {
        let function = function_body(node).map_or("", |body| function_name(text, body));
        Self {
            start: node.start_byte(),
            end: node.end_byte(),
            word: if shape == Shape::BlockStart { "body".to_owned() } else { word(text, node) },
            shape,
            line: node.start_position().row + 1,
            function: identifier(function),
        }
    }

    /// The place before a statement, if another statement can stand there.
    pub(super) fn before(text: &str, node: Node<'_>) -> Option<Self> {
        let is_statement = node.kind() == "declaration" || node.kind() == "for_range_loop" || node.kind().ends_with("_statement");
        // A macro without a semicolon, or a pragma, may apply to the statement after it.
        let is_open =
            |before: Node<'_>| before.kind() == "preproc_call" || (before.has_error() && !text[before.byte_range()].ends_with([';', '}']));
        let previous = std::iter::successors(node.prev_sibling(), Node::prev_sibling).find(|before| before.kind() != "comment");
        if !is_statement || matches!(node.kind(), "compound_statement" | "case_statement") || previous.is_some_and(is_open) {
            return None;
        }
        let shape = match node.parent()?.kind() {
            "compound_statement" | "case_statement" => Shape::Statement,
            kind if kind.starts_with("preproc_") => Shape::Statement,
            _ if is_body(&node) && !node.has_error() => Shape::BareStatement,
            _ => return None,
        };
        Some(Self::of(text, node, shape))
    }

    /// The text that it is at.
    #[must_use]
    pub(crate) fn bytes(&self) -> Range<usize> {
        self.start..self.end
    }
}

fn is_lambda(body: Node<'_>) -> bool {
    body.parent().is_some_and(|parent| parent.kind() == "lambda_expression")
}

/// The body of the function or lambda around a node. After a macro such as `TEST_CASE("…")` it parses as a lone block.
pub(super) fn function_body(node: Node<'_>) -> Option<Node<'_>> {
    let blocks = || ancestors(node).filter(|outer| outer.kind() == "compound_statement");
    blocks().find(|&block| is_lambda(block)).or_else(|| blocks().last())
}

/// The text of a function before its parameters.
fn head<'t>(text: &'t str, body: Node<'_>) -> &'t str {
    let definition = body.parent().filter(|parent| parent.kind() == "function_definition");
    let start = definition.or(body.prev_sibling()).unwrap_or(body).start_byte();
    text[start..body.start_byte()].split('(').next().unwrap_or_default()
}

pub(super) fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.split(|letter| !is_word(letter)).filter(|word| !word.is_empty())
}

pub(super) fn is_constexpr(text: &str, body: Node<'_>) -> bool {
    words(head(text, body)).any(|word| matches!(word, "constexpr" | "consteval"))
}

/// Whether a test framework's macro defines the function.
pub(super) fn is_test(text: &str, body: Node<'_>) -> bool {
    let name = words(head(text, body)).next_back().unwrap_or_default();
    !is_lambda(body) && is_macro(name) && (name.contains("TEST") || name.contains("SCENARIO"))
}

fn is_macro(name: &str) -> bool {
    name == "assert" || !name.contains(char::is_lowercase)
}

pub(super) fn function_name<'t>(text: &'t str, body: Node<'_>) -> &'t str {
    if is_lambda(body) {
        // As in `std::thread reader([&] { … })`.
        let outer = ancestors(body).skip(1).take_while(|outer| outer.kind() != "compound_statement");
        let variable = outer.filter(|outer| outer.kind() == "init_declarator").find_map(|outer| outer.child_by_field_name("declarator"));
        return variable.and_then(|name| words(&text[name.byte_range()]).next()).unwrap_or("lambda");
    }
    if is_test(text, body) { "test" } else { words(head(text, body)).next_back().unwrap_or("function") }
}

/// The unqualified name that a call expression calls.
pub(super) fn callee<'t>(text: &'t str, call: Node<'_>) -> Option<&'t str> {
    words(text[call.child_by_field_name("function")?.byte_range()].split('<').next()?).next_back()
}

pub(super) fn word(text: &str, node: Node<'_>) -> String {
    let own = || descendants(node).take_while(|inner| inner.kind() != "compound_statement");
    let called = own().filter_map(|inner| callee(text, inner)).find(|name| !is_macro(name));
    let named = || own().filter(|inner| inner.kind() == "identifier").map(|name| &text[name.byte_range()]).find(|name| !is_macro(name));
    identifier(called.or_else(named).or_else(|| words(&text[node.byte_range()]).next()).unwrap_or_default())
}

fn identifier(word: &str) -> String {
    let letters = word.trim_start_matches("pthread_").chars().filter(|letter| letter.is_ascii_alphanumeric() || *letter == '_');
    Some(letters.take(LONGEST_WORD).collect::<String>()).filter(|name| !name.is_empty()).unwrap_or_else(|| "step".to_owned())
}
