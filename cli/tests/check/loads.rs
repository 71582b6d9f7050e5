//! `fix` with a stress load, and repairs from the logs of ThreadSanitizer.
//!
//! Each library spends nearly all its time inside its bug, so that its load also fails where the threads share one processor.

use super::sandbox::{Said, Sandbox};

const HEAD: &str = "#include <pthread.h>
#include <stdlib.h>
#define WORK for (volatile int turn = 0; turn < 3000; turn++) {}
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
#define LOCKED(code) pthread_mutex_lock(&mutex); code; pthread_mutex_unlock(&mutex)
";
/// Its threads draw numbers, first with `FIRST` and then with `SECOND`. Each must come once.
pub(super) const LOAD: &str = "#include <pthread.h>
#include <unistd.h>
long FIRST(void), SECOND(void);
static _Atomic char drawn[2][1 << 17];
static void *draw(void *phase) {
  for (int i = 0; i < 10000; i++)
    if (drawn[(long)phase][phase ? SECOND() : FIRST()]++) _exit(1);
  return 0;
}
int main(void) {
  for (long phase = 0; phase < 1 + (FIRST != SECOND); phase++) {
    pthread_t threads[3];
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], 0, draw, (void *)phase);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], 0);
  }
}
";
pub(super) const UNLOCKED: &str = "static long next;
static long after(long number) { WORK return number + 1; }
long take(void) {
  long own = next;
  next = after(own);
  return own;
}
long take_two(void) { long own = next; next = after(own) + 1; return own; }
";
const FIX: &str = "atomfix fix libn.so -o dist/libn.so --timeout 250";

/// The library `libn.so`, and `load`, which calls `take`.
pub(super) fn library(code: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("n.c", format!("{HEAD}{code}"));
    sandbox.write("load.c", LOAD);
    sandbox.shell("mkdir dist; atomfix cc -w -g -O2 -pthread -fPIC -shared n.c -o libn.so").good();
    client(&sandbox, "load", ["take"; 2]);
    sandbox
}

/// It is built without atomfix.
pub(super) fn client(sandbox: &Sandbox, name: &str, [first, second]: [&str; 2]) {
    let link = "-L. -ln -Wl,--enable-new-dtags,-rpath,$PWD";
    sandbox.shell(&format!("gcc -O2 -pthread -DFIRST={first} -DSECOND={second} load.c -o {name} {link}")).good();
}

#[track_caller]
pub(super) fn passes(sandbox: &Sandbox, client: &str) {
    sandbox.shell(&format!("for _ in 1 2 3; do ATOMFIX_OPTIONS=max_overhead=0 LD_LIBRARY_PATH=dist ./{client}; done")).good();
}

#[track_caller]
fn repaired(sandbox: &Sandbox) -> Said {
    let said = sandbox.shell(&format!("cp libn.so before; {FIX} -v --json fix.json -- ./load; cmp libn.so before"));
    let said = said.has(0, &["before: ", "after:  0 of ", "dist/libn.so: repaired"]);
    passes(sandbox, "load");
    said
}

#[test]
fn a_load_that_never_passes_repairs_all_users_of_its_data_and_harden_keeps_that() {
    let sandbox = library(UNLOCKED);
    repaired(&sandbox).has(0, &["protects next"]);
    let json: serde_json::Value = serde_json::from_str(&sandbox.read("fix.json")).expect("JSON");
    assert_eq!((&json["results"][0]["load"]["verdict"], &json["results"][0]["load"]["after"]["failed"]), (&"repaired".into(), &0.into()));
    client(&sandbox, "other", ["take_two"; 2]);
    passes(&sandbox, "other");
    sandbox.shell("rm dist/libn.so; atomfix harden libn.so -o dist/libn.so").has(0, &["1 repair, always on"]);
    passes(&sandbox, "load");
    let rebuild = "sed -i 's/+ 1; return own/+ 2; return own/' n.c; atomfix cc -w -g -O2 -pthread -fPIC -shared n.c -o libn.so";
    sandbox.shell(&format!("{rebuild}; atomfix infer libn.so")).has(0, &["has changed and lost protection"]);
    sandbox.shell("atomfix harden libn.so -o dist/libn.so").has(2, &["witnesses.toml: give the load or the race report again"]);
}

#[test]
fn a_bug_without_a_data_race_is_repaired() {
    let code = "static long next;\nlong take(void) { LOCKED(long own = next); WORK LOCKED(next = own + 1); return own; }\n";
    repaired(&library(code)).has(0, &["by keeping the program's mutex"]);
}

#[test]
fn a_critical_section_that_excludes_nobody_is_locked_for_all_its_callees() {
    let sandbox = library(&format!(
        "{UNLOCKED}static pthread_rwlock_t shared = PTHREAD_RWLOCK_INITIALIZER;
static long seat;
static long book(void) {{ long own = seat; seat = after(own); return own; }}
static long locked(long (*draw)(void)) {{ pthread_rwlock_rdlock(&shared); long own = draw(); pthread_rwlock_unlock(&shared); return own; }}
long ticket(void) {{ return locked(take); }}
long place(void) {{ return locked(book); }}
"
    ));
    client(&sandbox, "load", ["ticket"; 2]);
    repaired(&sandbox);
    client(&sandbox, "other", ["place"; 2]);
    passes(&sandbox, "other");
}

#[test]
fn a_lock_that_only_makes_the_failure_rare_is_widened() {
    let code = "static long next;
static void advance(void) { long own = next; WORK next = own + rand() * 0 + 1; }
static long last(void) { return next; }
long take(void) { advance(); return last(); }
";
    repaired(&library(code)).has(0, &["tried ", "(take)"]);
}

#[test]
fn the_parts_of_a_message_stay_together() {
    let code = r#"#include <stdio.h>
static void say(long number) { fputs("drew ", stdout); WORK printf("%ld\n", number); }
long take(void) { static _Atomic long next; long own = next++; say(own); return own; }
"#;
    let said = library(code).shell(&format!("{FIX} -- sh -c './load >out && ! grep -qv \"^drew [0-9]*$\" out'")).has(0, &["(say)"]);
    assert!(!said.out.contains("(take)"), "{}", said.out);
}

#[test]
fn a_program_is_repaired_under_a_command_and_its_threads_still_take_turns() {
    let sandbox = Sandbox::new();
    let code = "#include <stdio.h>
static long total;
static long after(long number) { WORK return number + 1; }
static void *count(void *skips) {
  for (long i = 0, last = -1; i < 20000; i++) {
    long own = total;
    total = after(own);
    *(long *)skips += i && own != last + 1, last = own;
  }
  return 0;
}
int main(void) {
  pthread_t other;
  long skips[2] = {0};
  pthread_create(&other, 0, count, skips), count(skips + 1), pthread_join(other, 0);
  printf(\"%ld %d\\n\", total, skips[0] + skips[1] > 0);
}
";
    sandbox.compile("app.c", &format!("{HEAD}{code}"), &["-w"]);
    sandbox.shell("atomfix fix ./app -o app.fixed --timeout 250 --swap -- sh -c './app | grep ^40000'").has(0, &["app.fixed: repaired"]);
    let counts = sandbox.shell("for _ in 1 2 3 4 5; do ./app.fixed; done").has(0, &["40000 1"]).out;
    assert_eq!(counts.matches("40000 ").count(), 5, "{counts}");
}

#[test]
fn a_failure_that_no_lock_removes_leaves_no_file_and_no_repair() {
    let sandbox = library(UNLOCKED);
    sandbox.shell(&format!("{FIX} -- sh -c './load; echo broken >&2; exit 3'")).has(1, &["not written", "exit status 3", "wrote: broken"]);
    assert!(!sandbox.path("dist/libn.so").exists() && !sandbox.path("libn.so.atomfix/witnesses.toml").exists());
    sandbox.shell(&format!("{FIX} -- false")).refused("none ran this file's code");
    sandbox.shell(&format!("{FIX} -- true")).refused("it did not fail");
}

#[test]
fn profile_keeps_what_a_failing_load_shows_and_names_the_next_command() {
    let sandbox = library(UNLOCKED);
    let next = "atomfix fix libn.so -o libn.so.fixed -- ./load";
    sandbox.shell("atomfix profile libn.so --runs 1 -- ./load").refused(next);
    assert!(sandbox.path("libn.so.atomfix/load").exists());
    sandbox.shell(next).has(0, &["libn.so.fixed: repaired"]);
}

#[test]
fn a_repair_covers_the_other_field_that_its_function_updates() {
    let sandbox = library(
        "static struct { long usual, urgent; } *counters;
__attribute__((constructor)) static void start(void) { counters = calloc(1, sizeof *counters); }
static long draw(int is_urgent) {
  if (is_urgent) { long own = counters->urgent; WORK counters->urgent = own + 1; return own; }
  long own = counters->usual; WORK counters->usual = own + 1; return own;
}
long take(void) { return draw(0); }
long take_urgent(void) { return draw(1); }
",
    );
    sandbox.shell(&format!("{FIX} -- ./load")).good();
    client(&sandbox, "urgent", ["take_urgent"; 2]);
    passes(&sandbox, "urgent");
}

const TILLS: &str = "struct book { long next; };
struct till { long sales; struct book *book; };
static struct till *tills[2];
__attribute__((constructor)) static void start(void) {
  struct book *book = calloc(1, sizeof *book);
  for (int n = 0; n < 2; n++) tills[n] = calloc(1, sizeof(struct till)), tills[n]->book = book;
}
static long sell(struct till *till) { long own = till->sales; WORK till->sales = own + 1; return own; }
static long enter(struct till *till) { long own = till->book->next; WORK till->book->next = own + 1; return own; }
long take(void) { return sell(tills[0]); }
static long refund(struct till *till) { long own = till->sales; WORK till->sales = own + 1; return own; }
long take_other(void) { return refund(tills[1]); }
long take_shared(void) { return enter(tills[rand() % 2]); }
";

#[test]
fn a_repair_locks_each_object_by_itself() {
    let sandbox = library(TILLS);
    repaired(&sandbox).has(0, &["protects till.sales, per object"]);
    client(&sandbox, "other", ["take_other"; 2]);
    passes(&sandbox, "other");
    sandbox.shell("rm dist/libn.so; atomfix harden libn.so -o dist/libn.so").has(0, &["per object"]);
    passes(&sandbox, "load");
}

#[test]
fn a_repair_keeps_one_lock_where_an_untested_function_is_not_given_the_object() {
    let sandbox =
        library(&TILLS.replace("return refund(tills[1]);", "long own = tills[1]->sales; WORK tills[1]->sales = own + 1; return own;"));
    repaired(&sandbox).has(0, &["protects till.sales\n", "(take_other)"]);
    client(&sandbox, "other", ["take_other"; 2]);
    passes(&sandbox, "other");
}

#[test]
fn a_repair_covers_data_that_two_objects_share() {
    let sandbox = library(TILLS);
    client(&sandbox, "load", ["take_shared"; 2]);
    repaired(&sandbox);
}

/// The waiter misses a signal only if it is held up just before its wait, as it is with `SLOW`. The race on `next` is what fails the load.
#[test]
fn a_repair_that_leaves_a_lost_wake_up_is_not_confirmed() {
    let sandbox = library(
        &format!(
            "{UNLOCKED}static pthread_cond_t opened; static _Atomic int is_open, has_looked;
static void *enter(void *slow) {{
  LOCKED(while (!is_open) {{ has_looked = 1; if (slow) usleep(2000); pthread_cond_wait(&opened, &mutex); }});
  return 0;
}}
__attribute__((destructor)) static void meet(void) {{
  for (int round = 0; round < 20; round++) {{
    pthread_t other; is_open = has_looked = 0;
    pthread_create(&other, 0, enter, getenv(\"SLOW\"));
    while (!has_looked) sched_yield();
    WORK is_open = 1, pthread_cond_signal(&opened), pthread_join(other, 0);
  }}
}}
"
        )
        .replace("static long next;", "#include <unistd.h>\n#include <sched.h>\nstatic long next;"),
    );
    let said = sandbox.shell(&format!("{FIX} -- ./load"));
    assert!(said.err.contains("taking this for a stress load"), "{said:?}");
    if said.out.contains("dist/libn.so: repaired") {
        sandbox.shell("SLOW=1 LD_LIBRARY_PATH=dist timeout 60 ./load").good();
    } else {
        assert!(said.code != 0 && said.out.contains("dist/libn.so: not "), "{said:?}");
    }
}

/// The thread calls its copies of the callbacks outside the mutex. Only a hold over that whole loop keeps their owners from ending.
#[test]
fn a_hold_spans_the_inner_loop_of_a_thread_that_delivers_callbacks() {
    let sandbox = Sandbox::new();
    let code = "#include <string.h>
#include <unistd.h>
enum { MOST = 8 };
struct listener { pthread_mutex_t own; long calls, is_alive; };
static struct listener *listeners[MOST];
static _Atomic int stops;
static void call(struct listener *one) { pthread_mutex_lock(&one->own); if (!one->is_alive) _exit(1); WORK one->calls++; pthread_mutex_unlock(&one->own); }
static void *deliver(void *unused) {
  while (!stops) {
    struct listener *copies[MOST + 1] = {0};
    LOCKED(for (int n = 0, kept = 0; n < MOST; n++) if (listeners[n]) copies[kept++] = listeners[n]);
    for (struct listener **next = copies; *next; next++) call(*next);
    usleep(20);
  }
  return 0;
}
static void join(int n) { struct listener *one = calloc(1, sizeof *one); one->is_alive = 1; LOCKED(listeners[n] = one); }
static void leave(int n) { LOCKED(struct listener *one = listeners[n]; listeners[n] = 0); one->is_alive = 0; }
int main(void) {
  pthread_t other; pthread_create(&other, 0, deliver, 0);
  for (int round = 0; round < 1000; round++) {
    for (int n = 0; n < MOST; n++) join(n);
    usleep(round % 50);
    for (int n = MOST; n--;) leave(n);
  }
  stops = 1;
  return pthread_join(other, 0);
}
";
    sandbox.write("app.c", format!("{HEAD}{code}"));
    sandbox.shell("atomfix cc -w -g -O2 -pthread app.c -o app && atomfix fix ./app -o fixed --timeout 250").has(0, &["fixed: repaired"]);
    sandbox.shell("for _ in 1 2 3; do ./fixed; done").good();
}

#[test]
fn a_clock_that_is_read_without_a_lock_widens_no_repair() {
    let sandbox = library(
        "static volatile long now;
static long next, stamp;
static void tick(void) { now = 1; }
static long search(void) { long began = now; WORK return now - began; }
static long draw(void) { long own = next; WORK next = own + 1; stamp = now; return own; }
long take(void) { tick(), search(); return draw(); }
",
    );
    let said = sandbox.shell(&format!("{FIX} -v -- ./load")).has(0, &["repaired", "(draw)"]);
    assert!(!said.out.contains("(search)"), "{}", said.out);
}

#[test]
fn a_race_report_from_another_folder_is_enough_for_a_repair() {
    let sandbox = library(UNLOCKED);
    let sanitized = "clang-22 -w -g -O1 -fsanitize=thread -DFIRST=take -DSECOND=take n.c ../load.c -o app";
    sandbox
        .shell(&format!("mkdir ci; cp n.c ci; cd ci; {sanitized}; TSAN_OPTIONS=color=always ./app 2>&1 | sed 's/^/12: /' >../log"))
        .good();
    sandbox.shell("atomfix harden libn.so -o dist/libn.so --race-report log").has(0, &["got a repair", "1 repair, always on"]);
    client(&sandbox, "other", ["take", "take_two"]);
    passes(&sandbox, "other");

    let harden = |edit: &str| sandbox.shell(&format!("{edit} >edited; atomfix harden libn.so -o dist/libn.so --race-report edited"));
    harden("sed 's/n.c:/m.c:/' log").refused("is not in this file");
    harden("sed 's/n.c:/n.c:9/' log").refused("has no access in this build");
    harden("sed -E 's/[^ ]+:[0-9:]+ /<null> /' log").has(0, &["got a repair"]);
    harden("sed -E 's/(#[0-9]+) .*/\\1 <null> <null> (app+0x1)/' log").refused("name no functions");
    harden("echo passed").refused("no report of a data race");
    harden("truncate -s 65M edited").refused("limit of 64 MiB");
}

#[test]
fn a_test_that_makes_the_reported_calls_widens_their_repair() {
    let sandbox = library(
        "struct till { long sales, cash; };
struct till *open_till(void) { return calloc(1, sizeof(struct till)); }
static void count(struct till *till) { till->sales++; }
static void pay(struct till *till) { till->cash += 5; }
void sell(struct till *till) { count(till), pay(till); }
long take(void) { return 0; }
",
    );
    sandbox.write("test.c", "void *open_till(void), sell(void *);\nint main(void) { void *till = open_till(); sell(till), sell(till); }\n");
    let access = "write of size 8 at 0x10 by thread T1:\n #0 count /ci/n.c:8\n #1 sell /ci/n.c:10\n";
    sandbox.write("log", format!("{access}Previous {access}"));
    sandbox.shell("atomfix cc -g test.c -o test -L. -ln -Wl,-rpath,$PWD; atomfix profile --project . -- ./test").good();
    let harden = |options: &str| sandbox.shell(&format!("atomfix harden -v libn.so -o dist/libn.so --race-report log {options}"));
    let narrow = harden("--no-experiments").has(0, &["1 repair,", "(count): implicated", "1 precaution,", "(sell): data race"]);
    assert!(!narrow.out.contains("(sell): implicated"));
    harden("").has(0, &["found and repaired by overlapping", "2 repairs,", "(sell): implicated"]);
}

#[test]
fn the_lock_of_a_race_in_a_passing_workload_spans_a_function_that_never_ran() {
    let sandbox = library(UNLOCKED);
    let light = "#include <pthread.h>
long take(void);
static void *draw(void *no) { return take(), take(), no; }
int main(void) { pthread_t t; pthread_create(&t, 0, draw, 0), draw(0), pthread_join(t, 0); }";
    sandbox.write("light.c", light);
    sandbox.shell("gcc -pthread light.c -o light -L. -ln -Wl,-rpath,$PWD; atomfix profile libn.so --seed 1 -- ./light").good();
    client(&sandbox, "other", ["take_two"; 2]);
    let runs = "for _ in 1 2 3 4 5; do ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=dist ./other; done";
    sandbox.shell(&format!("atomfix harden libn.so -o dist/libn.so; {runs}")).has(0, &["1 precaution"]);
}

#[test]
fn a_repair_must_cover_a_pair_that_fails_the_load_only_with_a_pause_in_it() {
    let code = "static long next, audits;
static void audit(void) { long own; LOCKED(own = audits); LOCKED(if (audits != own) _Exit(1); audits = own + 1); }
static long draw(void) { long own = next; WORK next = own + 1; return own; }
long take(void) { static _Thread_local int calls; if (++calls % 1000 == 1) audit(); return draw(); }
";
    repaired(&library(code)).has(0, &["protects next", "protects audits"]);
}

#[test]
fn the_repair_of_a_header_under_one_load_reaches_another_program() {
    let sandbox = Sandbox::new();
    sandbox.write("n.h", format!("{HEAD}{UNLOCKED}"));
    sandbox.write("one.c", format!("#include \"n.h\"\n{LOAD}"));
    sandbox.write("two.c", format!("#include \"n.h\"\n{}", LOAD.replace("10000", "9000")));
    let build = "atomfix cc -w -g -O2 -pthread -DFIRST=take -DSECOND=take $name.c -o $name";
    sandbox.shell(&format!("for name in one two; do {build}; done; cp two three")).good();
    sandbox.shell("atomfix fix ./one -o one.fixed --timeout 250").has(0, &["one.fixed: repaired"]);
    for named in ["one.atomfix", "./one"] {
        sandbox.shell(&format!("atomfix harden ./two --profile {named} -o two.hard; ./two.hard")).has(0, &["1 repair, always on"]);
    }
    let said = sandbox.shell("atomfix harden ./two --profile ./three -o two.hard");
    assert!(!said.err.contains("rm "), "{}", said.err);
    said.refused("name a folder PROGRAM.atomfix");
}
