//! The file that `harden` writes with default flags is right and alive when it runs by itself. The programs are in `shipped/`.

use crate::check::sandbox::Sandbox;

const HARDEN: &str = "atomfix profile ./app --seed 1; atomfix harden ./app -o hard";

fn built(name: &str, source: &str, flags: &[&str]) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile(name, source, &[&["-O2"], flags].concat());
    sandbox
}

#[test]
fn a_caller_of_setjmp_is_repaired_and_a_jump_ends_its_hold() {
    for flags in [&[][..], &["-DCLEANUP"]] {
        let sandbox = built("app.c", include_str!("shipped/jumping_worker.c"), flags);
        assert!(!sandbox.shell(HARDEN).has(0, &["1 repair, always on"]).out.contains("not covered"));
        sandbox.shell("atomfix check ./hard").has(0, &["1 failure gone"]);
        sandbox.shell("./hard 100000").has(0, &[]);
        // A hold that outlived the jump would be given up at the join.
        let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1 ./hard 1 jump").has(0, &["atomfix"]);
        assert!(!said.err.contains("join"), "{}", said.err);
    }
}

#[test]
fn a_count_under_a_read_lock_and_one_of_several_stripes_races() {
    let sandbox = built("app.c", include_str!("shipped/striped_table.c"), &[]);
    sandbox.shell(&format!("{HARDEN}; ./hard 300000")).has(0, &["protects table.count, by an atomic instruction"]);
}

const POOL: &str = include_str!("shipped/pool.c");
const TAKES: &str = "by taking the program's mutex";
/// Races alone decide.
const HARDEN_BY_RACES: &str = "atomfix profile ./app --seed 1 --no-experiments; atomfix harden -v ./app -o hard";

#[test]
fn a_mutex_behind_a_pointer_or_in_an_array_is_taken() {
    for (flag, address) in [
        ("-DEARLY", "offset = 0\n\n[lock.address.pointer]\nrecord = \"pool\"\noffset = 24\n"),
        ("-DWRAPPED", "offset = 8\n\n[lock.address.pointer]\nrecord = \"pool\"\noffset = 72\n"),
        ("-DARRAY", "array = \"pools@app.c\"\noffset = 32\n"),
    ] {
        let sandbox = built("app.c", POOL, &[flag]);
        sandbox.shell(&format!("{HARDEN_BY_RACES}; cat app.atomfix/plan.toml")).has(0, &[TAKES, address]);
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=0 ./hard 100000").has(0, &[]);
    }
}

#[test]
fn a_function_that_does_not_go_on_to_use_the_pointer_gets_an_injected_lock() {
    for flag in ["-DNEVER", "-DLATE"] {
        let sandbox = built("app.c", POOL, &[flag]);
        assert!(!sandbox.shell(HARDEN_BY_RACES).has(0, &["protects pool.spare"]).out.contains(TAKES));
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none ./hard 100000").has(0, &[]);
        sandbox.shell("atomfix check ./hard -- 1").has(0, &["no failure found"]);
    }
}

#[test]
fn functions_that_lack_a_mutex_behind_a_pointer_are_protected_and_do_not_read_it() {
    let sandbox = built("app.c", include_str!("shipped/sealed.c"), &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 3 --no-experiments && atomfix harden ./app -v -o hard");
    assert!(!said.has(0, &["(take_one)", "(take_two)"]).out.contains(TAKES));
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none ./hard 100000").has(0, &[]);
}

#[test]
fn a_thread_can_still_be_cancelled_at_any_instruction() {
    let sandbox = Sandbox::new();
    sandbox
        .write("allow.cpp", "#include <pthread.h>\nvoid allow_cancellation() { pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, 0); }\n");
    sandbox.compile("app.cpp", include_str!("shipped/cancelled.cpp"), &["-O2", "allow.cpp"]);
    sandbox.shell(&format!("{HARDEN}; ./hard search")).has(0, &["1 repair, always on"]);
}

#[test]
fn no_repair_holds_a_thread_back_until_it_is_told_to_stop() {
    let sandbox = built("app.c", include_str!("shipped/gauge.c"), &[]);
    assert!(!sandbox.shell(HARDEN).has(0, &["a forced interleaving fails the test"]).out.contains("(main), against"));
    // A lock from the start to the stop would be revoked, since its holder spins.
    let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1:max_overhead=0 ./hard wait").has(0, &["atomfix"]);
    assert!(!said.err.contains("spinning"), "{}", said.err);
}

#[test]
fn no_lock_spans_a_call_in_which_a_library_waits_or_runs_handlers() {
    let refused = "level, app.c:14 .. app.c:16 (work): the thread waits";
    let waiting = ["loop_run(handle)", "loop_wait(0)", "loop_wait(1)", "loop_wait(2)"].map(|call| (call, refused));
    for (call, expected) in waiting.into_iter().chain([("table_find(compare)", "protects level")]) {
        let sandbox = Sandbox::new();
        sandbox.write("loop.c", include_str!("shipped/event_loop.c"));
        sandbox.shell("clang-22 -O2 -fPIC -shared loop.c -o libloop.so").has(0, &[]);
        sandbox.compile("app.c", include_str!("shipped/loop_user.c"), &[&format!("-DCALL={call}"), "./libloop.so"]);
        sandbox.shell(HARDEN_BY_RACES).has(0, &[expected]);
    }
}

#[test]
fn no_lock_spans_a_barrier_of_openmp() {
    let sandbox = built("app.c", include_str!("shipped/phases.c"), &["-fopenmp"]);
    sandbox.shell(HARDEN_BY_RACES).has(0, &["the thread waits"]);
    let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1:max_overhead=none ./hard 200").has(0, &[]);
    assert!(!said.err.contains("spinning"), "{}", said.err);
}

#[test]
fn a_deadlock_that_the_experiments_or_check_find_is_repaired() {
    for find in ["atomfix profile ./app --seed 1", "atomfix profile ./app --seed 1 --no-experiments; ! atomfix check ./app"] {
        let sandbox = built("app.c", include_str!("shipped/crossed.c"), &[]);
        sandbox.shell(&format!("{find}; atomfix harden -v ./app -o hard")).has(0, &["against deadlock-lock", "1 repair, always on"]);
        sandbox.shell("ATOMFIX_OPTIONS=max_overhead=0 ./hard 200000").has(0, &[]);
    }
}

#[test]
fn a_run_that_hangs_is_ended_long_before_its_minute() {
    // The first run passes. In the others the thread waits for a day, or polls for ever.
    let source = "#include <pthread.h>\n#include <sys/stat.h>\n#include <time.h>\n#include <unistd.h>
int runs;
int main(void) {
  runs++;
  static pthread_mutex_t mutex;
  static pthread_cond_t never;
  struct timespec tomorrow = {time(0) + 86400};
  if (mkdir(\"ran\", 0700) == 0) return 0;
  pthread_mutex_lock(&mutex);
  for (;;) WAIT;
}\n";
    // Both would exceed the time limit of this test. Only real runs find the folder of the first.
    let profile = "atomfix profile ./app --seed 1 --no-experiments --no-sandbox";
    let waiting = built("app.c", source, &["-DWAIT=pthread_cond_timedwait(&never, &mutex, &tomorrow)"]);
    waiting.shell(&format!("{profile} --runs 2 --timeout 3600")).has(0, &["1 deadlocked"]);
    built("app.c", source, &["-DWAIT=usleep(1000)"]).shell(&format!("{profile} --runs 4")).has(0, &["3 time limit"]);
}

#[test]
fn a_deadlock_beside_an_idle_event_loop_ends_a_command_that_has_no_time_limit() {
    let source = "#include <pthread.h>\n#include <semaphore.h>\n#include <sys/epoll.h>\n#include <sys/eventfd.h>\n#include <sys/timerfd.h>
#include <unistd.h>
static sem_t done;
static int turns;
// With `late`, a process of another group writes to it after four seconds.
static int new_pipe(int late) {
  int ends[2];
  if (!pipe(ends) && late && !fork()) setpgid(0, 0), sleep(4), _exit(write(ends[1], ends, 1) != 1);
  return ends[0];
}
static void *loop(void *unused) {
  int set = epoll_create1(0), source = SOURCE;
  struct epoll_event event = {EPOLLIN};
  timerfd_settime(source, 0, &(struct itimerspec){{0}, {4}}, 0);
  epoll_ctl(set, EPOLL_CTL_ADD, source, &event);
  epoll_wait(set, &event, 1, -1);
  turns++;
  sem_post(&done);
  return unused;
}
int main(void) { pthread_t t; sem_init(&done, 0, 0); pthread_create(&t, 0, loop, 0); sem_wait(&done); return turns - 1; }\n";
    let profile = "atomfix profile ./app --runs 1 --no-experiments --swap -- ./app";
    for silent in ["-DSOURCE=eventfd(0, 0)", "-DSOURCE=new_pipe(0)"] {
        built("app.c", source, &[silent]).shell(profile).has(2, &["deadlocked"]);
    }
    for late in ["-DSOURCE=timerfd_create(CLOCK_MONOTONIC, 0)", "-DSOURCE=new_pipe(1)"] {
        built("app.c", source, &[late]).shell(profile).has(0, &["1 run passed"]);
    }
}

#[test]
fn a_test_that_fails_whenever_its_threads_overlap_is_learned_from_serial_runs() {
    // Each thread works for longer than a head start lasts.
    let source = "#include <pthread.h>\n#include <time.h>
static int inside, overlaps;
static void *work(void *p) {
  overlaps += inside++;
  for (struct timespec used = {0}; used.tv_nsec < 50000000;) clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  inside--;
  return p;
}
int main(void) { pthread_t t[2]; for (int i = 0; i < 2; i++) pthread_create(&t[i], 0, work, 0); pthread_join(t[0], 0); pthread_join(t[1], 0); return overlaps; }\n";
    let script = "atomfix profile ./app --seed 1 --runs 6 --no-experiments; atomfix harden ./app -o hard";
    built("app.c", source, &[]).shell(script).has(0, &["protects inside"]);
}

#[test]
fn the_next_command_names_the_library_that_has_the_bug() {
    let sandbox = Sandbox::new();
    sandbox.write("ticket.c", "static int last;\nint next_ticket(void) { return ++last; }\n");
    sandbox.shell("atomfix cc -g -O2 -fPIC -shared ticket.c -o libticket.so").has(0, &[]);
    let source = "#include <pthread.h>\nint next_ticket(void);\nstatic void *draw(void *p) { next_ticket(); return p; }
int main(void) { pthread_t t; pthread_create(&t, 0, draw, 0); draw(0); pthread_join(t, 0); return next_ticket() != 3; }\n";
    sandbox.compile("app.c", source, &["-L.", "-lticket", "-Wl,-rpath,$ORIGIN"]);
    let said = sandbox.shell("atomfix profile ./app --seed 1").has(0, &[]);
    let (_, next) = said.out.split_once("Next: ").expect("a next command");
    assert_eq!(next.lines().count(), 1, "{next}");
    sandbox.shell(next).has(0, &["1 repair, always on", "protects last"]);
}

#[test]
fn the_summary_begins_with_the_failure_that_was_repaired() {
    let sandbox = built("app.c", include_str!("shipped/jumping_worker.c"), &[]);
    let summary = || sandbox.shell("atomfix harden ./app -o hard").has(0, &[]).out;
    sandbox.shell("atomfix profile ./app --seed 1").has(0, &[]);
    let said = summary();
    assert!(
        said.starts_with("repaired: assert at app.c:47\nlocked under any load: 1 region with a failure or a [[require]] entry"),
        "{said}"
    );
    sandbox.write("atomfix.toml", "[[ignore]]\nvariable = \"next_job\"\n");
    let said = summary();
    assert!(said.starts_with("NOTHING IS PROTECTED\nnot protected: "), "{said}");
}

#[test]
fn the_threads_of_a_serial_run_share_one_processor() {
    // It stands for a pool whose workers all exist before their work does, and which fails whenever they can run at once.
    let source = "#define _GNU_SOURCE\n#include <pthread.h>\n#include <sched.h>
static int jobs, processors;
static void *work(void *p) { cpu_set_t own; sched_getaffinity(0, sizeof own, &own); processors = CPU_COUNT(&own), jobs++; return p; }
int main(void) { pthread_t t[2]; for (int i = 0; i < 2; i++) pthread_create(&t[i], 0, work, 0); pthread_join(t[0], 0); pthread_join(t[1], 0); return processors > 1; }\n";
    let script = "atomfix profile ./app --seed 1 --runs 6 --no-experiments; atomfix harden ./app -o hard";
    let sandbox = built("app.c", source, &[]);
    sandbox.shell(script).has(0, &["protects jobs"]);
    sandbox
        .shell("mkdir out; mv app out; atomfix profile --project out --no-experiments -- sh -c 'out/app; out/app'")
        .has(0, &["1 run passed"]);
}

#[test]
fn data_that_the_owner_of_its_mutex_lends_gets_no_repair() {
    // The owner of the mutex lends its data to a helper.
    let source = "#include <pthread.h>\n#include <semaphore.h>
pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
sem_t lent, back;
int total;
void add(int n) { pthread_mutex_lock(&mutex); total += n; pthread_mutex_unlock(&mutex); }
void halve(void) { pthread_mutex_lock(&mutex); total /= 2; pthread_mutex_unlock(&mutex); }
void triple(void) { total *= 3; }
static void *help(void *p) { add(2); sem_wait(&lent); triple(); sem_post(&back); halve(); return p; }
static void *own(void *p) {
  for (int seen = 0; !seen; pthread_mutex_unlock(&mutex)) { pthread_mutex_lock(&mutex); if ((seen = total)) sem_post(&lent), sem_wait(&back); }
  add(2);
  return p;
}
int main(void) {
  pthread_t t[2]; sem_init(&lent, 0, 0); sem_init(&back, 0, 0);
  pthread_create(t, 0, help, 0); pthread_create(t + 1, 0, own, 0); pthread_join(t[0], 0); pthread_join(t[1], 0);
}\n";
    // No hoist spans the spin, so a precaution there would be on a cycle with another.
    let spins = source
        .replace("sem_t lent, back;", "#include <unistd.h>\nsem_t lent;\n_Atomic int back;")
        .replace(" sem_init(&back, 0, 0);", "")
        .replace("sem_post(&back);", "usleep(2000), back = 1;")
        .replace("sem_post(&lent), sem_wait(&back);", "{ sem_post(&lent); while (!back) {} total++; }");
    for source in [source, &spins] {
        let sandbox = built("app.c", source, &[]);
        sandbox.shell("atomfix profile ./app --seed 1 --no-experiments; atomfix harden ./app -o hard && ./hard").has(0, &[]);
        assert!(!sandbox.read("app.atomfix/plan.toml").contains("class = \"repair\""));
    }
}

/// `more` has functions that lack the mutex. The two `calls` overlap if the program has an argument, which the profile has not.
fn stock(flags: &[&str], more: &str, [one, other]: [&str; 2]) -> (Sandbox, String) {
    let source = include_str!("shipped/stock.c").replace("MORE;", more).replace("ONE;", one).replace("OTHER;", other);
    let sandbox = built("app.c", &source, flags);
    let said = sandbox.shell("atomfix profile ./app --runs 3 --no-experiments && atomfix harden ./app -v -o hard").has(0, &[]);
    (sandbox, said.out)
}

#[test]
fn a_function_with_an_injected_lock_excludes_one_that_takes_the_mutex() {
    let more = "void early(struct stock *s) { s->count--; LOCK, s->calls++, UNLOCK; }\nvoid never(struct stock *s) { s->count--; }";
    let (sandbox, said) = stock(&["-DPOINTED"], more, ["early(s);", "never(s);"]);
    assert!(said.contains(TAKES) && said.contains("2 precautions"), "{said}");
    sandbox.shell("atomfix check ./hard --require-complete -- overlap").has(0, &["assert at", "hard: no failure found"]);
}

#[test]
fn functions_whose_callee_may_not_use_the_object_get_an_injected_lock() {
    let more = "static void take(struct stock *s, int n) { if (n) s->count -= n; }
        void locked(struct stock *s) { LOCK, take(s, 0), UNLOCK; }
        void one(struct stock *s) { take(s, 1); }
        void other(struct stock *s) { take(s, 1); }";
    let (sandbox, said) = stock(&[], more, ["locked(s), one(s);", "other(s);"]);
    assert!(said.contains("(one)") && said.contains("(other)") && !said.contains("without a lock"), "{said}");
    sandbox.shell("atomfix check ./hard --require-complete -- overlap").has(0, &["assert at", "hard: no failure found"]);
}

#[test]
fn a_function_that_holds_another_lock_gets_an_injected_one_or_is_named() {
    let more = "static pthread_mutex_t m; void wrong(struct stock *s) { pthread_mutex_lock(&m), s->count--, pthread_mutex_unlock(&m); }";
    let (sandbox, _) = stock(&["-DPOINTED"], more, ["wrong(s);", "wrong(s);"]);
    sandbox.shell("atomfix check ./hard --require-complete -- overlap").has(0, &["assert at", "hard: no failure found"]);
    let (_, said) = stock(&["-DREADERS"], more, ["wrong(s);", "wrong(s);"]);
    let lines = ["not protected: 1 region with inconsistent locking", "(wrong): it lacks a mutex that cannot be taken there"];
    assert!(lines.iter().all(|line| said.contains(line)), "{said}");
}
