//! `check`, `test` and `fix` give one ruling on each program of `tests/verdicts` and each bug pattern.
//!
//! After the build the sources are cut to two bytes, which one program reads. So `fix` searches and reports as always, but has no patches to verify.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use self::Ruling::{Alone, Bug, Correct, Doubtful, Timing, Unexplored};
use crate::check::sandbox::Sandbox;

const VERDICTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/verdicts");
/// Only a time limit ends the executions of these programs, and of the case `stress` of `after_timer.c` and `machine.c`.
const ENDLESS: [&str; 3] = ["backlog.c", "endless.c", "outlasts.c"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ruling {
    /// No command finds a failure.
    Correct,
    /// The same, but `test` has no threads to explore, or no execution that ends.
    Unexplored,
    /// All find the failure.
    Bug,
    /// The same, and `test` excuses it by its long stall.
    Timing,
    /// `check` and `test` say that the failure may come of what the gate does not model.
    Doubtful,
    /// It fails without a thread, which is none of the business of `test`.
    Alone,
}

/// Builds `app` from copies of the files of a folder. What comes before a ` + ` goes into a static library.
fn built(folder: &str, words: &str) -> Sandbox {
    let (sandbox, compiler) = (Sandbox::new(), if words.contains(".cpp") { "c++" } else { "cc" });
    let compile = format!("atomfix {compiler} -w -g -O1 -pthread");
    let build = match words.split_once(" + ") {
        Some((library, test)) => format!("{compile} -c {library} -o app.o; ar rc app.a app.o; {compile} {test} app.a"),
        None => format!("{compile} {words}"),
    };
    sandbox.shell(&format!("cp '{folder}'/*.c* .; {build} -o app; truncate -s 2 *.c*")).has(0, &[]);
    sandbox
}

/// What the commands say, unless that is one of these rulings. None may start from what another has found or written.
fn disagreement(sandbox: &Sandbox, schedules: u32, arguments: &str, rulings: &[Ruling]) -> Option<String> {
    let mut told = String::new();
    let [check, test, fix] = ["check", "test", "fix --patch out.patch"].map(|command| {
        let said = sandbox.shell(&format!(
            "rm -rf $(ls | grep -v -e ^app -e '[.]c') app.atomfix/tests app.atomfix/schedules
             atomfix {command} ./app --max-schedules {schedules} --timeout 250 --json out.json -- {arguments}"
        ));
        told += &format!("{command}: {}{}", said.out, said.err);
        fs::read(sandbox.path("out.json")).map_or(Value::Null, |text| serde_json::from_slice(&text).expect("JSON"))
    });
    // A data race is no failure, though `fix` offers a patch for it.
    let kind = |failure: &Value| failure["kind"].as_str().filter(|&kind| kind != "data-race").map(str::to_owned);
    let kinds = |list: &Value| BTreeSet::from_iter(list.as_array().into_iter().flatten().filter_map(kind));
    let found = [&check["results"][0]["failures"], &test["tests"][0]["result"]["failures"], &fix["results"][0]["bugs"]].map(kinds);
    let status = test["tests"][0]["status"].as_str().unwrap_or_default();
    // One bug may fail in several ways, and only `check` lists them all.
    let (all_fail, none_fails) = (found.iter().all(|own| !own.is_disjoint(&found[0])), found.iter().all(BTreeSet::is_empty));
    let agreed = match status {
        _ if check.is_null() || fix.is_null() => None,
        "passed" if none_fails => Some(Correct),
        "skipped" | "inconclusive" if found.iter().flatten().all(|kind| kind == "step-limit") => Some(Unexplored),
        "failed" if all_fail => Some(Bug),
        "timing" if all_fail => Some(Timing),
        "inconclusive" if found[0] == found[2] && check["results"][0]["notes"].to_string().contains("only because atomfix") => {
            Some(Doubtful)
        }
        "inconclusive" if found[0] == found[2] && told.contains("fails before it starts a thread") => Some(Alone),
        _ => None,
    };
    agreed.is_none_or(|agreed| !rulings.contains(&agreed)).then(|| format!("`{arguments}` is not {rulings:?}: {status}, {found:?}\n{told}"))
}

/// The cases of a ruling are separated by spaces, and the arguments of a case by commas. `fix` profiles the first case.
fn check(words: &str, schedules: u32, rulings: &[(Ruling, &str)]) {
    let sandbox = built(VERDICTS, words);
    let cases = rulings.iter().flat_map(|&(ruling, cases)| cases.split(' ').map(move |case| (ruling, case.replace(',', " "))));
    let wrong: String = cases.filter_map(|(ruling, arguments)| disagreement(&sandbox, schedules, &arguments, &[ruling])).collect();
    assert!(wrong.is_empty(), "{wrong}");
}

/// The same for a pattern. Many have a sleep that lets their plain runs pass.
pub(crate) fn check_pattern(name: &str) {
    let pattern = benchmarks::expect::named(&[name.to_owned()]).expect("a well-formed pattern").remove(0);
    let (folder, file) = pattern.source.to_str().and_then(|path| path.rsplit_once('/')).expect("a path");
    let sandbox = built(folder, &format!("-O2 {file} {}", pattern.expectation.flags.join(" ")));
    let wrong = disagreement(&sandbox, 2000, &pattern.expectation.arguments.check.join(" "), &[Bug, Timing]).unwrap_or_default();
    assert!(wrong.is_empty(), "{wrong}");
}

/// A test for each row: what is compiled, the schedules of each search, and the cases of each ruling.
macro_rules! programs {
    ($($group:ident { $($name:ident: $words:literal, $schedules:literal $(, $ruling:ident $cases:literal)+;)* })*) => {
        $(mod $group { $(#[test] fn $name() { super::check($words, $schedules, &[$((super::$ruling, $cases)),+]); })* })*

        #[test]
        fn every_program_is_tested() {
            let tested = BTreeSet::from_iter([$($($words),*),*].into_iter().flat_map(|words| words.split(' ')).chain(ENDLESS));
            for file in fs::read_dir(VERDICTS).expect("a folder").map(|entry| entry.expect("an entry").file_name()) {
                assert!(tested.contains(&*file.to_string_lossy()), "{} has no row", file.display());
            }
        }
    };
}

programs! {
    quick {
        address_reuse: "address_reuse.c", 3000, Bug "";
        file_times: "file_times.c", 30, Bug "hurries", Correct "sleeps";
        kills: "kills.c", 100, Correct "initial worker", Bug "blocked";
        refcount: "refcount.c", 100, Correct "";
        requeue: "requeue.c", 100, Doubtful "";
        shop: "shop.c", 300, Bug "";
        timer_service: "timer_service.c", 100, Timing " frees";
    }
    long {
        aborts: "aborts.c", 100, Bug " b";
        after_timer: "after_timer.c", 100, Correct "outlive";
        alarms: "-O0 alarms.c + -O0 alarms_test.c", 300, Bug "cancels closes";
        alarms_fixed: "-DFIXED alarms.c + alarms_test.c", 100, Correct "closes", Timing "cancels ignores";
        aligned_reuse: "aligned_reuse.c", 100, Correct "";
        coarse: "coarse.c", 10, Correct "polls spins counts", Bug "loses";
        conventions: "conventions.c", 100, Correct "progress lost wipe", Bug "setup";
        corners: "corners.c", 20, Correct "wait_with_mutex_locked_twice refused_wait_takes_no_signal detached writev sendmsg recvmsg \
            datagram datagram_shutdown sendfile write_that_still_fits timer_armed_during_wait timer_added_during_wait timer_of_only_thread \
            blocked_sigpipe raised_sigpipe ppoll pselect epoll_pwait interrupted_sigtimedwait swapped_mask time_left own_path cloned_child";
        counted_retries: "counted_retries.c", 10, Correct "";
        crash_handler: "crash_handler.c", 30, Correct "handler once default", Bug "crashes jumps";
        early_worker: "early_worker.c", 30, Doubtful "";
        early_worker_busy: "early_worker_busy.c", 30, Correct "";
        early_worker_cycle: "early_worker_cycle.c", 100, Bug "";
        far_apart: "far_apart.c", 100, Bug "";
        growing_string: "growing_string.cpp -O0", 100, Correct "";
        guests: "guests.c", 3, Unexplored "";
        handovers: "handovers.cpp", 30, Correct "pipe copy event sockets poll end flock annotated reopens writer other-pipe readers closes";
        inverted: "inverted.c", 100, Correct "apart wait gated tried renewed", Bug "alone";
        last_thread: "last_thread.c", 10, Unexplored "counts reads", Alone "toggles";
        late_habit: "late_habit.c", 100, Bug "";
        late_race: "late_race.c", 2, Correct "";
        late_wait: "late_wait.c", 100, Correct "clock", Timing "sleep poll semaphore join condition";
        leaves_files: "leaves_files.c", 30, Correct "";
        libc_update: "libc_update.c -DSTRSEP", 100, Correct "";
        local_static: "local_static.cpp", 100, Correct "";
        long_test: "long_test.cpp", 1, Correct "";
        machine: "machine.c", 300, Correct "signal", Timing "sleeps", Bug "beating,tests-early";
        mailbox: "mailbox.c", 3000, Bug "";
        many_polls: "many_polls.cpp", 10, Correct "";
        misused: "misused.c", 100, Correct "right checked alive detaches foreign unlocked destroys leaks";
        one_thread: "one_thread.c", 10, Unexplored "cycle unlock renewed replaced";
        orphan: "orphan.c", 30, Bug "";
        os_layer: "-O0 os_layer.c + -DTEST os_layer.c -Wl,--defsym=call_both=0", 30, Correct "none", Bug "a s u";
        overwritten: "overwritten.c", 100, Correct "";
        polls_at_exit: "polls_at_exit.cpp -DWAIT={}", 100, Correct "";
        process_id: "process_id.c", 100, Bug "";
        process_state: "process_state.c", 30, Correct "nothing", Bug "environment zone umask folder signal kernel-signal limit descriptor \
            getopt static-buffer tokens conversion stream atexit initialization";
        promise_reused_address: "promise_reused_address.cpp", 100, Correct "";
        pump: "pump.c + pump_test.c", 300, Bug "";
        racy: "racy.c", 100, Correct "plain attempt ordered benign ignored exempt unsanitized";
        real_time: "real_time.c", 10, Correct "tcp ticks naps reconnects peer", Timing "system popen reaps";
        refused: "refused.c", 30, Correct "";
        replaces_files: "replaces_files.c", 5, Bug "copy";
        ring_count: "ring_count.c", 300, Bug "";
        sigalrm: "sigalrm.c", 20, Correct "sleeps pauses polls computes watchdog", Bug "loses";
        stress: "stress.c", 20, Correct "table rounds", Bug "table-loses rounds-loses";
        suite: "suite.c", 100, Correct "joins churns forks", Unexplored "alone", Timing "sleeps", Bug "loses loses-late misses";
        suppressed: "suppressed.c", 100, Correct "nothing adds unlocks many";
        timers: "timers.c", 300, Correct "mended", Timing "long polls", Bug "brief abandons lossy idles parks";
        timestamp_order: "timestamp_order.c", 100, Bug "";
        undelivered: "undelivered.c", 100, Doubtful "timer signalfd";
        undone: "undone.c", 30, Correct "pipe event file asks policy fault closed batch";
        wild: "wild.c", 100, Bug "call,57d7d0 return,57d7d0 lock,57d7d0 free,deadbeefdeadbee0";
        wiped_condition: "wiped_condition.cpp", 300, Bug "";
        wrapped: "wrapped.c -Wl,--wrap=strlen", 100, Correct "";
    }
}
