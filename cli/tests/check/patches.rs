//! `report --format patch`: patches apply, compile, and pass `check` without any injected lock.

use benchmarks::expect::{self, Kernel, Verdict};

use crate::sandbox::Sandbox;

/// Fixes the program and returns its patch, which must repair it; or else what `report` says about the locks that it left out.
fn repaired(sandbox: &Sandbox, compile: &str, [profiled, checked]: [&str; 2]) -> Result<String, String> {
    let script = format!(
        "atomfix {compile} -g -O1 -pthread -o app; atomfix profile ./app --seed 1 -- {profiled}
        atomfix fix ./app -o fixed --timeout 1200 -- {checked}; atomfix report ./app -o locks.patch"
    );
    if let Some((_, why)) = sandbox.shell(&script).has(0, &[" gone"]).out.split_once("not patched: ") {
        return Err(why.to_owned());
    }
    let script = format!(
        "patch --binary -p1 <locks.patch; atomfix {compile} -Wall -Werror -pthread -o patched; atomfix check ./patched -- {checked}"
    );
    sandbox.shell(&script).has(0, &["./patched: no failure found (complete search)"]);
    Ok(sandbox.read("locks.patch"))
}

#[test]
fn the_patches_of_kernels_repair_them() {
    let patch = |kernel: &Kernel| {
        let (sandbox, name) = (Sandbox::new(), format!("{}.{}", kernel.name, kernel.source.extension().expect("a suffix").display()));
        sandbox.write(&name, std::fs::read(&kernel.source).expect("a source"));
        let (arguments, compiler) = (&kernel.expectation.arguments, if name.ends_with(".c") { "cc" } else { "c++" });
        repaired(&sandbox, &format!("{compiler} {name}"), [&arguments.profile.join(" "), &arguments.check.join(" ")])
    };
    let kernels = expect::kernels().expect("kernels");
    let buggy = kernels.iter().filter(|kernel| kernel.expectation.verdict == Verdict::Suppressed);
    // Regions depend on the timing of the profiled runs, so now and then one may not be lexical.
    let (whole, partial): (Vec<_>, Vec<_>) = buggy.map(patch).partition(Result::is_ok);
    assert!(whole.len() >= 24, "{partial:#?}");
}

const MAIN: &str = "#include <assert.h>\n#include <pthread.h>\n#include <unistd.h>\nint n;\nvoid add(int);
static void *run(void *p) { usleep(2000); add(1); return p; }
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, run, 0);\n  n++;\n  add(1);\n  pthread_join(t, 0);\n  assert(n == 3);\n}\n";

#[test]
fn each_shape_of_statement_is_patched_across_files_and_line_ends() {
    for (body, inserted) in [
        ("if (k)\n    n++; // counted\n  else\n    n--;", "+  if (k) {\r\n"),
        ("switch (k) { case 1: if (++n) break; case 2: return; }", "{ HOLD_MUTEX(hold1"),
        ("int old = n;\n  STORE_AND_LEAVE(old + k);", "HOLD_MUTEX(hold1"),
        ("int old = n;\n  if (k) add(0);\n  n = old + k;", "PTHREAD_MUTEX_RECURSIVE"),
    ] {
        let sandbox = Sandbox::new();
        sandbox.write("main.c", MAIN);
        let source = format!("\u{feff}extern int n;\n#define STORE_AND_LEAVE(v) n = v; return\nvoid add(int k) {{\n  {body}\n}}");
        sandbox.write("add one.c", source.replace('\n', "\r\n"));
        let patch = repaired(&sandbox, "cc main.c 'add one.c'", [""; 2]).expect(body);
        assert!(patch.contains(inserted), "{patch}");
    }
}

#[test]
fn cpp_gets_a_standard_mutex_also_in_a_header() {
    let sandbox = Sandbox::new();
    sandbox.write("add.h", "#pragma once\ntemplate <class T> void bump(T &value, T by) {\n  value += by;\n}\n");
    sandbox.write("main.cpp", format!("#include \"add.h\"\n{MAIN}void add(int k) {{ bump(n, k); }}\n"));
    assert!(repaired(&sandbox, "c++ main.cpp", [""; 2]).expect("a patch").contains("std::unique_lock<std::"));
}

#[test]
fn what_is_not_lexical_is_left_out_with_its_reason() {
    for (body, then, reason) in [
        ("int old = n; if (k > 1) pthread_join(0, 0); n = old + k;", "", "may wait at"),
        ("while (n < 0) {} n++;", "", "in the condition of a loop"),
        ("n++;", "rm app.c;", "the file is missing"),
    ] {
        let sandbox = Sandbox::new();
        sandbox.compile("app.c", &format!("{MAIN}void add(int k) {{ {body} }}"), &[]);
        let said =
            sandbox.shell(&format!("atomfix profile ./app --runs 5; atomfix infer ./app; {then} atomfix report ./app -o locks.diff"));
        said.has(0, &["locks.diff is empty: 0 of 1 lock", reason]);
    }
}

#[test]
fn sources_of_a_build_outside_their_folder_are_found() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", format!("{MAIN}void add(int k) {{ n++; }}"));
    let script = "top=$PWD; mkdir .git out; cd out; atomfix cc -g $top/app.c -o app; atomfix profile ./app --runs 5; atomfix infer ./app
        atomfix report ./app -o locks.diff; patch -p1 -d .. <locks.diff";
    sandbox.shell(script).has(0, &["patching file app.c"]);
}
