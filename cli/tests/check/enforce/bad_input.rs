//! Property files and programs that do not fit. The language's own errors are tested in `properties`.

use super::support::{enforce, example, program};

#[test]
fn an_event_that_does_not_fit_the_program_is_refused_and_nothing_is_written() {
    let sandbox = program("main.c", &example("iteration.c"));
    for (event, expected) in [
        (r#"call "list_add", "list_ad";"#, ["p.prop:2:19: \"list_ad\" matches no function", "did you mean `list_add`?"]),
        (r#"call "itreator_*";"#, ["p.prop:2:7", "did you mean `iterator_has_next`?"]),
        (r#"write "list.lenght";"#, ["matches no field or global that the program writes", "did you mean `list.length`?"]),
        (r#"call "list_*" args(_, n) condition(n);"#, ["`list_iterator` has no argument 2", "except"]),
        (r#"call "list_add" returning(n) condition(n);"#, ["p.prop:2:7", "the result of `list_add` is neither"]),
        (r#"call "list_add" condition(1 + limit);"#, ["p.prop:2:31: error", "undeclared identifier 'limit'"]),
        (r#"call "list_add" { void missing(void); missing(); }"#, ["`missing`", "not `static`"]),
    ] {
        enforce(&sandbox, &format!("property P {{ event e after\n{event} ere {{ e* }} }}"), &[]).has(2, &expected);
    }
    enforce(&sandbox, "", &[]).has(2, &["p.prop:1:1: expected `code` or `property`"]);
    enforce(&sandbox, "code { }", &[]).has(2, &["p.prop: it has no property"]);
    sandbox.write("many.prop", "code {}\n".repeat(100_000) + "/* é */ property P { ere { a } }");
    sandbox.shell("ulimit -t 20; atomfix enforce app -p many.prop -o safe").has(2, &["many.prop:100001:18: "]);
    enforce(&sandbox, &" ".repeat(2 << 20), &[]).has(2, &["limit of 1 MiB"]);
    sandbox.shell("atomfix enforce app -p p.prop -o main.c").has(2, &["already exists"]);
    assert!(!sandbox.path("safe").exists());
}

#[test]
fn line_ends_and_a_byte_order_mark_change_nothing() {
    let (sandbox, text) = (program("main.c", &example("iteration.c")), example("iteration.prop"));
    enforce(&sandbox, &text, &["--json", "out.json"]).has(0, &["modify  list_add"]);
    assert!(sandbox.read("out.json").contains("\"iterator_has_next\""));
    let schema = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/schemas/enforce.json");
    sandbox.run("/usr/bin/jsonschema", &["-i", "out.json", schema]).has(0, &[]);
    sandbox.shell("mv safe first").has(0, &[]);
    enforce(&sandbox, &format!("\u{feff}{}", text.replace('\n', "\r\n")), &[]).has(0, &[]);
    sandbox.shell("cmp first safe").has(0, &[]);
    sandbox.shell("atomfix enforce safe -p p.prop -o twice").has(2, &["it already has monitors"]);
}
