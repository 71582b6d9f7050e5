//! `atomfix/test.h`: its language and errors on real threads, in frameworks, under `check`, and in a hardened build.

use model::report::Report;

use crate::check::sandbox::{LOST_UPDATE, Said, Sandbox};
use crate::fixture;

pub(crate) const TOP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
pub(crate) const INCLUDE: &str = concat!("-I", env!("CARGO_MANIFEST_DIR"), "/../include");
const STRICT: &str = "-Wall -Wextra -Wpedantic -Wconversion -Werror -pthread";
const LETTERS: &str = include_str!("../schedules/letters.c");
const QUEUE: &str = include_str!("../../../docs/examples/queue_test.c");

/// A schedule, the scripts of `letters.c`, and all that it may print.
const LANGUAGE: [(&str, &str, &str); 15] = [
    ("a -> b", "xb2 y1a", "12"),
    ("a -> b", "xb2 y1a3", "123 132"),
    ("\u{feff} a->b\r\n\tb->queue.lock,", "xc2 yb z1a", "12"),
    ("a && b -> queue.lock", "xc3 y1a z2b", "123 213"),
    ("a || b -> queue.lock", "xc3 y1a z2b", "123 132 213 231"),
    ("a || b && b#2 -> queue.lock, (a || queue.lock) -> b", "xc2 y1ab", "12"),
    ("end@y -> start@x", "x2 y1", "12"),
    ("a@Y -> a@X", "Xa2 Y1a", "12"),
    ("end@x.1 -> start@x.2", "x12 x34", "1234 3412"),
    ("a#2 -> b", "xb3 y1a2a", "123"),
    ("a@x#n -> b#n, a@y#n -> queue.lock#n+1", "yb2ab4a xc1ac3a", "1234"),
    ("[a] -> b", "xb2p ya1w3", "123"),
    ("[a] -> b", "xb2p ya1t", "12"),
    ("[a@y] && [a@z] -> b", "xb3pp ya1w za2w", "123 213"),
    ("[a] -> b, end@z -> queue.lock", "xb3p yac2w z1", "123"),
];

/// Runs `letters.c`, built by GCC.
fn letters(mode: &str, schedule: &str, scripts: &str) -> Said {
    let folder = fixture::shared("letters", |folder| {
        let (source, folder) = (format!("{TOP}/cli/tests/schedules/letters.c"), folder.display());
        Sandbox::new().shell(&format!("gcc -O1 {STRICT} -DATOMFIX_TEST '{INCLUDE}' '{source}' -o '{folder}/letters'")).has(0, &[]);
    });
    let built = folder.join("letters").display().to_string();
    // Only a script that spins is meant to time out.
    let timeout = format!("ATOMFIX_SCHEDULE_TIMEOUT_MS={}", if scripts.ends_with('y') { 50 } else { 60_000 });
    Sandbox::new().run("env", &[&*timeout, &built, mode, schedule].into_iter().chain(scripts.split(' ')).collect::<Vec<_>>())
}

#[test]
fn schedules_hold_on_real_threads() {
    for (schedule, scripts, allowed) in LANGUAGE.repeat(5) {
        let said = letters("enforce", schedule, scripts).has(0, &[]);
        assert!(allowed.split(' ').any(|one| one == said.out.trim()), "{schedule}: {}", said.out);
    }
}

#[test]
fn checking_delays_nothing_and_reports_a_wrong_order() {
    letters("check", "a -> b", "xap ywb").has(0, &[]);
    letters("check", "b -> a", "xap ywb").has(-1, &["letters.c:", "the schedule was violated", "`a` occurred without `b`"]);
    letters("check", "[a] -> b", "xab").has(-1, &["`b` occurred without `[a]`"]);
    letters("check", "a#n -> b#n", "xabb").has(-1, &["(n = 2)"]);
}

#[test]
fn an_invalid_schedule_is_refused_before_the_test_runs() {
    for (schedule, message) in [
        ("a -> b,\n [a -> b", "expected `]`\n  at line 2, column 5 of the schedule:\n     [a -> b\n        ^"),
        ("a -> [b]", "expected an event name"),
        ("a -> b -> a", "the right side is one event"),
        ("a#0 -> b", "expected a number from 1"),
        ("a#99999999999999999999 -> b", "expected a number from 1"),
        ("a#n -> b", "expected `#n`"),
        ("a %s%n", "expected `->`"),
        ("a || queue.lcok -> b", "no event `queue.lcok`; did you mean `queue.lock`?"),
        ("a -> b, b@x -> a", "cyclic\n  `b` waits for `a`\n  `a` waits for `b@x`"),
        (&"(".repeat(10_000), "at most 32 deep"),
        (&"a".repeat(128), "at most 127 bytes"),
        (&"a->b,".repeat(3000), "more than 4096"),
        (&" ".repeat(70_000), "at most 65535 bytes"),
    ] {
        letters("enforce", schedule, "xw").has(-1, &[message]);
    }
}

#[test]
fn an_impossible_schedule_names_the_waiting_events() {
    letters("enforce", "b -> a, a -> queue.lock", "xab yc")
        .has(-1, &["every thread is blocked", "`a` waits for `b`", "`queue.lock` waits for `a`"]);
    letters("enforce", "b -> a", "xa yy").has(-1, &["no event occurred for 50 ms", "`a` waits for `b`"]);
    letters("enforce", "a -> b@xx", "xb").has(-1, &["no thread was named `xx`; did you mean `x`?"]);
    letters("try", "b -> a", "x1ab2").has(0, &["12"]);
}

#[test]
fn exploration_finds_exactly_the_outcomes_that_a_schedule_allows() {
    let sandbox = Sandbox::new();
    sandbox.compile("letters.c", LETTERS, &[INCLUDE, "-DATOMFIX_TEST"]);
    let check = |mode, schedule, scripts: &str| {
        let options = ["check", "./app", "--strategy=dpor", "--races", "--outcomes", "--json", "report.json", "--", mode, schedule];
        sandbox.atomfix(&options.into_iter().chain(scripts.split(' ')).collect::<Vec<_>>())
    };
    for (schedule, scripts, allowed) in LANGUAGE {
        check("enforce", schedule, scripts).has(0, &[]);
        let result = serde_json::from_str::<Report>(&sandbox.read("report.json")).expect("a report").results.remove(0);
        let mut outcomes: Vec<&str> = result.outcomes.iter().map(|outcome| outcome.text.trim()).collect();
        outcomes.sort_unstable();
        assert_eq!((&*outcomes.join(" "), result.complete), (allowed, !schedule.contains('[')), "{schedule}");
    }
    check("try", "b -> a", "xab").has(0, &[]);
    check("check", "a -> b", "xa yb").has(1, &["`b` occurred without `a`"]);
    for (schedule, scripts, message) in [
        ("b -> a", "xab", "`a` waits for `b`"),
        // A third thread may end the wait too early.
        ("[a@x] -> b", "xact1 yab2 z3p", "`b` waits for `[a@x]`"),
        // The blocked thread takes no further step before the failure.
        ("[a] -> b", "xaw yb", "deadlock"),
    ] {
        sandbox.shell("rm -r app.atomfix/schedules").has(0, &[]);
        check("enforce", schedule, scripts).has(1, &[message]);
        sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["reproduced", message]);
    }
}

#[test]
fn the_papers_example_passes_under_every_strategy_and_needs_its_schedule() {
    let sandbox = Sandbox::new();
    sandbox.compile("queue.c", QUEUE, &[INCLUDE, "-DATOMFIX_TEST"]);
    sandbox.run("./app", &[]).has(0, &[]);
    for strategy in "dfs delay sleep dpor pairs random pos weighted coverage surw pct exitblock exitblock-rwdd portfolio".split(' ') {
        sandbox.atomfix(&["check", "./app", "--strategy", strategy, "--max-schedules=200"]).has(0, &[]);
    }
    sandbox.compile("queue.c", &QUEUE.replace("[beforeTake2]", "beforeTake1"), &[INCLUDE, "-DATOMFIX_TEST"]);
    sandbox.atomfix(&["check", "./app"]).has(1, &["slot == 0"]);
}

#[test]
fn the_papers_example_passes_a_check_when_it_orders_itself() {
    let sandbox = Sandbox::new();
    let is_taking = r#"while (!taking) {}
        for (char state = 0; state != 'S';) { FILE *f = fopen("/proc/self/stat", "r"); fscanf(f, "%*d %*s %c", &state); fclose(f); }"#;
    let source = QUEUE
        .replace("ATOMFIX_SCHEDULE", "ATOMFIX_CHECK_SCHEDULE")
        .replace("ATOMFIX_EVENT(\"beforeAdd2", &format!("added = 1; {is_taking} ATOMFIX_EVENT(\"beforeAdd2"))
        .replace("ATOMFIX_EVENT(\"beforeTake1", "while (!added) {} ATOMFIX_EVENT(\"beforeTake1")
        .replace("assert(take() == 2)", "taking = 1; assert(take() == 2)");
    sandbox.compile("queue.c", &format!("#include <stdio.h>\nstatic _Atomic int added, taking;\n{source}"), &[INCLUDE, "-DATOMFIX_TEST"]);
    sandbox.run("./app", &[]).has(0, &[]);
}

#[test]
fn a_hardened_build_keeps_its_schedule_and_locks_only_the_program() {
    let sandbox = Sandbox::new();
    let source = LOST_UPDATE
        .replace("int at = fill;", "ATOMFIX_EVENT(\"go\"); assert(ready); int at = fill; ATOMFIX_EVENT(\"read\");")
        .replace("pthread_t t;", "ATOMFIX_SCHEDULE(\"ready -> go, go -> read\"); pthread_t t;")
        .replace("append(NULL);", "ready = 1; ATOMFIX_EVENT(\"ready\"); append(NULL);");
    sandbox.compile("main.c", &format!("#include <atomfix/test.h>\nstatic int ready;\n{source}"), &[INCLUDE, "-DATOMFIX_TEST"]);
    sandbox.atomfix(&["check", "./app"]).has(1, &["fill == 2"]);
    sandbox
        .shell("atomfix profile ./app --seed 1 --no-experiments; atomfix harden ./app -o hard; ./hard; atomfix check ./hard")
        .has(0, &[]);
    assert!(!sandbox.read("app.atomfix/plan.toml").contains("monitor"));
}

#[test]
fn a_framework_reports_the_error_and_runs_the_next_test() {
    for (compiler, flags, texts) in [
        ("g++", "-std=c++14 -lgtest -lgtest_main", ["[  FAILED  ] Schedules.Violated", "[       OK ] Schedules.BothOrders"]),
        (
            "clang++-22",
            "-std=c++11 -Wno-c2y-extensions -DCATCH_CONFIG_MAIN",
            ["test cases: 2 | 1 passed | 1 failed", "the schedule was violated"],
        ),
    ] {
        let script = format!("{compiler} {STRICT} '{INCLUDE}' -DATOMFIX_TEST '{TOP}/cli/tests/schedules/framework.cpp' {flags}; ./a.out");
        Sandbox::new().shell(&script).has(1, &texts);
    }
}

#[test]
fn in_production_events_leave_no_code_and_a_schedule_does_not_compile() {
    let sandbox = Sandbox::new();
    let assembly = |body: &str| {
        sandbox.write("f.c", format!("#include <atomfix/test.h>\nint f(int n) {{ {body} }}\n"));
        sandbox.shell(&format!("gcc -std=c99 {STRICT} '{INCLUDE}' -S -o - f.c"))
    };
    let marked = assembly("ATOMFIX_THREAD(\"t\"); ATOMFIX_EVENT(\"a\"); return ATOMFIX_EVENT_AFTER(\"b\", n + 1);").has(0, &[]);
    assert_eq!(marked.out, assembly("return n + 1;").out);
    assembly("ATOMFIX_SCHEDULE(\"\"); return n;").has(1, &["a schedule needs -DATOMFIX_TEST"]);
}

#[test]
fn an_installed_header_orders_events_in_a_shared_library() {
    let sandbox = Sandbox::new();
    sandbox.write("part.c", "#include <atomfix/test.h>\nvoid part(void) { ATOMFIX_EVENT(\"inner\"); }\n");
    sandbox.write(
        "main.c",
        "#include <atomfix/test.h>\nvoid part(void);\nint main(void) { ATOMFIX_CHECK_SCHEDULE(\"inner -> outer\"); part(); ATOMFIX_EVENT(\"outer\"); }\n",
    );
    sandbox.write(
        "CMakeLists.txt",
        "cmake_minimum_required(VERSION 3.21)\nproject(demo C)\nfind_package(Atomfix REQUIRED)\nadd_library(part SHARED part.c)
         target_link_libraries(part Atomfix::Test)\n",
    );
    let script = format!(
        "mkdir -p built; touch built/atomfix-passes built/libatomfix_passes.so; ln -s \"$(command -v atomfix)\" built
         '{TOP}/packaging/install.sh' built prefix
         head -n 2 prefix/share/atomfix/skills/atomfix/SKILL.md | grep -x 'name: atomfix'
         cmake -B out -DCMAKE_PREFIX_PATH=\"$PWD/prefix\"; cmake --build out
         flags=$(PKG_CONFIG_PATH=prefix/share/pkgconfig pkg-config --cflags --libs atomfix-test)
         clang-22 -std=c99 {STRICT} -fvisibility=hidden -Wl,--gc-sections main.c -Lout -lpart $flags; LD_LIBRARY_PATH=out ./a.out
         echo '#include \"part.c\"' >outer.c; mv prefix moved; moved/bin/atomfix cc -DATOMFIX_TEST main.c outer.c; ./a.out
         echo 'int n;' >plain.c; moved/bin/atomfix cc -c plain.c -o one.o; atomfix cc -c plain.c -o two.o; cmp one.o two.o"
    );
    sandbox.shell(&script).has(0, &[]);
}
