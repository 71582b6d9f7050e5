//! Whether code can be deleted without losing an effect. A call has one, unless it only makes a duration or a time.

use tree_sitter::Node;

use super::place::{callee, words};
use proposer::syntax::tree::descendants;

/// In lower case.
const PURE: [&str; 21] = [
    "count",
    "days",
    "duration",
    "duration_cast",
    "hours",
    "int",
    "long",
    "max",
    "microseconds",
    "milliseconds",
    "min",
    "minutes",
    "nanoseconds",
    "now",
    "seconds",
    "sizeof",
    "static_cast",
    "time_t",
    "timespec",
    "unsigned",
    "useconds_t",
];

fn is_pure(function: &str) -> bool {
    PURE.contains(&&*function.to_lowercase())
}

pub(super) fn has_effects(text: &str, code: Node<'_>) -> bool {
    descendants(code).any(|node| match node.kind() {
        "call_expression" => !callee(text, node).is_some_and(is_pure),
        kind => matches!(kind, "assignment_expression" | "update_expression" | "new_expression" | "co_await_expression"),
    })
}

/// The same for the body of a macro, which is not parsed.
pub(super) fn may_have_effects(code: &str) -> bool {
    let mut before_brackets = code.match_indices('(').map(|(at, _)| code[..at].trim_end());
    let calls = |before: &str| words(before).next_back().is_some_and(|name| before.ends_with(name) && !is_pure(name));
    ["++", "--", "="].iter().any(|operator| code.contains(operator)) || before_brackets.any(calls)
}
