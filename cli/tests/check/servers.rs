//! Servers under their own clients, and other processes beside a test.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use crate::check::sandbox::{BOUNDED, Said, Sandbox, compiled};

const REJECTED: &str = "the test rejects the server's answers";

fn server() -> Sandbox {
    let sandbox = compiled(include_str!("../servers/counter.c"));
    sandbox.write("clients.py", include_str!("../servers/clients.py"));
    sandbox
}

fn under(sandbox: &Sandbox, command: &str, bug: &str, scenario: &str) -> Said {
    sandbox.shell(&format!("atomfix {command} --swap -- env BUG={bug} /usr/bin/python3 clients.py {scenario}"))
}

fn check(sandbox: &Sandbox, bug: &str, scenario: &str) -> Said {
    under(sandbox, &format!("check ./app --until-failure {BOUNDED}"), bug, scenario)
}

/// The bug is found and replays without the clients, and the correct server passes with the test as its judge.
#[track_caller]
fn finds(sandbox: &Sandbox, bug: &str, scenario: &str, texts: &[&str]) {
    finds_with(sandbox, "", (bug, scenario), texts);
}

#[track_caller]
fn finds_with(sandbox: &Sandbox, flags: &str, (bug, scenario): (&str, &str), texts: &[&str]) {
    let check = |bug| under(sandbox, &format!("check ./app {flags} --until-failure {BOUNDED}"), bug, scenario);
    let said = check(bug).has(1, texts);
    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    sandbox
        .shell(&format!("mv clients.py away; trap 'mv away clients.py' EXIT; {replay} -v"))
        .has(1, &["the same failure", ">  client 1 sends"]);
    let correct = check("none").has(0, &["no failure"]);
    assert!(!correct.err.contains("only crashes"), "{}", correct.err);
}

/// A real peer that answers each byte with 3 after a delay. Returns its port, and the count of its connections.
fn peer(delay: Duration) -> (u16, Arc<AtomicUsize>) {
    let (listener, calls) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::<AtomicUsize>::default());
    let known = (listener.local_addr().unwrap().port(), calls.clone());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            calls.fetch_add(1, SeqCst);
            let _ = stream.read_exact(&mut [0]).inspect(|()| std::thread::sleep(delay)).and_then(|()| stream.write_all(&[3]));
        }
    });
    known
}

#[test]
fn a_wrong_answer_is_found_on_each_transport_and_among_processes() {
    let sandbox = server();
    for scenario in ["together tcp", "together udp", "together unix", "processes"] {
        finds(&sandbox, "lost", scenario, &[REJECTED, "receives \"1\"", "interleaved pair"]);
    }
}

#[test]
fn a_server_may_drop_its_rights_call_a_prebuilt_library_and_name_its_temporary_folder() {
    let sandbox = server();
    sandbox
        .shell("echo 'void prebuilt(void) {}' | clang-22 -xc - -shared -o libp.so; atomfix cc -g -pthread app.c $PWD/libp.so -o app")
        .has(0, &[]);
    finds(&sandbox, "lost", "installed", &[REJECTED, "the test says: AssertionError"]);
}

fn forking_server() -> Sandbox {
    let sandbox = server();
    sandbox.shell("atomfix cc -g -pthread -DFORKS app.c -o app").has(0, &[]);
    sandbox
}

#[test]
fn a_server_is_followed_into_the_worker_that_it_forks() {
    finds(&forking_server(), "lost", "together tcp", &[REJECTED]);
}

#[test]
fn a_server_that_exits_well_under_a_script_that_fails_has_not_passed() {
    let script =
        "atomfix profile --project . --no-experiments --runs 1 -- sh -c 'BUG=none /usr/bin/python3 clients.py together tcp; exit 1'";
    forking_server().shell(script).has(2, &["no run passed"]);
}

#[test]
fn test_quotes_the_script_that_rejects_the_answers() {
    under(&server(), "test ./app --seed 1", "lost", "together tcp").has(1, &[REJECTED, "the test says: AssertionError"]);
}

#[test]
fn answers_that_the_test_accepts_or_could_never_get_are_no_failure() {
    let sandbox = server();
    for scenario in ["unchecked", "in_turn"] {
        check(&sandbox, "lost", scenario).has(0, &["no failure"]);
    }
}

#[test]
fn a_request_meets_a_signal_a_timer_and_its_waker() {
    let sandbox = server();
    finds(&sandbox, "stale", "reload", &["use-after-free", "the test sends signal 1"]);
    finds(&sandbox, "expired", "cache", &["use-after-free"]);
    finds(&sandbox, "stuck", "gate", &["a client never gets its answer"]);
}

#[test]
fn a_peer_of_the_server_is_reached_only_while_it_is_recorded() {
    let (sandbox, (port, calls)) = (server(), peer(Duration::from_millis(20)));
    let scenario = format!("with_backend tcp {port}");
    under(&sandbox, "test ./app", "lost", &scenario).has(4, &["INCONCLUSIVE", &format!("127.0.0.1:{port}"), "--allow-services"]);
    assert_eq!(calls.load(SeqCst), 0);
    finds_with(&sandbox, "--allow-services", ("lost", &scenario), &[REJECTED]);
    assert_eq!(calls.load(SeqCst), 4);
}

#[test]
fn bytes_that_cannot_be_replayed_leave_it_to_pauses() {
    let sandbox = server();
    under(&sandbox, "check ./app --max-schedules 1", "none", "token").has(0, &["cannot be replayed", "its real threads are paused"]);
    under(&sandbox, "test ./app", "none", "token").has(4, &["cannot be replayed", "INCONCLUSIVE"]);
}

#[test]
fn a_command_without_the_server_and_a_damaged_recording_are_refused() {
    let sandbox = server();
    sandbox.shell("atomfix test ./app --swap -- sh -c 'echo no port; exit 3'").has(2, &["did not start it", "no port"]);
    sandbox.shell("atomfix test ./app --swap -- ./missing").has(2, &["./missing: cannot be run"]);
    check(&sandbox, "lost", "together").has(1, &[]);
    sandbox.shell("sed -i '$d' app.atomfix/clients/*; atomfix replay app.atomfix/schedules/*").has(2, &[".clients:", "damaged"]);
}

#[test]
fn a_stored_recording_of_the_first_format_is_explored() {
    let sandbox = server();
    sandbox.write("old", include_str!("../servers/first.clients"));
    sandbox.shell(&format!("atomfix check ./app --until-failure {BOUNDED} -- config --atomfix-clients=old")).has(1, &["use-after-free"]);
    assert!(!sandbox.path("config").exists());
}

#[test]
fn a_suites_script_is_explored_and_its_failure_opens_in_gdb() {
    let sandbox = server();
    sandbox.write("CTestTestfile.cmake", "add_test(serves /usr/bin/env BUG=stale /usr/bin/python3 clients.py reload)");
    sandbox.test(".").has(1, &["FAIL", "serves: use-after-free"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule --gdb").has(1, &["stopped after step", "serve ("]);
}

#[test]
fn fix_repairs_a_server_and_judges_its_patch() {
    let sandbox = server();
    under(&sandbox, "fix ./app -o fixed --max-schedules 200", "lost", "together").has(0, &[]);
    sandbox.shell("grep -v 'GAP(.lost' app.c | diff -u --label a/app.c --label b/app.c app.c - >mine.patch").has(1, &[]);
    under(&sandbox, "fix ./app --try mine.patch --max-schedules 200", "lost", "together").has(0, &["verified"]);
    sandbox.shell("cp fixed app").has(0, &[]);
    under(&sandbox, &format!("test ./app {BOUNDED}"), "lost", "together").has(0, &["PASS"]);
}

#[test]
fn a_sequential_script_yields_a_repair() {
    let sandbox = server();
    under(&sandbox, "profile ./app --explore 8", "lost", "in_turn").has(0, &["as if each came first", "  repair: "]);
    sandbox.shell("atomfix harden ./app -o hard; cp hard app").has(0, &[]);
    under(&sandbox, &format!("test ./app {BOUNDED}"), "lost", "together").has(0, &["PASS"]);
}

#[test]
fn writes_that_race_are_listed_and_repaired_though_no_answer_shows_them() {
    let sandbox = server();
    let edit = |statement: &str| {
        let source = include_str!("../servers/counter.c");
        sandbox.write("app.c", source.replace("if (prebuilt) prebuilt();", &format!("static volatile int served; {statement}")));
        sandbox.shell("atomfix cc -g -pthread app.c -o app").has(0, &[]);
    };
    let test = || under(&sandbox, &format!("test ./app {BOUNDED}"), "none", "cache");
    edit("pthread_mutex_lock(&mutex), served++, pthread_mutex_unlock(&mutex);");
    assert!(!test().has(0, &["PASS"]).out.contains("data race"));
    edit("served++;");
    test().has(0, &["PASS", "data race", "app.c:48"]);
    under(&sandbox, "profile ./app --explore 8", "none", "cache").has(0, &["data races between writes, added to the profile: app.c:48"]);
    sandbox.shell("atomfix harden ./app -o hard; cp hard app").has(0, &["1 repair, always on", "served, by an atomic instruction"]);
    under(&sandbox, &format!("test ./app --races {BOUNDED}"), "none", "cache").has(0, &["PASS"]);
}

#[test]
fn one_lock_is_tried_first_against_a_bug_with_several_symptoms() {
    let copy =
        "static void copy(char *to, char *from) { to[0] = from[0];\nto[1] = from[1];\nstrcpy(to + 2, from + 2); }\nstatic void serve(";
    let source = include_str!("../servers/counter.c").replace("static void serve(", copy);
    let unlocked = "pthread_mutex_unlock(&mutex), copy(text, own), pthread_mutex_lock(&mutex);";
    let sandbox = compiled(&source.replace("GAP(\"stale\");\n    strcpy(text, own);", unlocked));
    sandbox.write("clients.py", include_str!("../servers/clients.py"));
    let said = under(&sandbox, "fix ./app -v -o fixed --max-schedules 300", "none", "reload").has(0, &["use-after-free", "(serve)"]);
    assert!(!said.err.contains("(copy)"), "{}", said.err);
}

#[test]
fn the_numbers_of_a_servers_descriptors_do_not_depend_on_those_of_atomfix() {
    // Many servers choose a worker by such a number.
    let source = include_str!("../servers/counter.c").replace("if (prebuilt) prebuilt();", "if (sets[1] != 5) abort();");
    let sandbox = compiled(&source);
    sandbox.write("old", include_str!("../servers/first.clients"));
    sandbox.shell("atomfix check ./app --max-schedules 2 -- config --atomfix-clients=old 3>&- 4>&- 5>&-").has(0, &["no failure"]);
}

const HEADERS: &str = "#include <arpa/inet.h>\n#include <assert.h>\n#include <pthread.h>\n#include <stdlib.h>\n#include <sys/mman.h>
#include <sys/wait.h>\n#include <unistd.h>\n";

#[test]
fn a_forking_runner_is_followed_into_the_child_that_fails() {
    // As Check's does, it needs a report of each child.
    let sandbox = compiled(&format!(
        "{HEADERS}static volatile int hits; static void *hit(void *no) {{ return hits++, no; }}
int main(void) {{ for (int n = 1, status, line[2]; n <= 3 && !pipe(line); n++) {{ pthread_t t;
  if (!fork()) {{ if (n > 1) pthread_create(&t, 0, hit, 0), hit(0), pthread_join(t, 0); assert(n < 3 || hits == 2); _exit(write(line[1], &n, 1) != 1); }}
  close(line[1]), wait(&status); if (status || read(line[0], &status, 1) != 1) return 1; }} }}"
    ));
    let said = sandbox.test("./app").has(1, &["FAIL", "in fork 3; threads ran in 2 forks"]);
    sandbox.shell(said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).unwrap()).has(1, &["the same failure"]);
}

#[test]
fn the_clock_does_not_outrun_a_real_server() {
    let sandbox = compiled(&format!(
        "{HEADERS}static _Atomic char answer; static int peer; static void *hear(void *no) {{ char own = 0; return read(peer, &own, 1), answer = own, no; }}
int main(int count, char **words) {{ struct sockaddr_in to = {{AF_INET, htons(atoi(words[1])), {{htonl(INADDR_LOOPBACK)}}}}; pthread_t t;
  if (connect(peer = socket(AF_INET, SOCK_STREAM, 0), (void *)&to, sizeof to) || write(peer, \"?\", 1) != 1) return 2;
  pthread_create(&t, 0, hear, 0); for (int n = 0; !answer && n < 500; n++) usleep(10000); assert(answer == 3); pthread_join(t, 0); }}"
    ));
    sandbox
        .shell(&format!("atomfix test ./app --max-schedules 10 --allow-services -- {}", peer(Duration::from_millis(20)).0))
        .has(0, &["PASS"]);
}

#[test]
fn a_mutex_that_a_child_shares_causes_no_failure() {
    let sandbox = compiled(&format!(
        "{HEADERS}static void *rest(void *no) {{ return no; }}
int main(void) {{ pthread_mutex_t *m = mmap(0, 64, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0); pthread_mutexattr_t a = {{}}; pthread_t t; int status;
  pthread_mutexattr_setpshared(&a, 1), pthread_mutex_init(m, &a), pthread_create(&t, 0, rest, 0), pthread_mutex_lock(m);
  if (!fork()) _exit(!pthread_mutex_trylock(m)); wait(&status), pthread_join(t, 0); assert(!status); }}"
    ));
    sandbox.test("./app").has(4, &["shares a lock with a child process"]);
}

#[test]
fn a_script_with_one_client_is_told_what_it_cannot_check() {
    let sandbox = server();
    for (scenario, is_warned) in [("cache", true), ("together", false)] {
        let said = under(&sandbox, "test ./app --max-schedules 20", "none", scenario).has(0, &["PASS"]);
        assert_eq!(said.err.contains("the command has one client"), is_warned, "{}", said.err);
    }
}
