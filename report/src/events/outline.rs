//! The points of a test's source at which a thread's progress can be observed, and its sleeps.

use std::collections::BTreeSet;

use tree_sitter::Node;

use super::effects::{has_effects, may_have_effects};
use super::place::{Place, Shape, callee, function_body, function_name, is_constexpr, is_test, word};
use proposer::syntax::tree::{ancestors, children, descendants};

/// Functions that only sleep, in lower case and without underscores.
const SLEEPS: [&str; 15] = [
    "clocknanosleep",
    "gusleep",
    "millisleep",
    "msleep",
    "nanosleep",
    "sleep",
    "sleepfor",
    "sleepformicroseconds",
    "sleepformilliseconds",
    "sleepmilliseconds",
    "sleepms",
    "sleepuntil",
    "thrdsleep",
    "usleep",
    "uvsleep",
];

/// A place that threads pass.
#[derive(Clone, Debug)]
pub struct Point {
    /// Where it is.
    pub place: Place,
    /// What it is.
    pub role: Role,
    /// A name for an event there, not yet unique.
    pub name: String,
}

/// What a point is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The start of a test that a framework runs.
    Test,
    /// The start of another function, or of a lambda.
    Function,
    /// The start of a statement, or the end of a block.
    Step,
    /// The start of a sleep. The next point is its end.
    Sleep,
    /// The end of a sleep.
    Wake,
    /// A sleep that is all that a loop does. Threads are not observed there, since they pass it any number of times.
    Poll,
    /// A sleep that cannot be deleted, because its result is used or its arguments have side effects.
    Entangled,
}

struct Outline<'t> {
    text: &'t str,
    /// Names of sleeping functions besides [`SLEEPS`].
    sleeps: &'t [String],
    /// The file's own functions and macros that only sleep, so far.
    wrappers: BTreeSet<&'t str>,
}

/// The points of a file. `sleeps` names more functions that only sleep.
pub(super) fn points(text: &str, root: Node<'_>, sleeps: &[String]) -> Vec<Point> {
    let mut outline = Outline { text, sleeps, wrappers: BTreeSet::new() };
    let mut points = Vec::new();
    for node in descendants(root) {
        if let Some(name) = outline.sleep_wrapper(node) {
            outline.wrappers.insert(name);
        }
        let is_candidate =
            matches!(node.kind(), "declaration" | "for_range_loop" | "call_expression") || node.kind().ends_with("_statement");
        let is_open = |body: &Node<'_>| !is_constexpr(text, *body) && !outline.is_sleep_name(function_name(text, *body));
        if is_candidate && let Some(body) = function_body(node).filter(is_open) {
            points.extend(outline.points_at(node, body));
        }
    }
    points
}

/// The statement before or after one, as `step` says.
fn neighbor<'n>(node: Node<'n>, step: fn(&Node<'n>) -> Option<Node<'n>>) -> Option<Node<'n>> {
    std::iter::successors(step(&node), step).find(|other| other.kind() != "comment")
}

impl<'t> Outline<'t> {
    fn is_sleep_name(&self, name: &str) -> bool {
        self.sleeps.iter().any(|known| known == name)
            || self.wrappers.contains(name)
            || SLEEPS.contains(&&*name.replace('_', "").to_lowercase())
    }

    /// `device.sleep()` is something else, and so is `latch.Wait()` in a file with a wrapper `Wait`.
    fn is_sleep_call(&self, node: Node<'_>) -> bool {
        let is_method = || node.child_by_field_name("function").is_some_and(|function| function.kind() == "field_expression");
        let is_ambiguous = |name: &str| name.eq_ignore_ascii_case("sleep") || self.wrappers.contains(name);
        callee(self.text, node).is_some_and(|name| self.is_sleep_name(name) && !(is_ambiguous(name) && is_method()))
    }

    /// Whether a statement does nothing but sleep.
    fn is_sleep(&self, statement: Node<'_>) -> bool {
        let expression = statement.named_child(0).filter(|_| statement.kind() == "expression_statement");
        let call = expression.map(|outer| outer.child_by_field_name("value").unwrap_or(outer));
        call.is_some_and(|call| self.is_sleep_call(call) && !children(call).into_iter().any(|part| has_effects(self.text, part)))
    }

    /// The name of the function or macro that a node defines, if it only sleeps and cannot be a thread or a task.
    fn sleep_wrapper(&self, node: Node<'_>) -> Option<&'t str> {
        let field = |name| node.child_by_field_name(name).map(|child| &self.text[child.byte_range()]);
        if node.kind() == "preproc_function_def" {
            let (called, rest) = field("value")?.split_once('(')?;
            let only_sleeps = self.is_sleep_name(called.rsplit(':').next().unwrap_or(called).trim()) && !rest.contains(';');
            return field("name").filter(|_| only_sleeps && !may_have_effects(rest));
        }
        let body = node.child_by_field_name("body").filter(|_| node.kind() == "function_definition" && field("type") == Some("void"))?;
        let statements = children(body);
        let (&last, before) = statements.split_last()?;
        let prepares = |statement: &Node<'_>| {
            let value = statement.named_child(0).and_then(|assignment| assignment.child_by_field_name("right")).unwrap_or(*statement);
            ["timespec", ".tv_sec", ".tv_nsec"].iter().any(|part| self.text[statement.byte_range()].contains(part))
                && !has_effects(self.text, value)
        };
        (self.is_sleep(last) && before.iter().all(prepares) && !field("declarator")?.contains('*')).then(|| function_name(self.text, body))
    }

    /// Whether a node is in the body of a loop that only waits.
    fn is_polling(&self, node: Node<'_>) -> bool {
        let yields =
            |statement: Node<'_>| self.text[statement.byte_range()].ends_with("yield();") && statement.kind() == "expression_statement";
        let is_idle = |statement: Node<'_>| self.is_sleep(statement) || yields(statement) || &self.text[statement.byte_range()] == ";";
        let only_waits = |body: Node<'_>| is_idle(body) || (body.kind() == "compound_statement" && children(body).into_iter().all(is_idle));
        let loops =
            ancestors(node).skip(1).take(2).filter(|outer| matches!(outer.kind(), "while_statement" | "do_statement" | "for_statement"));
        loops.filter_map(|outer| outer.child_by_field_name("body")).any(only_waits)
    }

    fn point(&self, place: Place, role: Role, relation: &str, other: Option<Node<'_>>) -> Point {
        let name = other.map_or_else(
            || if relation == "after" { "ready" } else { "resume" }.to_owned(),
            |other| format!("{relation}_{}", word(self.text, other)),
        );
        Point { name: format!("{}.{name}", place.function), place, role }
    }

    fn points_at(&self, node: Node<'_>, body: Node<'_>) -> Vec<Point> {
        let unobserved = |role| vec![self.point(Place::of(self.text, node, Shape::Operand), role, "before", None)];
        match node.kind() {
            "call_expression" if !self.is_sleep_call(node) || ancestors(node).take(3).any(|outer| self.is_sleep(outer)) => Vec::new(),
            "call_expression" => unobserved(Role::Entangled),
            _ if self.is_polling(node) && self.is_sleep(node) => unobserved(Role::Poll),
            _ if self.is_polling(node) => Vec::new(),
            "compound_statement" => self.points_of_block(node, body),
            _ => Place::before(self.text, node).map_or_else(Vec::new, |place| self.points_of_statement(node, place)),
        }
    }

    /// The end of a sleep stands for the point after it.
    fn points_of_statement(&self, node: Node<'_>, place: Place) -> Vec<Point> {
        let previous = neighbor(node, Node::prev_named_sibling);
        if self.is_sleep(node) {
            let next = neighbor(node, Node::next_named_sibling);
            vec![self.point(place.clone(), Role::Sleep, "after", previous), self.point(place, Role::Wake, "before", next)]
        } else if previous.is_some_and(|previous| self.is_sleep(previous)) {
            Vec::new()
        } else {
            vec![self.point(place, Role::Step, "before", Some(node))]
        }
    }

    fn points_of_block(&self, block: Node<'_>, body: Node<'_>) -> Vec<Point> {
        let mut points = Vec::new();
        if block == body {
            let role = if is_test(self.text, body) { Role::Test } else { Role::Function };
            points.push(self.point(Place::of(self.text, block, Shape::BlockStart), role, "after", None));
        }
        let has_value = block.parent().is_some_and(|parent| parent.kind() == "parenthesized_expression");
        let is_closed =
            |last: &Node<'_>| self.text[last.byte_range()].ends_with([';', '}']) && self.text[block.byte_range()].ends_with('}');
        if let Some(last) = children(block).pop().filter(|last| !has_value && !self.is_sleep(*last) && is_closed(last)) {
            points.push(self.point(Place::of(self.text, block, Shape::BlockEnd), Role::Step, "after", Some(last)));
        }
        points
    }
}
