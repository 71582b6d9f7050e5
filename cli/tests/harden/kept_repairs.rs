//! A file has the repairs that were found for it, or `harden` says which it has lost.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

const HARDEN: &str = "rm -rf root; mkdir root; cp build/*.so root; atomfix harden --project build --require-unchanged root";

/// Its threads run in `static` functions, and the test has a namesake of one.
const LIBRARY: &str = "#include <pthread.h>
static int count;
static void *add(void *unused) { int own = count; count = own ? own + 2 : 1; return unused; }
int run(void) { pthread_t t; pthread_create(&t, 0, add, 0), add(0), pthread_join(t, 0); return count; }
";
const TEST: &str = "#include <pthread.h>
int run(void);
static _Atomic int calls;
static void *add(void *unused) { calls++; return unused; }
int main(void) { pthread_t t; pthread_create(&t, 0, add, 0), add(0), pthread_join(t, 0); return !run(); }
";

fn build(source: &str, name: &str) -> String {
    format!("rm -f build/*.so; atomfix cc -g -O1 -pthread -fPIC -shared {source} -o build/{name}")
}

/// `build/libone.so` with a profile, which `out` has too.
fn exported() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("one.c", LIBRARY);
    sandbox.write("test.c", TEST);
    let script = "atomfix cc -g -O1 -pthread test.c -Lbuild -lone -Wl,-rpath,$PWD/build -o build/test
        atomfix profile --project build --seed 1 --runs 3 --no-experiments -- build/test; atomfix export build -o out";
    sandbox.shell(&format!("mkdir build; {}; {script}", build("one.c", "libone.so"))).good();
    sandbox
}

#[test]
fn a_function_that_was_moved_or_renamed_counts_as_changed_until_it_is_profiled_again() {
    let sandbox = exported();
    sandbox.shell(&format!("{HARDEN}; {HARDEN} --profile out")).good();
    for (edit, source) in [("cp one.c two.c", "two.c"), ("sed -i s/add/bump/g one.c", "one.c")] {
        sandbox.shell(&format!("{edit}; {}", build(source, "libone.so"))).good();
        for profile in ["", "--profile out"] {
            sandbox.shell(&format!("{HARDEN} {profile}")).has(2, &["libone.so: changed code has lost its protection: ", "add (one.c)"]);
        }
    }
    sandbox.shell(&format!("atomfix profile --project build --seed 1 --runs 3 --no-experiments -- build/test; {HARDEN}")).good();
}

#[test]
fn the_repairs_of_a_library_that_has_another_name_now_count_as_lost() {
    let sandbox = exported();
    sandbox.shell(&format!("{}; {HARDEN} --profile out", build("one.c", "libtwo.so"))).good();
    sandbox.write("out/libone.so.atomfix/constraints.toml", "schema = 1");
    sandbox.shell(&format!("{HARDEN} --profile out")).refused("libtwo.so: changed code has lost its protection: the repairs in out/libone");
}

#[test]
fn an_export_is_read_through_links_and_refused_if_a_part_is_missing() {
    let sandbox = exported();
    let script = format!(
        "{HARDEN} --profile out; mv root plain; cp -rs $PWD/out files; mkdir folders; ln -s $PWD/out/* folders
         for links in files folders; do {HARDEN} --profile $links; diff -r plain root; done"
    );
    assert!(!sandbox.shell(&script).good().out.contains("not hardened"));
    sandbox.shell("rm -r out/libone.so.atomfix").good();
    sandbox.shell(&format!("{HARDEN} --profile files")).refused("files/libone.so.atomfix/functions: cannot read");
    sandbox.shell(&format!("{HARDEN} --profile out")).refused("out/libone.so.atomfix: this part of the export is missing");
}

/// No profile has any code of the test, which makes no access, or of the library that it never calls.
#[test]
fn files_that_are_in_no_profile_keep_no_library_from_its_repair() {
    let sandbox = Sandbox::new();
    sandbox.write("one.c", LOST_UPDATE.replace("int main", "void run"));
    sandbox.write("unused.c", "int next(void) { static int last; return last++; }");
    sandbox.write("test.c", "void run(void); int main(void) { run(); }");
    let script = format!(
        "mkdir build; {}; atomfix cc -g -fPIC -shared unused.c -o build/libunused.so
         atomfix cc -g -O1 -pthread test.c -Lbuild -Wl,--no-as-needed -lone -lunused -Wl,-rpath,$PWD/build -o build/test
         atomfix profile --project build --seed 1 --runs 3 --no-experiments -- build/test
         atomfix check build/test --until-failure || test $? = 1
         {HARDEN}",
        build("one.c", "libone.so")
    );
    sandbox.shell(&script).has(0, &["libone.so: 1 repair", "libunused.so: not hardened"]);
}

#[test]
fn a_tree_of_which_no_file_is_in_a_profile_is_refused() {
    let sandbox = exported();
    sandbox.write("unused.c", "int next(void) { static int last; return last++; }");
    sandbox.shell(&format!("{}; {HARDEN}", build("unused.c", "libunused.so"))).refused("no profile has any code of its files");
}

/// It fails only with a stock of 1, which is not profiled.
const SHOP: &str = "#include <assert.h>
#include <pthread.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int stock;
static int left(void) { pthread_mutex_lock(&m); int n = stock; pthread_mutex_unlock(&m); return n; }
static void take(void) { pthread_mutex_lock(&m); stock--; assert(stock >= 0); pthread_mutex_unlock(&m); }
static void *buy(void *p) { if (left() > 0) take(); return p; }
void run(int n) { pthread_t t; stock = n, pthread_create(&t, 0, buy, 0), buy(0), pthread_join(t, 0); }
";

#[test]
fn one_file_gets_its_repairs_from_an_export_and_keeps_them_or_fails() {
    let sandbox = Sandbox::new();
    sandbox.write("one.c", SHOP);
    sandbox.write("test.c", "void run(int); int main(int count, char **words) { run(count); }");
    let script = format!(
        "mkdir build; {}; atomfix cc -g -O1 -pthread test.c -Lbuild -lone -Wl,-rpath,$PWD/build -o build/test
         atomfix profile --project build --seed 1 --runs 3 --no-experiments -- build/test plenty
         atomfix check build/test --until-failure || test $? = 1
         atomfix export build -o out; test -e out/libone.so.atomfix/constraints.toml; rm -r build/*.atomfix",
        build("one.c", "libone.so")
    );
    sandbox.shell(&script).good();
    let harden = |name: &str| sandbox.shell(&format!("{}; atomfix harden build/{name} --profile out -o hard.so", build("one.c", name)));
    harden("libone.so").has(0, &["1 repair, always on"]);
    harden("libtwo.so").has(2, &["those in out/libone.so.atomfix: copy its files to build/libtwo.so.atomfix"]);
    sandbox.shell("cp out/libone.so.atomfix/* build/libtwo.so.atomfix").good();
    harden("libtwo.so").has(0, &["1 repair, always on"]);
    sandbox.shell("sed -i 's/> 0/> 1/' one.c").good();
    harden("libone.so").has(2, &["would lose these repairs", "out/libone.so.atomfix/constraints.toml"]);
}
