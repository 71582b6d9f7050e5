//! Finds declarations that become unused when sleeps are deleted, such as a delay variable or a wrapper. They would fail `-Wall -Werror`.
//!
//! Names are matched by their spelling within the scope of a declaration, so a namesake there counts as a use.

use std::collections::BTreeSet;
use std::ops::Range;

use tree_sitter::Node;

use super::effects::has_effects;
use super::place::words;
use proposer::syntax::preprocessed::has_word;
use proposer::syntax::tree::{ancestors, children, descendants};

/// Where declarations may be deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// In functions only: other files may use what a header declares.
    Functions,
    /// Also macros, and what is private to the file.
    File,
}

#[derive(Default)]
pub(super) struct Unused {
    /// Declarations, and assignments to what they declare.
    pub(super) deleted: Vec<Range<usize>>,
    /// Names whose declarations must stay, such as parameters, each with the index of a sleep in their scope.
    pub(super) kept: BTreeSet<(usize, String)>,
}

/// What is unused once the statements `sleeps` are deleted.
pub(super) fn after(text: &str, root: Node<'_>, sleeps: &[Range<usize>], reach: Reach) -> Unused {
    let (mut unused, mut gone) = (Unused::default(), sleeps.to_vec());
    let node = |bytes: &Range<usize>| root.descendant_for_byte_range(bytes.start, bytes.end);
    let mut todo: Vec<(usize, Node<'_>)> = sleeps.iter().enumerate().filter_map(|(sleep, bytes)| Some((sleep, node(bytes)?))).collect();
    while let Some((sleep, code)) = todo.pop() {
        for name in words(&text[code.byte_range()]).collect::<BTreeSet<_>>() {
            let Some((scope, declarations)) = resolve(text, code, name) else { continue };
            let is_within = |all: &[Range<usize>], node: Node<'_>| all.iter().any(|bytes| bytes.contains(&node.start_byte()));
            let own: Vec<_> = declarations.iter().map(Node::byte_range).collect();
            let uses: Vec<_> =
                descendants(scope).filter(|&one| mentions(text, one, name) && !is_within(&gone, one) && !is_within(&own, one)).collect();
            if is_within(&gone, declarations[0]) || !uses.iter().all(|&one| is_capture(one) || assignment(one).is_some()) {
                continue;
            }
            let assignments: Vec<_> = uses.iter().filter_map(|&one| assignment(one)).filter(|&one| is_plain(text, one)).collect();
            let is_local = ancestors(scope).any(|outer| matches!(outer.kind(), "function_definition" | "compound_statement"));
            if assignments.len() == uses.len()
                && (is_local || reach == Reach::File)
                && declarations.iter().all(|&one| (is_local || is_private(text, one)) && is_deletable(text, one))
            {
                for dead in declarations.into_iter().chain(assignments) {
                    gone.push(dead.byte_range());
                    unused.deleted.push(with_comments(text, dead));
                    todo.push((sleep, dead));
                }
            } else if scope.byte_range().contains(&sleeps[sleep].start)
                && declarations.iter().all(|&one| one.kind() != "preproc_function_def" && (is_local || is_private(text, one)))
                && !declarations.iter().any(|&one| is_function(one))
            {
                unused.kept.insert((sleep, name.to_owned()));
            }
        }
    }
    unused
}

/// The innermost scope around some code that declares a name, and the declarations there.
fn resolve<'n>(text: &str, code: Node<'n>, name: &str) -> Option<(Node<'n>, Vec<Node<'n>>)> {
    ancestors(code).skip(1).find_map(|scope| {
        let members: Vec<_> = match scope.kind() {
            "function_definition" | "lambda_expression" => descendants(scope.child_by_field_name("declarator")?).skip(1).collect(),
            "field_declaration_list" => return None,
            _ => children(scope).into_iter().flat_map(in_unnamed_namespace).collect(),
        };
        let found: Vec<_> = members.into_iter().filter(|&one| declared(one).any(|own| &text[own.byte_range()] == name)).collect();
        // What a namespace or a conditional declares is also used outside it.
        let is_open =
            |outer: &Node<'_>| matches!(outer.kind(), "declaration_list" | "namespace_definition") || outer.kind().starts_with("preproc_");
        Some((ancestors(scope).find(|outer| !is_open(outer))?, found)).filter(|(_, found)| !found.is_empty())
    })
}

fn in_unnamed_namespace(node: Node<'_>) -> Vec<Node<'_>> {
    node.child_by_field_name("body").filter(|_| is_unnamed_namespace(node)).map_or_else(|| vec![node], children)
}

fn is_unnamed_namespace(node: Node<'_>) -> bool {
    node.kind() == "namespace_definition" && node.child_by_field_name("name").is_none()
}

/// The names that a node declares.
fn declared(node: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    let field = match node.kind() {
        "preproc_function_def" => "name",
        "declaration" | "function_definition" | "parameter_declaration" | "optional_parameter_declaration" => "declarator",
        _ => "",
    };
    let declarators: Vec<_> = node.children_by_field_name(field, &mut node.walk()).collect();
    declarators.into_iter().filter_map(|declarator| descendants(declarator).find(|inner| inner.kind() == "identifier"))
}

fn is_function(declaration: Node<'_>) -> bool {
    declaration
        .child_by_field_name("declarator")
        .is_some_and(|one| descendants(one).take(2).any(|inner| inner.kind() == "function_declarator"))
}

fn mentions(text: &str, node: Node<'_>, name: &str) -> bool {
    matches!(node.kind(), "identifier" | "type_identifier" | "preproc_arg") && has_word(&text[node.byte_range()], name)
}

fn is_capture(name: Node<'_>) -> bool {
    name.parent().is_some_and(|parent| parent.kind() == "lambda_capture_specifier")
}

/// The statement `name = …;` or `name.field = …;` that a name begins.
fn assignment(name: Node<'_>) -> Option<Node<'_>> {
    let is_field = |outer: &Node<'_>| outer.kind() == "field_expression" && outer.child(1).is_some_and(|dot| dot.kind() == ".");
    let assigned = ancestors(name).skip(1).find(|outer| !is_field(outer))?;
    let is_target = assigned.kind() == "assignment_expression" && assigned.start_byte() == name.start_byte();
    assigned.parent().filter(|statement| is_target && statement.kind() == "expression_statement")
}

/// Whether an assignment stands in a block and does nothing else.
fn is_plain(text: &str, statement: Node<'_>) -> bool {
    statement.parent().is_some_and(|block| block.kind() == "compound_statement")
        && statement
            .named_child(0)
            .and_then(|assigned| assigned.child_by_field_name("right"))
            .is_some_and(|value| !has_effects(text, value))
}

fn is_private(text: &str, declaration: Node<'_>) -> bool {
    let is_static = |part: &Node<'_>| matches!(&text[part.byte_range()], "static" | "constexpr");
    declaration.kind() == "preproc_function_def"
        || children(declaration).iter().any(is_static)
        || ancestors(declaration).any(is_unnamed_namespace)
}

/// A variable of a class may have a constructor or destructor with effects, so only numbers and times are deleted.
fn is_deletable(text: &str, declaration: Node<'_>) -> bool {
    let is_time =
        |ty: Node<'_>| words(&text[ty.byte_range()]).any(|word| matches!(word, "auto" | "chrono" | "timespec") || word.ends_with("_t"));
    let is_simple = |ty: Node<'_>| matches!(ty.kind(), "primitive_type" | "sized_type_specifier") || is_time(ty);
    match declaration.kind() {
        "preproc_function_def" | "function_definition" => true,
        "declaration" => {
            declaration.parent().is_some_and(|parent| parent.kind() != "for_statement" && !parent.kind().ends_with("_clause"))
                && declared(declaration).count() == 1
                && declaration.child_by_field_name("type").is_some_and(is_simple)
                && !has_effects(text, declaration)
        }
        _ => false,
    }
}

/// A declaration with the comment behind it and, for a function or macro, those on the lines right above.
fn with_comments(text: &str, dead: Node<'_>) -> Range<usize> {
    let starts_line = |node: &Node<'_>| text[..node.start_byte()].trim_end_matches([' ', '\t']).ends_with('\n');
    let above = |below: &Node<'_>| below.prev_sibling().is_some_and(|one| one.end_position().row + 1 == below.start_position().row);
    let comments = std::iter::successors(Some(dead), |below| {
        below.prev_sibling().filter(|one| one.kind() == "comment" && above(below) && starts_line(one))
    });
    let is_definition = matches!(dead.kind(), "function_definition" | "preproc_function_def");
    let first = comments.last().filter(|_| is_definition).unwrap_or(dead);
    let last = dead.next_sibling().filter(|next| next.kind() == "comment" && !starts_line(next)).unwrap_or(dead);
    first.start_byte()..last.end_byte()
}
