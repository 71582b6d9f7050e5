//! Whose calls are the test's: behind a runner that uses the library, and in a tool that has all its callers in itself.

use super::{OVERLAP, PROFILE, Sandbox, copied};

/// The calls of the case are overlapped, and not those of its runner.
fn is_found_behind_runner(sandbox: &Sandbox) {
    let build = "mkdir build; for part in src/shelf runner/runner; do
atomfix c++ -g -O2 -c $part.cpp -o part.o; ar rcs build/lib${part#*/}.a part.o; done
atomfix c++ -g -O2 -pthread tests/test.cpp build/librunner.a build/libshelf.a -o build/test";
    let said = sandbox.shell(&format!("{build}; {OVERLAP}")).has(1, &["beside Shelf::stock ("]);
    assert!(!said.out.contains("Trial::start"), "{}", said.out);
}

#[test]
fn a_runner_may_log_through_the_library() {
    is_found_behind_runner(&copied("shelf/* -r"));
}

#[test]
fn a_program_with_the_profile_of_those_tests_gets_no_lock_around_its_own_threads() {
    let sandbox = copied("shelf/* -r");
    is_found_behind_runner(&sandbox);
    let load = "#include \"src/shelf.h\"\nstatic Shelf shelf;
static void *work(void *no) { for (int i = 0; i < 9; i++) shelf.stock(5); return no; }
int main() { pthread_t t; pthread_create(&t, 0, work, 0); work(0); pthread_join(t, 0); }\n";
    sandbox.write("load.cpp", load);
    let script = format!("{PROFILE}; atomfix c++ -g -O2 -pthread load.cpp build/libshelf.a -o load; atomfix infer ./load --profile build");
    let said = sandbox.shell(&script).has(0, &["\n2 precautions, paused", "protects Shelf.items", "protects notes, which has no mutex"]);
    assert!(!said.out.contains("load.cpp"), "{}", said.out);
}

#[test]
fn a_runner_with_main_may_log_through_the_library() {
    let sandbox = copied("shelf/* -r");
    let main = "Trial *only; int main() { return only->start(\"stocking\"); }";
    sandbox.write("runner/runner.cpp", sandbox.read("runner/runner.cpp") + main);
    let case = sandbox.read("tests/test.cpp").replace("int main() { return Stocking().start(\"stocking\"); }", "");
    sandbox.write("tests/test.cpp", case + "extern Trial *only; static Trial *registered = only = new Stocking;");
    is_found_behind_runner(&sandbox);
}

#[test]
fn a_tool_has_all_its_callers_in_itself_unless_another_program_links_its_code() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "words.c",
        "#include <stdlib.h>\nstatic long made; long *word(void) { long *own = malloc(8); return *own = ++made, own; }\n",
    );
    let main = "#include <pthread.h>\nlong *word(void); static void *idle(void *no) { return no; }
int main(int count, char **words) { pthread_t t; if (count > 1) pthread_create(&t, 0, idle, 0), pthread_join(t, 0); return *word() != 1; }\n";
    sandbox.write("main.c", main);
    let said = sandbox.shell(&format!("mkdir build; atomfix cc -g -O2 -pthread main.c words.c -o build/test; {PROFILE}"));
    assert!(!said.has(0, &["skipped 1 test", "no other program of the project links its code"]).out.contains(" beside "));
    sandbox.shell(&format!("atomfix cc -g -O2 -fPIC -shared words.c -o build/libwords.so; {PROFILE}")).has(0, &["beside word ("]);
}
