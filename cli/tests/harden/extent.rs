//! The lock of a witness reaches the uses of its data that the test does not. The library is in `extent/`.

use std::fs;
use std::path::Path;

use model::address::Address;
use model::plan::{Class, Lock, Plan};

use crate::harden::harm::script;

const BUILD: &str = r#"mkdir build
"$ATOMFIX" cc -g -O2 -fPIC -shared lib.c -o build/libpart.so
"$ATOMFIX" cc -g -O2 test.c -o build/test -Lbuild -lpart -Wl,-rpath,"$PWD/build"
"$ATOMFIX" profile --project build --seed 1 -- build/test
"$ATOMFIX" infer build/libpart.so"#;

fn sources() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/harden/extent"))
}

fn build(folder: &Path) {
    for name in ["lib.c", "test.c"] {
        fs::copy(sources().join(name), folder.join(name)).expect("a copy");
    }
    script(folder, BUILD);
}

fn plan() -> Plan {
    plan_in(&crate::fixture::shared("extent", build))
}

fn plan_in(folder: &Path) -> Plan {
    toml::from_str(&fs::read_to_string(folder.join("build/libpart.so.atomfix/plan.toml")).expect("a plan")).expect("a plan")
}

/// The place of the library's line that ends with this word, as a plan names it.
fn marked(word: &str) -> String {
    let line = fs::read_to_string(sources().join("lib.c")).expect("a source").lines().position(|line| line.ends_with(word));
    format!("lib.c:{} ", line.expect("a mark") + 1)
}

/// The only lock with operations in a function.
fn lock_of<'p>(plan: &'p Plan, function: &str) -> &'p Lock {
    let locks = plan.locks.iter().filter(|lock| lock.operations.iter().any(|one| one.source.ends_with(&format!("({function})"))));
    let [lock] = Vec::from_iter(locks)[..] else { panic!("{function} has not one lock: {:?}", plan.locks) };
    lock
}

#[test]
fn a_long_summary_has_one_line_for_each_lock() {
    let folder = crate::fixture::folder();
    build(folder.path());
    let [short, full] = ["", "-v"].map(|flag| script(folder.path(), &format!(r#""$ATOMFIX" infer {flag} build/libpart.so"#)));
    assert!(short.lines().count() <= 15 && full.contains("\n    evidence: "), "{short}{full}");
    assert!(short.lines().filter(|line| line.starts_with("lock")).all(|line| line.contains("; evidence: ")), "{short}");
}

#[test]
fn a_fortified_copy_counts_for_its_caller() {
    let folder = crate::fixture::folder();
    fs::copy(sources().join("fortified.c"), folder.path().join("app.c")).expect("a copy");
    let text = r#""$ATOMFIX" cc -g -O2 -D_FORTIFY_SOURCE=2 -pthread app.c -o app
"$ATOMFIX" profile ./app --seed 1 >/dev/null
"$ATOMFIX" harden -v ./app -o app.hard
"$ATOMFIX" check ./app.hard --timeout 20"#;
    let said = script(folder.path(), text);
    assert!(said.contains("protects line") && said.contains("1 failure gone") && !said.contains("memcpy.inline"), "{said}");
}

#[test]
fn a_repaired_pair_gets_no_precaution_too() {
    let folder = crate::fixture::folder();
    fs::copy(sources().join("reloaded.c"), folder.path().join("app.c")).expect("a copy");
    let text = r#""$ATOMFIX" cc -g -O2 -pthread app.c -o app
"$ATOMFIX" profile ./app --seed 1 >/dev/null
"$ATOMFIX" infer ./app"#;
    let said = script(folder.path(), text);
    assert!(said.contains("1 repair, always on") && !said.contains("precaution,"), "{said}");
}

#[test]
fn it_covers_what_the_function_reaches_through_the_data() {
    let (plan, place) = (plan(), marked("MIDDLE"));
    assert!(lock_of(&plan, "handle_close").pairs.iter().any(|pair| pair.to.contains(&place)));
}

#[test]
fn it_covers_another_caller_of_the_same_helpers() {
    let plan = plan();
    assert_eq!(lock_of(&plan, "encode_round").id, lock_of(&plan, "encode_square").id);
}

#[test]
fn it_covers_a_siblings_read_of_a_field_that_is_written_through_its_member() {
    let (plan, place) = (plan(), marked("MEMBER"));
    let lock = lock_of(&plan, "announce");
    assert!(lock.id == lock_of(&plan, "greet").id && lock.pairs.iter().any(|pair| pair.from.contains(&place)), "{:#?}", lock.pairs);
}

#[test]
fn a_first_use_that_sets_its_flag_too_early_gets_one() {
    let plan = plan();
    assert!(lock_of(&plan, "add_square").restarts);
}

#[test]
fn a_walk_locks_the_container() {
    let plan = plan();
    let lock = lock_of(&plan, "table_get").id;
    assert_eq!(
        (lock, plan.locks[lock.index()].address.as_ref()),
        (lock_of(&plan, "table_put").id, Some(&Address::Field { record: "table".into(), offset: 0 }))
    );
}

#[test]
fn static_state_that_no_test_uses_gets_a_precaution_and_a_setting_gets_none() {
    let (plan, place) = (plan(), marked("SUM"));
    let lock = lock_of(&plan, "mix");
    assert!(lock.pairs.iter().any(|pair| pair.to.contains(&place)), "{:#?}", lock.pairs);
    assert_eq!(lock.class, Class::Precaution);
    assert!(!plan.locks.iter().flat_map(|lock| &lock.operations).any(|one| one.source.ends_with("(choose_scale)")));
}

#[test]
fn a_value_that_is_passed_in_a_global_is_locked_from_its_write_to_its_read() {
    let (plan, place) = (plan(), marked("SPAN"));
    let lock = lock_of(&plan, "measure");
    assert!(lock.pairs.iter().any(|pair| pair.to.contains(&place)), "{:#?}", lock.pairs);
    assert_eq!(lock.class, Class::Precaution);
    let mut operations = plan.locks.iter().flat_map(|lock| &lock.operations);
    assert!(!operations.any(|one| one.source.ends_with("(measure_twice)") || one.source.ends_with("(root)")));
}

#[test]
fn static_state_that_only_a_callers_mutex_protects_gets_a_precaution() {
    let (folder, source) = (crate::fixture::folder(), fs::read_to_string(sources().join("counted.c")).expect("a source"));
    fs::write(folder.path().join("lib.c"), format!("#define LIBRARY\n{source}")).expect("a copy");
    fs::write(folder.path().join("test.c"), &source).expect("a copy");
    script(folder.path(), BUILD);
    let (plan, line) = (plan_in(folder.path()), source.lines().position(|line| line.ends_with("COUNT")).expect("a mark") + 2);
    let lock = lock_of(&plan, "table_open");
    assert!(lock.pairs.iter().any(|pair| pair.from.contains(&format!("lib.c:{line} "))), "{:#?}", lock.pairs);
    assert_eq!((lock.class, lock_of(&plan, "table_close").id), (Class::Precaution, lock.id));
}

#[test]
fn code_at_fault_in_another_library_has_not_changed() {
    let folder = crate::fixture::folder();
    let text = r#"mkdir build
echo 'static int depth; int enter(void) { return ++depth; } void leave(void) { depth--; }' > inner.c
echo 'int enter(void); void leave(void); static int calls;
int visit(void) { int depth = enter(); calls++; leave(); return depth; }
int version(void) { static volatile int one = 1; return one; }' > outer.c
echo 'int visit(void), version(void); int main(void) { return visit() + visit() != 2 * version(); }' > test.c
link="-Lbuild -Wl,-rpath,$PWD/build"
outer() { "$ATOMFIX" cc -g -O2 -fPIC -shared outer.c -o build/libouter.so $link -linner; }
"$ATOMFIX" cc -g -O2 -fPIC -shared inner.c -o build/libinner.so
outer
"$ATOMFIX" cc -g -O2 test.c -o build/test $link -louter
"$ATOMFIX" profile --project build --seed 1 -- build/test
grep -F inner.c build/build-tree.atomfix/witnesses.toml
"$ATOMFIX" harden build/libouter.so --require-unchanged -o hard.so
sed -i 's/calls++/calls += 2/' outer.c
outer
"$ATOMFIX" infer build/libouter.so 2>&1 | grep 'the lock of visit has changed'
"$ATOMFIX" harden build/libouter.so -o hard.so
printf '[api]\nvisit = "concurrent"\n' > atomfix.toml
"$ATOMFIX" harden build/libouter.so -o hard.so > said 2>&1 && exit 1
grep 'the lock of visit, in .*: profile again' said
"$ATOMFIX" profile --project build --seed 1 -- build/test
"$ATOMFIX" harden build/libouter.so -o hard.so > said; grep 'always on' said"#;
    script(folder.path(), text);
}

#[test]
fn a_count_of_users_is_locked_with_the_set_up_that_it_decides_on() {
    let plan = plan();
    let lock = lock_of(&plan, "start_using");
    for place in ["FIRST", "LAST"].map(marked) {
        assert!(lock.pairs.iter().any(|pair| pair.to.contains(&place)), "{:#?}", lock.pairs);
    }
}
