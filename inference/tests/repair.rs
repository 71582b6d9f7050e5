//! The default inference: what evidence makes of a pair, which lock it gets, and what the budget pays for.

mod support;

use inference::repair::{Options, check};
use model::observation::Outcome::{Failed, Perturbed, Undisturbed};
use model::observation::{Link, Observed};
use model::program::{Callee, NodeKind};
use model::repair::{Repair, Tier};
use support::observed::{interleaved, key, repair, run};
use support::{Case, operations, parse, site};

/// Each enforced pair with its lock's key, its risk and tier; then each refused one with the first words of the reason.
fn outcome(plan: &Repair) -> Vec<String> {
    let enforced = plan.locks.iter().flat_map(|lock| lock.pairs.iter().map(move |pair| (lock, pair)));
    let enforced = enforced.map(|(lock, pair)| {
        format!("{} {}..{} {:?} {:?} {}", lock.variable, pair.head.0, pair.tail.0, lock.by, pair.risk.expect("a risk"), pair.tier)
    });
    let refused =
        plan.refused.iter().map(|pair| format!("{}: {}", pair.variable, pair.why.split([',', ':', '(']).next().unwrap_or_default().trim()));
    enforced.chain(refused).collect()
}

#[track_caller]
fn expect(case: &Case, runs: &[Observed], expected: &[&str]) -> Repair {
    let plan = repair(case, runs, &Options::default());
    assert_eq!(outcome(&plan), expected);
    plan
}

/// Two critical sections with an access each, and two rival writes under the same mutex.
fn sections(first: &str, second: &str, more: &str) -> Case {
    parse(&format!(
        "fn f\n1: lock m -> 2\n2: {first} x -> 3\n3: unlock m -> 4\n4: lock m -> 5\n5: {second} x -> 6\n6: unlock m -> 7\n7: return
         fn g\n1: lock m -> 2\n2: write x -> 3\n3: write x -> 4\n4: unlock m -> 5\n5: return
         held f 2 m\nheld f 5 m\nheld g 2 m\nheld g 3 m\npair f 2 5 X\n{more}"
    ))
}

const INCREMENT: &str = "fn f\n1: read x -> 2\n2: write x -> 3\n3: return\npair f 1 2 X\n";

#[test]
fn no_number_of_passes_excuses_a_lost_update() {
    let case = parse(INCREMENT);
    expect(&case, &vec![interleaved(&case, Undisturbed, key("f", 1, 2), ("f", 2), 1000); 200], &["x 1..2 Type Race certified"]);
    let case = sections("read", "write", "");
    expect(&case, &vec![interleaved(&case, Undisturbed, key("f", 2, 5), ("f", 5), 1000); 200], &["x 2..5 Type Opportunity certified"]);
}

#[test]
fn an_interleaving_excuses_its_own_remote_site_only() {
    let case = sections("read", "read", "");
    let [one, other] = [2, 3].map(|node| interleaved(&case, Undisturbed, key("f", 2, 5), ("g", node), 1000));
    expect(&case, std::slice::from_ref(&one), &["x 2..5 Type Opportunity certified"]);
    expect(&case, &[one, other], &["x: it was interleaved without harm"]);
}

#[test]
fn failing_runs_outweigh_lucky_passes() {
    let case = sections("write", "read", "");
    let overlapping = |outcome, runs| vec![interleaved(&case, outcome, key("f", 2, 5), ("f", 2), 100); runs];
    let passing = [vec![run(&case); 12], overlapping(Undisturbed, 1), overlapping(Perturbed, 3)].concat();
    expect(&case, &passing, &["x: it was interleaved without harm"]);
    expect(&case, &[passing, overlapping(Failed, 2)].concat(), &["x 2..5 Type Implicated certified"]);
}

#[test]
fn a_lock_over_a_mutex_is_taken_before_it_everywhere() {
    let case = sections("read", "write", "");
    let plan = expect(&case, &[run(&case)], &["x 2..5 Type Opportunity certified"]);
    assert_eq!(
        operations(&case, &plan.plan()),
        ["f before 1: x acquire X", "f 5->6: x release 1", "g before 1: x acquire X", "g 3->4: x release 1"]
    );
    assert!(plan.locks[0].resumes);
}

#[test]
fn a_split_section_with_hot_rivals_keeps_its_mutex_and_leaves_them_alone() {
    let case = sections("read", "write", "ran g 2 1000000");
    let plan = expect(&case, &[run(&case)], &["x 2..5 Mutex Opportunity guarded"]);
    assert_eq!(operations(&case, &plan.plan()), ["f before 2: x acquire X", "f 5->6: x release 2"]);
}

#[test]
fn a_possible_wait_is_guarded_and_an_observed_one_refused() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: call g -> 3\n3: write x -> 4\n4: return\nfn g\n1: - -> 2 3\n2: sleep -> 3\n3: return\npair f 1 3 X",
    );
    let mut plan = expect(&case, &[run(&case)], &["x 1..3 Type Race guarded"]);
    plan.locks[0].pairs[0].tier = Tier::Certified;
    assert!(!check(&case.program, &plan).checked);
    expect(&case, &[Observed { waited: [(key("f", 1, 3), 5)].into(), ..run(&case) }], &["x: the thread waits between the two accesses"]);
}

#[test]
fn a_call_without_a_prototype_reaches_its_target() {
    let mut case = parse("fn f\n1: read x -> 2\n2: icall t -> 3\n3: write x -> 4\n4: return\nfn g\n1: sleep -> 2\n2: return\npair f 1 3 X");
    let NodeKind::Call(call) = &mut case.program.functions[0].nodes[2].kind else { panic!("a call") };
    call.callee = Callee::Indirect("void (ptr, ...)".to_owned());
    case.program.functions[1].signature = "void (ptr)".to_owned();
    expect(&case, &[run(&case)], &["x 1..3 Type Race guarded"]);
}

#[test]
fn a_pair_from_one_iteration_to_the_next_is_listed_and_not_locked() {
    let case = parse("fn f\n1: - -> 2\n2: read x -> 3\n3: write x -> 1 4\n4: return\npair f 2 3 X\npair f 3 2 X");
    expect(&case, &[run(&case)], &["x 2..3 Type Race certified", "x: it spans iterations of a loop"]);
}

#[test]
fn a_write_that_never_ran_is_a_rival_and_a_private_one_is_none() {
    let text = "fn f\n1: read x -> 2\n2: read x -> 3\n3: return\nfn g\n1: - -> 2 3\n2: write x -> 3\n3: return\npair f 1 2 X\n";
    let case = parse(&format!("{text}unrun g 2"));
    let plan = expect(&case, &[run(&case)], &["x 1..2 Type UnrunWrite certified"]);
    assert!(operations(&case, &plan.plan()).contains(&"g before 2: x acquire X".to_owned()));
    let case = parse(&format!("{text}ordered g 2"));
    expect(&case, &[run(&case)], &[]);
}

#[test]
fn a_field_and_a_global_that_are_used_together_share_a_lock() {
    let case = parse("fn f\n1: write T.8 -> 2\n2: write y -> 3\n3: return\nfn g\n1: read y -> 2\n2: read T.8 -> 3\n3: return");
    let links = ["f", "g"].map(|function| (key(function, 1, 2), Link { unlocked: 3, ..Link::default() })).into();
    expect(&case, &[Observed { links, ..run(&case) }], &["T::+8, y 1..2 Type Race certified"; 2]);
}

#[test]
fn a_hot_type_is_locked_by_object_unless_threads_share_the_instance() {
    let case = parse(&format!("{}ran f 1 50000", INCREMENT.replace('x', "T.8")));
    let mut observed = run(&case);
    expect(&case, &[observed.clone()], &["T::+8 1..2 Object Race guarded"]);
    observed.activity.entry(site("f", 1)).or_default().migrated = 50_000;
    expect(&case, &[observed], &["T::+8: over the time budget"]);
}

#[test]
fn one_budget_pays_for_cheap_pairs_first_and_for_implicated_ones_always() {
    let case = parse(&format!("{INCREMENT}fn g\n1: read y -> 2\n2: write y -> 3\n3: return\npair g 1 2 X\nran f 1 1000000"));
    let plan = expect(&case, &[run(&case)], &["y 1..2 Type Race certified", "x: over the time budget"]);
    assert!(plan.predicted_overhead() < Some(5.0));
    assert_eq!(repair(&case, &[run(&case)], &Options { max_overhead: 1000.0, ..Options::default() }).refused, []);
    assert_eq!(repair(&case, &[run(&case)], &Options { max_overhead: 0.0, ..Options::default() }).locks, []);
    let plan = repair(&case, &[run(&case), interleaved(&case, Failed, key("f", 1, 2), ("f", 2), 1)], &Options::default());
    assert!(plan.refused.is_empty() && plan.predicted_overhead() > Some(5.0), "{:?}", outcome(&plan));
}

#[test]
fn a_walk_acquires_once_before_its_loop() {
    let case = parse("fn f\n1: read n -> 2\n2: - -> 3 4\n3: read x[] -> 2\n4: return\nfn g\n1: write x[] -> 2\n2: return\nran f 3 100");
    let plan = repair(&case, &[run(&case)], &Options::default());
    assert_eq!(operations(&case, &plan.plan())[..2], ["f before 1: x[] acquire R", "f 2->4: x[] release 1"]);
}

#[test]
fn a_mutex_that_a_call_may_leak_puts_no_lock_around_an_event_loop() {
    let case = parse(
        "fn f\n1: read x -> 2\n2: lock m -> 3\n3: unlock m -> 4\n4: write x -> 5\n5: return\npair f 1 4 X
         fn leak\n1: lock m -> 2\n2: - -> 3 4\n3: unlock m -> 4\n4: return
         fn events\n1: - -> 2 3 4\n2: call leak -> 1\n3: call f -> 1\n4: return
         fn hot\n1: read y -> 2\n2: write y -> 3\n3: return\npair hot 1 2 X\nran hot 1 1000000",
    );
    let plan = repair(&case, &[run(&case)], &Options::default());
    assert_eq!(operations(&case, &plan.plan()), ["f before 1: x acquire X", "f 4->5: x release 1"]);
}
