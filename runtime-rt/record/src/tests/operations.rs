//! What is counted when operations are recorded. A counter prints as its sites and its count.

use std::format;
use std::string::String;
use std::vec::Vec;

use model::counters::{self, Counter, Event};

use super::{play_on, recorder};
use crate::events::recorder::Recorder;

/// Plays a trace of three threads and compares the counters of one event.
#[track_caller]
fn check(event: Event, trace: &str, expected: &[&str]) {
    let recorder = Recorder { by_operation: true, ..recorder() };
    let (recording, names) = play_on(&recorder, &format!("1 enter; 2 enter; 3 enter; {trace}"));
    let arity = match event {
        Event::Interleaved => 5,
        Event::Torn => 2,
        _ => 4,
    };
    let text = |counter: &Counter| {
        let sites: Vec<&str> = counter.arguments[..arity].iter().map(|&site| names.sites[&recording.sites[site].key.0].as_str()).collect();
        format!("{}: {}", sites.join(" "), counter.count)
    };
    let counters = counters::decode(recorder.mapping.bytes(), recording.sites.len()).expect("sound");
    let mut found: Vec<String> = counters.iter().filter(|counter| counter.event == event).map(text).collect();
    found.sort();
    assert_eq!(found, expected, "{trace}");
}

#[test]
fn interleavings_are_counted_by_remote_site() {
    let round = |remote| format!("1 read x a; 2 write x {remote}; 1 write x b;");
    check(
        Event::Interleaved,
        &(round("r").repeat(100) + &round("s")),
        &["a b a b r: 100", "a b a b s: 1", "r r r r b: 99", "r s r s b: 1"],
    );
}

#[test]
fn a_later_read_does_not_hide_the_remote_write() {
    check(Event::Interleaved, "1 read x a; 2 write x r; 2 read x s; 3 read x t; 1 write x b", &["a b a b r: 1"]);
}

#[test]
fn serializable_interleavings_are_not_counted() {
    check(Event::Interleaved, "1 write x a; 2 read x r; 1 write x b", &["a b a b r: 1"]);
    check(Event::Interleaved, "1 read x a; 2 read x r; 1 write x b", &[]);
    check(Event::Interleaved, "1 write x a; 2 read x r; 1 read x b", &[]);
    check(Event::Interleaved, "1 read x a; 2 rewrite x r; 1 write x b", &[]);
}

#[test]
fn a_write_within_one_library_call_tears_it() {
    let trace = "1 call f; 1 library; 1 read x f; 2 write x r; 1 read x f";
    check(Event::Torn, trace, &["f r: 1"]);
    check(Event::Interleaved, trace, &[]);
}

#[test]
fn accesses_to_different_variables_are_linked_at_their_frontier() {
    check(Event::Linked, "1 read x a; 1 write y b", &["a b a b: 1"]);
    check(Event::Linked, "1 call f; 1 enter; 1 read x a; 1 leave; 1 write y b", &["f b a b: 1"]);
    check(Event::Linked, "1 read x a; 2 write y b", &[]);
    check(Event::Linked, "1 read x a; 1 await s; 1 write y b", &[]);
}

#[test]
fn a_link_is_locked_only_within_one_critical_section() {
    let trace = "1 lock m; 1 read x a; 1 read y b; 1 unlock m; 1 lock m; 1 write z c";
    check(Event::LinkedUnderLock, trace, &["a b a b: 1"]);
    check(Event::Linked, trace, &["a c a c: 1", "b c b c: 1"]);
}

#[test]
fn private_work_does_not_hide_the_load_of_a_shared_pointer() {
    let work: String = (0..40).map(|n| format!("1 write own w{n};")).collect();
    check(Event::Dereferenced, &format!("2 write p r; 1 loads x; 1 read p a; {work} 1 read x.hi b; 1 read y c"), &["a b a b: 1"]);
}

#[test]
fn a_pair_under_one_of_several_locks_is_locked_and_one_under_none_is_not() {
    let is_locked = |second: &str| {
        let recorder = Recorder { by_operation: true, ..recorder() };
        let trace = format!("1 enter; 1 lock m; 1 read x a; 1 write x b; 1 unlock m; {second}; 1 read y a; 1 write y b");
        let (recording, _) = play_on(&recorder, &trace);
        recording.pairs.iter().map(|pair| !recording.sets[pair.locks].is_empty()).collect::<Vec<_>>()
    };
    assert_eq!([is_locked("1 lock n"), is_locked("1 lock n; 1 unlock n")], [[true], [false]]);
}
