//! What the diffs of real tools do to a small tree.

use std::process::Command;

use super::*;

const TREE: &str = "mkdir -p tree/src; cd tree; seq 3 > src/a.c; echo h > src/a.h; echo doc > README
    export GIT_CONFIG_NOSYSTEM=1 HOME=$PWD; git init -q; git config user.name n; git config user.email n@example.org
    commit() { git add -A; git commit -qm 'A change' -m '- a point'; }; commit; git tag base";

/// `script` prints a diff. Then the tracked files are put back.
#[track_caller]
fn check(script: &str, expected: Result<&str, &str>) {
    let scratch = tempfile::tempdir().expect("a folder");
    let script = format!("{TREE}\n({script}) > ../diff; git reset -q --hard base");
    assert!(Command::new("timeout").args(["60", "sh", "-c", &script]).current_dir(&scratch).status().expect("a shell").success());
    let top = scratch.path().join("tree").canonicalize().expect("the tree");
    let result = texts(&scratch.path().join("diff"), &[top.clone(), top.join("src")], &[&top.join("src/a.c"), &top.join("src/a.h")]);
    let shown = result.map(|(overlay, opaque)| {
        let texts = overlay.iter().map(|(path, text)| format!("{path}={}", text.replace(DELETED, "gone").replace('\n', "")));
        let all: Vec<String> = texts.chain(opaque.iter().map(|path| path.display().to_string())).collect();
        all.join(" ").replace(&format!("{}/", top.display()), "")
    });
    match (shown, expected) {
        (Err((what, _)), Err(expected)) => assert!(what.contains(expected), "{what}"),
        (shown, _) => assert_eq!(shown.as_deref().map_err(|(what, _)| &**what), expected),
    }
}

#[test]
fn a_diff_against_a_copy_edits_the_source() {
    for copy in ["copy.c", "src/a.c.new", "../a.c", "$PWD/../a.c"] {
        check(&format!("seq 4 > {copy}; diff -u src/a.c {copy}"), Ok("src/a.c=1234"));
    }
    check("cd src; cp a.c a.c.orig; seq 4 > a.c; diff -u a.c.orig a.c", Ok("src/a.c=1234"));
    check("seq 4 | diff -u src/a.c -", Ok("src/a.c=1234"));
    check("cp -r src new; seq 4 > new/a.c; mv new/a.h new/b.h; diff -ruN src new", Ok("src/a.c=1234 src/a.h=gone src/b.h=h"));
}

#[test]
fn git_renames_creates_and_deletes_files_of_any_kind() {
    let edits = "seq 4 > src/a.c; mv src/a.h 'ä b.h'; chmod +x README; touch empty; printf '\\0' > logo; ln -s README link; commit";
    for command in ["show", "show --no-prefix", "show --no-renames", "format-patch --stdout base"] {
        check(&format!("{edits}; git {command}"), Ok("empty= src/a.c=1234 src/a.h=gone ä b.h=h link logo"));
    }
}

#[test]
fn each_commit_of_a_series_starts_from_its_parent() {
    let edits = "seq 4 > src/a.c; echo x > x; commit; cp src/a.c src/b.c; seq 5 > src/a.c; rm x; commit";
    check(&format!("{edits}; git format-patch -C --stdout base"), Ok("src/a.c=12345 src/b.c=1234"));
}

#[test]
fn a_plain_part_may_follow_one_of_git() {
    check("seq 4 > src/a.c; git diff; echo n | diff -u --label /dev/null --label b/n.h /dev/null -", Ok("n.h=n src/a.c=1234"));
}

#[test]
fn no_edit_is_dropped_silently() {
    check("seq 4 > src/a.c; git diff; echo +5", Err("line 1: a hunk does not have the lines"));
    check("seq 4 > src/a.c; git diff; printf '\\n@@ -9 +9 @@\\n-a\\n+b\\n'", Err("a hunk does not have the lines"));
    check("printf '\\0' > src/a.h; git diff", Err("as a binary file"));
    check("seq 2 4 > src/a.c; git diff -R", Err("applied already, or reversed"));
    check("chmod +x src/a.c; git diff", Err("it changes no line"));
    check("git mv src/a.h b.h; git diff base | sed s/b.h/README/", Err("README, which exists"));
    check("git mv src/a.h b.h; git diff base | sed s,b.h,new/../../b.h,", Err("outside the source tree"));
}
