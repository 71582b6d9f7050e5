//! A thread with a bias takes a lock of any kind inline, in an executable and in a library, and is as safe there as in the hooks.

use std::ops::RangeInclusive;

use crate::check::sandbox::Sandbox;

/// The call of `add`, and perhaps that of `add.locked`.
const NO_HOOKS: RangeInclusive<u32> = 1..=2;

/// Nodes 1 to 4 are the accesses.
const PART: &str = "#include <pthread.h>
struct account { _Alignas(64) pthread_mutex_t mutex; long count, sum; };
void add(struct account *a) { a->count++, a->sum += 2; }
";

const TEST: &str = "#include <pthread.h>
struct account { _Alignas(64) pthread_mutex_t mutex; long count, sum; } shared, own;
void add(struct account *);
static void *once(void *p) { add(&shared); return p; }
int load(void);
int main(int count, char **words) {
    pthread_t other;
    return count > 1 ? load() : (pthread_create(&other, 0, once, 0), once(0), pthread_join(other, 0));
}
";

/// Earns a bias, and prints the fewest call instructions that one `add` runs, as the trap flag shows them. Then a handler takes the lock too
/// before each instruction in turn, and at last another thread ends the bias.
const LOAD: &str = r#"#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#define TRAP_FLAG(change) __asm__ volatile("lea -128(%%rsp), %%rsp; pushfq; " change ", (%%rsp); popfq; lea 128(%%rsp), %%rsp" ::: "memory", "cc")
enum { CALLS = 50000, COUNTED = 30, CALL = 0xe8 };
extern struct account { _Alignas(64) pthread_mutex_t mutex; long count, sum; } shared, own;
void add(struct account *);
static volatile long steps, calls, interrupted;
static void step(int signal, siginfo_t *info, void *context) {
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    calls += *(unsigned char *)registers[REG_RIP] == CALL;
    if (++steps == interrupted) add(&own), registers[REG_EFL] &= ~256;
}
static long stepped(void) { steps = calls = 0; TRAP_FLAG("orq $256"); add(&shared); TRAP_FLAG("andq $-257"); return calls; }
static void *often(void *p) { for (int i = 0; i < CALLS; i++) add(&shared); return p; }
int load(void) {
    pthread_t other;
    long fewest = 1 << 20;
    sigaction(SIGTRAP, &(struct sigaction){.sa_sigaction = step, .sa_flags = SA_SIGINFO}, 0), often(0);
    for (int i = 0; i < COUNTED; i++) if (stepped() < fewest) fewest = calls;
    do interrupted++, stepped(); while (steps == interrupted && interrupted < 300);
    pthread_create(&other, 0, often, 0), often(0), pthread_join(other, 0);
    printf("%ld\n", fewest);
    return shared.count != 3 * CALLS + COUNTED + interrupted || shared.sum != 2 * shared.count || !own.count;
}
"#;

/// Each kind, and what else its lock needs.
const KINDS: [(&str, &str); 3] = [("type", ""), ("object", ""), ("mutex", "address = { record = \"account\", offset = 0 }")];

/// One region over all of `add`, with the build and the key of an inferred plan.
fn plan(inferred: &str, (by, address): (&str, &str), class: &str) -> String {
    let line = |start: &str| inferred.lines().find(|line| line.starts_with(start)).expect("a plan with a lock");
    let (build, function) = (line("build = "), line("function = "));
    let access = |(node, rw)| format!("{{ {function}, node = {node}, rw = \"{rw}\" }},");
    let accesses: String = (1..).zip(["read", "write", "read", "write"]).filter(|_| by != "type").map(access).collect();
    format!(
        "schema = 3\n{build}\n[[lock]]\nid = 0\nenabled = true\nvariable = \"account\"\ncost = 1\nclass = \"{class}\"\nby = \"{by}\"\n{address}
access = [{accesses}]
operation = [{{ {function}, at = \"before n1\", do = \"acquire X l0\" }}, {{ {function}, at = \"edge n4 n5\", do = \"release l0\" }}]"
    )
}

/// `build` makes `file` and `build/app`. `hardened` is how to run the latter with `hard/` in the place of the former.
fn check(build: &str, file: &str, hardened: &str, expected: RangeInclusive<u32>) {
    let sandbox = Sandbox::new();
    [("part.c", PART), ("test.c", TEST), ("load.c", LOAD)].into_iter().for_each(|(name, text)| sandbox.write(name, text));
    let profile = format!("atomfix profile --project build --seed 1 --runs 2 --no-experiments -- build/app; atomfix infer build/{file}");
    sandbox.shell(&format!("mkdir build hard; clang-22 -O2 -c load.c; {build}; {profile}")).has(0, &[]);
    let inferred = sandbox.read(format!("build/{file}.atomfix/plan.toml"));
    for (kind, class) in KINDS.into_iter().flat_map(|kind| [(kind, "repair"), (kind, "precaution")]) {
        sandbox.write("plan.toml", plan(&inferred, kind, class));
        sandbox.shell(&format!("atomfix harden build/{file} --plan plan.toml --no-experiments -o hard/{file}")).has(0, &[]);
        let calls = sandbox.shell(&format!("ATOMFIX_OPTIONS=max_overhead=none {hardened} load")).has(0, &[]).out;
        assert!(calls.trim().parse::<u32>().is_ok_and(|calls| expected.contains(&calls)), "a {class} by {}: {calls}", kind.0);
    }
}

#[test]
fn a_biased_lock_is_inline_in_an_executable() {
    check("atomfix cc -g -O2 -pthread part.c test.c load.o -o build/app", "app", "hard/app", NO_HOOKS);
}

#[test]
fn a_biased_lock_is_inline_in_a_library() {
    let build = "atomfix cc -g -O2 -fPIC -shared part.c -o build/libpart.so
atomfix cc -g -O2 -pthread test.c load.o -o build/app -Lbuild -lpart -Wl,--enable-new-dtags,-rpath,$PWD/build";
    check(build, "libpart.so", "LD_LIBRARY_PATH=hard build/app", NO_HOOKS);
}

#[test]
fn code_that_is_not_optimized_calls_the_hooks() {
    check("atomfix cc -g -O0 -pthread part.c test.c load.o -o build/app", "app", "hard/app", 3..=u32::MAX);
}

#[test]
fn a_call_after_an_inline_region_stays_a_tail_call() {
    let sandbox = Sandbox::new();
    sandbox.write("part.c", PART.replace("+= 2;", "+= 2; void again(void *); again(a);"));
    let again = "static long left; void again(void *a) { if (left > 0) left--, add(a); }
int load(void) { left = 1000000, add(&own); return own.count <= 1000000; }";
    sandbox.write("test.c", format!("{TEST}{again}"));
    let build =
        "atomfix cc -g -O2 -pthread part.c test.c -o app; atomfix profile ./app --seed 1 --runs 2 --no-experiments; atomfix infer ./app";
    sandbox.shell(build).has(0, &[]);
    sandbox.write("plan.toml", plan(&sandbox.read("app.atomfix/plan.toml"), ("type", ""), "repair"));
    sandbox.shell("atomfix harden ./app --plan plan.toml --no-experiments -o hard; ulimit -s 1024; ./hard load").has(0, &[]);
}
