//! Which calls are overlapped, and what counts as a witness.

use super::{ACCESSORS, BOX, BUILD, OVERLAP, PROFILE, Sandbox, copied, library, with_boxes, written};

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
fn each_caller_has_its_own_output_buffer() {
    let library = format!("{ACCESSORS}\nvoid name(int n, char *out) {{ set(n); strcpy(out, \"a\"); strcat(out, \"b\"); get(); }}");
    let test = "void name(int, char *); int main(void) { char out[8]; name(1, out); return strcmp(out, \"ab\"); }";
    written(&library, test).shell(OVERLAP).has(0, &["1 pair overlapped"]);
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
fn a_bug_is_found_at_the_end_of_a_long_call_in_a_long_test() {
    let sandbox = with_boxes("grind(30000000, 0); grind(200000, b); clear(b);");
    sandbox.shell(OVERLAP).has(1, &["beside grind ("]);
    sandbox.shell("atomfix replay $(ls build/test.atomfix/overlap/*/*.schedule | head -1)").has(1, &["peek"]);
}

#[test]
fn overlapped_calls_count_for_coverage() {
    let sandbox = with_boxes("peek(b); clear(b);");
    sandbox.shell(&format!("{OVERLAP} --coverage")).has(1, &["25%  lib.c"]);
    sandbox.shell("atomfix test build/test --coverage").has(4, &[" 0%  lib.c"]);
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
struct Pipe { std::mutex m; std::deque<int> all; Pipe(int) {} void put() { std::lock_guard<std::mutex> hold(m); all.push_back(1); } };
struct Heir : Pipe { using Pipe::Pipe; };
struct Named { int id; Named() { static int next; id = ++next; } };",
    );
    sandbox.write("test.cpp", "#include \"pipe.h\"\nint main() { Pipe pipe(1); pipe.put(); Heir heir(1); heir.put(); Named named; }\n");
    let said = sandbox.shell(&format!("mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; {OVERLAP}"));
    assert!(!said.has(1, &["beside Named::Named ("]).out.contains("::Pipe ("));
}

#[test]
fn a_case_after_a_long_one_is_tried_by_itself() {
    let sandbox = with_boxes("");
    let test = "#include <gtest/gtest.h>\nextern \"C\" { void *make(), clear(void *); int peek(void *), use(void *); }
static void *stress(void *b) { for (int i = 0; i < 60000; i++) use(b); return b; }
TEST(Box, Long) { pthread_t t; pthread_create(&t, 0, stress, make()), stress(make()), pthread_join(t, 0); }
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

#[test]
fn a_library_that_calls_back_is_no_test_framework() {
    let library =
        format!("{BOX}\nvoid each(void (*visit)(void)) {{ visit(); }}\n#line 1 \"other.c\"\nint count_of(int *n) {{ return *n; }}");
    let test = "void *make(void), clear(void *), each(void (*)(void)); int peek(void *), count_of(int *), n; static void visit(void) { count_of(&n); }
int main(void) { void *b = make(); each(visit), peek(b), clear(b); }";
    written(&library, test).shell(OVERLAP).has(1, &["beside peek ("]);
}

#[test]
fn a_call_that_frees_its_object_is_repeated_on_a_copy() {
    let library = |storage: &str| {
        format!(
            "struct text {{ char *line; }}; static {storage} char *cursor;
struct text *load(const char *line) {{ struct text *new = malloc(sizeof *new); new->line = strdup(line); return new; }}
int render(struct text *own) {{ int n = 0; for (cursor = own->line; *cursor; cursor++) n += ++*cursor; free(own->line), free(own); return n; }}"
        )
    };
    let test = "void *load(const char *); int render(void *); int main(void) { return !render(load(\"ab\")); }";
    written(&library("volatile"), test).shell(OVERLAP).has(1, &["render (test.c:6) beside render (", "separate objects"]);
    let fixed = written(&library("_Thread_local"), test).shell(&format!("{OVERLAP} || test $? = 4")).has(0, &["0 distinct bugs"]);
    assert!(!fixed.out.contains(" beside "), "{}", fixed.out);
}

#[test]
fn an_argument_may_be_a_virtual_base_of_the_callers_object() {
    let sandbox = Sandbox::new();
    let header =
        "#include <shared_mutex>\nstruct Shape { virtual int size() const = 0; }; struct Named { virtual ~Named() {} long name = 1; };
struct Box : Named, virtual Shape { int side = 3; int size() const override; };
struct Index { std::shared_mutex m; int queries = 0; int query(const Shape &); };";
    let library = "int Box::size() const { return side; }
int Index::query(const Shape &shape) { if (shape.size() != 3) throw 1; std::shared_lock held(m); return ++queries; }";
    sandbox.write("lib.cpp", format!("{header}\n{library}\n"));
    sandbox.write("test.cpp", format!("{header}\nint main() {{ Index index; return index.query(Box()) != 1; }}\n"));
    sandbox.shell(&format!("FLAGS=; {BUILD}; {OVERLAP}")).has(1, &["Index::query (test.cpp:5) beside Index::query ("]);
}

#[test]
fn a_constructor_has_an_object_though_its_trace_ends_before_it_writes_that() {
    let sandbox = Sandbox::new();
    let header = "struct Speller { long sum; Speller(); };";
    let library = "static int users; volatile long table[256];
Speller::Speller() { users++; long all = 0; for (int i = 0; i < 600000; i++) all += table[i & 255]; sum = all + users; }";
    sandbox.write("lib.cpp", format!("{header}\n{library}\n"));
    sandbox.write("test.cpp", format!("{header}\nint main() {{ return Speller().sum != 1; }}\n"));
    sandbox.shell(&format!("FLAGS=; {BUILD}; {OVERLAP}")).has(1, &["beside Speller::Speller (", "separate objects"]);
}

#[test]
fn a_test_that_fails_only_under_the_gate_is_named_as_the_obstacle() {
    let library = "static pthread_rwlock_t lock; static int count;
void add(void) { pthread_rwlock_wrlock(&lock); count++; pthread_rwlock_unlock(&lock); }
void finish(void) { pthread_rwlock_destroy(&lock); }";
    let sandbox = written(library, "void add(void), finish(void); int main(void) { add(), finish(), add(); }");
    sandbox.shell(PROFILE).has(0, &["1 test failed without any overlap"]);
}

mod whole {
    use super::*;

    #[test]
    fn a_count_of_running_jobs_is_meant_to_be_seen() {
        written(ACCESSORS, "int job(void); int main(void) { return job(); }").shell(OVERLAP).has(0, &["1 pair overlapped"]);
    }

    #[test]
    fn a_static_buffer_is_found_though_the_test_has_one_object() {
        let library = "char *make(void) { uselocale(LC_GLOBAL_LOCALE); return calloc(1, 32); }
void put(char *text, int n) { static char digits[12]; sprintf(digits, \"%d\", n); strcat(text, digits); }";
        let sandbox = written(library, "char *make(void); void put(char *, int); int main(void) { put(make(), 7); }");
        sandbox.shell(OVERLAP).has(1, &["data-race", "share only the library's static data"]);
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

    #[test]
    fn a_function_that_the_library_wraps_in_a_critical_section_leaves_the_lock_to_its_caller() {
        with_boxes("use(b); count(b);").shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn an_object_is_its_makers_own_until_it_is_handed_over() {
        let library = "static pthread_mutex_t m; static int *current;
int *make(void) { return calloc(1, 4); } void tune(int *options) { ++*options; }
void start(int *options) { pthread_mutex_lock(&m); current = options, ++*current; pthread_mutex_unlock(&m); }";
        let test =
            "int *make(void); void tune(int *), start(int *); int main(void) { int *options = make(); tune(options), start(options); }";
        written(library, test).shell(OVERLAP).has(4, &["nothing shows that they may overlap", "0 distinct bugs"]);
    }

    #[test]
    fn a_source_that_the_runner_includes_is_part_of_the_test() {
        let sandbox = copied("trip/*");
        sandbox
            .shell(&format!("mkdir cases; mv test.c cases/all.c; echo '#include \"cases/all.c\"' > test.c; FLAGS=; {BUILD}"))
            .has(0, &[]);
        sandbox.shell(OVERLAP).has(1, &["all.c:2) beside trip_advance ("]);
    }

    #[test]
    fn stores_to_one_flag_need_no_pair() {
        let library = "int used; void touch(int *own) { used = 1, *own = 0, used = 1; }";
        written(library, "void touch(int *); int main(void) { int n; touch(&n); }")
            .shell(PROFILE)
            .has(0, &["0 pairs overlapped among 1 traced call\n"]);
    }

    #[test]
    fn a_race_on_a_value_that_never_changes_is_harmless() {
        let library = "static volatile int white; int mix(int *own) { white = 5; return *own += white; }";
        written(library, "int mix(int *); int main(void) { int n = 0, m = 1; mix(&n), mix(&m); }").shell(OVERLAP).has(0, &["PASS"]);
    }

    #[test]
    fn a_race_on_a_value_that_differs_between_calls_is_harmful() {
        let library = "static int serial; int *make(void) { int *own = malloc(4); return *own = serial++, own; }";
        written(library, "int *make(void); int main(void) { make(), make(); }").shell(OVERLAP).has(1, &["data-race", "beside make ("]);
    }

    #[test]
    fn calls_with_only_temporary_objects_may_overlap() {
        let library =
            "static int serial; int weigh(const char *text) { char *own = strdup(text); int n = *own + ++serial; free(own); return n; }";
        written(library, "int weigh(const char *); int main(void) { weigh(\"a\"); }").shell(OVERLAP).has(1, &["the library's static data"]);
    }

    #[test]
    fn a_library_may_free_by_a_callback_of_the_test() {
        let library = BOX.replace("free(b->item), b->item = 0", "release(b->item), b->item = 0");
        let test =
            "void *make(void), clear(void *); int peek(void *); extern void (*release)(void *); static void own(void *p) { free(p); }
int main(void) { release = own; void *b = make(); peek(b), clear(b); }";
        written(&format!("void (*release)(void *);\n{library}"), test).shell(OVERLAP).has(1, &["beside peek ("]);
    }

    #[test]
    fn a_block_that_is_read_after_the_unlock_meets_the_call_that_has_made_it() {
        let library = "static pthread_mutex_t m; static char *name;
void set(const char *new) { pthread_mutex_lock(&m); free(name), name = strdup(new); pthread_mutex_unlock(&m); }
int get(void) { pthread_mutex_lock(&m); char *own = name; pthread_mutex_unlock(&m); return *own; }";
        let sandbox = written(library, "void set(const char *); int get(void); int main(void) { set(\"a\"); return !get(); }");
        sandbox.shell(OVERLAP).has(1, &["get (", "beside set (", "use-after-free"]);
    }

    #[test]
    fn a_unity_build_includes_cases_that_have_another_extension() {
        let sandbox = written(ACCESSORS, "int main(void) {}");
        sandbox.write("case.cc", "extern \"C\" { void add(); int get(); }\nstatic int run() { add(); return get() != 1; }\n");
        sandbox.write("unity.cxx", "#include \"case.cc\"\nint main() { return run(); }\n");
        sandbox.shell("atomfix c++ -g unity.cxx -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build").has(0, &[]);
        sandbox.shell(OVERLAP).has(1, &["case.cc:2) beside add ("]);
    }
}
