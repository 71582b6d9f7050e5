//! What `profile` and `harden` make of a witness.

use super::{
    ACCESSORS, BOX, BUILD, COPIES, ECHO, GUARD, HARDEN, OVERLAP, PROFILE, Sandbox, copied, is_locked, library, with_boxes, written,
};

#[test]
fn a_check_before_the_lock_takes_the_mutex() {
    is_locked("trip", ["repair", "repair"], "trip_advance", "by taking the program's mutex");
}

#[test]
fn a_hidden_counter_becomes_atomic() {
    is_locked("label", ["precaution", "repair"], "label_new", "by an atomic instruction");
}

#[test]
fn a_virtual_hook_takes_the_mutex_of_its_base() {
    is_locked("outlet", ["precaution"; 2], "Outlet::drain", "by taking the program's mutex");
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
fn a_rule_against_an_overlap_removes_its_failure_and_its_stored_repair() {
    let sandbox = library("trip", "");
    sandbox.shell(PROFILE).has(0, &["\"trip_end|trip_advance\" = { thread = \"owner\" }"]);
    sandbox.write("atomfix.toml", "[api]\n\"trip_end|trip_advance\" = { thread = \"owner\" }\n");
    assert!(!sandbox.shell(&format!("{OVERLAP}; {HARDEN}")).has(0, &["PASS"]).out.contains("always on"));
    sandbox.write("build/build-tree.atomfix/witnesses.toml", "schema = 1\n[[witness]]\nfailure = 3\n");
    sandbox.shell(&format!("{HARDEN} 2>&1")).has(2, &["witnesses.toml", "atomfix profile"]);
}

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
fn a_template_is_repaired_for_another_type_in_another_program_and_not_in_its_test() {
    let sandbox = copied("bag/*");
    let build = "mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; atomfix c++ -g -O2 -pthread client.cpp -o client";
    sandbox.shell(&format!("{build}; {PROFILE}")).has(0, &["  precaution: ", "Bag::add ("]);
    sandbox
        .shell("atomfix harden ./client --profile build -o hard; atomfix check ./hard")
        .has(0, &[GUARD, "not found while precautions are on"]);
    assert!(!sandbox.shell("atomfix infer build/test").has(0, &[]).out.contains("always on"));
}

#[test]
fn calls_of_two_cases_meet_on_the_object_of_the_later_one() {
    let sandbox = with_boxes("peek(b); drop(b); b = make(); clear(b);");
    sandbox.shell(OVERLAP).has(1, &["clear (", "beside peek (", "1 distinct bug"]);
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD, "by taking the program's mutex"]);
}

#[test]
fn a_runner_that_forks_for_each_case_is_followed() {
    let cases = ["use(b)", "peek(b), clear(b)"].map(|case| format!("if (!fork()) {case}, exit(0); wait(0);")).concat();
    let sandbox = with_boxes(&format!("int fork(void), wait(int *); {cases}"));
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside peek (", GUARD]);
    sandbox.shell("atomfix replay $(ls build/test.atomfix/overlap/*/*.schedule | head -1)").has(1, &["peek"]);
}

#[test]
fn a_static_buffer_of_a_long_call_is_repaired() {
    let library = "int *sum(void) { static volatile char all[40000]; int *own = calloc(1, 4);
for (int i = 0; i < 40000; i++) all[i] = i; for (int i = 0; i < 40000; i++) *own += all[i]; return own; }";
    written(library, "int *sum(void); int main(void) { sum(); }").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]);
}

#[test]
fn a_static_result_of_the_c_library_is_repaired() {
    let library = |result| format!("#include <time.h>\nint year(time_t at) {{ struct tm own; return {result}->tm_year; }}");
    let test = "int year(long); int main(void) { return year(0) == year(1L << 30); }";
    let sandbox = written(&library("gmtime(&at)"), test);
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside year (", GUARD]);
    let load = "#include <assert.h>\n#include <pthread.h>\nint year(long);
void *work(void *at) { for (int i = 0; i < 200000; i++) assert(year((long)at) == (at ? 104 : 70)); return 0; }
int main(void) { pthread_t other; pthread_create(&other, 0, work, 0), work((void *)(1L << 30)), pthread_join(other, 0); }";
    sandbox.write("load.c", load);
    sandbox
        .shell("atomfix cc -O2 -pthread load.c -o load -Lbuild -lpart; ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=dist ./load")
        .has(0, &[]);
    let fixed = written(&library("gmtime_r(&at, &own)"), test).shell(PROFILE).has(0, &["overlapped calls: "]);
    assert!(!fixed.out.contains(" beside "), "{}", fixed.out);
}

#[test]
fn each_reader_of_a_file_has_its_own_position() {
    let library = |storage| {
        format!(
            "int *parse(FILE *from) {{ {storage} volatile int sum; if (getc(from) != '#' || getc(from) != 'i') return 0;
sum = 0; for (int i = 0; i < 4; i++) sum += getc(from); int *own = malloc(4); return *own = sum, own; }}"
        )
    };
    let test = "int *parse(FILE *); int main(void) { FILE *from = fopen(\"test.c\", \"r\"); return !parse(from); }";
    written(&library("static"), test).shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside parse (", GUARD]);
    let fixed = written(&library("auto"), test).shell(PROFILE).has(0, &["overlapped calls: "]);
    assert!(!fixed.out.contains(" beside "), "{}", fixed.out);
}

#[test]
fn a_mutex_without_a_name_is_kept_though_a_callee_cannot_take_it() {
    let library = "static pthread_mutex_t locks[4]; static int used[4];
int *find(int key) { pthread_mutex_lock(locks + key); int *at = used[key] ? used + key : 0; pthread_mutex_unlock(locks + key); return at; }
void put(int key) { pthread_mutex_lock(locks + key); used[key] = 1; pthread_mutex_unlock(locks + key); }
int has(int key) { return !!find(key); }
void erase(volatile int *at) { if (!*at) abort(); *at = 0; }
int extract(int key) { int *at = find(key); if (at) erase(at); return !!at; }";
    let test = "void put(int); int has(int), extract(int); int main(void) { put(1), has(1); return !extract(1); }";
    written(library, test).shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", "by keeping the program's mutex"]);
}

const ECHOING: &str = "#include <assert.h>\n#include <pthread.h>\nint echo(int);
static void *work(void *own) { for (int i = 0; i < 300000; i++) assert(echo((long)own) == (long)own); return 0; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, (void *)222), work((void *)3333), pthread_join(t, 0); LAST }";

#[test]
fn a_scratch_variable_is_copied_for_calls_that_overlap() {
    let sandbox = written(ECHO, "int echo(int); int main(void) { return echo(7) != 7; }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["1 repair, always on", COPIES]);
    sandbox.write("load.c", ECHOING.replace("LAST", ""));
    sandbox.shell("atomfix cc -O2 -pthread load.c -o load -Lbuild -lpart; LD_LIBRARY_PATH=dist ./load").has(0, &[]);
    sandbox.shell("readelf -lW dist/libpart.so | grep TLS").has(1, &[]);
    let edit = "atomfix infer build/libpart.so; sed s/digits@/other@/ build/libpart.so.atomfix/plan.toml > edited.toml";
    sandbox
        .shell(&format!("{edit}; {HARDEN} --plan edited.toml 2>&1"))
        .has(2, &["cannot use copies: other@lib.c is not a static variable"]);
}

#[test]
fn the_host_of_a_library_may_cancel_a_thread_at_any_instruction() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "lib.cpp",
        "static long lanes[8]; long search(int lane, long (*score)(long)) {
long state = lanes[lane]; for (int i = 0; i < 9999; i++) state = (state ^ state >> 29) * 77UL + 1; return lanes[lane] = score(state); }",
    );
    sandbox.write("atomfix.toml", "[api]\nsearch = \"concurrent\"\n");
    let head = "#include <pthread.h>\n#include <unistd.h>\nlong search(int, long (*)(long)); static long same(long x) { return x; }";
    sandbox.write("test.cpp", format!("{head}\nint main() {{ return search(0, same) == search(0, same); }}"));
    let cancelling = "static void *work(void *) { pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, 0); for (;;) search(1, same); }
int main() { for (int i = 0; i < 3; i++) { pthread_t t; pthread_create(&t, 0, work, 0), usleep(5000), pthread_cancel(t), pthread_join(t, 0); } }";
    sandbox.write("load.cpp", format!("{head}\n{cancelling}"));
    sandbox.shell(&format!("FLAGS=; {BUILD}; {PROFILE}; {HARDEN}")).has(0, &["1 repair, always on"]);
    sandbox.shell("atomfix c++ -O2 -pthread load.cpp -o load -Lbuild -lpart; LD_LIBRARY_PATH=dist ./load").has(0, &[]);
}

fn remembering(library: &str) -> String {
    library.replace("sprintf", "if (n >= 0) sprintf")
}

#[test]
fn a_value_that_is_carried_on_an_untested_path_reaches_other_threads() {
    let sandbox = written(&remembering(ECHO), "int echo(int); int main(void) { return echo(7) != 7; }");
    assert!(!sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]).out.contains(COPIES));
    sandbox
        .write("load.c", ECHOING.replace("LAST", "pthread_create(&t, 0, work, (void *)11), pthread_join(t, 0); assert(echo(-1) == 11);"));
    sandbox
        .shell("atomfix cc -O2 -pthread load.c -o load -Lbuild -lpart; ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=dist ./load")
        .has(0, &[]);
}

#[test]
fn each_thread_has_its_own_errno() {
    let library =
        format!("#include <errno.h>\n{}", ECHO.replace("sprintf", "if (errno = 0, !strtol(\"1\", 0, n) || errno) return 0; sprintf"));
    written(&library, "int echo(int); int main(void) { return echo(7) != 7; }").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[COPIES]);
}

#[test]
fn the_position_of_strtok_is_static_data() {
    let library = "int words(const char *text) { char *own = strdup(text); int n = 0;
  for (char *at = strtok(own, \" \"); at; at = strtok(0, \" \")) n++; free(own); return n; }";
    let sandbox = written(library, "int words(const char *); int main(void) { return words(\"a b\") != 2; }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside words (", GUARD]);
}

#[test]
fn an_update_under_a_lock_of_the_caller_stays_whole_beside_a_repaired_one() {
    let library = "static void (*lock)(int); static int total; void use(void (*own)(int)) { lock = own; } int get(void) { return total; }
void up(void) { lock(1), total++, lock(0); } void down(void) { total--; }";
    let shared = "#include <pthread.h>\nvoid use(void (*)(int)), up(void), down(void); int get(void); static pthread_mutex_t m;
static void lock(int on) { on ? pthread_mutex_lock(&m) : pthread_mutex_unlock(&m); }";
    let sandbox = written(library, &format!("{shared}\nint main(void) {{ use(lock), up(), down(); }}"));
    sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]);
    let main = "void *other(void *no) { up(); return no; }
int main(void) { pthread_t t; use(lock), pthread_create(&t, 0, other, 0), down(), pthread_join(t, 0); return get(); }";
    sandbox.write("client.c", format!("{shared}\n{main}"));
    sandbox.shell("atomfix cc -g -pthread client.c -o client -Lbuild -lpart").has(0, &[]);
    sandbox.shell("LD_LIBRARY_PATH=$PWD/dist atomfix check ./client").has(0, &["no failure found"]);
}

#[test]
fn a_long_suite_without_threads_is_run_once() {
    let sandbox = library("label", "");
    sandbox.shell("atomfix profile --project build -- sh -c 'build/test && sleep 31'").has(0, &["1 run passed", "  precaution: "]);
}

mod whole {
    use super::*;

    #[test]
    fn an_inner_mutex_does_not_hide_the_forgotten_one() {
        is_locked("sums", ["precaution"; 2], "sums_debit", "by taking the program's mutex");
    }

    #[test]
    fn an_overlap_that_nothing_allows_fails_no_test_until_a_rule_does() {
        let library = "int *make(void) { return calloc(1, 4); } int next(int *n) { return ++*n; }";
        let sandbox = written(library, "int *make(void), next(int *); int main(void) { return next(make()) != 1; }");
        let listed = sandbox.shell(OVERLAP).has(4, &["INCONCLUSIVE", "\"next\" = \"concurrent\"", "0 distinct bugs"]);
        assert!(!listed.out.contains("threaded test"), "{}", listed.out);
        sandbox.shell(PROFILE).has(0, &["  precaution: ", "nothing shows that they may overlap"]);
        sandbox.write("atomfix.toml", "[api]\nnext = \"concurrent\"\n");
        sandbox.shell(OVERLAP).has(1, &["atomfix.toml says that they may overlap"]);
        sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  repair: ", "1 repair, always on"]);
    }

    #[test]
    fn a_spin_lock_shows_that_calls_may_overlap() {
        let lock = "#define pthread_mutex_lock(m) while (__atomic_exchange_n((int *)m, 1, __ATOMIC_ACQUIRE)) {}
#define pthread_mutex_unlock(m) __atomic_store_n((int *)m, 0, __ATOMIC_RELEASE)";
        let test = "void *make(void), clear(void *); int peek(void *), use(void *); int main(void) { void *b = make(); use(b), peek(b), clear(b); }";
        let said = written(&format!("{lock}\n{BOX}"), test).shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["beside peek (", GUARD]);
        assert!(!said.out.contains("beside use ("), "{}", said.out);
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
        let said = written(&library, test).shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &[GUARD, "(forgetful): data race"]);
        assert!(!said.out.contains("(count): data race"), "{}", said.out);
    }

    #[test]
    fn a_repair_covers_an_exported_callee_that_makes_all_the_writes() {
        let library = format!(
            "{BOX}\nint bump(struct box *b) {{ return ++b->uses; }} int bump_low(struct box *b) {{ return b->uses < 9 ? bump(b) : 0; }}"
        );
        let test = "void *make(void); int use(void *), bump_low(void *); int main(void) { void *b = make(); use(b), bump_low(b); }";
        written(&library, test).shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["(bump_low): data race", "(bump): data race"]);
    }

    #[test]
    fn a_variable_that_may_carry_a_value_or_is_large_gets_a_lock() {
        let library = format!("{ECHO}\nvoid fill(int *out, int n) {{ *out = echo(n); }}");
        let others = ["int last(void) { return atoi(digits); }", "char *exported = digits;"].map(|more| (format!("{library}\n{more}"), ""));
        for (library, more) in [(library.replace("[12]", "[5000]"), ""), (remembering(&library), "fill(&n, -1);")].into_iter().chain(others)
        {
            let sandbox = written(&library, &format!("void fill(int *, int); int main(void) {{ int n; fill(&n, 7); {more} }}"));
            assert!(!sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]).out.contains(COPIES), "{library}");
        }
    }

    #[test]
    fn a_buffer_whose_tail_carries_a_value_gets_no_copies() {
        let library = "static union { char head[8]; long whole; } kept;
long stamp(long *out, int n) { if (n < 0) kept.whole = 1L << 40; kept.head[0] = n; return *out = kept.whole; }";
        let sandbox = written(library, "long stamp(long *, int); int main(void) { long n; stamp(&n, -1), stamp(&n, 1); }");
        assert!(!sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &[GUARD]).out.contains(COPIES));
    }

    #[test]
    fn the_repair_of_a_lazy_initialization_leaves_the_later_uses_alone() {
        let library = "static int ready, table[2]; static void prepare(void) { if (!ready) ready = 1, table[0] = 3, table[1] = 4; }
int look_up(int *out) { prepare(); return *out = table[0] + table[1]; }";
        let sandbox = written(library, "int look_up(int *); int main(void) { int n; return look_up(&n) != 7; }");
        let said = sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &[GUARD, "(prepare): data race"]);
        assert!(!said.out.contains("(look_up): data race"), "{}", said.out);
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
    fn a_scratch_variable_gets_copies_though_the_same_call_needs_a_lock_for_other_data() {
        let library = format!(
            "{ECHO}\nstatic int *last; static void remember(int n) {{ free(last), last = malloc(4), *last = n; }}
void fill(int *out, int n) {{ remember(n), *out = echo(n); }}"
        );
        let sandbox = written(&library, "void fill(int *, int); int main(void) { int n; fill(&n, 7), fill(&n, 8); }");
        let said =
            sandbox.shell(&format!("{PROFILE}; {HARDEN} -v")).has(0, &["1 repair, always on", GUARD, COPIES, "(remember): data race"]);
        assert!(!said.out.contains("(fill): data race"), "{}", said.out);
    }

    #[test]
    fn a_fixed_library_gets_no_repair() {
        for name in ["trip", "label", "sums", "outlet"] {
            let fixed = library(name, "-DFIXED").shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["overlapped calls: "]);
            assert!(!fixed.out.contains("always on") && !fixed.out.contains(" beside "), "{}", fixed.out);
        }
    }
}
