//! Tests of `run`.

use super::*;

/// Runs a script in the way that `change` makes of the usual one.
fn run(script: &str, silence: Option<Duration>, change: impl FnOnce(&mut Execution<'_>)) -> Result<Timed, ProfileError> {
    let (folder, interrupt) = (tempfile::tempdir().expect("a folder"), &Interrupt::default());
    let (arguments, output) = (&["-c".into(), script.into()], Output::Keep { folder: folder.path(), expected: None });
    let (program, limit, statuses) = (Path::new("/bin/bash"), Some(LONG), Statuses::Judged);
    let mut execution = Execution { program, arguments, environment: &[], limit, statuses, output, interrupt };
    change(&mut execution);
    execute(&execution, Stdio::null(), Stop::Kill, silence, |_| Ok(()))
}

fn shell(script: &str, change: impl FnOnce(&mut Execution<'_>)) -> Finished {
    run(script, None, change).expect("a shell").finished
}

const LONG: Duration = Duration::from_secs(30);

#[test]
fn each_way_to_end_has_its_name() {
    for (script, expected, ending) in [
        ("exit 0", None, Ending::Passed),
        ("exit 3", None, Ending::Status(3)),
        ("kill -SEGV $$", None, Ending::Signal(11)),
        ("echo a; echo b", Some(&b"a\nb\n"[..]), Ending::Passed),
        ("echo a; echo c", Some(&b"a\nb\n"[..]), Ending::Differs { line: 2 }),
        ("echo a", Some(&b"a\nb\n"[..]), Ending::Differs { line: 2 }),
        ("echo a; exit 1", Some(&b"a\n"[..]), Ending::Status(1)),
    ] {
        let finished = shell(script, |run| {
            if let Output::Keep { folder, .. } = run.output {
                run.output = Output::Keep { folder, expected }
            }
        });
        assert_eq!(finished.ending, ending, "{script}");
    }
    assert_eq!(Ending::Signal(11).to_string(), "killed by signal 11 (SIGSEGV)");
}

#[test]
fn a_status_that_is_undefined_is_not_looked_at() {
    for (script, ending) in [("exit 3", Ending::Passed), ("kill -SEGV $$", Ending::Signal(11))] {
        assert_eq!(shell(script, |run| run.statuses = Statuses::Undefined).ending, ending, "{script}");
    }
}

#[test]
fn the_last_lines_of_complaint_are_kept() {
    assert_eq!(shell("echo no good >&2; exit 1", |_| ()).complaint, "no good");
}

#[test]
fn at_the_time_limit_the_whole_group_ends() {
    let begun = Instant::now();
    let folder = tempfile::tempdir().expect("a folder");
    let mark = folder.path().join("mark");
    // The child of the child would make the mark if it were left alone.
    let script = format!("(sleep 2; touch '{}') & sleep 60", mark.display());
    assert_eq!(shell(&script, |run| run.limit = Some(Duration::from_millis(100))).ending, Ending::TimedOut);
    assert!(begun.elapsed() < Duration::from_secs(20));
    assert!(!mark.exists());
}

#[test]
fn a_command_that_goes_silent_times_out_and_one_that_goes_on_does_not() {
    let run = |script: &str| {
        let timed = run(script, Some(Duration::from_secs(2)), |_| ()).expect("a shell");
        (timed.finished.ending, Duration::from_nanos(timed.time.wall_ns) < LONG)
    };
    assert_eq!(run("echo begun; (while :; do :; done); exit 0"), (Ending::TimedOut, true));
    assert_eq!(run("while ((SECONDS < 5)); do sleep 0.2; done"), (Ending::Passed, true));
    assert_eq!(run("setsid -w bash -c 'while ((SECONDS < 5)); do echo; done'; exit 0"), (Ending::Passed, true));
}

#[test]
fn an_interrupt_ends_the_run() {
    assert_eq!(shell("sleep 60", |run| run.interrupt.request()).ending, Ending::Interrupted);
}

#[test]
fn a_program_that_does_not_start_is_an_error() {
    let error = run("", None, |run| run.program = Path::new("/nonexistent/program")).expect_err("there is none").to_string();
    assert!(error.starts_with("/nonexistent/program: does not start: No such file"), "{error}");
}
