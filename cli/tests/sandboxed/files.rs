//! Each execution sees the same files, and a command leaves them as one plain run would.

use super::{Place, Who};

const TREE: &str = "rm -rf tree; for half in a b; do mkdir -p tree/$half/folder tree/$half/empty
    for name in old older folder/inner; do echo $name >tree/$half/$name; done; done; echo first >tree/journal";
/// How the executions of `shuffle.c` end, with the exit code of `check`.
const WAYS: [(&str, i32); 4] = [("end", 0), ("abort", 1), ("exit", 1), ("cut", 4)];

fn shuffled(who: Who) -> Place {
    let place = Place::with(who, "shuffle.c");
    place.shell(&format!("{TREE}; ./app >before.txt; {TREE}")).has(0, &[]);
    place
}

/// Each run has its own seed, and the next way to end and the next driver. Twelve runs have each pair of those.
/// In the first four, `exec` meets no failure: explaining one takes hundreds of executions.
fn random_changes_are_dropped(who: Who, seeds: impl IntoIterator<Item = usize>) {
    let place = shuffled(who);
    let before = place.listing("tree");
    for seed in seeds {
        let ((way, code), driver, step) = (WAYS[seed % 4], ["exec", "fork", "auto"][seed % 3], 1 + seed * 3 % 49);
        place.shell(&format!("{TREE}; ./app {seed} end 0")).has(0, &[]);
        let once = place.listing("tree");
        let options = format!("--strategy random --max-schedules 4 --max-steps 3000 --driver {driver} --step-timeout 2");
        let said = place.shell(&format!("{TREE}; atomfix check ./app {options} -- {seed} {way} {step}")).has(code, &[]);
        assert!(!said.out.contains("the tree is as before"), "an execution saw the changes of another: {}", said.out);
        assert_eq!(&place.listing("tree"), if way == "cut" { &before } else { &once }, "{seed} {way} {step} by {driver}");
    }
}

#[test]
fn random_changes_are_dropped_wherever_an_execution_ends() {
    random_changes_are_dropped(Who::Own, 0..24);
}

#[test]
fn random_changes_of_an_ordinary_user_are_dropped() {
    random_changes_are_dropped(Who::Ordinary, 0..4);
}

#[test]
fn random_changes_are_dropped_without_namespaces() {
    random_changes_are_dropped(Who::Refused, [0, 1, 3]);
}

#[test]
fn to_kill_atomfix_or_an_execution_leaves_no_change_process_or_mount() {
    for who in [Who::Own, Who::Ordinary] {
        let place = shuffled(who);
        let before = place.listing("tree");
        for (step, driver, first) in [(3, "fork", ""), (20, "exec", ""), (35, "fork", "$execution"), (48, "exec", "$execution")] {
            // The last argument marks all processes of the command, since those of the sandbox are forks of atomfix.
            let script = format!(
                "atomfix check ./app --max-schedules 1000 --step-timeout 200 --driver {driver} -- {step} hang {step} mark$$ >log 2>&1 &
                 until execution=$(pgrep -n -f \"^./app .* mark$$\") && test -e /proc/$execution/cwd/hanging; do kill -0 $!; sleep 0.1; done
                 kill -9 {first} $!
                 while pgrep -f \" mark$$\"; do sleep 0.1; done
                 test ! -e hanging; ! grep 'overlay atomfix' /proc/self/mountinfo"
            );
            place.shell(&script).has(0, &[]);
            assert_eq!(place.listing("tree"), before, "{who:?} {driver}");
        }
    }
}

#[test]
fn a_command_leaves_the_files_of_one_plain_run() {
    let place = Place::with(Who::Own, "uses.c");
    for (command, code) in [("check ./app", 0), ("check ./app -j 2", 0), ("test ./app", 0), ("fix ./app -o hard", 0)] {
        place.shell(&format!("rm -f runs; atomfix {command} --max-schedules 20 -- writes")).has(code, &[]);
        assert_eq!(place.folder.read("runs"), "run\n", "{command}");
    }
    for options in ["--runs 5 --", "--swap -- ./app"] {
        place.shell(&format!("rm -r runs app.atomfix; atomfix profile ./app --seed 1 {options} writes")).has(0, &[]);
        assert_eq!(place.folder.read("runs"), "run\n", "{options}");
    }
    place.shell("rm runs; atomfix test ./app --max-schedules 40 --fix -- checks").has(1, &["fixing app"]);
    assert_eq!(place.folder.read("runs").lines().count(), 1);
}

#[test]
fn a_replayed_failure_changes_no_file() {
    let place = Place::with(Who::Own, "uses.c");
    place.shell("atomfix check ./app --until-failure -- checks").has(1, &["count == 2"]);
    let replay = "atomfix replay app.atomfix/schedules/*.schedule";
    place.shell(&format!("rm runs; {replay}")).has(1, &["the same failure as recorded"]);
    place.shell(&format!("echo continue | {replay} --gdb")).has(1, &["stopped after step"]);
    assert!(!place.folder.path("runs").exists());
    place.shell(&format!("{replay} --no-sandbox")).has(1, &["the same failure as recorded"]);
    assert!(place.folder.read("runs").contains("wrong\n"));
}

#[test]
fn an_interrupt_does_not_cut_the_real_run_short() {
    let script = "atomfix test ./app -- slow 2>&1 & until test -e runs; do kill -0 $!; sleep 0.02; done; kill $!; wait $! || :
                  until grep ended runs; do sleep 0.1; done";
    Place::with(Who::Own, "uses.c").shell(script).has(0, &["a plain run goes on as process"]);
}

#[test]
fn a_test_whose_real_run_fails_does_not_pass() {
    Place::with(Who::Own, "uses.c")
        .shell("atomfix test ./app -- sandboxed")
        .has(4, &["INCONCLUSIVE", "the plain run that wrote its files failed"]);
}

#[test]
fn to_list_the_tests_keeps_the_log_of_the_last_ctest() {
    let place = Place::with(Who::Own, "uses.c");
    place.folder.write("CTestTestfile.cmake", "add_test(only app id)");
    place.shell("ctest; cp Testing/Temporary/LastTest.log log; atomfix test .; cmp log Testing/Temporary/LastTest.log").has(0, &["PASS"]);
}

#[test]
fn a_test_finds_the_files_of_the_tests_before_it() {
    let place = Place::with(Who::Own, "uses.c");
    place.folder.write("CTestTestfile.cmake", "add_test(first app writes)\nadd_test(second app consumes)");
    place.shell("atomfix test .").has(0, &["2 passed"]);
    assert_eq!(place.folder.read("runs"), "run\n");
}

#[test]
fn a_test_puts_back_the_file_that_an_earlier_one_has_put_aside() {
    let place = Place::with(Who::Own, "uses.c");
    place.folder.write("move.c", "#include <stdio.h>\nint main(int count, char **words) { rename(words[1], words[2]); }");
    place.shell("atomfix cc move.c -o move; echo mine >settings").has(0, &[]);
    for back in ["move saved settings)", "mv saved settings)", "mv saved settings)\nset_tests_properties(back PROPERTIES DEPENDS aside)"] {
        let tests = format!("add_test(aside move settings saved)\nadd_test(work app writes)\nadd_test(back {back}");
        place.folder.write("CTestTestfile.cmake", tests);
        place.shell("atomfix test .").has(0, &["1 passed"]);
        assert_eq!(place.folder.read("settings"), "mine\n", "{back}");
    }
}

#[test]
fn older_folders_are_renamed_and_files_move_between_overlays() {
    for who in [Who::Own, Who::Ordinary, Who::Refused] {
        let place = Place::with(who, "uses.c");
        place
            .shell("mkdir -p folder/inner; touch folder/inner/old; atomfix check ./app --max-schedules 8 -- moves")
            .has(0, &["no failure found"]);
        assert!(place.folder.path("folder/inner/old").exists());
    }
}

#[test]
fn each_execution_gets_the_unnamed_file_of_a_constructor_as_it_was() {
    Place::with(Who::Own, "uses.c").shell("atomfix check ./app --max-schedules 8 -- unnamed").has(0, &["no failure found"]);
}

#[test]
fn a_full_sandbox_is_an_error_and_no_failure() {
    let place = Place::with(Who::Own, "uses.c");
    place.shell("ATOMFIX_SANDBOX_MIB=2 atomfix check ./app -- fills").has(2, &["the sandbox is full", "ATOMFIX_SANDBOX_MIB"]);
    place.shell("ATOMFIX_SANDBOX_MIB=2 atomfix test ./app -- fills").has(4, &["INCONCLUSIVE", "the sandbox is full"]);
    place.shell("ATOMFIX_SANDBOX_MIB=4 atomfix check ./app --max-schedules 8 -- fills").has(0, &["no failure found"]);
    place.shell("ATOMFIX_SANDBOX_MIB=2G atomfix check ./app -- fills").has(2, &["must be a positive number of mebibytes"]);
}

#[test]
fn a_test_that_fails_only_in_the_sandbox_is_inconclusive() {
    let place = Place::with(Who::Own, "uses.c");
    place.shell("atomfix test ./app -- unsandboxed").has(4, &["INCONCLUSIVE", "try --no-sandbox"]);
    place.shell("atomfix test ./app -- refuses").has(4, &["INCONCLUSIVE", "try --no-sandbox"]);
    place.shell("atomfix test ./app --no-sandbox -- unsandboxed").has(0, &["PASS"]);
}

#[test]
fn a_test_does_not_fail_over_what_its_cut_run_has_left() {
    let source = "#include <assert.h>\n#include <pthread.h>\n#include <sys/stat.h>\n#include <unistd.h>
        static _Atomic int total;
        static void *work(void *p) { for (int n = 0; n < 20000; n++) total++; return p; }
        int main(void) {
          pthread_t thread; pthread_create(&thread, 0, work, 0);
          assert(!mkdir(\"scratch\", 0700));
          work(0), pthread_join(thread, 0), rmdir(\"scratch\"); }";
    let place = Place::new(Who::Refused);
    place.folder.write("long.c", source);
    place.shell("atomfix cc -g -O1 -pthread long.c -o app; atomfix test ./app --max-schedules 3 --timeout 250").has(0, &["PASS"]);
    place.shell("atomfix test ./app --no-sandbox").has(4, &["INCONCLUSIVE", "a run has changed external state"]);
}

#[test]
fn fix_sets_up_the_fixtures_of_its_test_and_of_the_others() {
    let fixture = |name: &str, test: &str| {
        format!(
            "add_test({name}_aside mv {name} {name}.saved)\nadd_test({name}_back mv {name}.saved {name})
             set_tests_properties({name}_aside PROPERTIES FIXTURES_SETUP {name})
             set_tests_properties({name}_back PROPERTIES FIXTURES_CLEANUP {name})
             set_tests_properties({test} PROPERTIES FIXTURES_REQUIRED \"{name};own\")\n"
        )
    };
    let source = "#include <stdio.h>\n#include \"diary.c\"\n#include <assert.h>
        static void *add(void *diary) { return diary_add(diary), diary; }
        int main(int count, char **words) {
          fclose(fopen(words[1], \"w\"));
          diary *one = diary_new(); pthread_t thread;
          pthread_create(&thread, 0, add, one); add(one); pthread_join(thread, 0);
          assert(*words[1] != 'o' || diary_add(one) == 3); }";
    for who in [Who::Own, Who::Refused] {
        let place = Place::new(who);
        place.folder.write("both.c", source);
        let tests = "add_test(race app own)\nadd_test(save app shared)\n";
        place.folder.write("CTestTestfile.cmake", [tests, &fixture("own", "race"), &fixture("shared", "save")].concat());
        let script = "atomfix cc -w -g -pthread -DFOLDER='\"none\"' both.c -o app; echo 1 >own; echo 2 >shared
                      HOME=$PWD atomfix fix ./app --patch out.patch -- own; cat own shared out.patch";
        place.shell(script).has(0, &["1\n2\n", "1 other test"]);
    }
}
