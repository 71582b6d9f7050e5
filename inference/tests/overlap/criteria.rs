//! What would make an interleaving of a pair a witness: a race, or a result that neither serial order gives.

use super::{ACCESSORS, Contract, FailureKind, all_tried, tried};

#[test]
fn a_count_of_running_jobs_is_meant_to_be_seen() {
    let library = "job: lock m; add total; unlock m; lock m; add total; unlock m";
    let pair = tried(library, "job", "job beside job");
    assert!(!pair.criteria.compares && pair.criteria.harmful.is_empty());
}

#[test]
fn two_reads_under_one_mutex_must_agree() {
    let library = &format!(
        "{ACCESSORS}
        drift: call get; call get"
    );
    let pair = tried(library, "drift put", "put beside drift");
    assert!(pair.criteria.compares && pair.criteria.contract == Contract::Locked);
}

#[test]
fn a_static_buffer_is_found_though_the_test_has_one_object() {
    let library = "make: make
        put: write digits; read digits; add o.8";
    let pair = tried(library, "make put(o)", "put beside put");
    assert!(pair.criteria.contract == Contract::HiddenState && pair.criteria.is_races_only && !pair.criteria.harmful.is_empty());
}

#[test]
fn a_race_on_a_value_that_never_changes_is_harmless() {
    let library = "mix: set white 5; read white; write o.0";
    let pair = tried(library, "mix(out) mix(out)", "mix beside mix");
    assert!(pair.criteria.harmful.is_empty());
}

#[test]
fn a_race_on_a_value_that_differs_between_calls_is_harmful() {
    let library = "mix: write white; read white; write o.0";
    let pair = tried(library, "mix(out) mix(out)", "mix beside mix");
    assert!(pair.criteria.contract == Contract::HiddenState && !pair.criteria.harmful.is_empty());
}

#[test]
fn an_output_is_a_result_if_both_orders_write_it() {
    let library = "pop: lock m; read first; write o.0; unlock m; lock m; unless first; write o.8; end; add first; unlock m";
    let pair = tried(library, "pop(out)", "pop beside pop");
    assert!(pair.criteria.compares && pair.criteria.harmful.is_empty());
    assert_eq!(pair.outputs, 2);
}

#[test]
fn two_calls_may_both_miss_a_cache_though_a_mock_counts_them() {
    let library = "get: lock m; read kept; unlock m; missing kept; back; lock m; write kept; unlock m
        callback: add fetched";
    let pair = tried(library, "get", "get beside get");
    assert!(!pair.criteria.compares && !pair.criteria.is_races_only);
    assert!(tried(&library.replace("add fetched", "read fetched"), "get", "get beside get").criteria.compares);
}

#[test]
fn a_check_meets_the_write_that_only_the_first_call_gets_to() {
    let library = "claim: lock m; read taken; unlock m; missing taken; lock m; write taken; unlock m";
    let pair = tried(library, "claim", "claim beside claim");
    assert!(pair.criteria.compares && pair.criteria.contract == Contract::Locked);
}

#[test]
fn an_object_that_is_made_on_first_use_is_a_harmful_race_and_a_precaution() {
    let library = "look_up: unless table; new table; end; read *table; write o.0";
    let pair = tried(library, "look_up(out) look_up(out)", "look_up beside look_up");
    assert!(pair.is_precaution && !pair.criteria.harmful.is_empty());
}

#[test]
fn an_initialization_that_cannot_be_done_twice_or_may_be_gets_no_lock() {
    for body in ["unless ready; set seven 7; set ready 1; end; read seven", "unless table; call make; end; read *table"] {
        let all = all_tried(
            &format!("make: lock m; unless table; new table; end; unlock m\nlook_up: {body}; write o.0"),
            "look_up(out) look_up(out)",
        );
        assert!(!all.is_empty() && all.iter().all(|pair| pair.criteria.harmful.is_empty()), "{body}");
    }
}

#[test]
fn a_set_up_function_that_tests_whether_it_has_run_gets_a_precaution_and_fails_no_test() {
    let library = "start: unless ready; new count; init m; set ready 1
        next: lock m; add *count; unlock m";
    let pair = tried(library, "start next", "start beside start");
    assert!(pair.criteria.contract == Contract::Unknown && pair.is_precaution && !pair.criteria.harmful.is_empty());
}

#[test]
fn a_cache_that_grows_with_each_new_key_gets_a_precaution() {
    let library = "insert: read known; new known
        one: unless a; call insert; write a; end; write o.0
        two: unless b; call insert; write b; end; write o.0";
    let pair = tried(library, "one(out) two(out)", "one beside one");
    assert!(pair.criteria.contract == Contract::HiddenState && pair.is_precaution && !pair.criteria.harmful.is_empty());
}

#[test]
fn only_a_failure_of_calls_that_both_take_the_mutex_or_that_a_rule_allows_is_no_guess() {
    let library = &format!(
        "{ACCESSORS}
        bare: add total
        allowed: add other"
    );
    let is_guess = |test, pair| {
        let criteria = tried(library, test, pair).criteria;
        [FailureKind::Assert, FailureKind::DataRace].map(|failure| criteria.is_precaution(failure))
    };
    assert_eq!(is_guess("add", "add beside add"), [false, true]);
    assert_eq!(is_guess("put bare", "bare beside put"), [true, true]);
    assert_eq!(is_guess("allowed", "allowed beside allowed"), [false, false]);
}

#[test]
fn a_torn_read_beside_a_writer_without_a_mutex_is_only_doubtful() {
    let criteria =
        tried("make: make\nmove: write o.8; write o.16\nlook: read o.8; read o.16", "make move(o) look(o)", "look beside move").criteria;
    assert!(criteria.harmful.is_empty() && !criteria.doubtful.is_empty());
}
