//! Properties that waiting cannot keep: deadlocks, their handlers, and lookahead.

use super::support::{CLEAN, enforce, passes_on_real_threads, program};

/// The thread uses what `main` opens only after joining it. With an argument, `main` waits for a signal instead.
const LATE: &str = r#"#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
void open_it(long id) { puts("opened"); }
void *use(void *id) { puts("used"); return 0; }
int main(int count, char **arguments) {
  pthread_t t;
  pthread_create(&t, 0, use, (void *)7);
  if (count > 1) pause();
  pthread_join(t, 0);
  open_it(7);
}"#;

fn open_first(more: &str) -> String {
    format!(
        r#"code {{ void open_it(long); }} property OpenFirst(id) {{
        event open after call "open_it" args(id); event use before call "use" args(id); ptltl {{ use implies once open }} {more} }}"#
    )
}

#[test]
fn a_deadlock_that_no_handler_ends_names_the_held_events() {
    let sandbox = program("main.c", LATE);
    let report =
        ["property OpenFirst holds event `use` and no thread can run", "`use` at main.c:5 is held by OpenFirst(id=0x7) (p.prop:2)"];
    for handler in ["", "on deadlock { }"] {
        enforce(&sandbox, &open_first(handler), &[]).has(0, &[]);
        sandbox.shell("./safe || exit $?").has(134, &report);
        sandbox.atomfix(&["check", "./safe"]).has(1, &report);
    }
}

#[test]
fn a_handler_may_cause_the_missing_event_or_let_the_held_one_proceed() {
    let sandbox = program("main.c", LATE);
    for (handler, printed) in
        [("open_it(id);", "opened\nused\nopened\n"), ("puts(atomfix_event); atomfix_proceed();", "use\nused\nopened\n")]
    {
        enforce(&sandbox, &open_first(&format!("on deadlock {{ {handler} }}")), &[]).has(0, &[]);
        assert_eq!(sandbox.shell("./safe").has(0, &[]).out, printed);
        sandbox.atomfix(&["check", "./safe"]).has(0, &[CLEAN]);
    }
}

#[test]
fn a_property_stays_in_force_after_an_event_has_proceeded() {
    let source = "#include <assert.h>\n#include <pthread.h>\nint n; pthread_t t; void *run(void *);
        void work(int nested) { int seen = n; n = seen + 1; if (nested) pthread_create(&t, 0, run, 0), pthread_join(t, 0); }
        void *run(void *unused) { work(0); return 0; }
        int main(void) { work(1); pthread_create(&t, 0, run, 0); work(0); pthread_join(t, 0); assert(n == 4); }";
    let sandbox = program("main.c", source);
    let property = r#"property One { event begin before call "work"; event end after call "work"; ere { (begin end)* }
        on deadlock { puts(atomfix_event); atomfix_proceed(); } }"#;
    enforce(&sandbox, property, &[]).has(0, &[]);
    assert_eq!(sandbox.shell("./safe").has(0, &["stays in force"]).out, "begin\n");
    sandbox.atomfix(&["check", "./safe"]).has(0, &[CLEAN, "1 failure gone"]);
}

#[test]
fn a_timeout_ends_a_wait_while_other_threads_could_still_wake() {
    let sandbox = program("main.c", LATE);
    enforce(&sandbox, &open_first("timeout 10 ms; on deadlock { exit(id); }"), &[]).has(0, &[]);
    sandbox.shell("./safe pause").has(7, &[]);
}

#[test]
fn a_wait_is_no_deadlock_if_a_signal_handler_may_end_it() {
    let handler =
        "#include <semaphore.h>\n#include <signal.h>\nsem_t s; pthread_mutex_t m; pthread_cond_t c; void post(int n) { sem_post(&s); }";
    let run = |wait: &str| {
        let source = LATE.replace("#include <unistd.h>", &format!("#include <unistd.h>\n{handler}"));
        let sandbox =
            program("main.c", &source.replace("if (count > 1) pause();", &format!("sem_init(&s, 0, 0), signal(SIGALRM, post); {wait}")));
        enforce(&sandbox, &open_first(""), &[]).has(0, &[]);
        sandbox.shell("./safe || exit $?")
    };
    run("alarm(1); while (sem_wait(&s)) {} open_it(7);").has(0, &["opened\nused\n"]);
    for wait in ["", "pthread_mutex_lock(&m), pthread_mutex_lock(&m);", "pthread_mutex_lock(&m), pthread_cond_wait(&c, &m);"] {
        run(wait).has(134, &["no thread can run"]);
    }
}

#[test]
fn a_report_holds_no_thread() {
    let sandbox = program("main.c", LATE);
    enforce(&sandbox, &open_first(r#"on violation { printf("handled %ld\n", id); }"#), &["--report-only"]).has(0, &[]);
    sandbox.shell("./safe").has(0, &["handled 7\nused\n", "atomfix: main.c:5: event `use` violates property OpenFirst"]);
}

#[test]
fn a_report_stays_out_of_a_file_that_has_the_number_of_standard_error() {
    let reuses = "#include <fcntl.h>\nint main(int count, char **arguments) {\n  close(2), creat(\"data\", 0600);";
    let sandbox = program("main.c", &LATE.replace("int main(int count, char **arguments) {", reuses));
    enforce(&sandbox, &open_first(r#"on violation { puts("handled"); }"#), &["--report-only"]).has(0, &[]);
    sandbox.shell("./safe").has(0, &["handled"]);
    assert_eq!(sandbox.read("data"), "");
}

const GET_PUT: &str = r#"#include <pthread.h>
void *get(void *who) { return 0; }
void put(void) {}
int main(void) {
  pthread_t a, b;
  pthread_create(&a, 0, get, "a");
  pthread_create(&b, 0, get, "b");
  put();
  pthread_join(a, 0);
  pthread_join(b, 0);
}"#;

#[test]
fn exploration_and_postponing_both_look_further_than_one_event() {
    let sandbox = program("main.c", GET_PUT);
    let property = r#"code { static char order[3]; } property PutLast {
        event get before call "get" args(char *who) { order[!!order[0]] = *who; }
        event put before call "put" { printf("%s put", order); }
        ere { get* put }
        on deadlock { printf(", dead end"); exit(0); } }"#;
    let outcomes = |strategy: &[&str]| {
        let said = sandbox.atomfix(&[&["check", "./safe", "--outcomes", "--strategy"], strategy].concat()).has(0, &[]);
        assert!(strategy != ["dpor"] || said.out.contains(CLEAN), "{}", said.out);
        let own = said.out.lines().take_while(|line| !line.starts_with("compared"));
        let mut all: Vec<String> = own.filter_map(|line| Some(line.split_once(" printed ")?.1.replace('"', ""))).collect();
        all.sort();
        all
    };
    let strategies = [&["dpor"][..], &["random", "--seed", "1", "--max-schedules", "2000"]];
    enforce(&sandbox, property, &[]).has(0, &[]);
    assert_eq!(strategies.map(outcomes), [[" put, dead end", "a put, dead end", "ab put", "b put, dead end", "ba put"]; 2]);
    enforce(&sandbox, &property.replace("\"put\"", "\"put\" thread_blocked(*)").replace("exit(0)", "exit(1)"), &[]).has(0, &[]);
    assert_eq!(strategies.map(outcomes), [["ab put", "ba put"]; 2]);
    passes_on_real_threads(&sandbox);
}
