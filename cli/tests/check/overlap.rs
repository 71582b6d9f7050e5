//! Overlapped calls: `test --overlap` finds bugs with tests that use one thread, and `profile` with `harden` repairs them.

use super::sandbox::Sandbox;

const BUILD: &str = "cc=cc; if test -e lib.cpp; then cc=c++; fi; mkdir -p build dist
atomfix $cc -g -O2 -pthread -fPIC -shared $FLAGS lib.c* -o build/libpart.so
atomfix $cc -g -O2 -pthread $PWD/test.c* -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build";
const PROFILE: &str = "atomfix profile --project build --seed 1 -- build/test";
const HARDEN: &str = "atomfix harden build/libpart.so -o dist/libpart.so";
const OVERLAP: &str = "atomfix test --overlap build/test --timeout 200";

fn copied(files: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(&format!("cp '{}'/tests/overlap/{files} .", env!("CARGO_MANIFEST_DIR"))).has(0, &[]);
    sandbox
}

fn library(name: &str, flags: &str) -> Sandbox {
    let sandbox = copied(&format!("{name}/*"));
    sandbox.shell(&format!("FLAGS={flags}; {BUILD}")).has(0, &[]);
    sandbox
}

fn written(library: &str, test: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let headers = ["locale", "pthread", "stdio", "stdlib", "string"].map(|name| format!("#include <{name}.h>\n")).concat();
    sandbox.write("lib.c", format!("{headers}{library}\n"));
    sandbox.write("test.c", format!("{headers}{test}\n"));
    sandbox.shell(&format!("FLAGS=; {BUILD}")).has(0, &[]);
    sandbox
}

/// The bug is repaired by this mechanism and stays away under load, and the fixed library gets no repair.
fn is_repaired(name: &str, function: &str, mechanism: &str) {
    let sandbox = library(name, "");
    sandbox.shell(PROFILE).has(0, &["  repair: ", &format!("{function} (")]);
    sandbox.shell(HARDEN).has(0, &["1 repair, always on", mechanism]);
    let compiler = if sandbox.path("lib.cpp").exists() { "c++" } else { "cc" };
    sandbox.shell(&format!("atomfix {compiler} -O2 -pthread load.c* -o load -Lbuild -lpart; LD_LIBRARY_PATH=dist ./load")).has(0, &[]);
    let fixed = library(name, "-DFIXED").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["overlapped calls: "]);
    assert!(!fixed.out.contains("always on") && !fixed.out.contains(" beside "), "{}", fixed.out);
}

#[test]
fn a_check_before_the_lock_takes_the_mutex() {
    is_repaired("trip", "trip_advance", "by taking the program's mutex");
}

#[test]
fn a_hidden_counter_becomes_atomic() {
    is_repaired("label", "label_new", "by an atomic instruction");
}

#[test]
fn an_inner_mutex_does_not_hide_the_forgotten_one() {
    is_repaired("sums", "sums_debit", "by taking the program's mutex");
}

#[test]
fn a_virtual_hook_takes_the_mutex_of_its_base() {
    is_repaired("outlet", "Outlet::drain", "by taking the program's mutex");
}

#[test]
fn functions_that_threads_call_one_after_the_other_are_repaired_in_their_program() {
    for (compiler, file) in [("cc", "lone_store.c"), ("c++", "two_mutexes.cpp")] {
        let sandbox = copied(file);
        let build =
            format!("atomfix {compiler} -g -O2 -pthread {file} -o app; atomfix profile ./app --seed 1; atomfix harden ./app -o hard");
        sandbox.shell(&build).has(0, &["which overlapped calls damage"]);
        sandbox.shell("atomfix check ./hard --max-schedules 2000 -- concurrent").has(0, &["no failure found"]);
    }
}

#[test]
fn a_witness_names_both_calls_and_replays() {
    let sandbox = library("trip", "");
    sandbox.shell("atomfix test build/test 2>&1").has(4, &["--overlap"]);
    sandbox.shell(OVERLAP).has(1, &["FAIL", "test.c:2) beside trip_advance (", "signal at lib.c:25", "1 distinct bug"]);
    sandbox.shell("atomfix replay build/test.atomfix/overlap/*/*.schedule").has(1, &["SIGSEGV"]);
    sandbox
        .shell(&format!("{OVERLAP} --known-failures known.toml --record-failures; {OVERLAP} --known-failures known.toml"))
        .has(0, &["KNOWN"]);
}

#[test]
fn a_rule_against_an_overlap_removes_its_failure_and_its_stored_repair() {
    let sandbox = library("trip", "");
    sandbox.shell(PROFILE).has(0, &["\"trip_end|trip_advance\" = { thread = \"owner\" }"]);
    sandbox.write("atomfix.toml", "[api]\n\"trip_end|trip_advance\" = { thread = \"owner\" }\n");
    assert!(!sandbox.shell(&format!("{OVERLAP}; {HARDEN}")).has(0, &["PASS"]).out.contains("always on"));
    sandbox.write("build/build-tree.atomfix/witnesses.toml", "schema = 1\n[[witness]]\nfailure = 3\n");
    sandbox.shell(&format!("{HARDEN} 2>&1")).has(2, &["witnesses.toml", "atomfix profile"]);
}

#[test]
fn an_overlap_that_nothing_allows_is_only_listed_until_a_rule_does() {
    let library = "int *make(void) { return calloc(1, 4); } int next(int *n) { return ++*n; }";
    let sandbox = written(library, "int *make(void), next(int *); int main(void) { return next(make()) != 1; }");
    sandbox.shell(OVERLAP).has(4, &["INCONCLUSIVE", "\"next\" = \"concurrent\"", "0 distinct bugs"]);
    assert!(!sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 pair not known to be allowed"]).out.contains("always on"));
    sandbox.write("atomfix.toml", "[api]\nnext = \"concurrent\"\n");
    sandbox.shell(OVERLAP).has(1, &["atomfix.toml says that they may overlap"]);
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on"]);
}

const ACCESSORS: &str = "static pthread_mutex_t m; static int total;
int get(void) { pthread_mutex_lock(&m); int n = total; pthread_mutex_unlock(&m); return n; }
static void set(int n) { pthread_mutex_lock(&m); total = n; pthread_mutex_unlock(&m); }
void add(void) { set(get() + 1); }
int job(void) { pthread_mutex_lock(&m); int busy = total++; pthread_mutex_unlock(&m); pthread_mutex_lock(&m); total--; pthread_mutex_unlock(&m); return busy; }";

#[test]
fn a_later_call_shows_a_lost_update_and_the_repeated_calls_leave_no_file_changed() {
    let test = "void add(void); int get(void);
int main(void) { FILE *log = fopen(\"log\", \"a\"); fputs(\"run\\n\", log), fflush(log), add(); return get() != 1; }";
    let sandbox = written(ACCESSORS, test);
    sandbox.shell(OVERLAP).has(1, &["neither serial order gives"]);
    assert_eq!(sandbox.read("log"), "run\n");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", "by keeping the program's mutex"]);
}

#[test]
fn a_count_of_running_jobs_is_meant_to_be_seen() {
    written(ACCESSORS, "int job(void); int main(void) { return job(); }").shell(OVERLAP).has(0, &["1 pair overlapped"]);
}

#[test]
fn each_caller_has_its_own_output_buffer() {
    let library = format!("{ACCESSORS}\nvoid name(int n, char *out) {{ set(n); strcpy(out, \"a\"); strcat(out, \"b\"); get(); }}");
    let test = "void name(int, char *); int main(void) { char out[8]; name(1, out); return strcmp(out, \"ab\"); }";
    written(&library, test).shell(OVERLAP).has(0, &["1 pair overlapped"]);
}

#[test]
fn a_static_buffer_is_found_though_the_test_has_one_object() {
    let library = "char *make(void) { uselocale(LC_GLOBAL_LOCALE); return calloc(1, 32); }
void put(char *text, int n) { static char digits[12]; sprintf(digits, \"%d\", n); strcat(text, digits); }";
    let sandbox = written(library, "char *make(void); void put(char *, int); int main(void) { put(make(), 7); }");
    sandbox.shell(OVERLAP).has(1, &["data-race", "share only the library's static data"]);
}

#[test]
fn a_template_is_repaired_for_another_type_in_another_program_and_not_in_its_test() {
    let sandbox = copied("bag/*");
    let build = "mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; atomfix c++ -g -O2 -pthread client.cpp -o client";
    sandbox.shell(&format!("{build}; {PROFILE}")).has(0, &["  repair: ", "Bag::add ("]);
    sandbox.shell("atomfix harden ./client --profile build -o hard; atomfix check ./hard").has(0, &["1 repair, always on", " gone"]);
    assert!(!sandbox.shell("atomfix infer build/test").has(0, &[]).out.contains("always on"));
}

#[test]
fn a_program_gets_no_repair_for_calls_that_only_its_main_has_made() {
    let sandbox = Sandbox::new();
    let main = "static void *work(void *p) { return add(), p; }
int main(int count, char **words) { pthread_t t; if (count > 1) pthread_create(&t, 0, work, 0), pthread_join(t, 0); else add(); return get() != 1; }";
    sandbox.compile("app.c", &format!("#include <pthread.h>\n{ACCESSORS}\n{main}\n"), &[]);
    assert!(!sandbox.shell("atomfix profile ./app; atomfix infer ./app").has(0, &[]).out.contains("always on"));
}

#[test]
fn two_reads_under_one_mutex_must_agree() {
    let library = format!("{ACCESSORS}\nvoid reset(void) {{ set(5); }} int drift(void) {{ int first = get(); return get() - first; }}");
    let test = "void reset(void); int drift(void); int main(void) { drift(), reset(); }";
    written(&library, test).shell(OVERLAP).has(1, &["beside drift (", "neither serial order gives"]);
}

#[test]
fn a_case_that_a_runner_lists_in_a_table_calls_a_static_library() {
    let sandbox = copied("trip/*");
    sandbox.write("runner.c", "int only(void); int (*cases[])(void) = {only}; int main(void) { return cases[0](); }\n");
    let build = "mkdir build cases; mv test.c cases; atomfix cc -g -O2 -c lib.c; ar rc libpart.a lib.o; atomfix cc -g -O2 -Dmain=only -c cases/test.c
atomfix cc -g -O2 -pthread runner.c test.o libpart.a -o build/test";
    sandbox.shell(&format!("{build}; {OVERLAP}")).has(1, &["trip_end (cases/test.c:2) beside trip_advance"]);
}

const BOX: &str = "struct box { pthread_mutex_t m; int *item, uses; };
struct box *make(void) { struct box *b = calloc(1, sizeof *b); b->item = calloc(1, 4); return b; }
void drop(struct box *b) { free(b->item), free(b); }
void clear(struct box *b) { pthread_mutex_lock(&b->m); free(b->item), b->item = 0; pthread_mutex_unlock(&b->m); }
int peek(struct box *b) { return b->item ? *b->item : 0; }
int count(struct box *b) { return ++b->uses; }
int use(struct box *b) { pthread_mutex_lock(&b->m); int n = count(b); pthread_mutex_unlock(&b->m); return n; }
long table[256];
int grind(long turns, struct box *b) { for (long i = 0; i < turns; i++) ((volatile long *)table)[i & 255]; return b ? peek(b) : 0; }";

fn with_boxes(test: &str) -> Sandbox {
    let declared = "void *make(void), drop(void *), clear(void *); int peek(void *), count(void *), use(void *), grind(long, void *);";
    written(BOX, &format!("{declared}\nint main(void) {{ void *b = make(); {test} drop(b); }}"))
}

#[test]
fn calls_of_two_cases_meet_on_the_object_of_the_later_one() {
    let sandbox = with_boxes("peek(b); drop(b); b = make(); clear(b);");
    sandbox.shell(OVERLAP).has(1, &["clear (", "beside peek (", "1 distinct bug"]);
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", "by taking the program's mutex"]);
}

#[test]
fn a_function_that_the_library_wraps_in_a_critical_section_leaves_the_lock_to_its_caller() {
    with_boxes("use(b); count(b);").shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
}

#[test]
fn a_bug_is_found_at_the_end_of_a_long_call_in_a_long_test() {
    let sandbox = with_boxes("grind(30000000, 0); grind(200000, b); clear(b);");
    sandbox.shell(OVERLAP).has(1, &["beside grind ("]);
    sandbox.shell("atomfix replay $(ls build/test.atomfix/overlap/*/*.schedule | head -1)").has(1, &["peek"]);
}

#[test]
fn a_spin_lock_shows_that_calls_may_overlap() {
    let lock = "#define pthread_mutex_lock(m) while (__atomic_exchange_n((int *)m, 1, __ATOMIC_ACQUIRE)) {}
#define pthread_mutex_unlock(m) __atomic_store_n((int *)m, 0, __ATOMIC_RELEASE)";
    let test =
        "void *make(void), clear(void *); int peek(void *), use(void *); int main(void) { void *b = make(); use(b), peek(b), clear(b); }";
    let said =
        written(&format!("{lock}\n{BOX}"), test).shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside peek (", "1 repair, always on"]);
    assert!(!said.out.contains("beside use ("), "{}", said.out);
}

#[test]
fn an_object_is_its_makers_own_until_it_is_handed_over() {
    let library = "static pthread_mutex_t m; static int *current;
int *make(void) { return calloc(1, 4); } void tune(int *options) { ++*options; }
void start(int *options) { pthread_mutex_lock(&m); current = options, ++*current; pthread_mutex_unlock(&m); }";
    let test = "int *make(void); void tune(int *), start(int *); int main(void) { int *options = make(); tune(options), start(options); }";
    written(library, test).shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
}

#[test]
fn a_repair_covers_a_callee_whose_own_section_is_split() {
    let library = format!("{ACCESSORS}\nint next(void) {{ add(); return get(); }}");
    let sandbox = written(&library, "int next(void); int main(void) { return next() != 1; }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(next): implicated", "(add): implicated"]);
}

#[test]
fn the_mutex_is_taken_in_the_caller_that_forgot_it_and_not_in_a_shared_helper() {
    let library = format!("{BOX}\nint forgetful(struct box *b) {{ return count(b); }}");
    let test = "void *make(void); int use(void *), forgetful(void *); int main(void) { void *b = make(); use(b), forgetful(b); }";
    let said =
        written(&library, test).shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["1 repair, always on", "(forgetful): implicated"]);
    assert!(!said.out.contains("(count): implicated"), "{}", said.out);
}

#[test]
fn overlapped_calls_count_for_coverage() {
    let sandbox = with_boxes("peek(b); clear(b);");
    sandbox.shell(&format!("{OVERLAP} --coverage")).has(1, &["25%  lib.c"]);
    sandbox.shell("atomfix test build/test --coverage").has(4, &[" 0%  lib.c"]);
}

#[test]
fn a_runner_that_forks_for_each_case_is_followed() {
    let cases = ["use(b)", "peek(b), clear(b)"].map(|case| format!("if (!fork()) {case}, exit(0); wait(0);")).concat();
    let sandbox = with_boxes(&format!("int fork(void), wait(int *); {cases}"));
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside peek (", "1 repair, always on"]);
    sandbox.shell("atomfix replay $(ls build/test.atomfix/overlap/*/*.schedule | head -1)").has(1, &["peek"]);
}

#[test]
fn a_destructor_overlaps_calls_on_other_objects() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "pool.h",
        "#include <mutex>
struct Pool { std::mutex m; int free = 0; void grow() { std::lock_guard<std::mutex> hold(m); ++free; } ~Pool() { --free; } };
struct Lease { Pool &pool; ~Lease() { ++pool.free; } };",
    );
    let test = "#include \"pool.h\"\nint main() { Pool pool; pool.grow(); Lease lease{pool}; }\n";
    sandbox.write("test.cpp", test);
    let said = sandbox.shell(&format!("mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; {OVERLAP}"));
    assert!(!said.has(1, &["Lease::~Lease (", "beside Pool::grow"]).out.contains("~Pool"));
}

#[test]
fn an_address_is_no_result_though_it_is_returned_as_a_number() {
    let library = "static pthread_mutex_t m; static void *one;
static long get(void) { pthread_mutex_lock(&m); long own = (long)one; pthread_mutex_unlock(&m); return own; }
long renew(void) { long old = get(); void *own = malloc(old ? 400 : 8); pthread_mutex_lock(&m); one = own; pthread_mutex_unlock(&m); return (long)own; }";
    written(library, "long renew(void); int main(void) { return !renew(); }").shell(OVERLAP).has(0, &["1 pair overlapped"]);
}

#[test]
fn a_source_that_the_runner_includes_is_part_of_the_test() {
    let sandbox = copied("trip/*");
    sandbox.shell(&format!("mkdir cases; mv test.c cases/all.c; echo '#include \"cases/all.c\"' > test.c; FLAGS=; {BUILD}")).has(0, &[]);
    sandbox.shell(OVERLAP).has(1, &["all.c:2) beside trip_advance ("]);
}

#[test]
fn a_static_buffer_of_a_long_call_is_repaired() {
    let library = "int *sum(void) { static volatile char all[40000]; int *own = calloc(1, 4);
for (int i = 0; i < 40000; i++) all[i] = i; for (int i = 0; i < 40000; i++) *own += all[i]; return own; }";
    written(library, "int *sum(void); int main(void) { sum(); }").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on"]);
}

#[test]
fn a_repair_covers_an_exported_callee_that_makes_all_the_writes() {
    let library = format!(
        "{BOX}\nint bump(struct box *b) {{ return ++b->uses; }} int bump_low(struct box *b) {{ return b->uses < 9 ? bump(b) : 0; }}"
    );
    let test = "void *make(void); int use(void *), bump_low(void *); int main(void) { void *b = make(); use(b), bump_low(b); }";
    written(&library, test).shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(bump_low): implicated", "(bump): implicated"]);
}

#[test]
fn a_runner_that_needs_a_report_from_each_child_is_followed() {
    let cases =
        ["use(b)", "peek(b), clear(b)"].map(|case| format!("if (!fork()) {case}, exit(7); if (wait(&end), end != 7 << 8) exit(2);"));
    with_boxes(&format!("int end, fork(void), wait(int *); {}", cases.concat())).shell(OVERLAP).has(1, &["beside peek ("]);
}

#[test]
fn two_constructors_make_two_objects() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "pipe.h",
        "#include <deque>\n#include <mutex>
struct Pipe { std::mutex m; std::deque<int> all; Pipe() {} void put() { std::lock_guard<std::mutex> hold(m); all.push_back(1); } };
struct Named { int id; Named() { static int next; id = ++next; } };",
    );
    sandbox.write("test.cpp", "#include \"pipe.h\"\nint main() { Pipe pipe; pipe.put(); Named named; }\n");
    let said = sandbox.shell(&format!("mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; {OVERLAP}"));
    assert!(!said.has(1, &["beside Named::Named ("]).out.contains("Pipe::Pipe"));
}

const ECHO: &str = "static char digits[12];
int echo(int n) { if (n >= 0) sprintf(digits, \"%d\", n); return atoi(digits); }";
const COPIES: &str = "by a copy for each thread";

#[test]
fn a_scratch_variable_is_shared_until_two_threads_meet_and_then_copied() {
    let sandbox = written(ECHO, "int echo(int); int main(void) { return echo(7) != 7; }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", COPIES]);
    sandbox.write(
        "load.c",
        "#include <assert.h>\n#include <pthread.h>\nint echo(int);
static void *work(void *own) { for (int i = 0; i < 300000; i++) assert(echo((long)own) == (long)own); return 0; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, (void *)11), pthread_join(t, 0); assert(echo(-1) == 11);
pthread_create(&t, 0, work, (void *)222), work((void *)3333), pthread_join(t, 0); }",
    );
    sandbox.shell("atomfix cc -O2 -pthread load.c -o load -Lbuild -lpart; LD_LIBRARY_PATH=dist ./load").has(0, &[]);
    let edit = "atomfix infer build/libpart.so; sed s/digits@/other@/ build/libpart.so.atomfix/plan.toml > edited.toml";
    sandbox.shell(&format!("{edit}; {HARDEN} --plan edited.toml 2>&1")).has(2, &["cannot use copies: other@lib.c is no static variable"]);
}

#[test]
fn a_variable_that_may_carry_a_value_or_is_large_gets_a_lock() {
    let library = format!("{ECHO}\nvoid fill(int *out, int n) {{ *out = echo(n); }}");
    let others = ["int last(void) { return atoi(digits); }", "char *exported = digits;"].map(|more| (format!("{library}\n{more}"), ""));
    for (library, more) in [(library.replace("[12]", "[5000]"), ""), (library, "fill(&n, -1);")].into_iter().chain(others) {
        let sandbox = written(&library, &format!("void fill(int *, int); int main(void) {{ int n; fill(&n, 7); {more} }}"));
        assert!(!sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on"]).out.contains(COPIES), "{library}");
    }
}

#[test]
fn the_repair_of_a_lazy_initialization_leaves_the_later_uses_alone() {
    let library = "static int ready, table[2]; static void prepare(void) { if (!ready) ready = 1, table[0] = 3, table[1] = 4; }
int look_up(int *out) { prepare(); return *out = table[0] + table[1]; }";
    let sandbox = written(library, "int look_up(int *); int main(void) { int n; return look_up(&n) != 7; }");
    let said = sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["1 repair, always on", "(prepare): implicated"]);
    assert!(!said.out.contains("(look_up): implicated"), "{}", said.out);
}

#[test]
fn stores_to_one_flag_need_no_pair() {
    let library = "int used; void touch(int *own) { used = 1, *own = 0, used = 1; }";
    written(library, "void touch(int *); int main(void) { int n; touch(&n); }")
        .shell(PROFILE)
        .has(0, &["0 pairs overlapped among 1 traced call\n"]);
}

#[test]
fn each_thread_has_its_own_errno() {
    let library = format!("#include <errno.h>\n{}", ECHO.replace("if (n >= 0)", "if (errno = 0, strtol(\"1\", 0, n) && !errno)"));
    written(&library, "int echo(int); int main(void) { return echo(7) != 7; }").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[COPIES]);
}

#[test]
fn a_race_on_a_value_that_never_changes_is_harmless() {
    let library = "static volatile int white; int mix(int *own) { white = 5; return *own += white; }";
    written(library, "int mix(int *); int main(void) { int n = 0, m = 1; mix(&n), mix(&m); }").shell(OVERLAP).has(0, &["PASS"]);
}

#[test]
fn a_test_is_told_from_its_library_whatever_its_files_are_called() {
    for (start, name) in [("", "lib.c"), ("#line 1 \"cases.template\"", "test.c")] {
        let sandbox = library("trip", "");
        let build = format!(
            "mkdir tool; cd tool; (echo '{start}'; cat ../test.c) > {name}; atomfix cc -g -O2 {name} -o ../build/test -L../build -lpart -Wl,-rpath,$PWD/../build"
        );
        sandbox.shell(&format!("({build}); {PROFILE}; {HARDEN}")).has(0, &["beside trip_advance (", "1 repair, always on"]);
    }
}

#[test]
fn calls_with_only_temporary_objects_may_overlap() {
    let library =
        "static int serial; int weigh(const char *text) { char *own = strdup(text); int n = *own + ++serial; free(own); return n; }";
    written(library, "int weigh(const char *); int main(void) { weigh(\"a\"); }").shell(OVERLAP).has(1, &["the library's static data"]);
}

#[test]
fn a_case_after_a_long_one_is_tried_by_itself() {
    let sandbox = with_boxes("");
    let test = "#include <gtest/gtest.h>\nextern \"C\" { void *make(), clear(void *); int peek(void *), use(void *); }
TEST(Box, Long) { void *b = make(); for (int i = 0; i < 60000; i++) use(b); }
TEST(Box, Short) { void *b = make(); peek(b), clear(b); }";
    sandbox.write("cases.cpp", test);
    let build = "atomfix c++ -g cases.cpp -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build -lgtest_main -lgtest";
    sandbox.shell(&format!("{build}; {PROFILE}")).has(0, &["1 test not traced to the end", "beside peek ("]);
}

#[test]
fn a_use_of_a_large_block_that_was_just_freed_replays() {
    let library = "static pthread_mutex_t m; static int *volatile table, turns;
void load(void) { pthread_mutex_lock(&m); turns++; int *new = calloc(1, 20000); free(table), table = new; pthread_mutex_unlock(&m); }
int level(void) { return table[2000]; }";
    written(library, "void load(void); int level(void); int main(void) { load(), level(), load(); }")
        .shell(OVERLAP)
        .has(1, &["use-after-free"]);
}

#[test]
fn a_schedule_replays_in_which_a_thread_asks_about_a_file_before_it_opens_one() {
    let library = format!(
        "#include <unistd.h>\n{ACCESSORS}\nint next(void) {{ access(\"lib.c\", R_OK); add(); fclose(fopen(\"lib.c\", \"r\")); return get(); }}"
    );
    let sandbox = written(&library, "int next(void); int main(void) { return next() != 1; }");
    sandbox.shell(OVERLAP).has(1, &["neither serial order gives"]);
    sandbox.shell("atomfix replay build/test.atomfix/overlap/*/*.schedule").has(1, &["the same failure as recorded"]);
}
