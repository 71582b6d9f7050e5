//! Where events happen and what they bind. The programs of `tests/monitored` assert what the actions of their properties log.

use std::path::Path;

use super::support::{enforce, program};
use crate::check::sandbox::Sandbox;

fn runs(source: &str) -> Sandbox {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/monitored").join(source);
    let [text, property] = [path.clone(), path.with_extension("prop")].map(|file| std::fs::read_to_string(file).expect("a test file"));
    let sandbox = program(source, &text);
    enforce(&sandbox, &property, &[]).has(0, &[]);
    assert_eq!(sandbox.shell("./safe").has(0, &[]).err, "");
    sandbox
}

fn runs_and_is_explored(source: &str) {
    runs(source).atomfix(&["check", "./safe"]).has(0, &["safe: no failure found"]);
}

#[test]
fn calls_of_methods_templates_and_libraries_are_events_also_when_they_throw() {
    runs_and_is_explored("calls.cpp");
}

#[test]
fn accesses_to_fields_and_globals_are_events() {
    runs_and_is_explored("fields.c");
}

#[test]
fn an_instance_ends_with_its_object() {
    runs_and_is_explored("lifetimes.cpp");
}

#[test]
fn signals_forks_and_cancellation_leave_the_monitors_intact() {
    runs("interruptions.c");
}

#[test]
fn a_field_is_known_in_units_that_do_not_describe_its_type() {
    let types = "struct Sparse { int first, rest[100]; }; struct Base { Base(); int own; }; struct Pad { long pad; };
        struct Derived : Pad, Base {}; template <class T> struct Cell { T item; int count; }; struct Config { int other, size; };
        extern Sparse sparse; extern Derived derived; extern Config config; extern Cell<int> *narrow; extern Cell<long> *wide;";
    let sandbox = Sandbox::new();
    let definitions = "Sparse sparse = {1, {2}}; Base::Base() {} Derived derived; Config config;
        Cell<int> *narrow = new Cell<int>; Cell<long> *wide = new Cell<long>; void start() { sparse.first = 1; }";
    sandbox.write("types.cpp", [types, definitions].concat());
    let main = "void start(); int main() { start(); sparse.rest[0] = derived.pad = config.other = narrow->item = wide->item = 0;
        sparse.first = 2; derived.own = 3; (new Derived)->own = 4; config.size = 5; narrow->count = 6; wide->count = 7; }";
    sandbox.compile("main.cpp", &[types, main].concat(), &["types.cpp"]);
    let event = r#"event w before write "Sparse.first", "Base.own", "config.size", "Cell.count" value(v) { printf("%ld", v); }"#;
    enforce(&sandbox, &format!("property P {{ {event} ere {{ w* }} }}"), &[]).has(0, &[]);
    assert_eq!(sandbox.shell("./safe").has(0, &[]).out, "1234567");
}

#[test]
fn the_methods_of_a_base_class_bind_one_target_wherever_the_base_lies() {
    let source = "struct Named { virtual ~Named() {} long name; };
        struct Counter { virtual void add() {} virtual void remove() {} long value = 7; };
        struct Gauge : Named, Counter { void add() override {} }; struct Pad { virtual ~Pad() {} };
        struct Dial : Pad, Gauge { void remove() override {} }; struct Shared : virtual Counter { void add() override {} };
        int main() { Counter *all[] = {new Gauge, new Dial}; for (Counter *one : all) one->add(), one->remove(); new Shared; }";
    let sandbox = program("main.cpp", source);
    let property = r#"property P(c) { event e before call "Counter+::add", "Counter+::remove" except "Shared::*" target(long *c)
        { printf("%ld", c[1]); } ere { e* } }"#;
    enforce(&sandbox, property, &[]).has(0, &[]);
    assert_eq!(sandbox.shell("./safe").has(0, &[]).out, "7777");
    enforce(&sandbox, &property.replace("except \"Shared::*\"", ""), &[]).has(2, &["`this` of `Shared::add` cannot be bound"]);
}

#[test]
fn an_argument_behind_a_structure_is_bound_only_if_its_place_is_certain() {
    let source = "struct one { long a; }; struct two { long a, b; };
        void narrow(struct one s, long id) {} void wide(struct two s, long id) {}
        int main(void) { narrow((struct one){1}, 3), wide((struct two){1, 2}, 3); }";
    let sandbox = program("main.c", source);
    let property = |name| format!(r#"property P {{ event e before call "{name}" args(_, id) {{ printf("%ld", id); }} ere {{ e* }} }}"#);
    enforce(&sandbox, &property("wide"), &[]).has(2, &["argument 2 of `wide` cannot be bound"]);
    enforce(&sandbox, &property("narrow"), &[]).has(0, &[]);
    assert_eq!(sandbox.shell("./safe").has(0, &[]).out, "3");
}
