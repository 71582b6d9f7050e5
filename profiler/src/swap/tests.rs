//! Tests of `swap`.

use super::*;
use std::os::unix::fs::{MetadataExt, PermissionsExt};

struct Fixture {
    _folder: tempfile::TempDir,
    program: PathBuf,
    instrumented: PathBuf,
    project: PathBuf,
}

fn fixture() -> Fixture {
    let folder = tempfile::tempdir().expect("a folder");
    let at = |name: &str| folder.path().join(name);
    let (program, instrumented, project) = (at("app"), at("instrumented"), at("app.atomfix"));
    fs::write(&program, "original").expect("written");
    fs::set_permissions(&program, fs::Permissions::from_mode(0o751)).expect("set");
    fs::write(&instrumented, "instrumented").expect("written");
    fs::create_dir(&project).expect("made");
    Fixture { program, instrumented, project, _folder: folder }
}

fn content(path: &Path) -> String {
    fs::read_to_string(path).expect("readable")
}

fn left(project: &Path) -> Vec<String> {
    let names = fs::read_dir(project).expect("the folder").map(|entry| entry.expect("an entry").file_name().into_string().expect("text"));
    names.filter(|name| name != "swap.lock").collect()
}

#[test]
fn the_original_comes_back_as_it_was() {
    let f = fixture();
    let before = fs::metadata(&f.program).expect("it is there");
    let swap = swap(&f.program, &f.instrumented, &f.project, OsStr::new("/folder:seed=1")).expect("swapped");
    let during = fs::metadata(&f.program).expect("it is there");
    assert_eq!(
        (content(&f.program), during.mode(), during.modified().ok()),
        ("instrumented".into(), before.mode(), before.modified().ok())
    );
    assert_eq!(swap.undo().expect("undone"), Recovery::Undone);
    let after = fs::metadata(&f.program).expect("it is there");
    assert_eq!((content(&f.program), after.ino(), after.modified().ok()), ("original".into(), before.ino(), before.modified().ok()));
    assert_eq!(left(&f.project), Vec::<String>::new());
}

#[test]
fn a_killed_process_is_undone_whatever_it_had_done() {
    // Each step that `swap` makes, and what a kill after it leaves.
    for steps in 0..=3 {
        let f = fixture();
        let names = Names::of(&f.program, &f.project);
        if steps >= 1 {
            keep(&f.program, &names.original).expect("kept");
        }
        if steps >= 2 {
            let journal = format!("{FIRST_LINE}\n{:016x}\n", hash(&f.instrumented).expect("read"));
            write_atomically(&names.journal, journal.as_bytes()).expect("written");
        }
        if steps >= 3 {
            place(&f.instrumented, &f.program).expect("placed");
        }
        recover(&f.program, &f.project).expect("recovered");
        assert_eq!(content(&f.program), "original", "after {steps} steps");
        let again = swap(&f.program, &f.instrumented, &f.project, OsStr::new("/folder:seed=1")).expect("swapped").undo();
        assert_eq!(again.expect("undone"), Recovery::Undone);
        assert_eq!((content(&f.program), left(&f.project)), ("original".into(), vec![]), "after {steps} steps");
    }
}

#[test]
fn a_program_built_anew_in_the_meantime_stays() {
    let f = fixture();
    let swap = swap(&f.program, &f.instrumented, &f.project, OsStr::new("/folder:seed=1")).expect("swapped");
    fs::remove_file(&f.program).expect("removed");
    fs::write(&f.program, "newer").expect("written");
    assert_eq!(swap.undo().expect("undone"), Recovery::Replaced);
    assert_eq!((content(&f.program), left(&f.project)), ("newer".into(), vec![]));
}

#[test]
fn nobody_undoes_a_swap_that_is_in_effect() {
    let f = fixture();
    let swap = swap(&f.program, &f.instrumented, &f.project, OsStr::new("/folder:seed=1")).expect("swapped");
    let error = recover(&f.program, &f.project).expect_err("in effect").to_string();
    assert!(error.ends_with("another atomfix process has temporarily replaced it with an instrumented build"), "{error}");
    assert_eq!(content(&f.program), "instrumented");
    swap.undo().expect("undone");
    assert_eq!(recover(&f.program, &f.project).expect("nothing to do"), Recovery::Nothing);
}

#[test]
fn a_journal_that_is_none_is_an_error_and_nothing_is_touched() {
    let f = fixture();
    for text in ["", "atomfix swap 1\n12", "something\n0123456789abcdef\n"] {
        fs::write(f.project.join("swap.journal"), text).expect("written");
        let error = recover(&f.program, &f.project).expect_err("no journal").to_string();
        assert!(error.contains("swap.journal: not a swap journal"), "{error}");
        assert_eq!(content(&f.program), "original");
    }
}
