//! Tests of `wording`.

use super::*;

#[test]
fn a_noun_follows_its_count() {
    let said = [counted(0_u32, "pair"), counted(1_u64, "process"), counted(2_usize, "process"), counted(1_u32, "lock")];
    assert_eq!(said, ["0 pairs", "1 process", "2 processes", "1 lock"]);
}

#[test]
fn a_field_without_a_name_is_called_after_its_type() {
    assert_eq!(data_name("job::+8, job::+16, queue.head, block::+0 and 2 more"), "a field of job, queue.head, a field of block and 2 more");
}

#[test]
fn what_a_shell_would_take_apart_is_quoted() {
    for (path, expected) in [("./app", "./app"), ("größe/a+b", "größe/a+b"), ("my app", "'my app'"), ("it's", r"'it'\''s'"), ("", "''")]
    {
        assert_eq!(pasted(Path::new(path)), expected);
    }
}

#[test]
fn linkage_names_in_a_text_become_names_of_the_source() {
    for (text, expected) in [
        ("queue.cpp:12 (_ZN5Queue4pushEi)", "queue.cpp:12 (Queue::push)"),
        ("_ZTS5Queue::+8 and 2 more", "Queue::+8 and 2 more"),
        ("_ZN3one3twoE@main.cpp", "one::two@main.cpp"),
        ("log_state@main.c", "log_state@main.c"),
        ("_Znot a name, _Z", "_Znot a name, _Z"),
        ("über _ZN5Queue4pushEi …", "über Queue::push …"),
        ("_ZN4PairIilE4makeEv", "Pair<int, long>::make"),
        ("_ZNSt6vectorI10LongEnoughSaIS0_EE9push_backEOS0_", "std::vector<…>::push_back"),
        ("_ZN1n4PoolIiE3runIiQsr3stdE8integralITL0__EEEvT_", "n::Pool<int>::run"),
        ("flag@../../a/b.c (../../a/c/../b.c:3)", "flag@../../a/b.c (../../a/b.c:3)"),
        ("/ci/job@2/../a(1)/../b.c", "/ci/b.c"),
        ("_ZlsRSo4Item", "operator<<"),
        (
            "/usr/lib/gcc/12/../../../include/c++/12/deque:9 (_ZN1a1bEv) .. ../here/c.c:1",
            "/usr/include/c++/12/deque:9 (a::b) .. ../here/c.c:1",
        ),
        ("_RNvMs_NtCs1234_4bank7accountNtB4_7Account8withdraw", "bank::account::Account::withdraw"),
        ("_RINvNtCs1234_4core3mem4dropmECs99_4bank.7.std$@bank.1f-cgu.0, _Rest", "core::mem::drop::<u32>, _Rest"),
        ("_ZW4shop5stock, _ZN5storeW4shopWP4till4Cart3addENS_S1_4ItemE, _ZW4shop9", "stock, store::Cart::add, _ZW4shop9"),
        ("", ""),
    ] {
        assert_eq!(readable(text), expected);
    }
}

#[test]
fn functions_that_are_left_alone_for_one_reason_stand_together() {
    let uncovered = |what: &str, why: &str, gap| Uncovered { what: what.into(), why: why.into(), gap };
    let functions = ["a", "b", "c", "d", "e"].map(|name| uncovered(name, "setjmp", Gap::Function));
    let others = ["one.so", "two.so"].map(|name| uncovered(name, "a shared library", Gap::Library));
    let all: Vec<Uncovered> = functions.into_iter().chain([uncovered("f", "naked", Gap::Function)]).chain(others).collect();
    let expected = [("naked", "f"), ("setjmp", "a, b, c, d and 1 more function"), ("a shared library", "one.so, two.so")];
    assert_eq!(not_covered(&all), expected.map(|(why, names)| (why, names.to_owned())));
}

#[test]
fn long_numbers_are_short() {
    let cases = [(7, "about 7"), (999_999_999, "about 999999999"), (1_250_000_000, "about 1.2e9"), (u64::MAX, "more than 1.8e19")];
    for (number, expected) in cases {
        assert_eq!(about(number), expected);
    }
}
