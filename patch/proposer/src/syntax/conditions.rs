//! What the tests of a function say: which expressions it tests, and which are known to be true or false at a statement.

use super::item::Item;
use super::preprocessed::Macros;
use super::run::Run;

/// The ways to write what a pointer or a flag is compared with.
const NOTHING: [&str; 5] = ["NULL", "nullptr", "0", "false", "std::nullopt"];

const EXPECT: &str = "__builtin_expect";
/// A macro with one of these goes on only if its argument holds.
const LEAVING: [&str; 6] = ["return", "goto", "throw", "assert", "abort", "exit"];

/// An expression and its truth: `p == NULL` is `p`, false.
pub(crate) type Fact<'a> = (Item<'a>, bool);

/// The text by which expressions are compared.
pub(crate) fn spelling(text: &str) -> String {
    text.split_whitespace().collect::<String>().trim_start_matches("this->").to_owned()
}

/// A test without what only wraps or negates it.
pub(crate) fn plain(test: Item<'_>, truth: bool) -> Fact<'_> {
    let operator = test.field("operator").map_or("", Item::text);
    let compared = || {
        let (left, right) = (test.field("left")?, test.field("right")?);
        [(left, right), (right, left)]
            .into_iter()
            .find(|(_, other)| NOTHING.contains(&test.file.macros.body(other.text()).unwrap_or(other.text())))
            .map(|(own, _)| own)
    };
    let inner = match (test.kind(), test.field("function")) {
        ("parenthesized_expression", _) => test.child().zip(Some(truth)),
        ("condition_clause", _) => test.field("value").zip(Some(truth)),
        ("unary_expression", _) if matches!(operator, "!" | "not") => test.field("argument").zip(Some(!truth)),
        ("binary_expression", _) if matches!(operator, "==" | "!=") => compared().zip(Some(truth == (operator == "!="))),
        (_, Some(called)) if matches!(test.library_call(), Some("has_value" | "get")) => called.field("argument").zip(Some(truth)),
        (_, Some(called)) if called.text() == EXPECT || test.file.macros.leads_to(called.text(), &[EXPECT]) => {
            test.field("arguments").and_then(Item::child).zip(Some(truth))
        }
        _ => None,
    };
    inner.map_or((test, truth), |(inner, truth)| plain(inner, truth))
}

/// The two sides of `&&` or `||`, and whether it is `&&`.
pub(crate) fn joined(test: Item<'_>) -> Option<([Item<'_>; 2], bool)> {
    let operator = test.field("operator").map(Item::text).filter(|own| matches!(*own, "&&" | "||" | "and" | "or"))?;
    Some(([test.field("left")?, test.field("right")?], matches!(operator, "&&" | "and")))
}

/// What follows if a test has this truth.
pub(crate) fn implied(test: Item<'_>, truth: bool) -> Vec<Fact<'_>> {
    let (test, truth) = plain(test, truth);
    match joined(test) {
        Some((sides, is_and)) if is_and == truth => sides.into_iter().flat_map(|side| implied(side, truth)).collect(),
        _ => vec![(test, truth)],
    }
}

/// The arguments of a statement's macro, if that asserts or may leave the function.
fn checked<'a>(macros: &Macros, statement: Item<'a>) -> Vec<Item<'a>> {
    let checks = |call: &Item<'a>| {
        call.field("function").is_some_and(|called| called.text() == "assert" || macros.leads_to(called.text(), &LEAVING))
    };
    let call = statement.child().filter(|_| statement.is("expression_statement")).filter(checks);
    call.and_then(|call| call.field("arguments")).map_or_else(Vec::new, Item::children)
}

/// The expressions that a function tests.
pub(crate) fn tested<'a>(macros: &Macros, function: Item<'a>) -> Vec<Item<'a>> {
    let tests = |item: Item<'a>| {
        let sides = joined(item).into_iter().flat_map(|(sides, _)| sides);
        sides.chain(item.field("condition")).chain(checked(macros, item))
    };
    function.descendants().into_iter().flat_map(tests).map(|test| plain(test, true).0).collect()
}

/// What the tests around an item and the early exits before it establish.
pub(crate) fn known<'a>(macros: &Macros, at: Item<'a>) -> Vec<Fact<'a>> {
    let mut found = Vec::new();
    for (item, parent) in at.ancestors().zip(at.ancestors().skip(1)).take_while(|(item, _)| Some(*item) != at.function()) {
        let is = |field: &str| parent.field(field) == Some(item);
        if let Some(test) = parent.field("condition").filter(|_| !parent.is("do_statement") && !parent.is("switch_statement")) {
            found.extend((is("consequence") || is("body") || is("alternative")).then(|| implied(test, !is("alternative"))));
        }
        found.extend(joined(parent).filter(|_| is("right")).map(|([left, _], is_and)| implied(left, is_and)));
        for earlier in parent.children().into_iter().filter(|other| item.is_statement() && other.end() <= item.start()) {
            let last =
                earlier.field("consequence").and_then(|own| if own.is("compound_statement") { own.children().pop() } else { Some(own) });
            let leaves = last.is_some_and(|last| Run::from(last).ends_in_jump() || last.is("throw_statement"));
            found.extend(earlier.field("condition").filter(|_| leaves).map(|test| implied(test, false)));
            found.extend(checked(macros, earlier).into_iter().map(|test| implied(test, true)));
        }
    }
    found.concat()
}
