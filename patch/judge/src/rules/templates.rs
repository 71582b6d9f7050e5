//! Applies the coverage rule to function templates that are never instantiated. They have no bitcode, so their syntax is checked instead.
//!
//! A patch is refused if such a template in an edited file mentions protected data, but neither its mutex nor a function that locks it. A
//! template that is called in its own file is exempt, since the caller may hold the mutex.

use std::collections::BTreeSet;

use predictor::ordered::Gather;
use tree_sitter::{Node, Parser};

use crate::compared::{Compared, Edit};
use crate::flow::pointer::Name;
use crate::flow::site::Site;
use crate::verdict::{Line, Refusal, Rule};

/// The first such template. `guarded` has the data that the patch puts under a mutex, each with that mutex.
pub(super) fn uncovered(compared: &Compared<'_>, edits: &[Edit<'_>], guarded: &BTreeSet<[&Name; 2]>) -> Option<Refusal> {
    let (version, code) = (&compared.after.version, &compared.after.version.code);
    let mut parser = Parser::new();
    parser.set_language(&tree_sitter_cpp::LANGUAGE.into()).expect("the grammar fits the parser");
    edits.iter().filter(|_| !guarded.is_empty()).find_map(|edit| {
        let tree = parser.parse(edit.new, None)?;
        let nodes = descendants(tree.root_node());
        let in_file = code.functions.iter().filter(|function| function.outline.file == edit.file);
        let emitted: BTreeSet<u32> = in_file.flat_map(|function| function.outline.lines.iter().copied()).gather();
        let is_unused = |template: &Template<'_>| {
            let lines = line(template.body.start_position())..=line(template.body.end_position());
            let is_call = |node: Node<'_>| is_own(node, template.name, edit.new) && !template.contains(node) && is_called(node);
            emitted.range(lines).next().is_none() && !nodes.iter().copied().any(is_call)
        };
        nodes.iter().filter_map(|&node| Template::of(node, edit.new)).filter(is_unused).find_map(|template| {
            guarded.iter().find_map(|&[data, mutex]| {
                let [told, mutex_told] = [data, mutex].map(|name| name.told(code));
                let used = template.use_of(data.record().map(last_part), last_part(&told))?;
                let takes = |site: &Site| site.acquires().is_some_and(|hold| compared.guards.name(&hold.mutex).as_ref() == Some(mutex));
                let takers = version.leading_to(takes);
                let mut locking = takers.iter().map(|&id| code.functions[id].outline.base.as_str()).chain([last_part(&mutex_told)]);
                let function = template.class.map_or_else(|| template.name.to_owned(), |class| format!("{class}::{}", template.name));
                let message =
                    format!("guards {told} with {mutex_told}, but the function template {function} still uses it without that mutex");
                let at = Line { file: edit.file.to_owned(), line: line(used.start_position()), function };
                (!locking.any(|name| template.mention(name).is_some())).then(|| Refusal::new(Rule::Coverage, message).at(vec![at]))
            })
        })
    })
}

/// The definition of a function that has template parameters of its own. Constructors are left out.
struct Template<'t> {
    text: &'t str,
    whole: Node<'t>,
    body: Node<'t>,
    name: &'t str,
    class: Option<&'t str>,
}

impl<'t> Template<'t> {
    fn of(whole: Node<'t>, text: &'t str) -> Option<Self> {
        let around = || std::iter::successors(whole.parent(), Node::parent);
        let body = whole.child_by_field_name("body").filter(|_| whole.kind() == "function_definition" && !whole.has_error())?;
        let signature =
            descendants(whole.child_by_field_name("declarator")?).into_iter().find(|own| own.kind() == "function_declarator")?;
        let (mut name, mut lists) = (signature.child_by_field_name("declarator")?, around().take_while(is_template).count());
        let mut class =
            around().find(|own| own.kind() == "field_declaration_list").and_then(|own| own.parent()?.child_by_field_name("name"));
        while let Some((scope, inner)) = name.child_by_field_name("scope").zip(name.child_by_field_name("name")) {
            // One list of parameters belongs to each class template in the name.
            lists = lists.saturating_sub((scope.kind() == "template_type").into());
            (class, name) = (Some(scope), inner);
        }
        let class = class.map(|class| &text[class.child_by_field_name("name").unwrap_or(class).byte_range()]);
        let name = &text[name.byte_range()];
        (lists > 0 && class != Some(name)).then_some(Self { text, whole, body, name, class })
    }

    fn contains(&self, node: Node<'_>) -> bool {
        self.whole.byte_range().contains(&node.start_byte())
    }

    fn mention(&self, name: &str) -> Option<Node<'t>> {
        descendants(self.body).into_iter().find(|&node| is_own(node, name, self.text))
    }

    /// Its first use of a member of this record, or else of a global. A variable of its own with that name may hide either.
    fn use_of(&self, record: Option<&str>, name: &str) -> Option<Node<'t>> {
        let declares = |node: Node<'_>| {
            let is_declarator =
                |parent: Node<'_>| parent.child_by_field_name("declarator") == Some(node) || parent.kind() == "reference_declarator";
            &self.text[node.byte_range()] == name && node.parent().is_some_and(is_declarator)
        };
        let is_visible = (record.is_none() || record == self.class) && !descendants(self.whole).into_iter().any(declares);
        self.mention(name).filter(|_| is_visible)
    }
}

/// Whether a node is this name, alone or as a member of `this`.
fn is_own(node: Node<'_>, name: &str, text: &str) -> bool {
    let is_of_this =
        || node.parent().and_then(|access| access.child_by_field_name("argument")).is_some_and(|object| object.kind() == "this");
    // To the grammar, `Guard hold(mutex)` declares a function with a parameter of the type `mutex`.
    &text[node.byte_range()] == name
        && (matches!(node.kind(), "identifier" | "type_identifier") || (node.kind() == "field_identifier" && is_of_this()))
}

fn is_called(name: Node<'_>) -> bool {
    let is_part = |node: &Node<'_>| matches!(node.kind(), "field_expression" | "template_function" | "qualified_identifier");
    std::iter::successors(name.parent(), Node::parent).find(|node| !is_part(node)).is_some_and(|node| node.kind() == "call_expression")
}

fn is_template(node: &Node<'_>) -> bool {
    node.kind() == "template_declaration"
}

/// A node and those in it, in the order of the text.
fn descendants(root: Node<'_>) -> Vec<Node<'_>> {
    let mut cursor = root.walk();
    (0..root.descendant_count())
        .map(|index| {
            cursor.goto_descendant(index);
            cursor.node()
        })
        .collect()
}

fn line(point: tree_sitter::Point) -> u32 {
    u32::try_from(point.row + 1).unwrap_or(u32::MAX)
}

fn last_part(name: &str) -> &str {
    name.rsplit("::").next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The function templates of a text that use the member `Q::items`.
    fn users(text: &str) -> Vec<&str> {
        let mut parser = Parser::new();
        parser.set_language(&tree_sitter_cpp::LANGUAGE.into()).unwrap();
        let tree = parser.parse(text, None).unwrap();
        let templates = descendants(tree.root_node()).into_iter().filter_map(|node| Template::of(node, text));
        let users = templates.filter(|template| template.use_of(Some("Q"), "items").is_some());
        users.map(|template| &text[text.find(template.name).unwrap()..][..template.name.len()]).collect()
    }

    #[test]
    fn a_use_is_of_the_own_object_in_a_function_with_template_parameters() {
        for (text, expected) in [
            ("struct Q { template <class F> void put(F f) { items.add(f); } };", &["put"][..]),
            ("template <class T> struct Q { template <class F> auto &put(F f) { return this->items; } };", &["put"]),
            ("template <class T> template <class F> void Q<T>::put(F f) { items.add(f); }", &["put"]),
            ("template <class F> void Q::put(F f) { items.add(f); }", &["put"]),
            ("template <class F> void Q::put(F f) { View all(items); }", &["put"]),
            ("template <class T> void Q<T>::put(T f) { items.add(f); }", &[]),
            ("template <class T> struct Q { void put(T f) { items.add(f); } };", &[]),
            ("struct Q { template <class F> Q(F f) { items.add(f); } };", &[]),
            ("struct Q { template <class F> void put(F &items) { items.add(1); } };", &[]),
            ("struct Q { template <class F> void put(F f) { f.items.add(1); } };", &[]),
            ("struct R { template <class F> void put(F f) { items.add(f); } };", &[]),
        ] {
            assert_eq!(users(text), expected, "{text}");
        }
    }
}
