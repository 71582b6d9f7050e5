//! A repair never relies on calls that do not reach the lock runtime. The bug is that of `tests/harm/split_section.c`.

use crate::harden::harm::{folder, script};

/// `build FLAGS..` makes and hardens `app`, and `by_mutex FILE` counts the locks by mutex in its plan.
const PRELUDE: &str = r#"build() {
  "$ATOMFIX" cc -g -O2 -pthread split_main.c split_section.c -o app "$@"
  "$ATOMFIX" profile ./app --seed 1 >&2
  "$ATOMFIX" harden ./app -o app.hard >&2
}
by_mutex() { grep -c '^by = "mutex"' "$1.atomfix/plan.toml" || true; }
"#;

fn said(text: &str) -> String {
    script(folder().path(), &format!("{PRELUDE}{text}"))
}

/// What `capture` finds in the file `out` that a script links.
fn bypasses(text: &str) -> Vec<String> {
    let folder = folder();
    script(folder.path(), text);
    let capture = capture::open_any(&folder.path().join("out")).expect("a captured file");
    capture::bypasses(&capture, None).expect("its inputs").iter().map(ToString::to_string).collect()
}

#[test]
fn a_program_that_wraps_its_lock_calls_gets_another_mechanism_and_no_plan_by_mutex() {
    let text = r#"clang-22 -c -DWRAPPED checked_lock.c; build checked_lock.o -Wl,--wrap=pthread_mutex_lock; by_mutex app
./app.hard 300000; "$ATOMFIX" check ./app.hard >&2
sed '/^by = /d; s/^\[\[lock]]$/&\nby = "mutex"/' app.atomfix/plan.toml > void.toml
"$ATOMFIX" harden ./app --plan void.toml -o void.hard 2>&1 || echo "status $?"; test ! -e void.hard"#;
    let said = said(text);
    assert!(said.starts_with("0\n") && said.ends_with("status 2\n"), "{said}");
    assert!(said.contains("relies on calls that the lock runtime does not see: checked_lock.o wraps pthread_mutex_lock"), "{said}");
}

#[test]
fn check_refuses_a_hardened_file_whose_calls_get_past() {
    let text = r#"library() { clang-22 -fPIC -shared "$@" checked_lock.c -o libchecked.so; }
library; build -L. -lchecked -Wl,--no-as-needed,-rpath,"$PWD"; by_mutex app
"$ATOMFIX" check ./app.hard 2>&1 | grep -c 'does not see' || true
library -DDEFINED; "$ATOMFIX" check ./app.hard 2>&1 || echo "status $?""#;
    let said = said(text);
    assert!(said.starts_with("1\n0\n") && said.ends_with("status 2\n"), "{said}");
    assert!(said.contains("libchecked.so has its own pthread_mutex_lock"), "{said}");
}

#[test]
fn a_linker_script_that_hides_what_is_interposed_gets_a_warning() {
    let text = r#"clang-22 -fPIC -shared checked_lock.c -o libchecked.so; echo 'VERSION { { local: *; }; }' > hide.ld
build -L. -lchecked -Wl,-rpath,"$PWD" hide.ld; "$ATOMFIX" harden ./app -o app.hard 2>&1"#;
    let said = said(text);
    assert!(said.contains("does not see: a shared library calls pthread_mutex_lock"), "{said}");
}

#[test]
fn the_calls_that_get_past_are_found_in_the_inputs() {
    let link = |before: &str, flags: &str| bypasses(&format!("{before}\n\"$ATOMFIX\" cc -w -fPIC split_section.c -o out {flags}"));
    let library = "clang-22 -fPIC -shared checked_lock.c -o libchecked.so";
    let none: [&str; 0] = [];
    assert_eq!(link("", "split_main.c -DPOINTER"), none);
    assert_eq!(link("", "-shared -DPOINTER"), ["pthread_mutex_lock is called through a pointer"]);
    assert_eq!(link(library, "split_main.c -DLOCK=checked_lock ./libchecked.so"), none);
    assert_eq!(link(library, "-shared -DLOCK=checked_lock ./libchecked.so"), ["a shared library calls pthread_mutex_lock"]);
    assert_eq!(
        link("clang-22 -c -DDEFINED checked_lock.c", "split_main.c checked_lock.o"),
        ["checked_lock.o has its own pthread_mutex_lock"]
    );
    assert_eq!(link("clang-22 -c -DPORTABLE checked_lock.c", "split_main.c checked_lock.o"), none);
}

#[test]
fn a_program_that_fixes_the_version_of_its_lock_calls_gets_another_mechanism() {
    let text = r#"for f in lock unlock; do echo "__asm__(\".symver pthread_mutex_$f,pthread_mutex_$f@GLIBC_2.2.5\");"; done > versions.h
build -include versions.h; by_mutex app; grep -c '^class = "repair"' app.atomfix/plan.toml; ./app.hard 300000"#;
    assert_eq!(said(text), "0\n1\n");
}
