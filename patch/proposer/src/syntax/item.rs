//! A node of a syntax tree together with its file, and what it means as an expression or a function.

use std::ops::Range;

use tree_sitter::Node;

use super::file::{File, Sources};
use super::tree::{ancestors, children, descendants_through, is_body};
use crate::facts::Location;

const FUNCTIONS: [&str; 2] = ["function_definition", "lambda_expression"];
pub(crate) const CLASSES: [&str; 2] = ["class_specifier", "struct_specifier"];

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Item<'a> {
    pub(crate) file: &'a File,
    node: Node<'a>,
}

impl<'a> Item<'a> {
    pub(crate) fn root(file: &'a File) -> Self {
        Self { file, node: file.syntax().root() }
    }

    /// The smallest item that has some bytes.
    pub(crate) fn around(file: &'a File, bytes: &Range<usize>) -> Option<Self> {
        Some(Self { file, node: file.syntax().root().descendant_for_byte_range(bytes.start, bytes.end)? })
    }

    /// The tokens of a file that are this word.
    pub(crate) fn uses(file: &'a File, word: &str) -> Vec<Self> {
        file.offsets(word).iter().filter_map(|&at| Self::around(file, &(at..at + word.len()))).filter(|item| item.text() == word).collect()
    }

    /// Those of all files. A file is parsed when the search comes to it.
    pub(crate) fn all_uses(sources: &'a Sources, word: &str) -> impl Iterator<Item = Self> {
        sources.with_word(word).into_iter().flat_map(move |file| Self::uses(file, word))
    }

    /// The token at one of the compiler's offsets.
    pub(crate) fn on_disk(file: &'a File, offset: usize) -> Option<Self> {
        let at = file.in_text(offset);
        Self::around(file, &(at..at + 1))
    }

    fn to(self, node: Node<'a>) -> Self {
        Self { node, ..self }
    }

    pub(crate) fn kind(self) -> &'a str {
        self.node.kind()
    }

    pub(crate) fn is(self, kind: &str) -> bool {
        self.kind() == kind
    }

    pub(crate) fn bytes(self) -> Range<usize> {
        self.node.byte_range()
    }

    pub(crate) fn start(self) -> usize {
        self.node.start_byte()
    }

    pub(crate) fn end(self) -> usize {
        self.node.end_byte()
    }

    pub(crate) fn text(self) -> &'a str {
        &self.file.text[self.bytes()]
    }

    pub(crate) fn has_error(self) -> bool {
        self.node.is_error() || self.node.has_error()
    }

    pub(crate) fn contains(self, other: Self) -> bool {
        self.file == other.file && self.start() <= other.start() && other.end() <= self.end()
    }

    pub(crate) fn field(self, name: &str) -> Option<Self> {
        Some(self.to(self.node.child_by_field_name(name)?))
    }

    pub(crate) fn fields(self, name: &str) -> Vec<Self> {
        self.node.children_by_field_name(name, &mut self.node.walk()).map(|node| self.to(node)).collect()
    }

    pub(crate) fn parent(self) -> Option<Self> {
        Some(self.to(self.node.parent()?))
    }

    /// Itself first.
    pub(crate) fn ancestors(self) -> impl Iterator<Item = Self> {
        ancestors(self.node).map(move |node| self.to(node))
    }

    pub(crate) fn children(self) -> Vec<Self> {
        children(self.node).into_iter().map(|node| self.to(node)).collect()
    }

    pub(crate) fn child(self) -> Option<Self> {
        self.children().first().copied()
    }

    /// Itself and all below it in the order of the text, but for the inside of lambdas.
    pub(crate) fn descendants(self) -> Vec<Self> {
        descendants_through(self.node, |node| node == self.node || node.kind() != "lambda_expression").map(|node| self.to(node)).collect()
    }

    /// The statements of a block, or else itself.
    pub(crate) fn unbraced(self) -> Vec<Self> {
        if self.is("compound_statement") { self.children() } else { vec![self] }
    }

    /// The later children of its parent.
    pub(crate) fn following(self) -> Vec<Self> {
        self.parent().into_iter().flat_map(Self::children).filter(|other| other.start() >= self.end()).collect()
    }

    pub(crate) fn previous(self) -> Option<Self> {
        self.parent()?.children().into_iter().rfind(|other| other.end() <= self.start())
    }

    /// The earlier children of its parent, the nearest first.
    pub(crate) fn preceding(self) -> impl Iterator<Item = Self> {
        std::iter::successors(self.previous(), |item| item.previous())
    }

    /// The innermost item of a kind around it, or itself.
    pub(crate) fn enclosing(self, kind: &str) -> Option<Self> {
        self.ancestors().find(|item| item.is(kind))
    }

    /// Whether one of its children is this keyword.
    pub(crate) fn has_specifier(self, word: &str) -> bool {
        self.children().iter().any(|part| part.text() == word)
    }

    /// Whether it is what an `if`, `else` or loop controls, or a label stands before.
    pub(crate) fn is_body(self) -> bool {
        is_body(&self.node)
    }

    /// Whether it stands directly in a block.
    pub(crate) fn is_statement(self) -> bool {
        self.parent().is_some_and(|parent| parent.is("compound_statement"))
    }

    /// The innermost statement around it that stands directly in a block.
    pub(crate) fn statement(self) -> Option<Self> {
        self.ancestors().find(|item| item.is_statement())
    }

    /// Whether the function around it is a const method.
    pub(crate) fn is_const(self) -> bool {
        self.definition().and_then(Self::signature).is_some_and(|own| own.has_specifier("const"))
    }

    /// Of a member of a class; anything else is public.
    pub(crate) fn is_public(self) -> bool {
        let label = self.preceding().find(|item| item.is("access_specifier"));
        let is_in_class = self.parent().and_then(Self::parent).is_some_and(|owner| owner.is("class_specifier"));
        label.map_or(!is_in_class, |label| label.text().starts_with("public"))
    }

    /// The innermost function or lambda around it.
    pub(crate) fn function(self) -> Option<Self> {
        self.ancestors().find(|item| FUNCTIONS.contains(&item.kind()))
    }

    /// The innermost function around it that has a name.
    pub(crate) fn definition(self) -> Option<Self> {
        self.enclosing("function_definition")
    }

    /// Of a function's definition or declaration: its name with its parameters.
    pub(crate) fn signature(self) -> Option<Self> {
        self.field("declarator")?.descendants().into_iter().find(|item| item.is("function_declarator"))
    }

    /// The name of the function around it, without scopes.
    pub(crate) fn function_name(self) -> Option<Self> {
        Some(self.definition()?.signature()?.field("declarator")?.unqualified())
    }

    /// The class of the method around it. For a function outside a class, a namespace in its name counts as one.
    pub(crate) fn class(self) -> Option<&'a str> {
        let definition = self.definition()?;
        let name = definition.signature()?.field("declarator")?.unqualified();
        match name.parent().filter(|parent| parent.is("qualified_identifier")) {
            Some(qualified) => Some(qualified.field("scope")?.unqualified().text()),
            None => definition.ancestors().find(|item| CLASSES.contains(&item.kind()))?.class_name(),
        }
    }

    /// Of a class or struct: its tag, or else the name that a `typedef` gives it.
    pub(crate) fn class_name(self) -> Option<&'a str> {
        let alias = || self.parent().filter(|parent| parent.is("type_definition"))?.field("declarator");
        Some(self.field("name").or_else(alias)?.unqualified().text())
    }

    /// A name without its scopes and template arguments.
    pub(crate) fn unqualified(self) -> Self {
        self.field("name").map_or(self, Self::unqualified)
    }

    /// An expression without parentheses, casts, `&`, `*` and subscripts.
    pub(crate) fn bare(self) -> Self {
        let inner = match self.kind() {
            "parenthesized_expression" => self.child(),
            "pointer_expression" | "subscript_expression" => self.field("argument"),
            "cast_expression" | "condition_clause" => self.field("value"),
            _ => None,
        };
        inner.map_or(self, Self::bare)
    }

    /// Of a variable or a field: its last name.
    pub(crate) fn name(self) -> &'a str {
        self.field("field").unwrap_or(self).unqualified().text()
    }

    /// Of a name, or of the function of a call: the declaration that the compiler resolves it to, if that is the project's.
    pub(crate) fn reference(self) -> Option<&'a Location> {
        self.file.facts().references.get(&self.file.on_disk(self.field("field").unwrap_or(self).unqualified().start()))
    }

    /// Of a call: the name of its function, unless the project declares that. So the result can be compared with standard names.
    pub(crate) fn library_call(self) -> Option<&'a str> {
        let called = self.field("function").filter(|_| self.is("call_expression"))?;
        (called.reference().is_none() && self.file.macros.body(called.name()).is_none()).then(|| called.name())
    }

    /// For the last name of a variable or field: the whole expression, with its object or scopes.
    pub(crate) fn expression(self) -> Self {
        let is_named = |outer: &Self| outer.field("field").or(outer.field("name")) == Some(self) && !outer.kind().ends_with("_specifier");
        self.parent().filter(is_named).map_or(self, |outer| if outer.is("qualified_identifier") { outer.expression() } else { outer })
    }

    /// Whether an expression, or a part of its value, is assigned to or stepped.
    pub(crate) fn is_assigned(self) -> bool {
        self.parent().is_some_and(|outer| match outer.kind() {
            "assignment_expression" => outer.field("left") == Some(self),
            "update_expression" => true,
            "parenthesized_expression" => outer.is_assigned(),
            "subscript_expression" => outer.field("argument") == Some(self) && outer.is_assigned(),
            "field_expression" => outer.field("operator").is_some_and(|own| own.text() == ".") && outer.is_assigned(),
            _ => false,
        })
    }

    /// For the token at which debug information places an access or a library call: the variable or field that it is about.
    pub(crate) fn accessed(self) -> Option<Self> {
        let parent = self.parent()?;
        let whole = if self.node.is_named() && !self.is("field_identifier") { self } else { parent };
        let scoped = whole.ancestors().skip(1).take_while(|outer| outer.is("qualified_identifier")).last();
        let whole = scoped.filter(|_| self.is("namespace_identifier")).unwrap_or(whole);
        let called = whole.parent().filter(|call| call.is("call_expression") && call.field("function") == Some(whole));
        let operand = match (called, whole.kind()) {
            (Some(_), "field_expression") | (None, "update_expression" | "unary_expression") => whole.field("argument")?,
            (Some(call), _) => call.field("arguments")?.child()?,
            (None, "assignment_expression" | "binary_expression") => whole.field("left")?,
            (None, "subscript_argument_list") => whole.parent()?,
            _ => whole,
        };
        Some(operand.bare()).filter(|operand| matches!(operand.kind(), "identifier" | "field_expression" | "qualified_identifier"))
    }
}
