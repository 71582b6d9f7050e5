//! `check --slurm`, against a real Slurm that each test starts for itself.

use model::report::CheckResult;

use crate::check::sandbox::{LOST_UPDATE, Said, Sandbox, check, compiled, report};

/// Fails in some orders of its critical sections. It shares variables of `main`, whose addresses must not depend on a job's environment.
/// While there is a file `hold`, the job of shard 2 stops before `main`, and says so in `held`.
const ORDERS: &str = r#"#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int *last;
__attribute__((constructor)) static void hold(void) {
  char *shard = getenv("SLURM_ARRAY_TASK_ID");
  if (shard && *shard == '2' && !access("hold", F_OK)) { creat("held", 0600); pause(); }
}
static void *enter(void *id) { pthread_mutex_lock(&m); *last = (long)id; pthread_mutex_unlock(&m); return id; }
int main(void) {
  int id;
  last = &id;
  pthread_t t[7];
  for (long i = 0; i < 7; i++) pthread_create(&t[i], 0, enter, (void *)i);
  for (int i = 0; i < 7; i++) pthread_join(t[i], 0);
  assert(id != 5);
}
"#;

/// Without a sandbox, since the program and the test talk through files.
const SEARCH: &str = "atomfix check ./app --no-sandbox --strategy dpor --step-timeout 100 --slurm 2";
const KILL_SHARD: &str = "scancel --full --signal=KILL $(squeue -hro %i | grep _2)";

fn on_slurm(sandbox: &Sandbox, script: &str) -> Said {
    sandbox.write("slurm.sh", include_str!("slurm.sh"));
    sandbox.write("test.sh", script);
    sandbox.shell("exec sh slurm.sh '. ./test.sh'")
}

fn totals(result: &CheckResult) -> (u64, u64, bool) {
    (result.schedules, result.failures[0].count, result.complete)
}

#[test]
fn a_killed_job_is_resubmitted_and_the_merge_equals_a_local_search() {
    let sandbox = compiled(ORDERS);
    let said = on_slurm(&sandbox, &format!("touch hold; {SEARCH} --json all.json & await '[ -e held ]'; rm hold; {KILL_SHARD}; wait $!"));
    let said = said.has(1, &["shard 2 of 2: job 1_2 ended early", "resubmitting"]);
    assert_eq!(totals(&report(&sandbox, "all.json")), (5040, 720, true), "{said:?}");
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["the same failure as recorded"]);
    assert_eq!(totals(&check(&sandbox, "--strategy dpor")), (5040, 720, true));
    assert_eq!(sandbox.shell("ls app.atomfix/slurm").out, "");
}

#[test]
fn a_shard_that_is_lost_for_good_costs_no_result_and_is_not_complete() {
    let sandbox = compiled(ORDERS);
    let script =
        format!("touch hold; {SEARCH} --json part.json & for _ in 1 2 3; do await '[ -e held ]'; rm held; {KILL_SHARD}; done; wait $!");
    on_slurm(&sandbox, &script).has(3, &["giving up after 3 attempts", "1 of 2 shards did not finish; resume with", "id != 5"]);
    assert!(!report(&sandbox, "part.json").complete);
}

#[test]
fn an_interruption_cancels_the_jobs_and_the_search_resumes() {
    let sandbox = compiled(ORDERS);
    let script = format!(
        "touch hold; {SEARCH} --checkpoint saved --json part.json &
         await '[ -e held ] && [ -e saved/named/1.result ]'; kill -INT $!; wait $! || true
         echo \"left: $(squeue -h -t PENDING,RUNNING | wc -l)\"; rm hold
         {SEARCH} --checkpoint saved --races || true
         {SEARCH} --checkpoint saved --json all.json"
    );
    on_slurm(&sandbox, &script).has(1, &["interrupted after", "left: 0", "it explores with other options"]);
    assert!(matches!(totals(&report(&sandbox, "part.json")), (1.., 1.., false)));
    assert_eq!(totals(&report(&sandbox, "all.json")), (5040, 720, true));
}

#[test]
fn arguments_and_input_reach_the_jobs_as_data() {
    let sandbox = compiled("#include <stdio.h>\nint main(int n, char **v) { while (*++v) printf(\"[%s]\", *v); putchar(getchar()); }");
    let script = "mkdir \"it's 5%j\"; mv app it*; cd it*; echo x >input
        SBATCH_PARTITION=missing atomfix check ./app --slurm 1 || echo \"exit $?\"
        atomfix check ./app --slurm 1 --outcomes --json ../all.json -- '$(touch a)' '' : \"' b\" '\n#SBATCH -H' --slurm <input";
    on_slurm(&sandbox, script).has(0, &["sbatch failed", "invalid partition", "exit 3"]);
    assert_eq!(report(&sandbox, "all.json").outcomes[0].text, "[$(touch a)][][:][' b][\n#SBATCH -H][--slurm]x");
}

#[test]
fn two_builds_are_merged_apart_and_the_first_failure_ends_a_search() {
    let sandbox = compiled(LOST_UPDATE);
    let script = "atomfix cc -g -DNDEBUG app.c -o quiet
        atomfix check ./quiet --against ./app --strategy dpor --slurm 2
        atomfix check ./app --strategy pos --timeout 1000 --until-failure --slurm 2";
    on_slurm(&sandbox, script).has(1, &["1 failure gone", "./app: 1 failure found\n  dpor: 4 schedules, covering all", "a random sample"]);
}

#[test]
fn shards_agree_whatever_the_size_of_their_environment() {
    let shard = "atomfix check ./app --strategy dpor --shard";
    let said = compiled(ORDERS)
        .shell(&format!("{shard} 1/2 --checkpoint a || PADDING=$(seq 1500) {shard} 2/2 --checkpoint b || atomfix check ./app --merge a b"));
    assert!(!said.has(1, &["5040 schedules"]).err.contains("repeats the search"));
}

#[test]
fn a_search_that_cannot_be_submitted_says_why() {
    let sandbox = compiled(LOST_UPDATE);
    check(&sandbox, "");
    let without_slurm = |options: &str| sandbox.shell(&format!("atomfix=$(command -v atomfix); PATH=$PWD $atomfix check ./app {options}"));
    assert_eq!(without_slurm("--slurm 2").has(3, &["sbatch is not on PATH", "-j N"]).out, "");
    without_slurm("--slurm 2 --strategy pairs").has(2, &["--slurm: pairs cannot run in parallel"]);
    without_slurm("--slurm 1001").has(2, &["1..=1000"]);
}

#[test]
fn jobs_divide_the_predictions() {
    let sandbox = compiled(include_str!("predicted/long.c"));
    on_slurm(&sandbox, "atomfix check ./app --strategy predict --slurm 2 --json all.json -- 20").has(1, &["in shard 1", "in shard 2"]);
    let directed = |result: &CheckResult| -> u64 {
        result.notes.iter().filter_map(|note| note.split_once(" directed run")?.0.rsplit(' ').next()?.parse::<u64>().ok()).sum()
    };
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["the same failure as recorded"]);
    assert_eq!(directed(&report(&sandbox, "all.json")), directed(&check(&sandbox, "--strategy predict -- 20")));
}

#[test]
fn the_tests_of_a_suite_are_dealt_out_and_a_killed_job_is_resubmitted() {
    let sandbox = crate::check::suites::ctest(&["alone", "joins", "loses-late", "sleeps"], "");
    let script = "scontrol update partition=test state=down; atomfix test . --slurm 2 --json out.json &
         await '[ $(squeue -hr | wc -l) = 2 ]'; scancel $(squeue -hro %i | grep _2); scontrol update partition=test state=up; wait $!";
    on_slurm(&sandbox, script).has(1, &["resubmitting", "found by: loses-late", "assert at", "1 distinct bug"]);
    assert_eq!(crate::check::suites::statuses(&sandbox), ["alone skipped", "joins passed", "loses-late failed", "sleeps timing"]);
    sandbox.shell("atomfix test . --filter loses-late").has(1, &["in 1 of 1 schedules"]);
}
