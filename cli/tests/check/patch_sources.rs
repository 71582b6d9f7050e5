//! Patches keep what a source and its build have: the encoding, attributes, the language's version, and code that was not compiled.

use crate::check::sandbox::Sandbox;

/// `width` reads two variables without the mutex under which `shift` changes them.
const RANGE: &str =
    "#include <assert.h>\n#include <pthread.h>\nstatic pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;\nstatic int low, high = 10;
static void *shift(void *p) {\n  pthread_mutex_lock(&mutex);\n  low++;\n  high++;\n  pthread_mutex_unlock(&mutex);\n  return p;\n}
static int width(void) {\n  /* NOTE */ int from = low;\n  int to = high;\n  return to - from;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, shift, 0);\n  assert(width() == 10);\n  pthread_join(t, 0);\n  return 0;\n}\n";

/// Two threads call `one` and `other`, and `hits` must then be 2.
const MAIN: &str = "#include <assert.h>\n#include <pthread.h>\nstatic void *run(void *p) { one(); return p; }
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, run, 0);\n  other();\n  pthread_join(t, 0);\n  assert(hits == 2);\n}\n";

/// Builds `app`, patches the sources, and builds it again.
#[track_caller]
fn patch(sandbox: &Sandbox, build: &str) {
    let script =
        format!("{build}; atomfix check ./app --until-failure || :; atomfix report ./app -o app.patch; patch -p1 <app.patch; {build}");
    sandbox.shell(&script).has(0, &["verified patches for 1 of 1 bug"]);
}

#[test]
fn a_source_in_latin_1_keeps_its_bytes() {
    let (sandbox, (before, after)) = (Sandbox::new(), RANGE.split_once("NOTE").expect("a comment"));
    sandbox.write("app.c", [before.as_bytes(), b"Gr\xf6\xdfe \xe4\xe4\xe4\xe4", after.as_bytes()].concat());
    patch(&sandbox, "atomfix cc -g app.c -o app");
    let patched = std::fs::read(sandbox.path("app.c")).expect("the source");
    assert!(patched.windows(5).any(|bytes| bytes == b"Gr\xf6\xdfe"));
    assert_eq!(String::from_utf8_lossy(&patched).matches("pthread_mutex_lock").count(), 2);
}

#[test]
fn code_that_a_patch_copies_keeps_its_bytes_and_line_ends() {
    let source = RANGE.replace("/* NOTE */ int from = low;\n  int to = high;\n  return to - from;", "return high /* NOTE */ - low;");
    let (sandbox, source, shift_jis) = (Sandbox::new(), source.replace('\n', "\r\n"), b"\x95\x5c\x8e\xa6");
    sandbox.write("app.c", Vec::from_iter(source.split("NOTE").map(str::as_bytes)).join(&shift_jis[..]));
    patch(&sandbox, "atomfix cc -g app.c -o app");
    let patched = std::fs::read(sandbox.path("app.c")).expect("the source");
    let copied = [b"result = high /* ", &shift_jis[..], b" */ - low;\r\n"].concat();
    assert!(patched.windows(copied.len()).any(|bytes| bytes == copied), "{}", patched.escape_ascii());
}

#[test]
fn a_source_is_found_through_a_prefix_map() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", RANGE);
    sandbox.shell("mkdir -p project/src out; mv app.c project/src").has(0, &[]);
    patch(&sandbox, "top=$PWD; (cd out; atomfix cc -g -ffile-prefix-map=$top/project=. $top/project/src/app.c -o ../app)");
}

#[test]
fn declarations_stay_first_where_the_flags_demand_it() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", RANGE.replace("/* NOTE */ ", ""));
    patch(&sandbox, "atomfix cc -g -Werror=declaration-after-statement app.c -o app");
    assert!(
        sandbox.read("app.c").contains("  int from;\n  int to;\n  pthread_mutex_lock(&mutex);\n  from = low;\n"),
        "{}",
        sandbox.read("app.c")
    );
}

#[test]
fn an_atomic_keeps_its_attributes_and_fits_the_language() {
    let aligned = "__attribute__((aligned(64)))";
    for (compile, expected) in [
        ("cc -xc", format!("static {aligned} _Atomic count hits = 0;")),
        ("c++", format!("static {aligned} std::atomic<count> hits{{0}};")),
        ("c++ -std=c++98", "__atomic_fetch_add(&hits, 1, __ATOMIC_SEQ_CST);".to_owned()),
    ] {
        let (sandbox, name) = (Sandbox::new(), if compile.starts_with("cc") { "app.c" } else { "app.cpp" });
        sandbox.write(
            name,
            format!("typedef long count;\nstatic {aligned} count hits = 0;\nvoid one() {{ hits++; }}\nvoid other() {{ one(); }}\n{MAIN}"),
        );
        patch(&sandbox, &format!("atomfix {compile} -g {name} -o app"));
        assert!(sandbox.read(name).contains(&expected), "{}", sandbox.read(name));
    }
}

#[test]
fn a_header_before_cpp17_defines_its_mutex_in_a_function() {
    let sandbox = Sandbox::new();
    sandbox
        .write("hits.h", "extern double hits;\ninline void one() {\n  hits = hits + 1;\n}\ninline void other() {\n  hits = 1 + hits;\n}\n");
    sandbox.write("app.cpp", format!("#include \"hits.h\"\ndouble hits;\n{MAIN}"));
    patch(&sandbox, "atomfix c++ -std=c++14 -Werror -g app.cpp -o app");
    assert!(sandbox.read("hits.h").contains("inline std::mutex &hits_mutex()"), "{}", sandbox.read("hits.h"));
}

#[test]
fn a_missing_libclang_is_one_error_and_a_note_of_the_doctor() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", RANGE);
    // A toolchain is where its clang really is.
    let clang = capture::toolchain::find(capture::toolchain::Tool::Clang).expect("clang").canonicalize().expect("a path");
    let tools = format!(
        "mkdir -p llvm/bin; ln -sf {folder}/* llvm/bin; rm llvm/bin/clang*; export ATOMFIX_LLVM_BIN=$PWD/llvm/bin
        for name in clang clang++; do printf '#!/bin/sh\\nexec {folder}/%s \"$@\"\\n' $name >llvm/bin/$name; chmod +x llvm/bin/$name; done",
        folder = clang.parent().expect("a folder").display()
    );
    sandbox.shell("atomfix cc -g app.c -o app; atomfix check ./app --until-failure").has(1, &[]);
    let said = ["libclang 22 is not installed", "libclang1-22"];
    sandbox.shell(&format!("{tools}; atomfix report ./app -o app.patch 2>&1")).has(3, &said);
    sandbox.shell(&format!("{tools}; atomfix doctor")).has(0, &said);
}
