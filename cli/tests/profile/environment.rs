//! What surrounds a profiled program: standard input and output, other commands, its allocator and its stacks.

use crate::profile::sandbox::SOURCE;
use crate::sandbox::Sandbox;

#[test]
fn a_redirected_file_reaches_every_run() {
    let sandbox = Sandbox::with_program();
    sandbox.write("input", "ab");
    sandbox.script("\"$ATOMFIX\" profile ./app --seed 1 --runs 3 -- copy < input").good();
    assert_eq!(sandbox.bytes("log"), b"ab", "the real run");
    sandbox.script("rm log; \"$ATOMFIX\" profile ./app --seed 1 --runs 3 --no-sandbox --no-experiments -- copy < input").good();
    assert_eq!(sandbox.bytes("log"), b"ab".repeat(4), "three runs and the uninstrumented one");
    sandbox.script("rm log; \"$ATOMFIX\" profile ./app --seed 1 --runs 3 --no-sandbox -- copy < input").good();
    let log = sandbox.bytes("log");
    assert!(log.len() > 8 && log.starts_with(&b"ab".repeat(5)), "the experiments read it too");
    sandbox.script("rm log; \"$ATOMFIX\" profile ./app --seed 1 --runs 2 --no-sandbox --swap -- ./app copy < input").good();
    assert_eq!(sandbox.bytes("log"), b"ab".repeat(2));
}

#[test]
fn an_open_pipe_is_not_waited_for_and_data_in_it_is_reported() {
    let sandbox = Sandbox::with_program();
    let profile = "\"$ATOMFIX\" profile ./app --seed 1 --runs 1 -- copy <&3";
    assert_eq!(sandbox.script(&format!("mkfifo pipe; exec 3<> pipe; {profile}")).good().err, "");
    let said = sandbox.script(&format!("exec 3<> pipe; echo data >&3; {profile}")).good();
    assert!(said.err.contains("standard input is a pipe"), "{}", said.err);
}

#[test]
fn concurrent_commands_lose_no_run() {
    let sandbox = Sandbox::with_program();
    let said = sandbox.script("for n in 1 2 3 4; do \"$ATOMFIX\" profile ./app --seed 1 --runs 2 & done; wait").good();
    assert_eq!((sandbox.profile().runs.len(), said.err.as_str()), (8, ""));
    sandbox.check_original();
}

#[test]
fn a_closed_output_loses_no_run() {
    let sandbox = Sandbox::with_program();
    let said = sandbox.script("for reader in 'head -1' true; do \"$ATOMFIX\" profile ./app --seed 1 --runs 2 | $reader; done").good();
    assert_eq!((sandbox.profile().runs.len(), said.err.as_str()), (4, ""));
    sandbox.check_original();
}

#[test]
fn a_program_keeps_its_allocator() {
    let sandbox = Sandbox::with_program();
    let mixed = SOURCE.replace("  both();\n", "  both(); free(mallocx(8, 0)); dallocx(realloc(calloc(1, 8), 99), 0);\n");
    sandbox.write("other.c", format!("#include <jemalloc/jemalloc.h>\n{mixed}"));
    sandbox.atomfix(&["cc", "other.c", "-o", "other", "-pthread", "-ljemalloc"]).good();
    sandbox.atomfix(&["profile", "./other", "--seed", "1", "--runs", "2", "--", "fork"]).good();
    assert_eq!(sandbox.profile_of("other").runs.len(), 4);
    sandbox.atomfix(&["profile", "./other", "--seed", "1", "--runs", "1", "--", "stale"]).refused("1 use after free");
}

#[test]
fn threads_with_the_smallest_stack_are_recorded() {
    let sandbox = Sandbox::with_program();
    let small = "pthread_attr_t a; pthread_attr_init(&a); if (pthread_attr_setstacksize(&a, 16384)) abort(); pthread_create(&t, &a,";
    sandbox.write("small.c", SOURCE.replace("pthread_create(&t, NULL,", small));
    sandbox.atomfix(&["cc", "small.c", "-o", "small", "-pthread"]).good();
    let said = sandbox.atomfix(&["profile", "./small", "--seed", "1", "--runs", "2"]).good();
    assert!(said.out.contains("2 runs passed") && said.out.contains("2 conflicting accesses"), "{}", said.out);
}

#[test]
fn output_files_are_those_of_a_plain_run_after_the_experiments() {
    let sandbox = Sandbox::with_program();
    let source = r#"#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
int count;
void *add(void *unused) { count++; return unused; }
int main(void) {
    FILE *out = fopen("out", "w");
    pthread_t thread;
    pthread_create(&thread, 0, add, 0);
    add(0);
    pthread_join(thread, 0);
    char program[4096] = {0};
    if (readlink("/proc/self/exe", program, sizeof program - 1) > 0) fputs(program, out);
    return fclose(out);
}
"#;
    sandbox.write("writer.c", source);
    sandbox.script("\"$ATOMFIX\" cc -g -pthread writer.c -o writer && ./writer").good();
    let plain = sandbox.bytes("out");
    sandbox.script("\"$ATOMFIX\" profile ./writer --seed 1 --runs 3 | grep experiments").good();
    assert_eq!(sandbox.bytes("out"), plain);
}
