//! Programs that reach threads through prebuilt libraries, and libraries in hosts that atomfix has not built.

use crate::check::sandbox::Sandbox;

const BOUND: &str = "--max-schedules 60 --timeout 250";
const LIBRARY: &str = "clang-22 -O2 -fPIC -shared library.c -o libprebuilt.so";
const LINKED: &str = "-g -pthread -L. -lprebuilt -Wl,-rpath,$PWD";
const GLIB: &str = "glib.c $(pkg-config --cflags --libs glib-2.0)";

fn built(script: &str) -> Sandbox {
    let (sandbox, cli) = (Sandbox::new(), env!("CARGO_MANIFEST_DIR"));
    sandbox.shell(&format!("cp '{cli}'/tests/prebuilt/*.* '{cli}'/../benchmarks/libraries/*.[ch] .; {script}")).has(0, &[]);
    sandbox
}

fn locking(enter: &str) -> Sandbox {
    built(&format!("{LIBRARY}; atomfix cc locks.c -DENTER={enter} {LINKED} -o app"))
}

/// `bug.so` and `fixed.so`, and their `host` by this compiler.
fn plugins(compiler: &str) -> Sandbox {
    let plugin = "atomfix cc -g -fPIC -shared plugin.c";
    built(&format!("{LIBRARY}; {plugin} -o bug.so; {plugin} -DFIXED -o fixed.so; {compiler} host.c {LINKED} -o host"))
}

/// Each case fails with its text, and has neither a failure nor a race once it is corrected.
fn finds(words: &str, cases: [(&str, &str); 4]) {
    let sandbox = built(&format!("atomfix cc -g -O2 {words} -o app; atomfix cc -g -O2 -DFIXED {words} -o fixed"));
    for (case, text) in cases {
        sandbox.shell(&format!("atomfix check ./app --until-failure --max-schedules 2000 -- {case}")).has(1, &[text]);
        sandbox.shell(&format!("atomfix test ./app --max-schedules 2000 --timeout 250 -- {case}")).has(1, &["FAIL"]);
        sandbox.shell(&format!("atomfix test ./fixed --races {BOUND} -- {case}")).has(0, &["PASS"]);
    }
}

#[test]
fn a_race_beside_a_prebuilt_lock_counts_once_its_accesses_have_met() {
    let sandbox = locking("by_spin");
    sandbox.shell(&format!("atomfix test ./app -v --races {BOUND}")).has(0, &["PASS", "no schedule brought together: "]);
    let said = sandbox.shell(&format!("atomfix test ./app {BOUND} -- races")).has(0, &["data race on last_caller", "1 data race"]);
    assert!(!said.out.contains("race on total"), "{}", said.out);
    sandbox.shell("atomfix check ./app --races --until-failure -- races").has(1, &["data-race"]);
    sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["locks.c:21"]);
}

#[test]
fn an_exception_that_passes_through_a_future_is_no_race() {
    built("atomfix c++ -g exception.cpp -o app").shell(&format!("atomfix test ./app --races {BOUND}")).has(0, &["PASS"]);
}

#[test]
fn spinning_and_polling_in_prebuilt_code_are_waits() {
    for enter in ["by_pause", "by_spin", "by_draws", "by_ticks", "by_clock"] {
        let sandbox = locking(enter);
        for driver in ["restore", "fork"] {
            let result = crate::check::sandbox::check(&sandbox, &format!("--driver {driver} {BOUND}"));
            assert_eq!((result.failures.len(), result.cut, result.diverged), (0, 0, 0), "{enter}, {driver}");
        }
        sandbox.shell("atomfix check ./app --until-failure -- splits").has(1, &["exit-status"]);
        sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["exit-status"]);
    }
}

#[test]
fn a_back_off_may_end_while_others_only_read() {
    let sandbox = built(&format!("{LIBRARY}; atomfix cc -w back_off.c {LINKED} -o app"));
    sandbox.shell("atomfix check ./app --until-failure").has(1, &["exit-status"]);
}

#[test]
fn a_replay_runs_the_prebuilt_code_after_a_threads_last_step() {
    for (access, flags) in [("own = 1", ""), ("own = 1", "--until-failure"), ("free(malloc(1))", "")] {
        let sandbox = built(&format!("{LIBRARY}; atomfix cc standing.c -DUNSHARED='{access}' {LINKED} -o app"));
        sandbox.shell(&format!("atomfix check ./app {flags}")).has(1, &["assert"]);
        sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["the same failure as recorded"]);
    }
}

#[test]
fn one_futex_call_may_wake_the_waiters_of_two_words() {
    built("atomfix cc wake_op.c -o app; ./app").shell(&format!("atomfix check ./app {BOUND}")).has(0, &["no failure found"]);
}

#[test]
fn the_settings_add_a_mutex_which_its_library_may_unlock_in_a_wait() {
    let sandbox = locking("by_futex");
    sandbox.shell("atomfix check ./app --until-failure -- inverts").has(1, &["deadlock-condition"]);
    sandbox.write("atomfix.toml", "[[mutex]]\nlock = 'by_futex'\nunlock = 'leave'\n");
    sandbox.shell("atomfix check ./app --until-failure -- inverts").has(1, &["deadlock-lock", "took word, which"]);
    sandbox.shell(&format!("atomfix test ./app --races {BOUND} -- awaits")).has(0, &["PASS"]);
    sandbox.write("atomfix.toml", "[[mutex]]\nlock = 'by_futex'\n");
    sandbox.shell("atomfix check ./app").has(2, &["atomfix.toml:1: missing field `unlock`"]);
}

#[test]
fn openmp_is_explored() {
    let cases = [("reduction", "openmp.c:13"), ("critical", "openmp.c:24"), ("tasks", "output == 21"), ("sections", "took the lock that")];
    finds("-fopenmp openmp.c", cases);
}

#[test]
fn nested_waits_for_tasks_end_and_replay() {
    let sandbox = built("atomfix cc -g -fopenmp tasks.c -o app");
    let result = crate::check::sandbox::check(&sandbox, &format!("--races {BOUND}"));
    assert_eq!((result.failures.len(), result.cut, result.diverged), (0, 0, 0));
    sandbox.shell("atomfix check ./app --until-failure -- early").has(1, &["exit-status"]);
    sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["exit-status"]);
}

#[test]
fn a_race_fails_although_a_livelock_beside_it_is_excused() {
    built("atomfix cc endless.c -o app").shell(&format!("atomfix test ./app --races {BOUND}")).has(1, &["FAIL", "data-race"]);
}

#[test]
fn an_array_may_fill_the_initial_stack() {
    let sandbox = Sandbox::new();
    sandbox.write("a.c", "int main(int n, char **_) { volatile char rows[n * 8000000]; return rows[0] = 0; }");
    sandbox.shell("ulimit -Ss 8192; atomfix cc a.c -o app; atomfix check ./app --driver restore").has(0, &["no failure found"]);
}

#[test]
fn glib_is_explored() {
    finds(GLIB, [("pool", "glib.c:16"), ("queue", "glib.c:46"), ("wakeup", "glib.c:55"), ("order", "took the lock that")]);
}

#[test]
fn a_parallel_loop_is_hardened_and_its_fork_and_join_order_accesses() {
    let sandbox = built("atomfix cc -g -O2 -fopenmp histogram.c -o app; atomfix profile ./app --no-experiments -- 4");
    let said = sandbox.shell("atomfix harden ./app -v -o hard").has(0, &["protects bins[], by an atomic instruction"]);
    assert!(!said.out.contains("protects parts"), "{}", said.out);
    sandbox.shell(&format!("./hard 1000000 && atomfix check ./hard {BOUND} -- 4")).has(0, &["1 failure found"]);
}

#[test]
fn what_a_thread_pool_hands_over_is_no_race_to_the_profile() {
    let sandbox = built(&format!("atomfix cc -g -O2 -DFIXED {GLIB} -o app; atomfix profile ./app --no-experiments -- pool"));
    let said = sandbox.shell("atomfix harden ./app -v -o hard").has(0, &[]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

#[test]
fn a_patch_keeps_a_librarys_mutex_and_names_no_line_within_it() {
    let sandbox = built("atomfix c++ -g inline.cpp -ltbb -o app");
    let said = sandbox.shell(&format!("atomfix fix ./app --patch app.patch {BOUND}")).has(0, &["-  mutex.unlock();\n-  mutex.lock();\n"]);
    assert!(!said.out.contains("/usr/") && !said.out.contains("\n+ "), "{}", said.out);
}

#[test]
fn a_plugin_of_a_prebuilt_loader_is_instrumented_or_named() {
    let sandbox = plugins("atomfix cc");
    sandbox.shell(&format!("atomfix check ./host {BOUND} -- ./bug.so")).has(1, &["plugin.c:8"]);
    sandbox.shell(&format!("atomfix check ./host {BOUND} -- ./fixed.so")).has(0, &[]);
    for command in ["check", "test"] {
        sandbox.shell(&format!("PLUGIN=./bug.so atomfix {command} ./host {BOUND}")).has(0, &["loaded but not instrumented: ./bug.so"]);
    }
    sandbox.shell(&format!("PLUGIN=./bug.so atomfix check ./bug.so {BOUND} -- ./host")).has(1, &["plugin.c:8"]);
}

#[test]
fn a_prebuilt_host_starts_once_unless_its_forks_would_share_a_pipe() {
    let sandbox = plugins("clang-22");
    sandbox.shell(&format!("atomfix check --no-sandbox ./fixed.so {BOUND} -- ./host ./fixed.so; wc -l < starts")).has(0, &["\n1\n"]);
    for variable in ["", "WITH_PIPE=1"] {
        sandbox.shell(&format!("{variable} atomfix test ./fixed.so {BOUND} -- ./host ./fixed.so")).has(0, &["PASS"]);
        sandbox.shell(&format!("{variable} atomfix check ./bug.so {BOUND} -- ./host ./bug.so")).has(1, &["plugin.c:8"]);
        sandbox.shell(&format!("{variable} atomfix replay bug.so.atomfix/schedules/*.schedule")).has(1, &["plugin.c:8"]);
    }
    sandbox.shell("atomfix check ./bug.so -- ./host ./fixed.so").has(2, &["./bug.so: the command did not load it"]);
    sandbox.shell("atomfix check ./bug.so -- no-such-host").has(2, &["no-such-host: there is no such command"]);
}

#[test]
fn a_schedule_replays_after_another_start_of_its_host() {
    let sandbox = plugins("clang-22");
    sandbox.shell(&format!("STARTS_COLD=1 atomfix check ./bug.so {BOUND} -- ./host ./bug.so")).has(1, &["plugin.c:8"]);
    sandbox.shell("atomfix replay bug.so.atomfix/schedules/*.schedule").has(1, &["the same failure as recorded"]);
}

#[test]
fn a_patch_is_judged_in_a_prebuilt_host() {
    let sandbox = plugins("clang-22");
    for (text, status, verdict) in [("++last", 0, "verified"), ("last = 1 + last", 1, "leaves a failure")] {
        let diff = format!("sed 's/last = last + 1/{text}/' plugin.c > copy; diff -u plugin.c copy > my.patch || true");
        sandbox.shell(&format!("{diff}; atomfix fix ./bug.so --try my.patch {BOUND} -- ./host ./bug.so")).has(status, &[verdict]);
    }
}

#[test]
fn a_python_extension_outlives_its_build_folder() {
    let sandbox = plugins("clang-22");
    let build = "echo 'void PyInit_kept(void) {}' > init.c; atomfix cc -fPIC -c init.c ../plugin.c; atomfix cc -shared *.o -o ../kept.so";
    sandbox.shell(&format!("mkdir gone; (cd gone; {build}); rm -r gone")).has(0, &[]);
    sandbox.shell(&format!("atomfix check ./kept.so {BOUND} -- ./host ./kept.so")).has(1, &["plugin.c:8"]);
}

#[test]
fn pytest_is_a_host() {
    let (sandbox, pytest) = (plugins("clang-22"), "/usr/bin/python3 -m pytest test_plugin.py");
    sandbox.shell(&format!("PLUGIN=./fixed.so atomfix check ./fixed.so {BOUND} -- {pytest}")).has(0, &["no failure found"]);
    let said = sandbox.shell(&format!("PLUGIN=./bug.so atomfix check ./bug.so --until-failure --timeout 250 -- {pytest}"));
    said.has(1, &["plugin.c:8", "FAILED test_plugin.py::test_ids_differ"]);
}

#[test]
fn each_test_of_pytest_gets_its_own_verdict() {
    let sandbox = plugins("clang-22");
    let tests = "import test_plugin\nran = []
def test_first(capfd):\n    assert not ran\n    ran.append(test_plugin.test_ids_differ(capfd))\ntest_second = test_first\n";
    sandbox.write("alone.py", tests);
    let pytest = "/usr/bin/python3 -m pytest -v alone.py";
    let said = sandbox.shell(&format!("PLUGIN=./fixed.so atomfix test ./fixed.so --max-schedules 2 --timeout 250 -- {pytest}"));
    said.has(0, &["alone.py::test_first: ", "alone.py::test_second: ", "2 passed"]);
    sandbox.write("known.toml", "[[failure]]\ntest = 'fixed.so'\n");
    sandbox.test(&format!("./fixed.so --known-failures known.toml --filter test_first -- {pytest}")).has(2, &["no test's name"]);
}
