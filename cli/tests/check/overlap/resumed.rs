//! `profile` says what it has left out, and the same command goes on from there.

use super::{PROFILE, library};

#[test]
fn too_few_runs_say_that_no_calls_are_overlapped() {
    let sandbox = library("label", "");
    sandbox.shell("atomfix profile --project build --runs 1 -- build/test").has(0, &["no calls are overlapped with --runs 1"]);
    let asked = sandbox.shell("atomfix profile --project build --runs 1 --no-experiments -- build/test").has(0, &[]);
    assert!(!asked.out.contains("overlapped"), "{}", asked.out);
}

#[test]
fn the_next_profile_goes_on_with_what_is_left_and_a_later_one_starts_anew() {
    const PROGRESS: &str = "build/build-tree.atomfix/build/progress.json";
    const GOES_ON: &str = "run the same command to go on from here";
    const CONTINUED: &str = "continued from the last profile";
    let sandbox = library("label", "");
    let cut_short = || sandbox.shell(&PROFILE.replace("--seed", "--explore 0.000001 --seed")).has(0, &[GOES_ON]);
    cut_short();
    assert!(!sandbox.shell(PROFILE).has(0, &[CONTINUED, "beside label_new ("]).out.contains(GOES_ON));
    assert!(!cut_short().out.contains(CONTINUED));
    // No time limit ends exactly after a test.
    let finished = sandbox.read(PROGRESS).replace("\"is_done\":false", "\"is_done\":true");
    sandbox.write(PROGRESS, &finished);
    sandbox.shell(PROFILE).has(0, &[CONTINUED, "0 pairs overlapped among 0 traced calls"]);
    sandbox.write(PROGRESS, &finished);
    sandbox.write("atomfix.toml", "[api]\nlabel_new = \"concurrent\"\n");
    assert!(!sandbox.shell(PROFILE).has(0, &["beside label_new ("]).out.contains(CONTINUED));
}
