//! Which calls are paired, and what shows that their library means them to overlap.

use super::{BOX, Contract, all_tried, tried};

#[track_caller]
fn check(library: &str, test: &str, pair: &str, expected: Contract) {
    assert_eq!(tried(library, test, pair).criteria.contract, expected);
}

/// There are pairs, and nothing allows any of them.
#[track_caller]
fn is_unknown(library: &str, test: &str) {
    let all = Vec::from_iter(all_tried(library, test).into_iter().map(|one| (one.name, one.criteria.contract)));
    assert!(!all.is_empty() && all.iter().all(|one| one.1 == Contract::Unknown), "{all:?}");
}

#[test]
fn a_mutex_counts_that_only_untested_functions_take() {
    let library = "make: make
        up: lock o.0; add o.8; unlock o.0
        down: add o.8";
    check(library, "make down(o)", "down beside down", Contract::Locked);
}

#[test]
fn a_mutex_that_the_test_has_not_turned_on_says_nothing() {
    let library = "make: make
        up: if o.16; lock o.0; end; add o.8; if o.16; unlock o.0; end
        down: add o.8";
    is_unknown(library, "make up(o) down(o)");
}

#[test]
fn a_function_that_an_untested_one_wraps_in_a_critical_section_leaves_the_lock_to_its_caller() {
    is_unknown(BOX, "make count(o)");
}

#[test]
fn a_function_that_the_library_wraps_in_a_critical_section_leaves_the_lock_to_its_caller() {
    is_unknown(BOX, "make use(o) count(o)");
}

#[test]
fn a_block_is_not_guarded_because_an_earlier_one_at_its_address_was() {
    let library = "make: make; new o.8
        use: lock o.0; add *o.8; unlock o.0
        drop: free o.8; drop
        plain: make; new o.24
        next: add *o.24";
    is_unknown(library, "make use(o) drop(o) plain next(o)");
}

#[test]
fn a_mutex_for_one_part_of_an_object_says_nothing_about_the_rest() {
    let library = "make: make
        intern: lock o.0; add o.8; unlock o.0
        enter: add o.16
        parse: call enter; call intern; add o.24";
    is_unknown(library, "make parse(o)");
    check(&library.replace("call enter; ", ""), "make parse(o)", "parse beside parse", Contract::Locked);
}

#[test]
fn a_global_that_lacks_its_mutex_says_nothing_about_a_handle() {
    let library = "make: make; new o.8
        reset: lock m; add errors; unlock m
        seek: if o.16; add errors; end; add *o.8
        next: call seek
        locked: lock m; call seek; unlock m";
    is_unknown(library, "make next(o)");
}

#[test]
fn a_static_object_that_the_library_hands_out_is_no_hidden_state() {
    is_unknown("start: make; drop\nrun: add o.8; call start", "run(loop) run(loop)");
}

#[test]
fn static_data_whose_locking_the_test_leaves_off_gets_no_repair() {
    let library = "advance: add next
        take: if threads; lock m; end; call advance; write o.0; if threads; unlock m; end
        count: add made; write o.0";
    check(library, "take(out) count(out)", "take beside take", Contract::Unknown);
    check(library, "take(out) count(out)", "count beside count", Contract::HiddenState);
}

#[test]
fn an_object_is_its_makers_own_until_it_is_handed_over() {
    let library = "make: make
        tune: add o.8
        start: lock m; write current; add o.8; unlock m";
    is_unknown(library, "make tune(o) start(o)");
}

#[test]
fn a_rule_allows_or_forbids_an_overlap() {
    let library = "make: make
        next: add o.8
        allowed: add o.8
        forbidden: add o.8";
    is_unknown(library, "make next(o)");
    check(library, "make allowed(o)", "allowed beside allowed", Contract::Declared);
    assert!(all_tried(library, "make forbidden(o)").is_empty());
}

#[test]
fn calls_of_two_cases_meet_on_the_object_of_the_later_one() {
    check(BOX, "make peek(o) drop(o) make clear(o)", "clear beside peek", Contract::Locked);
}

#[test]
fn a_spin_lock_shows_that_calls_may_overlap() {
    let (library, test) = (&BOX.replace("lock", "spin"), "make use(o) peek(o) clear(o)");
    check(library, test, "clear beside peek", Contract::Locked);
    assert!(all_tried(library, test).iter().all(|one| !one.name.contains("use")));
}

#[test]
fn calls_with_only_temporary_objects_may_overlap() {
    check("weigh: make; add serial; drop", "weigh", "weigh beside weigh", Contract::HiddenState);
    is_unknown("weigh: add serial", "weigh");
}

#[test]
fn a_block_that_a_call_makes_for_a_static_variable_is_static_data() {
    let library = "look_up: unless count; new count; end; add *count; write o.0";
    let is_later =
        |one: &super::Tried| one.repairs[0].iter().all(|entry| !entry.is_first_use) && one.criteria.contract == Contract::HiddenState;
    assert!(all_tried(library, "look_up(out) look_up(out)").iter().any(is_later));
}

#[test]
fn a_block_that_is_read_after_the_unlock_meets_the_call_that_has_made_it() {
    let library = "put: lock m; free name; new name; unlock m
        get: lock m; read name; unlock m; follow name";
    check(library, "put get", "get beside put", Contract::Locked);
}

#[test]
fn a_library_may_free_by_a_callback_of_the_test() {
    let library = &format!(
        "{BOX}
        release: lock o.0; back; set o.8 0; unlock o.0
        callback: free o.8"
    );
    check(library, "make peek(o) release(o)", "release beside peek", Contract::Locked);
}

#[test]
fn stores_to_one_flag_need_no_pair() {
    assert!(all_tried("touch: set used 1; write o.0; set used 1", "touch(out)").is_empty());
    assert!(!all_tried("touch: set used 1; write o.0; set other 1", "touch(out)").is_empty());
}
