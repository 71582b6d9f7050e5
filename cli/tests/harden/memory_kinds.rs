//! No mechanism writes memory that the original only reads, or waits again and again for a mutex that stays locked.

use crate::harden::harm::{folder, script};

/// Hardens `memory_kinds.c` with a plan that has the `wanted` lines, after `sed` has applied an `edit`.
#[track_caller]
fn check(variant: &str, edit: &str, wanted: &[&str]) {
    let text = format!(
        r#""$ATOMFIX" cc -g -O2 -pthread -D{variant} memory_kinds.c -o app
"$ATOMFIX" profile ./app --seed 1 >&2; "$ATOMFIX" infer ./app >&2
sed '{edit}' app.atomfix/plan.toml > plan.toml; "$ATOMFIX" harden ./app --plan plan.toml -o app.hard >&2
same './app go' './app.hard go'; cat plan.toml"#
    );
    let said = script(folder().path(), &text);
    assert_eq!(said.matches(": unchanged, ").count(), 8, "{said}");
    assert!(wanted.iter().all(|line| said.contains(line)), "{said}");
}

#[test]
fn an_atomic_instruction_works_on_every_kind_of_memory() {
    check("UNLOCKED", "", &["mechanism = \"atomic\""]);
}

#[test]
fn an_injected_lock_works_on_every_kind_of_memory() {
    check("UNLOCKED", "/^mechanism = /d", &["class = \"repair\"", "acquire X"]);
}

#[test]
fn a_taken_mutex_works_on_every_kind_of_memory() {
    check("TAKEN", "", &["by = \"mutex\"", "address"]);
}

#[test]
fn a_kept_mutex_works_on_every_kind_of_memory() {
    check("KEPT", "", &["by = \"mutex\""]);
}
