//! `profile` explores the processes that a command has started, and holds them to the result of plain runs.

use super::{Place, Who};
use crate::check::sandbox::Said;

const REPAIRED: &str = "1 repair, always on";

fn profile(place: &Place, target: &str, script: &str) -> Said {
    place.folder.write("test.sh", script);
    place.shell(&format!("atomfix profile {target} --seed 1 --explore 100 -- sh -e test.sh; atomfix harden -v ./app -o hard"))
}

#[test]
fn a_result_that_no_plain_run_gives_is_repaired_though_its_files_are_gone() {
    for (script, differs) in [
        ("printf ab | ./app -", "the output differs"),
        ("printf ab >in; ./app - <in; rm in", "the output differs"),
        ("printf ab >in; rm -f out; ./app in out; rm in", "the files that it writes differ"),
        ("here=$PWD; cd $(mktemp -d); printf ab >in; $here/app in out; rm -r $PWD", "the files that it writes differ"),
    ] {
        let place = Place::with(Who::Own, "sum.c");
        let said = profile(&place, "./app --swap", script);
        said.has(0, &["explored: 1 of 1 invocation", "  fails: app ", differs, "against output-mismatch", REPAIRED]);
        place.shell("printf ab >in; atomfix check ./hard --outcomes --json out.json -- in").has(0, &[]);
        assert_eq!(crate::check::sandbox::report(&place.folder, "out.json").outcomes.len(), 1, "{script}");
    }
}

#[test]
fn a_result_that_varies_in_plain_runs_shows_nothing() {
    let said = profile(&Place::with(Who::Own, "sum.c"), "./app --swap", "printf ab | NOISE=1 ./app -").has(0, &["explored: 1 of 1"]);
    assert!(!said.out.contains("fails:") && !said.out.contains(REPAIRED), "{}", said.out);
}

#[test]
fn the_repair_that_a_test_shows_reaches_the_other_programs_of_its_build_tree() {
    let place = Place::new(Who::Own);
    place.shell("atomfix cc -w -O1 -g -c sum.c; atomfix cc -pthread sum.o -o app; atomfix cc -pthread sum.o -o tester").has(0, &[]);
    profile(&place, "--project .", "printf ab | ./tester -").has(0, &["explored: 1 of 1", "  fails: tester -", REPAIRED]);
    // With a new profile of the tree, the same failure is looked at again.
    place.shell("rm -r *.atomfix/constraints.toml *.atomfix/schedules").has(0, &[]);
    place.shell("atomfix profile --project . --seed 9 --explore 100 -- sh -e test.sh").has(0, &["against output-mismatch"]);
}

#[test]
fn what_cannot_be_started_again_is_named_with_the_reason() {
    let place = Place::with(Who::Own, "sum.c");
    let open_pipe = "rm -f pipe; mkfifo pipe; exec 3<>pipe; printf ab >&3; ./app - <pipe";
    profile(&place, "./app --swap", open_pipe).has(0, &["explored: 0 of 1", "not explored: app -: the input could not be copied"]);
    let place = Place::with(Who::Refused, "sum.c");
    profile(&place, "./app --swap --no-sandbox", "printf ab | ./app -").has(0, &["not explored: app -: there is no sandbox"]);
    profile(&place, "./app --swap", "printf ab | ./app -").has(0, &["explored: 1 of 1"]);
}

#[test]
fn a_test_that_sleeps_for_longer_than_a_tenth_of_the_time_is_explored() {
    let place = Place::new(Who::Own);
    place.folder.write("pause.c", "#include <unistd.h>\n__attribute__((destructor)) static void rest(void) { usleep(1100000); }\n");
    place.shell("atomfix cc -w -O1 -g -pthread sum.c pause.c -o app; printf ab >in").has(0, &[]);
    place.shell("atomfix profile ./app --swap --runs 3 --explore 10 -- sh -c './app in'").has(0, &["explored: 1 of 1"]);
}

#[test]
fn another_order_of_completion_gets_only_a_precaution() {
    let said = profile(&Place::with(Who::Own, "free_order.c"), "./app --swap", "./app");
    let said = said.has(0, &["the output differs", "  precaution: ", "interleaving it changes a result"]);
    assert!(!said.out.contains("always on") && !said.out.contains("repaired: "), "{}", said.out);
}
