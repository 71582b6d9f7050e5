//! Generated calls change nothing outside their folder, whichever command runs them.

use super::{Place, Who};

fn nothing_outside_changes(who: Who) {
    let place = Place::new(who);
    let status = || place.shell("cd user; find . -printf '%p %m %s %T@\\n' | sort").has(0, &[]).out;
    let script = "mkdir user; for name in early saved status stale; do echo precious >user/$name; done
                  atomfix cc -w -g -pthread -shared -fPIC -DFOLDER=\\\"$PWD/user\\\" diary.c -o libdiary.so";
    place.shell(script).has(0, &[]);
    let before = status();
    let test = "diary.h.atomfix/diary/test_1_diary_add";
    let workload = "diary.h.atomfix/diary/interpreter diary.h.atomfix/diary/workload";
    let left_out = "left out diary_tidy: it may reach a removal of files";
    for (command, code, texts) in [
        ("atomfix api diary.h --class diary --max-scenarios 30 --timeout 250 --fix -- $PWD/libdiary.so", 1, &[left_out, "PATCHED"][..]),
        (&format!("atomfix replay {test}.atomfix/schedules/original-1-*.schedule"), 1, &["the same failure as recorded"]),
        (&format!("atomfix check {test} --driver exec --until-failure"), 1, &["failure found"]),
        (&format!("atomfix profile libdiary.so --no-experiments -- {workload}"), 0, &["3 runs passed"]),
        (workload, 0, &[]),
    ] {
        place.shell(&format!("export HOME=$PWD/user XDG_CACHE_HOME=$PWD/cache; {command}")).has(code, texts);
        assert_eq!(status(), before, "{command}");
    }
}

#[test]
fn generated_calls_change_nothing_outside() {
    nothing_outside_changes(Who::Ordinary);
}

#[test]
fn generated_calls_change_nothing_outside_without_namespaces() {
    nothing_outside_changes(Who::Refused);
}
