//! What is refused, where, and with what help.

use monitors::specification::Mode;

use crate::support::{EVENTS, compile};

/// The error for a property with these members on its second line.
fn refusal(members: &str) -> String {
    let error = compile(&format!("property P {{ {EVENTS}\n{members} }}"), Mode::Enforce).expect_err(members);
    format!("{}: {}; {}", error.position, error.message, error.help)
}

#[test]
fn an_error_points_at_its_cause() {
    // `@` marks the expected column.
    for (marked, expected) in [
        ("event d @befor call \"f\";", "expected `after` or `before`, found `befor`; did you mean `before`?"),
        ("event d before call @f;", "expected a name in double quotes, found `f`"),
        ("event d before call @“f”;", "found the character U+201C"),
        ("event d before call \"f\" @arg(x);", "did you mean `args`?"),
        ("event @once before call \"f\";", "the reserved word `once`"),
        ("/* é */ ere { (a b @}", "`)`"),
        ("ere { a } @/* open", "a comment that is not closed"),
        ("event close before call \"f\"; ere { a @colse }", "unknown event `colse`; did you mean `close`?"),
        ("fsm { idle: a -> @idel }", "unknown state `idel`; did you mean `idle`?"),
        ("fsm { s: a -> s, @a -> s }", "two transitions"),
        ("ltl { a @since b }", "past-time operator"),
        ("ptltl { @always a }", "future-time operator"),
        ("cfg { @S -> a S }", "derives no finite trace"),
        ("cfg { Start -> a | @Strat }", "did you mean `Start`?"),
        ("srs { a @bb -> #fail }", "did you mean `b`?"),
        ("@srs { a -> b; b -> a }", "needs more than 100000 rewrites"),
        ("ere { a } keep @validation;", "use one of: nonfail, fail, match, nonmatch"),
        ("ere { a } @ere { b }", "already has a formula"),
        ("timeout @0 s;", "a number from 1"),
        ("ere { a } event d before call \"f\" @returning(r);", "use it with `after call`"),
        ("ere { a } event d before call \"f\" args(@list);", "not a parameter"),
        ("@ptltl { (a -> once b) and (b -> once c) and (c -> once a) }", "`a`, `b`, `c` would wait for ever"),
    ] {
        let (said, column) = (refusal(&marked.replace('@', "")), 1 + marked.chars().position(|c| c == '@').expect("a mark"));
        assert!(said.starts_with(&format!("p:2:{column}: ")) && said.contains(expected), "{marked}: {said}");
    }
}

#[test]
fn what_exceeds_a_limit_is_refused() {
    for (members, limit) in [
        (format!("ere {{ {}", "(".repeat(100_000)), "64 levels of nesting"),
        (format!("ere {{ {} a }}", "~".repeat(100_000)), "64 levels of nesting"),
        (format!("ltl {{ {} a }}", "next a until ".repeat(10_000)), "64 levels of nesting"),
        (format!("on deadlock {}", "{(".repeat(10_000)), "64 levels of nesting"),
        (format!("ere {{ .* a {} }}", ". ".repeat(30)), "10000 automaton states"),
        (format!("ere {{ {} }}", "a? ".repeat(50_000)), "steps to build an automaton"),
        (format!("ltl {{ always (a -> {} b) }}", "next ".repeat(30)), "10000 automaton states"),
        (format!("ptltl {{ {} a }}", "previously ".repeat(30)), "10000 automaton states"),
        (format!("cfg {{ S -> {} }}", "a ".repeat(1001)), "1000 symbols"),
        ((0..62).map(|n| format!("event e{n} before call \"f\";")).collect(), "64 events"),
    ] {
        let said = refusal(&members);
        assert!(said.contains(limit), "{members:.40}: {said}");
    }
}

#[test]
fn no_prefix_of_a_property_is_accepted() {
    let text =
        r#"property P(struct a *x) { event next after call "é" args(x) condition(f(')')) { puts("}\""); /* } */ } ltl { next next } }"#;
    compile(text, Mode::Enforce).expect("the whole is a property");
    text.char_indices().for_each(|(end, _)| assert!(compile(&text[..end], Mode::Enforce).is_err(), "{end}"));
}
