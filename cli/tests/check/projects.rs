//! A project with a library, a unit test and a product that no test runs.

use crate::check::sandbox::Sandbox;

/// Without experiments it gets a precaution, which may pause on a busy machine. So the runs that must be right lift the budget.
const LIBRARY: &str = "static volatile int n;
void bump(void) { int old = n; for (volatile int i = 0; i < 20; i++) {} n = old + 1; }
int total(void) { return n; }
";
/// Calls the library from two threads, as often as its argument says.
const CLIENT: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
void bump(void); int total(void), turns;
static void *work(void *late) { if (late) usleep(3000); for (int i = 0; i < turns; i++) bump(); return 0; }
int main(int n, char **v) { pthread_t t; turns = atoi(v[1]); pthread_create(&t, 0, work, &t); work(0); pthread_join(t, 0); assert(total() == 2 * turns); }
";
const SHARED: &str = "echo 'V1 { global: bump; total; local: *; };' >map
    atomfix cc -g -O2 -fPIC -shared count.c -Wl,-soname,libcount.so,--version-script=map -o libcount.so
    atomfix cc -g unit.c libcount.so -Wl,-rpath,'$ORIGIN' -o unit";

fn project(build: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("count.c", LIBRARY);
    sandbox.write("unit.c", CLIENT);
    sandbox.write("product.c", CLIENT.replace("3000", "1"));
    sandbox.shell(build).has(0, &[]);
    sandbox
}

/// The lock is a repair only if enough profiled runs happened to fail, and `check` must say what follows from its class.
#[track_caller]
fn lacks_the_failure(said: &str) {
    let fate = if said.contains("1 repair, always on") { "gone" } else { "not found while precautions are on" };
    assert!(said.contains(&format!("(complete search); 1 failure {fate}")), "{said}");
}

#[test]
fn a_hardened_library_is_a_drop_in_that_protects_a_foreign_host() {
    let sandbox = project(SHARED);
    sandbox.shell("atomfix check ./unit -- 1").has(1, &["count.c:2"]);
    sandbox
        .shell("atomfix profile ./unit --seed 1 --no-experiments --runs 3 -- 1; atomfix infer libcount.so; rm -r *.atomfix")
        .has(0, &["protects n"]);
    let script = "gcc product.c libcount.so -Wl,-rpath,'$ORIGIN' -o host; atomfix profile libcount.so --seed 1 --no-experiments -- ./host 1
        face() { nm -Dj --defined-only libcount.so; readelf -d libcount.so | grep SONAME; }
        face >before; atomfix harden libcount.so -o hard.so; mv hard.so libcount.so; face | diff before -
        ATOMFIX_OPTIONS=stats=1:max_overhead=none ./host 20000; atomfix check ./unit --require-complete -- 1";
    lacks_the_failure(&sandbox.shell(script).has(0, &["protects n"]).out);
}

#[test]
fn plugins_are_explored_and_work_hardened_side_by_side() {
    let sandbox = project("atomfix cc -g -fPIC -shared count.c -o one.so");
    let load = r#"void *plugin; while (--n > 1) plugin = dlopen(v[n], RTLD_NOW), bump = dlsym(plugin, "bump"), total = dlsym(plugin, "total"), bump(); turns ="#;
    let host = CLIENT.replace("void bump(void); int total(void)", "#include <dlfcn.h>\nvoid (*bump)(void); int (*total)(void)");
    sandbox.compile("app.c", &host.replace("turns =", load).replace("2 * turns", "2 * turns + 1"), &[]);
    sandbox.shell("atomfix check ./app -- 1 ./one.so").has(1, &["count.c:2"]);
    let script = "atomfix profile one.so --seed 1 --no-experiments -- ./app 1 ./one.so; atomfix harden one.so -o a.so; cp a.so b.so
        ATOMFIX_OPTIONS=max_overhead=none ./app 20000 ./a.so ./b.so";
    sandbox.shell(script).has(0, &["protects n"]);
}

#[test]
fn a_profile_hardens_other_programs_and_names_what_an_edit_costs() {
    let build = "atomfix cc -g -c count.c; atomfix cc unit.c count.o -o unit; atomfix cc product.c count.o -o product";
    let sandbox = project(build);
    let script = "for machine in one two; do atomfix profile ./unit --seed 1 --no-experiments --runs 3 -- 1; mv unit.atomfix $machine; done
        atomfix harden ./product --profile one --profile two -o hard; atomfix check ./hard -- 1";
    lacks_the_failure(&sandbox.shell(script).has(0, &[]).out);
    sandbox.write("count.c", LIBRARY.replace("old + 1", "old + 2; n--"));
    sandbox.shell(&format!("{build}; atomfix infer ./product --profile one")).has(0, &["lost protection; profile again: bump (count.c)"]);
    sandbox.compile("app.c", "int x; int main(void) { return x; }", &[]);
    sandbox.shell("atomfix harden ./app --profile one -o out").has(2, &["no code in common"]);
}

#[test]
fn cmake_installs_what_ctest_taught_although_one_test_fails() {
    let lists = "cmake_minimum_required(VERSION 3.9)\nproject(count C)\nfind_package(Atomfix REQUIRED)\nenable_testing()
        set(CMAKE_INSTALL_RPATH $ORIGIN/../lib)
        add_library(count SHARED count.c)\nset_target_properties(count PROPERTIES VERSION 1.2)\natomfix_harden(count --max-overhead 10)
        link_libraries(count)\nadd_executable(unit unit.c)\nadd_executable(product product.c)\natomfix_harden(unit)
        add_test(good unit 1)\nadd_test(bad unit -1)\ninstall(TARGETS count unit product)";
    let modules = concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging");
    let sandbox =
        project(&format!("echo '{lists}' >CMakeLists.txt; CC='atomfix cc' cmake -B 'b d' -DAtomfix_DIR='{modules}'; cmake --build 'b d'"));
    sandbox.shell("cmake --install 'b d' --prefix out").has(1, &["there is no profile", "NOT"]);
    let script = "atomfix profile --project 'b d' --seed 1 --no-experiments -- ctest --test-dir 'b d'; cmake --install 'b d' --prefix out
        if grep -qa -e -cc1 -e \"$PWD\" out/lib/libcount.so || grep -qa -e -cc1 out/bin/unit; then exit 9; fi
        cp 'b d'/libcount.so.1.2.atomfix/installed out/lib/libcount.so.1.2
        atomfix check out/bin/product --require-complete -- 1; DESTDIR=staged cmake --install 'b d' --prefix /usr --strip
        rm -r 'b d'; ATOMFIX_OPTIONS=max_overhead=none staged/usr/bin/unit 20000";
    lacks_the_failure(&sandbox.shell(script).has(0, &["Hardening: "]).out);
}

#[test]
fn cmake_replaces_no_other_file_of_the_same_name() {
    let lists = "cmake_minimum_required(VERSION 3.21)\nproject(count C)\nfind_package(Atomfix REQUIRED)
        foreach(kind input output)\nadd_library(${kind} SHARED count.c)\ntarget_compile_definitions(${kind} PRIVATE n=${kind}_count)
        set_target_properties(${kind} PROPERTIES OUTPUT_NAME file LIBRARY_OUTPUT_DIRECTORY ${kind} INSTALL_RPATH /elsewhere)
        install(TARGETS ${kind} DESTINATION ${kind})\nendforeach()
        atomfix_harden(input)\nadd_executable(unit unit.c)\ntarget_link_libraries(unit input)";
    let modules = concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging");
    let sandbox = project(&format!(
        "echo '{lists}' >CMakeLists.txt; CC='atomfix cc' cmake -B b -DAtomfix_DIR='{modules}'; cmake --build b
        atomfix profile --project b --seed 1 --no-experiments --runs 10 -- b/unit 1; cmake --install b --prefix out --strip"
    ));
    let is_hardened = ["input", "output"].map(|kind| capture::is_hardened(&sandbox.path(&format!("out/{kind}/libfile.so"))));
    assert_eq!(is_hardened, [true, false]);
}

#[test]
fn libtool_wrappers_are_followed() {
    let sandbox = project(
        "printf 'AC_INIT(count, 1)\\nAM_INIT_AUTOMAKE(foreign)\\nLT_INIT\\nAC_CONFIG_FILES(Makefile)\\nAC_OUTPUT\\n' >configure.ac
        printf 'lib_LTLIBRARIES = libcount.la\\nlibcount_la_SOURCES = count.c\\nbin_PROGRAMS = unit\\nunit_LDADD = libcount.la\\n' >Makefile.am
        autoreconf -i; ./configure CC='atomfix cc'; make",
    );
    sandbox.shell("atomfix check ./unit -- 1").has(1, &["count.c:2"]);
    sandbox
        .shell("atomfix profile --project . --seed 1 --no-experiments -- ./unit 1; atomfix harden libcount.la -o hard.so")
        .has(0, &["protects n"]);
}

#[test]
fn a_killed_project_profile_leaves_every_file_as_it_was() {
    let script = |flag: &str| {
        format!(
            "sha1sum unit libcount.so >sums; atomfix profile --project . --seed 1 {flag} -- sh -c 'sha1sum -c sums; echo started; sleep 5' >log 2>&1 &
             until grep -s started log; do sleep 0.1; done; grep -q FAILED log; sha1sum -c sums || echo swapped; kill -KILL $!
             until sha1sum --status -c sums; do sleep 0.1; done; atomfix profile --project . --seed 1 --no-experiments -- ./unit 1"
        )
    };
    assert!(!project(SHARED).shell(&script("")).has(0, &[]).out.contains("swapped"));
    project(SHARED).shell(&script("--no-sandbox")).has(0, &["swapped"]);
}

#[test]
fn a_moved_build_tree_works_and_a_library_of_another_build_is_refused() {
    let sandbox = project(
        "mkdir a; cd a; atomfix cc -fPIC -c ../count.c; atomfix cc -shared count.o -o lib.so; atomfix cc ../unit.c count.o -o unit",
    );
    sandbox
        .shell("atomfix profile a/unit --seed 1 --no-experiments --runs 3 -- 1; mv a b; atomfix harden b/unit -o hard")
        .has(0, &["protects n"]);
    sandbox.shell("cd b; atomfix cc -O2 -fPIC -c ../count.c; atomfix harden lib.so --profile unit -o hard.so").has(2, &["count.o"]);
}

#[test]
fn a_server_that_is_shut_down_keeps_what_it_taught() {
    let sandbox = project("sed -i 's/assert(total.*);/pause();/' unit.c; atomfix cc -g unit.c count.c -o server");
    sandbox.shell("atomfix profile ./server --seed 1 --duration 2 -- 1; atomfix infer ./server").has(0, &["protects n"]);
}

#[test]
fn failed_expectations_are_told_apart() {
    let race = "#include <thread>\nint race() { int n = 0; std::thread t([&] { n++; }); n++; t.join(); return n; }";
    for (header, tests, flags, values) in [
        (
            "gtest/gtest.h",
            "TEST(Count, First) { EXPECT_EQ(race(), 2); }\nTEST(Count, Second) { EXPECT_EQ(race(), 2); }",
            &["-lgtest_main", "-lgtest"][..],
            "Which is: 1",
        ),
        (
            "catch2/catch.hpp",
            "TEST_CASE(\"First\") { CHECK(race() == 2); }\nTEST_CASE(\"Second\") { REQUIRE(race() == 2); }",
            &["-lCatch2WithMain"],
            "1 == 2",
        ),
    ] {
        let sandbox = Sandbox::new();
        sandbox.compile("app.cpp", &format!("#include <{header}>\n{race}\n{tests}"), flags);
        sandbox
            .shell("atomfix check ./app --max-schedules 300")
            .has(1, &["2 failures found", "at app.cpp:4", "at app.cpp:5", "First", "Second", values]);
    }
}

#[test]
fn a_process_that_is_killed_as_it_starts_is_no_full_disk() {
    let command = "./unit 1; for folder in build-tree.atomfix/recordings/*/recordings; do : >$folder/killed.recording; done";
    project(SHARED)
        .shell(&format!("atomfix profile --project . --seed 1 --no-experiments -- sh -c '{command}'"))
        .has(0, &["3 runs passed"]);
}
