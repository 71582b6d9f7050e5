//! The code that the repair of a witness covers, and its mechanism.

use super::{ACCESSORS, BOX, repaired};

#[test]
fn a_check_before_the_lock_takes_the_mutex_and_a_split_section_keeps_it() {
    let library = &format!(
        "{ACCESSORS}
        advance: if total; lock m; add total; unlock m"
    );
    assert_eq!(repaired(library, "put advance", "advance beside put"), ["taken in advance"]);
    assert_eq!(repaired(library, "add", "add beside add"), ["kept in add"]);
}

#[test]
fn a_hidden_counter_becomes_atomic_and_a_scratch_variable_is_copied() {
    let library = "label: make; add serial
        echo: write digits; read digits";
    assert_eq!(repaired(library, "label", "label beside label"), ["atomic in label"]);
    assert_eq!(repaired(library, "echo", "echo beside echo"), ["copies in echo"]);
}

#[test]
fn an_inner_mutex_does_not_hide_the_forgotten_one() {
    let library = "run: add sum; if reports; lock inner; add reported; unlock inner
        credit: lock outer; call run; unlock outer
        debit: call run";
    assert_eq!(repaired(library, "credit debit", "debit beside credit"), ["taken in debit"]);
}

#[test]
fn a_repair_covers_a_callee_whose_own_section_is_split() {
    let library = &format!(
        "{ACCESSORS}
        next: call add; call get"
    );
    assert_eq!(repaired(library, "next", "next beside next"), ["kept in add next"]);
}

#[test]
fn the_mutex_is_taken_in_the_caller_that_forgot_it_and_not_in_a_shared_helper() {
    let library = &format!(
        "{BOX}
        forgetful: call count"
    );
    assert_eq!(repaired(library, "make use(o) forgetful(o)", "forgetful beside use"), ["taken in forgetful"]);
}

#[test]
fn a_repair_covers_an_exported_callee_that_makes_all_the_writes() {
    let library = &format!(
        "{BOX}
        bump: add o.16
        bump_low: read o.16; call bump"
    );
    assert_eq!(repaired(library, "make use(o) bump_low(o)", "bump_low beside use"), ["taken in bump bump_low"]);
}

#[test]
fn a_variable_that_carries_a_value_gets_no_copies() {
    let library = "fill: write digits; read digits; write o.0
        last: read digits";
    assert_eq!(repaired(library, "fill(out) last", "fill beside fill"), ["injected in fill"]);
}

#[test]
fn a_scratch_variable_gets_copies_though_the_same_call_needs_a_lock_for_other_data() {
    let library = "echo: write digits; read digits
        remember: free last; new last; write *last
        fill: call remember; call echo; write o.0";
    assert_eq!(repaired(library, "fill(out) fill(out)", "fill beside fill"), ["copies in echo", "injected in remember"]);
}

#[test]
fn the_repair_of_a_lazy_initialization_leaves_the_later_uses_alone() {
    let library = "prepare: unless ready; set ready 1; set table 3
        look_up: call prepare; read table; write o.0";
    assert_eq!(repaired(library, "look_up(out) look_up(out)", "look_up beside look_up"), ["injected in prepare"]);
}

#[test]
fn a_writer_takes_the_mutex_and_a_reader_or_a_user_of_other_data_does_not() {
    let library = "make: make; init o.0; new o.8
        clear: lock o.0; free o.8; set o.8 0; unlock o.0
        peek: if o.8; read *o.8
        refill: free o.8; new o.8
        is_empty: read o.8
        count: add o.16";
    assert_eq!(repaired(library, "make peek(o) clear(o)", "clear beside peek"), ["taken in peek refill"]);
}

#[test]
fn all_users_of_a_global_without_a_mutex_share_its_lock() {
    let library = "make: make; read all; write o.0; write all
        pop: if all; write all
        forbidden: if all; write all";
    assert_eq!(repaired(library, "make make", "make beside make"), ["injected in make pop"]);
}

#[test]
fn a_lock_in_place_of_a_mutex_without_a_name_is_taken_in_a_critical_section_that_no_test_runs() {
    let library = "start: new locks
        put: lock *locks; free item; new item; unlock *locks
        clear: lock *locks; free item; set item 0; unlock *locks
        peek: if item; read *item";
    assert_eq!(repaired(library, "start put peek put", "peek beside put"), ["injected in peek, also held in clear put"]);
}

#[test]
fn a_long_call_that_only_calls_the_faulty_function_gets_no_lock() {
    let library = "find: write wanted; lock m; read wanted; add found; unlock m
        parse: call find; call find";
    assert_eq!(repaired(library, "parse", "parse beside parse"), ["taken in find"]);
}

#[test]
fn a_call_that_frees_a_slot_of_the_racing_table_shares_the_lock() {
    let library = "start: point slot table
        open: read *slot; write *slot; write o.0
        close: set *slot 0
        forbidden: set *slot 0";
    assert_eq!(repaired(library, "start open(out) close forbidden", "open beside open"), ["injected in open, also held in close"]);
}

#[test]
fn neither_the_repair_of_a_peek_nor_its_sibling_spans_the_callbacks_after_it() {
    let library = "post: lock m; add jobs; unlock m
        work: if jobs; lock m; add jobs; unlock m; back; lock m; add jobs; unlock m
        other: add jobs; back; add jobs";
    assert_eq!(repaired(library, "post work", "work beside post"), ["taken in other work"]);
}

#[test]
fn updates_on_both_sides_of_a_callback_are_locked_one_by_one() {
    let library = "allowed: add begun; add sum; back; add ended";
    assert_eq!(repaired(library, "allowed", "allowed beside allowed"), ["injected in allowed"]);
}

#[test]
fn a_lock_spans_a_callback_that_a_value_is_carried_across() {
    let library = "allowed: read total; back; write total";
    assert_eq!(repaired(library, "allowed", "allowed beside allowed"), ["injected in allowed", "over a callback"]);
}

#[test]
fn a_fixed_library_gets_no_repair() {
    let library =
        "get: lock m; read total; unlock m\nadvance: lock m; if total; add total; end; unlock m\nput: lock m; write total; unlock m";
    assert!(super::all_tried(library, "put advance get").is_empty());
}
