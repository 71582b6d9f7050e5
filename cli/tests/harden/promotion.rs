//! A precaution at which threads race is promoted and logged, and no other is. The programs are in `promotion/`.

use std::fs;
use std::path::{Path, PathBuf};

use crate::harden::harm::script;

fn copy_programs(folder: &Path) {
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harden/promotion")).expect("a folder") {
        let entry = entry.expect("an entry");
        fs::copy(entry.path(), folder.join(entry.file_name())).expect("a copy");
    }
}

/// The hardened and stripped library, and its clients.
fn library() -> PathBuf {
    const BUILD: &str = r#"mkdir build hard
"$ATOMFIX" cc -g -O2 -fPIC -c other.c
"$ATOMFIX" c++ -g -O2 -fPIC -shared shapes.cpp other.o -o build/libshapes.so
"$ATOMFIX" cc -g -O2 test.c -o build/test -Lbuild -lshapes -Wl,-rpath,"$PWD/build"
"$ATOMFIX" profile --project build --no-experiments --runs 3 --seed 1 -- build/test
"$ATOMFIX" harden build/libshapes.so -o hard/libshapes.so
strip hard/libshapes.so
link="-O2 -pthread client.c -Wl,--no-as-needed -Lhard -lshapes -Wl,-rpath,$PWD/hard"
clang-22 $link -o client
clang-22 $link -o interposing -DINTERPOSE -rdynamic"#;
    crate::fixture::shared("promotion", |folder| {
        copy_programs(folder);
        assert!(script(folder, BUILD).contains("15 precautions,"));
    })
}

/// The log of a client. With one heap and no caches, a freed block goes to the other thread at once.
fn log_of(client: &str, options: &str, arguments: &str) -> String {
    let (folder, client) = (crate::fixture::folder(), library().join(client));
    let tunables = "GLIBC_TUNABLES=glibc.malloc.arena_max=1:glibc.malloc.tcache_count=0";
    script(folder.path(), &format!("{tunables} ATOMFIX_OPTIONS=log=log:{options} '{}' {arguments}; cat log", client.display()))
}

fn field<'l>(line: &'l str, name: &str) -> &'l str {
    line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('=')).expect("a field")
}

/// A lock that cannot pause is watched again and again, so a busy machine only delays that.
#[test]
fn a_race_is_logged_once_by_keys_of_the_plan_and_its_lock_is_promoted() {
    let plan = fs::read_to_string(library().join("build/libshapes.so.atomfix/plan.toml")).expect("a plan");
    for (shape, is_in_callee) in [
        ("counter", false),
        ("before_synchronizing", false),
        ("buffer", false),
        ("unchanged_value", false),
        ("in_another_unit", true),
        ("string", true),
    ] {
        let log = log_of("client", "stats=1:max_overhead=none", &format!("{shape} 60000"));
        let [line] = Vec::from_iter(log.lines().filter(|line| line.contains(" collision "))).try_into().expect(&log);
        assert!(line.contains(&format!("({shape}_object.count")) && plan.contains(field(line, "region")), "{line}");
        assert_eq!((field(line, "version"), field(line, "region") != field(line, "function")), ("1", is_in_callee), "{line}");
        assert!(log.contains(&format!(" promoted ({shape}_object.count")), "{log}");
    }
}

#[test]
fn a_program_without_a_race_promotes_nothing() {
    for shape in ["separate_slots", "readers", "taking_turns", "handed_over", "reused_block", "locals"] {
        assert_eq!(log_of("client", "", &format!("{shape} 300")), "", "{shape}");
    }
}

#[test]
fn shared_data_keeps_a_lock_on_without_a_collision_unless_the_threads_synchronize() {
    for shape in ["between_unknown_calls", "static_behind_pointer", "stream"] {
        let log = log_of("client", "stats=1", &format!("{shape} 3000"));
        assert!(log.contains("kept-on-for-shared-data") && !log.contains(" collision "), "{log}");
    }
    for shape in ["separate_slots", "taking_turns", "handed_over"] {
        let log = log_of("client", "stats=1", &format!("{shape} 300"));
        assert!(log.contains(&format!("({shape}_object.count")) && !log.contains("kept-on-for-shared-data"), "{log}");
    }
}

#[test]
fn report_finds_the_source_line_of_a_logged_race() {
    let folder = crate::fixture::folder();
    fs::write(folder.path().join("log"), log_of("client", "max_overhead=none", "in_another_unit 60000")).expect("a writable folder");
    let said = script(folder.path(), &format!(r#""$ATOMFIX" report '{}/build/libshapes.so' --race-report log"#, library().display()));
    assert!(said.contains("1 collision in") && said.contains("other.c:1 (bump)") && said.contains("in in_another_unit"), "{said}");
}

#[test]
fn an_option_turns_promotion_off() {
    assert_eq!(log_of("client", "promote=0", "counter 300"), "");
}

#[test]
fn a_watched_call_goes_to_the_function_that_the_host_has_put_in_the_place_of_the_librarys() {
    assert_eq!(log_of("interposing", "", "in_another_unit 300"), "");
}

/// Hardens a program into `hard` in this folder. It gets one precaution.
fn harden_program(folder: &Path, source: &str) {
    copy_programs(folder);
    let text = format!(
        r#""$ATOMFIX" cc -g -O2 -pthread {source} -o app
"$ATOMFIX" profile ./app --no-experiments --runs 3 --seed 1
"$ATOMFIX" harden ./app -o hard"#
    );
    assert!(script(folder, &text).contains("1 precaution,"));
}

#[test]
fn a_new_thread_finds_a_paused_lock_on_at_its_region_and_at_the_programs_mutex() {
    let folder = crate::fixture::folder();
    harden_program(folder.path(), "visited.c");
    script(folder.path(), "./hard region\n./hard section");
}

#[test]
fn the_first_writer_finds_a_paused_lock_on_although_the_budget_is_spent() {
    let folder = crate::fixture::folder();
    harden_program(folder.path(), "first_writer.c");
    script(folder.path(), "ATOMFIX_OPTIONS=max_overhead=0.01 ./hard go");
}

#[test]
fn a_lock_is_not_watched_under_an_exclusive_one_that_is() {
    let (folder, record) = (crate::fixture::folder(), model::watch::record(1, 3));
    copy_programs(folder.path());
    let text = format!(
        r#""$ATOMFIX" cc -g -O2 -pthread -DOUTER=1 -DRECORD={record} nested.c -o app
"$ATOMFIX" profile ./app --no-experiments --runs 3 --seed 1
"$ATOMFIX" harden ./app -o hard
ATOMFIX_OPTIONS=off=lock0 ./hard go"#
    );
    let said = script(folder.path(), &text);
    assert!(["3 precautions,", "lock1 protects first;", "lock2 protects second;"].iter().all(|part| said.contains(part)), "{said}");
}

#[test]
fn a_lock_by_type_for_a_forgotten_lock_is_promoted_only_by_a_race_that_it_prevents() {
    let folder = crate::fixture::folder();
    harden_program(folder.path(), "by_type.c");
    let log = |arguments: &str| script(folder.path(), &format!("ATOMFIX_OPTIONS=log=log:max_overhead=none ./hard {arguments}; cat log"));
    assert_eq!([log("other 500"), log("readers 500")], ["", ""]);
    assert!(log("own 60000").contains(" collision lock0 "));
}

/// The log of a client of the library with guards.
fn log_of_guarded(shape: &str, options: &str) -> String {
    const BUILD: &str = r#"mkdir build hard
"$ATOMFIX" c++ -g -O2 -fPIC -shared guarded.cpp -o build/libguarded.so
"$ATOMFIX" c++ -g -O2 -pthread guarded_client.cpp -o build/client -Lbuild -lguarded -Wl,-rpath,"$PWD/build"
"$ATOMFIX" profile --project build --seed 1 -- build/client
"$ATOMFIX" harden build/libguarded.so -o hard/libguarded.so"#;
    let built = crate::fixture::shared("guarded", |folder| {
        copy_programs(folder);
        script(folder, BUILD);
    });
    let (folder, built) = (crate::fixture::folder(), built.display());
    let options = format!("log=log:max_overhead=none:{options}");
    script(folder.path(), &format!("LD_LIBRARY_PATH='{built}/hard' ATOMFIX_OPTIONS={options} '{built}/build/client' {shape}; cat log"))
}

#[test]
fn a_lock_by_object_is_promoted_only_if_threads_come_to_the_same_one() {
    // The global that separate objects race on has a precaution of its own, which would be promoted.
    let separate = log_of_guarded("separate", "stats=1:off=total");
    // On a busy machine the threads may collide before either has waited for the other.
    let shared = log_of_guarded("shared held", "stats=1:stats_every=1:off=total");
    assert!(separate.contains(" objects=separate (") && !separate.contains(" promoted "), "{separate}");
    assert!(shared.contains(" promoted ") && shared.contains(" held a thread back "), "{shared}");
}

#[test]
fn a_watched_call_follows_the_pointer_that_its_witness_took() {
    let log = log_of_guarded("pointer", "stats=1");
    let line = log.lines().find(|line| line.contains(" collision ")).expect(&log);
    assert_ne!(field(line, "region"), field(line, "function"));
}

#[test]
fn a_process_that_is_killed_has_written_its_statistics_as_json() {
    let (folder, client) = (crate::fixture::folder(), library().join("client"));
    let text = format!(
        "mkdir logs; ATOMFIX_OPTIONS=log=logs/all:stats=json:stats_every=1:max_overhead=none '{}' readers 60000 &
         while kill -0 $! && ! grep -q '\"lock\":13,' logs/all; do sleep 0.1; done; kill -9 $!; head -14 logs/all",
        client.display()
    );
    let locks = Vec::from_iter(script(folder.path(), &text).lines().map(|line| line.parse::<serde_json::Value>().expect(line)));
    let readers = locks.iter().find(|lock| lock["name"].as_str().is_some_and(|name| name.starts_with("readers_object"))).expect("a lock");
    assert_eq!((locks.len(), &readers["class"], &readers["promoted"]), (14, &"precaution".into(), &false.into()));
    assert!(readers["cost_us"].as_u64() > Some(0) && readers["on_percent"] == 100.0, "{readers}");
}
