//! A file as tree-sitter parses it.

use tree_sitter::{Node, Parser, Tree};

pub(crate) const LOOPS: [&str; 4] = ["while_statement", "do_statement", "for_statement", "for_range_loop"];

/// A parsed file.
pub struct Syntax {
    tree: Tree,
    line_starts: Vec<usize>,
}

impl Syntax {
    /// A header may be C or C++, so the grammar is the one that fits best.
    #[must_use]
    pub fn of(text: &str) -> Self {
        let plain = with_stand_ins(text);
        let [cpp, c] = [tree_sitter_cpp::LANGUAGE, tree_sitter_c::LANGUAGE].map(|language| {
            let mut parser = Parser::new();
            parser.set_language(&language.into()).expect("the grammar fits the parser");
            parser.parse(&plain, None).expect("nothing cancels the parser")
        });
        let line_starts = [0].into_iter().chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        Self { tree: std::cmp::min_by_key(cpp, c, |tree| errors(tree.root_node())), line_starts }
    }

    /// The translation unit.
    #[must_use]
    pub fn root(&self) -> Node<'_> {
        self.tree.root_node()
    }

    /// The offset of a line and a column, both counted from 1.
    #[must_use]
    pub fn offset(&self, line: u32, column: u32) -> Option<usize> {
        Some(self.line_starts.get(line.checked_sub(1)? as usize)? + column.checked_sub(1)? as usize)
    }
}

/// Neither grammar knows `_Atomic(type)`; a name of the same length stands in for it. `->` stands in for `->*`.
fn with_stand_ins(text: &str) -> Vec<u8> {
    let mut plain = text.as_bytes().to_vec();
    for (start, _) in text.match_indices("_Atomic(") {
        plain[start..][..=text[start..].find(')').unwrap_or(0)].fill(b'_');
    }
    for (start, _) in text.match_indices("->*") {
        plain[start + 2] = b' ';
    }
    plain
}

/// The bytes that did not parse.
fn errors(node: Node<'_>) -> usize {
    if node.is_error() {
        node.byte_range().len()
    } else {
        children(node).into_iter().filter(Node::has_error).map(|child| 1 + errors(child)).sum()
    }
}

/// Whether a node is what an `if`, `else` or loop controls, or a label stands before.
#[must_use]
pub fn is_body(node: &Node<'_>) -> bool {
    node.parent().is_some_and(|parent| match parent.kind() {
        "else_clause" | "labeled_statement" => node.kind().ends_with("_statement"),
        "if_statement" => parent.child_by_field_name("consequence") == Some(*node),
        kind => LOOPS.contains(&kind) && parent.child_by_field_name("body") == Some(*node),
    })
}

/// The named children of a node, without comments.
#[must_use]
pub fn children(node: Node<'_>) -> Vec<Node<'_>> {
    node.named_children(&mut node.walk()).filter(|child| child.kind() != "comment").collect()
}

/// A node and those around it, innermost first.
pub fn ancestors(node: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    std::iter::successors(Some(node), Node::parent)
}

/// A node and those in it, in the order of the text.
pub fn descendants(node: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    descendants_through(node, |_| true)
}

/// The same without the inside of the nodes that are not to be entered.
pub(crate) fn descendants_through<'a>(node: Node<'a>, enters: impl Fn(Node<'a>) -> bool) -> impl Iterator<Item = Node<'a>> {
    let mut stack = vec![node];
    std::iter::from_fn(move || {
        let next = stack.pop()?;
        if enters(next) {
            stack.extend(children(next).into_iter().rev());
        }
        Some(next)
    })
}
