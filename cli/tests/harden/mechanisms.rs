//! Repairs that are atomic instructions, and precautions that keep their budget while the program runs.

use std::fs;

use crate::sandbox::Sandbox;

/// `app N` counts N times in each of two threads.
const PROGRAM: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
static struct PACKING { char tag; long count; } totals;
static long rounds = 1;
static __attribute__((noinline)) void count(void) { totals.count++; }
static void *work(void *unused) {
  for (long i = 0; i < rounds; i++) count();
  return unused;
}
int main(int argc, char **argv) {
  pthread_t threads[2];
  if (argc > 1) rounds = atol(argv[1]);
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  assert(argc > 2 || totals.count == 2 * rounds);
}
";

const ATOMIC: &str = "mechanism = \"atomic\"\n";

/// Hardens the program as `counter.hard`, and returns its plan.
fn hardened(sandbox: &Sandbox, packing: &str) -> String {
    fs::write(sandbox.path("counter.c"), PROGRAM.replace("PACKING", packing)).expect("a writable folder");
    sandbox.succeed("cc -g -O2 counter.c -o counter -pthread");
    sandbox.succeed("profile ./counter --seed 1");
    sandbox.succeed("harden ./counter -o counter.hard");
    fs::read_to_string(sandbox.path("counter.atomfix/plan.toml")).expect("a plan")
}

/// What a run that must pass prints with `stats=1`.
fn statistics(sandbox: &Sandbox, options: &str, arguments: &str) -> String {
    let said = sandbox.script(&format!("ATOMFIX_OPTIONS=stats=1:{options} ./counter.hard {arguments}"));
    assert_eq!(said.code, 0, "{said:?}");
    said.err
}

#[test]
fn a_lost_update_is_repaired_without_the_runtime() {
    let sandbox = Sandbox::with_project();
    let plan = hardened(&sandbox, "");
    assert!(plan.contains(ATOMIC), "{plan}");
    assert_eq!(statistics(&sandbox, "", "500000"), "");
    sandbox.succeed("check ./counter.hard --require-complete");
}

#[test]
fn a_misaligned_counter_gets_a_lock_which_as_a_precaution_pauses_under_load_unless_it_is_promoted() {
    let sandbox = Sandbox::with_project();
    let plan = hardened(&sandbox, "__attribute__((packed))");
    assert!(!plan.contains(ATOMIC), "{plan}");
    assert!(statistics(&sandbox, "max_overhead=0", "100000").contains(": 1 lock, "));

    fs::write(sandbox.path("edited.toml"), plan.replace("class = \"repair\"\n", &format!("class = \"repair\"\n{ATOMIC}")))
        .expect("written");
    let said = sandbox.script("exec \"$ATOMFIX\" harden ./counter --plan edited.toml -o counter.hard");
    assert!(
        said.code == 2 && said.err.contains("lock0 cannot be an atomic instruction: in count, an access may be misaligned"),
        "{said:?}"
    );

    fs::write(sandbox.path("edited.toml"), plan.replace("class = \"repair\"", "class = \"precaution\"")).expect("written");
    sandbox.succeed("harden ./counter --plan edited.toml -o counter.hard");
    for (options, arguments, share) in
        [("", "10", "on=100.0% pauses=0"), ("max_overhead=none", "100000", "on=100.0%"), ("off=1", "1 any", "on=0.0%")]
    {
        let said = statistics(&sandbox, options, arguments);
        assert!(said.contains(&format!(": precaution lock0 {share} ")), "{options}: {said}");
    }
    let said = statistics(&sandbox, "", "20000000 any");
    assert!(said.contains(" lock0 promoted "), "{said}");
    let said = statistics(&sandbox, "promote=0", "20000000 any");
    assert!(said.contains(" pauses=") && !said.contains(" pauses=0 "), "{said}");
    statistics(&sandbox, "flicker=1", "100000 any");
}

#[test]
fn no_store_moves_above_a_volatile_one_that_a_signal_handler_may_read() {
    let sandbox = Sandbox::with_project();
    let update = "static _Thread_local volatile long noted; long old = totals.count; noted = old; totals.count = old + 1;";
    fs::write(sandbox.path("counter.c"), PROGRAM.replace("PACKING", "").replace("totals.count++;", update)).expect("a writable folder");
    sandbox.succeed("cc -g -O2 counter.c -o counter -pthread");
    sandbox.succeed("profile ./counter --seed 1");
    let said = sandbox.succeed("infer ./counter");
    assert!(said.contains("protects totals.count") && !said.contains("by an atomic instruction"), "{said}");
}

/// A count of references that constant objects do not keep, and a cursor that wraps around.
const SEQUENCES: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct value { long references; };
static const struct value constant = {-1};
static struct value shared = {1};
static int turn, divisor = 3;
static long rounds = 2;
static void retain(struct value *v) { if (v->references != -1) v->references++; }
static int release(struct value *v) { return v->references != -1 && --v->references == 0; }
static void advance(int size) { turn++; if (turn == size) turn = WRAPPED; }
static void *work(void *unused) {
  for (long i = 0; i < rounds; i++) {
    struct value *v = i % 2 ? (struct value *)&constant : &shared;
    retain(v);
    advance(divisor);
    assert(!release(v));
  }
  return unused;
}
int main(int argc, char **argv) {
  pthread_t threads[2];
  if (argc > 1) rounds = atol(argv[1]);
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  assert(shared.references == 1 && turn == 2 * rounds % divisor);
}
";

#[test]
fn a_check_with_its_update_is_one_swap_that_writes_no_constant_or_a_lock_if_it_could_trap() {
    for (flags, swaps) in [("-O2 -DWRAPPED=0", 2), ("-O0 -DWRAPPED=turn%size", 1)] {
        let sandbox = Sandbox::with_project();
        fs::write(sandbox.path("counter.c"), SEQUENCES).expect("a writable folder");
        sandbox.succeed(&format!("cc -g {flags} counter.c -o counter -pthread"));
        sandbox.succeed("profile ./counter --seed 1");
        sandbox.succeed("harden ./counter -o counter.hard");
        let plan = fs::read_to_string(sandbox.path("counter.atomfix/plan.toml")).expect("a plan");
        assert_eq!((plan.matches("class = \"repair\"").count(), plan.matches(ATOMIC).count()), (2, swaps), "{plan}");
        statistics(&sandbox, "max_overhead=0", "200000");
        sandbox.succeed("check ./counter.hard --require-complete");
    }
}
