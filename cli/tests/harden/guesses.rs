//! Precautions that the code alone suggests, on paths that no test takes. A host runs its test without arguments, and else its load.

use crate::check::sandbox::Sandbox;

const HEAD: &str = "#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#define WORK for (volatile int turn = 0; turn < 3000; turn++) {}
";

/// The sandbox, and what `harden` has said.
fn hardened(library: &str, host: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("part.c", format!("{HEAD}{library}"));
    sandbox.write("host.c", format!("{HEAD}{host}"));
    sandbox
        .shell("atomfix cc -w -g -O2 -shared -fPIC part.c -o libpart.so && cc -w -pthread host.c -L. -lpart -o host && mkdir hard")
        .good();
    sandbox.shell("LD_LIBRARY_PATH=. atomfix profile libpart.so --no-experiments --seed 1 -- ./host").good();
    let said = sandbox.shell("atomfix harden libpart.so --no-experiments -v -o hard/libpart.so").has(0, &[]);
    (sandbox, said.out)
}

#[track_caller]
fn passes_load(sandbox: &Sandbox) {
    sandbox.shell("for _ in 1 2 3; do ATOMFIX_OPTIONS=max_overhead=none LD_LIBRARY_PATH=hard ./host load; done").good();
}

#[test]
fn a_value_that_is_parked_in_a_field_is_locked_until_it_is_taken_back() {
    let library = "struct style { char *own; } *style_new(const char *own) { struct style *s = calloc(1, 8); s->own = own; return s; }
char first(struct style *s, const char *given) {
  int is_parked = !s->own;
  if (is_parked) s->own = strdup(given);
  char letter = *s->own;
  WORK
  if (is_parked) free(s->own), s->own = 0;
  return letter;
}";
    let host = r#"void *style_new(const char *), *style; char first(void *, const char *); int rounds;
void *work(void *given) { for (int i = 0; i < rounds; i++) if (first(style, given) != *(char *)given && rounds > 1) _exit(1); return 0; }
int main(int count, char **words) {
  style = style_new(count > 1 ? 0 : "x"), rounds = count > 1 ? 20000 : 1;
  pthread_t other; pthread_create(&other, 0, work, "a"), work("b"), pthread_join(other, 0);
}"#;
    let (sandbox, summary) = hardened(library, host);
    assert!(summary.contains("protects style.own, which has no mutex, per object"), "{summary}");
    passes_load(&sandbox);
}

/// Its thread never waits, so a hold that went round that loop would starve every caller.
const POLLER: &str = "struct poller { pthread_t thread; _Atomic int stops; int size, *marks; long turns; };
static void *poll_marks(void *own) {
  struct poller *p = own;
  while (!p->stops) { int *marks = p->marks, size = p->size; for (int i = 0; i < size; i++) { WORK if (marks[i] != 7) _exit(1); } p->turns++; }
  return 0;
}
struct poller *start(void) { struct poller *p = calloc(1, sizeof *p); pthread_create(&p->thread, 0, poll_marks, p); return p; }
long stop(struct poller *p) { p->stops = 1; pthread_join(p->thread, 0); free(p->marks), p->marks = 0; return p->turns; }
long turns(struct poller *p) { return p->turns; }
";

#[test]
fn an_array_that_the_own_thread_walks_is_not_replaced_meanwhile() {
    let renew = "void renew(struct poller *p) {
  int *old = p->marks, *new = malloc(8);
  new[0] = new[1] = 7, p->marks = new, p->size = 2;
  if (old) old[0] = old[1] = 0;
}";
    let host = "void *start(void), stop(void *), renew(void *);
int main(int count, char **words) { void *p = start(); for (int i = 0; count > 1 && i < 500; i++) renew(p), usleep(20); stop(p); }";
    let (sandbox, summary) = hardened(&format!("{POLLER}{renew}"), host);
    assert!(summary.contains("poller.marks, which has no mutex, per object"), "{summary}");
    passes_load(&sandbox);
}

#[test]
fn fields_that_callers_only_read_or_tear_down_get_no_lock() {
    let (_, summary) = hardened(POLLER, "void *start(void), stop(void *); int main(void) { stop(start()); }");
    assert!(!summary.contains("which has no mutex"), "{summary}");
}

/// `drop` runs under a stripe. `SWEEP` is how the other writer of `is_listed` locks.
const LIST: &str = "struct item { int is_listed; } items[4];
static pthread_mutex_t list, stripes[2];
static long listed;
#define UNDER(mutex, ...) { pthread_mutex_lock(&mutex); __VA_ARGS__; pthread_mutex_unlock(&mutex); }
void add(int n) { struct item *own = &items[n]; UNDER(stripes[n % 2], UNDER(list, if (!own->is_listed) own->is_listed = 1, listed++)) }
static void drop(struct item *own) { if (own->is_listed) { WORK own->is_listed = 0; UNDER(list, listed--) } }
void take(int n) UNDER(stripes[n % 2], drop(&items[n]))
static void clear(struct item *own) UNDER(list, if (own->is_listed) own->is_listed = 0, listed--)
long sweep(int n) { SWEEP; long left; UNDER(list, left = listed) return left; }
";
const SWEEPER: &str = "void add(int), take(int); long sweep(int); int is_load;
void *work(void *sweeps) { for (int i = 0; i < (is_load ? 20000 : 3); i++) add(0), sweeps && is_load ? (void)sweep(0) : take(0); return 0; }
int main(int count, char **words) {
  is_load = count > 1;
  pthread_t other; pthread_create(&other, 0, work, &other), work(0), pthread_join(other, 0);
  return is_load && sweep(0);
}";

#[test]
fn an_update_under_a_mutex_that_another_writer_lacks_takes_theirs() {
    let (sandbox, summary) = hardened(&format!("#define SWEEP clear(&items[n])\n{LIST}"), SWEEPER);
    assert!(summary.contains("item.is_listed, which is locked elsewhere, by taking the program's mutex"), "{summary}");
    passes_load(&sandbox);
}

#[test]
fn an_update_under_a_mutex_that_all_writers_hold_needs_no_other() {
    let (_, summary) = hardened(&format!("#define SWEEP UNDER(stripes[n % 2], clear(&items[n]))\n{LIST}"), SWEEPER);
    assert!(!summary.contains("which is locked elsewhere"), "{summary}");
}

#[test]
fn a_product_gets_the_guesses_of_a_tested_header_and_none_for_its_own_code() {
    let sandbox = Sandbox::new();
    sandbox.write("year.h", "#include <ctime>\ninline int year(std::time_t when) { std::tm *parts = std::gmtime(&when); for (volatile int n = 0; n < 999; n = n + 1) {} return parts->tm_year; }\n");
    sandbox.write("test.cpp", "#include \"year.h\"\nint main() { return year(0) != 70; }\n");
    let product = "#include \"year.h\"\n#include <thread>\n#include <unistd.h>
int starts; void count_start() { starts++; }
void work(int years) { for (int i = 0; i < 50000; i++) if (year(years * 32000000L) != 70 + years) _exit(1); }
int main() { count_start(); std::thread other(work, 1); work(0); other.join(); }\n";
    sandbox.write("product.cpp", product);
    sandbox.shell("mkdir build; atomfix c++ -g -O2 test.cpp -o build/test; atomfix c++ -g -O2 -pthread product.cpp -o product").good();
    sandbox.shell("atomfix profile --project build --no-experiments -- build/test").good();
    let said = sandbox.shell("atomfix harden ./product --profile build -v -o hard").has(0, &["the static data of gmtime"]);
    assert!(!said.out.contains("protects starts"), "{}", said.out);
    sandbox.shell("ATOMFIX_OPTIONS=max_overhead=none ./hard").good();
}

/// The same for a program that is profiled itself.
fn hardened_program(code: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", format!("{HEAD}{code}"));
    sandbox.shell("atomfix cc -w -g -O2 -pthread app.c -o app; atomfix profile ./app --no-experiments --seed 1").good();
    let said = sandbox.shell("atomfix harden ./app --no-experiments -v -o app.hard").has(0, &[]);
    (sandbox, said.out)
}

#[test]
fn a_program_gets_a_lock_for_a_static_that_never_ran_only_if_two_threads_can_reach_it() {
    let code = "static int is_loaded, seen, last;
static void check(int own) { seen = own; WORK if (seen != own) _exit(1); }
static void note(int own) { last = own; WORK if (last != own) _exit(2); }
static void *work(void *own) { for (int i = 0; i < 20000; i++) if (++*(int *)own && is_loaded) check(*(int *)own); return 0; }
int main(int count, char **words) {
  static int one, two = 1 << 20;
  pthread_t other;
  is_loaded = count > 1, pthread_create(&other, 0, work, &one), work(&two);
  if (count > 2) note(count);
  pthread_join(other, 0);
}";
    let (sandbox, summary) = hardened_program(code);
    assert!(summary.contains("protects seen, which has no mutex") && !summary.contains("protects last"), "{summary}");
    sandbox.shell("for _ in 1 2 3; do ATOMFIX_OPTIONS=max_overhead=none ./app.hard load; done").good();
}

#[test]
fn a_program_gets_a_lock_for_a_field_that_its_thread_walks() {
    let code = "void renew(struct poller *p) {
  int *old = p->marks, *new = malloc(8);
  new[0] = new[1] = 7, p->marks = new, p->size = 2;
  if (old) old[0] = old[1] = 0;
}
int main(int count, char **words) { void *p = start(); usleep(9000); for (int i = 0; count > 1 && i < 500; i++) renew(p), usleep(20); stop(p); }";
    let (sandbox, summary) = hardened_program(&format!("{POLLER}{code}"));
    assert!(summary.contains("poller.marks"), "{summary}");
    sandbox.shell("for _ in 1 2 3; do ATOMFIX_OPTIONS=max_overhead=none ./app.hard load; done").good();
}
