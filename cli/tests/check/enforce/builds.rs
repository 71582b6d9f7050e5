//! Monitors together with injected locks, and in shared libraries.

use super::support::{CLEAN, enforce, example, passes_on_real_threads, program};
use crate::check::sandbox::{LOST_UPDATE, Sandbox};

#[test]
fn a_hardened_program_keeps_its_locks() {
    let sandbox = program("main.c", LOST_UPDATE);
    sandbox.write(
        "p.prop",
        r#"property ChildFirst {
        event child before call "append" args(waits) condition(waits) { puts("child"); }
        event parent before call "append" args(waits) condition(!waits) { puts("parent"); }
        event write after write "fill";
        ltl { not parent until child } }"#,
    );
    sandbox.shell("atomfix fix ./app -o hard; atomfix enforce ./hard -p p.prop -o safe; rm p.prop").has(0, &["1 injected lock kept"]);
    sandbox.shell("./safe").has(0, &["child\nparent\n"]);
    let said = sandbox.atomfix(&["check", "./safe", "--outcomes"]).has(0, &[CLEAN, "1 failure gone", r"child\nparent\n"]);
    assert!(!said.out.contains(r"parent\nchild"), "{}", said.out);
}

#[test]
fn a_program_and_its_library_each_have_their_monitors() {
    let sandbox = Sandbox::new();
    sandbox.write("log.c", example("readers.c").replace("int main", "void run"));
    sandbox.write("log.prop", example("readers.prop"));
    sandbox.write("main.c", "void run(void); int main(void) { run(); }");
    let build = "atomfix cc -g -O1 -shared -fPIC log.c -o liblog.so; atomfix cc main.c -L. -llog -Wl,-rpath,$PWD -o app
        atomfix enforce liblog.so -p log.prop -o new.so; mv new.so liblog.so; nm -D --defined-only liblog.so";
    let exported = sandbox.shell(build).has(0, &["T run"]).out;
    assert!(!exported.contains("__atomfix") && !exported.contains("__wrap"), "{exported}");
    enforce(&sandbox, r#"property Once { event run before call "run"; ere { run } }"#, &[]).has(0, &[]);
    passes_on_real_threads(&sandbox);
    sandbox.atomfix(&["check", "./safe"]).has(0, &[CLEAN, " gone"]);
}
