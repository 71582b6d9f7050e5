//! A hardened program or library differs from its original only in schedules. The programs are in `tests/harm`.
//!
//! Their lost updates would become atomic instructions, which need no runtime, so each plan is applied with ordinary locks.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::sandbox::run;

/// `locks FILE OUT` hardens a profiled file. `program NAME FLAGS..` makes `app` and `app.hard`, and `library FLAGS..` makes `libplugin.so` and
/// `hard/libplugin.so`. `same A B` runs two commands, which must succeed and print the same.
const PRELUDE: &str = r#"set -e
locks() {
  "$ATOMFIX" infer "$1" >&2
  grep -v '^mechanism = "atomic"' "$1.atomfix/plan.toml" > locks.toml
  "$ATOMFIX" harden "$1" --plan locks.toml -o "$2" >&2
  grep -q atomfix_rt_lock "$2"
}
program() {
  name=$1; shift
  "$ATOMFIX" cc -w -g -O2 -pthread "$name.c" -o app "$@"
  "$ATOMFIX" profile ./app --no-experiments --runs 10 --seed 1 >&2
  locks ./app app.hard
}
library() {
  "$ATOMFIX" cc -g -O2 -fPIC -shared plugin.c -o libplugin.so "$@"
  "$ATOMFIX" cc -g -O2 -pthread test.c -o test -L. -lplugin -Wl,-rpath,"$PWD" $TEST_FLAGS
  "$ATOMFIX" profile --project . --no-experiments --runs 10 --seed 1 -- ./test >&2
  mkdir hard
  locks ./libplugin.so hard/libplugin.so
}
same() {
  $1 > original.txt
  $2 > hardened.txt
  diff -a original.txt hardened.txt >&2
  cat hardened.txt
}
"#;

/// A folder with all the programs.
pub(crate) fn folder() -> TempDir {
    let folder = crate::fixture::folder();
    copy_programs(folder.path());
    folder
}

fn copy_programs(folder: &Path) {
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harm")).expect("a folder") {
        let entry = entry.expect("an entry");
        fs::copy(entry.path(), folder.join(entry.file_name())).expect("a copy");
    }
}

/// What a script prints, which must succeed.
#[track_caller]
pub(crate) fn script(folder: &Path, text: &str) -> String {
    let said = run(folder, &format!("{PRELUDE}{text}"));
    assert_eq!(said.code, 0, "{}{}", said.out, said.err);
    said.out
}

#[track_caller]
fn check(text: &str, expected: &str) {
    assert_eq!(script(folder().path(), text), expected);
}

/// The folder of `plugin.c`, built and hardened once.
pub(crate) fn plugin() -> PathBuf {
    crate::fixture::shared("plugin", |folder| {
        copy_programs(folder);
        script(folder, "library -Wl,-z,relro,-z,now");
    })
}

/// Runs a host with the hardened plugin and more arguments.
#[track_caller]
fn check_host(host: &str, arguments: &str, expected: &str) {
    let plugin = plugin().join("hard/libplugin.so");
    check(&format!("clang-22 -w -O1 -pthread {host}.c -o host; ./host {} {arguments}", plugin.display()), expected);
}

#[test]
fn a_plugin_with_much_thread_local_data_can_be_opened() {
    check_host("plugin_tls", "", "counted 1\n");
}

#[test]
fn a_threads_first_hook_in_a_plugin_allocates_nothing() {
    check_host("first_hook_allocates", "", "2 calls, 0 allocations\n");
}

#[test]
fn a_plugin_tells_apart_threads_whose_numbers_or_stacks_collide() {
    check_host("colliding_threads", "", "");
}

#[test]
fn a_plugin_can_be_closed_while_a_thread_that_used_it_ends() {
    check_host("dlclose_thread_end", "2", "");
}

#[test]
fn a_plugin_in_a_namespace_of_its_own_leaves_the_hosts_keys_alone() {
    check_host("dlmopen_key", "", "kept\n");
}

#[test]
fn hundreds_of_plugins_load_unload_and_reload() {
    check_host("many_plugins", "", "nothing is left\n");
}

#[test]
fn a_plugins_lock_excludes_among_many_threads_that_come_and_go() {
    check_host("many_threads", "", "");
}

#[test]
fn a_function_has_one_address_in_a_library_and_its_host() {
    let hard = plugin().join("hard");
    check(&format!("clang-22 -O2 function_address.c -o host -L{0} -lplugin; LD_LIBRARY_PATH={0} ./host", hard.display()), "0\n");
}

#[test]
fn a_library_keeps_its_marks_for_cet() {
    let marks = "readelf -n hard/libplugin.so | grep -o 'x86 feature: .*'";
    check(&format!("library -fcf-protection -nostartfiles -DWITHOUT_START_FILES; {marks}"), "x86 feature: IBT, SHSTK\n");
}

#[test]
fn a_library_and_a_test_that_gold_links_are_recorded_and_hardened() {
    let text = "TEST_FLAGS=-fuse-ld=gold; library -fuse-ld=gold; grep -c 'variable = \"counted\"' locks.toml >&2
clang-22 -w plugin_tls.c -o host; ./host hard/libplugin.so";
    check(text, "counted 1\n");
}

#[test]
fn a_shared_library_keeps_its_own_functions_with_names_of_libc() {
    let text = "clang-22 -fPIC -shared portable.c -o libportable.so; program own_name_in_library -L. -lportable -Wl,-rpath,$PWD
same './app go' './app.hard go'";
    check(text, "1\n");
}

#[test]
fn a_preloaded_function_is_called_whether_or_not_it_is_interposed() {
    let compare = "same 'env LD_PRELOAD=./shift.so ./app go' 'env LD_PRELOAD=./shift.so ./app.hard go'";
    let text = format!(
        "clang-22 -fPIC -shared shift.c -o shift.so; program preloaded_condition; {compare}
rm -r app.atomfix; program preloaded_condition opens.c; {compare}"
    );
    check(&text, &"Connection timed out\n".repeat(2));
}

#[test]
fn a_small_program_can_still_lock_its_memory() {
    check("program mlockall; same './app go' './app.hard go'", "mlockall: done\n");
}

#[test]
fn no_writable_data_points_to_a_function_of_libc() {
    let text = "program relro_pointers opens.c -Wl,-z,relro,-z,now
for function in printf pthread_mutex_lock write clock_gettime; do ./app.hard $function; done";
    check(text, &"0 writable\n".repeat(4));
}

#[test]
fn a_trylock_fails_only_if_a_lock_call_has_succeeded() {
    check("program phantom_owner; grep -q 'by = \"mutex\"' locks.toml; ./app.hard 2", "every failed trylock had an owner\n");
}

#[test]
fn a_thread_in_seccomps_strict_mode_is_not_killed() {
    // A container's own filter rules the mode out, and then both end with 2.
    let text = "program seccomp_strict; ends() { \"$@\" || echo \"status $?\"; }; same 'ends ./app go' 'ends ./app.hard go' >&2";
    check(text, "");
}

#[test]
fn a_program_whose_ifunc_resolver_calls_a_helper_is_profiled_and_hardened() {
    check("program ifunc_helper; ./app.hard", "");
}

#[test]
fn a_library_whose_ifunc_resolvers_call_helpers_is_profiled_checked_and_hardened() {
    let text = r#"library resolving.c cpu_level.c; ./test
"$ATOMFIX" profile ./test --runs 3 --seed 1 --no-experiments >&2
"$ATOMFIX" check ./test >&2 || echo "original: $?"
cp hard/libplugin.so .; ./test; "$ATOMFIX" check ./test >&2"#;
    check(text, "original: 1\n");
}
