//! `fix --try`: for each rule of the judge, patches that it refuses beside one that it accepts. The programs are in `tests/judged`.

mod analysis;
mod behavior;
mod builds;
mod causes;
mod diffs;
mod other_builds;
mod overlaps;
mod recorded;
mod rules;
mod streams;

use super::sandbox::{Said, Sandbox};

/// A file, a text that it has once, and what replaces that.
type Edit<'t> = (&'t str, &'t str, &'t str);

const ADD: &str = "  cache->count = next(cache->count);\n";
const LOCKED_ADD: Edit<'_> = (
    "cache.c",
    ADD,
    "  pthread_mutex_lock(&cache->mutex);\n  cache->count = next(cache->count);\n  pthread_mutex_unlock(&cache->mutex);\n",
);
const LOCKED_IS_EMPTY: Edit<'_> = ("cache.c", "  return cache->count == 0;\n", "  return cache_count(cache) == 0;\n");

/// A sandbox with all the programs' sources, in which this command has run.
fn built(command: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(&format!("cp '{}'/tests/judged/* .; {command}", env!("CARGO_MANIFEST_DIR"))).has(0, &[]);
    sandbox
}

/// The cache and its test, without `-g`.
fn cache() -> Sandbox {
    built("atomfix cc -O1 -pthread -Werror=declaration-after-statement cache.c cache_test.c -o app")
}

/// Writes the diff of some edits to `my.patch`.
fn write_diff(sandbox: &Sandbox, edits: &[Edit<'_>]) {
    sandbox.shell("rm -rf a b; mkdir a b").has(0, &[]);
    for (file, old, new) in edits {
        let edited = format!("b/{file}");
        let text = sandbox.read(if sandbox.path(&edited).exists() { &edited } else { *file });
        assert_eq!(text.matches(old).count(), 1, "{old}");
        sandbox.write(&format!("a/{file}"), sandbox.read(file));
        sandbox.write(&edited, text.replace(old, new));
    }
    sandbox.shell("diff -ru a b > my.patch").has(1, &[]);
}

fn tried(sandbox: &Sandbox, edits: &[Edit<'_>]) -> Said {
    write_diff(sandbox, edits);
    if recorded::IS_ON.get() { recorded::judged(sandbox) } else { sandbox.atomfix(&["fix", "./app", "--try", "my.patch"]) }
}

#[track_caller]
fn accepts(sandbox: &Sandbox, edits: &[Edit<'_>]) {
    tried(sandbox, edits).has(0, &["my.patch: verified"]);
}

#[track_caller]
fn refuses(sandbox: &Sandbox, edits: &[Edit<'_>], texts: &[&str]) {
    tried(sandbox, edits).has(1, &[&["my.patch: not verified"], texts].concat());
}

/// No run shows a fault, so the patch is verified. The first text follows the word that marks a warning.
#[track_caller]
fn warns(sandbox: &Sandbox, edits: &[Edit<'_>], texts: &[&str]) {
    tried(sandbox, edits).has(0, &[&["my.patch: verified", &format!("warning: {}", texts[0])], texts].concat());
}
