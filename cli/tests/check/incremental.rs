//! After an edit, only what it changes is instrumented and compiled again.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

/// `work COMMAND` prints the units that the passes got, and how many were compiled. Each unit has a variable that names it.
const WORK: &str = r#"
cat > launcher <<'END'
#!/bin/sh
case "$*" in
*atomfix-passes) grep -ao 'unit_[a-z]' /proc/self/fd/0 >> "$LOG.passes";;
*-cc1*) echo >> "$LOG.compiled";;
esac
exec "$@"
END
chmod +x launcher
work() {
    : > log.passes; : > log.compiled
    LOG=$PWD/log ATOMFIX_LAUNCHER=$PWD/launcher atomfix "$@" >&2 || [ $? = 1 ]
    echo $(sort -u log.passes) $(wc -l < log.compiled)
}
build() { atomfix cc -g -c "$@"; atomfix cc a.o b.o c.o -o app -pthread; }
profile='profile ./app --seed 1 --runs 3 --no-experiments'
build a.c b.c c.c
"#;

#[track_caller]
fn check(script: &str, expected: &[&str]) {
    let sandbox = Sandbox::new();
    sandbox.write("a.c", format!("{LOST_UPDATE}static int unit_a __attribute__((used));\n"));
    sandbox.write("b.c", "static int unit_b;\n__attribute__((weak)) void keep(int *);\nvoid b(void) { keep(&unit_b); }\n");
    sandbox.write("c.c", "static int unit_c;\nvoid c(void) { unit_c += 1; }\n");
    assert_eq!(Vec::from_iter(sandbox.shell(&format!("{WORK}{script}")).has(0, &[]).out.lines()), expected);
}

#[test]
fn check_and_profile_work_only_on_the_edited_unit() {
    check(
        "work check ./app; work $profile; sed -i s/1/2/ c.c; build c.c; work check ./app; work $profile",
        &["unit_a unit_b unit_c 3", "unit_a unit_b unit_c 3", "unit_c 1", "unit_c 1"],
    );
}

#[test]
fn a_unit_gets_new_hooks_when_the_program_comes_to_define_what_it_calls() {
    check("work check ./app >&2; echo 'void keep(int *p) { *p = 1; }' >> c.c; build c.c; work check ./app", &["unit_b unit_c 2"]);
}

#[test]
fn a_plan_changes_only_the_units_that_it_names() {
    check(
        "{ work check ./app; rm -r app.atomfix/schedules; work $profile; work harden ./app -o hard; rm app.atomfix/build/gate-*; } >&2; work check ./hard",
        &["unit_a 1"],
    );
}
