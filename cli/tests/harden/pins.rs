//! A precaution at which two threads meet is pinned and logged, and no other is. The programs are in `pins/`.

use std::fs;
use std::path::{Path, PathBuf};

use crate::harden::harm::script;

fn copy_programs(folder: &Path) {
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harden/pins")).expect("a folder") {
        let entry = entry.expect("an entry");
        fs::copy(entry.path(), folder.join(entry.file_name())).expect("a copy");
    }
}

/// The hardened and stripped library, and its client.
fn library() -> PathBuf {
    const BUILD: &str = r#"mkdir build hard
"$ATOMFIX" cc -g -O2 -fPIC -shared shapes.c -o build/libshapes.so
"$ATOMFIX" cc -g -O2 test.c -o build/test -Lbuild -lshapes -Wl,-rpath,"$PWD/build"
"$ATOMFIX" profile --project build --no-experiments --runs 3 --seed 1 -- build/test
"$ATOMFIX" harden build/libshapes.so -o hard/libshapes.so
strip hard/libshapes.so
clang-22 -O2 -pthread client.c -Wl,--no-as-needed -Lhard -lshapes -Wl,-rpath,$PWD/hard -o client"#;
    crate::fixture::shared("pins", |folder| {
        copy_programs(folder);
        let said = script(folder, BUILD);
        assert!(said.contains("3 precautions,"), "{said}");
    })
}

fn log_of(options: &str, arguments: &str) -> String {
    let (folder, client) = (crate::fixture::folder(), library().join("client"));
    script(folder.path(), &format!("ATOMFIX_OPTIONS=log=log:{options} '{}' {arguments}; cat log", client.display()))
}

fn field<'l>(line: &'l str, name: &str) -> &'l str {
    line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('=')).expect("a field")
}

/// A lock that cannot pause stays until the threads meet, so a busy machine only delays that.
#[test]
fn a_meeting_is_logged_once_by_keys_of_the_plan_and_its_lock_is_pinned() {
    let plan = fs::read_to_string(library().join("build/libshapes.so.atomfix/plan.toml")).expect("a plan");
    for shape in ["writer", "by_type"] {
        let log = log_of("stats=1:max_overhead=none", &format!("{shape} shared 60000"));
        let [line] = Vec::from_iter(log.lines().filter(|line| line.contains(" collision "))).try_into().expect(&log);
        assert!(line.contains(&format!("({shape}_object.")) && plan.contains(field(line, "region")), "{line}");
        assert_eq!(field(line, "version"), "1", "{line}");
        assert!(log.contains(&format!(" promoted ({shape}_object.")), "{log}");
    }
}

#[test]
fn readers_and_threads_with_their_own_objects_pin_nothing() {
    for arguments in ["writer separate 300", "by_type separate 300", "reader shared 300"] {
        assert_eq!(log_of("max_overhead=none", arguments), "", "{arguments}");
        let log = log_of("stats=1", arguments);
        assert_eq!(log.matches(" pauses=0 ").count(), 2, "the one that is used pauses: {log}");
    }
}

#[test]
fn report_finds_the_source_line_of_a_logged_meeting() {
    let folder = crate::fixture::folder();
    fs::write(folder.path().join("log"), log_of("max_overhead=none", "by_type shared 60000")).expect("a writable folder");
    let said = script(folder.path(), &format!(r#""$ATOMFIX" report '{}/build/libshapes.so' --race-report log"#, library().display()));
    assert!(said.contains("1 collision in") && said.contains("shapes.c:15 (by_type)"), "{said}");
}

#[test]
fn an_option_turns_pinning_off() {
    assert_eq!(log_of("promote=0:max_overhead=none", "writer shared 300"), "");
}

#[test]
fn a_new_thread_finds_a_paused_lock_on() {
    let folder = crate::fixture::folder();
    copy_programs(folder.path());
    let text = r#"mkdir build hard
echo 'void add(void *); int newcomers(void); long own[16]; int main(int count) { return count > 1 ? newcomers() : (add(own), 0); }' >main.c
"$ATOMFIX" cc -g -O2 -pthread -fPIC -shared newcomer.c -o build/libmean.so
"$ATOMFIX" cc -w main.c -o build/test -Lbuild -lmean -Wl,-rpath,"$PWD/build"
"$ATOMFIX" profile --project build --no-experiments --runs 3 --seed 1 -- build/test
"$ATOMFIX" harden build/libmean.so -o hard/libmean.so
LD_LIBRARY_PATH=hard build/test late"#;
    assert!(script(folder.path(), text).contains("1 precaution,"));
}

#[test]
fn a_process_that_is_killed_has_written_its_statistics_as_json() {
    let (folder, client) = (crate::fixture::folder(), library().join("client"));
    let text = format!(
        "mkdir logs; ATOMFIX_OPTIONS=log=logs/all:stats=json:stats_every=1:max_overhead=none '{}' reader shared 60000 &
         while kill -0 $! && ! grep -q '\"lock\":2,' logs/all; do sleep 0.1; done; kill -9 $!; head -3 logs/all",
        client.display()
    );
    let locks = Vec::from_iter(script(folder.path(), &text).lines().map(|line| line.parse::<serde_json::Value>().expect(line)));
    let reader = locks.iter().find(|lock| lock["name"].as_str().is_some_and(|name| name.starts_with("reader_object"))).expect("a lock");
    assert_eq!((locks.len(), &reader["class"], &reader["promoted"]), (3, &"precaution".into(), &false.into()));
    assert!(reader["cost_us"].as_u64() > Some(0) && reader["on_percent"] == 100.0, "{reader}");
}
